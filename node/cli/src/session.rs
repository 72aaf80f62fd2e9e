mod search;

use aesp_proto::{TenantId, v1};
use aesp_sdk::Client;
use clap::Subcommand;

use super::{context::Context, failure::Failure, page::Page};

const COLUMNS: &[&str] =
    &["session_id", "principal_id", "status", "calls_in_flight", "created_at_ms", "expires_at_ms"];
const CALL_COLUMNS: &[&str] = &["session_id", "invocation_id", "tool", "status", "recorded_at_ms"];
const TOOL_COLUMNS: &[&str] = &["name", "version", "effects", "risk", "available", "description"];
/// How long a temporary session lasts if it can't be ended.
const TEMPORARY_SECONDS: u32 = 60;

#[derive(Subcommand, Debug)]
pub(crate) enum Session {
    /// Open a session as the caller.
    Create {
        /// How long the session lasts unless it is renewed.
        #[arg(long, visible_alias = "ttl", default_value_t = 3_600, value_parser = crate::when::seconds, value_name = "DURATION")]
        ttl_seconds: u32,
    },
    /// List your sessions or, with --tenant, all sessions of the tenant.
    List(Page),
    /// List the tenant's calls with effects that still run, or whose outcome is unknown. `aesp call resolve` settles the latter.
    OpenCalls,
    /// Show a session.
    Show {
        /// The session id.
        session: String,
    },
    /// List the tools that a session may call now.
    Tools {
        /// The session id [default: a temporary session of your own].
        session: Option<String>,
        /// List them as the clients of this toolset get them [default: all tools].
        #[arg(long, value_name = "NAME")]
        toolset: Option<String>,
        #[command(flatten)]
        page: Page,
    },
    /// Find tools that you may call by what they do, as a model does.
    Search(search::Search),
    /// Show the session history that policies can read. It is empty if no policy uses it.
    History {
        /// The session id.
        session: String,
    },
    /// Extend a session by its time to live.
    Renew {
        /// The session id.
        session: String,
    },
    /// End a session.
    #[command(visible_alias = "delete")]
    Destroy {
        /// The session id.
        session: String,
        /// Cancel running calls.
        #[arg(long)]
        force: bool,
    },
}

impl Session {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let client = ctx.client()?;
        let mut agent = client.agent();
        let session = match self {
            Self::Create { ttl_seconds } => {
                let request = v1::CreateSessionRequest { ttl_seconds, ..Default::default() };
                agent.create_session(request).await?
            }
            Self::Show { session: session_id } => {
                agent.get_session(v1::GetSessionRequest { session_id }).await?
            }
            Self::Renew { session: session_id } => {
                agent.renew_session(v1::RenewSessionRequest { session_id }).await?
            }
            Self::List(page) => {
                let request = v1::ListSessionsRequest { tenant_id: ctx.tenant(), page: page.into() };
                let answer = agent.list_sessions(request).await?;
                return ctx.show_list("ListSessionsResponse", answer, "sessions", COLUMNS);
            }
            Self::Tools { session: None, toolset, page } => {
                let request =
                    v1::CreateSessionRequest { ttl_seconds: TEMPORARY_SECONDS, ..Default::default() };
                let session = agent.create_session(request).await?.into_inner();
                if let Some(problem) = other_tenant(ctx, &session) {
                    ctx.warnings.show(&problem);
                }
                let session_id = session.session_id;
                let request =
                    v1::ListToolsRequest { session_id: session_id.clone(), page: page.into(), kind: 0 };
                let answer = through(client, toolset.as_deref()).agent().list_tools(request).await;
                // If this fails, the session expires.
                drop(agent.destroy_session(v1::DestroySessionRequest { session_id, force: false }).await);
                return ctx.show_list("ListToolsResponse", answer?, "tools", TOOL_COLUMNS);
            }
            Self::Tools { session: Some(session_id), toolset, page } => {
                let request = v1::ListToolsRequest { session_id, page: page.into(), kind: 0 };
                let answer = through(client, toolset.as_deref()).agent().list_tools(request).await?;
                return ctx.show_list("ListToolsResponse", answer, "tools", TOOL_COLUMNS);
            }
            Self::OpenCalls => {
                let answer = agent
                    .list_open_invocations(v1::ListOpenInvocationsRequest { tenant_id: ctx.tenant() })
                    .await?;
                if answer.get_ref().truncated {
                    ctx.warnings.show("these are only the oldest; settle them, and list again");
                }
                return ctx.show_list("ListOpenInvocationsResponse", answer, "invocations", CALL_COLUMNS);
            }
            Self::Search(search) => return search.run(ctx).await,
            Self::History { session: session_id } => {
                let request = v1::GetSessionHistoryRequest { session_id, tenant_id: ctx.tenant() };
                let answer = ctx.client()?.session_histories().get_session_history(request).await?;
                return ctx.show("SessionHistory", answer);
            }
            Self::Destroy { session: session_id, force } => {
                let answer = agent.destroy_session(v1::DestroySessionRequest { session_id, force }).await?;
                return ctx.show("DestroySessionResponse", answer);
            }
        };
        ctx.show("Session", session)
    }
}

/// Returns a client that goes through a toolset, if one is named.
pub(crate) fn through(client: Client, toolset: Option<&str>) -> Client {
    match toolset {
        Some(name) => client.through_toolset(name),
        None => client,
    }
}

/// Says that a session of the platform doesn't have the tools of the tenant that was chosen.
fn other_tenant(ctx: &Context, session: &v1::Session) -> Option<String> {
    let chosen = ctx.profile.tenant.as_deref()?;
    let platform = TenantId::PLATFORM.to_string();
    let is_other = session.tenant_id == platform && chosen != "platform" && chosen != platform;
    is_other.then(|| format!("your account belongs to `platform`, so its sessions don't have the tools and toolsets of `{chosen}`"))
}
