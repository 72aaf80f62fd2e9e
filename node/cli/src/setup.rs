//! `aesp setup`: reads a client's file of MCP servers, and sets up an agent account that can call their tools through the Host.

mod access;
mod hosted;
mod renamed;
mod restore;
mod rows;
mod tools;

use std::path::{Path, PathBuf};

use aesp_node_clients::{CLAUDE_DESKTOP, Credentials, Relay, Wanted};
use aesp_node_server_file::{Purpose, Servers};
use aesp_node_servers::{DEFAULT_TENANT, Scope, registration, stored_registration};
use aesp_proto::v1;
use aesp_sdk::{Client, Enrolment};
use clap::Args;
use reqwest::Url;
use serde_json::{Value, json};

pub(super) use self::hosted::Hosted;
use self::{access::Access, renamed::Renamed, rows::Rows, tools::History};
use super::{console::Format, context::Context, failure::Failure, file, import, mcp};

/// The account that `aesp setup` and `aesp dev` make for the client.
pub(super) const AGENT: &str = "assistant";

/// Put the MCP servers of a file behind the Host, and print the configuration for an MCP client.
///
/// Makes what is missing of: the tenant (`default` without --tenant), the servers with an instance for each user, active contracts, a role for each server, an agent's account with these roles,
/// and a certificate for the bridge. Run it again after you add a server: it restores nothing that was revoked, narrowed or
/// retired, and lists what it left. Approval workflows still apply.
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
    /// Add a server again that `aesp server remove` has removed; may be repeated. Tools that were retired singly stay retired.
    #[arg(long, value_name = "NAME")]
    restore: Vec<String>,
    /// The Host's HTTPS address, for the client's configuration [default: the host of --endpoint, at the port that aesp init configured, or 8443].
    #[arg(long, env = "AESP_REST", value_name = "URL")]
    rest: Option<String>,
}

/// Tools in service, and an agent that may call them.
pub(super) struct Onboarded {
    pub(super) imported: v1::ImportResponse,
    /// Nothing if the account was there already.
    pub(super) api_key: Option<String>,
    /// What an administrator has changed since an earlier run, and so was left as it is.
    left: Vec<String>,
    /// Where the Host's servers differ from the file, each with the command that settles it.
    advice: Vec<String>,
}

