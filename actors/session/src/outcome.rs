use aesp_cluster::Fence;
use aesp_proto::{DispatchId, EventId, PrincipalId, SessionId, TenantId, TimedInvocationId, Timestamp};
use aesp_storage::{Blind, Kind, Range, Row, Scan, Transaction, encode, row_key};
use futures::future::join;
use serde::{Deserialize, Serialize};

use crate::{Error, Payload, check_call_fence, new_ids::millis};

/// What is known of a call, by its session and invocation id. The id is the client's own text, so it is in the row, which
/// is sealed, and in the key only blinded, but for the time that a [`TimedInvocationId`] begins with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutcomeRow {
    /// The client's name of the call.
    pub invocation: String,
    /// The contract's name.
    pub tool: String,
    /// The contract's version.
    pub version: String,
    /// Of the call's arguments; a repeat must have the same.
    pub arguments_digest: [u8; 32],
    /// How far it came.
    pub state: OutcomeState,
    /// Why its outcome became unknown, if its node lived to say so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// The first attempt, for a Runtime that redelivers.
    pub dispatch: Option<DispatchId>,
    /// For a tool that runs at the agent: until when it may start. Nothing for a call that a Runtime runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub permitted_until: Option<Timestamp>,
    /// The pseudonyms of the data subjects that the call named.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subjects: Vec<PrincipalId>,
    /// The tokens whose values the tool got, for a result that comes late.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tokens: Vec<String>,
    /// While it is open: the prices and the reservation that its end is charged by.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub held: Option<serde_json::Value>,
    /// While it is open: who made the call, for the record of its settlement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub called_by: Option<Box<CalledBy>>,
    /// Whether somebody in its result was erased, and a legal hold on another keeps it. Only an export may read it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_kept_for_hold: bool,
    /// When this was written.
    pub written_at: Timestamp,
    /// Until when it is kept at least; it goes when its session is purged.
    pub keep_until: Timestamp,
}

/// Who made a call, as its audit events say.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CalledBy {
    /// The caller.
    pub principal: PrincipalId,
    /// For whom it acted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_behalf_of: Option<PrincipalId>,
    /// Of the call's request.
    pub correlation_id: String,
    /// The toolset that the call came through.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub toolset: Option<String>,
}

/// How far a call came.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OutcomeState {
    /// A Runtime may have started it.
    Intended,
    /// It ended so.
    Recorded(Outcome),
    /// It may have had its effect, and nobody knows.
    Unknown,
    /// It was unknown, and a Runtime or an operator settled it so.
    Resolved(Outcome),
}

/// How a call ended.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// In one word.
    pub settled: Settled,
    /// What a repeat is answered with.
    pub payload: Payload,
    /// The audit record of it.
    pub event: Option<EventId>,
}

/// How a call ended, in one word.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Settled {
    /// It answered.
    Succeeded,
    /// It failed.
    #[default]
    Failed,
    /// It never ran, or its end was not awaited.
    Cancelled,
}

impl Row for OutcomeRow {
    const KIND: Kind = Kind::OUTCOME;
    type Key = (SessionId, Blind);
}

/// Returns where a call's outcome lies. An id that begins with the time keeps it, and 80 bits of the blind distinguish those of one
/// millisecond apart: a commit of many outcomes then writes neighbouring pages, and not one page for each.
fn key(session: SessionId, invocation: &str, mut blind: Blind) -> (SessionId, Blind) {
    if let Ok(id) = invocation.parse::<TimedInvocationId>() {
        blind.0[..id.time_bytes().len()].copy_from_slice(id.time_bytes());
    }
    (session, blind)
}

/// Returns what a call's sealed result is bound to.
#[must_use]
pub fn outcome_place(session: SessionId, invocation: &str) -> Vec<u8> {
    [session.as_bytes(), invocation.as_bytes()].concat()
}

/// Returns a time that no [`TimedInvocationId`] with a stored outcome exceeds. An id of another form makes it a random one.
pub(crate) async fn latest_time(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
) -> Result<u64, Error> {
    let prefix = row_key(tenant, Kind::OUTCOME, &encode(&session));
    let last = tx.range_raw(Range::prefix(&prefix).limit(1).reverse(true)).await?;
    Ok(last.first().map_or(0, |(key, _)| key.last_chunk().map_or(u64::MAX, millis)))
}

/// Returns what is known of a call.
///
/// # Errors
/// The store's.
pub async fn read_outcome(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    invocation: &str,
) -> Result<Option<OutcomeRow>, Error> {
    Ok(tx.get_blinded(tenant, invocation, |blind| key(session, invocation, blind)).await?)
}

/// Writes that a call is about to be given to a Runtime, unless what is known of an earlier attempt forbids it: then writes
/// nothing and returns that. `may_repeat` says whether an attempt may follow one whose end nobody knows.
///
/// # Errors
/// [`Error::Store`] with `Fenced`, or the store's other errors.
pub async fn write_intent(
    tx: &Transaction,
    fence: Fence,
    tenant: TenantId,
    session: SessionId,
    row: &OutcomeRow,
    may_repeat: bool,
) -> Result<Option<OutcomeRow>, Error> {
    let fenced = check_call_fence(tx, fence, tenant, session);
    let (fenced, found) = join(fenced, read_outcome(tx, tenant, session, &row.invocation)).await;
    fenced?;
    let found = found?;
    // INVARIANT I1: what ended is not begun again, whatever became of the session's actor meanwhile.
    let stands = found.as_ref().is_some_and(|found| {
        !may_repeat
            || !matches!(found.state, OutcomeState::Intended | OutcomeState::Unknown)
            || found.arguments_digest != row.arguments_digest
    });
    if stands {
        return Ok(found);
    }
    put(tx, tenant, session, row).await?;
    Ok(None)
}

