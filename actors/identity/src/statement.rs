//! Tokens and assertions stay valid after what they say has ceased to be true, and come in any order: an older one undoes nothing.

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::Transaction;

use crate::{
    Error, Person, Refusal, SourceName, claims::whole_seconds, find_person, provision::key_of,
    rows::PersonRow,
};

/// When a provider said who somebody is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Statement {
    /// By the provider's clock.
    pub at: Timestamp,
    /// Whether it can be brought again and again, as a token can and the answer to a login can't.
    pub reusable: bool,
}

impl Statement {
    /// Providers count in seconds. Within the same one, what can be brought again is taken for the older.
    fn precedes(self, other: Option<Timestamp>) -> bool {
        let at = whole_seconds(self.at);
        other.is_some_and(|other| at < other || (at == other && self.reusable))
    }

    /// Returns the person to [`provision`](crate::provision): as stated, or as known if a newer statement was heard.
    ///
    /// # Errors
    /// [`Error::Credentials`] if it is void, or a newer one has told other groups or attributes; the store's.
    pub async fn weigh(self, tx: &Transaction, tenant: TenantId, stated: Person) -> Result<Person, Error> {
        let key = key_of(tx, tenant, &stated.source, &stated.external_id).await?;
        let mut row = tx.get::<PersonRow>(tenant, &key).await?.unwrap_or_default();
        if self.precedes(row.void_until) {
            return Err(Error::Credentials(Refusal::Revoked));
        }
        if !self.precedes(row.stated_at) {
            row.stated_at = Some(whole_seconds(self.at));
            tx.put(tenant, &key, &row).await?;
            return Ok(stated);
        }
        // Replicas of one program have tokens of different ages that all say the same.
        let principal = find_person(tx, tenant, &stated.source, &stated.external_id).await?;
        let known = principal.and_then(|one| one.persons.into_iter().find(|known| known.is(&stated)));
        known
            .filter(|known| known.groups == stated.groups && known.attributes == stated.attributes)
            .ok_or(Error::Credentials(Refusal::Revoked))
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
