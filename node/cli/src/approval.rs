use std::path::PathBuf;

use aesp_alerts::Wait;
use aesp_node_as_code::workflow;
use aesp_proto::{Clock, SystemClock, v1};
use clap::Subcommand;

use super::{console::Format, context::Context, failure::Failure, file, named::Named, page::Page};

const COLUMNS: &[&str] =
    &["approval_id", "status", "artifact_type", "artifact_id", "requester", "workflow", "expires_at_ms"];
const WORKFLOWS: &[&str] = &["name", "version", "everywhere", "artifact_types", "when", "stages"];

/// Requests that somebody must agree to, and who must.
#[derive(Subcommand, Debug)]
pub(crate) enum Approval {
    /// List requests that are pending, or approved but not yet used.
    List(Page),
    /// Show a request and what it asks to approve.
    Show {
        /// The request id, from aesp approval list.
        approval: String,
    },
    /// Approve a request.
    Approve {
        /// The request id, from aesp approval list.
        approval: String,
        /// A comment to record with the decision.
        #[arg(long, default_value = "")]
        comment: String,
        /// A condition of the approval, as free text for human readers; may be repeated.
        #[arg(long)]
        condition: Vec<String>,
    },
    /// Reject a request, or withdraw your own.
    Reject {
        /// The request id, from aesp approval list.
        approval: String,
        /// A comment to record with the decision.
        #[arg(long, default_value = "")]
        comment: String,
    },
    /// Request approval of a draft contract.
    #[command(visible_alias = "create")]
    Request {
        #[command(flatten)]
        contract: Named,
        /// Why the contract is needed.
        #[arg(long)]
        justification: String,
        /// Extra information as NAME=TEXT, for example ticket=OPS-7; may be repeated.
        #[arg(long, value_parser = pair)]
        metadata: Vec<(String, String)>,
        /// Who must agree too, in a further stage: role:ROLE or principal:ID; may be repeated.
        #[arg(long)]
        approver: Vec<String>,
    },
    /// List all requests, newest first.
    History {
        /// contract, role, policy, configuration, budget, workflow, call, override, access, server or toolset.
        #[arg(long = "type", default_value = "")]
        artifact_type: String,
        /// Only requests for this artifact, as shown in the list.
        #[arg(long, default_value = "")]
        artifact: String,
        #[command(flatten)]
        page: Page,
    },
    /// Delegate your approval decisions to another account.
    Delegate {
        /// Name or id of the account.
        #[arg(long = "to", value_name = "ACCOUNT", required_unless_present = "end")]
        delegate: Option<String>,
        /// How long the delegation lasts, such as 8h or 14d.
        #[arg(long = "for", default_value = "7d")]
        time: Wait,
        /// End the delegation.
        #[arg(long, conflicts_with = "delegate")]
        end: bool,
    },
    /// Manage approval workflows, which define what needs approval and from whom.
    #[command(subcommand)]
    Workflow(Workflow),
}

#[derive(Subcommand, Debug)]
pub(crate) enum Workflow {
    /// List the active workflows.
    List,
    /// Create or update a workflow from a file.
    #[command(visible_alias = "set")]
    Apply {
        /// TOML or JSON; `-` for standard input. See docs/guides/governance.md for an example.
        #[arg(long, short)]
        file: PathBuf,
    },
    /// Remove a workflow.
    Delete {
        /// The workflow's name.
        name: String,
    },
}

pub(super) fn pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("write NAME=TEXT, for example ticket=OPS-7")?;
    Ok((name.to_owned(), value.to_owned()))
}

/// Replaces the digest that names a call by its tool and its suspect target.
fn name_call(approval: &mut v1::Approval) {
    let Some(briefing) = &approval.briefing else { return };
    if approval.artifact_type != "call" || briefing.name.is_empty() {
        return;
    }
    approval.artifact_id = match &briefing.suspect_targets[..] {
        [] => briefing.name.clone(),
        [only] => format!("{} to {:?}", briefing.name, only.target),
        several => format!("{} to {} suspect targets", briefing.name, several.len()),
    };
}

