//! `aesp import`: creates draft contracts from ADM manifests and MCP servers.

mod dropped;
mod exclusions;
mod retired;

use std::{collections::HashSet, path::PathBuf};

use aesp_bridge::list_tools_json;
use aesp_mcp::{Listed, listed, split, upstream::well_formed};
use aesp_node_server_file::{Server, ServerFlags, Servers, lenient_json};
use aesp_node_servers::Scope;
use aesp_proto::{Error, ErrorCode, v1};
use aesp_sdk::Client;
use clap::{Args, Subcommand};
use futures::{StreamExt as _, stream};
use serde_json::{Value, json};

use super::{
    activate::activate, console::Format, context::Context, failure::Failure, file,
    server_entries::create_isolated, tool::COLUMNS,
};

/// The most entries and bytes of one request.
const PART_ENTRIES: usize = 500;
const PART_BYTES: usize = 512 << 10;
/// How many servers are started at once.
const STARTING: usize = 4;
/// The reason for refusing a server that an approval workflow keeps from being imported.
pub(super) const UNAPPROVED: &str =
    "a new server needs approval, which an import can't ask for; add it with aesp setup or aesp server add";

#[derive(Subcommand, Debug)]
pub(crate) enum Import {
    /// Import an ADM tool manifest.
    Adm {
        /// The manifest; `-` for standard input.
        #[arg(long, short)]
        file: PathBuf,
        #[command(flatten)]
        drafts: Drafts,
    },
    /// Import the tools, prompts and resources of MCP servers. Exits with 1 if anything was refused.
    Mcp {
        /// A client's mcpServers file or the bridge's TOML file, whose servers are started and queried; or a saved tools/list result. `-`
        /// for standard input.
        #[arg(long, short, conflicts_with = "from_server", required_unless_present_any = ["from_server", "url", "command"])]
        file: Option<PathBuf>,
        /// Start and query the server whose command line follows `--`.
        #[arg(long, requires = "command")]
        from_server: bool,
        /// The call timeout, up to 10m [default: 5m].
        #[arg(long, value_parser = timeout_ms)]
        timeout: Option<u32>,
        /// A tag to add to every draft, for use in role grants; may be repeated.
        #[arg(long = "tag", value_name = "TAG")]
        tags: Vec<String>,
        #[command(flatten)]
        drafts: Drafts,
        #[command(flatten)]
        server: Box<ServerFlags>,
    },
}

#[derive(Args, Debug)]
pub(crate) struct Drafts {
    /// The version to give the drafts. A new version keeps the tags, roles and other settings of the current one.
    #[arg(long = "contract", default_value = "1.0.0")]
    version: String,
    /// A tenant to offer the contracts to; may be repeated.
    #[arg(long = "offer-to", value_name = "TENANT")]
    offered_to: Vec<String>,
    /// Activate the drafts without a review, except those of retired tools. Approval workflows still apply.
    #[arg(long)]
    activate: bool,
}

fn timeout_ms(text: &str) -> Result<u32, String> {
    let within = crate::when::seconds_up_to_a_day(text).ok().filter(|seconds| *seconds <= 600);
    within.map(|seconds| seconds * 1_000).ok_or_else(|| "use a time such as 90s or 5m, up to 10m".to_owned())
}

impl Import {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let client = ctx.client()?;
        let (mut answer, activates) = match self {
            Self::Adm { file, drafts: Drafts { version, offered_to, activate } } => {
                let manifest_json = file::text(&file)?.into_bytes();
                let request =
                    v1::ImportAdmRequest { tenant_id: tenant_id.clone(), manifest_json, version, offered_to };
                let answer = client.catalog().import_adm(request).await;
                (answer.map_err(|status| Failure::of_upload(status, &file))?.into_inner(), activate)
            }
            Self::Mcp {
                file,
                timeout,
                tags,
                drafts: Drafts { version, offered_to, activate },
                server,
                ..
            } => {
                let tenant_id = tenant_id.clone();
                let timeout_ms = timeout.unwrap_or_default();
                let request = v1::ImportMcpRequest {
                    tenant_id,
                    version,
                    offered_to,
                    timeout_ms,
                    tags,
                    ..Default::default()
                };
                (Box::pin(from_mcp(ctx, &client, request, file, *server)).await?, activate)
            }
        };
        Box::pin(dropped::note(ctx, &client, &tenant_id, &answer.drafts)).await?;
        let mut held = Vec::new();
        if activates {
            held = Box::pin(retired::set_aside(ctx, &client, &tenant_id, &mut answer.drafts)).await?;
            activate_all(ctx, &client, &tenant_id, &mut answer).await?;
        }
        // `--all` would activate the drafts of retired tools too.
        let suggests_all = held.is_empty()
            && answer.drafts.iter().any(|draft| draft.approval_status() == v1::ContractStatus::Draft);
        answer.drafts.extend(held);
        if !answer.drafts.is_empty() || ctx.console.format == Format::Json {
            ctx.console.list("ImportResponse", &answer, "drafts", COLUMNS)?;
        }
        if suggests_all {
            ctx.console.note("\nNext:  review with aesp tool show NAME, then aesp tool activate --all")?;
        }
        report(ctx, &answer)
    }
}