impl Setup {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        // Before anything is made: the agent's key is shown only once, with this address.
        let rest = self.rest.clone().filter(|rest| !rest.is_empty());
        let url = endpoint_at(&rest.unwrap_or_else(|| mcp::usual_host(ctx)))?;
        let mut servers = Servers::parse_for(Purpose::Setup, &file::text(&self.servers)?, &self.servers)?;
        let tenant = ctx.profile.tenant.clone().unwrap_or_else(|| DEFAULT_TENANT.to_owned());
        let scope = Scope { ctx, client: ctx.client()?, tenant: tenant.clone() };
        let is_new_tenant = scope.ensure_tenant().await?;
        // Before the account is made, whose key is shown once.
        let runtime_id = format!("{tenant}-mcp");
        let wanted = bridge_registration(&runtime_id, &tenant);
        let runtime_left = Box::pin(self.enrol(ctx, &scope.client, wanted, is_new_tenant)).await?;
        let mut unrestored = Vec::new();
        for name in &self.restore {
            unrestored.extend(Box::pin(restore::restore(&scope, &servers, name)).await?);
        }
        let hosted = Box::pin(Hosted::take(&scope, &mut servers)).await?;
        let bridge_note = hosted.bridge_note();
        let Onboarded { imported, api_key, mut left, advice } =
            Box::pin(onboard(&scope, &servers, hosted, &self.agent)).await?;
        left.extend(unrestored);
        left.extend(runtime_left);
        let snippet = snippet(&url, &ctx.ca(), api_key.as_deref().unwrap_or("THE AGENT'S API KEY"))?;
        if ctx.console.format == Format::Json {
            ctx.console.value(&json!({
                "tenant": tenant, "agent": self.agent, "api_key": api_key, "runtime_id": runtime_id, "dir": self.dir,
                "tools": active(&imported).collect::<Vec<_>>(), "refused": refusals(&imported), "left": left, "client": snippet,
                "advice": advice,
            }))?;
        } else {
            let key =
                if api_key.is_some() { "the key is not shown again" } else { "the account keeps its key" };
            let tools = active(&imported).count();
            ctx.console.note(&format!(
                "{tools} contracts are active in the tenant `{tenant}`. For the MCP client; {key}:\n"
            ))?;
            ctx.console.line(&format!("{snippet:#}"))?;
            let dir = self.dir.display();
            let file = self.servers.display();
            // The bridge would otherwise ask to serve the saved login's tenant.
            let chosen = ctx.named_tenant.as_ref().map(|name| format!(" -t {name}")).unwrap_or_default();
            ctx.console.note(&format!(
                "\nNext, to run the servers:  aesp runtime mcp --enrolled {dir} --file {file}{chosen}\n{bridge_note}"
            ))?;
        }
        for what in &left {
            ctx.console.note(&format!("left as it is: {what}"))?;
        }
        advice.iter().try_for_each(|line| ctx.console.note(line))?;
        import::report(ctx, &imported)
    }

    /// Registers the bridge unless it is registered, and gets its certificate unless the folder has it. Returns what it left as it is.
    async fn enrol(
        &self,
        ctx: &Context,
        client: &Client,
        wanted: v1::RegisterRuntimeRequest,
        is_new_tenant: bool,
    ) -> Result<Option<String>, Failure> {
        let runtime_id = wanted.runtime_id.clone();
        let enrolled = Enrolment::open(&self.dir).ok();
        if let Some(other) = enrolled.as_ref().map(Enrolment::runtime_id).filter(|id| *id != runtime_id) {
            let message = format!("{} has the certificate of the Runtime {other}", self.dir.display());
            return Err(Failure::usage(message, "name another folder with --dir"));
        }
        let stored = match stored_registration(client, &runtime_id).await {
            // A tenant's administrator may add servers, but not read the registrations.
            Err(_) if enrolled.is_some() => return Ok(None),
            stored => stored?,
        };
        if stored.as_ref().is_some_and(|stored| stored.revoked) {
            return Ok(Some(format!(
                "the Runtime {runtime_id} is revoked; to admit it again: aesp runtime register {runtime_id} --identity {} --serves {} --bridge",
                wanted.certificate_identity,
                wanted.tenant_ids.join(","),
            )));
        }
        if enrolled.is_some() {
            return Ok(None);
        }
        // Registering it again would lift its quarantines, key pins and limits on contracts.
        let keeps_registration = !is_new_tenant
            && stored.is_some_and(|stored| stored.certificate_identity == wanted.certificate_identity);
        if !keeps_registration {
            client.runtimes().register_runtime(wanted).await?;
        }
        let request = v1::CreateRuntimeTokenRequest { runtime_id: runtime_id.clone(), ttl_seconds: 60 };
        let token = client.pki().create_runtime_token(request).await?.into_inner().join_token;
        Enrolment::begin(&self.dir, ctx.tls()?, ctx.endpoints()?, &token.into()).await?;
        Ok(keeps_registration.then(|| format!("the Runtime {runtime_id} keeps its registration")))
    }
}

/// Returns the registration of a bridge that serves one tenant.
pub(super) fn bridge_registration(runtime_id: &str, tenant: &str) -> v1::RegisterRuntimeRequest {
    v1::RegisterRuntimeRequest { bridge: Some(Default::default()), ..registration(runtime_id, tenant) }
}

/// Imports and activates the servers' new tools, and gives the agent a role for each new server.
pub(super) async fn onboard(
    scope: &Scope<'_>,
    servers: &Servers,
    hosted: Hosted,
    agent: &str,
) -> Result<Onboarded, Failure> {
    let Scope { ctx, client, tenant } = scope;
    let names: Option<Vec<_>> = servers.usable.iter().map(|server| server.name.as_deref()).collect();
    let mut names = names.ok_or_else(|| {
        Failure::usage(
            "a server has no name",
            "add `name = \"…\"` to each server: its role is named after it",
        )
    })?;
    names.extend(hosted.names.iter().map(String::as_str));
    // Several entries of a TOML file may share a name, and so a role.
    names.sort_unstable();
    names.dedup();
    let history = History::read(client, tenant).await?;
    let mut access = Access::read(client, tenant, agent).await?;
    let request = v1::ImportMcpRequest {
        tenant_id: tenant.clone(),
        version: tools::VERSION.into(),
        ..Default::default()
    };
    let mut imported = Box::pin(rows::import_approved(scope, &request, servers, &history)).await?;
    imported.drafts.extend(hosted.imported.drafts);
    imported.refused.extend(hosted.imported.refused);
    let rows = Rows::read(scope, &history).await?;
    // Before the activation, so that no call of a new server is ever shared.
    Box::pin(rows.create_new(servers, &imported)).await?;
    let mut advice = rows.advice(servers, &imported)?;
    advice.extend(hosted.advice);
    for name in &hosted.names {
        if imported.drafts.iter().any(|draft| tools::is_of_server(draft, name)) {
            let link = format!("a first call returns the link at which {agent} connects one");
            advice.push(format!("{name} uses each caller's own account; {link}"));
        }
    }
    let mut left = Vec::new();
    for Renamed { server, former, was_restricted } in
        renamed::find(&names, &imported, &history, &access, &rows)
    {
        let found = format!("the server {server} has the tools of {former}, which is no longer in the file");
        if !was_restricted {
            ctx.console.note(&format!(
                "warning: {found}; policies, budgets and other settings that name {former} or its tools don't apply to {server}"
            ))?;
            continue;
        }
        names.retain(|name| *name != server);
        imported.drafts.retain(|draft| !tools::is_of_server(draft, server));
        let grant = access.commands_to_grant(server);
        left.push(format!(
            "{found} and whose role or tools were changed; it is not granted, and its tools stay drafts. They have none of the \
             earlier tags, such as results:untrusted. To grant it: aesp tool activate --tag server:{server} -t {tenant}, {grant}"
        ));
    }
    for server in &names {
        left.extend(check_prefix(ctx, server, &mut imported, &history, &access)?);
    }
    warn_of_shared_credentials(scope, servers, &history)?;
    left.extend(history.set_aside(&mut imported));
    if imported.drafts.is_empty() && left.is_empty() {
        import::report(ctx, &imported).inspect_err(|_| {
            // The refusals are the failure, whether or not this can be shown.
            drop(advice.iter().try_for_each(|line| ctx.console.note(line)));
        })?;
    }
    // Before the activation, after which a repeated run would not take the servers for new.
    left.extend(Box::pin(access.grant(&names, &history)).await?);
    import::activate_all(ctx, client, tenant, &mut imported).await?;
    let api_key = access.create_account().await?;
    Ok(Onboarded { imported, api_key, left, advice })
}

