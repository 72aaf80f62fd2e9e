//! Commands for risk scores and the actions that contain a threat.

use aesp_alerts::Wait;
use aesp_proto::v1;
use clap::Subcommand;

use super::{console::Format, context::Context, failure::Failure, render};

const TABLES: [(&str, &str, &[&str]); 4] = [
    ("Risky principals", "risks", &["name", "risk_score", "reasons"]),
    ("Actions in force", "actions", &["action_id", "action", "target", "until_ms", "by"]),
    ("Allowed targets", "allowed_targets", &["action_id", "target", "until_ms", "by"]),
    ("Feeds", "feeds", &["name", "indicators", "skipped", "ignored", "updated_at_ms", "failing"]),
];

#[derive(Subcommand, Debug)]
pub(crate) enum Threat {
    /// Show risky principals, the actions in force, allowed targets, and the intelligence feeds.
    #[command(visible_alias = "show")]
    Status,
    /// Take an action against a threat. It is in force on every node when the command returns.
    Contain {
        /// end-session, revoke-tokens, suspend, throttle, require-approval, quarantine-tool, quarantine-runtime, block-address, capture,
        /// legal-hold or webhook.
        action: String,
        /// A session, principal, tool, Runtime, address or network, or webhook receiver.
        target: String,
        /// How long it lasts, such as 30m or 7d [default: 1h].
        #[arg(long = "for", value_name = "TIME")]
        lasts: Option<Wait>,
        /// For the action throttle: how many calls a minute the target may still make.
        #[arg(long, default_value_t = 0)]
        calls_per_minute: u32,
        /// Add the action to this incident's timeline.
        #[arg(long, value_name = "ID")]
        incident: Option<String>,
        /// Check and record the action, but don't take it.
        #[arg(long)]
        dry_run: bool,
    },
    /// End an action, or a target that a person has allowed, before it expires.
    Undo {
        /// The action's id, from aesp threat status.
        action: String,
    },
}

impl Threat {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut threats = ctx.client()?.threats();
        match self {
            Self::Status => {
                let status =
                    threats.get_threat_status(v1::GetThreatStatusRequest { tenant_id }).await?.into_inner();
                let shown = ctx.with_names(render::to_json("ThreatStatus", &status)?);
                if ctx.console.format == Format::Json {
                    return ctx.console.value(&shown);
                }
                ctx.console.line(&format!("threat.provenance is {}", status.provenance))?;
                for (title, items, columns) in TABLES {
                    match shown[items].as_array().filter(|rows| !rows.is_empty()) {
                        Some(rows) => ctx
                            .console
                            .line(&format!("\n{title}"))
                            .and_then(|()| ctx.console.table(rows, columns))?,
                        None => ctx.console.line(&format!("{title}: none"))?,
                    }
                }
                for feed in status.feeds.iter().filter(|feed| !feed.cause.is_empty()) {
                    let state = if feed.failing { "is failing" } else { "is partly used" };
                    ctx.console.line(&format!("The feed {} {state}: {}", feed.name, feed.cause))?;
                }
                Ok(())
            }
            Self::Contain { action, target, lasts, calls_per_minute, incident, dry_run } => {
                let duration_seconds =
                    lasts.map_or(0, |lasts| u32::try_from(lasts.0.as_secs().max(1)).unwrap_or(u32::MAX));
                let incident_id = incident.unwrap_or_default();
                let request = v1::ContainRequest {
                    tenant_id,
                    action,
                    target,
                    duration_seconds,
                    incident_id,
                    calls_per_minute,
                    dry_run,
                };
                ctx.show("ResponseAction", threats.contain(request).await?)
            }
            Self::Undo { action: action_id } => ctx.show(
                "ResponseAction",
                threats.undo_action(v1::UndoActionRequest { tenant_id, action_id }).await?,
            ),
        }
    }
}
