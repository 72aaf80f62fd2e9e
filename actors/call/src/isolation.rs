//! Decides which instance of an isolated server a call reaches.

use std::sync::Arc;

use aesp_catalog::Contract;
use aesp_proto::{Error, SessionId, TenantId};
use aesp_runtime::Instance;
use aesp_servers::{Isolation, Server};
use aesp_session::SessionInfo;
use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use crate::{Calls, View};

const KEY_BYTES: usize = 16;

impl Calls {
    /// Returns the server of a contract in `view`. One that the platform offers has the platform's server, never the tenant's of that name.
    pub(crate) async fn server_of(
        &self,
        view: &View,
        contract: &Contract,
    ) -> Result<Option<Arc<Server>>, Error> {
        let is_own =
            contract.offered_to().is_empty() || view.catalog.owner(contract.name()) == view.tenant.id();
        if is_own {
            return Ok(view.servers.of_tags(contract.tags()).cloned());
        }
        let platform = Box::pin(self.views().get(TenantId::PLATFORM)).await?;
        Ok(platform.servers.of_tags(contract.tags()).cloned())
    }

    /// Ends the instances that servers keep for a session which has ended. Those that this misses end when they are idle.
    pub fn end_instances(&self, tenant: TenantId, session: SessionId) {
        for view in [tenant, TenantId::PLATFORM].into_iter().filter_map(|owner| self.views().peek(owner)) {
            for server in view.servers.iter().filter(|server| server.isolation == Isolation::Session) {
                self.runtimes().end_instance(&session_key(tenant, session, &server.name));
            }
        }
    }
}

/// Returns the instance that a session's calls reach; none if the server is shared. A nested call runs in its caller's session, and so
/// reaches its caller's instance.
///
/// INVARIANT: a key is made only of what the Host has authenticated, and includes the tenant.
pub(crate) fn instance(server: &Server, session: &SessionInfo) -> Option<Instance> {
    let person = session.on_behalf_of.unwrap_or(session.principal);
    let user = || key(b'u', session.tenant, person.as_bytes(), &server.name);
    match server.isolation {
        Isolation::Shared => None,
        Isolation::User => {
            let user = user();
            Some(Instance { key: Arc::clone(&user), user })
        }
        Isolation::Session => {
            Some(Instance { key: session_key(session.tenant, session.id, &server.name), user: user() })
        }
    }
}

fn session_key(tenant: TenantId, session: SessionId, server: &str) -> Arc<str> {
    key(b's', tenant, session.as_bytes(), server)
}

fn key(kind: u8, tenant: TenantId, id: &[u8; 16], server: &str) -> Arc<str> {
    let digest = Sha256::new_with_prefix([kind])
        .chain_update(tenant.as_bytes())
        .chain_update(id)
        .chain_update(server)
        .finalize();
    HEXLOWER.encode(&digest[..KEY_BYTES]).into()
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn every_part_of_a_key_changes_it() {
        let tenant = TenantId::from_bytes([1; 16]);
        let keys = [
            key(b'u', tenant, &[3; 16], "notes"),
            key(b's', tenant, &[3; 16], "notes"),
            key(b'u', TenantId::from_bytes([2; 16]), &[3; 16], "notes"),
            key(b'u', tenant, &[4; 16], "notes"),
            key(b'u', tenant, &[3; 16], "browser"),
        ];
        assert_eq!(keys.iter().collect::<HashSet<_>>().len(), keys.len());
    }
}
