//! Credits and adjustments, which need approval as other changes to budgets do.

use std::sync::Arc;

use aesp_call::{Granted, View};
use aesp_cost::{NewCorrection, Recorded};
use aesp_governance::{Artifact, Sort};
use aesp_proto::{Error, Timestamp, v1};

use super::{
    cost::{Cost, principal},
    governed::{Wanted, change, content},
};

/// What workflows know a correction by.
const NAME: &str = "cost-correction";

fn read(view: &View, wire: &v1::CostCorrection, key: &str, now: Timestamp) -> Result<NewCorrection, Error> {
    let named = if wire.principal_id.is_empty() { None } else { Some(principal(view, &wire.principal_id)?) };
    NewCorrection::from_wire(wire, key, named, view.costs.settings(), now)
}

impl Cost {
    pub(super) async fn correct(
        &self,
        granted: &Granted,
        view: &View,
        asked: v1::CreateCostCorrectionRequest,
    ) -> Result<v1::CreateCostCorrectionResponse, Error> {
        let tenant = granted.tenant();
        let mut wire = asked.correction.unwrap_or_default();
        // Also in its row, because statements are verified against the log.
        wire.reason = self.base.recorder.redact(tenant, &wire.reason);
        let new = read(view, &wire, &asked.idempotency_key, self.base.clock.now());
        let new = Arc::new(self.base.checked(granted, "correction:unknown", new).await?);
        let resource = format!("correction:{}", new.period());

        // An approval is for one month and one key.
        let amount = wire.cost_micros.unsigned_abs();
        let mut terms =
            content("CostCorrection", &v1::CostCorrection { period: new.period().into(), ..wire })?;
        terms["idempotency_key"] = asked.idempotency_key.into();
        let (artifact, terms) = change(Sort::Budget, NAME, NAME.to_owned(), terms);
        let approval = (Artifact { cost_micros: Some(amount), ..artifact }, terms);
        let checked = Arc::clone(&new);
        let recorded = self.base.commit_governed_noting(
            granted,
            resource,
            move |tx| {
                let new = Arc::clone(&checked);
                let approval = approval.clone();
                // A repeat changes nothing, and its approval is used up.
                Box::pin(async move {
                    Ok(if new.is_repeat(tx, tenant).await? { Wanted::new() } else { vec![approval] })
                })
            },
            move |tx| {
                let new = Arc::clone(&new);
                Box::pin(async move {
                    let Recorded { fields, answer } = new.record(tx, tenant).await?;
                    Ok((fields, answer))
                })
            },
        );
        recorded.await
    }
}
