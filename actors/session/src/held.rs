//! What legal holds keep of sessions: one that has ended stays with its outcomes, and no erasure takes a held person's outcome.

use aesp_privacy::{EndedSession, Holds, is_session_held};
use aesp_proto::{PrincipalId, SessionId, TenantId};
use aesp_storage::{Blind, Store, Transaction};

use crate::{
    Error, OutcomeState, Payload, next_outcome,
    rows::{SessionKey, SessionRow},
};

/// Outcomes that one transaction checks. Each may have a mebibyte.
const AT_ONCE: usize = 20;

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

/// Checks that a subject's erasure would destroy nothing that a hold keeps, also for somebody else.
///
/// # Errors
/// `RETENTION_POLICY_VIOLATION` with the hold's id; the store's.
pub async fn check_holds(
    store: &Store,
    tenant: TenantId,
    subject: PrincipalId,
) -> Result<Holds, aesp_proto::Error> {
    let holds = Holds::check(store, tenant, subject).await?;
    let checked = &holds;
    for session in &checked.shared_sessions {
        let session = *session;
        let mut after = None;
        loop {
            after = store
                .run_borrowing(move |tx| Box::pin(check_outcomes(tx, tenant, session, checked, after)))
                .await?;
            if after.is_none() {
                break;
            }
        }
    }
    Ok(holds)
}

/// Returns where to go on, if there may be more.
async fn check_outcomes(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    holds: &Holds,
    mut after: Option<Blind>,
) -> Result<Option<Blind>, aesp_proto::Error> {
    for _ in 0..AT_ONCE {
        let Some((key, row)) = next_outcome(tx, tenant, session, after).await? else { return Ok(None) };
        if let OutcomeState::Recorded(outcome) | OutcomeState::Resolved(outcome) = &row.state
            && let Payload::Sealed(sealed) = &outcome.payload
        {
            holds.check_sealed(tx, sealed).await?;
        }
        after = Some(key);
    }
    Ok(after)
}
