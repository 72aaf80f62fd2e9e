mod mcp;
mod register;

use aesp_proto::v1;
use clap::Subcommand;

use self::mcp::Mcp;
use super::{audit, context::Context, enrol::Enrol, failure::Failure, page::Page};

const CONNECTED: &[&str] =
    &["runtime_id", "connection_id", "state", "outstanding", "credits", "tools", "connected_at_ms"];
const REGISTERED: &[&str] =
    &["runtime_id", "certificate_identity", "tenant_ids", "contracts", "quarantined", "revoked"];

const TOKENS: &[&str] = &["token_id", "runtime_id", "state", "expires_at_ms", "created_by", "serial"];

const EVENTS: &[&str] = &["timestamp_ms", "resource", "action", "outcome", "reason", "metadata"];
/// What the record says of connections.
const SEEN: &[&str] = &["runtime.connect", "runtime.register_tools", "runtime.fulfill", "runtime.disconnect"];

#[derive(Subcommand, Debug)]
pub(crate) enum Runtime {
    /// Run MCP servers as a Runtime (the bridge). It offers their tools, and the Host governs every call.
    ///
    /// Runs the servers that the Host assigns to it and those of --file, or else the one that --url or a command names.
    Mcp(Box<Mcp>),
    /// Register a Runtime: which certificate may serve which tenants and contracts. Also lifts a quarantine.
    ///
    /// For a Runtime that is registered and not revoked, omitted options stay unchanged.
    Register(register::Register),
    /// Create a token that one machine can exchange for the certificate of a registered Runtime.
    JoinToken {
        /// The Runtime's id.
        runtime_id: String,
        /// How long the token is valid, such as 90s, 15m or 2h; at most 24h.
        #[arg(long, default_value = "15m", value_parser = crate::when::seconds_up_to_a_day)]
        ttl: u32,
    },
    /// List open Runtime join tokens, and the outcome of the others from the last day.
    JoinTokens,
    /// Revoke a Runtime join token.
    RevokeJoinToken {
        /// The token id, from aesp runtime join-tokens.
        token_id: String,
    },
    /// Exchange a join token for a Runtime certificate. The process that uses it renews it: aesp runtime mcp --enrolled, or the SDK.
    Enrol(Enrol),
    /// List connected Runtimes.
    List,
    /// List registered Runtimes.
    Registrations(Page),
    /// Revoke a registration and close its connections.
    Revoke {
        /// The Runtime's id.
        runtime_id: String,
    },
    /// Show Runtime events: connections, registered tools, and why other tools were refused.
    Logs {
        /// Only this Runtime.
        runtime_id: Option<String>,
        /// Stream events as they happen.
        #[arg(long, short)]
        follow: bool,
    },
    /// Ask a connected Runtime to finish its calls and disconnect.
    Drain {
        /// The Runtime's id.
        runtime_id: String,
        /// Why the Runtime is drained.
        #[arg(long, default_value = "asked by an operator")]
        reason: String,
    },
}

impl Runtime {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        if let Self::Mcp(mcp) = self {
            return Box::pin(mcp.run(ctx)).await;
        }
        if let Self::Logs { runtime_id, follow } = self {
            return logs(ctx, runtime_id, follow).await;
        }
        if let Self::Enrol(enrol) = self {
            return enrol.run(ctx).await;
        }
        let client = ctx.client()?;
        let mut runtimes = client.runtimes();
        match self {
            Self::Register(register) => register.run(ctx).await,
            Self::List => {
                let request = v1::ListRuntimesRequest { tenant_id: ctx.tenant() };
                let answer = runtimes.list_runtimes(request).await?;
                ctx.show_list("ListRuntimesResponse", answer, "runtimes", CONNECTED)
            }
            Self::Registrations(page) => {
                let request = v1::ListRuntimeRegistrationsRequest { page: page.into() };
                let answer = runtimes.list_runtime_registrations(request).await?;
                ctx.show_list("ListRuntimeRegistrationsResponse", answer, "registrations", REGISTERED)
            }
            Self::Revoke { runtime_id } => {
                let request = v1::RevokeRuntimeRequest { runtime_id };
                ctx.show("RevokeRuntimeResponse", runtimes.revoke_runtime(request).await?)
            }
            Self::Drain { runtime_id, reason } => {
                let request = v1::DrainRuntimeRequest { runtime_id, reason };
                ctx.show("DrainRuntimeResponse", runtimes.drain_runtime(request).await?)
            }
            Self::JoinToken { runtime_id, ttl } => {
                let request = v1::CreateRuntimeTokenRequest { runtime_id, ttl_seconds: ttl };
                let answer = client.pki().create_runtime_token(request).await?;
                let fingerprint = answer.get_ref().ca_fingerprint.clone();
                ctx.show("CreateRuntimeTokenResponse", answer)?;
                ctx.console.note(&format!(
                    "\nThe token is not shown again, and is valid for one certificate.\n\
                     Next, on the Runtime's machine:  aesp runtime enrol --dir DIR --endpoint {endpoint} \\\n  \
                     --ca-fingerprint {fingerprint} --token-file FILE",
                    endpoint = ctx.endpoint_or("HOST")?,
                ))
            }
            Self::JoinTokens => {
                let answer = client.pki().list_runtime_tokens(v1::ListRuntimeTokensRequest {}).await?;
                ctx.show_list("ListRuntimeTokensResponse", answer, "tokens", TOKENS)
            }
            Self::RevokeJoinToken { token_id } => {
                let request = v1::RevokeRuntimeTokenRequest { token_id };
                ctx.show("RevokeRuntimeTokenResponse", client.pki().revoke_runtime_token(request).await?)
            }
            Self::Mcp(_) | Self::Logs { .. } | Self::Enrol(_) => unreachable!("handled above"),
        }
    }
}

async fn logs(ctx: &Context, runtime_id: Option<String>, follow: bool) -> Result<(), Failure> {
    let filter = v1::AuditFilter {
        actions: SEEN.iter().map(|&action| action.to_owned()).collect(),
        resources: runtime_id.into_iter().collect(),
        ..v1::AuditFilter::default()
    };
    let tenant_id = ctx.tenant();
    let filter = Some(filter);
    if follow {
        let request = v1::FollowEventsRequest { tenant_id, filter, ..Default::default() };
        return audit::follow(ctx, request, EVENTS).await;
    }
    let page = Some(v1::Page { limit: 100, ..Default::default() });
    let request =
        v1::QueryEventsRequest { tenant_id, filter, page, newest_first: true, ..Default::default() };
    let mut answer = ctx.client()?.audit().query_events(request).await?;
    // The newest of them, read downwards.
    answer.get_mut().events.reverse();
    answer.get_mut().next_cursor.clear();
    ctx.show_list("QueryEventsResponse", answer, "events", EVENTS)
}
