//! What an evaluation found for one check, in a form that any limit can judge. Pure.

use std::collections::{BTreeMap, BTreeSet};

use aesp_identity::Snapshot;
use aesp_proto::PrincipalId;
use serde::{Deserialize, Serialize};

use crate::{
    Fact,
    check::{Check, EXCEPTED, FAIL, GAP, NEVER, NOT_APPLICABLE, NOT_ASSESSED, PASS, UNJUDGED, UNMEASURED},
    operators::{self, Operators},
    text::cut,
};

/// Lines of evidence that are shown or recorded.
const LINES: usize = 10;
const WORST_FIRST: [&str; 6] = [FAIL, GAP, NOT_ASSESSED, EXCEPTED, PASS, NOT_APPLICABLE];

/// The finding of each check, by its id.
pub(crate) type Findings = BTreeMap<String, Finding>;

/// A check's status under each of some limits. It stands in for measures that a tenant may not see.
pub(crate) type Verdicts = BTreeMap<u64, String>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Finding {
    /// Its status if every measure is within the limit.
    status: String,
    /// The facts, other than measures, that give that status.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
    /// How many further notes were left out.
    further: usize,
    /// The worst first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) measures: Vec<Measure>,
    /// The tenant's limit, or 0 if the check has none.
    pub(crate) limit: u64,
    /// Whether the check has an exception.
    pub(crate) excepted: bool,
    /// Of a lapse: whether this was found only at its end, so that a failure may or may not have begun.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) undated: bool,
    /// Whether only its status under `limit` is known, and its `verdicts`.
    summary: bool,
    /// Of a copy of the platform's result: its status under the limits of the platform's frameworks.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) verdicts: Verdicts,
    /// Of a tenant's check that depends on the platform's operators: whether they pass it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) operators: Option<Operators>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Measure {
    pub(crate) name: String,
    pub(crate) value: u64,
}

fn rank(status: &str) -> usize {
    WORST_FIRST.iter().position(|one| *one == status).unwrap_or(1)
}

pub(crate) fn is_worse(status: &str, other: &str) -> bool {
    rank(status) < rank(other)
}

/// Returns the worst of some statuses. None at all, or an unknown one, is a gap.
pub(crate) fn worst<'a>(statuses: impl Iterator<Item = &'a str>) -> &'static str {
    statuses.map(rank).min().map_or(GAP, |rank| WORST_FIRST[rank])
}

fn status_of(fact: &Fact) -> &'static str {
    match fact {
        Fact::Is(true, _) | Fact::Measures(..) => PASS,
        Fact::Is(false, _) | Fact::Lapse(..) => FAIL,
        Fact::Unknown(_) => NOT_ASSESSED,
    }
}

/// Replaces the ids of active principals by their names. One who has left stays an id.
pub(crate) fn named(line: &str, identity: &Snapshot) -> String {
    let is_separator = |letter: char| !letter.is_ascii_alphanumeric() && letter != '_';
    let pieces = line.split_inclusive(is_separator).map(|piece| {
        let word = piece.trim_end_matches(is_separator);
        match word.parse::<PrincipalId>().ok().and_then(|id| identity.active(id)) {
            Some(principal) => piece.replacen(word, principal.name.as_str(), 1),
            None => piece.to_owned(),
        }
    });
    pieces.collect()
}

