//! Makes a finding of each value below a key that a tenant's type lists in its `fields`.

use aesp_data_types::rule::Rule;
use aesp_decode::json::Leaf;
use aesp_records::Form;
use aesp_scan::{Basis, Scan, rule_names};
use aesp_values::source_code;

use super::{Evidence, scope::Scope};

impl<'d> Evidence<'d> {
    /// Returns the rules of the listed keys around a container's members.
    pub(super) fn listed_keys(&self, container: &Scope<'d>) -> Vec<&'d Rule> {
        let mut listed = container.listed.clone();
        for rule in container.key.rules {
            let is_new = listed.iter().all(|other| other.data_type != rule.data_type);
            if is_new && self.detector.is_own(&rule.data_type) {
                listed.push(rule);
            }
        }
        listed
    }

    /// Adds their hits to `scratch`.
    pub(super) fn below_listed_keys(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) {
        if leaf.form() != Form::Data && source_code::is_name(leaf.name(), leaf.text, leaf.form()) {
            return;
        }
        let first = self.scratch.len();
        let mut scan = Scan::new(&self.detector.rules, leaf.text, &mut self.scratch);
        for rule in &scope.listed {
            scan.value(rule, 0, leaf.text.len(), Basis::Surroundings);
        }
        for hit in &mut self.scratch[first..] {
            hit.rule = rule_names::KEY;
        }
    }
}
