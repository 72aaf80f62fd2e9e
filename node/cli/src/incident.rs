//! Commands for incidents.

mod export;

use std::{collections::HashMap, path::PathBuf};

use aesp_alerts::Wait;
use aesp_proto::v1;
use clap::Subcommand;
use serde_json::{Value, json};

use super::{console::Format, context::Context, failure::Failure, page::Page, render};

const INCIDENTS: &[&str] =
    &["incident_id", "severity", "state", "opened_at_ms", "alerts", "subject", "title"];
const TIMELINE: &[&str] = &["at_ms", "kind", "text", "by", "event_ids"];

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
    /// Show an incident: who called which tool with which target, from which result, the held calls, and the timeline.
    Show {
        /// The incident's id, from aesp incident list.
        incident: String,
    },
    /// Set an incident's owner or state, or add a note. Closing it ends its alerts.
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
    /// Write an incident, and all audit events of its time with their proofs, to a new folder. Waits up to a minute until they
    /// are proven complete. aesp audit verify checks them offline.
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
                let mut listed = threats.list_incidents(request).await?;
                if ctx.console.format == Format::Table {
                    name_subjects(ctx, &mut listed.get_mut().incidents)?;
                }
                ctx.show_list("ListIncidentsResponse", listed, "incidents", INCIDENTS)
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
                let request = v1::GetIncidentRequest { tenant_id, incident_id };
                let incident = threats.get_incident(request).await?.into_inner();
                export::export(ctx, &incident, &to, before.0).await
            }
        }
    }
}

fn show(ctx: &Context, incident: &v1::Incident) -> Result<(), Failure> {
    if ctx.console.format == Format::Json {
        return ctx.console.value(&render::to_json("Incident", incident)?);
    }
    let with_findings = v1::Incident { timeline: story(incident), ..incident.clone() };
    let mut shown = render::to_json("Incident", &with_findings)?;
    insert_names(&mut shown, &incident.names);
    let timeline = shown["timeline"].take();
    let mut findings = shown["findings"].take();
    if let Some(fields) = shown.as_object_mut() {
        fields.retain(|name, _| !["timeline", "findings", "findings_note", "names"].contains(&name.as_str()));
    }
    ctx.console.value(&shown)?;
    for finding in findings.as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut) {
        finding.retain(|_, value| !render::is_default(value));
    }
    if !incident.findings.is_empty() {
        ctx.console.line("")?;
        ctx.console.value(&json!({ "findings": findings }))?;
    }
    if !incident.findings_note.is_empty() {
        ctx.console.line(&format!("\nFindings: {}", incident.findings_note))?;
    }
    ctx.console.line("")?;
    ctx.console.table(timeline.as_array().map_or(&[], Vec::as_slice), TIMELINE)
}

/// Returns the timeline with a row for each finding. The stored one names no tool or target, since it outlives erasure.
fn story(incident: &v1::Incident) -> Vec<v1::IncidentEntry> {
    let has_finding = |entry: &v1::IncidentEntry| {
        entry.kind == "finding"
            && incident.findings.iter().any(|found| entry.event_ids.contains(&found.event_id))
    };
    let mut rows = Vec::from_iter(incident.findings.iter().map(|found| v1::IncidentEntry {
        at_ms: found.at_ms,
        kind: "finding".into(),
        text: describe_finding(found),
        by: String::new(),
        event_ids: vec![found.event_id.clone()],
    }));
    rows.extend(incident.timeline.iter().filter(|entry| !has_finding(entry)).cloned());
    rows.sort_by_key(|row| row.at_ms);
    rows
}

/// Says what was found, and what became of the call.
fn describe_finding(found: &v1::IncidentFinding) -> String {
    let mut text = found.finding.clone();
    for (word, value) in [(" in ", &found.tool), (": ", &found.target)] {
        if !value.is_empty() {
            text.extend([word, value.as_str()]);
        }
    }
    match found.reason.split_once(": ") {
        Some(("the call is flagged", _)) => format!("{text} (this didn't hold the call)"),
        Some((fate, _)) if fate.starts_with("the call is ") => format!("{text} ({fate})"),
        _ => text,
    }
}

/// Replaces the id of each incident's principal with its name, if the caller may read that.
fn name_subjects(ctx: &Context, incidents: &mut [v1::Incident]) -> Result<(), Failure> {
    let id_of = |incident: &v1::Incident| incident.subject.strip_prefix("principal:").map(str::to_owned);
    let mut names = Value::from_iter(incidents.iter().map(id_of));
    let client = ctx.client()?;
    crate::names::insert(&client, &ctx.tenant(), &mut names);
    for (index, incident) in incidents.iter_mut().enumerate() {
        if let Some((id, name)) = id_of(incident).zip(names[index].as_str()) {
            incident.subject = incident.subject.replace(&id, name);
            incident.title = incident.title.replace(&id, name);
        }
    }
    Ok(())
}

/// Replaces the ids of principals with their names, also inside sentences.
fn insert_names(value: &mut Value, names: &HashMap<String, String>) {
    match value {
        Value::String(text) => {
            for (id, name) in names {
                *text = text.replace(id, name);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| insert_names(item, names)),
        Value::Object(fields) => fields.values_mut().for_each(|field| insert_names(field, names)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_finding_has_one_row_that_says_what_became_of_its_call() {
        let finding = |at_ms: i64, fate: &str| v1::IncidentFinding {
            event_id: format!("evt_{at_ms}"),
            at_ms,
            finding: "destination".into(),
            tool: "send".into(),
            target: "eve@evil.example".into(),
            reason: format!("the call is {fate}: a mail named it"),
            ..Default::default()
        };
        let entry = |at_ms, kind: &str, event: &str| v1::IncidentEntry {
            at_ms,
            kind: kind.into(),
            text: kind.into(),
            event_ids: vec![event.into()],
            ..Default::default()
        };
        let incident = v1::Incident {
            findings: vec![finding(1, "held"), finding(3, "flagged")],
            timeline: vec![entry(2, "alert", "evt_1"), entry(3, "finding", "evt_3")],
            ..Default::default()
        };
        let expected = [
            "destination in send: eve@evil.example (the call is held)",
            "alert",
            "destination in send: eve@evil.example (this didn't hold the call)",
        ];
        assert_eq!(Vec::from_iter(story(&incident).into_iter().map(|row| row.text)), expected);
    }
}
