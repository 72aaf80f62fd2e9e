//! What ends by itself of approvals, emergency overrides and contracts. Any node may note it: whoever comes second finds nothing.

use std::time::Duration;

use aesp_audit::Event;
use aesp_governance::{Happening, Lapse};
use aesp_proto::{
    Error, TenantId,
    v1::{EventType, Outcome},
};
use tokio::time::{MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use crate::services::Context;

/// How often overrides are looked at whose time may be over.
const LOOK: Duration = Duration::from_secs(1);
/// How many looks there are to one at everything else.
const LOOKS: u64 = 60;
/// The most versions of contracts that one transaction retires.
const RETIREMENTS: usize = 16;

/// Begins, until `closing`.
pub(crate) fn start(context: &Context, closing: CancellationToken) {
    let context = context.clone();
    tokio::spawn(async move {
        let mut ticks = interval(LOOK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut count = 0_u64;
        while closing.run_until_cancelled(ticks.tick()).await.is_some() {
            count += 1;
            for view in context.views.loaded() {
                let tenant = view.tenant.id();
                let mut done = Ok(());
                if view.overrides.is_due(context.clock.now()) || count.is_multiple_of(LOOKS) {
                    done = overrides(&context, tenant).await;
                }
                if view.catalog.is_due(context.clock.now()) {
                    let due = view.catalog.due(context.clock.now()).collect();
                    done = done.and(contracts(&context, tenant, due).await);
                }
                if count.is_multiple_of(LOOKS) {
                    done = done.and(approvals(&context, tenant).await);
                }
                if let Err(error) = done {
                    warn!(%tenant, %error, "what is over of approvals and overrides was not noted; tried again later");
                }
            }
        }
    });
}

/// Ends overrides whose time is over: what only they permitted is cancelled on every node.
async fn overrides(context: &Context, tenant: TenantId) -> Result<(), Error> {
    let (now, entropy) = (context.clock.now(), context.entropy.clone());
    let due = context.store.run(move |tx| {
        Box::pin(async move { Ok::<_, Error>(aesp_governance::are_overrides_due(tx, tenant, now).await?) })
    });
    if !due.await? {
        return Ok(());
    }
    let lapsed = context.recorder.record_for(tenant, move |tx| {
        let entropy = entropy.clone();
        Box::pin(async move {
            let lapsed = aesp_governance::sweep_overrides(tx, tenant, now).await?;
            let events = lapsed.into_iter().map(|(one, lapse)| {
                let (kind, action) = match lapse {
                    Lapse::Expired => (EventType::SystemEvent, "override.expire"),
                    Lapse::Unreviewed => (EventType::SecurityAlert, "override.unreviewed"),
                };
                let mut event = Event::new(&entropy, tenant, kind, action, Outcome::Success);
                event.principal = Some(one.holder);
                event.details.resource = format!("override:{}", one.id);
                event
            });
            Ok::<_, Error>(((), events.collect()))
        })
    });
    lapsed.await?;
    context.apply(tenant).await
}

/// Retires deprecated versions of contracts whose time has come.
async fn contracts(context: &Context, tenant: TenantId, due: Vec<(String, String)>) -> Result<(), Error> {
    for some in due.chunks(RETIREMENTS) {
        retire(context, tenant, some.to_vec()).await?;
    }
    context.apply(tenant).await
}

async fn retire(context: &Context, tenant: TenantId, due: Vec<(String, String)>) -> Result<(), Error> {
    let (now, entropy) = (context.clock.now(), context.entropy.clone());
    let retired = context.recorder.record_for(tenant, move |tx| {
        let (entropy, due) = (entropy.clone(), due.clone());
        Box::pin(async move {
            let retired = aesp_catalog::retire_due(tx, tenant, &due, now).await?;
            let events = retired.iter().map(|row| {
                let (kind, contract) = (EventType::ConfigurationChange, row.contract());
                let mut event = Event::new(&entropy, tenant, kind, "contract.retire", Outcome::Success);
                event.details.resource = format!("contract:{}@{}", contract.name(), contract.version());
                event.details.reason = row.retired_because.clone().unwrap_or_default();
                event
            });
            let events = events.collect();
            Ok::<_, Error>(((), events))
        })
    });
    retired.await
}

/// Notes which requests for approval nobody decided on in time.
async fn approvals(context: &Context, tenant: TenantId) -> Result<(), Error> {
    let (now, entropy) = (context.clock.now(), context.entropy.clone());
    let due = context.store.run(move |tx| {
        Box::pin(async move { Ok::<_, Error>(aesp_governance::is_due(tx, tenant, now).await?) })
    });
    if !due.await? {
        return Ok(());
    }
    let swept = context.recorder.record_for(tenant, move |tx| {
        let entropy = entropy.clone();
        Box::pin(async move {
            let happened = aesp_governance::sweep(tx, tenant, now).await?;
            let events = happened.into_iter().map(|(approval, what)| {
                let action = match what {
                    Happening::Escalated => "approval.escalate",
                    Happening::Expired => "approval.expire",
                };
                let mut event =
                    Event::new(&entropy, tenant, EventType::SystemEvent, action, Outcome::Success);
                event.details.resource = format!("approval:{}", approval.id);
                event.details.fields.push((approval.artifact.sort.to_string(), approval.artifact.id));
                event
            });
            Ok::<_, Error>(((), events.collect()))
        })
    });
    swept.await
}
