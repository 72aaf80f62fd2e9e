use aesp_proto::v1;
use clap::Subcommand;

use super::{context::Context, failure::Failure, page::Page};

const COLUMNS: &[&str] = &["name", "kind", "target", "lag_ms", "trouble"];
const DEAD_COLUMNS: &[&str] = &["event_id", "at_ms", "reason"];

/// Where audit events are sent as they happen.
#[derive(Subcommand, Debug)]
pub(crate) enum AuditSink {
    /// List sinks with their lag and errors.
    List,
    /// Show a sink and its status on each node.
    #[command(visible_alias = "show")]
    Status {
        /// The sink's name, from aesp audit sink list.
        name: String,
    },
    /// Send a test event, and show the sink's response.
    Test {
        /// The sink's name, from aesp audit sink list.
        name: String,
    },
    /// List the events that the sink rejected permanently.
    DeadLetters {
        /// The sink's name, from aesp audit sink list.
        name: String,
        #[command(flatten)]
        page: Page,
    },
    /// Resend dead letters. Those that the sink accepts are removed from the list.
    Retry {
        /// The sink's name, from aesp audit sink list.
        name: String,
    },
}

impl AuditSink {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut sinks = ctx.client()?.audit_sinks();
        match self {
            Self::List => {
                let answer = sinks.list_audit_sinks(v1::ListAuditSinksRequest {}).await?;
                ctx.show_list("ListAuditSinksResponse", answer, "sinks", COLUMNS)
            }
            Self::Status { name } => {
                ctx.show("AuditSink", sinks.get_audit_sink(v1::GetAuditSinkRequest { name }).await?)
            }
            Self::Test { name } => {
                let answer = sinks.test_audit_sink(v1::TestAuditSinkRequest { name: name.clone() }).await?;
                let delivery = answer.get_ref().clone();
                ctx.show("TestAuditSinkResponse", answer)?;
                if delivery.taken {
                    return Ok(());
                }
                let message =
                    format!("{name} did not accept the event: {}: {}", delivery.cause, delivery.trouble);
                Err(Failure::local(message, "docs/operations/audit-sinks.md says what to do for each cause"))
            }
            Self::DeadLetters { name, page } => {
                let tenant_id = ctx.tenant();
                let request = v1::ListAuditDeadLettersRequest { name, tenant_id, page: page.into() };
                let answer = sinks.list_audit_dead_letters(request).await?;
                ctx.show_list("ListAuditDeadLettersResponse", answer, "dead_letters", DEAD_COLUMNS)
            }
            Self::Retry { name } => {
                let request = v1::RetryAuditDeadLettersRequest { name, tenant_id: ctx.tenant() };
                ctx.show("RetryAuditDeadLettersResponse", sinks.retry_audit_dead_letters(request).await?)
            }
        }
    }
}