async fn from_mcp(
    ctx: &Context,
    client: &Client,
    request: v1::ImportMcpRequest,
    file: Option<PathBuf>,
    flags: ServerFlags,
) -> Result<v1::ImportResponse, Failure> {
    let mut answer = v1::ImportResponse::default();
    let Some(path) = file else {
        // With one server, its failure is the command's.
        for server in flags.apply(None)?.usable {
            let list = list_tools_json(&server.options.upstream).await.map_err(Error::from)?;
            store_server(client, &request, &server, &list, &mut answer).await?;
        }
        return Ok(answer);
    };
    let text = file::text(&path)?;
    let Some(list) = saved_list(&text) else {
        let servers = flags.apply(Some(Servers::parse(&text, &path)?))?;
        let imported = import(ctx, client, &request, &servers).await?;
        let scope = Scope { ctx, client: client.clone(), tenant: request.tenant_id };
        Box::pin(create_isolated(&scope, &servers, &imported)).await?;
        return Ok(imported);
    };
    if flags.has_environment() {
        return Err(Failure::usage(
            "the file is a saved list, so no server is started",
            "leave out --env and --inherit",
        ));
    }
    let request = v1::ImportMcpRequest { name_prefix: flags.prefix, ..request };
    let wanted =
        Wanted { include: &flags.include, exclude: &[], credential: list["callerCredential"].as_str() };
    store(client, &request, &list, wanted, &mut answer).await?;
    Ok(answer)
}

/// Reads the result of `tools/list`, the whole JSON-RPC response, or the array of tools.
fn saved_list(text: &str) -> Option<Value> {
    let mut list: Value =
        serde_json::from_str(&well_formed(text.as_bytes())).or_else(|_| lenient_json(text)).ok()?;
    if let Some(result) = list.get_mut("result") {
        list = result.take();
    }
    if list.is_array() {
        list = json!({ "tools": list });
    }
    list["tools"].is_array().then_some(list)
}

/// Asks every server and stores its drafts. A server that fails loses only itself.
pub(super) async fn import(
    ctx: &Context,
    client: &Client,
    request: &v1::ImportMcpRequest,
    servers: &Servers,
) -> Result<v1::ImportResponse, Failure> {
    servers.notes.iter().try_for_each(|note| ctx.console.note(note))?;
    for note in servers.usable.iter().filter_map(Server::credential_note) {
        ctx.console.note(&note)?;
    }
    let mut answer = v1::ImportResponse { refused: servers.refused.clone(), ..Default::default() };
    let named: Vec<_> = servers.usable.iter().cloned().map(Server::into_named).collect();
    let asked = named.iter().map(|server| Box::pin(server.list_tools_json()));
    if !named.is_empty() {
        ctx.console.note(&format!("asking the MCP servers ({}) for their tools …", named.len()))?;
    }
    let lists: Vec<_> = stream::iter(asked).buffered(STARTING).collect().await;
    for (number, (server, list)) in (1..).zip(servers.usable.iter().zip(lists)) {
        let name = server.name.clone().unwrap_or_else(|| format!("server {number}"));
        let list = list.map_err(|error| unlisted(&Error::from(error)));
        match list.and_then(|list| exclusions::check(ctx, &name, server, &list).map(|()| list)) {
            Ok(list) => {
                let stored = store_server(client, request, server, &list, &mut answer).await;
                if stored.as_ref().is_err_and(|failure| failure.has_code(ErrorCode::ApprovalRequired)) {
                    answer.refused.push(v1::ImportRefusal { name, reason: UNAPPROVED.to_owned() });
                } else {
                    stored?;
                }
            }
            Err(reason) => answer.refused.push(v1::ImportRefusal { name, reason }),
        }
    }
    Ok(answer)
}

/// Returns why a server's tools can't be listed.
fn unlisted(error: &Error) -> String {
    let reason = error.message();
    if reason.contains("HTTP 401") {
        return format!("{reason}; if it wants an OAuth login, add it to the Host: aesp server add NAME URL");
    }
    reason.to_owned()
}

