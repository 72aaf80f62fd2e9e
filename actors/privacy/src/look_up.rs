//! Whom a call's arguments ask about. The answer to `get_customer(email)` concerns that customer, also if it has no identifier. Pure.

mod condition;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

use aesp_detect::{Detector, Finding, as_scanned, with_covered};
use aesp_proto::PrincipalId;
use serde::{Deserialize, Serialize};

use crate::{CallData, Restored, pseudonym};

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
}

impl LookUp {
    /// Returns the detector for the call's answer.
    #[must_use]
    pub fn detector(&self, usual: &Arc<Detector>) -> Arc<Detector> {
        if self.subjects.is_empty() { Arc::clone(usual) } else { usual.for_look_up() }
    }
}

impl CallData {
    /// Notes whom the arguments with these findings identify, in clear or by a token that is put back.
    pub fn note_look_up(&mut self, json: &[u8], findings: &[Finding], restored: &HashMap<String, Restored>) {
        self.look_up = self.looked_up(as_scanned(json, findings), findings, restored).unwrap_or_default();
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
        Some(LookUp { subjects: Vec::from_iter(subjects), types, is_streamed: false })
    }
}
