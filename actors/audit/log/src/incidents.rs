//! What alert rules and incidents say to each other through the log.
//!
//! The event that closes an incident names its subject. Alert rules end that subject's alerts at this place in the log, so the next
//! finding fires a new alert, which opens a new incident.

use std::collections::BTreeMap;

/// The label of the rules whose alerts always belong to an incident.
pub const THREAT_LABEL: &str = "threat";
/// The field of the event that closes an incident, with its [`subject`].
pub const CLOSED_SUBJECT: &str = "closed_subject";
/// The field of that event with the rules of the incident's alerts, separated by spaces.
pub const ALERT_RULES: &str = "alert_rules";

/// Returns what the incident of an alert with these labels is about: `principal:ID`, `runtime:IDENTITY`, `address:IP` or `rule:NAME`.
#[must_use]
pub fn subject(labels: &BTreeMap<String, String>) -> String {
    let kinds =
        [("principal", "principal"), ("runtime", "runtime"), ("address", "source_ip"), ("rule", "alertname")];
    let named = kinds.into_iter().find_map(|(kind, label)| {
        let value = labels.get(label).filter(|value| !value.is_empty())?;
        Some(format!("{kind}:{value}"))
    });
    named.unwrap_or_default()
}
