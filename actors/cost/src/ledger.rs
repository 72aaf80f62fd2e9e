//! Follows a tenant's log on its owner node and rolls its charges up, each once: the cursor moves in the same transaction.

use std::{collections::BTreeSet, time::Duration};

use aesp_audit::{Opener, Position, SEALED_BECAUSE, end_of_log, events, fields};
use aesp_cluster::Fence;
use aesp_follow::{Advance, Follower};
use aesp_proto::{Error, ErrorCode, EventId, PrincipalId, TenantId, Timestamp, v1::AuditLeaf};
use aesp_storage::{Kind, Row, Scan, Store, Transaction, encode};
use async_trait::async_trait;
use prost::Message;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use crate::{
    Charge, Costs, Settings,
    closings::{CLOSE, Closings},
    rollup::{self, RollUp},
};

/// Between steps at the end of the log, so that one step sums many calls.
const PAUSE: Duration = Duration::from_millis(250);
const STEP_EVENTS: usize = 1_000;
const STEP_BYTES: usize = 4 << 20;
const CATCH_UP: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(25);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Ledger {
    /// The last event before the tenant's first charge.
    opened_after: Option<Position>,
    /// The last event that was read.
    cursor: Option<Position>,
    /// The end of the last month whose closing was read. An earlier charge is booked then.
    closed_until: Option<Timestamp>,
    rebuild: Option<Rebuild>,
    /// How many rebuilds have begun.
    #[serde(default)]
    rebuilds: u32,
    /// Whether the roll-ups name their rate cards. A node of release 0.2.0 drops this whenever it adds some that don't.
    #[serde(default)]
    names_cards: bool,
}

/// A rebuild leaves alone the sums of principals with erased events, which the log can't give again.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Rebuild {
    /// The cursor when it began.
    until: Option<Position>,
    kept: BTreeSet<PrincipalId>,
    phase: Phase,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Phase {
    /// Looks for erased events.
    Survey,
    /// Deletes the rows after this key.
    Clear(Option<rollup::Key>),
    Replay,
}

impl Row for Ledger {
    const KIND: Kind = Kind::COST_LEDGER;
    type Key = ();
}

pub(crate) async fn open(tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
    if tx.get::<Ledger>(tenant, &()).await?.is_none() {
        let end = end_of_log(tx, tenant).await?;
        let ledger = Ledger { opened_after: end, cursor: end, names_cards: true, ..Ledger::default() };
        tx.put(tenant, &(), &ledger).await?;
    }
    Ok(())
}

/// Has the roll-ups rebuilt, unless that is under way. The event that is committed with this starts it.
///
/// # Errors
/// The store's.
pub async fn rebuild(tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
    if let Some(ledger) = tx.get::<Ledger>(tenant, &()).await?.filter(|ledger| ledger.rebuild.is_none()) {
        let rebuild = Some(Rebuild { until: ledger.cursor, kept: BTreeSet::new(), phase: Phase::Survey });
        let restarted = Ledger {
            opened_after: ledger.opened_after,
            cursor: ledger.opened_after,
            closed_until: None,
            rebuild,
            rebuilds: ledger.rebuilds.wrapping_add(1),
            names_cards: true,
        };
        tx.put(tenant, &(), &restarted).await?;
    }
    Ok(())
}

/// Has the roll-ups rebuilt if they don't name their rate cards, on which discounts depend.
pub(crate) async fn learn_cards(tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
    if tx.get::<Ledger>(tenant, &()).await?.is_some_and(|ledger| !ledger.names_cards) {
        rebuild(tx, tenant).await?;
    }
    Ok(())
}

/// Returns how often the roll-ups were rebuilt. Fails during a rebuild, when they are incomplete.
pub(crate) async fn rebuilds(tx: &Transaction, tenant: TenantId) -> Result<u32, Error> {
    let ledger = tx.get::<Ledger>(tenant, &()).await?.unwrap_or_default();
    if ledger.rebuild.is_some() { Err(being_rebuilt()) } else { Ok(ledger.rebuilds) }
}

pub(crate) fn being_rebuilt() -> Error {
    Error::new(ErrorCode::ServiceUnavailable, "the roll-ups are being rebuilt").remedy("try again")
}

/// Waits until every charge that is in the log now is rolled up.
///
/// # Errors
/// `SERVICE_UNAVAILABLE` after ten seconds; the store's.
pub async fn caught_up(store: &Store, tenant: TenantId) -> Result<(), Error> {
    let end = store.run(move |tx| Box::pin(end_of_log(tx, tenant))).await?;
    let until = Instant::now() + CATCH_UP;
    loop {
        let ledger = store.run(move |tx| Box::pin(tx.get::<Ledger>(tenant, &()))).await?;
        if ledger.is_none_or(|ledger| ledger.rebuild.is_none() && ledger.cursor >= end) {
            return Ok(());
        }
        if Instant::now() >= until {
            return Err(Error::new(
                ErrorCode::ServiceUnavailable,
                "the tenant's charges are still being rolled up",
            )
            .retry_after(CATCH_UP)
            .remedy("try again; the metric aesp_follow_lag_seconds shows how far that is behind"));
        }
        sleep(POLL).await;
    }
}

