//! Commands for compliance checks, exceptions, profiles and frameworks.

mod report;
mod status;

use std::path::PathBuf;

use aesp_node_command::confirm::confirm;
use aesp_proto::v1;
use clap::Subcommand;

use super::{console::Format, context::Context, failure::Failure, file, when};

const EXCEPTION_COLUMNS: &[&str] = &["check", "owner_id", "until_ms", "reason"];

#[derive(Subcommand, Debug)]
pub(crate) enum Compliance {
    /// Evaluate the checks now, and show what fails and how to mend it.
    #[command(visible_alias = "show")]
    Status(status::Status),
    /// Evaluate the checks, and record the results in the audit log even if they are the same as before.
    Check(status::Status),
    /// Report how a framework's controls operated over a period.
    Report(report::Report),
    /// Verify an evidence bundle, offline.
    Verify(report::Verify),
    /// Manage profiles, which apply and protect the settings that a framework requires.
    #[command(subcommand)]
    Profile(Profile),
    /// Accept a failing check for a time.
    #[command(subcommand)]
    Exception(Exception),
    /// Make the limit of a check stricter than its default.
    Limit {
        /// The check's id, from aesp compliance status --all.
        check: String,
        /// A number, or a duration such as 90d. Without it, the default applies again.
        limit: Option<String>,
    },
    /// List frameworks, and add your own.
    #[command(subcommand)]
    Framework(Framework),
}

#[derive(Subcommand, Debug)]
pub(crate) enum Profile {
    /// Show and apply the settings of a profile. Afterwards, weakening them needs an approval.
    #[command(visible_alias = "set")]
    Apply {
        /// soc2, gdpr, hipaa, pci or fedramp.
        name: String,
        /// Only show the changes.
        #[arg(long)]
        dry_run: bool,
    },
    /// Stop protecting a profile's settings, and leave them as they are. This needs an approval.
    #[command(visible_alias = "delete")]
    Remove {
        /// The name of an applied profile.
        name: String,
    },
}

#[derive(Subcommand, Debug)]
pub(crate) enum Exception {
    /// Add or replace the exception of a check.
    #[command(visible_alias = "set")]
    Add {
        /// The check's id, from aesp compliance status --all.
        check: String,
        /// The principal who is responsible for the exception.
        #[arg(long)]
        owner: String,
        /// Why the check may fail. Reports show it.
        #[arg(long)]
        reason: String,
        /// When it ends: a time, or a duration from now such as 90d. At most a year.
        #[arg(long, visible_alias = "for", value_name = "TIME", value_parser = when::future)]
        until: i64,
    },
    /// List the exceptions.
    List,
    /// End an exception early.
    #[command(visible_alias = "delete")]
    End {
        /// The check's id.
        check: String,
    },
}

#[derive(Subcommand, Debug)]
pub(crate) enum Framework {
    /// List the frameworks.
    List,
    /// Add or replace a framework. Those of the platform are available to every tenant.
    #[command(visible_alias = "set")]
    Add {
        /// The framework's TOML file.
        file: PathBuf,
    },
    /// Remove a framework that was added.
    #[command(visible_alias = "delete")]
    Remove {
        /// The framework's id.
        id: String,
    },
}

impl Compliance {
    /// `yes` skips the question before a profile is applied.
    pub(crate) async fn run(self, ctx: &Context, yes: bool) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let client = || ctx.client().map(|client| client.compliance());
        let settings = match self {
            Self::Status(status) => return status.run(ctx, false).await,
            Self::Check(status) => return status.run(ctx, true).await,
            Self::Report(report) => return Box::pin(report.run(ctx)).await,
            Self::Verify(verify) => return verify.run(ctx),
            Self::Framework(framework) => return framework.run(ctx).await,
            Self::Profile(Profile::Apply { name, dry_run }) => {
                return Box::pin(apply(ctx, name, dry_run, yes)).await;
            }
            Self::Profile(Profile::Remove { name }) => {
                client()?
                    .remove_compliance_profile(v1::RemoveComplianceProfileRequest { tenant_id, name })
                    .await?
            }
            Self::Exception(Exception::Add { check, owner, reason, until }) => {
                let request =
                    v1::AddComplianceExceptionRequest { tenant_id, check, owner, reason, until_ms: until };
                client()?.add_compliance_exception(request).await?
            }
            Self::Exception(Exception::List) => return Box::pin(list_exceptions(ctx)).await,
            Self::Exception(Exception::End { check }) => {
                client()?
                    .end_compliance_exception(v1::EndComplianceExceptionRequest { tenant_id, check })
                    .await?
            }
            Self::Limit { check, limit } => {
                let request =
                    v1::SetComplianceLimitRequest { tenant_id, check, limit: limit.unwrap_or_default() };
                client()?.set_compliance_limit(request).await?
            }
        };
        ctx.show("ComplianceSettings", settings)
    }
}

async fn list_exceptions(ctx: &Context) -> Result<(), Failure> {
    let request = v1::GetComplianceStatusRequest { tenant_id: ctx.tenant(), framework: String::new() };
    let status = ctx.client()?.compliance().get_compliance_status(request).await?;
    let settings = status.map(|status| status.settings.unwrap_or_default());
    ctx.show_list("ComplianceSettings", settings, "exceptions", EXCEPTION_COLUMNS)
}

async fn apply(ctx: &Context, name: String, dry_run: bool, yes: bool) -> Result<(), Failure> {
    let mut client = ctx.client()?.compliance();
    let console = ctx.console;
    let request =
        |dry_run| v1::ApplyComplianceProfileRequest { tenant_id: ctx.tenant(), name: name.clone(), dry_run };
    if console.format == Format::Json {
        return ctx.show("CompliancePlan", client.apply_compliance_profile(request(dry_run)).await?);
    }
    let plan = client.apply_compliance_profile(request(true)).await?.into_inner();
    console.list("CompliancePlan", &plan, "changes", &["setting", "from", "to"])?;
    for left in &plan.left {
        console.line(&format!("Not set: {left}"))?;
    }
    if dry_run {
        return Ok(());
    }
    if !yes {
        confirm("makes these changes, and weakening them then needs a second person's approval")?;
    }
    let applied = client.apply_compliance_profile(request(false)).await?.into_inner();
    status::show_checks(console, &Vec::from_iter(&applied.unmet))?;
    console.line(&format!("Applied. See what remains: aesp compliance status --framework {}", plan.framework))
}

impl Framework {
    async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut client = ctx.client()?.compliance();
        match self {
            Self::List => {
                let answer = client
                    .list_compliance_frameworks(v1::ListComplianceFrameworksRequest {
                        tenant_id,
                        own_files: false,
                    })
                    .await?;
                ctx.show_list(
                    "ListComplianceFrameworksResponse",
                    answer,
                    "frameworks",
                    &["id", "name", "controls", "origin"],
                )
            }
            Self::Add { file } => {
                let request = v1::PutComplianceFrameworkRequest { tenant_id, toml: file::text(&file)? };
                let added = client.put_compliance_framework(request).await;
                ctx.show("ComplianceFramework", added.map_err(|status| Failure::of_upload(status, &file))?)
            }
            Self::Remove { id: framework } => {
                let request = v1::DeleteComplianceFrameworkRequest { tenant_id, framework };
                ctx.show("ComplianceFramework", client.delete_compliance_framework(request).await?)
            }
        }
    }
}
