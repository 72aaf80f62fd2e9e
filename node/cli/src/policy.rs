mod canary;
mod explain;
mod lint;
mod simulate;

use std::path::PathBuf;

use aesp_node_as_code::policy::{
    active,
    files::{self, File, changes},
    find, propose,
};
use aesp_proto::v1;
use aesp_sdk::Client;
use clap::Subcommand;

use self::{canary::Canary, explain::Explain, lint::Lint, simulate::Simulate};
use super::{context::Context, failure::Failure, file, page::Page};

const COLUMNS: &[&str] = &["name", "active_version", "version", "guard_rail", "canary", "updated_at"];
const VERSIONS: &[&str] = &["version", "stage", "created_at_ms", "comment", "failed_tests"];

/// Policies as files for review: NAME.cedar (NAME.json for CEL and decision points), with its tests beside it in NAME.tests.toml.
#[derive(Subcommand, Debug)]
pub(crate) enum Policy {
    /// Create a policy from one file, and activate it immediately.
    Create {
        /// The new policy's name.
        name: String,
        /// Cedar source; `-` for standard input.
        #[arg(long, short)]
        file: PathBuf,
        /// What the policy is for.
        #[arg(long, default_value = "")]
        description: String,
    },
    /// Store each file as a new version of the policy with the same name. Unchanged policies are skipped.
    #[command(visible_alias = "set")]
    Apply {
        /// Policy files, or directories that contain them.
        #[arg(required = true)]
        paths: Vec<PathBuf>,
        /// A comment to store with the version.
        #[arg(long, default_value = "")]
        comment: String,
        /// Also activate the new versions.
        #[arg(long)]
        activate: bool,
        /// Apply to every tenant as a guard-rail; for platform operators only.
        #[arg(long)]
        guard_rail: bool,
    },
    /// Compare files with the active policies, and fail if they differ.
    Diff {
        /// Policy files, or directories that contain them.
        #[arg(required = true)]
        paths: Vec<PathBuf>,
    },
    /// Write the active policies to a directory.
    Export {
        /// The directory to write the policies to.
        folder: PathBuf,
    },
    /// List policies.
    List(Page),
    /// Show a policy.
    Show {
        /// The policy, by name or id.
        policy: String,
    },
    /// List the versions of a policy, newest first.
    Versions {
        /// The policy, by name or id.
        policy: String,
    },
    /// Show which recorded calls a policy would decide differently.
    Simulate(Simulate),
    /// Activate a version, fully or as a canary.
    Activate {
        /// The policy's name or id, or NAME@VERSION.
        policy: String,
        /// The version to activate [default: the latest].
        #[arg(value_name = "VERSION")]
        given: Option<String>,
        /// The same as VERSION.
        #[arg(long)]
        version: Option<String>,
        #[command(flatten)]
        canary: Canary,
        /// Proceed even if you would lose the permission to undo this.
        #[arg(long)]
        even_if_locked_out: bool,
    },
    /// End a canary, reactivate the previous version, or take the first version out of force.
    Rollback {
        /// The policy, by name or id.
        policy: String,
        /// Proceed even if you would lose the permission to activate policies.
        #[arg(long)]
        even_if_locked_out: bool,
    },
    /// Take a policy out of force and keep its versions. `activate` or `rollback` enables it again.
    Disable {
        /// The policy, by name or id.
        policy: String,
        /// Proceed even if you would lose the permission to activate policies.
        #[arg(long)]
        even_if_locked_out: bool,
    },
    /// Delete a policy and all its versions.
    Delete {
        /// The policy, by name or id.
        policy: String,
        /// Proceed even if you would lose the permission to activate policies.
        #[arg(long)]
        even_if_locked_out: bool,
    },
    /// Explain a recorded decision, or how a request would be decided now.
    Explain(Explain),
    /// Find ineffective or overly broad rules and, from recorded calls, policies that never affected a decision and unused permissions.
    Lint(Lint),
    /// Check Cedar source against the Host's schema; nothing is stored.
    Validate {
        /// Cedar source; `-` for standard input.
        #[arg(long, short)]
        file: PathBuf,
    },
    /// Check files and run their tests; nothing is stored.
    Test {
        /// Policy files, or directories that contain them.
        #[arg(required = true)]
        paths: Vec<PathBuf>,
    },
}

