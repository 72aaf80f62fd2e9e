//! A server's secrets. They are written with its definition, and read only to be sent to a bridge.

use std::{collections::BTreeMap, fmt};

use aesp_proto::{TenantId, v1};
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};
use zeroize::Zeroize;

use crate::{Server, server::key};

/// The values by name. Sealed under the tenant's key, as all rows are.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Secrets {
    pub(crate) values: BTreeMap<String, String>,
}

impl Secrets {
    pub(crate) fn has(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }
}

impl Row for Secrets {
    const KIND: Kind = Kind::SERVER_SECRETS;
    type Key = Blind;
}

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.values.keys()).finish()
    }
}

impl Drop for Secrets {
    fn drop(&mut self) {
        self.values.values_mut().for_each(Zeroize::zeroize);
    }
}

/// Returns a server with its secrets, for a bridge; nothing if there is no such server. Its prefix is always present.
///
/// # Errors
/// Those of the store.
pub async fn assignment(
    tx: &Transaction,
    tenant: TenantId,
    name: &str,
) -> Result<Option<v1::ServerAssignment>, aesp_storage::Error> {
    let key = key(tx, tenant, name).await?;
    let Some(server) = tx.get::<Server>(tenant, &key).await? else { return Ok(None) };
    let secrets = tx.get::<Secrets>(tenant, &key).await?.unwrap_or_default();
    let prefix = Some(server.prefix());
    Ok(Some(v1::ServerAssignment {
        name: server.name,
        revision: server.revision,
        definition: Some(v1::ServerDefinition { prefix, ..server.definition }),
        secrets: secrets.values.clone().into_iter().collect(),
    }))
}
