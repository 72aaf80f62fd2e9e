//! Connects tenants' MCP servers to the Runtime connections, and publishes their states and outages.

mod ended;
mod metric;
mod outages;

use std::{collections::BTreeSet, sync::Arc};

use aesp_call::View;
use aesp_node_api::services::{Base, Components};
use aesp_proto::{
    Error, Result, TenantId,
    v1::{ServerAssignment, ServerIsolation},
};
use aesp_runtime::{Runtimes, ServerKind, ServerOutline, ServerStore, ToolList};
use aesp_server_tools::Report;
use aesp_servers::{Isolation, Server};
use async_trait::async_trait;

pub(crate) use self::{
    ended::start as watch_connections, metric::start as start_metric, outages::start as watch_outages,
};

/// Lets the connections of bridges read definitions and store lists of tools.
pub(crate) fn connect(components: &Components) {
    components.calls.runtimes.use_servers(Arc::new(StoredServers(components.base.clone())));
}

pub(crate) fn outline(server: &Server) -> ServerOutline {
    let kind = if server.is_rest() {
        ServerKind::Rest
    } else if server.is_remote() {
        ServerKind::Remote
    } else if server.is_program() {
        ServerKind::Program
    } else {
        ServerKind::File
    };
    let labels = server.labels().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let isolation = match server.isolation {
        Isolation::User => ServerIsolation::User,
        Isolation::Session => ServerIsolation::Session,
        Isolation::Shared => ServerIsolation::Shared,
    };
    ServerOutline {
        name: server.name.clone(),
        revision: server.revision,
        kind,
        labels,
        isolation,
        has_oauth: server.oauth().is_some(),
        restart_revision: server.restart_revision,
        include: server.include().to_vec(),
        exclude: server.exclude().to_vec(),
    }
}

/// Returns the servers with a tool that a Runtime offers. A bridge of an earlier release, or of several tenants, serves without reporting.
fn offered(runtimes: &Runtimes, view: &View) -> BTreeSet<String> {
    let fulfilled = runtimes.fulfilled(view.tenant.id());
    let mut servers = BTreeSet::new();
    for (name, version) in fulfilled.iter().filter_map(|tool| tool.split_once('@')) {
        let Some(found) = view.catalog.find(name, Some(version)) else { continue };
        servers.extend(aesp_servers::names_in(found.contract().tags()).map(str::to_owned));
    }
    servers
}

struct StoredServers(Base);

#[async_trait]
impl ServerStore for StoredServers {
    async fn assignments(&self, tenant: TenantId, names: &[String]) -> Result<Vec<ServerAssignment>> {
        let names = names.to_vec();
        let read = self.0.store.run(move |tx| {
            let names = names.clone();
            Box::pin(async move {
                let mut assignments = Vec::new();
                for name in &names {
                    assignments.extend(aesp_servers::assignment(tx, tenant, name).await?);
                }
                Ok::<_, Error>(assignments)
            })
        });
        read.await
    }

    async fn store_tools(&self, tenant: TenantId, runtime_id: &str, list: ToolList) -> Result<String> {
        let ToolList { server, revision, bytes } = list;
        let report = Report { tenant, server, runtime_id: runtime_id.to_owned(), revision };
        let unknown = Error::from(aesp_servers::Error::NotFound(report.server.clone())).code();
        self.0.store_server_tools(report, bytes).await.map_err(|error| {
            if error.code() != unknown {
                return error;
            }
            // The bridge sends its list again only when that changes, or on a new connection.
            let remedy =
                "run aesp setup with the bridge's file, or restart the bridge if you have imported it since";
            Error::new(unknown, format!("the server was not added yet; {remedy}"))
        })
    }
}
