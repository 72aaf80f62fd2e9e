//! Decides which of a call's suspect targets its records may name. No I/O.

use std::collections::HashSet;

use aesp_destination::Destination;
use aesp_tenant::Capture;
use aesp_threat::{Arguments, Flag};
use serde_json::Value;

use crate::{admitted::Admitted, cause::Withheld, validated::Validated};

/// Judges the targets of one call.
pub(crate) struct TargetFilter<'a> {
    admitted: &'a Admitted,
    /// The destinations that are still in the arguments once all that the scan found is redacted.
    intact: HashSet<Destination>,
}

impl<'a> TargetFilter<'a> {
    pub(crate) fn new(validated: &'a Validated, flags: &[Flag]) -> Self {
        let admitted = &validated.admitted;
        let mut intact = HashSet::new();
        if let Some(protection) = &admitted.protection
            && flags.iter().any(|flag| flag.destination.is_some())
        {
            // A scan that failed has left no copy, so nothing is intact.
            let redacted: Value = serde_json::from_slice(&protection.captured.arguments).unwrap_or_default();
            intact = validated.destinations_in(&redacted);
        }
        Self { admitted, intact }
    }

    pub(crate) fn withheld(&self, target: &Destination) -> Option<Withheld> {
        let is_redacted = self.admitted.scanned && !self.intact.contains(target);
        withheld_value(self.admitted, &target.value).or(is_redacted.then_some(Withheld::PersonalData))
    }
}

/// Returns why a call's records may not have a value that says where the call goes.
pub(crate) fn withheld_value(admitted: &Admitted, value: &str) -> Option<Withheld> {
    if admitted.capture() == Capture::Digest {
        return Some(Withheld::Digest);
    }
    if !admitted.scanned {
        return None;
    }
    let is_anonymous = admitted.protection.as_ref().is_some_and(|protection| protection.is_anonymous(value));
    (!is_anonymous).then_some(Withheld::PersonalData)
}

impl Validated {
    /// Returns the destinations in a masked copy of its arguments.
    pub(crate) fn destinations_in(&self, copy: &Value) -> HashSet<Destination> {
        Arguments::read(self.tool(), copy).destinations().cloned().collect()
    }
}