impl Policy {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let client = ctx.client()?;
        let mut policies = client.policies();
        match self {
            Self::Create { name, file, description } => {
                let text = file::text(&file)?;
                let request = v1::CreatePolicyRequest { tenant_id, name, description, text };
                let created = policies.create_policy(request).await;
                ctx.show("Policy", created.map_err(|status| Failure::of_upload(status, &file))?)
            }
            Self::Apply { paths, comment, activate, guard_rail } => {
                apply(ctx, &client, files::read(&paths)?, &comment, activate, guard_rail).await
            }
            Self::Diff { paths } => diff(ctx, &client, files::read(&paths)?).await,
            Self::Export { folder } => {
                active(&client, &tenant_id, |_| true).await?.iter().try_for_each(|file| file.write(&folder))
            }
            Self::List(page) => {
                let request = v1::ListPoliciesRequest { tenant_id, page: page.into() };
                let answer = policies.list_policies(request).await?;
                ctx.show_list("ListPoliciesResponse", answer, "policies", COLUMNS)
            }
            Self::Show { policy: policy_id } => {
                ctx.show("Policy", policies.get_policy(v1::GetPolicyRequest { tenant_id, policy_id }).await?)
            }
            Self::Versions { policy: policy_id } => {
                let request = v1::ListPolicyVersionsRequest { tenant_id, policy_id };
                let answer = policies.list_policy_versions(request).await?;
                ctx.show_list("ListPolicyVersionsResponse", answer, "versions", VERSIONS)
            }
            Self::Activate { policy, given, version, canary, even_if_locked_out } => {
                let (policy_id, version) = crate::named::split(&policy, [given, version])?;
                let canary = canary.resolve(ctx, &policy_id, &version).await?;
                let request = v1::ActivatePolicyRequest {
                    tenant_id,
                    policy_id,
                    version,
                    canary,
                    even_if_locked_out,
                    ..Default::default()
                };
                ctx.show("Policy", policies.activate_policy(request).await?)
            }
            Self::Simulate(simulate) => simulate.run(ctx).await,
            Self::Lint(lint) => lint.run(ctx).await,
            Self::Rollback { policy: policy_id, even_if_locked_out } => {
                let request = v1::RollbackPolicyRequest {
                    tenant_id,
                    policy_id,
                    expected_version: None,
                    even_if_locked_out,
                };
                ctx.show("Policy", policies.rollback_policy(request).await?)
            }
            Self::Disable { policy: policy_id, even_if_locked_out } => {
                let expected_version = None;
                let request =
                    v1::DisablePolicyRequest { tenant_id, policy_id, expected_version, even_if_locked_out };
                ctx.show("Policy", policies.disable_policy(request).await?)
            }
            Self::Delete { policy: policy_id, even_if_locked_out } => {
                let request = v1::DeletePolicyRequest { tenant_id, policy_id, even_if_locked_out };
                ctx.show("DeletePolicyResponse", policies.delete_policy(request).await?)
            }
            Self::Explain(explain) => explain.run(ctx).await,
            Self::Validate { file } => {
                let file =
                    File { name: file.display().to_string(), text: file::text(&file)?, tests: String::new() };
                check(ctx, &client, file).await
            }
            Self::Test { paths } => {
                for file in files::read(&paths)? {
                    check(ctx, &client, file).await?;
                }
                Ok(())
            }
        }
    }
}

/// Stores each file as a version of its policy, and activates that version if `activate` is set.
async fn apply(
    ctx: &Context,
    client: &Client,
    files: Vec<File>,
    comment: &str,
    activate: bool,
    guard_rail: bool,
) -> Result<(), Failure> {
    let tenant_id = ctx.tenant();
    for file in files {
        let (name, _) = file.contents().swap_remove(0);
        let proposed = propose(client, &tenant_id, file, comment, guard_rail).await;
        let (version, activation) = proposed.map_err(|failure| failure.about(name))?;
        ctx.show("PolicyVersion", version)?;
        if activate && let Some(request) = activation {
            ctx.show("Policy", client.policies().activate_policy(request).await?)?;
        }
    }
    Ok(())
}

async fn diff(ctx: &Context, client: &Client, files: Vec<File>) -> Result<(), Failure> {
    let tenant_id = ctx.tenant();
    let mut differ = 0;
    for file in files {
        let known = find(client, &tenant_id, &file.name).await?.unwrap_or_default();
        let changes = changes(&file.name, &known.text, &file.text);
        if !changes.is_empty() {
            differ += 1;
            ctx.console.value(&changes.into())?;
        }
    }
    if differ == 0 {
        return ctx.console.value(&"the policies in force are what the files say".into());
    }
    Err(Failure::local(
        format!("{differ} policies in force are not what the files say"),
        "aesp policy apply --activate puts the files in force, or names the stages that the tenant requires first; aesp policy export saves the active ones",
    ))
}

async fn check(ctx: &Context, client: &Client, file: File) -> Result<(), Failure> {
    let request = v1::ValidatePolicyRequest { tenant_id: ctx.tenant(), text: file.text, tests: file.tests };
    let answer = client.policies().validate_policy(request).await;
    let answer = answer.map_err(|status| Failure::of_upload(status, file.name.as_ref()))?;
    let right = answer.get_ref().valid && answer.get_ref().failed_tests.is_empty();
    ctx.show("ValidatePolicyResponse", answer)?;
    if right {
        return Ok(());
    }
    Err(Failure::local(format!("{} failed its checks", file.name), "correct what is listed"))
}