impl Finding {
    pub(crate) fn of<'a>(check: &Check, facts: impl IntoIterator<Item = &'a Fact>, limit: u64) -> Self {
        let facts = Vec::from_iter(facts);
        let status = worst(facts.iter().copied().map(status_of).chain([NOT_APPLICABLE]));
        let mut finding =
            Self { status: status.into(), limit, summary: check.applies_limit, ..Self::default() };
        for fact in facts {
            match fact {
                Fact::Measures(name, value) => {
                    finding.measures.push(Measure { name: name.clone(), value: *value });
                }
                Fact::Is(_, note) | Fact::Unknown(note) | Fact::Lapse(_, note) => {
                    if status_of(fact) == status {
                        finding.notes.push(note.clone());
                    }
                }
            }
        }
        finding.notes.sort();
        finding.notes.dedup();
        finding.measures.sort_by(|one, other| {
            check.worst_first(one.value, other.value).then_with(|| one.name.cmp(&other.name))
        });
        finding
    }

    /// Makes the finding of a result whose facts aren't at hand. `note` says why.
    pub(crate) fn summary(check: &Check, status: &str, limit: &str, note: &str) -> Self {
        let excepted = status == EXCEPTED;
        Self {
            status: if excepted { FAIL } else { status }.into(),
            notes: vec![note.into()],
            limit: check.read(limit).unwrap_or_else(|_| check.default_value()),
            excepted,
            summary: true,
            ..Self::default()
        }
    }

    /// Returns its status under these limits, and under the loosest, which tells a failure that no limit mends.
    pub(crate) fn to_verdicts(&self, check: &Check, mut limits: BTreeSet<u64>) -> Verdicts {
        if check.default_limit().is_none() {
            return Verdicts::new();
        }
        limits.insert(if check.is_within(0, NEVER) { NEVER } else { 0 });
        limits.into_iter().map(|limit| (limit, self.status(check, limit).to_owned())).collect()
    }

    pub(crate) fn with_verdicts(self, verdicts: Verdicts) -> Self {
        let excepted = self.excepted || verdicts.values().any(|status| status == EXCEPTED);
        Self { excepted, verdicts, ..self }
    }

    /// Returns the status that follows from the nearest verdicts: a failure holds for stricter limits, and a pass for looser ones.
    fn implied_status(&self, check: &Check, limit: u64) -> &'static str {
        let mut nearest = Vec::from_iter(&self.verdicts);
        nearest.sort_by_key(|(known, _)| known.abs_diff(limit));
        let stricter = nearest.iter().find(|(known, _)| check.is_within(**known, limit));
        let looser = nearest.iter().find(|(known, _)| check.is_within(limit, **known));
        match looser.map(|(_, status)| status.as_str()) {
            Some(FAIL | EXCEPTED) => FAIL,
            Some(NOT_APPLICABLE) => NOT_APPLICABLE,
            _ if stricter.is_some_and(|(_, status)| status.as_str() == PASS) => PASS,
            _ => NOT_ASSESSED,
        }
    }

    /// Returns the limit that judges it for a framework that states this one. That replaces the default, but loosens no limit of the
    /// tenant's choice.
    pub(crate) fn limit_for(&self, check: &Check, stated: Option<u64>) -> u64 {
        let knows_other_limits = !self.summary || !self.verdicts.is_empty();
        match stated {
            None => self.limit,
            Some(stated) if self.limit == check.default_value() && knows_other_limits => stated,
            Some(stated) => check.stricter(stated, self.limit),
        }
    }

    /// Returns its status under a limit, whether or not it has an exception.
    pub(crate) fn bare_status(&self, check: &Check, limit: u64) -> &str {
        if self.awaits_operators(check, limit) { NOT_ASSESSED } else { self.own_status(check, limit) }
    }

    /// Returns whether only the platform's operators keep it from passing.
    fn awaits_operators(&self, check: &Check, limit: u64) -> bool {
        self.operators.is_some_and(|operators| !operators.pass(check, limit))
            && matches!(self.own_status(check, limit), PASS | NOT_APPLICABLE)
    }

    fn own_status(&self, check: &Check, limit: u64) -> &str {
        if !self.verdicts.is_empty() {
            self.implied_status(check, limit)
        } else if self.measures.first().is_some_and(|worst| !check.is_within(worst.value, limit)) {
            FAIL
        } else if self.lacks_measure(check, limit) {
            NOT_ASSESSED
        } else {
            &self.status
        }
    }

    /// Returns whether each of the facts that give its status has these words.
    pub(crate) fn is_only_about(&self, words: &str) -> bool {
        self.further == 0 && !self.notes.is_empty() && self.notes.iter().all(|note| note.contains(words))
    }

    pub(crate) fn status(&self, check: &Check, limit: u64) -> &str {
        match self.bare_status(check, limit) {
            FAIL if self.excepted => EXCEPTED,
            FAIL if self.undated => NOT_ASSESSED,
            status => status,
        }
    }

    /// A pass under one limit says nothing of a stricter one.
    fn lacks_measure(&self, check: &Check, limit: u64) -> bool {
        self.summary && self.verdicts.is_empty() && self.status == PASS && !check.is_within(self.limit, limit)
    }

    /// Returns the facts that give its status under a limit.
    pub(crate) fn evidence(&self, check: &Check, limit: u64, identity: &Snapshot) -> Vec<String> {
        let status = self.own_status(check, limit);
        let mut lines = Vec::new();
        let mut further = 0;
        if status == self.status || self.summary {
            lines.extend(self.notes.iter().map(|note| named(note, identity)));
            lines.sort();
            further = self.further;
        }
        if self.lacks_measure(check, limit) {
            lines.push(format!("it passed the limit {}, and {UNMEASURED}", check.show(self.limit)));
        }
        if status == NOT_ASSESSED && !self.verdicts.is_empty() && !self.verdicts.contains_key(&limit) {
            lines.push(format!("{UNJUDGED} {}", check.show(limit)));
        }
        if self.awaits_operators(check, limit) {
            lines.insert(0, operators::evidence(check, limit));
        }
        if self.undated {
            lines.insert(0, "the next evaluation found this, and nothing shows when it began".into());
        }
        for measure in &self.measures {
            if status == PASS || !check.is_within(measure.value, limit) {
                let value = check.show_rounded(measure.value);
                lines.push(format!("{}: {value}", named(&measure.name, identity)));
            }
        }
        further += lines.len().saturating_sub(LINES);
        lines.truncate(LINES);
        if further > 0 {
            lines.push(format!("and {further} more"));
        }
        lines
    }

    /// Returns it with only the first notes and the worst measures, each of a bounded length.
    pub(crate) fn abridged(&self) -> Self {
        let measures = self.measures.iter().take(LINES);
        Self {
            status: self.status.clone(),
            notes: self.notes.iter().take(LINES).map(String::as_str).map(cut).collect(),
            further: self.further + self.notes.len().saturating_sub(LINES),
            measures: measures.map(|one| Measure { name: cut(&one.name), value: one.value }).collect(),
            limit: self.limit,
            excepted: self.excepted,
            undated: self.undated,
            summary: self.summary,
            verdicts: self.verdicts.clone(),
            operators: self.operators,
        }
    }

    pub(crate) fn without_notes(&self) -> Self {
        Self { notes: Vec::new(), further: 0, ..self.abridged() }
    }

    /// Returns it as JSON that fits a field of an audit event.
    pub(crate) fn to_field(&self) -> String {
        let mut finding = self.abridged();
        loop {
            let text = serde_json::to_string(&finding).expect("strings and numbers have a form in JSON");
            if text.len() <= aesp_audit::fields::VALUE_BYTES {
                return text;
            }
            if finding.notes.len() > finding.measures.len() {
                finding.notes.pop();
                finding.further += 1;
            } else {
                finding.measures.pop();
            }
        }
    }
}