async fn store_server(
    client: &Client,
    request: &v1::ImportMcpRequest,
    server: &Server,
    list: &Value,
    answer: &mut v1::ImportResponse,
) -> Result<(), Failure> {
    let selection = &server.options.selection;
    let mut request = v1::ImportMcpRequest { name_prefix: selection.prefix.clone(), ..request.clone() };
    if request.timeout_ms == 0 {
        request.timeout_ms = server.timeout_ms;
    }
    request.tags.extend(
        server
            .name
            .iter()
            .map(|name| format!("server:{name}"))
            .filter(|tag| !request.tags.contains(tag))
            .collect::<Vec<_>>(),
    );
    let before = answer.refused.len();
    let wanted = Wanted {
        include: &selection.include,
        exclude: &server.exclude,
        credential: server.credential.as_deref(),
    };
    store(client, &request, list, wanted, answer).await?;
    if let Some(name) = &server.name {
        answer.refused[before..]
            .iter_mut()
            .for_each(|refusal| refusal.name = format!("{name}: {}", refusal.name));
    }
    Ok(())
}

/// What is imported of a server's list.
#[derive(Clone, Copy)]
struct Wanted<'a> {
    include: &'a [String],
    exclude: &'a [String],
    /// The caller's credential that the drafts name.
    credential: Option<&'a str>,
}

/// Sends one server's list to the Host, in parts that fit into a message.
async fn store(
    client: &Client,
    request: &v1::ImportMcpRequest,
    list: &Value,
    Wanted { include, exclude, credential }: Wanted<'_>,
    answer: &mut v1::ImportResponse,
) -> Result<(), Failure> {
    let refusal =
        |name: &str, reason: &str| v1::ImportRefusal { name: name.to_owned(), reason: reason.to_owned() };
    let failed = list["failed"].as_object().into_iter().flatten();
    answer.refused.extend(failed.map(|(method, cause)| refusal(method, cause.as_str().unwrap_or_default())));
    let known: HashSet<_> = listed(list, "").iter().map(|one| one.original).collect();
    let unknown = include.iter().filter(|name| !known.contains(name.as_str()));
    answer.refused.extend(unknown.map(|name| refusal(name, "the server has no such tool")));
    let wanted = |one: &Listed<'_>| {
        let among = |names: &[String]| names.iter().any(|name| name == one.original);
        (include.is_empty() || among(include)) && !among(exclude)
    };
    // Every part has the contract that completes arguments.
    let mut seen = HashSet::new();
    for mut part in split(list, &request.name_prefix, wanted, PART_ENTRIES, PART_BYTES) {
        if let Some(credential) = credential {
            part["callerCredential"] = credential.into();
        }
        let request = v1::ImportMcpRequest { tools_json: part.to_string().into_bytes(), ..request.clone() };
        let stored = client.catalog().import_mcp(request).await?.into_inner();
        answer.drafts.extend(stored.drafts.into_iter().filter(|draft| seen.insert(draft.name.clone())));
        answer.refused.extend(stored.refused);
        answer.abridged |= stored.abridged;
    }
    Ok(())
}

/// Activates an import's drafts, and puts what became of them into it.
pub(super) async fn activate_all(
    ctx: &Context,
    client: &Client,
    tenant_id: &str,
    imported: &mut v1::ImportResponse,
) -> Result<(), Failure> {
    let activated = activate(ctx, client, tenant_id, &imported.drafts).await?;
    let left: HashSet<_> = activated.refused.iter().map(|refusal| refusal.name.as_str()).collect();
    imported.drafts.retain(|draft| left.contains(draft.name.as_str()));
    imported.drafts.extend(activated.active);
    imported.refused.extend(activated.refused);
    Ok(())
}

/// Names what was refused, and fails if anything was.
pub(super) fn report(ctx: &Context, imported: &v1::ImportResponse) -> Result<(), Failure> {
    for v1::ImportRefusal { name, reason } in &imported.refused {
        let reason = reason.replace(|c: char| c.is_control() && c != '\n', " ");
        ctx.console.note(&format!("refused: {name:?}: {reason}"))?;
    }
    if imported.refused.is_empty() {
        return Ok(());
    }
    Err(Failure::local(
        format!("{} imported, {} refused", imported.drafts.len(), imported.refused.len()),
        "fix what each refusal names and repeat the command; `aesp server upgrade NAME` makes new versions of changed tools",
    )
    .with_refusals(&imported.refused))
}