#[async_trait]
impl Follower for Costs {
    fn name(&self) -> &'static str {
        "cost"
    }

    async fn advance(&self, tenant: TenantId, fence: Fence) -> Result<Advance, aesp_follow::Error> {
        if let Some(rest) = self.0.rolled_up.get(&tenant).and_then(|at| PAUSE.checked_sub(at.elapsed())) {
            return Ok(Advance::Later(rest));
        }
        let stepped = self.0.store.run(move |tx| {
            Box::pin(async move {
                fence.check(tx).await?;
                step(tx, tenant).await
            })
        });
        match stepped.await {
            Ok(true) => Ok(Advance::More),
            Ok(false) | Err(aesp_follow::Error::Store(aesp_storage::Error::KeyDestroyed { .. })) => {
                self.0.rolled_up.insert(tenant, Instant::now());
                Ok(Advance::AtEnd)
            }
            Err(error) => Err(error),
        }
    }
}

/// Returns whether there is more to do.
pub(crate) async fn step(tx: &Transaction, tenant: TenantId) -> Result<bool, aesp_follow::Error> {
    let Some(mut ledger) = tx.get::<Ledger>(tenant, &()).await? else { return Ok(false) };
    if let Some(Rebuild { kept, phase: phase @ Phase::Clear(_), .. }) = &mut ledger.rebuild {
        *phase = clear(tx, tenant, kept, phase).await?;
        tx.put(tenant, &(), &ledger).await?;
        return Ok(true);
    }
    let mut found = events::after(tx, tenant, ledger.cursor, STEP_EVENTS, STEP_BYTES).await?;
    let is_full =
        found.len() >= STEP_EVENTS || found.iter().map(|(_, leaf)| leaf.len()).sum::<usize>() >= STEP_BYTES;
    let is_more = is_full || ledger.rebuild.is_some();
    found.retain(|(at, _)| ledger.rebuild.as_ref().is_none_or(|rebuild| Some(*at) <= rebuild.until));
    match (found.last(), &mut ledger.rebuild) {
        (Some((last, _)), _) => ledger.cursor = Some(*last),
        (None, None) => return Ok(false),
        (None, Some(rebuild)) if rebuild.phase == Phase::Survey => {
            rebuild.phase = Phase::Clear(None);
            ledger.cursor = ledger.opened_after;
        }
        (None, Some(_)) => ledger.rebuild = None,
    }
    // The sealer reports a damaged event. Its charge can't be known, and later ones still count.
    let leaves = found.into_iter().filter_map(|(_, leaf)| AuditLeaf::decode(leaf).ok());
    let leaves = Vec::from_iter(
        leaves.filter(|leaf| !leaf.external && (fields::is_metered(&leaf.action) || leaf.action == CLOSE)),
    );
    let charges = book(tx, tenant, &mut ledger, &leaves).await?;
    rollup::add(tx, tenant, charges).await?;
    tx.put(tenant, &(), &ledger).await?;
    Ok(is_more)
}

/// Returns the charges of these events, each with the time at which it is booked.
async fn book(
    tx: &Transaction,
    tenant: TenantId,
    ledger: &mut Ledger,
    leaves: &[AuditLeaf],
) -> Result<Vec<(Timestamp, RollUp)>, aesp_follow::Error> {
    let mut opener = Opener::load(tx, tenant).await?;
    opener.learn(tx, leaves).await?;
    let mut charges = Vec::new();
    for leaf in leaves {
        let mut event = opener.inside(leaf);
        if let Some(Rebuild { kept, phase: Phase::Survey, .. }) = &mut ledger.rebuild {
            if event.metadata.contains_key(SEALED_BECAUSE) && leaf.action != CLOSE {
                kept.extend(
                    [&leaf.principal_id, &leaf.on_behalf_of]
                        .map(|id| PrincipalId::from_slice(id))
                        .into_iter()
                        .flatten(),
                );
            }
            continue;
        }
        if leaf.action == CLOSE {
            let closings = tx.get::<Closings>(tenant, &()).await?.unwrap_or_default();
            let until = EventId::from_slice(&leaf.event_id).ok().and_then(|id| closings.until_at(id));
            ledger.closed_until = until.or(ledger.closed_until);
            continue;
        }
        event.action.clone_from(&leaf.action);
        let Some(charge) = Charge::of(&event) else { continue };
        if ledger.rebuild.as_ref().is_some_and(|rebuild| rebuild.kept.contains(&charge.to.principal)) {
            continue;
        }
        charges.push(match ledger.closed_until.filter(|end| charge.at_ms < *end) {
            None => (charge.at_ms, RollUp::of(charge, String::new())),
            Some(end) => {
                let settings = tx.get::<Settings>(tenant, &()).await?.unwrap_or_default();
                let month = settings.zone.format("%Y-%m", charge.at_ms);
                (end, RollUp::of(charge, month))
            }
        });
    }
    Ok(charges)
}

/// Deletes a page of rows, and returns the phase that follows.
async fn clear(
    tx: &Transaction,
    tenant: TenantId,
    kept: &BTreeSet<PrincipalId>,
    phase: &Phase,
) -> Result<Phase, aesp_storage::Error> {
    // Without reading, so that a damaged row goes too.
    if kept.is_empty() {
        tx.delete_all::<RollUp>(tenant, &[])?;
        return Ok(Phase::Replay);
    }
    let after = if let Phase::Clear(Some(after)) = phase { Some(encode(after)) } else { None };
    let page = tx.scan::<RollUp>(tenant, Scan { after, limit: rollup::PAGE, ..Scan::default() }).await?;
    for (key, _) in page.iter().filter(|(_, row)| !kept.contains(&row.line.to.principal)) {
        tx.delete::<RollUp>(tenant, key).await?;
    }
    Ok(page.last().map_or(Phase::Replay, |(key, _)| Phase::Clear(Some(*key))))
}