impl Approval {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut governance = ctx.client()?.governance();
        let (approval_id, decision, comments, conditions) = match self {
            Self::List(page) => {
                let request = v1::ListPendingApprovalsRequest { tenant_id, page: page.into() };
                let answer = governance.list_pending_approvals(request).await?;
                let answer = answer.map(|mut list| {
                    if ctx.console.format == Format::Table {
                        list.approvals.iter_mut().for_each(name_call);
                    }
                    list
                });
                return ctx.show_list("ListPendingApprovalsResponse", answer, "approvals", COLUMNS);
            }
            Self::Show { approval: approval_id } => {
                let request = v1::GetApprovalRequest { tenant_id, approval_id };
                let answer = governance.get_approval(request).await?;
                warn_of_ended_session(ctx, answer.get_ref())?;
                return ctx.show("Approval", answer);
            }
            Self::Request { contract, justification, metadata, approver } => {
                let (name, version) = contract.required()?;
                let request = v1::RequestApprovalRequest {
                    tenant_id,
                    artifact_type: "contract".into(),
                    artifact_id: format!("{name}@{version}"),
                    justification,
                    metadata: metadata.into_iter().collect(),
                    required_approvers: approver,
                    ..Default::default()
                };
                return ctx.show("Approval", governance.request_approval(request).await?);
            }
            Self::History { artifact_type, artifact: artifact_id, page } => {
                let page = page.into();
                let request = v1::GetApprovalHistoryRequest {
                    tenant_id,
                    artifact_type: artifact_type.to_lowercase(),
                    artifact_id,
                    page,
                };
                let answer = governance.get_approval_history(request).await?;
                return ctx.show_list("GetApprovalHistoryResponse", answer, "approvals", COLUMNS);
            }
            Self::Delegate { delegate, time, .. } => {
                let until_ms = SystemClock.now().plus(time.0).0;
                let delegate_id = delegate.unwrap_or_default();
                let request = v1::DelegateApprovalsRequest { tenant_id, delegate_id, until_ms };
                return ctx.show("ApprovalDelegation", governance.delegate_approvals(request).await?);
            }
            Self::Workflow(workflow) => return workflow.run(ctx).await,
            Self::Approve { approval, comment, condition } => {
                (approval, v1::ApprovalDecision::Approve, comment, condition)
            }
            Self::Reject { approval, comment } => {
                (approval, v1::ApprovalDecision::Reject, comment, Vec::new())
            }
        };
        let decision = decision.into();
        let request =
            v1::AdjudicateApprovalRequest { tenant_id, approval_id, decision, comments, conditions };
        if request.decision() == v1::ApprovalDecision::Approve {
            let shown =
                v1::GetApprovalRequest { tenant_id: ctx.tenant(), approval_id: request.approval_id.clone() };
            // An approver who may not read the request can still decide on it.
            if let Ok(before) = governance.get_approval(shown).await {
                warn_of_ended_session(ctx, before.get_ref())?;
            }
        }
        ctx.show("Approval", governance.adjudicate_approval(request).await?)
    }
}

impl Workflow {
    async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let client = ctx.client()?;
        let mut governance = client.governance();
        match self {
            Self::List => {
                let request = v1::ListApprovalWorkflowsRequest { tenant_id };
                let answer = governance.list_approval_workflows(request).await?;
                ctx.show_list("ListApprovalWorkflowsResponse", answer, "workflows", WORKFLOWS)
            }
            Self::Apply { file } => {
                let mut workflow = file::parse(&file, workflow::read)?;
                if workflow.version == 0 {
                    let request = v1::ListApprovalWorkflowsRequest { tenant_id: tenant_id.clone() };
                    let held = governance.list_approval_workflows(request).await?.into_inner().workflows;
                    // The platform's own are not this tenant's to change.
                    let own = |held: &&v1::ApprovalWorkflow| {
                        held.name == workflow.name && (workflow.everywhere || !held.everywhere)
                    };
                    workflow.version = held.iter().find(own).map_or(0, |held| held.version);
                }
                let stored = workflow::store(&client, tenant_id, workflow).await;
                ctx.show("ApprovalWorkflow", stored.map_err(|failure| failure.about(file.display()))?)
            }
            Self::Delete { name } => {
                let request = v1::DeleteApprovalWorkflowRequest { tenant_id, name };
                let answer = governance.delete_approval_workflow(request).await?;
                ctx.show("DeleteApprovalWorkflowResponse", answer)
            }
        }
    }
}

fn warn_of_ended_session(ctx: &Context, approval: &v1::Approval) -> Result<(), Failure> {
    let mut restrictions = approval.briefing.iter().flat_map(|briefing| &briefing.restrictions);
    if !restrictions.any(|restriction| restriction.action == "end_session") {
        return Ok(());
    }
    ctx.console.note(
        "The session that made this call has ended, so an approval releases nothing: the next session is held again.\n\
         Have the agent wait for the decision. If the call was held for its target, you can list that in threat.known_destinations.",
    )
}
