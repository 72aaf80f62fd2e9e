//! `aesp setup`: reads a client's file of MCP servers, and sets up an agent account that can call their tools through the Host.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use aesp_proto::{Error, ErrorCode, v1};
use aesp_sdk::{Client, Enrolment};
use clap::Args;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use tonic::{Response, Status};

use super::{console::Format, context::Context, failure::Failure, import, servers::Servers};

/// The account that `aesp setup` and `aesp dev` make for the client.
pub(super) const AGENT: &str = "assistant";
/// How long a node may take to start.
const NODE_START: Duration = Duration::from_secs(15);

/// Put the MCP servers of a file behind the Host, and print the configuration for an MCP client.
///
/// Makes what is missing of: the tenant (`default` without --tenant), active contracts, a role for each server, an agent's account with these roles,
/// and a certificate for the bridge. Run it again after you add a server. Approval workflows still apply.
#[derive(Args, Debug)]
pub(crate) struct Setup {
    /// A client's mcpServers file, or the bridge's TOML file with a name for each server.
    #[arg(long, value_name = "FILE")]
    servers: PathBuf,
    /// The name of the agent's account.
    #[arg(long, default_value = AGENT, value_name = "NAME")]
    agent: String,
    /// The directory for the bridge's certificate and key.
    #[arg(long, default_value = "aesp-bridge", value_name = "DIR")]
    dir: PathBuf,
    /// The Host's HTTPS address, for the client's configuration [default: port 8443 of --endpoint].
    #[arg(long, env = "AESP_REST", value_name = "URL")]
    rest: Option<String>,
}

/// Tools in service, and an agent that may call them.
pub(super) struct Onboarded {
    pub(super) imported: v1::ImportResponse,
    /// Nothing if the account was there already.
    pub(super) api_key: Option<String>,
}

impl Setup {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let (servers, client) = (Servers::read(&self.servers)?, ctx.client()?);
        let tenant = ctx.profile.tenant.clone().unwrap_or_else(|| "default".to_owned());
        if !has_tenant(&client, &tenant).await? {
            client
                .tenants()
                .create_tenant(v1::CreateTenantRequest { name: tenant.clone(), ..Default::default() })
                .await?;
        }
        // Before the account is made, whose key is shown once.
        let runtime_id = Box::pin(self.enrol(ctx, &client, &tenant)).await?;
        let Onboarded { imported, api_key } =
            Box::pin(onboard(ctx, &client, &tenant, &servers, &self.agent)).await?;
        let rest = self.rest.clone().unwrap_or_else(|| {
            let endpoint =
                ctx.endpoints().ok().and_then(|all| all.first().map(ToString::to_string)).unwrap_or_default();
            format!("{}:8443", endpoint.rsplit_once(':').map_or("https://localhost", |(host, _)| host))
        });
        let snippet = snippet(&rest, &ctx.ca(), api_key.as_deref().unwrap_or("THE AGENT'S API KEY"))?;
        if ctx.console.format == Format::Json {
            ctx.console.value(&json!({
                "tenant": tenant, "agent": self.agent, "api_key": api_key, "runtime_id": runtime_id, "dir": self.dir,
                "tools": active(&imported).collect::<Vec<_>>(), "refused": refusals(&imported), "client": snippet,
            }))?;
        } else {
            let key =
                if api_key.is_some() { "the key is not shown again" } else { "the account keeps its key" };
            let tools = active(&imported).count();
            ctx.console.note(&format!(
                "{tools} contracts are active in the tenant `{tenant}`. For the MCP client; {key}:\n"
            ))?;
            ctx.console.line(&format!("{snippet:#}"))?;
            let (dir, file) = (self.dir.display(), self.servers.display());
            ctx.console.note(&format!(
                "\nNext, to run the servers:  aesp runtime mcp --enrolled {dir} --file {file}"
            ))?;
        }
        import::report(ctx, &imported)
    }

    /// Registers the bridge for the tenant and gets its certificate, unless the folder has it. Returns the Runtime's id.
    async fn enrol(&self, ctx: &Context, client: &Client, tenant: &str) -> Result<String, Failure> {
        let runtime_id = format!("{tenant}-mcp");
        if let Ok(enrolled) = Enrolment::open(&self.dir) {
            if enrolled.runtime_id() == runtime_id {
                return Ok(runtime_id);
            }
            let message = format!(
                "{} has the certificate of the Runtime {}",
                self.dir.display(),
                enrolled.runtime_id()
            );
            return Err(Failure::usage(message, "name another folder with --dir"));
        }
        client.runtimes().register_runtime(crate::dev::tenant::registration(&runtime_id, tenant)).await?;
        let request = v1::CreateRuntimeTokenRequest { runtime_id: runtime_id.clone(), ttl_seconds: 60 };
        let token = client.pki().create_runtime_token(request).await?.into_inner().join_token;
        Enrolment::begin(&self.dir, ctx.tls()?, ctx.endpoints()?, &token.into()).await?;
        Ok(runtime_id)
    }
}

