//! What an erased subject shares with a held person.
//!
//! Tokens and outcomes can't be erased in part. Those that a hold keeps are sealed again, with a substitute's key in place of the
//! subject's, so that hers can be destroyed. Captured content has its group's key, which stays. An erasure after the release destroys both.

use std::collections::BTreeSet;

use aesp_proto::{Error, ErrorCode, HoldId, PrincipalId, SessionId};
use aesp_storage::{Store, Transaction, encode};
use futures::future::try_join_all;
use serde::Serialize;

use super::Holds;
use crate::{
    capture::{GroupMember, groups_of, with_keys},
    recipients,
    sealed::{self, Sealed},
    subject::SubjectSession,
    tokens::{self, TokenKey, TokenRow},
};

/// Tokens that one transaction seals again. Each may have 66 kB.
pub(super) const TOKENS_AT_ONCE: usize = 100;

/// What an erasure leaves, because it is a held person's too.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct KeptForHolds {
    /// The holds that keep it.
    pub hold_ids: BTreeSet<HoldId>,
    /// The sessions of its tokens and outcomes.
    #[serde(skip)]
    pub sessions: BTreeSet<SessionId>,
    /// Rows of tokens.
    pub tokens: usize,
    /// Stored outcomes of calls.
    pub outcomes: usize,
    /// Keys of captured content.
    pub capture_keys: usize,
}

impl KeptForHolds {
    /// Adds what another page has.
    pub fn add(&mut self, other: Self) {
        self.hold_ids.extend(other.hold_ids);
        self.sessions.extend(other.sessions);
        self.tokens += other.tokens;
        self.outcomes += other.outcomes;
        self.capture_keys += other.capture_keys;
    }
}

impl Holds {
    /// Checks that the holds keep nothing of the subject's, for an erasure that has no certificate to name it in.
    ///
    /// # Errors
    /// `RETENTION_POLICY_VIOLATION` with a hold's id.
    pub fn check_nothing_kept(&self) -> Result<(), Error> {
        let Some(hold) = self.kept.hold_ids.first() else { return Ok(()) };
        let message = format!("legal hold {hold} keeps data that this erasure would destroy");
        Err(Error::new(ErrorCode::RetentionPolicyViolation, message)
            .remedy("aesp privacy erase erases all else, and names what the hold keeps"))
    }

    /// Returns the holds that keep sealed data of the subject's.
    ///
    /// # Errors
    /// `RETENTION_POLICY_VIOLATION` if the subject or the held person is the account that made the call; the store's.
    pub async fn keeping(&self, tx: &Transaction, data: &[u8]) -> Result<Vec<HoldId>, Error> {
        let owners = sealed::owners(data)?;
        let has_subject = owners.contains(&self.subject);
        let holds = self.holds_on(&owners);
        if holds.is_empty()
            || !(has_subject || owners.contains(&self.substitute))
            || !sealed::is_readable(tx, self.tenant, data).await?
        {
            return Ok(Vec::new());
        }
        // An account's key also seals its events, which can't be sealed again.
        let account = &owners[..1];
        let forbidding =
            if account == [self.subject] { holds.first().copied() } else { self.hold_on(account) };
        match forbidding {
            Some(hold) if has_subject => Err(forbidden(hold, "calls that this erasure would destroy")),
            _ => Ok(holds),
        }
    }

    /// Returns data under the substitute's key, if the subject's seals them and a hold keeps them.
    ///
    /// # Errors
    /// The store's.
    pub async fn sealed_again(
        &self,
        tx: &Transaction,
        place: &[u8],
        data: &[u8],
    ) -> Result<Option<Vec<u8>>, Error> {
        if !self.must_seal_again(data)? {
            return Ok(None);
        }
        tx.use_reserve();
        sealed::with_key_replaced(tx, self.tenant, place, data, self.subject, self.substitute).await
    }

