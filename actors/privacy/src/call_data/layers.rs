//! Decides which of the findings that cover each other is replaced. One that passes hides nothing from the rules.

use std::borrow::Cow;

use aesp_detect::{Finding, with_covered};

use crate::Action;

/// The findings of a document, divided for one reader.
pub(super) struct Layers<'f> {
    /// In order and without overlaps. Each is replaced or passes as a whole.
    pub(super) whole: Cow<'f, [Finding]>,
    /// Those that lie in one of them or pass around one, each with what becomes of it.
    pub(super) others: Vec<(&'f Finding, Action)>,
}

impl<'f> Layers<'f> {
    /// `own` returns the action for a finding alone.
    pub(super) fn of(findings: &'f [Finding], own: &impl Fn(&Finding) -> Action) -> Self {
        if findings.iter().all(|finding| finding.covered.is_empty()) {
            return Self { whole: Cow::Borrowed(findings), others: Vec::new() };
        }
        let mut layers = Self { whole: Cow::Owned(Vec::new()), others: Vec::new() };
        layers.add(findings, own);
        layers
    }

    fn add(&mut self, findings: &'f [Finding], own: &impl Fn(&Finding) -> Action) {
        for finding in findings {
            let action = action_of(finding, own);
            if action.passes() && !finding.covered.is_empty() {
                // Nothing is left of it if one of the same bytes is masked.
                let same_bytes = with_covered(&finding.covered).filter(|inner| inner.span == finding.span);
                let outcome =
                    same_bytes.map(|inner| own(inner).min(Action::Redact)).fold(action, Action::max);
                self.others.push((finding, outcome));
                self.add(&finding.covered, own);
                continue;
            }
            self.whole.to_mut().push(finding.clone());
            for inner in with_covered(&finding.covered) {
                self.others.push((inner, own(inner).max(action.min(Action::Redact))));
            }
        }
    }
}

/// Returns a finding's own action if that lets it pass, and else the strictest of all that it covers. A refusal stays that of the type
/// that is refused.
pub(super) fn action_of(finding: &Finding, own: &impl Fn(&Finding) -> Action) -> Action {
    let action = own(finding);
    if action.passes() {
        return action;
    }
    with_covered(&finding.covered).map(|inner| own(inner).min(Action::Redact)).fold(action, Action::max)
}
