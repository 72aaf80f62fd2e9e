//! What the audit log says of a version that goes into or out of service. An event has the state before its change as well as after, so
//! the catalogue of any time can be had from a later one.

use aesp_proto::TenantId;
use aesp_storage::Transaction;
use futures::future::try_join;

use crate::{
    Digest, Error, Status,
    changes::key_of,
    rows::{DefaultVersion, StoredContract},
};

/// The fields of the event.
pub(crate) const DIGEST: &str = "contract_digest";
pub(crate) const IN_SERVICE: &str = "in_service";
pub(crate) const IN_SERVICE_BEFORE: &str = "in_service_before";
/// These two are absent where the name has no default version.
const DEFAULT: &str = "default_version";
pub(crate) const DEFAULT_BEFORE: &str = "default_version_before";

/// A change of one version, which has begun in the caller's transaction.
#[derive(Debug)]
pub struct Transition<'a> {
    owner: TenantId,
    name: &'a str,
    version: &'a str,
    before: State,
}

#[derive(Debug)]
struct State {
    digest: Option<Digest>,
    is_in_service: bool,
    default: Option<String>,
}

impl<'a> Transition<'a> {
    /// Notes how a version stands before it is activated, deprecated or retired.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn begin(
        tx: &Transaction,
        owner: TenantId,
        name: &'a str,
        version: &'a str,
    ) -> Result<Self, Error> {
        Ok(Self { owner, name, version, before: State::read(tx, owner, name, version).await? })
    }

    /// Returns the fields of the audit event, after the change.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn fields(self, tx: &Transaction) -> Result<Vec<(String, String)>, Error> {
        let after = State::read(tx, self.owner, self.name, self.version).await?;
        let all = [
            (DIGEST, after.digest.map(|digest| digest.to_string())),
            (IN_SERVICE, Some(after.is_in_service.to_string())),
            (IN_SERVICE_BEFORE, Some(self.before.is_in_service.to_string())),
            (DEFAULT, after.default),
            (DEFAULT_BEFORE, self.before.default),
        ];
        Ok(all.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect())
    }
}

impl State {
    async fn read(tx: &Transaction, owner: TenantId, name: &str, version: &str) -> Result<Self, Error> {
        let key = key_of(tx, owner, name, version).await?;
        let (row, default) =
            try_join(tx.get::<StoredContract>(owner, &key), tx.get::<DefaultVersion>(owner, &key.0)).await?;
        Ok(Self {
            digest: row.as_ref().map(|row| row.digest),
            is_in_service: row.is_some_and(|row| row.status == Status::Active),
            default: default.map(|default| default.version.to_string()),
        })
    }
}