    /// Seals the tokens that the holds keep again.
    pub(crate) async fn seal_tokens_again(&self, store: &Store) -> Result<(), Error> {
        let tenant = self.tenant;
        for session in self.kept.sessions.iter().copied() {
            let mut after = None;
            loop {
                let page =
                    store.run(move |tx| Box::pin(tokens::page(tx, tenant, session, after.clone()))).await?;
                let mut keys = Vec::new();
                for (key, row) in page.rows {
                    if self.must_seal_again(&row.value.bytes()?)? {
                        keys.push(key);
                    }
                }
                for some in keys.chunks(TOKENS_AT_ONCE) {
                    store.run_borrowing(move |tx| Box::pin(self.seal_rows_again(tx, some))).await?;
                }
                after = page.next;
                if after.is_none() {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Keeps the subject's index of the sessions in which the holds keep anything, so that her export and her next erasure find them.
    pub(crate) async fn keep_sessions(&self, tx: &Transaction) -> Result<(), Error> {
        for session in &self.kept.sessions {
            tx.put_over_whole(self.tenant, &(self.subject, *session), &SubjectSession).await?;
        }
        Ok(())
    }

    /// Returns the groups that have a held person, with the holds on them.
    pub(crate) async fn held_groups(
        &self,
        tx: &Transaction,
        groups: &[PrincipalId],
    ) -> Result<Vec<(PrincipalId, HoldId)>, Error> {
        let mut held = Vec::new();
        for (hold, person) in &self.held {
            let keys = Vec::from_iter(groups.iter().map(|group| (*person, *group)));
            let rows = try_join_all(keys.iter().map(|key| tx.get::<GroupMember>(self.tenant, key))).await?;
            let with_person = groups.iter().zip(rows).filter(|(_, row)| row.is_some());
            held.extend(with_person.map(|(group, _)| (*group, *hold)));
        }
        Ok(held)
    }

    /// Checks that the subject is no account whose events show calls with a held person's data.
    pub(super) async fn check_received_nothing(&self, store: &Store) -> Result<(), Error> {
        let Self { tenant, subject, .. } = *self;
        for (hold, person) in self.held.iter().copied() {
            if store.run(move |tx| Box::pin(recipients::has_account(tx, tenant, person, subject))).await? {
                return Err(forbidden(hold, "calls that this erasure would destroy"));
            }
        }
        Ok(())
    }

    /// Counts the tokens and the captured content that the holds keep.
    pub(super) async fn count_kept(&self, store: &Store) -> Result<KeptForHolds, Error> {
        let mut kept = KeptForHolds::default();
        for session in self.shared_sessions.iter().copied() {
            let mut after = None;
            loop {
                let counted =
                    store.run_borrowing(|tx| Box::pin(self.count_tokens(tx, session, after.clone())));
                let (page, next) = counted.await?;
                kept.add(page);
                after = next;
                if after.is_none() {
                    break;
                }
            }
        }
        let mut after = None;
        loop {
            let (page, last) = store.run_borrowing(move |tx| Box::pin(self.count_groups(tx, after))).await?;
            kept.add(page);
            after = last;
            if after.is_none() {
                return Ok(kept);
            }
        }
    }

    fn must_seal_again(&self, data: &[u8]) -> Result<bool, Error> {
        let owners = sealed::owners(data)?;
        Ok(owners.contains(&self.subject) && self.hold_on(&owners).is_some())
    }

    async fn seal_rows_again(&self, tx: &Transaction, keys: &[TokenKey]) -> Result<(), Error> {
        for key in keys {
            let Some(mut row) = tx.get::<TokenRow>(self.tenant, key).await? else { continue };
            let place = encode(key);
            for part in row.sealed_parts() {
                if let Some(data) = self.sealed_again(tx, &place, &part.bytes()?).await? {
                    *part = Sealed::from_bytes(&data);
                }
            }
            tx.put(self.tenant, key, &row).await?;
        }
        Ok(())
    }

    /// Counts one page, and returns where the next begins.
    async fn count_tokens(
        &self,
        tx: &Transaction,
        session: SessionId,
        after: Option<Vec<u8>>,
    ) -> Result<(KeptForHolds, Option<Vec<u8>>), Error> {
        let page = tokens::page(tx, self.tenant, session, after).await?;
        let mut kept = KeptForHolds::default();
        for (_, row) in &page.rows {
            let holds = self.keeping(tx, &row.value.bytes()?).await?;
            if holds.is_empty() {
                continue;
            }
            let ownership = row.ownership()?;
            // An address has other owners only in one person's record, also if a note there names somebody else.
            let is_address = row.data_type == "EMAIL_ADDRESS";
            let count = if is_address { ownership.owners.len() } else { ownership.certain };
            let one_person = ownership.owners.get(..count).unwrap_or_default();
            if one_person.contains(&self.subject)
                && let Some(hold) = self.hold_on(one_person)
            {
                return Err(forbidden(hold, "another identifier of the subject's record"));
            }
            kept.hold_ids.extend(holds);
            kept.sessions.insert(session);
            kept.tokens += 1;
        }
        Ok((kept, page.next))
    }

    /// Counts one page, and returns its last group.
    async fn count_groups(
        &self,
        tx: &Transaction,
        after: Option<PrincipalId>,
    ) -> Result<(KeptForHolds, Option<PrincipalId>), Error> {
        let groups = groups_of(tx, self.tenant, self.subject, after).await?;
        let live = with_keys(tx, self.tenant, &groups).await?;
        let (held, hold_ids): (BTreeSet<_>, BTreeSet<_>) =
            self.held_groups(tx, &live).await?.into_iter().unzip();
        let kept = KeptForHolds { hold_ids, capture_keys: held.len(), ..KeptForHolds::default() };
        Ok((kept, groups.last().copied()))
    }
}

pub(super) fn forbidden(hold: HoldId, what: &str) -> Error {
    Error::new(ErrorCode::RetentionPolicyViolation, format!("legal hold {hold} keeps {what}"))
        .remedy("aesp audit hold list shows it; erase the subject once it is released")
}
