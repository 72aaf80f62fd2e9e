mod review;

use aesp_alerts::Wait;
use aesp_proto::v1;
use clap::{Args, Subcommand};

use super::{approval::pair, context::Context, failure::Failure, page::Page};

const REQUESTS: &[&str] = &[
    "request_id",
    "status",
    "kind",
    "name",
    "principal_name",
    "requester_name",
    "ends_at_ms",
    "justification",
];
const OWNERS: &[&str] = &["kind", "name", "owners"];
const HOLDERS: &[&str] =
    &["principal_name", "group", "role", "granted_at_ms", "granted_by", "request_id", "ends_at_ms"];

/// Who has a tool or role, who answers for it, and how to get it.
#[derive(Subcommand, Debug)]
pub(crate) enum Access {
    /// Ask for a tool or role.
    Request {
        #[command(flatten)]
        what: What,
        /// Why it is needed, for those who decide.
        #[arg(long)]
        justification: String,
        /// For how long, such as 8h or 90d [default: without end].
        #[arg(long = "for")]
        time: Option<Wait>,
        /// A service account of one's own that is to get it, by name or id [default: oneself].
        #[arg(long = "to", default_value = "", value_name = "ACCOUNT")]
        account: String,
        /// Something else to know, as NAME=TEXT, for example ticket=OPS-7; may be repeated.
        #[arg(long, value_parser = pair)]
        metadata: Vec<(String, String)>,
    },
    /// List what one has asked for, the newest first.
    List {
        /// Only what waits for a decision.
        #[arg(long)]
        pending: bool,
        /// What everybody has asked for.
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        page: Page,
    },
    /// Show a request, with who must decide.
    Show {
        /// As aesp access list shows it.
        request: String,
    },
    /// List who has a tool or role, since when, and where it comes from.
    Holders {
        #[command(flatten)]
        what: What,
        #[command(flatten)]
        page: Page,
    },
    /// List who answers for tools and roles.
    Owners {
        /// Only what this one answers for: an account, role:NAME or group:SOURCE:GROUP.
        #[arg(long, default_value = "")]
        owner: String,
        /// Only what nobody answers for.
        #[arg(long)]
        orphaned: bool,
        /// tool or role [default: both].
        #[arg(long, default_value = "")]
        kind: String,
        #[command(flatten)]
        page: Page,
    },
    /// Say who answers for a tool or role, instead of those who did.
    SetOwners {
        #[command(flatten)]
        what: What,
        /// principal:NAME, role:NAME or group:SOURCE:GROUP; may be repeated. None: nobody in particular.
        #[arg(long = "owner")]
        owners: Vec<String>,
    },
    /// Reviews of who has access.
    #[command(subcommand)]
    Review(review::Review),
}

/// A tool or a role.
#[derive(Args, Debug)]
#[group(required = true, multiple = false)]
pub(crate) struct What {
    #[arg(long)]
    tool: Option<String>,
    #[arg(long)]
    role: Option<String>,
}

impl What {
    /// Returns what it is, and its name.
    fn named(self) -> (String, String) {
        match self {
            Self { tool: Some(tool), .. } => ("tool".into(), tool),
            Self { role, .. } => ("role".into(), role.unwrap_or_default()),
        }
    }
}

impl Access {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut access = ctx.client()?.access();
        match self {
            Self::Request { what, justification, time, account: principal_id, metadata } => {
                let (kind, name) = what.named();
                let request = v1::RequestAccessRequest {
                    tenant_id,
                    kind,
                    name,
                    justification,
                    duration_seconds: time.map_or(0, |time| time.0.as_secs()),
                    principal_id,
                    metadata: metadata.into_iter().collect(),
                };
                ctx.show("AccessRequest", access.request_access(request).await?)
            }
            Self::List { pending, all, page } => {
                let request = v1::ListAccessRequestsRequest { tenant_id, pending, all, page: page.into() };
                let answer = access.list_access_requests(request).await?;
                ctx.show_list("ListAccessRequestsResponse", answer, "requests", REQUESTS)
            }
            Self::Show { request: request_id } => {
                let request = v1::GetAccessRequestRequest { tenant_id, request_id };
                ctx.show("AccessRequest", access.get_access_request(request).await?)
            }
            Self::Holders { what, page } => {
                let (kind, name) = what.named();
                let request = v1::ListHoldersRequest { tenant_id, kind, name, page: page.into() };
                let answer = access.list_holders(request).await?;
                ctx.show_list("ListHoldersResponse", answer, "holders", HOLDERS)
            }
            Self::Owners { owner, orphaned, kind, page } => {
                let request = v1::ListOwnersRequest { tenant_id, kind, owner, page: page.into(), orphaned };
                let answer = access.list_owners(request).await?;
                ctx.show_list("ListOwnersResponse", answer, "resources", OWNERS)
            }
            Self::SetOwners { what, owners } => {
                let (kind, name) = what.named();
                let request = v1::SetOwnersRequest { tenant_id, kind, name, owners };
                ctx.show("ResourceOwners", access.set_owners(request).await?)
            }
            Self::Review(review) => review.run(ctx).await,
        }
    }
}
