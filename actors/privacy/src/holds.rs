//! What legal holds keep beside audit events: a held person's tokens, outcomes and captured content.
//!
//! These are sealed under the keys of all whom they concern. An erasure leaves those that are a held person's too: see [`shared`].

mod copies;
mod shared;

use std::collections::BTreeSet;

use aesp_proto::{Error, ErrorCode, HoldId, PrincipalId, SessionId, TenantId, Timestamp};
use aesp_retention::{Hold, hold_on_subject, holds};
use aesp_storage::{Kind, Store, TenantKeys, Transaction};

pub(crate) use self::copies::HeldCopy;
pub use self::shared::KeptForHolds;
use crate::{
    erasure::phone_forms_of,
    subject::{SessionSubject, sessions_of},
};

/// A session that has ended.
#[derive(Clone, Copy, Debug)]
pub struct EndedSession {
    /// Names it.
    pub id: SessionId,
    /// Whose it was.
    pub principal: PrincipalId,
    /// For whom the principal acted in it.
    pub on_behalf_of: Option<PrincipalId>,
    /// When it began.
    pub created_at: Timestamp,
    /// When it ended.
    pub ended_at: Timestamp,
}

/// Returns whether the tenant has an active hold. One that can't be read counts.
///
/// # Errors
/// The store's.
pub async fn has_hold(tx: &Transaction, tenant: TenantId) -> Result<bool, aesp_storage::Error> {
    let all = tx.find_all::<Hold>(tenant).await?;
    Ok(all.iter().any(|(_, found)| found.row.as_ref().ok().is_none_or(Hold::is_active)))
}

/// Returns whether a hold keeps a session with its tokens and outcomes. A hold that can't be read keeps every session.
///
/// # Errors
/// The store's.
pub async fn is_session_held(
    tx: &Transaction,
    tenant: TenantId,
    session: EndedSession,
) -> Result<bool, aesp_storage::Error> {
    for (_, found) in tx.find_all::<Hold>(tenant).await? {
        let Ok(hold) = found.row else { return Ok(true) };
        let is_in_time = hold.scope.from.is_none_or(|from| from <= session.ended_at)
            && hold.scope.to.is_none_or(|to| to > session.created_at);
        if !hold.is_active() || !is_in_time {
            continue;
        }
        let Some(held) = hold.scope.principal else { return Ok(true) };
        if held == session.principal
            || Some(held) == session.on_behalf_of
            || tx.get::<SessionSubject>(tenant, &(session.id, held)).await?.is_some()
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The holds on other people, as they were when a subject's erasure began.
#[derive(Clone, Debug)]
pub struct Holds {
    pub(crate) tenant: TenantId,
    pub(crate) subject: PrincipalId,
    /// The pseudonym whose key replaces the subject's in what the holds keep.
    pub(crate) substitute: PrincipalId,
    pub(crate) held: Vec<(HoldId, PrincipalId)>,
    /// The sessions that concerned both the subject and a held person. Their outcomes are the caller's to check.
    pub shared_sessions: BTreeSet<SessionId>,
    /// What the holds keep of the subject's data.
    pub kept: KeptForHolds,
}

impl Holds {
    /// Checks that no hold forbids the subject's erasure, and counts the tokens and captured content that it must leave.
    ///
    /// # Errors
    /// `RETENTION_POLICY_VIOLATION` with the hold's id; the store's.
    pub async fn check(store: &Store, tenant: TenantId, subject: PrincipalId) -> Result<Self, Error> {
        let held = store.run(move |tx| Box::pin(held_people(tx, tenant, subject))).await?;
        let keys = store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?;
        let substitute = keys.blind(Kind::SUBJECT_GROUP, &format!("held {subject}"));
        let mut holds = Self {
            tenant,
            subject,
            substitute: PrincipalId::from_bytes(substitute.0),
            held,
            shared_sessions: BTreeSet::new(),
            kept: KeptForHolds::default(),
        };
        if holds.held.is_empty() {
            return Ok(holds);
        }
        holds.check_received_nothing(store).await?;
        holds.check_phone_forms(store, &keys).await?;
        // An account has no index of its sessions, so both sides are asked.
        let mut sessions = sessions_of(store, tenant, subject).await?;
        for (_, person) in &holds.held {
            sessions.extend(sessions_of(store, tenant, *person).await?);
        }
        for session in sessions {
            let is_shared = store.run_borrowing(|tx| Box::pin(holds.is_shared(tx, session))).await?;
            if is_shared {
                holds.shared_sessions.insert(session);
            }
        }
        holds.kept = holds.count_kept(store).await?;
        Ok(holds)
    }

    /// Checks that no hold is on another form of the subject's phone number, or on somebody who has it in another form.
    async fn check_phone_forms(&self, store: &Store, keys: &TenantKeys) -> Result<(), Error> {
        let forbidden =
            |hold| shared::forbidden(hold, "another form of the subject's phone number or other identifier");
        let own = phone_forms_of(store, self.tenant, keys, self.subject).await?;
        if let Some(hold) = self.hold_on(&own.others) {
            return Err(forbidden(hold));
        }
        if !own.is_named_by_phone {
            return Ok(());
        }
        for (hold, person) in &self.held {
            if phone_forms_of(store, self.tenant, keys, *person).await?.others.contains(&self.subject) {
                return Err(forbidden(*hold));
            }
        }
        Ok(())
    }

    /// Checks, in a transaction that erases, that no hold was placed since.
    ///
    /// # Errors
    /// `RETENTION_POLICY_VIOLATION`, `STATE_CONFLICT`; the store's.
    pub async fn check_unchanged(&self, tx: &Transaction) -> Result<(), Error> {
        let now_held = held_people(tx, self.tenant, self.subject).await?;
        if now_held.iter().all(|one| self.held.contains(one)) {
            return Ok(());
        }
        Err(Error::new(ErrorCode::StateConflict, "a legal hold was placed during the erasure")
            .remedy("run the erasure again"))
    }

    pub(crate) fn hold_on(&self, people: &[PrincipalId]) -> Option<HoldId> {
        self.holds_on(people).first().copied()
    }

    fn holds_on(&self, people: &[PrincipalId]) -> Vec<HoldId> {
        self.held.iter().filter(|(_, person)| people.contains(person)).map(|(hold, _)| *hold).collect()
    }

    async fn is_shared(&self, tx: &Transaction, session: SessionId) -> Result<bool, Error> {
        if tx.get::<SessionSubject>(self.tenant, &(session, self.subject)).await?.is_none() {
            return Ok(false);
        }
        for (_, person) in &self.held {
            if tx.get::<SessionSubject>(self.tenant, &(session, *person)).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Returns the active holds on other people. Fails if one keeps the subject.
async fn held_people(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
) -> Result<Vec<(HoldId, PrincipalId)>, Error> {
    let all = holds(tx, tenant).await?;
    if let Some(hold) = hold_on_subject(subject, &all) {
        return Err(aesp_retention::Error::Held(hold).into());
    }
    let active = all.iter().filter(|(_, hold)| hold.is_active());
    Ok(active.filter_map(|(id, hold)| Some((*id, hold.scope.principal?))).collect())
}
