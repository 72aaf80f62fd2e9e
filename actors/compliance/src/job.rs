//! The job that evaluates each tenant's checks: after changes, and when they are due.

use std::{collections::HashMap, time::Duration};

use aesp_audit::{Filter, Query};
use aesp_cluster::Fence;
use aesp_proto::{Error, Revision, TenantId, Timestamp, v1::EventType};
use aesp_supervision::{JobError, Schedule, TenantJob};
use async_trait::async_trait;

use crate::{Compliance, recorded::Recorded};

const MINUTE: Duration = Duration::from_secs(60);
pub(crate) const SCHEDULE: Schedule = Schedule::new("compliance", MINUTE).optional();
/// A node that has just started has yet to read its feeds and to reach its peers.
const WARM_UP: Duration = Duration::from_secs(30);
const PLATFORM: TenantId = TenantId::PLATFORM;

pub(crate) struct Job {
    compliance: Compliance,
    started: Timestamp,
    /// The revision at which this node last evaluated each tenant.
    revisions: HashMap<TenantId, Revision>,
    /// The platform's results, which are read once in a round.
    platform: Option<Recorded>,
}

impl Job {
    pub(crate) fn new(compliance: Compliance) -> Self {
        let started = compliance.wiring.clock.now();
        Self { compliance, started, revisions: HashMap::new(), platform: None }
    }

    /// Returns whether the results may be others than the recorded ones.
    async fn has_changed(
        &self,
        tenant: TenantId,
        recorded: &Recorded,
        revision: Revision,
    ) -> Result<bool, Error> {
        if self.revisions.get(&tenant).is_some_and(|then| *then != revision) {
            return Ok(true);
        }
        if tenant != PLATFORM && self.platform.as_ref().is_some_and(|platform| recorded.lags(platform)) {
            return Ok(true);
        }
        // A change is stamped a moment before it can be read.
        let start = Some(Timestamp(recorded.evaluated_at().0 - 10_000));
        let filter = Filter {
            kinds: vec![EventType::ConfigurationChange],
            external: Some(false),
            ..Filter::default()
        };
        let query = Query { start, filter, limit: 1, ..Query::new(tenant) };
        let found = self.compliance.wiring.index.search(&query).await?.page;
        Ok(!found.events.is_empty() || !found.next_cursor.is_empty())
    }
}

#[async_trait]
impl TenantJob for Job {
    /// A tenant in its first minute is being set up.
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        self.platform = self.compliance.recorded(PLATFORM).await?;
        let wiring = &self.compliance.wiring;
        let mut tenants = Vec::new();
        let mut after = None;
        let now = wiring.clock.now();
        loop {
            let page = wiring.store.run(move |tx| {
                Box::pin(async move { Ok::<_, Error>(aesp_tenant::list(tx, after, 500).await?) })
            });
            let page = page.await?;
            let Some(last) = page.last() else { break };
            after = Some(last.id);
            let due = page.iter().filter(|row| {
                row.status != aesp_tenant::Status::Deleted && now.since(row.created_at) >= MINUTE
            });
            tenants.extend(due.map(|row| row.id));
        }
        if now.since(self.started) < WARM_UP {
            tenants.retain(|tenant| *tenant != PLATFORM);
        }
        tenants.sort_by_key(|tenant| *tenant != PLATFORM);
        Ok(tenants)
    }

    async fn run(&mut self, tenant: TenantId, fence: Fence) -> Result<(), JobError> {
        let wiring = &self.compliance.wiring;
        let read = wiring.store.run(move |tx| {
            Box::pin(async move {
                let revision = tx.revision(tenant).await?;
                Ok::<_, Error>((revision, tx.get::<Recorded>(tenant, &()).await?))
            })
        });
        let (revision, recorded) = read.await?;
        if let Some(recorded) = recorded
            && wiring.clock.now() < recorded.due
            && !self.has_changed(tenant, &recorded, revision).await?
        {
            return Ok(());
        }
        self.compliance.update(tenant, Some(fence)).await?;
        self.revisions.insert(tenant, revision);
        if tenant == PLATFORM {
            self.platform = self.compliance.recorded(PLATFORM).await?;
        }
        Ok(())
    }
}
