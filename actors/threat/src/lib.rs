//! Detects hijacked and misused agents, and contains them. See docs/guides/threats.md.
//!
//! Before a call is dispatched, `provenance` asks where its destinations came from, and `aesp-intel` whether they are known to be bad.
//! Behind the log, `behaviour` compares each principal with its baseline. Each finding is an audit event, which alert rules correlate.
//! `responder` follows the log too: it turns findings into risk scores and alerts into incidents, and runs playbooks. What decides is pure.
//!
//! `seen` is what a principal's calls have shown it lately, and `memory` shares that between nodes.

mod allowance;
pub mod behaviour;
mod erasure;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod incident;
mod measure;
pub mod memory;
mod playbook;
mod provenance;
mod responder;
mod seen;
mod settings;

pub use allowance::{Allowance, allow, allowances, allowances_of, end_allowance};
pub use erasure::forget;
pub use incident::{Findings, Incident, IncidentUpdate, incidents, update_incident};
pub use measure::{Action, Attempt, Measure, Snapshot};
pub(crate) use playbook::Playbook;
pub use playbook::{PlaybookNames, RuleAlerts};
pub use provenance::{
    Arguments, CallKey, Flag, Output, Sensitive, Tool, check, cut_leaking_links, observe, takes_files,
};
pub use responder::{Host, Order, Responder};
pub use seen::{Holds, Observation, Seen, Source, Standing, State};
pub use settings::{BEHAVIOUR, KNOWN_DESTINATIONS, Mode, PLAYBOOKS, PROVENANCE, Settings};

/// The field of a finding's audit event that says why it doesn't name its destination.
pub const DESTINATION_WITHHELD: &str = "destination_withheld";
