//! What becomes of accounts that nobody uses, and of those whose owner has left.

use std::{collections::HashSet, sync::Arc, time::Duration};

use aesp_audit::{Event, Filter};
use aesp_call::View;
use aesp_cluster::Fence;
use aesp_identity::{Care, Principal};
use aesp_proto::{
    Error, PrincipalId, TenantId, Timestamp,
    v1::{EventType, Outcome, PrincipalType},
};
use aesp_search::{GroupBy, Question};
use aesp_session::{Origin, Scope};
use futures::future::try_join_all;
use tokio::time::{MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::services::Context;

/// How often it is looked whether nobody has used an account for too long.
const LOOK: Duration = Duration::from_secs(600);
/// How often it is looked whether an owner has left whose accounts were not handed over then.
const ORPHANS: Duration = Duration::from_secs(60);
/// Tenants that one transaction finds.
const TENANTS: usize = 256;
/// Parts of a count that one look adds up.
const PARTS: usize = 200;
/// Accounts of one transaction: each takes several reads, and a transaction has five seconds.
const ACCOUNTS: usize = 200;
pub(crate) const DAY: Duration = Duration::from_secs(24 * 3_600);
const ADMINISTRATOR: &str = "tenant-admin";

/// Begins, until `closing`.
pub(crate) fn start(context: &Context, closing: CancellationToken) {
    let idle = context.clone();
    tokio::spawn(closing.clone().run_until_cancelled_owned(async move {
        let mut ticks = interval(LOOK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            if let Err(error) = look(&idle).await {
                warn!(%error, "the tenants whose accounts may be unused were not found; tried again later");
            }
        }
    }));
    let orphans = context.clone();
    tokio::spawn(closing.run_until_cancelled_owned(async move {
        let mut ticks = interval(ORPHANS);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut known = HashSet::new();
        loop {
            ticks.tick().await;
            for view in orphans.views.loaded() {
                let tenant = view.tenant.id();
                let owners =
                    view.identity.principals().filter(|one| one.is_active()).filter_map(|one| one.owner);
                let left: HashSet<_> =
                    owners.filter(|owner| view.identity.active(*owner).is_none()).collect();
                for owner in left {
                    // That nobody could have them was put on record once.
                    if !known.contains(&owner)
                        && let Err(error) = hand_over(&orphans, tenant, owner, None).await
                    {
                        known.insert(owner);
                        warn!(%tenant, %owner, %error, "accounts whose owner has left have no other");
                    }
                }
            }
        }
    }));
}

/// An account that nobody has used for some time.
pub(crate) struct Unused {
    pub(crate) account: Arc<Principal>,
    /// When it was used last, or made, or let in again.
    pub(crate) since: Timestamp,
    pub(crate) care: Care,
}

/// Finds the service accounts that nobody has used for `time`, the longest unused first: no key of theirs logged in, and nothing on record
/// was done by them.
///
/// # Errors
/// Those of the store and the index: then nobody is called unused.
pub(crate) async fn unused(
    context: &Context,
    view: &View,
    time: Duration,
    now: Timestamp,
) -> Result<Vec<Unused>, Error> {
    let tenant = view.tenant.id();
    let is_program = |one: &&Arc<Principal>| {
        one.kind == PrincipalType::ServiceAccount && (one.is_active() || one.unused_since.is_some())
    };
    let accounts: Vec<_> = view.identity.principals().filter(is_program).cloned().collect();
    let start = now.0.saturating_sub(i64::try_from(time.as_millis()).unwrap_or(i64::MAX));
    let active = active_since(context, tenant, Timestamp(start)).await?;
    let mut read = Vec::with_capacity(accounts.len());
    for some in accounts.chunks(ACCOUNTS) {
        let ids: Vec<_> = some.iter().map(|one| one.id).collect();
        let found = context.store.run(move |tx| {
            let reads = ids.iter().copied().map(|id| async move {
                let used = aesp_identity::last_use(tx, tenant, id).await?;
                Ok::<_, Error>((used, aesp_identity::care_of(tx, tenant, id).await?))
            });
            Box::pin(try_join_all(reads))
        });
        read.extend(found.await?);
    }
    let known = accounts.into_iter().zip(read).map(|(account, (used, care))| {
        let since = account.created_at.max(used.unwrap_or_default()).max(care.enabled_at.unwrap_or_default());
        Unused { account, since, care }
    });
    let mut found: Vec<_> =
        known.filter(|one| now.since(one.since) >= time && !active.contains(&one.account.id)).collect();
    found.sort_by_key(|one| (one.since, one.account.id));
    Ok(found)
}

/// Returns who has done anything since then, as the audit log has it.
async fn active_since(
    context: &Context,
    tenant: TenantId,
    start: Timestamp,
) -> Result<HashSet<PrincipalId>, Error> {
    let mut question = Question {
        tenant,
        start: Some(start),
        end: None,
        filter: Filter::default(),
        by: vec![GroupBy::Principal],
        cursor: String::new(),
    };
    let mut active = HashSet::new();
    for _ in 0..PARTS {
        let counted = context.index.statistics(&question).await?;
        active.extend(counted.groups.into_iter().filter_map(|group| group.principal));
        question.cursor = counted.next_cursor;
        if question.cursor.is_empty() {
            return Ok(active);
        }
    }
    Err(Error::invalid("there is more in the log than one look counts").remedy("ask for fewer days"))
}

/// Looks at every tenant whose home this is and that has a rule.
async fn look(context: &Context) -> Result<(), Error> {
    let mut last = None;
    loop {
        let found = context.store.run(move |tx| {
            Box::pin(async move { Ok::<_, Error>(tx.tenants_with_rows(last, TENANTS).await?) })
        });
        let found = found.await?;
        for tenant in &found {
            let Ok(fence) = context.ownership.fence(tenant.as_bytes()) else { continue };
            match disable_unused(context, *tenant, fence, context.clock.now()).await {
                Ok(0) => {}
                Ok(count) => info!(%tenant, count, "accounts that nobody used were disabled"),
                // One tenant's trouble is not the others'.
                Err(error) => {
                    warn!(%tenant, %error, "unused accounts were not looked for; tried again later")
                }
            }
        }
        last = found.last().copied();
        if found.len() < TENANTS {
            return Ok(());
        }
    }
}

/// Disables the service accounts of a tenant that nobody has used for as long as its rule says. Returns how many.
///
/// # Errors
/// Those of the store, the index and the record.
pub(crate) async fn disable_unused(
    context: &Context,
    tenant: TenantId,
    fence: Fence,
    now: Timestamp,
) -> Result<usize, Error> {
    let rule = context.store.run(move |tx| {
        Box::pin(async move { aesp_tenant::config_get(tx, tenant, aesp_tenant::DISABLE_UNUSED_DAYS).await })
    });
    let days: u64 = match rule.await {
        Ok(value) => value.value.parse().map_err(Error::internal)?,
        // The tenant was deleted, with its keys.
        Err(aesp_tenant::Error::Store(aesp_storage::Error::KeyDestroyed { .. })) => return Ok(0),
        Err(error) => return Err(error.into()),
    };
    if days == 0 {
        return Ok(0);
    }
    let time = DAY * u32::try_from(days).unwrap_or(u32::MAX);
    let view = context.views.get(tenant).await?;
    let found = unused(context, &view, time, now).await?.into_iter();
    let found = found.filter(|one| {
        one.account.unused_since.is_none()
            && !one.care.exempt.as_ref().is_some_and(|exempt| exempt.holds(now))
    });
    let found: Vec<_> = found.map(|one| (one.account.id, one.since)).collect();
    let mut disabled = 0;
    for some in found.chunks(ACCOUNTS) {
        disabled += disable_these(context, tenant, fence, some.to_vec(), now).await?;
    }
    Ok(disabled)
}

/// Disables accounts, each with the time since which it is unused, in one commit.
async fn disable_these(
    context: &Context,
    tenant: TenantId,
    fence: Fence,
    found: Vec<(PrincipalId, Timestamp)>,
    now: Timestamp,
) -> Result<usize, Error> {
    let entropy = context.entropy.clone();
    let disabled = context.recorder.record_for(tenant, move |tx| {
        let (found, entropy) = (found.clone(), entropy.clone());
        Box::pin(async move {
            fence.check(tx).await?;
            let (mut disabled, mut events) = (Vec::new(), Vec::new());
            for (id, since) in found {
                if !aesp_identity::disable_unused(tx, tenant, id, now).await? {
                    continue;
                }
                let kind = EventType::ConfigurationChange;
                let mut event =
                    Event::new(&entropy, tenant, kind, "principal.disable_unused", Outcome::Success);
                event.details.resource = format!("principal:{id}");
                event.details.fields.push(("unused_since_ms".into(), since.0.to_string()));
                events.push(event);
                disabled.push(id);
            }
            Ok::<_, Error>((disabled, events))
        })
    });
    let disabled = disabled.await?;
    let mut settled = context.apply(tenant).await;
    for id in &disabled {
        let scope = Scope::Principal(tenant, *id);
        let why = "nobody used the account for too long";
        settled = settled.and(context.end_sessions(scope, why, Origin::default()).await);
    }
    settled.map(|()| disabled.len())
}

/// Gives the accounts that somebody answered for to another: `to`, or the successor that was named, or an administrator of the tenant.
///
/// # Errors
/// `STATE_CONFLICT` if there is nobody who could have them: they stay as they are, which is on record; those of the store and the record.
pub(crate) async fn hand_over(
    context: &Context,
    tenant: TenantId,
    from: PrincipalId,
    to: Option<PrincipalId>,
) -> Result<Vec<Principal>, Error> {
    let view = context.views.get(tenant).await?;
    let owned = view.identity.principals().filter(|one| one.owner == Some(from) && one.id != from);
    let owned: Vec<_> = owned.filter(|one| one.status != REVOKED).map(|one| one.id).collect();
    if owned.is_empty() {
        return Ok(Vec::new());
    }
    let care = context.store.run(move |tx| {
        Box::pin(async move { Ok::<_, Error>(aesp_identity::care_of(tx, tenant, from).await?) })
    });
    let named = to.or(care.await?.successor);
    let named = named.filter(|id| *id != from && view.identity.active(*id).is_some());
    let heir = named.or_else(|| administrator(&view, from, context.clock.now()));
    let entropy = context.entropy.clone();
    let handed = context.recorder.record_for(tenant, move |tx| {
        let (owned, entropy) = (owned.clone(), entropy.clone());
        Box::pin(async move {
            let event = |action: &str, kind, account: PrincipalId| {
                let mut event = Event::new(&entropy, tenant, kind, action, Outcome::Success);
                event.details.resource = format!("principal:{account}");
                event.details.fields.push(("from".into(), from.to_string()));
                event
            };
            let Some(heir) = heir else {
                let alert = |id: &PrincipalId| event("principal.orphaned", EventType::SecurityAlert, *id);
                return Ok::<_, Error>((None, owned.iter().map(alert).collect()));
            };
            let handed = aesp_identity::hand_over(tx, tenant, (from, heir), &owned).await?;
            let events = handed.iter().map(|one| {
                let mut event = event("principal.hand_over", EventType::ConfigurationChange, one.id);
                event.details.fields.push(("to".into(), heir.to_string()));
                event
            });
            let events = events.collect();
            Ok((Some(handed), events))
        })
    });
    let nobody = || {
        Error::new(
            aesp_proto::ErrorCode::StateConflict,
            "nobody is there who could answer for these accounts",
        )
        .remedy("name somebody: aesp account hand-over OWNER --to ACCOUNT")
    };
    let handed = handed.await?.ok_or_else(nobody)?;
    if !handed.is_empty() {
        context.apply(tenant).await?;
    }
    Ok(handed)
}

const REVOKED: aesp_proto::v1::PrincipalStatus = aesp_proto::v1::PrincipalStatus::PrincipalRevoked;

/// Returns the administrator of the tenant who has been there longest, people before programs.
fn administrator(view: &View, but: PrincipalId, now: Timestamp) -> Option<PrincipalId> {
    let administers = |one: &&Arc<Principal>| {
        one.is_active()
            && one.id != but
            && view.policy.roles_of(one.id, now).iter().any(|role| role == ADMINISTRATOR)
    };
    let first = |one: &&Arc<Principal>| (one.kind != PrincipalType::User, one.created_at, one.id);
    view.identity.principals().filter(administers).min_by_key(first).map(|one| one.id)
}
