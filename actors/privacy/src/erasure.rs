//! What an erasure removes beside the subject's key.

use std::collections::BTreeSet;

use aesp_proto::{Error, PrincipalId, SessionId, TenantId, Timestamp, v1::SubjectRequestKind};
use aesp_storage::{Store, Transaction, encode};

use crate::{
    Holds,
    capture::{groups_of, with_keys},
    close_requests_of,
    consent::ConsentRow,
    recipients,
    subject::{SubjectSession, sessions_of},
    tokens::{self, TokenRow},
};

/// An erasure that no hold forbids.
#[derive(Clone, Debug)]
pub struct Erasure {
    /// Whom it is about, and the holds that it was checked against.
    pub holds: Holds,
    /// Why.
    pub reason: String,
    /// Who asked for it.
    pub by: PrincipalId,
    /// When.
    pub at: Timestamp,
}

/// What went with a subject that wasn't sealed under the subject's own key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Linked {
    /// Keys of captured content.
    pub capture_keys: usize,
    /// Copies of the subject's tokens that were stored apart from the subject's record.
    pub token_copies: usize,
}

/// A subject's tokenised values, and the identifiers of the records that they were in.
#[derive(Default)]
struct Values {
    values: BTreeSet<String>,
    identifiers: BTreeSet<PrincipalId>,
}

impl Erasure {
    /// Erases what is the subject's, but sealed under other keys. It comes before the subject's key is destroyed, because it reads the
    /// subject's values. Repeating it does no harm.
    ///
    /// # Errors
    /// `INVALID_REQUEST` without a reason; those of [`Holds::check_unchanged`]; the store's.
    pub async fn erase_linked(&self, store: &Store) -> Result<Linked, Error> {
        aesp_retention::check_reason(&self.reason)?;
        let token_copies = self.remove_token_copies(store).await?;
        let mut capture_keys = 0;
        let mut after = None;
        loop {
            let (keys, last) = store.run_borrowing(move |tx| Box::pin(self.erase_groups(tx, after))).await?;
            capture_keys += keys;
            if last.is_none() {
                return Ok(Linked { capture_keys, token_copies });
            }
            after = last;
        }
    }

    /// Destroys the keys of one page of groups. Returns how many, and the last group.
    async fn erase_groups(
        &self,
        tx: &Transaction,
        after: Option<PrincipalId>,
    ) -> Result<(usize, Option<PrincipalId>), Error> {
        let tenant = self.holds.tenant;
        let groups = groups_of(tx, tenant, self.holds.subject, after).await?;
        self.holds.check_unchanged(tx).await?;
        let live = with_keys(tx, tenant, &groups).await?;
        let erased = aesp_retention::erase_groups(tx, tenant, &live, &self.reason, self.by, self.at).await?;
        Ok((erased.keys.len(), groups.last().copied()))
    }

    /// A phone number that a later result had alone is sealed under its own key only, and a surname under none. Such a copy goes. One in
    /// somebody else's record stays.
    async fn remove_token_copies(&self, store: &Store) -> Result<usize, Error> {
        let tenant = self.holds.tenant;
        let mut theirs = Values::default();
        for session in sessions_of(store, tenant, self.holds.subject).await? {
            let mut after = None;
            loop {
                let read =
                    store.run_borrowing(|tx| Box::pin(self.read_values(tx, session, after.clone()))).await;
                let (found, next) = read?;
                theirs.values.extend(found.values);
                theirs.identifiers.extend(found.identifiers);
                after = next;
                if after.is_none() {
                    break;
                }
            }
        }
        let mut sessions = BTreeSet::new();
        for identifier in &theirs.identifiers {
            sessions.extend(sessions_of(store, tenant, *identifier).await?);
        }
        let theirs = &theirs;
        let mut removed = 0;
        for session in sessions {
            let mut after = None;
            loop {
                let done = store
                    .run_borrowing(|tx| Box::pin(self.remove_copies(tx, session, theirs, after.clone())))
                    .await;
                let (count, next) = done?;
                removed += count;
                after = next;
                if after.is_none() {
                    break;
                }
            }
        }
        Ok(removed)
    }

    async fn read_values(
        &self,
        tx: &Transaction,
        session: SessionId,
        after: Option<Vec<u8>>,
    ) -> Result<(Values, Option<Vec<u8>>), Error> {
        let tenant = self.holds.tenant;
        let page = tokens::page(tx, tenant, session, after).await?;
        let mut found = Values::default();
        for (key, row) in &page.rows {
            let owners = row.owners()?;
            if owners.contains(&self.holds.subject)
                && let Some(value) = row.value.open::<String>(tx, tenant, &encode(key)).await?
            {
                found.values.insert(value);
                found.identifiers.extend(owners);
            }
        }
        Ok((found, page.next))
    }

    async fn remove_copies(
        &self,
        tx: &Transaction,
        session: SessionId,
        theirs: &Values,
        after: Option<Vec<u8>>,
    ) -> Result<(usize, Option<Vec<u8>>), Error> {
        let tenant = self.holds.tenant;
        tx.use_reserve();
        self.holds.check_unchanged(tx).await?;
        let page = tokens::page(tx, tenant, session, after).await?;
        let mut removed = 0;
        for (key, row) in &page.rows {
            let sealers = row.value.owners()?;
            let is_copy = !sealers.contains(&self.holds.subject)
                && self.holds.hold_on(&sealers).is_none()
                && row.owners()?.iter().all(|owner| theirs.identifiers.contains(owner));
            if is_copy
                && let Some(value) = row.value.open::<String>(tx, tenant, &encode(key)).await?
                && theirs.values.contains(&value)
            {
                tx.delete::<TokenRow>(tenant, key).await?;
                removed += 1;
            }
        }
        Ok((removed, page.next))
    }
}

/// Removes the rows that name a subject, in the transaction that destroys its key. Returns the ids of the requests that this closes.
///
/// # Errors
/// The store's.
pub async fn forget(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    has_data: bool,
    now: Timestamp,
) -> Result<Vec<String>, Error> {
    tx.delete_all::<ConsentRow>(tenant, &encode(&subject))?;
    tx.delete_all::<SubjectSession>(tenant, &encode(&subject))?;
    recipients::forget(tx, tenant, subject, now)?;
    // Running calls lose the subject's consent.
    tx.bump_revision(tenant).await?;
    close_requests_of(tx, tenant, subject, SubjectRequestKind::Erase, has_data, now).await
}
