//! The frameworks by which a tenant may be judged: the limits that they state, and those that the tenant has chosen. Pure.

use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::TenantId;

use crate::{
    Framework, Settings,
    check::{CHECKS, Check},
    finding::Finding,
};

#[derive(Default)]
pub(crate) struct Scope {
    /// The limits of all frameworks, by check.
    stated: BTreeMap<&'static str, Vec<u64>>,
    /// The frameworks that operators have added, and those of the applied profiles.
    pub(crate) chosen: Vec<Framework>,
}

impl Scope {
    /// Takes each framework with who has added it.
    pub(crate) fn of(frameworks: Vec<(Option<TenantId>, Framework)>, settings: &Settings) -> Self {
        let mut scope = Self::default();
        for (owner, framework) in frameworks {
            for check in CHECKS.iter() {
                scope.stated.entry(check.id.as_str()).or_default().extend(framework.limit(check));
            }
            if owner.is_some() || settings.applied().any(|profile| profile.framework == framework.id) {
                scope.chosen.push(framework);
            }
        }
        scope
    }

    /// Returns every limit by which a report may judge the finding.
    pub(crate) fn limits(&self, check: &Check, finding: &Finding) -> BTreeSet<u64> {
        let stated = self.stated.get(check.id.as_str()).into_iter().flatten();
        stated.map(|stated| finding.limit_for(check, Some(*stated))).chain([finding.limit]).collect()
    }

    /// Returns a limit that meets every framework.
    pub(crate) fn strictest(&self, check: &Check, finding: &Finding) -> u64 {
        self.limits(check, finding).into_iter().fold(finding.limit, |one, other| check.stricter(one, other))
    }

    /// Returns the strictest of the tenant's limit and those of the chosen frameworks.
    pub(crate) fn chosen_limit(&self, check: &Check, finding: &Finding) -> u64 {
        let stated = self.chosen.iter().filter_map(|framework| framework.limit(check));
        stated.fold(finding.limit, |one, other| check.stricter(one, other))
    }
}
