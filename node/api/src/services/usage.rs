//! Tool usage and quality statistics.

use std::collections::BTreeSet;

use aesp_governance::TenantView;
use aesp_proto::{
    Error, TenantId,
    v1::{EventType, GetToolUsageRequest, GetToolUsageResponse, Outcome},
};

use super::{Entry, catalog::Catalog};

impl Catalog {
    pub(super) async fn tool_usage(
        &self,
        entry: Entry<GetToolUsageRequest>,
    ) -> Result<GetToolUsageResponse, Error> {
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let usage = self.usage(tenant, &entry.message).await;
        let outcome = if usage.is_ok() { Outcome::Success } else { Outcome::Failure };
        let event = granted.event(EventType::DataAccess, outcome, "tool usage");
        self.base.recorder.append(vec![event]).await?;
        self.base.access.still(&granted).await?;
        usage
    }

    async fn usage(
        &self,
        tenant: TenantId,
        asked: &GetToolUsageRequest,
    ) -> Result<GetToolUsageResponse, Error> {
        let view = TenantView::from(&*self.base.views.get(tenant).await?);
        let offered: BTreeSet<String> = self
            .runtimes
            .fulfilled(tenant)
            .into_iter()
            .filter_map(|offered| Some(offered.split_once('@')?.0.to_owned()))
            .collect();
        self.analyser.tool_usage(&view, asked, &offered, self.base.clock.now()).await
    }
}
