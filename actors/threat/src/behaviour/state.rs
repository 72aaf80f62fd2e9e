//! The baselines and roles' profiles of one tenant, as far as they are in memory.

use std::collections::BTreeMap;

use super::{
    activity::{Activity, Key},
    baseline::Baseline,
    finding::Explained,
    profile::{Profile, ROLE_MEMBERS},
};

/// What is missing here is taken to be new, so whatever the store has of an activity must be loaded first.
#[derive(Debug, Default, PartialEq)]
pub(super) struct State {
    pub(super) baselines: BTreeMap<Key, Baseline>,
    pub(super) roles: BTreeMap<Key, Profile>,
}

impl State {
    /// Takes in an activity of a principal with these roles, and returns the findings that begin with it. No I/O, clock or randomness.
    pub(super) fn observe(&mut self, activity: &Activity, roles: &[Key]) -> Vec<Explained> {
        let mut found = Vec::new();
        if let Some(principal) = activity.principal {
            let baseline = self.baselines.entry(*principal.as_bytes()).or_default();
            if let Some(hour) = baseline.turn(activity.at_ms) {
                for role in roles {
                    self.roles.entry(*role).or_default().learn(&hour, ROLE_MEMBERS);
                }
            }
            let roles = Vec::from_iter(roles.iter().filter_map(|role| self.roles.get(role)));
            found = baseline.observe_principal(activity, &roles);
        }
        if let Some(runtime) = activity.runtime {
            let baseline = self.baselines.entry(runtime).or_default();
            baseline.turn(activity.at_ms);
            found.extend(baseline.observe_runtime(activity));
        }
        found
    }
}
