//! What a call's audit events say of its data: types, counts, rules and pointers, never values.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use aesp_audit::fields::{BETWEEN, VALUE_BYTES};
use aesp_detect::{Classification, DataType, Detector, Finding, Hints};
use serde_json::{Value, json};

use crate::{Action, Direction};

/// The action in records of a value that was put back for a token.
pub(crate) const DETOKENIZE: &str = "detokenize";
const POINTERS: usize = 5;
const POINTER_BYTES: usize = 100;
const NAME_BYTES: usize = 32;
const NAME_DIGITS: usize = 3;
/// No credential is shorter.
const CREDENTIAL_BYTES: usize = 16;

/// The data of one call, by direction, type and action.
#[derive(Clone, Debug, Default)]
pub struct Report(BTreeMap<(Direction, String, &'static str), Tally>);

#[derive(Clone, Debug)]
pub(crate) struct Tally {
    pub(crate) data: Arc<DataType>,
    pub(crate) count: u64,
    pointers: BTreeSet<String>,
    /// The detector's rules that made the findings.
    rules: BTreeSet<&'static str>,
}

impl Tally {
    /// Has at most so many pointers. Without any, it has no rules either.
    fn to_json(&self, action: &str, pointers: usize) -> Value {
        let shown = Vec::from_iter(self.pointers.iter().take(pointers));
        let mut entry =
            json!({ "type": self.data.name, "count": self.count, "action": action, "pointers": shown });
        if pointers > 0 && !self.rules.is_empty() {
            entry["rules"] = json!(self.rules);
        }
        entry
    }
}

impl Report {
    pub(crate) fn add(
        &mut self,
        direction: Direction,
        data: &Arc<DataType>,
        action: &'static str,
        finding: &Finding,
    ) {
        let new =
            || Tally { data: Arc::clone(data), count: 0, pointers: BTreeSet::new(), rules: BTreeSet::new() };
        let tally = self.0.entry((direction, data.name.clone(), action)).or_insert_with(new);
        tally.count += 1;
        if tally.count <= POINTERS as u64 {
            tally.pointers.insert(without_data(&finding.pointer));
        }
        if action != DETOKENIZE {
            tally.rules.insert(finding.rule);
        }
    }

    /// Returns what is recorded: all but what is merely allowed.
    pub(crate) fn recorded(&self) -> impl Iterator<Item = (Direction, &'static str, &Tally)> {
        let all = self.0.iter().map(|((direction, _, action), tally)| (*direction, *action, tally));
        all.filter(|(_, action, _)| *action != Action::Allow.as_str())
    }

    fn types(&self, direction: Option<Direction>) -> impl Iterator<Item = &DataType> {
        let wanted = self.0.iter().filter(move |((of, ..), _)| direction.is_none_or(|only| only == *of));
        wanted.map(|(_, tally)| &*tally.data)
    }

    /// Returns the labels of the data in one direction, or in both.
    #[must_use]
    pub fn labels(&self, direction: Option<Direction>) -> BTreeSet<String> {
        self.types(direction).flat_map(|data| data.labels.clone()).collect()
    }

    /// Returns the highest classification of the data in one direction, or in both.
    #[must_use]
    pub fn classification(&self, direction: Option<Direction>) -> Option<Classification> {
        self.types(direction).map(|data| data.classification).max()
    }

    /// Returns the fields of an audit event.
    #[must_use]
    pub fn fields(&self) -> Vec<(String, String)> {
        let mut fields = Vec::new();
        let labels = Vec::from_iter(self.labels(None));
        if !labels.is_empty() {
            fields.push(("data_labels".to_owned(), labels.join(BETWEEN)));
        }
        for (name, only) in
            [("argument_findings", Direction::Arguments), ("result_findings", Direction::Results)]
        {
            let written = |pointers: usize| {
                let found = self.recorded().filter(|(direction, ..)| *direction == only);
                Value::from_iter(found.map(|(_, action, tally)| tally.to_json(action, pointers))).to_string()
            };
            // The log cuts a long field, so pointers and rules give way to types.
            let fitting = [POINTERS, 1].map(written).into_iter().find(|text| text.len() <= VALUE_BYTES);
            fields.extend(
                Some((name.to_owned(), fitting.unwrap_or_else(|| written(0))))
                    .filter(|(_, text)| text != "[]"),
            );
        }
        fields
    }
}

/// Returns whether a member's name looks like a programmer's, and not like data: an address, a number, a credential.
#[must_use]
pub fn is_plain_name(name: &str) -> bool {
    let has_finding =
        || !Detector::builtin().scan_text(name, &Hints::default()).is_ok_and(|found| found.is_empty());
    name.len() <= NAME_BYTES
        && name.starts_with(|first: char| !first.is_ascii_digit())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        && name.bytes().filter(u8::is_ascii_digit).count() <= NAME_DIGITS
        && (name.len() < CREDENTIAL_BYTES || !has_finding())
}

/// Returns a pointer with `*` for each name that may be data.
fn without_data(pointer: &str) -> String {
    let is_index = |part: &str| part.len() <= 5 && part.bytes().all(|byte| byte.is_ascii_digit());
    let parts = pointer.split('/').map(|part| if is_index(part) || is_plain_name(part) { part } else { "*" });
    let mut pointer = parts.collect::<Vec<_>>().join("/");
    pointer.truncate(POINTER_BYTES);
    pointer
}
