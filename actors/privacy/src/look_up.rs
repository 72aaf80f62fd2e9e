//! Whom a call's arguments ask about. The answer to `get_customer(email)` concerns that customer, also if it has no identifier.
//! They also say what the columns are that a query renames. Pure.

mod condition;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::{Arc, LazyLock},
};

use aesp_detect::{Detector, Finding, as_scanned, with_covered};
use aesp_proto::PrincipalId;
use regex::bytes::Regex;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{CallData, Restored, pseudonym};

static QUERY: LazyLock<Regex> =
    LazyLock::new(|| Regex::new("(?i-u)select|returning").expect("the pattern is valid"));

/// The one person whom a call's arguments identify. The default is nobody.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LookUp {
    /// The person's identifiers: those in the arguments, and the others of the record that a token came from.
    pub(crate) subjects: Vec<PrincipalId>,
    /// The types of those in the arguments. Another value of such a type is somebody else's.
    pub(crate) types: BTreeSet<String>,
    /// Whether the answer came in chunks. No chunk shows whether the whole is about one person.
    pub is_streamed: bool,
    /// Whether a query joins two tables of people. No row of its answer is then certainly about one person.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) joins_people: bool,
    /// The sensitive columns that a query in the arguments renames, by their new names.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) aliases: BTreeMap<String, String>,
}

impl LookUp {
    /// Returns the detector for the call's answer.
    #[must_use]
    pub fn detector(&self, usual: &Arc<Detector>) -> Arc<Detector> {
        let detector = self.with_aliases(usual);
        if self.subjects.is_empty() { detector } else { detector.for_look_up() }
    }

    /// Returns the detector for a part of the answer.
    #[must_use]
    pub fn with_aliases(&self, usual: &Arc<Detector>) -> Arc<Detector> {
        if self.aliases.is_empty() { Arc::clone(usual) } else { usual.with_aliases(&self.aliases) }
    }
}

impl CallData {
    /// Notes whom the arguments with these findings identify, in clear or by a token that is put back.
    pub fn note_look_up(&mut self, json: &[u8], findings: &[Finding], restored: &HashMap<String, Restored>) {
        self.look_up = self.looked_up(as_scanned(json, findings), findings, restored).unwrap_or_default();
        if QUERY.is_match(json) {
            self.note_queries(&serde_json::from_slice(json).unwrap_or_default());
        }
    }

    fn note_queries(&mut self, argument: &Value) {
        match argument {
            Value::String(query) => {
                self.look_up.aliases.extend(self.detector.aliases_in(query));
                self.look_up.joins_people |= condition::joins_people(query);
            }
            Value::Array(items) => items.iter().for_each(|item| self.note_queries(item)),
            Value::Object(members) => members.values().for_each(|member| self.note_queries(member)),
            _ => {}
        }
    }

    /// Returns nothing if the identifiers may be of several people, or of somebody in a role such as a manager's.
    fn looked_up(
        &self,
        json: &[u8],
        findings: &[Finding],
        restored: &HashMap<String, Restored>,
    ) -> Option<LookUp> {
        let mut by_type = BTreeMap::<String, PrincipalId>::new();
        let mut records = BTreeSet::<&[PrincipalId]>::new();
        for finding in with_covered(findings) {
            let token = restored.get(&finding.value);
            let (data_type, value) = match token {
                Some(token) => (self.detector.data_type(&token.data_type)?, &token.value),
                None => (&finding.data_type, &finding.value),
            };
            if !data_type.identifies {
                continue;
            }
            let identifier = pseudonym(&self.keys, value).ok()?;
            let first = *by_type.entry(data_type.name.clone()).or_insert(identifier);
            if finding.is_third_party || identifier != first || !condition::selects_own(json, finding) {
                return None;
            }
            records.extend(token.map(|token| token.subjects.as_slice()));
        }
        let named: BTreeSet<PrincipalId> = by_type.values().copied().collect();
        let mut subjects = named.clone();
        for record in records {
            if named.len() > 1 && !named.iter().all(|identifier| record.contains(identifier)) {
                return None;
            }
            subjects.extend(record);
        }
        let types = by_type.into_keys().collect();
        Some(LookUp { subjects: Vec::from_iter(subjects), types, ..LookUp::default() })
    }
}
