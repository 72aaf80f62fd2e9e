//! Adds a file's server again that `aesp server remove` has removed.

use aesp_bridge::{NamedServer, list_tools_json};
use aesp_node_servers::Scope;
use aesp_proto::{Error, v1};

use crate::{
    failure::Failure,
    server_entries::{in_file, isolation_in},
    servers::Servers,
};

/// Stores the server, and activates new versions of its tools. Returns the changes that are not in effect, each with its reason.
pub(super) async fn restore(
    scope: &Scope<'_>,
    servers: &Servers,
    name: &str,
) -> Result<Vec<String>, Failure> {
    let entries: Vec<_> =
        servers.usable.iter().filter(|server| server.name.as_deref() == Some(name)).collect();
    let [entry] = entries[..] else {
        return Err(Failure::usage(
            format!("the file has {} usable entries named {name:?}", entries.len()),
            "give --restore the name of one entry",
        ));
    };
    let stored = scope.servers().await?.into_iter().find(|server| server.name == name).unwrap_or_default();
    if stored.active_tools > 0 {
        let upgrade = scope.command(&format!("server upgrade {name}"));
        return Err(Failure::usage(
            format!("the server {name} is in service"),
            format!("to change its tools: {upgrade}"),
        ));
    }
    let list = Box::pin(list_tools_json(&entry.options.upstream)).await.map_err(Error::from)?;
    let mut named = NamedServer::new(name, entry.options.clone());
    named.exclude.clone_from(&entry.exclude);
    named.credential.clone_from(&entry.credential);
    if stored.definition.is_none() {
        let isolation = isolation_in(servers, name)?.unwrap_or(v1::ServerIsolation::User);
        scope.create(in_file(name, isolation)).await?;
    }
    let request = v1::UpgradeServerRequest {
        tenant_id: scope.tenant.clone(),
        name: name.to_owned(),
        tools_json: named.reported_list(&list).to_string().into_bytes(),
        ..Default::default()
    };
    let changes = scope.client.servers().upgrade_server(request).await?.into_inner().changes;
    let waiting = changes.iter().filter(|change| !change.applied);
    Ok(waiting.map(|change| format!("the tool {} is not restored: {}", change.name, change.reason)).collect())
}
