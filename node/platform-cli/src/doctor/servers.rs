//! The checks of each tenant's MCP servers: their states, their connections, and shared ones that several principals call.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use aesp_node_servers::{
    add_log_lines, is_rest, is_unlisted, isolation_of, lacks_oauth, last_lines, oauth_of,
};
use aesp_proto::{Clock, SystemClock, v1};
use aesp_sdk::Client;
use futures::{StreamExt, stream};

use super::{
    check::{Check, Status, roughly},
    host::ask,
    identity::{CONCURRENCY, tenants},
};
use crate::{context::Context, failure::Failure, page};

pub(super) const NAME: &str = "servers";
/// How far back the callers of a shared server are counted.
const CALLERS_WINDOW: Duration = Duration::from_hours(30 * 24);

pub(super) async fn checks(ctx: &Context, client: &Client) -> Vec<Check> {
    let tenants = match tenants(ctx, client).await {
        Ok(tenants) => tenants,
        Err(failure) => return vec![Check::unanswered(NAME, &failure, "aesp doctor --tenant NAME")],
    };
    let each = stream::iter(&tenants).map(|tenant| Box::pin(of_tenant(client, tenant)));
    let checks = each.buffered(CONCURRENCY).concat().await;
    if checks.is_empty() { vec![Check::new(NAME, Status::Skipped, "none is configured", "")] } else { checks }
}

async fn of_tenant(client: &Client, tenant: &str) -> Vec<Check> {
    let list = format!("aesp server list -t {tenant}");
    let servers = page::all(async |page| {
        let request = v1::ListServersRequest { tenant_id: tenant.into(), page };
        let listed = ask(client.servers().list_servers(request)).await?;
        Ok((listed.servers, listed.next_cursor))
    });
    let mut servers = match servers.await {
        Ok(servers) => servers,
        Err(failure) => return vec![Check::unanswered(&format!("{NAME} of {tenant}"), &failure, &list)],
    };
    Box::pin(add_log_lines(client, tenant, &mut servers)).await;
    let mut checks: Vec<_> = servers.iter().map(|server| state(server, tenant)).collect();
    if servers.iter().any(|server| oauth_of(server).is_some()) {
        checks.extend(Box::pin(connections(client, tenant)).await);
    }
    servers.retain(|server| isolation_of(server) == v1::ServerIsolation::Shared && server.active_tools > 0);
    // A bridge keeps nothing between a REST API's calls.
    servers.retain(|server| !is_rest(server));
    if servers.is_empty() {
        return checks;
    }
    match Box::pin(callers(client, tenant)).await {
        Ok(callers) => {
            let count = |server: &v1::Server| callers.get(&server.name).map_or(0, BTreeSet::len);
            let crowded = servers.iter().filter(|server| count(server) > 1);
            checks.extend(crowded.map(|server| shared(&server.name, tenant, count(server))));
        }
        Err(failure) => {
            checks.push(Check::unanswered(&format!("shared servers of {tenant}"), &failure, &list))
        }
    }
    checks
}

fn state(server: &v1::Server, tenant: &str) -> Check {
    let name = &server.name;
    let row = format!("server {tenant}/{name}");
    let show = format!("aesp server show {name} -t {tenant}");
    let lines = last_lines(server);
    let lines = if lines.is_empty() { String::new() } else { format!("; it wrote: {}", lines.join(" | ")) };
    let trouble = format!("{}{lines}", server.cause);
    match server.state() {
        v1::ServerState::Failing if lacks_oauth(server) => {
            let remedy = format!("if it wants an OAuth login: aesp server set {name} --oauth -t {tenant}");
            Check::new(&row, Status::Failed, trouble, &remedy)
        }
        v1::ServerState::Serving if is_unlisted(server) => {
            let remedy = format!("aesp server upgrade {name} -t {tenant}");
            Check::new(
                &row,
                Status::Warning,
                "it has no tools yet, and lists them only with a token",
                &remedy,
            )
        }
        v1::ServerState::Failing => Check::new(&row, Status::Failed, trouble, &show),
        v1::ServerState::Starting => {
            Check::new(&row, Status::Warning, format!("it is starting{lines}"), &show)
        }
        v1::ServerState::Serving if server.changed_tools > 0 => {
            let finding = format!("tools that have changed: {}", server.changed_tools);
            Check::new(&row, Status::Warning, finding, &format!("aesp server upgrade {name} -t {tenant}"))
        }
        v1::ServerState::Serving if server.statuses.iter().any(serves_with_fault) => {
            Check::new(&row, Status::Warning, trouble, &show)
        }
        v1::ServerState::Serving => {
            Check::ok(&row, format!("serving; active tools: {}", server.active_tools))
        }
        // Nobody can call it yet.
        _ if server.active_tools == 0 => Check::new(&row, Status::Warning, trouble, &show),
        _ => Check::new(&row, Status::Failed, trouble, &show),
    }
}

