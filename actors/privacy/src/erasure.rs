//! What an erasure removes beside the subject's key.

mod copies;
mod joined;
mod unlinked;

use std::collections::BTreeSet;

use aesp_proto::{Error, PrincipalId, SessionId, TenantId, Timestamp, v1::SubjectRequestKind};
use aesp_storage::{Store, TenantKeys, Transaction, encode};

pub(crate) use self::unlinked::{EXPIRY, OMITTED, UNDER_OTHER_IDENTIFIERS};
use self::{
    copies::{Copies, HeldPerson, Sorted, Values},
    unlinked::{Disputed, Survey},
};
pub use self::{
    copies::{Reason, Reversible},
    unlinked::Unlinked,
};
use crate::{
    Holds, KeptForHolds,
    capture::{groups_of, with_keys},
    close_requests_of,
    consent::ConsentRow,
    recipients,
    requests::{close_erasures_in_part, complete_erasures},
    rows::ROWS_AT_ONCE,
    subject::{SubjectSession, sessions_of},
    tokens::{OpenToken, TokenKey, TokenRow, open_page},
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

/// What became of a subject's data that weren't sealed under the subject's own key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Linked {
    /// Keys of captured content, and of what an earlier erasure left for a hold.
    pub capture_keys: usize,
    /// Copies of the subject's tokens that were stored apart from the subject's record.
    pub token_copies: usize,
    /// The tokens that stay.
    pub still_reversible: Vec<Reversible>,
    /// The sessions of those that stay because they are [unlinked](Reason::Unlinked).
    pub unlinked_sessions: Vec<SessionId>,
    /// Whether no stored session had the subject's identifier.
    pub is_in_no_session: bool,
}

impl Linked {
    /// Returns whether the erasure removed and counted nothing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self { is_in_no_session: self.is_in_no_session, ..Self::default() }
    }
}

impl Erasure {
    /// Erases what is the subject's, but sealed under other keys. It comes before the subject's key is destroyed, because it reads the
    /// subject's values. Repeating it does no harm. It adds the copies that it leaves for a hold to what the holds keep.
    ///
    /// # Errors
    /// `INVALID_REQUEST` without a reason; those of [`Holds::check_unchanged`]; the store's.
    pub async fn erase_linked(&mut self, store: &Store) -> Result<Linked, Error> {
        aesp_retention::check_reason(&self.reason)?;
        let (linked, kept) = Box::pin(self.remove_token_copies(store)).await?;
        self.holds.kept.add(kept);
        self.destroy_linked_keys(store, linked).await
    }

    /// Destroys the keys of captured content, and the substitute's if the holds keep nothing any more.
    async fn destroy_linked_keys(&self, store: &Store, mut linked: Linked) -> Result<Linked, Error> {
        Box::pin(self.holds.seal_tokens_again(store)).await?;
        if self.holds.kept.tokens + self.holds.kept.outcomes == 0 {
            let substitute = [self.holds.substitute];
            linked.capture_keys += store.run_borrowing(|tx| Box::pin(self.destroy(tx, &substitute))).await?;
        }
        let mut after = None;
        loop {
            let (keys, last) = store.run_borrowing(move |tx| Box::pin(self.erase_groups(tx, after))).await?;
            linked.capture_keys += keys;
            if last.is_none() {
                break;
            }
            after = last;
        }
        if self.holds.kept.hold_ids.is_empty() {
            Box::pin(complete_erasures(store, self.holds.tenant, self.holds.subject)).await?;
        }
        Ok(linked)
    }

    /// As [`forget`], but for the index of what the holds keep.
    ///
    /// # Errors
    /// The store's.
    pub async fn forget(&self, tx: &Transaction, has_data: bool) -> Result<Vec<String>, Error> {
        let Holds { tenant, subject, .. } = self.holds;
        if self.holds.kept.hold_ids.is_empty() {
            return forget(tx, tenant, subject, has_data, self.at).await;
        }
        let closed = close_erasures_in_part(tx, tenant, subject, self.at).await?;
        forget(tx, tenant, subject, has_data, self.at).await?;
        self.holds.keep_sessions(tx).await?;
        Ok(closed)
    }

    /// Destroys the keys of one page of groups, but for those with a held person. Returns how many, and the last group.
    async fn erase_groups(
        &self,
        tx: &Transaction,
        after: Option<PrincipalId>,
    ) -> Result<(usize, Option<PrincipalId>), Error> {
        let tenant = self.holds.tenant;
        let groups = groups_of(tx, tenant, self.holds.subject, after).await?;
        let mut live = with_keys(tx, tenant, &groups).await?;
        let held = self.holds.held_groups(tx, &live).await?;
        live.retain(|group| held.iter().all(|(held, _)| held != group));
        Ok((self.destroy(tx, &live).await?, groups.last().copied()))
    }

    /// Destroys the keys of groups. Returns how many.
    async fn destroy(&self, tx: &Transaction, groups: &[PrincipalId]) -> Result<usize, Error> {
        self.holds.check_unchanged(tx).await?;
        let tenant = self.holds.tenant;
        let erased = aesp_retention::erase_groups(tx, tenant, groups, &self.reason, self.by, self.at).await?;
        Ok(erased.keys.len())
    }

