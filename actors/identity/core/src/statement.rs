//! Orders a provider's tokens and assertions. They stay valid after their claims become stale and can arrive in any order, so one issued
//! before the newest one, or before a logout, changes nothing.
//!
//! A provider's id tokens and access tokens also carry different claims. Providers omit an empty groups claim, so a missing claim means
//! "no groups" in the kind of token that has carried it before. In the other kind it is ignored. Claims that one kind never carries are
//! taken from the other for a bounded time.

use std::time::Duration;

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::Transaction;
use serde::{Deserialize, Serialize};

use crate::{
    Error, Person, Refusal, SourceName, claims::whole_seconds, find_person, provision::key_of,
    rows::PersonRow,
};

/// What a provider made a statement as.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TokenKind {
    /// An id token or a SAML assertion, which describes the user.
    Id,
    /// An access token, which often has little more than an id.
    Access,
}

/// When and how a provider said who somebody is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Statement {
    /// By the provider's clock.
    pub at: Timestamp,
    /// Whether it can be brought again and again, as a token can and the answer to a login can't.
    pub reusable: bool,
    /// What it was made as.
    pub kind: TokenKind,
    /// Whether it has the groups claim, if only an empty one.
    pub has_groups: bool,
    /// For how long the groups and attributes of one kind of token count for the other.
    pub shared_for: Duration,
}

impl Statement {
    /// Providers count in seconds. Within the same one, what can be brought again is taken for the older.
    fn precedes(self, other: Option<Timestamp>) -> bool {
        let at = whole_seconds(self.at);
        other.is_some_and(|other| at < other || (at == other && self.reusable))
    }

    /// Returns the person to [`provision`](crate::provision): as stated, or as known if a newer statement was heard. If it has groups or
    /// attributes by another kind of token, also returns when they cease to count.
    ///
    /// # Errors
    /// [`Error::Credentials`] if it is void, or a newer one has reported other groups or attributes; the store's.
    pub async fn weigh(
        self,
        tx: &Transaction,
        tenant: TenantId,
        mut stated: Person,
        now: Timestamp,
    ) -> Result<(Person, Option<Timestamp>), Error> {
        let key = key_of(tx, tenant, &stated.source, &stated.external_id).await?;
        let mut row = tx.get::<PersonRow>(tenant, &key).await?.unwrap_or_default();
        if self.precedes(row.void_until) {
            return Err(Error::Credentials(Refusal::Revoked));
        }
        let principal = find_person(tx, tenant, &stated.source, &stated.external_id).await?;
        let known = principal.and_then(|one| one.persons.into_iter().find(|known| known.is(&stated)));
        let until = known.as_ref().and_then(|known| self.complete(&mut stated, known, &row, now));
        let at = whole_seconds(self.at);
        let before = (row.id_token_at, row.groups_at.clone());
        let is_newest = !self.precedes(row.stated_at);
        // Newer tokens of the other kind, which never had groups, contradict none.
        let is_first_with_groups = self.has_groups
            && row.groups_at.is_empty()
            && row.stated_by.is_some_and(|kind| kind != self.kind);
        if is_newest {
            row.stated_at = Some(at);
            row.stated_by = Some(self.kind);
        } else if !is_first_with_groups {
            // Replicas of one program have tokens of different ages that all say the same.
            let same =
                known.filter(|known| known.groups == stated.groups && known.attributes == stated.attributes);
            stated = same.ok_or(Error::Credentials(Refusal::Superseded))?;
        }
        if self.kind == TokenKind::Id {
            row.id_token_at = row.id_token_at.max(Some(at));
        }
        if self.has_groups {
            row.groups_at.entry(self.kind).and_modify(|last| *last = at.max(*last)).or_insert(at);
        }
        if is_newest || before != (row.id_token_at, row.groups_at.clone()) {
            tx.put(tenant, &key, &row).await?;
        }
        Ok((stated, until))
    }

    /// Adds what the other kind of token has said and this one does not. Returns until when the added groups or attributes count, if there are any.
    fn complete(
        self,
        stated: &mut Person,
        known: &Person,
        row: &PersonRow,
        now: Timestamp,
    ) -> Option<Timestamp> {
        let end = |at: Timestamp| Some(at.plus(self.shared_for)).filter(|end| now < *end);
        let described_at = if self.kind == TokenKind::Access { row.id_token_at } else { None };
        if described_at.is_some() {
            stated.name = known.name.clone();
            stated.display_name = stated.display_name.take().or_else(|| known.display_name.clone());
            stated.email = stated.email.take().or_else(|| known.email.clone());
        }
        let mut ends = Vec::new();
        if let Some(end) = described_at.and_then(end) {
            for (name, value) in &known.attributes {
                stated.attributes.entry(name.clone()).or_insert_with(|| {
                    ends.push(end);
                    value.clone()
                });
            }
        }
        // Without any groups claim, an id token's groups are those that rules gave.
        let grouped_at = row.groups_at.values().next().copied().or(described_at);
        if !self.has_groups
            && !row.groups_at.contains_key(&self.kind)
            && !known.groups.is_subset(&stated.groups)
            && let Some(end) = grouped_at.and_then(end)
        {
            stated.groups.extend(known.groups.iter().cloned());
            ends.push(end);
        }
        ends.into_iter().min()
    }
}

/// Has nothing that a provider stated of a person up to a time begin another login.
///
/// # Errors
/// The store's.
pub async fn void_statements(
    tx: &Transaction,
    tenant: TenantId,
    source: &SourceName,
    external_id: &str,
    until: Timestamp,
) -> Result<(), Error> {
    tx.use_reserve();
    let key = key_of(tx, tenant, source, external_id).await?;
    let mut row = tx.get::<PersonRow>(tenant, &key).await?.unwrap_or_default();
    row.void_until = row.void_until.max(Some(whole_seconds(until)));
    Ok(tx.put(tenant, &key, &row).await?)
}
