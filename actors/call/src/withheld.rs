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
        if self.admitted.capture() == Capture::Digest {
            return Some(Withheld::Digest);
        }
        if !self.admitted.scanned {
            return None;
        }
        let protection = self.admitted.protection.as_ref();
        let is_anonymous = protection.is_some_and(|protection| protection.is_anonymous(&target.value));
        let may_name = is_anonymous && self.intact.contains(target);
        (!may_name).then_some(Withheld::PersonalData)
    }
}

impl Validated {
    /// Returns the destinations in a masked copy of its arguments.
    pub(crate) fn destinations_in(&self, copy: &Value) -> HashSet<Destination> {
        Arguments::read(self.tool(), copy).destinations().cloned().collect()
    }
}