/// Counts the tenant's connections. A person renews their own at the next call, so only a server's own can be a fault.
async fn connections(client: &Client, tenant: &str) -> Vec<Check> {
    let row = format!("connections of {tenant}");
    let all = page::all(async |page| {
        let request =
            v1::ListConnectionsRequest { tenant_id: tenant.into(), page, all: true, ..Default::default() };
        let listed = ask(client.connections().list_connections(request)).await?;
        Ok((listed.connections, listed.next_cursor))
    });
    let all = match all.await {
        Ok(all) => all,
        Err(failure) => {
            return vec![Check::unanswered(
                &row,
                &failure,
                &format!("aesp connection list --all -t {tenant}"),
            )];
        }
    };
    let expired: Vec<_> = all.iter().filter(|one| one.state() == v1::ConnectionState::Expired).collect();
    let finding = format!("connected: {}; expired: {}", all.len() - expired.len(), expired.len());
    let mut checks = vec![Check::ok(&row, finding)];
    for v1::Connection { server, cause, .. } in expired.into_iter().filter(|one| one.principal_id.is_empty())
    {
        let remedy = format!("aesp server set {server} --oauth-client-secret - -t {tenant}");
        checks.push(Check::new(
            &format!("connection {tenant}/{server}"),
            Status::Failed,
            cause.as_str(),
            &remedy,
        ));
    }
    checks
}

/// A failure at one bridge is no fault while another serves.
fn serves_with_fault(status: &v1::ServerStatus) -> bool {
    status.state() == v1::ServerState::Serving && !status.cause.is_empty()
}

fn shared(name: &str, tenant: &str, callers: usize) -> Check {
    let finding = format!(
        "{callers} principals have called it in the last {}, and share its state",
        roughly(CALLERS_WINDOW)
    );
    let remedy = format!("unless it keeps none: aesp server set {name} --isolation user -t {tenant}");
    Check::new(&format!("shared server {tenant}/{name}"), Status::Warning, finding, &remedy)
}

/// Returns the principals whose calls reached each server. A tool that takes its caller's credential has an instance for each.
async fn callers(client: &Client, tenant: &str) -> Result<BTreeMap<String, BTreeSet<String>>, Failure> {
    let contracts = page::all(async |page| {
        let request = v1::ListContractsRequest { tenant_id: tenant.into(), page, ..Default::default() };
        let listed = ask(client.catalog().list_contracts(request)).await?;
        Ok((listed.contracts, listed.next_cursor))
    });
    let mut server_of = BTreeMap::new();
    for contract in contracts.await? {
        let is_shared = contract.traits.as_ref().is_none_or(|traits| traits.credential.is_empty());
        let server = contract.compliance_tags.iter().find_map(|tag| tag.strip_prefix("server:"));
        if let Some(server) = server
            && is_shared
            && contract.approval_status() != v1::ContractStatus::Retired
        {
            server_of.insert(contract.name.clone(), server.to_owned());
        }
    }
    let start_ms = SystemClock.now().0 - i64::try_from(CALLERS_WINDOW.as_millis()).expect("a month fits");
    let filter = v1::AuditFilter {
        actions: vec!["tool.invoke".into()],
        outcomes: vec![v1::Outcome::Success.into(), v1::Outcome::Failure.into()],
        ..Default::default()
    };
    let counts = page::all(async |page| {
        let request = v1::GetAuditStatisticsRequest {
            tenant_id: tenant.into(),
            start_ms,
            filter: Some(filter.clone()),
            group_by: vec![v1::AuditGroup::Principal.into(), v1::AuditGroup::Tool.into()],
            cursor: page.unwrap_or_default().cursor,
            end_ms: 0,
        };
        let answer = ask(client.audit().get_audit_statistics(request)).await?;
        Ok((answer.counts, answer.next_cursor))
    });
    let mut callers = BTreeMap::<_, BTreeSet<_>>::new();
    for count in counts.await? {
        if let Some(server) = server_of.get(&count.tool) {
            callers.entry(server.clone()).or_default().insert(count.principal_id);
        }
    }
    Ok(callers)
}
