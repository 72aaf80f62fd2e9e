use std::path::PathBuf;

use aesp_node_as_code::contract::ContractFile;
use aesp_proto::v1;
use aesp_sdk::Client;
use clap::{Subcommand, ValueEnum};
use serde_json::{Value, json};

use super::{
    activate::Activate, call, context::Context, failure::Failure, file, import::Import, named::Named,
    page::Page, tool_page::markdown,
};

pub(super) const COLUMNS: &[&str] =
    &["name", "contract_version", "approval_status", "effects", "risk_assessment", "offered_to", "origin"];

/// What a reviewer of drafts sees.
const REVIEW: &[&str] = &["name", "version", "effects", "risk", "classification", "tags", "description"];
/// How many characters of a description that shows.
const DESCRIPTION_CHARS: usize = 60;

const USAGE: &[&str] = &["tool", "state", "succeeded", "failed", "denied", "callers", "versions"];

#[derive(Subcommand, Debug)]
pub(crate) enum Tool {
    /// List contracts.
    List {
        /// Only contracts in this state. Drafts are shown with the details that a reviewer needs.
        #[arg(long, ignore_case = true)]
        status: Option<Status>,
        /// Only contracts whose name has this prefix.
        #[arg(long, default_value = "", hide_default_value = true)]
        prefix: String,
        /// Only contracts that contain this text or, if active, have its words. The best match comes first.
        #[arg(long, visible_alias = "search", default_value = "")]
        text: String,
        /// Only tools with this tag.
        #[arg(long, default_value = "")]
        tag: String,
        /// PUBLIC, INTERNAL, CONFIDENTIAL or RESTRICTED.
        #[arg(long, default_value = "", value_parser = classification)]
        classification: String,
        /// Only contracts with this owner: an account, role:NAME or group:SOURCE:GROUP.
        #[arg(long, default_value = "")]
        owner: String,
        #[command(flatten)]
        page: Page,
    },
    /// Print a contract's documentation as Markdown.
    Docs(Named),
    /// Show usage and performance statistics of tools.
    Usage {
        /// Only this tool.
        #[arg(default_value = "", hide_default_value = true)]
        tool: String,
        /// The start of the time range, inclusive: a date or time (UTC unless it has an offset), epoch time, or 90m for 90 minutes ago.
        #[arg(long, value_parser = crate::when::past)]
        since: Option<i64>,
        /// The end of the time range, exclusive.
        #[arg(long, value_parser = crate::when::past)]
        until: Option<i64>,
    },
    /// Show a contract's active version, or else its highest draft. `-o json` prints the format that `tool create` reads.
    Show(Named),
    /// Store a draft. Drafts can't be called until they are activated.
    Create {
        /// The contract as JSON; `-` for standard input.
        #[arg(long, short)]
        file: PathBuf,
        /// Replace the draft with this name and version. Approvals of the old content don't carry over.
        #[arg(long)]
        replace: bool,
    },
    /// Activate one draft, several, or all that match.
    Activate(Activate),
    /// Activate a contract's next patch version, with its scalar and string-list arguments visible to policies.
    Expose(super::expose::Expose),
    /// Activate a contract's next patch version, with other tags or another classification.
    Tag(super::tag::Tag),
    /// Run a version's security tests in a sandbox tenant, where the tool can do no harm.
    Check {
        #[command(flatten)]
        contract: Named,
        /// An API key of an account in the sandbox tenant. That tenant needs the same contract active, and a Runtime for it.
        #[arg(long, env = "AESP_SANDBOX_KEY", hide_env_values = true)]
        sandbox_key: String,
        /// Valid arguments for the tool, as a JSON object; may be repeated [default: generated from the schema].
        #[arg(long)]
        example: Vec<String>,
    },
    /// Mark a version as deprecated. If it is already, omitted options stay unchanged.
    Deprecate {
        #[command(flatten)]
        contract: Named,
        /// The version to use instead; "" for none.
        #[arg(long)]
        successor: Option<String>,
        /// When to retire the version automatically: a date, a time, or a duration from now such as 30d; 0 for never.
        #[arg(long, value_parser = crate::when::future)]
        retire_at: Option<i64>,
        /// Why the version is deprecated.
        #[arg(long)]
        reason: String,
    },
    /// Retire a version. Running calls are cancelled.
    Retire {
        #[command(flatten)]
        contract: Named,
        /// Why the version is retired.
        #[arg(long)]
        reason: String,
    },
    /// Call a tool once, in a temporary session.
    Try {
        #[command(flatten)]
        contract: Named,
        /// The arguments, as a JSON object; @FILE reads a file, and - standard input.
        #[arg(long, default_value = "{}")]
        args: String,
        /// Call it through this toolset, as its clients do.
        #[arg(long, value_name = "NAME")]
        toolset: Option<String>,
    },
    /// Create draft contracts from ADM manifests or MCP servers.
    #[command(subcommand)]
    Import(Import),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Status {
    Draft,
    /// Callable versions, including deprecated ones.
    Active,
    Deprecated,
    Retired,
}

impl From<Status> for v1::ContractStatus {
    fn from(status: Status) -> Self {
        match status {
            Status::Draft => Self::Draft,
            Status::Active => Self::Active,
            Status::Deprecated => Self::Deprecated,
            Status::Retired => Self::Retired,
        }
    }
}

/// Reads a classification in any letter case. An empty one selects all.
fn classification(text: &str) -> Result<String, &'static str> {
    let found = aesp_proto::choice::find(text, &["", "PUBLIC", "INTERNAL", "CONFIDENTIAL", "RESTRICTED"]);
    found.map(str::to_owned).ok_or("use PUBLIC, INTERNAL, CONFIDENTIAL or RESTRICTED")
}

