//! Reports policies of an earlier release that read arguments which contracts hide, and so don't do what they say. The built-in alert
//! rule `policy-hidden-argument` fires on these events.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use aesp_audit::Event;
use aesp_proto::{
    Error, TenantId,
    v1::{EventType, Outcome},
};
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use crate::services::{Context, visibility};

/// How often tenants are listed while no shard moves.
const POLL: Duration = Duration::from_secs(60);
/// How often a policy is reported while it stays so. The alert rule's window is longer.
const REPEAT: Duration = Duration::from_secs(3_600);
const PAGE: usize = 1_000;
/// How many policies of a tenant are reported; `aesp policy lint` lists the others.
const MAX_POLICIES: usize = 100;

/// When each tenant that was checked is due again; never if nothing was found, since no new case can arise.
type Due = HashMap<TenantId, Option<Instant>>;

/// Checks each tenant on its owner node, until `closing`.
pub(crate) fn start(context: &Context, closing: CancellationToken) {
    let context = context.clone();
    tokio::spawn(closing.run_until_cancelled_owned(async move {
        let (mut shards, mut due) = (context.ownership.subscribe(), Due::new());
        loop {
            if context.ownership.holds_any()
                && let Err(error) = check_tenants(&context, &mut due).await
            {
                warn!(%error, "failed to list tenants to check their policies; will retry");
            }
            if let Ok(Err(_)) = timeout(POLL, shards.changed()).await {
                return;
            }
        }
    }));
}

async fn check_tenants(context: &Context, due: &mut Due) -> Result<(), Error> {
    let mut after = None;
    loop {
        let page = context.store.run(move |tx| Box::pin(aesp_tenant::list(tx, after, PAGE))).await?;
        for tenant in page.iter().filter(|row| row.status != aesp_tenant::Status::Deleted).map(|row| row.id) {
            let is_due = due.get(&tenant).is_none_or(|at| at.is_some_and(|at| at <= Instant::now()));
            if !is_due || context.ownership.fence(tenant.as_bytes()).is_err() {
                continue;
            }
            match report(context, tenant).await {
                Ok(found) => drop(due.insert(tenant, found.then(|| Instant::now() + REPEAT))),
                Err(error) => {
                    warn!(%tenant, %error, "failed to check policies for hidden arguments; will retry")
                }
            }
        }
        if page.len() < PAGE {
            return Ok(());
        }
        after = page.last().map(|row| row.id);
    }
}

/// Records an event for each such policy of a tenant; tells whether there is any.
async fn report(context: &Context, tenant: TenantId) -> Result<bool, Error> {
    if !context.store.run(move |tx| Box::pin(aesp_policy::has_lenient_policies(tx, tenant))).await? {
        return Ok(false);
    }
    let view = context.views.get(tenant).await?;
    let found = tokio::task::spawn_blocking(move || visibility::in_service(&view.policy, &view));
    let mut by_policy = BTreeMap::new();
    for hidden in found.await.map_err(Error::internal)?.into_iter().filter(|hidden| !hidden.strict) {
        by_policy.entry(hidden.policy.clone()).or_insert(hidden);
    }
    let mut events = Vec::new();
    for hidden in by_policy.into_values().take(MAX_POLICIES) {
        let name = visibility::name_of(context, tenant, &hidden).await?;
        let (kind, action) = (EventType::SecurityAlert, "policy.hidden_argument");
        let mut event = Event::new(&context.entropy, tenant, kind, action, Outcome::Failure);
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
    context.recorder.append(events).await?;
    Ok(true)
}