    /// A phone number that another result had alone or in a list isn't sealed under the key of the subject's address, and a surname may be
    /// under none. Such a copy goes. One in somebody else's record stays.
    async fn remove_token_copies(&self, store: &Store) -> Result<(Linked, KeptForHolds), Error> {
        let tenant = self.holds.tenant;
        let subject = self.holds.subject;
        let keys = store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?;
        let values = values_of(store, tenant, &keys, subject).await?;
        let mut survey = Survey::new(&keys, subject, &values);
        let sessions = sessions_with(store, tenant, subject, &values).await?;
        let held_people = self.held_people_in(store, &keys, &sessions).await?;
        let mut copies = Copies::new(&keys, &self.holds, &held_people, &values);
        let is_in_no_session = sessions.is_empty();
        let mut token_copies = 0;
        let mut kept = KeptForHolds::default();
        for session in sessions {
            let visit = |token: OpenToken| {
                survey.add(&token);
                copies.add(token);
            };
            each_token(store, tenant, session, visit).await?;
            for Disputed { data_type, value } in survey.end_session(session) {
                copies.leave(data_type, Reason::OtherRecord, value);
            }
            let Sorted { to_remove, held } = copies.end_session();
            kept.add(self.holds.keep_copies(store, &held).await?);
            for some in to_remove.chunks(ROWS_AT_ONCE) {
                store.run_borrowing(move |tx| Box::pin(self.remove_rows(tx, some))).await?;
            }
            token_copies += to_remove.len();
        }
        let unlinked = survey.finish();
        let mut still_reversible = copies.into_reversible();
        still_reversible.extend(unlinked.values);
        let linked = Linked {
            capture_keys: 0,
            token_copies,
            still_reversible,
            unlinked_sessions: unlinked.sessions,
            is_in_no_session,
        };
        Ok((linked, kept))
    }

    /// Returns the held people whom any of these sessions had.
    async fn held_people_in(
        &self,
        store: &Store,
        keys: &TenantKeys,
        sessions: &BTreeSet<SessionId>,
    ) -> Result<Vec<HeldPerson>, Error> {
        let tenant = self.holds.tenant;
        let mut people = Vec::new();
        for (hold, person) in self.holds.held.iter().copied() {
            if sessions_of(store, tenant, person).await?.iter().any(|session| sessions.contains(session)) {
                people.push(HeldPerson {
                    hold,
                    person,
                    values: values_of(store, tenant, keys, person).await?,
                });
            }
        }
        Ok(people)
    }

    async fn remove_rows(&self, tx: &Transaction, keys: &[TokenKey]) -> Result<(), Error> {
        tx.use_reserve();
        self.holds.check_unchanged(tx).await?;
        for key in keys {
            tx.delete::<TokenRow>(self.holds.tenant, key).await?;
        }
        Ok(())
    }
}

/// Returns the values that may be the subject's, but that her export lacks and her erasure leaves.
///
/// # Errors
/// The store's.
pub async fn unlinked_values(
    store: &Store,
    tenant: TenantId,
    subject: PrincipalId,
) -> Result<Unlinked, Error> {
    let keys = store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?;
    let values = values_of(store, tenant, &keys, subject).await?;
    let mut survey = Survey::new(&keys, subject, &values);
    for session in sessions_with(store, tenant, subject, &values).await? {
        each_token(store, tenant, session, |token| survey.add(&token)).await?;
        survey.end_session(session);
    }
    Ok(survey.finish())
}

/// What a subject's tokens show about her phone numbers.
pub(crate) struct PhoneForms {
    /// Whether the subject's own identifier is one.
    pub(crate) is_named_by_phone: bool,
    /// The pseudonyms of the forms that her records don't have.
    pub(crate) others: Vec<PrincipalId>,
}

pub(crate) async fn phone_forms_of(
    store: &Store,
    tenant: TenantId,
    keys: &TenantKeys,
    subject: PrincipalId,
) -> Result<PhoneForms, Error> {
    let values = values_of(store, tenant, keys, subject).await?;
    let is_named_by_phone = values.subject_type.as_deref() == Some("PHONE_NUMBER");
    let mut others = Vec::from_iter(values.other_forms);
    // A hold has only a pseudonym, which doesn't show its number's country.
    for number in values.national_numbers.iter().flat_map(|number| aesp_detect::phones::international(number))
    {
        others.push(crate::pseudonym(keys, &number)?);
    }
    Ok(PhoneForms { is_named_by_phone, others })
}

async fn values_of(
    store: &Store,
    tenant: TenantId,
    keys: &TenantKeys,
    subject: PrincipalId,
) -> Result<Values, Error> {
    let mut values = Values::default();
    for session in sessions_of(store, tenant, subject).await? {
        each_token(store, tenant, session, |token| values.add(keys, subject, &token)).await?;
    }
    Ok(values)
}

/// Returns the sessions that had the subject, or another identifier of her records.
async fn sessions_with(
    store: &Store,
    tenant: TenantId,
    subject: PrincipalId,
    values: &Values,
) -> Result<BTreeSet<SessionId>, Error> {
    let mut identifiers = values.identifiers();
    identifiers.insert(subject);
    let mut sessions = BTreeSet::new();
    for identifier in identifiers {
        sessions.extend(sessions_of(store, tenant, identifier).await?);
    }
    Ok(sessions)
}

/// Visits the rows of a session's tokens that weren't erased.
async fn each_token(
    store: &Store,
    tenant: TenantId,
    session: SessionId,
    mut visit: impl FnMut(OpenToken) + Send,
) -> Result<(), Error> {
    let mut after = None;
    loop {
        let (tokens, next) =
            store.run(move |tx| Box::pin(open_page(tx, tenant, session, after.clone()))).await?;
        for token in tokens {
            visit(token);
        }
        if next.is_none() {
            return Ok(());
        }
        after = next;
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