/// Returns whether the tenant is there. Waits for a node that was started by the command before.
async fn has_tenant(client: &Client, tenant: &str) -> Result<bool, Failure> {
    let deadline = Instant::now() + NODE_START;
    loop {
        let found = client.tenants().get_tenant(v1::GetTenantRequest { tenant_id: tenant.to_owned() }).await;
        match found.map_err(|status| Error::from_status(&status)) {
            Err(error) if error.is_retryable() && Instant::now() < deadline => {
                sleep(Duration::from_millis(200)).await
            }
            Err(error) if error.is_retryable() => return Err(error.into()),
            // Whoever may not read it hears why from the attempt to create it.
            found => return Ok(found.is_ok()),
        }
    }
}

/// Imports and activates the servers' tools, and gives the agent a role for each server.
pub(super) async fn onboard(
    ctx: &Context,
    client: &Client,
    tenant: &str,
    servers: &Servers,
    agent: &str,
) -> Result<Onboarded, Failure> {
    let names: Option<Vec<_>> = servers.usable.iter().map(|server| server.name.as_deref()).collect();
    let names = names.ok_or_else(|| {
        Failure::usage(
            "a server has no name",
            "add `name = \"…\"` to each server: its role is named after it",
        )
    })?;
    let tenant_id = || tenant.to_owned();
    let request =
        v1::ImportMcpRequest { tenant_id: tenant_id(), version: "1.0.0".into(), ..Default::default() };
    let mut imported = Box::pin(import::import(ctx, client, &request, servers)).await?;
    import::activate_all(ctx, client, tenant, &mut imported).await?;
    if imported.drafts.is_empty() {
        import::report(ctx, &imported)?;
    }
    let (mut roles, mut authorization) = (Vec::new(), client.authorization());
    for name in names {
        let grant =
            v1::Grant { actions: vec!["tool.invoke".into()], resources: vec![format!("tag:server:{name}")] };
        let description = format!("Calls the tools of the MCP server {name}.");
        let role =
            v1::Role { name: format!("mcp-{name}"), description, grants: vec![grant], ..Default::default() };
        roles.push(role.name.clone());
        let (tenant_id, role) = (tenant_id(), Some(role));
        let request = v1::CreateRoleRequest { tenant_id: tenant_id.clone(), role: role.clone() };
        if unless_there(authorization.create_role(request).await)?.is_none() {
            // Changes nothing, and fails if the role of this name grants anything else.
            let same =
                v1::UpdateRoleRequest { tenant_id, expected: role.clone(), role, even_if_locked_out: false };
            authorization.update_role(same).await.map_err(|_| {
                let message =
                    format!("the role mcp-{name} exists, and is not the one that this command makes");
                Failure::local(message, "rename the server in the file, or import it with aesp import mcp")
            })?;
        }
    }
    let all = roles.iter().cloned().chain(["agent".to_owned()]).collect();
    let request = v1::CreateServiceAccountRequest {
        tenant_id: tenant_id(),
        name: agent.to_owned(),
        roles: all,
        ..Default::default()
    };
    let api_key =
        unless_there(client.identity().create_service_account(request).await)?.map(|made| made.api_key);
    for role in roles.into_iter().filter(|_| api_key.is_none()) {
        let request = v1::AssignRoleRequest {
            tenant_id: tenant_id(),
            principal_id: agent.to_owned(),
            role,
            ..Default::default()
        };
        unless_there(authorization.assign_role(request).await)?;
    }
    Ok(Onboarded { imported, api_key })
}

/// Returns nothing for what exists already.
fn unless_there<T>(made: Result<Response<T>, Status>) -> Result<Option<T>, Failure> {
    match made.map_err(|status| Error::from_status(&status)) {
        Ok(made) => Ok(Some(made.into_inner())),
        Err(error) if error.code() == ErrorCode::StateConflict => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// Returns the names of the contracts that are in service.
pub(super) fn active(imported: &v1::ImportResponse) -> impl Iterator<Item = &str> {
    let active = imported.drafts.iter().filter(|draft| draft.approval_status() == v1::ContractStatus::Active);
    active.map(|contract| contract.name.as_str())
}

pub(super) fn refusals(imported: &v1::ImportResponse) -> Value {
    imported.refused.iter().map(|one| json!({ "name": one.name, "reason": one.reason })).collect()
}

/// Returns the configuration for a desktop client. Its paths are absolute, since such a client has neither our folder nor our `PATH`.
pub(super) fn snippet(rest: &str, ca: &Path, api_key: &str) -> Result<Value, Failure> {
    Ok(json!({ "mcpServers": { "aesp": {
        "command": std::env::current_exe()?,
        "args": ["mcp", "stdio", "--url", format!("{}/mcp", rest.trim_end_matches('/'))],
        "env": { "AESP_CA": std::path::absolute(ca)?, "AESP_API_KEY": api_key },
    } } }))
}
