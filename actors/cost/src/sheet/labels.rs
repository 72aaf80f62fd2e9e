//! Tells a cost centre or project that is a number from the end of an amount that a comma has split.

use std::collections::BTreeSet;

use super::table::is_digits;

/// The cost centres and projects that are known to exist.
#[derive(Clone, Debug, Default)]
pub struct Labels {
    /// Their names.
    pub cost_centers: BTreeSet<String>,
    /// Their names.
    pub projects: BTreeSet<String>,
}

impl Labels {
    /// Returns those of a column, if it has labels.
    pub(super) fn of(&self, column: &str) -> Option<&BTreeSet<String>> {
        match column {
            "cost_center" => Some(&self.cost_centers),
            "project" => Some(&self.projects),
            _ => None,
        }
    }

    pub(super) fn add(&mut self, column: &str, name: &str) {
        let names = match column {
            "cost_center" => &mut self.cost_centers,
            "project" => &mut self.projects,
            _ => return,
        };
        names.insert(name.to_owned());
    }
}

/// Returns whether people write an amount as `whole,rest`: `12,50`, `1,500`, `1,500.00`, `1.500,00` or `0,0004`.
pub(super) fn is_one_amount(whole: &str, rest: &str) -> bool {
    let is_group = |text: &str| text.len() == 3 && is_digits(text);
    let is_first_group = |text: &str| text.len() <= 3 && is_digits(text);
    if let Some((thousands, decimals)) = rest.split_once('.') {
        return is_first_group(whole) && is_group(thousands) && is_digits(decimals);
    }
    if !is_digits(rest) {
        return false;
    }
    if let Some((first, groups)) = whole.split_once('.') {
        return rest.len() <= 2
            && is_first_group(first)
            && !first.starts_with('0')
            && groups.split('.').all(is_group);
    }
    match rest.len() {
        1 | 2 => is_digits(whole),
        3 => is_first_group(whole),
        _ => whole == "0" && rest.starts_with('0'),
    }
}
