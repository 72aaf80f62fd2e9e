//! Extracts the redacted arguments that the policies of one decision read.

use serde_json::{Map, Value};

use super::{CallArguments, CedarType, Reads, Visible, reads::finds, shown_as};
use crate::{Context, PolicyArguments, PolicyValue, Request, authorize::GUARD_RAIL, index::Entry};

/// The redacted arguments of one decision.
#[derive(Default)]
pub(crate) struct Extracted {
    /// Those that Cedar reads, with the recorded ones; none if it reads no others than these.
    cedar: Option<PolicyArguments>,
    /// Those that the other engines read.
    pub(crate) json: Map<String, Value>,
    /// The serials of the policies that were given any.
    readers: Vec<u64>,
}

impl Extracted {
    /// Extracts what the candidates read.
    ///
    /// # Errors
    /// The first policy that reads an argument which it can't be given, and why. That quotes no value.
    pub(crate) fn of<'a>(
        request: &Request<'_>,
        candidates: &[&'a Entry],
    ) -> Result<Self, (&'a Entry, String)> {
        let mut extracted = Self::default();
        let Some(call) = request.context.call else { return Ok(extracted) };
        let decides =
            |entry: &Entry| request.context.emergency.is_none() || entry.source.starts_with(GUARD_RAIL);
        for &entry in candidates {
            let Some(reads) = entry.reads.as_deref() else { continue };
            if !decides(entry) {
                continue;
            }
            for visible in call.visible.iter().filter(|visible| visible.redacted && reads.includes(visible)) {
                if let Some(value) = call.given(&visible.path)
                    && !extracted.give(request, entry, visible, value)
                    && entry.reads_for(&request.resource).includes(visible)
                {
                    return Err((entry, unfit(visible)));
                }
            }
            if let Some(pointer) = hidden(request, call, entry, reads, candidates) {
                let why = format!(
                    "a policy reads the argument {pointer:?}, which this version of the contract doesn't make visible to it"
                );
                return Err((entry, why));
            }
        }
        Ok(extracted)
    }

    /// Returns the request with the arguments that Cedar reads, if these are more than it has.
    pub(crate) fn for_cedar<'a>(&'a self, request: &Request<'a>) -> Option<Request<'a>> {
        let arguments = Some(self.cedar.as_ref()?);
        Some(Request { context: Context { arguments, ..request.context.clone() }, ..request.clone() })
    }

    /// Returns whether a policy was given any.
    pub(crate) fn reached(&self, entry: &Entry) -> bool {
        self.readers.contains(&entry.serial)
    }

    /// Gives a value to a policy's engine; returns whether that could be done.
    fn give(&mut self, request: &Request<'_>, entry: &Entry, visible: &Visible, value: &Value) -> bool {
        let path = visible.path.clone();
        let converted = visible.cedar_type.convert(value);
        if entry.engine.is_none() {
            let Some(converted) = converted else { return false };
            let recorded = || request.context.arguments.cloned().unwrap_or_default();
            self.cedar.get_or_insert_with(recorded).insert(path, converted);
        } else {
            // CEL has doubles, and a decision point takes any JSON.
            let as_it_is =
                entry.is_remote() || (visible.cedar_type == CedarType::Decimal && value.is_number());
            let json = converted.as_ref().map(PolicyValue::to_json);
            let Some(json) = json.or_else(|| as_it_is.then(|| value.clone())) else { return false };
            self.json.insert(path, json);
        }
        self.readers.push(entry.serial);
        true
    }
}

/// Returns an argument of the call that a strict policy reads and can't see.
fn hidden<'a>(
    request: &Request<'_>,
    call: CallArguments<'_>,
    entry: &Entry,
    reads: &'a Reads,
    candidates: &[&Entry],
) -> Option<&'a String> {
    // One rule of a policy may read an argument as an integer, and another as a decimal.
    let expected = |pointer: &str| {
        let rules = candidates.iter().filter(|other| other.source == entry.source);
        rules.filter_map(|other| other.reads.as_ref()?.pointers.get(pointer).copied()).collect()
    };
    reads.pointers.keys().find(|pointer| {
        entry.strict
            && call.given(pointer).is_some()
            && !finds(expected(pointer), shown_as(call.visible, pointer))
            && entry.reads_for(&request.resource).pointers.contains_key(*pointer)
    })
}

fn unfit(visible: &Visible) -> String {
    let what = match visible.cedar_type {
        CedarType::String => "a string",
        CedarType::Long => "an integer of 64 bits",
        CedarType::Boolean => "true or false",
        CedarType::Decimal => "a number below 9.2e14 with at most four decimal places",
        CedarType::StringSet => "a list of strings",
    };
    format!("a policy reads the argument {:?}, so it must be {what}", visible.path)
}