/// Treats a changed prefix like a renamed server: takes the new names out of the import and returns why, or only warns.
fn check_prefix(
    ctx: &Context,
    server: &str,
    imported: &mut v1::ImportResponse,
    history: &History,
    access: &Access<'_>,
) -> Result<Option<String>, Failure> {
    let Some(former) = renamed::former_tool(server, imported, history) else { return Ok(None) };
    let found = format!("the server {server} has another prefix than when {former} was imported");
    if !renamed::is_restricted(server, history, access) {
        ctx.console.note(&format!(
            "warning: {found}; policies, budgets and other settings that name its earlier tools don't apply to the new names"
        ))?;
        return Ok(None);
    }
    imported.drafts.retain(|draft| !tools::is_of_server(draft, server) || history.has_tool(&draft.name));
    Ok(Some(format!(
        "{found}, and its role or tools were changed; the new names stay drafts, without the earlier tags. \
         Restore the prefix, or adapt the policies that name its tools and run: aesp tool activate NAME..."
    )))
}

/// Warns of each imported server that has got `credential_in`, which its contracts don't name.
fn warn_of_shared_credentials(
    scope: &Scope<'_>,
    servers: &Servers,
    history: &History,
) -> Result<(), Failure> {
    let personal = servers.usable.iter().filter(|server| server.credential.is_some());
    let names = personal.filter_map(|server| server.name.as_deref());
    for name in names.filter(|name| history.uses_shared_credential(name)) {
        let upgrade = scope.command(&format!("aesp server upgrade {name}"));
        scope.ctx.console.note(&format!(
            "warning: {name} was imported without credential_in, so the bridge refuses its calls until you run: {upgrade}"
        ))?;
    }
    Ok(())
}

/// Returns the names of the contracts that are in service.
pub(super) fn active(imported: &v1::ImportResponse) -> impl Iterator<Item = &str> {
    let active = imported.drafts.iter().filter(|draft| draft.approval_status() == v1::ContractStatus::Active);
    active.map(|contract| contract.name.as_str())
}

pub(super) fn refusals(imported: &v1::ImportResponse) -> Value {
    imported.refused.iter().map(|one| json!({ "name": one.name, "reason": one.reason })).collect()
}

/// Returns the MCP endpoint of the Host at this HTTPS address.
pub(super) fn endpoint_at(rest: &str) -> Result<Url, Failure> {
    aesp_node_stdio::address(None, rest).ok_or_else(|| {
        Failure::usage(
            "--rest or AESP_REST is not an https address without user and password",
            "give the Host's address, for example --rest https://localhost:8443",
        )
    })
}

/// Returns a configuration with the new agent's key that every client with `mcpServers` understands.
pub(super) fn snippet(url: &Url, ca: &Path, api_key: &str) -> Result<Value, Failure> {
    let program = std::env::current_exe()?;
    let ca = std::path::absolute(ca)?;
    let relay = Relay { program: &program, profile: None };
    let wanted =
        Wanted { url, ca: Some(ca.as_path()), relay: Some(relay), credentials: Credentials::Key(api_key) };
    Ok(CLAUDE_DESKTOP.configure(&wanted).map_err(mcp::refused)?.document)
}