impl Tool {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let client = ctx.client()?;
        let mut catalog = client.catalog();
        let contract = match self {
            Self::List {
                status,
                prefix: name_prefix,
                text,
                tag,
                classification: security_classification,
                owner,
                page,
            } => {
                let page = page.into();
                let request = v1::ListContractsRequest {
                    tenant_id,
                    page,
                    text,
                    tag,
                    security_classification,
                    owner,
                    name_prefix,
                    status: status.map(v1::ContractStatus::from).unwrap_or_default().into(),
                    ..Default::default()
                };
                let answer = catalog.list_contracts(request).await?;
                if status == Some(Status::Draft) {
                    return show_drafts(ctx, answer.get_ref());
                }
                return ctx.show_list("ListContractsResponse", answer, "contracts", COLUMNS);
            }
            Self::Docs(contract) => {
                let (name, version) = contract.optional()?;
                let request = v1::GetContractRequest { tenant_id, name, version, allow_draft: true };
                let contract = catalog.get_contract(request).await?.into_inner();
                return ctx.console.value(&markdown(&contract).into());
            }
            Self::Usage { tool, since, until } => {
                let start_ms = since.unwrap_or_default();
                let end_ms = until.unwrap_or_default();
                let request = v1::GetToolUsageRequest { tenant_id, tool, start_ms, end_ms };
                let answer = catalog.get_tool_usage(request).await?;
                return ctx.show_list("GetToolUsageResponse", answer, "tools", USAGE);
            }
            Self::Import(import) => return import.run(ctx).await,
            Self::Expose(expose) => return expose.run(ctx).await,
            Self::Tag(tag) => return tag.run(ctx).await,
            Self::Try { contract, args, toolset } => {
                let (name, version) = contract.optional()?;
                return call::try_once(ctx, name, version, &args, toolset.as_deref()).await;
            }
            Self::Show(contract) => {
                let (name, version) = contract.optional()?;
                catalog
                    .get_contract(v1::GetContractRequest { tenant_id, name, version, allow_draft: true })
                    .await?
            }
            Self::Create { file, replace: replace_draft } => {
                let draft = Some(file::parse(&file, ContractFile::parse)?.into_draft());
                catalog.create_contract(v1::CreateContractRequest { tenant_id, draft, replace_draft }).await?
            }
            Self::Activate(activate) => return activate.run(ctx).await,
            Self::Check { contract, sandbox_key, example } => {
                return check(ctx, &client, contract, sandbox_key, example).await;
            }
            Self::Deprecate { contract, successor, retire_at, reason } => {
                return deprecate(ctx, &client, contract, successor, retire_at, reason).await;
            }
            Self::Retire { contract, reason } => {
                let (name, version) = contract.required()?;
                catalog
                    .retire_contract(v1::RetireContractRequest { tenant_id, name, version, reason })
                    .await?
            }
        };
        ctx.show("EnterpriseToolContract", contract)
    }
}

