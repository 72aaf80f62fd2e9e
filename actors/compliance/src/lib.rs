//! Evidence that controls operated.
//!
//! A check (`data/checks.toml`) judges a setting, or facts that are read from the running Host. A job records the results in the audit
//! log. A [`Framework`] maps controls to checks, and a report is computed from the recorded results alone. A [`Profile`] sets what a
//! framework needs, and afterwards a change that [weakens](weakens_setting) it needs an approval.

mod bundle;
mod check;
mod facts;
mod framework;
mod history;
mod oscal;
mod profile;
mod render;
mod report;
mod runs;
mod setting_facts;
mod settings;
mod settling;

pub use bundle::{KEYS_FILE, Verified, verify};
pub use check::{Fact, Facts};
pub use framework::{Framework, delete_framework, framework, frameworks, put_framework};
pub use profile::{Plan, Profile, weakens_retention, weakens_setting};
pub use report::Format;
pub use runs::{Compliance, Platform, Wiring};
pub use settings::{Settings, stored_limit};

#[cfg(test)]
mod tests;
