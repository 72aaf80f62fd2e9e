use aesp_proto::v1;
use clap::Subcommand;

use super::{context::Context, failure::Failure, page::Page};

const COLUMNS: &[&str] =
    &["override_id", "status", "holder", "actions", "tools", "until_ms", "ticket", "reviewed_by"];

/// Exceptions for emergencies: one person, a few actions, minutes, all on record.
#[derive(Subcommand, Debug)]
pub(crate) enum Override {
    /// Start an emergency override. By default a second person must approve it first; then repeat the command.
    #[command(visible_alias = "create")]
    Begin {
        /// An action that you need, for example tool.invoke or policy.delete; may be repeated.
        #[arg(long = "action", required = true)]
        actions: Vec<String>,
        /// A tool to allow with tool.invoke; may be repeated.
        #[arg(long = "tool")]
        tools: Vec<String>,
        /// Why the override is needed.
        #[arg(long)]
        reason: String,
        /// The ticket that tracks the emergency.
        #[arg(long)]
        ticket: String,
        /// The duration in minutes, up to 60.
        #[arg(long, default_value_t = 15)]
        minutes: u32,
    },
    /// End an override now. Calls that only the override permitted are cancelled.
    End {
        /// The override id, from aesp override list.
        #[arg(value_name = "OVERRIDE")]
        id: String,
    },
    /// Complete the review of an override that has ended. Its holder can't review it.
    Review {
        /// The override id, from aesp override list.
        #[arg(value_name = "OVERRIDE")]
        id: String,
        /// The findings of the review.
        #[arg(long)]
        findings: String,
    },
    /// List overrides, newest first.
    List(Page),
}

impl Override {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut governance = ctx.client()?.governance();
        let answer = match self {
            Self::Begin { actions, tools, reason, ticket, minutes } => {
                let request = v1::BeginOverrideRequest { tenant_id, actions, tools, reason, ticket, minutes };
                governance.begin_override(request).await?
            }
            Self::End { id: override_id } => {
                governance.end_override(v1::EndOverrideRequest { tenant_id, override_id }).await?
            }
            Self::Review { id: override_id, findings } => {
                let request = v1::ReviewOverrideRequest { tenant_id, override_id, findings };
                governance.review_override(request).await?
            }
            Self::List(page) => {
                let request = v1::ListOverridesRequest { tenant_id, page: page.into() };
                let answer = governance.list_overrides(request).await?;
                return ctx.show_list("ListOverridesResponse", answer, "overrides", COLUMNS);
            }
        };
        ctx.show("EmergencyOverride", answer)
    }
}