/// Runs a contract's security tests as the sandbox account, and fails if the tool does not pass them.
async fn check(
    ctx: &Context,
    client: &Client,
    contract: Named,
    api_key: String,
    examples: Vec<String>,
) -> Result<(), Failure> {
    let (name, version) = contract.required()?;
    let login = v1::AuthenticateServiceAccountRequest { api_key };
    let login = ctx.client()?.authentication().authenticate_service_account(login).await?;
    let request = v1::CheckContractRequest {
        tenant_id: ctx.tenant(),
        name,
        version,
        sandbox_token: login.into_inner().access_token,
        examples_json: examples.into_iter().map(String::into_bytes).collect(),
    };
    let answer = client.catalog().check_contract(request).await?;
    let passed = answer.get_ref().passed;
    ctx.show("ContractReport", answer)?;
    if passed {
        return Ok(());
    }
    Err(Failure::local(
        "the tool did not pass its security tests",
        "fix the reported failures in a new version",
    ))
}

/// Deprecates a version. An omitted successor or retirement time keeps its stored value.
async fn deprecate(
    ctx: &Context,
    client: &Client,
    contract: Named,
    successor: Option<String>,
    retire_at: Option<i64>,
    reason: String,
) -> Result<(), Failure> {
    let (name, version) = contract.required()?;
    let mut catalog = client.catalog();
    let request = v1::GetContractRequest {
        tenant_id: ctx.tenant(),
        name: name.clone(),
        version: version.clone(),
        allow_draft: false,
    };
    let read = catalog.get_contract(request).await.map_err(Failure::from);
    let found = read.map(|contract| Some(contract.into_inner()));
    let stored = crate::update::readable(ctx, found, "the contract")?.unwrap_or_default();
    let request = v1::DeprecateContractRequest {
        tenant_id: ctx.tenant(),
        name,
        version,
        successor: successor.unwrap_or(stored.successor),
        retire_at_ms: retire_at.unwrap_or(stored.retire_at_ms),
        reason,
    };
    ctx.show("EnterpriseToolContract", catalog.deprecate_contract(request).await?)
}

fn show_drafts(ctx: &Context, page: &v1::ListContractsResponse) -> Result<(), Failure> {
    let rows = |_: &Value| page.contracts.iter().map(review).collect();
    ctx.console.rows("ListContractsResponse", page, rows, REVIEW)?;
    if page.next_cursor.is_empty() {
        return Ok(());
    }
    ctx.console.note(&format!("more follow: --cursor {}", page.next_cursor))
}

fn review(draft: &v1::EnterpriseToolContract) -> Value {
    // Fingerprints of an MCP server's tool mean nothing to a reader.
    let is_fingerprint = |tag: &str| tag.starts_with("mcp-tool:") || tag.starts_with("mcp-shape:");
    let tags: Vec<_> = draft.compliance_tags.iter().filter(|tag| !is_fingerprint(tag)).collect();
    let mut description = draft.description.split_whitespace().collect::<Vec<_>>().join(" ");
    if let Some((end, _)) = description.char_indices().nth(DESCRIPTION_CHARS) {
        description.replace_range(end.., "…");
    }
    json!({
        "name": draft.name,
        "version": draft.contract_version,
        "effects": draft.effects().as_str_name(),
        "risk": draft.risk_assessment().as_str_name(),
        "classification": draft.security_classification,
        "tags": tags,
        "description": description,
    })
}
