//! A report as JSON, CSV and HTML.

use aesp_audit_formats::csv::line;
use aesp_proto::{Error, Timestamp, descriptors, v1};
use askama::Template;
use prost::Message;
use prost_reflect::{DynamicMessage, SerializeOptions};
use serde_json::Value;

use crate::{check::EXCEPTED, finding::is_worse};

/// How many stretches of a check the table and CSV show besides its last.
const EARLIER_STRETCHES: usize = 10;
const STATUSES: [&str; 7] =
    ["pass", "fail", "gap", "excepted", "not_applicable", "by_design", "not_assessed"];

/// Returns a message of `aesp.v1` as the command line prints it.
pub(crate) fn json(name: &str, message: &impl Message) -> Result<Value, Error> {
    let descriptor =
        descriptors().get_message_by_name(&format!("aesp.v1.{name}")).ok_or_else(|| Error::internal(name))?;
    let dynamic =
        DynamicMessage::decode(descriptor, message.encode_to_vec().as_slice()).map_err(Error::internal)?;
    let options = SerializeOptions::new()
        .skip_default_fields(false)
        .stringify_64_bit_integers(false)
        .use_proto_field_name(true);
    dynamic.serialize_with_options(serde_json::value::Serializer, &options).map_err(Error::internal)
}

pub(crate) fn time(ms: i64) -> String {
    Timestamp(ms).rfc3339().unwrap_or_default()
}

/// Describes the other stretches in which a check that didn't pass had its status. Its own evidence is of the last.
#[must_use]
pub fn other_stretches(check: &v1::ComplianceHistory) -> Vec<String> {
    if is_worse(EXCEPTED, &check.status) {
        return Vec::new();
    }
    let mut stretches = Vec::from_iter(check.periods.iter().filter(|period| period.status == check.status));
    // With further periods, the last may be among those.
    if check.further_periods == 0 {
        stretches.pop();
    }
    let mut lines = Vec::new();
    for stretch in stretches.iter().take(EARLIER_STRETCHES) {
        let start = time(stretch.start_ms);
        let end = time(stretch.end_ms);
        lines.push(format!("{} from {start} to {end}: {}", stretch.status, stretch.evidence.join("; ")));
    }
    if stretches.len() > EARLIER_STRETCHES {
        lines.push(format!("and {} more, which JSON and HTML list", stretches.len() - EARLIER_STRETCHES));
    }
    if check.further_periods > 0 {
        lines.push(format!("{} later stretches of any status aren't listed", check.further_periods));
    }
    lines
}

fn evidence(check: &v1::ComplianceHistory) -> String {
    let limit = if check.limit.is_empty() { String::new() } else { format!(" (limit {})", check.limit) };
    let mut lines = check.evidence.clone();
    lines.extend(other_stretches(check).iter().map(|line| format!("also: {line}")));
    format!("{}{limit}: {}", check.id, lines.join("; "))
}

pub(crate) fn csv(report: &v1::ComplianceReport) -> String {
    let mut out = Vec::new();
    let since = time(report.start_ms);
    let until = time(report.end_ms);
    line(
        &mut out,
        [
            "id",
            "title",
            "responsibility",
            "status",
            "checks",
            "note",
            "framework",
            "since",
            "until",
            "evidence",
        ]
        .into_iter(),
    );
    for control in &report.controls {
        let used = Vec::from_iter(report.checks.iter().filter(|check| control.checks.contains(&check.id)));
        let checks =
            Vec::from_iter(used.iter().map(|check| format!("{}: {}", check.id, check.status))).join("; ");
        let evidence = Vec::from_iter(used.into_iter().map(evidence)).join(" | ");
        let cells =
            [&control.id, &control.title, &control.responsibility, &control.status, &checks, &control.note];
        line(
            &mut out,
            cells.into_iter().chain([&report.framework, &since, &until, &evidence]).map(String::as_str),
        );
    }
    String::from_utf8_lossy(&out).into_owned()
}

#[derive(Template)]
#[template(path = "report.html")]
struct Page<'a> {
    report: &'a v1::ComplianceReport,
    name_of: &'a dyn Fn(&str) -> String,
}

impl Page<'_> {
    fn counts(&self) -> Vec<(&'static str, usize)> {
        let count = |status| self.report.controls.iter().filter(|control| control.status == status).count();
        STATUSES.into_iter().map(|status| (status, count(status))).filter(|(_, count)| *count > 0).collect()
    }

    fn controls(&self, of_operator: bool) -> Vec<&v1::ComplianceControl> {
        self.report
            .controls
            .iter()
            .filter(|control| (control.responsibility == "operator") == of_operator)
            .collect()
    }

    fn status_of(&self, check: &str) -> &str {
        self.report.checks.iter().find(|one| one.id == check).map_or("", |one| &one.status)
    }

    fn name(&self, id: &str) -> String {
        (self.name_of)(id)
    }

    fn blind_spot(&self, check: &str) -> String {
        crate::check::blind_spot(check).unwrap_or_default()
    }

    fn time(&self, ms: impl std::borrow::Borrow<i64>) -> String {
        time(*ms.borrow()).chars().take(19).collect::<String>().replace('T', " ")
    }
}

/// `name_of` returns what the page shows for a principal's id.
pub(crate) fn html(report: &v1::ComplianceReport, name_of: &dyn Fn(&str) -> String) -> Result<String, Error> {
    Page { report, name_of }.render().map_err(Error::internal)
}
