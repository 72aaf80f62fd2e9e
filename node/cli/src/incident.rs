//! Commands for incidents.

use std::{fs, os::unix::fs::DirBuilderExt, path::PathBuf};

use aesp_alerts::Wait;
use aesp_proto::v1;
use clap::Subcommand;
use serde_json::json;

use super::{audit::with_proofs, console::Format, context::Context, failure::Failure, page::Page, render};

const INCIDENTS: &[&str] =
    &["incident_id", "severity", "state", "opened_at_ms", "alerts", "subject", "title"];
const TIMELINE: &[&str] = &["at_ms", "kind", "text", "by"];

#[derive(Subcommand, Debug)]
pub(crate) enum Incident {
    /// List incidents, newest first.
    List {
        /// Include closed incidents.
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        page: Page,
    },
    /// Show an incident with its timeline.
    Show {
        /// The incident's id, from aesp incident list.
        incident: String,
    },
    /// Set an incident's owner or state, or add a note.
    #[command(visible_alias = "set")]
    Update {
        /// The incident's id, from aesp incident list.
        incident: String,
        /// A principal's name or id.
        #[arg(long)]
        owner: Option<String>,
        /// The incident's new state.
        #[arg(long, value_parser = ["open", "investigating", "closed"], ignore_case = true)]
        state: Option<String>,
        /// A note to add to the incident.
        #[arg(long)]
        note: Option<String>,
    },
    /// Write an incident, and all audit events of its time with their proofs, to a new folder. aesp audit verify checks them offline.
    Export {
        /// The incident's id, from aesp incident list.
        incident: String,
        /// The folder to create.
        #[arg(long, value_name = "FOLDER")]
        to: PathBuf,
        /// How long before the first alert the events begin.
        #[arg(long, default_value = "1h", value_name = "TIME")]
        before: Wait,
    },
}

impl Incident {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut threats = ctx.client()?.threats();
        match self {
            Self::List { all, page } => {
                let request = v1::ListIncidentsRequest { tenant_id, include_closed: all, page: page.into() };
                ctx.show_list(
                    "ListIncidentsResponse",
                    threats.list_incidents(request).await?,
                    "incidents",
                    INCIDENTS,
                )
            }
            Self::Show { incident: incident_id } => show(
                ctx,
                threats.get_incident(v1::GetIncidentRequest { tenant_id, incident_id }).await?.get_ref(),
            ),
            Self::Update { incident: incident_id, owner, state, note } => {
                let [owner, state, note] = [owner, state, note].map(Option::unwrap_or_default);
                let request = v1::UpdateIncidentRequest { tenant_id, incident_id, owner, state, note };
                show(ctx, threats.update_incident(request).await?.get_ref())
            }
            Self::Export { incident: incident_id, to, before } => {
                let request = v1::GetIncidentRequest { tenant_id: tenant_id.clone(), incident_id };
                let incident = threats.get_incident(request).await?.into_inner();
                fs::DirBuilder::new().mode(0o700).create(&to).map_err(|error| {
                    Failure::usage(
                        format!("can't create {}: {error}", to.display()),
                        "name a new folder in one that exists",
                    )
                })?;
                let request = v1::ExportAuditLogsRequest {
                    tenant_id,
                    format: v1::AuditFormat::JsonLines.into(),
                    start_ms: incident
                        .opened_at_ms
                        .saturating_sub(before.0.as_millis().try_into().unwrap_or(i64::MAX))
                        .max(1),
                    // An entry's event is stamped when it commits, a moment later.
                    end_ms: incident.updated_at_ms + 10_000,
                    ..Default::default()
                };
                let events = to.join("events.jsonl");
                fs::write(
                    to.join("incident.json"),
                    format!("{:#}\n", render::to_json("Incident", &incident)?),
                )?;
                let bytes = with_proofs(ctx, request, &events, 0).await?;
                ctx.console.value(&json!({ "folder": to, "bytes": bytes }))?;
                ctx.console
                    .note(&format!("Check it offline: aesp audit verify {} --log-key KEY", events.display()))
            }
        }
    }
}

fn show(ctx: &Context, incident: &v1::Incident) -> Result<(), Failure> {
    let mut shown = render::to_json("Incident", incident)?;
    if ctx.console.format == Format::Json {
        return ctx.console.value(&shown);
    }
    let timeline = shown.as_object_mut().and_then(|fields| fields.remove("timeline")).unwrap_or_default();
    ctx.console.value(&shown)?;
    ctx.console.line("")?;
    ctx.console.table(timeline.as_array().map_or(&[], Vec::as_slice), TIMELINE)
}
