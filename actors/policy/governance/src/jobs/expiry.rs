//! Expires approvals, emergency overrides and contracts. Any node may record an expiry; a second node finds nothing left to do.

use std::time::Duration;

use aesp_audit::Event;
use aesp_catalog::Transition;
use aesp_proto::{
    Error, TenantId, actions,
    v1::{EventType, Outcome},
};
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;
use tracing::warn;

use super::Wiring;
use crate::{Happening, Lapse, TenantView};

/// Runs on every node, for the tenants that it has loaded.
const SCHEDULE: Schedule = Schedule::new("expiry", Duration::from_secs(1));
/// What a view doesn't show to be due is checked in the store once in so many runs.
const RUNS: u64 = 60;
/// The most versions of contracts that one transaction retires.
const RETIREMENTS: usize = 16;

pub(super) fn start(jobs: &Jobs, wiring: &Wiring) {
    let wiring = wiring.clone();
    jobs.start(SCHEDULE, move || Expiry { wiring: wiring.clone(), runs: 0 });
}

struct Expiry {
    wiring: Wiring,
    runs: u64,
}

#[async_trait]
impl Job for Expiry {
    async fn run(&mut self) -> Result<(), JobError> {
        self.runs += 1;
        let mut done = Ok(());
        for view in self.wiring.views.loaded() {
            if let Err(error) = expire(&self.wiring, &view, self.runs.is_multiple_of(RUNS)).await {
                warn!(tenant = %view.id, %error, "failed to expire approvals, overrides or contracts; will retry");
                done = Err(error.into());
            }
        }
        done
    }
}

async fn expire(wiring: &Wiring, view: &TenantView, thoroughly: bool) -> Result<(), Error> {
    let mut done = Ok(());
    if thoroughly || view.overrides.is_due(wiring.clock.now()) {
        done = overrides(wiring, view.id).await;
    }
    if view.catalog.is_due(wiring.clock.now()) {
        let due = view.catalog.due(wiring.clock.now()).collect();
        done = done.and(contracts(wiring, view.id, due).await);
    }
    if thoroughly {
        done = done.and(approvals(wiring, view.id).await);
    }
    done
}

/// Ends overrides whose time is over: what only they permitted is cancelled on every node.
async fn overrides(wiring: &Wiring, tenant: TenantId) -> Result<(), Error> {
    let now = wiring.clock.now();
    let entropy = wiring.entropy.clone();
    let due = wiring.store.run(move |tx| {
        Box::pin(async move { Ok::<_, Error>(crate::are_overrides_due(tx, tenant, now).await?) })
    });
    if !due.await? {
        return Ok(());
    }
    let lapsed = wiring.recorder.record_for(tenant, move |tx| {
        let entropy = entropy.clone();
        Box::pin(async move {
            let lapsed = crate::sweep_overrides(tx, tenant, now).await?;
            let events = lapsed.into_iter().map(|(one, lapse)| {
                let (kind, action) = match lapse {
                    Lapse::Expired => (EventType::SystemEvent, actions::OVERRIDE_EXPIRE),
                    Lapse::Unreviewed => (EventType::SecurityAlert, actions::OVERRIDE_UNREVIEWED),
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
    wiring.views.apply(tenant).await
}

/// Retires deprecated versions of contracts whose time has come.
async fn contracts(wiring: &Wiring, tenant: TenantId, due: Vec<(String, String)>) -> Result<(), Error> {
    for some in due.chunks(RETIREMENTS) {
        retire(wiring, tenant, some.to_vec()).await?;
    }
    wiring.views.apply(tenant).await
}

async fn retire(wiring: &Wiring, tenant: TenantId, due: Vec<(String, String)>) -> Result<(), Error> {
    let now = wiring.clock.now();
    let entropy = wiring.entropy.clone();
    let retired = wiring.recorder.record_for(tenant, move |tx| {
        let entropy = entropy.clone();
        let due = due.clone();
        Box::pin(async move {
            let mut events = Vec::new();
            for candidate in &due {
                let (name, version) = candidate;
                let transition = Transition::begin(tx, tenant, name, version).await?;
                let retired =
                    aesp_catalog::retire_due(tx, tenant, std::slice::from_ref(candidate), now).await?;
                let Some(row) = retired.into_iter().next() else { continue };
                let kind = EventType::ConfigurationChange;
                let mut event =
                    Event::new(&entropy, tenant, kind, actions::CONTRACT_RETIRE, Outcome::Success);
                event.details.resource = format!("contract:{name}@{version}");
                event.details.reason = row.retired_because.unwrap_or_default();
                event.details.fields = transition.fields(tx).await?;
                events.push(event);
            }
            Ok::<_, Error>(((), events))
        })
    });
    retired.await
}

/// Notes which requests for approval nobody decided on in time.
async fn approvals(wiring: &Wiring, tenant: TenantId) -> Result<(), Error> {
    let now = wiring.clock.now();
    let entropy = wiring.entropy.clone();
    let due = wiring
        .store
        .run(move |tx| Box::pin(async move { Ok::<_, Error>(crate::is_due(tx, tenant, now).await?) }));
    if !due.await? {
        return Ok(());
    }
    let swept = wiring.recorder.record_for(tenant, move |tx| {
        let entropy = entropy.clone();
        Box::pin(async move {
            let happened = crate::sweep(tx, tenant, now).await?;
            let events = happened.into_iter().map(|(approval, what)| {
                let action = match what {
                    Happening::Escalated => actions::APPROVAL_ESCALATE,
                    Happening::Expired => actions::APPROVAL_EXPIRE,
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
