//! Reports policies activated under an earlier release that read arguments which contracts hide, and so don't work as written. The built-in
//! alert rule `policy-hidden-argument` fires on these events.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use aesp_audit::{Event, Recorder};
use aesp_cluster::{Fence, Ownership};
use aesp_proto::{
    Error, TenantId, actions,
    v1::{EventType, Outcome},
};
use aesp_supervision::{JobError, Jobs, Schedule, TenantJob};
use async_trait::async_trait;
use tokio::time::Instant;

use crate::{Analyser, visibility};

const SCHEDULE: Schedule = Schedule::new("hidden-arguments", Duration::from_secs(60)).optional();
/// How often a policy is reported while it stays so. The alert rule's window is longer.
const REPEAT: Duration = Duration::from_secs(3_600);
/// How many policies of a tenant are reported; `aesp policy lint` lists the others.
const MAX_POLICIES: usize = 100;

struct Check {
    analyser: Analyser,
    recorder: Recorder,
    /// When each tenant that was checked is due again; never if nothing was found, since no new case can arise.
    due: HashMap<TenantId, Option<Instant>>,
}

impl Analyser {
    /// Starts the job that reports policies which read hidden arguments.
    pub fn start(&self, jobs: &Jobs, ownership: &Ownership, recorder: Recorder) {
        let analyser = self.clone();
        let make =
            move || Check { analyser: analyser.clone(), recorder: recorder.clone(), due: HashMap::new() };
        jobs.per_tenant(SCHEDULE, ownership, make);
    }
}

#[async_trait]
impl TenantJob for Check {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        let mut tenants = self.analyser.store.tenants_with_rows().await?;
        tenants
            .retain(|tenant| self.due.get(tenant).is_none_or(|at| at.is_some_and(|at| at <= Instant::now())));
        Ok(tenants)
    }

    async fn run(&mut self, tenant: TenantId, _: Fence) -> Result<(), JobError> {
        let found = report(&self.analyser, &self.recorder, tenant).await?;
        self.due.insert(tenant, found.then(|| Instant::now() + REPEAT));
        Ok(())
    }
}

/// Records an event for each such policy of a tenant; returns whether there is any.
async fn report(analyser: &Analyser, recorder: &Recorder, tenant: TenantId) -> Result<bool, Error> {
    match analyser.store.run(move |tx| Box::pin(aesp_policy::has_lenient_policies(tx, tenant))).await {
        Ok(true) => {}
        // A deleted tenant has no keys.
        Ok(false) | Err(aesp_policy::Error::Store(aesp_storage::Error::KeyDestroyed { .. })) => {
            return Ok(false);
        }
        Err(error) => return Err(error.into()),
    }
    let Some(view) = analyser.views.get(tenant).await? else { return Ok(false) };
    let found = tokio::task::spawn_blocking(move || visibility::in_service(&view.policy, &view));
    let mut by_policy = BTreeMap::new();
    for hidden in found.await.map_err(Error::internal)?.into_iter().filter(|hidden| !hidden.strict) {
        by_policy.entry(hidden.policy.clone()).or_insert(hidden);
    }
    let mut events = Vec::new();
    for hidden in by_policy.into_values().take(MAX_POLICIES) {
        let name = visibility::name_of(analyser, tenant, &hidden).await?;
        let kind = EventType::SecurityAlert;
        let action = actions::POLICY_HIDDEN_ARGUMENT;
        let mut event = Event::new(&analyser.entropy, tenant, kind, action, Outcome::Failure);
        event.details.resource = format!("policy:{name}");
        event.details.reason = format!("{}; {}", hidden.describe("it"), hidden.remedy);
        event.details.fields = vec![
            ("policy_id".into(), hidden.policy),
            ("contract".into(), format!("{}@{}", hidden.tool, hidden.version)),
            ("argument".into(), hidden.pointer),
        ];
        events.push(event);
    }
    if events.is_empty() {
        return Ok(false);
    }
    recorder.append(events).await?;
    Ok(true)
}
