use aesp_alerts::Wait;
use aesp_proto::{Clock, SystemClock, v1};
use clap::Subcommand;

use super::{context::Context, failure::Failure, page::Page};

const COLUMNS: &[&str] =
    &["name", "principal_id", "type", "status", "roles", "created_at_ms", "last_used_at_ms", "expires_at_ms"];

const UNUSED: &[&str] = &[
    "principal.name",
    "principal.owner_principal_id",
    "unused_since_ms",
    "days",
    "disabled",
    "disabled_at_ms",
    "exempt_because",
];

const PERMISSIONS: &[&str] = &["action", "resource", "role", "group", "condition"];

#[derive(Subcommand, Debug)]
pub(crate) enum Account {
    /// Make a service account. Its API key is shown once.
    Create {
        name: String,
        /// May be repeated.
        #[arg(long = "role")]
        roles: Vec<String>,
        /// Who answers for it, by name or id [default: who makes it].
        #[arg(long, default_value = "")]
        owner: String,
        /// When it ends by itself, in milliseconds since 1970; 0 for never.
        #[arg(long, default_value_t = 0)]
        expires_at_ms: i64,
    },
    /// List principals.
    List {
        /// Service accounts only.
        #[arg(long)]
        service_accounts: bool,
        #[command(flatten)]
        page: Page,
    },
    /// Show one, by name or id.
    Show { account: String },
    /// List what roles let an account do, with where each comes from. Policies may forbid some of it, and permit more.
    Permissions { account: String },
    /// End it: its keys, tokens and sessions stop working.
    Revoke { account: String },
    /// Give it a new API key, shown once; the old one stops working, now or after a while.
    RotateKey {
        account: String,
        /// For how long both hold, in seconds: programs are given the new one meanwhile.
        #[arg(long, default_value_t = 0, value_name = "SECONDS")]
        overlap: u32,
    },
    /// Hand it to another owner, and say when it ends.
    Update {
        account: String,
        /// Who answers for it from now on [default: who did].
        #[arg(long, default_value = "")]
        owner: String,
        /// When it ends by itself, in milliseconds since 1970; 0 for never [default: as before].
        #[arg(long)]
        expires_at_ms: Option<i64>,
    },
    /// List service accounts that nobody has used for some time.
    Unused {
        /// For so many days at least [default: what the tenant's settings say].
        #[arg(long, default_value_t = 0)]
        days: u32,
        #[command(flatten)]
        page: Page,
    },
    /// Keep an account from being disabled because nobody uses it.
    Exempt {
        account: String,
        /// Why.
        #[arg(long, required_unless_present = "end", default_value = "", hide_default_value = true)]
        reason: String,
        /// For how long, such as 180d [default: without end].
        #[arg(long = "for")]
        time: Option<Wait>,
        /// No longer.
        #[arg(long, conflicts_with_all = ["reason", "time"])]
        end: bool,
    },
    /// Let an account in again that was disabled because nobody used it.
    Enable { account: String },
    /// Say who gets the accounts that somebody answers for, when that one leaves.
    Successor {
        /// Who answers for them now.
        account: String,
        /// Who then will [default: the tenant's administrators].
        #[arg(long = "to", default_value = "", value_name = "ACCOUNT")]
        successor: String,
    },
    /// Hand all accounts that somebody answers for to another one now.
    HandOver {
        /// Who answers for them now.
        account: String,
        /// Who then will [default: its successor, or an administrator].
        #[arg(long, default_value = "", value_name = "ACCOUNT")]
        to: String,
    },
    /// Show where an account is told of approvals that wait for it, or say where.
    Contact {
        account: String,
        /// An address for e-mail; empty for none.
        #[arg(long)]
        email: Option<String>,
    },
    /// Ask for a one-time code at every login of one's own account with its API key.
    EnrollCodes {
        /// A code of the app that has the secret; without it, the secret is shown.
        code: Option<String>,
    },
    /// Let an account in without codes, whose device was lost. Its tokens end.
    ResetCodes { account: String },
    /// Let a certificate of the client authority act as the account.
    BindCertificate {
        account: String,
        /// The SPIFFE id or DNS name in the certificate.
        #[arg(long)]
        identity: String,
    },
    /// Let a certificate act as the account no longer, on any node. The account's tokens end, too.
    UnbindCertificate {
        account: String,
        /// The SPIFFE id or DNS name in the certificate.
        #[arg(long)]
        identity: String,
    },
}

