//! Alerts from a log to receivers: Alertmanager and a mail server as they are, PagerDuty, Slack and Teams as stubs after their published interfaces.
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

mod alertmanager;
mod changes;
mod chat_stub;
mod correlation;
mod email;
mod fixture;
mod handover;
mod pagerduty;
mod trouble;
mod webhook;
