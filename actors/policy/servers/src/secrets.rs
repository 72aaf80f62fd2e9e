//! A server's secrets. They are written with its definition, and read only for a bridge or the server's OAuth provider.

use std::{collections::BTreeMap, fmt};

use aesp_proto::{TenantId, v1};
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};
use zeroize::{Zeroize, Zeroizing};

use crate::{CLIENT_SECRET, PRIVATE_KEY, Server, oauth::is_client_secret, rest, server::key};

/// The values by name. Sealed under the tenant's key, as all rows are.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Secrets {
    pub(crate) values: BTreeMap<String, String>,
}

impl Secrets {
    pub(crate) fn has(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    pub(crate) fn remove_if(&mut self, is_removed: impl Fn(&str) -> bool) {
        self.values.retain(|name, value| {
            let is_kept = !is_removed(name);
            if !is_kept {
                value.zeroize();
            }
            is_kept
        });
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

/// Returns a server with its secrets, for a bridge; nothing if there is no such server. Its prefix is always present, and
/// the OAuth client's secrets never are.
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
    let mut secrets = tx.get::<Secrets>(tenant, &key).await?.unwrap_or_default();
    secrets.remove_if(is_client_secret);
    let prefix = Some(server.prefix());
    let operations = if server.is_rest() { rest::operations(tx, tenant, &key).await? } else { Vec::new() };
    Ok(Some(v1::ServerAssignment {
        name: server.name,
        revision: server.revision,
        restart_revision: server.restart_revision,
        definition: Some(v1::ServerDefinition { prefix, ..server.definition }),
        secrets: secrets.values.clone().into_iter().collect(),
        operations,
    }))
}

/// What authenticates the Host at a server's OAuth provider. At most one is present.
#[derive(Clone, Default)]
pub struct OauthSecrets {
    /// The secret `oauth:client_secret`.
    pub client_secret: Option<Zeroizing<String>>,
    /// The secret `oauth:private_key`, in PEM.
    pub private_key: Option<Zeroizing<String>>,
}

impl fmt::Debug for OauthSecrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OauthSecrets").finish_non_exhaustive()
    }
}

/// Returns the OAuth client's secrets as they are stored now. They belong to the definition that this transaction sees, which may
/// name another provider than a view's.
///
/// # Errors
/// Those of the store.
pub async fn oauth_secrets(
    tx: &Transaction,
    tenant: TenantId,
    name: &str,
) -> Result<OauthSecrets, aesp_storage::Error> {
    let key = key(tx, tenant, name).await?;
    let secrets = tx.get::<Secrets>(tenant, &key).await?.unwrap_or_default();
    let value = |name: &str| secrets.values.get(name).cloned().map(Zeroizing::new);
    Ok(OauthSecrets { client_secret: value(CLIENT_SECRET), private_key: value(PRIVATE_KEY) })
}
