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
    /// Request access to a tool or role.
    #[command(visible_alias = "create")]
    Request {
        #[command(flatten)]
        what: What,
        /// Why the access is needed; shown to approvers.
        #[arg(long)]
        justification: String,
        /// How long the access lasts, such as 8h or 90d [default: no expiry].
        #[arg(long = "for", value_parser = duration)]
        time: Option<Wait>,
        /// Request it for a service account that you own, by name or id [default: yourself].
        #[arg(long = "to", default_value = "", value_name = "ACCOUNT")]
        account: String,
        /// Extra information as NAME=TEXT, for example ticket=OPS-7; may be repeated.
        #[arg(long, value_parser = pair)]
        metadata: Vec<(String, String)>,
    },
    /// List your access requests, newest first.
    List {
        /// Only pending requests.
        #[arg(long)]
        pending: bool,
        /// Include the requests of all accounts.
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        page: Page,
    },
    /// Show a request and its approvers.
    Show {
        /// The request id, from aesp access list.
        request: String,
    },
    /// List who has a tool or role, since when, and how it was granted.
    Holders {
        #[command(flatten)]
        what: What,
        #[command(flatten)]
        page: Page,
    },
    /// List the owners of tools and roles.
    Owners {
        /// Only tools and roles with this owner: an account, role:NAME or group:SOURCE:GROUP.
        #[arg(long, default_value = "")]
        owner: String,
        /// Only tools and roles without an owner.
        #[arg(long)]
        orphaned: bool,
        /// tool or role [default: both].
        #[arg(long, default_value = "")]
        kind: String,
        #[command(flatten)]
        page: Page,
    },
    /// Replace the owners of a tool or role.
    SetOwners {
        #[command(flatten)]
        what: What,
        /// principal:NAME, role:NAME or group:SOURCE:GROUP; may be repeated. Omit it to remove all owners.
        #[arg(long = "owner")]
        owners: Vec<String>,
    },
    /// Manage access reviews.
    #[command(subcommand)]
    Review(review::Review),
}

/// A tool or a role.
#[derive(Args, Debug)]
#[group(required = true, multiple = false)]
pub(crate) struct What {
    /// The tool's name.
    #[arg(long)]
    tool: Option<String>,
    /// The role's name.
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

/// Refuses 0 seconds, which the Host reads as no expiry.
fn duration(text: &str) -> Result<Wait, String> {
    let time = text.parse::<Wait>().map_err(|error| error.to_string())?;
    if time.0.as_secs() == 0 {
        return Err("use at least 1m, or omit --for to request access without expiry".into());
    }
    Ok(time)
}
