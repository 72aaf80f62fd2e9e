//! Evidence that controls operated.
//!
//! A check (`data/checks.toml`) judges a setting, or facts that are read from the running Host. Each evaluation records what is new
//! in the audit log: results with their measures and evidence, and the lapses since the evaluation before. A [`Framework`] maps controls to
//! checks and states its own limits, by which a report judges those events alone. A [`Profile`] sets what a
//! framework needs, and afterwards a change that [weakens](weakens_setting) it needs an approval.

mod bundle;
mod check;
mod entries;
mod evaluation;
mod exceptions;
mod facts;
mod finding;
mod framework;
mod history;
mod job;
mod lapse;
mod log;
mod operators;
mod oscal;
mod platform;
mod profile;
mod recorded;
mod render;
mod report;
mod runs;
mod scope;
mod settings;
mod text;
mod uptime;

pub use bundle::{KEYS_FILE, UNCERTIFIED, Verified, verify};
pub use framework::{Framework, delete_framework, framework, frameworks, put_framework};
pub use platform::{Node, Platform, Setup};
pub use profile::{Plan, Profile, weakens_retention, weakens_setting};
pub use render::other_stretches;
pub use report::Format;
pub use runs::{Compliance, Wiring};
pub use settings::{Settings, stored_limit};

use self::{
    check::{Fact, Facts},
    log::{Log, Outage, events},
};

#[cfg(test)]
mod tests;