impl Account {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut identity = ctx.client()?.identity();
        match self {
            Self::Create { name, roles, owner, expires_at_ms } => {
                let request =
                    v1::CreateServiceAccountRequest { tenant_id, name, roles, owner, expires_at_ms };
                key_shown_once(ctx, identity.create_service_account(request).await?)
            }
            Self::RotateKey { account: principal_id, overlap: overlap_seconds } => {
                let request = v1::RotateApiKeyRequest { tenant_id, principal_id, overlap_seconds };
                key_shown_once(ctx, identity.rotate_api_key(request).await?)
            }
            Self::List { service_accounts: true, page } => {
                let request = v1::ListServiceAccountsRequest { tenant_id, page: page.into() };
                let answer = identity.list_service_accounts(request).await?;
                ctx.show_list("ListPrincipalsResponse", answer, "principals", COLUMNS)
            }
            Self::List { service_accounts: false, page } => {
                let request =
                    v1::ListPrincipalsRequest { tenant_id, page: page.into(), ..Default::default() };
                let answer = identity.list_principals(request).await?;
                ctx.show_list("ListPrincipalsResponse", answer, "principals", COLUMNS)
            }
            Self::Show { account: principal_id } => {
                let request = v1::GetPrincipalDetailsRequest { tenant_id, principal_id };
                ctx.show("Principal", identity.get_principal_details(request).await?)
            }
            Self::Permissions { account: principal_id } => {
                let request = v1::GetUserPermissionsRequest { tenant_id, principal_id };
                let answer = ctx.client()?.authorization().get_effective_permissions(request).await?;
                ctx.show_list("GetUserPermissionsResponse", answer, "permissions", PERMISSIONS)
            }
            Self::Revoke { account: principal_id } => {
                let request = v1::RevokeServiceAccountRequest { tenant_id, principal_id };
                ctx.show("Principal", identity.revoke_service_account(request).await?)
            }
            Self::Update { account: principal_id, owner, expires_at_ms } => {
                let request =
                    v1::UpdateServiceAccountRequest { tenant_id, principal_id, owner, expires_at_ms };
                ctx.show("Principal", identity.update_service_account(request).await?)
            }
            Self::Unused { days, page } => {
                let request = v1::ListUnusedAccountsRequest { tenant_id, days, page: page.into() };
                let answer = ctx.client()?.account_lifecycle().list_unused_accounts(request).await?;
                ctx.show_list("ListUnusedAccountsResponse", answer, "accounts", UNUSED)
            }
            Self::Exempt { account: principal_id, reason, time, .. } => {
                let until_ms = time.map_or(0, |time| SystemClock.now().plus(time.0).0);
                let request = v1::ExemptAccountRequest { tenant_id, principal_id, reason, until_ms };
                let answer = ctx.client()?.account_lifecycle().exempt_account(request).await?;
                ctx.show("UnusedAccount", answer)
            }
            Self::Enable { account: principal_id } => {
                let request = v1::EnableAccountRequest { tenant_id, principal_id };
                ctx.show("Principal", ctx.client()?.account_lifecycle().enable_account(request).await?)
            }
            Self::Successor { account: principal_id, successor } => {
                let request = v1::SetSuccessorRequest { tenant_id, principal_id, successor };
                ctx.show("Successor", ctx.client()?.account_lifecycle().set_successor(request).await?)
            }
            Self::HandOver { account: principal_id, to } => {
                let request = v1::HandOverAccountsRequest { tenant_id, principal_id, to };
                let answer = ctx.client()?.account_lifecycle().hand_over_accounts(request).await?;
                ctx.show_list("HandOverAccountsResponse", answer, "accounts", COLUMNS)
            }
            Self::Contact { account: principal_id, email: None } => {
                let request = v1::GetContactRequest { tenant_id, principal_id };
                ctx.show("Contact", ctx.client()?.approval_links().get_contact(request).await?)
            }
            Self::Contact { account: principal_id, email: Some(email) } => {
                let request = v1::SetContactRequest { tenant_id, principal_id, email };
                ctx.show("Contact", ctx.client()?.approval_links().set_contact(request).await?)
            }
            Self::EnrollCodes { code } => {
                let request = v1::EnrollOneTimeCodesRequest { code: code.unwrap_or_default() };
                let answer = ctx.client()?.authentication().enroll_one_time_codes(request).await?;
                let enrolled = answer.get_ref().enrolled;
                ctx.show("EnrollOneTimeCodesResponse", answer)?;
                let next = "Give the secret to an app, then a code of it: aesp account enroll-codes 123456";
                if enrolled { Ok(()) } else { ctx.console.note(next) }
            }
            Self::ResetCodes { account: principal_id } => {
                let request = v1::ResetOneTimeCodesRequest { tenant_id, principal_id };
                ctx.show("Principal", identity.reset_one_time_codes(request).await?)
            }
            Self::BindCertificate { account: principal_id, identity: certificate_identity } => {
                let request = v1::BindCertificateRequest { tenant_id, principal_id, certificate_identity };
                ctx.show("Principal", identity.bind_certificate(request).await?)
            }
            Self::UnbindCertificate { account: principal_id, identity: certificate_identity } => {
                let request = v1::UnbindCertificateRequest { tenant_id, principal_id, certificate_identity };
                ctx.show("Principal", identity.unbind_certificate(request).await?)
            }
        }
    }
}

fn key_shown_once(
    ctx: &Context,
    answer: tonic::Response<v1::CreateServiceAccountResponse>,
) -> Result<(), Failure> {
    ctx.show("CreateServiceAccountResponse", answer)?;
    ctx.console.note("The API key is not shown again: store it now.")
}