/// Takes back the intent of a call that had no effect. What has an outcome stays.
///
/// # Errors
/// [`Error::Store`] with `Fenced`, or the store's other errors.
pub async fn withdraw_intent(
    tx: &Transaction,
    fence: Fence,
    tenant: TenantId,
    session: SessionId,
    invocation: &str,
) -> Result<(), Error> {
    let fenced = check_call_fence(tx, fence, tenant, session);
    let (fenced, found) = join(fenced, read_outcome(tx, tenant, session, invocation)).await;
    fenced?;
    if let Some(OutcomeRow { state: OutcomeState::Intended, .. }) = found? {
        let blind = tx.blind(tenant, Kind::OUTCOME, invocation).await?;
        tx.delete::<OutcomeRow>(tenant, &key(session, invocation, blind)).await?;
    }
    Ok(())
}

/// Removes the outcome of a call that has ended, and that nobody will ask for. Nothing writes that row again, so this needs no fence.
///
/// # Errors
/// The store's.
pub async fn remove_outcome(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    invocation: &str,
) -> Result<(), Error> {
    let blind = tx.blind(tenant, Kind::OUTCOME, invocation).await?;
    Ok(tx.delete_found::<OutcomeRow>(tenant, &key(session, invocation, blind)).await?)
}

/// Writes what came of a call, over its intent.
///
/// # Errors
/// [`Error::Store`] with `Fenced`, or the store's other errors.
pub async fn write_outcome(
    tx: &Transaction,
    fence: Fence,
    tenant: TenantId,
    session: SessionId,
    row: &OutcomeRow,
) -> Result<(), Error> {
    let (fenced, put) =
        join(check_call_fence(tx, fence, tenant, session), put(tx, tenant, session, row)).await;
    fenced?;
    put
}

/// Writes what came of a call unless it has an outcome already, and returns whether it did.
///
/// INVARIANT A1: a repeat may have begun while the first attempt's commit was on its way, under the same fence: only the store can
/// determine which of them came first.
///
/// # Errors
/// As [`write_outcome`].
pub async fn write_first_outcome(
    tx: &Transaction,
    fence: Fence,
    tenant: TenantId,
    session: SessionId,
    row: &OutcomeRow,
) -> Result<bool, Error> {
    // What stands in the way of another attempt stands in the way of its outcome.
    Ok(write_intent(tx, fence, tenant, session, row, true).await?.is_none())
}

/// Settles a call whose outcome is open, and returns its row, with what it held.
///
/// # Errors
/// [`Error::NotOpen`] if there is no such call or it has an outcome, [`Error::Store`] with `Fenced`, or the store's others.
pub async fn resolve(
    tx: &Transaction,
    fence: Fence,
    tenant: TenantId,
    session: SessionId,
    invocation: &str,
    outcome: Outcome,
    now: Timestamp,
) -> Result<OutcomeRow, Error> {
    let (fenced, found) = join(fence.check(tx), read_outcome(tx, tenant, session, invocation)).await;
    fenced?;
    let mut row = found?.ok_or(Error::NotOpen)?;
    if !matches!(row.state, OutcomeState::Intended | OutcomeState::Unknown) {
        return Err(Error::NotOpen);
    }
    row.state = OutcomeState::Resolved(outcome);
    row.written_at = now;
    row.called_by = None;
    let held = row.held.take();
    put(tx, tenant, session, &row).await?;
    Ok(OutcomeRow { held, ..row })
}

/// Returns the outcome that follows the key `after` in a session, with its own key.
///
/// # Errors
/// The store's.
pub async fn next_outcome(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    after: Option<Blind>,
) -> Result<Option<(Blind, OutcomeRow)>, Error> {
    let after = after.map(|after| encode(&(session, after)));
    let scan = Scan { prefix: encode(&session), after, limit: 1, reverse: false };
    Ok(tx.scan::<OutcomeRow>(tenant, scan).await?.pop().map(|((_, key), row)| (key, row)))
}

/// Removes up to `limit` outcomes of a session; returns whether there may be more.
pub(crate) async fn purge_outcomes(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    limit: usize,
) -> Result<bool, Error> {
    let scan = Scan { prefix: encode(&session), limit, ..Scan::default() };
    let rows = tx.scan::<OutcomeRow>(tenant, scan).await?;
    for (key, _) in &rows {
        tx.delete::<OutcomeRow>(tenant, key).await?;
    }
    Ok(rows.len() == limit)
}

async fn put(tx: &Transaction, tenant: TenantId, session: SessionId, row: &OutcomeRow) -> Result<(), Error> {
    let blind = tx.blind(tenant, Kind::OUTCOME, &row.invocation).await?;
    let key = key(session, &row.invocation, blind);
    if !row.tokens.is_empty() {
        // Its intent lists them too, and may have chunks.
        return Ok(tx.put(tenant, &key, row).await?);
    }
    // Otherwise only an outcome makes a row long, and by I1 none is written over.
    Ok(tx.put_over_whole(tenant, &key, row).await?)
}
