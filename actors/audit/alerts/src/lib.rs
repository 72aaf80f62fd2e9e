//! Evaluates alert rules over the audit logs and delivers the alerts. See docs/guides/alerts.md.
//!
//! A rule fires on a count, rate or ratio of events, on their absence, on a value never seen before, on many distinct values, or on a
//! sequence of events. A tenant has the built-in rules and a versioned document of its own, which [`sigma::import`] can write from Sigma
//! rules. The tenant's owner node evaluates them as the log grows ([`aesp_follow::Follower`]) and as time passes.
//! Rules never see the audit events that the alerting jobs record, except the one that says that a receiver fails (`monitor`).
//!
//! The owner node loads the tenant's alert state (counts, firing alerts, what each receiver was sent) and caches it while its fence holds.
//! Each step commits the changed rows and their audit events in one fenced transaction, so a new owner neither loses nor duplicates an
//! alert. That transaction also checks a counter that changes to rules, silences and acknowledgements increment; if the counter has moved,
//! the node reloads the state. Each node runs one task per receiver for the tenants that it owns. Delivery is at least once, and a resent
//! notification keeps its deduplication key.
//!
//! All decision logic is pure: `window`, `distinct`, `sequence`, `group`, `tracker` (one rule), `tenant_alerts` (one tenant), `note` (one
//! receiver and group) and `silence`. Property tests compare it with models.

mod alert;
mod alerts;
mod config;
mod dispatcher;
mod distinct;
mod document;
mod error;
mod field;
mod group;
mod matching;
mod metrics;
mod monitor;
mod note;
mod operate;
mod owned;
mod rows;
mod rule;
mod rules;
#[cfg(test)]
mod sample;
mod sequence;
pub mod sigma;
mod silence;
mod store;
mod table;
mod template;
mod tenant_alerts;
mod tracker;
mod transport;
mod trim;
mod wait;
mod window;

pub use aesp_audit_formats::Severity;
pub use alert::{Acknowledged, Alert};
pub use alerts::{Alerts, Wiring};
pub use config::{Config, Kind as ReceiverKind, Receiver};
pub use document::{Became, Document, Escalation, Kind, RuleForm, Step};
pub use error::Error;
pub use matching::Match;
pub use metrics::Metrics;
pub use note::{GroupBy, Update};
pub use operate::{
    Acknowledgement, Applied, Authorship, DryRun, ListedAlert, PendingAlert, ReceiverTest, Ruling,
    SilenceDraft, Status, acknowledge, applied, apply, deliveries, expire_silence, get_alert, list_alerts,
    list_pending, list_silences, roll_back, rule, rules, silence, version, versions,
};
pub use owned::Options;
pub use rows::{Delivery, Outcome, RulesRow};
pub use rules::OFF_BY_DEFAULT;
pub use silence::{LabelMatcher, Silence};
pub use table::{Failed, Happening};
pub use transport::DirectMessage;
pub use wait::Wait;
