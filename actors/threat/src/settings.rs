//! A tenant's settings `threat.*`.

use std::collections::BTreeMap;

use aesp_audit_formats::Severity;
use aesp_destination::Destination;
use sha2::{Digest, Sha256};

use crate::{Playbook, PlaybookNames, RuleAlerts, playbook::Step, provenance::Known};

/// The key of whether baselines are kept.
pub const BEHAVIOUR: &str = "threat.behaviour";
/// The key of the destinations that are never flagged.
pub const KNOWN_DESTINATIONS: &str = "threat.known_destinations";
/// The key of the playbooks.
pub const PLAYBOOKS: &str = "threat.playbooks";
/// The key of the [`Mode`].
pub const PROVENANCE: &str = "threat.provenance";

/// What happens to a flagged call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// Nothing is flagged.
    Off,
    /// It runs, on record.
    #[default]
    Record,
    /// It waits for an approval.
    Approve,
    /// It waits for an approval, which its own person can give if it is held for targets alone.
    Confirm,
}

impl Mode {
    /// Returns whether a call with this flag is held. Most tools count as destructive, so that flag is only for policies and records.
    #[must_use]
    pub fn holds(self, flag: &str) -> bool {
        matches!(self, Self::Approve | Self::Confirm) && flag != "destructive"
    }
}

/// The settings, read.
#[derive(Debug, Default)]
pub struct Settings {
    /// What happens to a flagged call.
    pub mode: Mode,
    /// Whether no baselines are kept.
    pub ignores_behaviour: bool,
    pub(crate) playbooks: Vec<Playbook>,
    known: Known,
    /// Changes with the list of known destinations.
    pub(crate) list_digest: [u8; 32],
}

impl Settings {
    /// Reads the values that are set and valid.
    pub fn new<'a>(value: impl Fn(&str) -> Option<&'a str>) -> Self {
        let is = |key, word: &str| value(key).is_some_and(|value| aesp_proto::choice::matches(value, word));
        let modes = [("off", Mode::Off), ("approve", Mode::Approve), ("confirm", Mode::Confirm)];
        Self {
            mode: modes
                .into_iter()
                .find(|(word, _)| is(PROVENANCE, word))
                .map_or(Mode::Record, |found| found.1),
            ignores_behaviour: is(BEHAVIOUR, "off"),
            playbooks: value(PLAYBOOKS).and_then(|text| Playbook::read(text).ok()).unwrap_or_default(),
            known: value(KNOWN_DESTINATIONS).and_then(|text| Known::read(text).ok()).unwrap_or_default(),
            list_digest: Sha256::digest(value(KNOWN_DESTINATIONS).unwrap_or_default()).into(),
        }
    }

    /// Checks the value of one of the keys.
    ///
    /// # Errors
    /// What is wrong with it, as the end of a sentence about the key.
    pub fn check(key: &str, text: &str) -> Result<(), String> {
        let one_of = |words: &[&str]| {
            let is_one = aesp_proto::choice::find(text, words).is_some();
            if is_one { Ok(()) } else { Err(format!("must be one of {}", words.join(", "))) }
        };
        match key {
            BEHAVIOUR => one_of(&["on", "off"]),
            PROVENANCE => one_of(&["off", "record", "approve", "confirm"]),
            PLAYBOOKS => Playbook::read(text).map(drop).map_err(|why| format!("is not valid: {why}")),
            _ => Known::read(text).map(drop),
        }
    }

    /// Returns what each playbook names.
    pub fn playbook_names(&self) -> impl Iterator<Item = PlaybookNames<'_>> {
        self.playbooks.iter().map(Playbook::names)
    }

    /// Returns warnings of what the playbooks can never do with the alerts of these rules.
    #[must_use]
    pub fn playbook_warnings(&self, rules: &[RuleAlerts]) -> Vec<String> {
        self.playbooks.iter().flat_map(|playbook| playbook.warnings(rules)).collect()
    }

    /// Returns warnings of the listed destinations that cover outsiders.
    #[must_use]
    pub fn list_warnings(&self) -> Vec<String> {
        let warning = |domain| {
            format!(
                "anybody can have an address at {domain}, and no mail to it is held now; list single addresses instead"
            )
        };
        let site_warning = |domain| {
            format!(
                "anybody can have a form, a hook or a site at {domain}, and no call to it is held now; list your own hosts or URLs there instead"
            )
        };
        self.known.mail_providers().map(warning).chain(self.known.shared_sites().map(site_warning)).collect()
    }

    /// Returns a playbook that acts on an alert with these labels: it is no dry run, and one of its steps has a target.
    pub fn acting_playbook(
        &self,
        labels: &BTreeMap<String, String>,
        severity: Severity,
        is_webhook: impl Fn(&str) -> bool,
    ) -> Option<&str> {
        let has_target = |step: &Step| match step.action.target_label() {
            Some(label) => labels.contains_key(label),
            None => step.receiver.as_deref().is_some_and(&is_webhook),
        };
        let mut answering = self.playbooks.iter().filter(|one| !one.dry_run && one.answers(labels, severity));
        answering.find(|one| one.actions.iter().any(has_target)).map(|one| one.name.as_str())
    }

    /// Returns whether a destination is on the tenant's list.
    pub(crate) fn knows(&self, destination: &Destination) -> bool {
        self.known.has(destination)
    }

    /// Returns whether a file is listed itself, and not only by a folder above it.
    pub(crate) fn knows_file(&self, file: &Destination) -> bool {
        self.known.has_file(file)
    }
}

#[cfg(test)]
#[path = "../tests/unit/settings.rs"]
mod tests;
