//! Connects tenants' MCP servers to the Runtime connections, and publishes their states as a metric.

mod metric;

use std::sync::Arc;

use aesp_node_api::services::{Base, Components};
use aesp_proto::{Error, Result, TenantId, v1::ServerAssignment};
use aesp_runtime::{ServerKind, ServerOutline, ServerStore, ToolList};
use aesp_server_tools::Report;
use aesp_servers::Server;
use async_trait::async_trait;

pub(crate) use self::metric::start as start_metric;

/// Lets the connections of bridges read definitions and store lists of tools.
pub(crate) fn connect(components: &Components) {
    components.calls.runtimes.use_servers(Arc::new(StoredServers(components.base.clone())));
}

pub(crate) fn outline(server: &Server) -> ServerOutline {
    let kind = if server.is_remote() {
        ServerKind::Remote
    } else if server.is_program() {
        ServerKind::Program
    } else {
        ServerKind::File
    };
    let labels = server.labels().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    ServerOutline { name: server.name.clone(), revision: server.revision, kind, labels }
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
        self.0.store_server_tools(report, bytes).await
    }
}
