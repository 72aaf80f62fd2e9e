//! Describes servers: their rows, joined with what the bridges of all nodes report and with their contracts.

use std::collections::{BTreeMap, BTreeSet};

use aesp_catalog::MAX_PAGE_BYTES;
use aesp_proto::{
    Error, TenantId,
    v1::{self, ServerState, ServerStatus},
};
use aesp_runtime::AbsentBridges;
use aesp_servers::Server;
use prost::Message as _;

use super::Servers;
use crate::services::limit;

impl Servers {
    pub(super) async fn show(&self, tenant: TenantId, name: &str) -> Result<v1::Server, Error> {
        let statuses = self.logs(tenant, name).await?;
        let view = self.base.views.get(tenant).await?;
        let server = view.servers.get(name).map(|server| &**server);
        let mut described = [self.describe(tenant, name, server, statuses).await?];
        self.explain_unreported(tenant, &mut described).await?;
        let [described] = described;
        Ok(described)
    }

    /// Describes a server as a change has left it.
    pub(super) async fn describe_changed(
        &self,
        tenant: TenantId,
        server: &Server,
    ) -> Result<v1::Server, Error> {
        let statuses = self.runtimes.statuses_of_server(tenant, &server.name).await;
        self.describe(tenant, &server.name, Some(server), statuses).await
    }

    /// Returns a page of the servers that have a row, a contract or a bridge, by name.
    pub(super) async fn list(
        &self,
        tenant: TenantId,
        page: &v1::Page,
    ) -> Result<v1::ListServersResponse, Error> {
        let mut reported = BTreeMap::<String, Vec<ServerStatus>>::new();
        for status in self.runtimes.server_states(tenant).await {
            reported.entry(status.name.clone()).or_default().push(status);
        }
        let view = self.base.views.get(tenant).await?;
        let mut names = self.base.listings.servers(&self.base.store, tenant).await?;
        names.extend(view.servers.iter().map(|server| server.name.clone()));
        names.extend(reported.keys().cloned());
        let mut listed = v1::ListServersResponse::default();
        let mut bytes = 0;
        for name in names.iter().filter(|name| **name > page.cursor) {
            if listed.servers.len() >= limit(page) || bytes > MAX_PAGE_BYTES {
                listed.next_cursor = listed.servers.last().map(|last| last.name.clone()).unwrap_or_default();
                break;
            }
            let server = view.servers.get(name).map(|server| &**server);
            let described =
                self.describe(tenant, name, server, reported.remove(name).unwrap_or_default()).await?;
            bytes += described.encoded_len();
            listed.servers.push(described);
        }
        self.explain_unreported(tenant, &mut listed.servers).await?;
        Ok(listed)
    }

    /// Returns a server's state at each bridge, with the lines of its standard error.
    pub(super) async fn logs(&self, tenant: TenantId, name: &str) -> Result<Vec<ServerStatus>, Error> {
        aesp_servers::check_name(name)?;
        let statuses = self.runtimes.statuses_of_server(tenant, name).await;
        let is_defined = self.base.views.get(tenant).await?.servers.get(name).is_some();
        if statuses.is_empty() && !is_defined && !self.is_tagged(tenant, name).await? {
            return Err(aesp_servers::Error::NotFound(name.to_owned()).into());
        }
        Ok(statuses)
    }

    /// Returns a REST API's compressed document; nothing for another server.
    pub(super) async fn document(&self, tenant: TenantId, name: &str) -> Result<Vec<u8>, Error> {
        Ok(self.base.store.run_borrowing(|tx| Box::pin(aesp_servers::document(tx, tenant, name))).await?)
    }

    /// Returns whether a draft or a contract in service has the server's tag.
    pub(super) async fn is_tagged(&self, tenant: TenantId, name: &str) -> Result<bool, Error> {
        Ok(!self.base.server_tools.contracts(tenant, name).await?.is_empty())
    }

    async fn describe(
        &self,
        tenant: TenantId,
        name: &str,
        server: Option<&Server>,
        mut statuses: Vec<ServerStatus>,
    ) -> Result<v1::Server, Error> {
        // They take the permission `server.logs`.
        statuses.iter_mut().for_each(|status| status.log_lines.clear());
        let mut described = match server {
            Some(server) => server.to_wire(tenant),
            None => {
                v1::Server { name: name.to_owned(), tenant_id: tenant.to_string(), ..v1::Server::default() }
            }
        };
        let condition = aesp_servers::condition(tenant, name, server, &statuses);
        let condition = Box::pin(self.connections.condition(tenant, server, condition)).await?;
        described.set_state(condition.state);
        described.cause = condition.cause;
        let counts = Box::pin(self.base.server_tools.counts(tenant, name, server, &statuses)).await?;
        described.active_tools = counts.active;
        described.draft_tools = counts.draft;
        described.changed_tools = counts.changed;
        if server.is_none() && !statuses.is_empty() && !self.is_tagged(tenant, name).await? {
            described.cause = only_in_file(&described, &statuses);
        }
        described.statuses = statuses;
        Ok(described)
    }

    /// Names the absent bridges of the servers that no bridge reports. Marks a file's server as serving if a Runtime offers its tools
    /// without reporting on it: one of an earlier release, or of several tenants.
    async fn explain_unreported(&self, tenant: TenantId, servers: &mut [v1::Server]) -> Result<(), Error> {
        let unreported: Vec<_> = servers.iter_mut().filter(|server| server.statuses.is_empty()).collect();
        if unreported.is_empty() {
            return Ok(());
        }
        let connected = self.runtimes.list_everywhere(Some(tenant)).await;
        let absent = AbsentBridges::new(tenant, &self.base.views.registrations(), &connected);
        let offered: BTreeSet<String> = connected.into_iter().flat_map(|runtime| runtime.tools).collect();
        for server in unreported {
            if let Some(definition) = &server.definition
                && (definition.remote.is_some() || definition.program.is_some())
            {
                server.cause = absent.explain(&definition.labels, &server.cause);
                continue;
            }
            let versions = self.base.listings.of_server(&self.base.store, tenant, &server.name).await?;
            if versions.iter().any(|one| offered.contains(&format!("{}@{}", one.name, one.version))) {
                server.set_state(ServerState::Serving);
                server.cause.clear();
            }
        }
        Ok(())
    }
}

/// Returns the cause for a server that was removed or never added, and that bridges run from their files.
fn only_in_file(server: &v1::Server, statuses: &[ServerStatus]) -> String {
    let bridges: BTreeSet<&str> = statuses.iter().map(|status| status.runtime_id.as_str()).collect();
    let advice = format!(
        "it is only in the file of the bridge {}; to add it, run aesp setup; to stop it, take its entry out of that file",
        Vec::from_iter(bridges).join(", ")
    );
    if server.state() == ServerState::Failing { format!("{}; {advice}", server.cause) } else { advice }
}
