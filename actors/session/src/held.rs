//! What legal holds keep of sessions: one that has ended stays with its outcomes, and no erasure takes a held person's outcome.

use aesp_privacy::{EndedSession, Holds, KeptForHolds, is_session_held};
use aesp_proto::{PrincipalId, SessionId, TenantId};
use aesp_storage::{Blind, Store, Transaction};
use bytes::Bytes;

use crate::{
    Error, OutcomeRow, OutcomeState, Payload, next_outcome, outcome_place,
    rows::{SessionKey, SessionRow},
};

/// Outcomes that one transaction checks. Each may have a mebibyte.
const AT_ONCE: usize = 20;
/// A transaction ends once it has written more.
const BYTES_AT_ONCE: usize = 1 << 20;

/// Returns whether a hold keeps a session that has ended.
pub(crate) async fn is_held(tx: &Transaction, tenant: TenantId, session: SessionId) -> Result<bool, Error> {
    let Some(row) = tx.get::<SessionRow>(tenant, &SessionKey(session)).await? else { return Ok(false) };
    let ended = EndedSession {
        id: session,
        principal: row.principal,
        on_behalf_of: row.on_behalf_of,
        created_at: row.created_at,
        ended_at: row.ended_at.unwrap_or(row.expires_at),
    };
    Ok(is_session_held(tx, tenant, ended).await?)
}

/// Checks that no hold forbids a subject's erasure, and counts what it must leave.
///
/// # Errors
/// `RETENTION_POLICY_VIOLATION` with the hold's id; the store's.
pub async fn check_holds(
    store: &Store,
    tenant: TenantId,
    subject: PrincipalId,
) -> Result<Holds, aesp_proto::Error> {
    let mut holds = Holds::check(store, tenant, subject).await?;
    let mut kept = KeptForHolds::default();
    let checked = &holds;
    for session in checked.shared_sessions.iter().copied() {
        let mut after = None;
        loop {
            let counted =
                store.run_borrowing(move |tx| Box::pin(count_outcomes(tx, tenant, session, checked, after)));
            let (page, next) = counted.await?;
            kept.add(page);
            after = next;
            if after.is_none() {
                break;
            }
        }
    }
    holds.kept.add(kept);
    Ok(holds)
}

/// Seals the outcomes that the holds keep again, so that the subject's key can be destroyed.
///
/// # Errors
/// The store's.
pub async fn keep_held_outcomes(
    store: &Store,
    tenant: TenantId,
    holds: &Holds,
) -> Result<(), aesp_proto::Error> {
    for session in holds.kept.sessions.iter().copied() {
        let mut after = None;
        loop {
            after = store
                .run_borrowing(move |tx| Box::pin(seal_again(tx, tenant, session, holds, after)))
                .await?;
            if after.is_none() {
                break;
            }
        }
    }
    Ok(())
}

/// Counts some of a session's outcomes. Returns where to go on, if there may be more.
async fn count_outcomes(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    holds: &Holds,
    mut after: Option<Blind>,
) -> Result<(KeptForHolds, Option<Blind>), aesp_proto::Error> {
    let mut kept = KeptForHolds::default();
    for _ in 0..AT_ONCE {
        let Some((key, mut row)) = next_outcome(tx, tenant, session, after).await? else {
            return Ok((kept, None));
        };
        if let Some(sealed) = sealed_in(&mut row) {
            let keeping = holds.keeping(tx, sealed).await?;
            if !keeping.is_empty() {
                kept.sessions.insert(session);
                kept.outcomes += 1;
            }
            kept.hold_ids.extend(keeping);
        }
        after = Some(key);
    }
    Ok((kept, after))
}

/// Seals some of a session's outcomes again. Returns where to go on, if there may be more.
async fn seal_again(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    holds: &Holds,
    mut after: Option<Blind>,
) -> Result<Option<Blind>, aesp_proto::Error> {
    let mut written_bytes = 0;
    for _ in 0..AT_ONCE {
        let Some((key, mut row)) = next_outcome(tx, tenant, session, after).await? else { return Ok(None) };
        after = Some(key);
        let place = outcome_place(session, &row.invocation);
        let Some(sealed) = sealed_in(&mut row) else { continue };
        let Some(again) = holds.sealed_again(tx, &place, sealed).await? else { continue };
        written_bytes += again.len();
        *sealed = again.into();
        row.is_kept_for_hold = true;
        tx.put(tenant, &(session, key), &row).await?;
        if written_bytes > BYTES_AT_ONCE {
            break;
        }
    }
    Ok(after)
}

fn sealed_in(row: &mut OutcomeRow) -> Option<&mut Bytes> {
    let (OutcomeState::Recorded(outcome) | OutcomeState::Resolved(outcome)) = &mut row.state else {
        return None;
    };
    let Payload::Sealed(sealed) = &mut outcome.payload else { return None };
    Some(sealed)
}
