//! Findings that lie in others. Which of them is masked depends on the reader, so a scan keeps them all.

use std::sync::Arc;

use aesp_scan::{Basis, Hit, resolve, rule_names};
use aesp_values::plausible;

use crate::{Detector, Finding, margins};

/// Returns the findings, each followed by those that it covers.
pub fn with_covered(findings: &[Finding]) -> impl Iterator<Item = &Finding> {
    let mut level = findings.iter();
    let mut outer_levels = Vec::new();
    std::iter::from_fn(move || {
        loop {
            let Some(finding) = level.next() else {
                level = outer_levels.pop()?;
                continue;
            };
            if !finding.covered.is_empty() {
                outer_levels.push(std::mem::replace(&mut level, finding.covered.iter()));
            }
            return Some(finding);
        }
    })
}

/// Returns the same as [`with_covered`], with each finding taken out of its cover.
#[must_use]
pub fn flattened(findings: Vec<Finding>) -> Vec<Finding> {
    let mut flat = Vec::with_capacity(findings.len());
    for mut finding in findings {
        let covered = std::mem::take(&mut finding.covered);
        flat.push(finding);
        flat.extend(flattened(covered));
    }
    flat
}

/// Undoes [`flattened`].
pub(crate) fn nested(flat: Vec<Finding>) -> Vec<Finding> {
    if flat.is_sorted_by(|one, next| one.span.end <= next.span.start) {
        return flat;
    }
    let mut outermost = Vec::new();
    for finding in flat {
        insert(&mut outermost, finding);
    }
    outermost
}

fn insert(level: &mut Vec<Finding>, finding: Finding) {
    match level.last_mut() {
        Some(cover) if finding.span.start < cover.span.end => insert(&mut cover.covered, finding),
        _ => level.push(finding),
    }
}

/// Returns resolved hits, each followed by the displaced ones that it covers. Those are resolved among themselves in the same way.
///
/// No hit covers one of its own type, so there are no more levels than types.
pub(crate) fn layered<'d>(
    detector: &Detector,
    text: &str,
    covers: &[Hit<'d>],
    displaced: &[Hit<'d>],
) -> Vec<Hit<'d>> {
    let mut beneath = vec![Vec::new(); covers.len()];
    for hit in displaced {
        let first = covers.partition_point(|cover| cover.end <= hit.start);
        let touched = covers[first..].iter().take_while(|cover| cover.start < hit.end);
        for (cover, own) in touched.zip(&mut beneath[first..]) {
            let start = hit.start.max(cover.start);
            let end = hit.end.min(cover.end);
            let is_certain = hit.is_certain && (start, end) == (hit.start, hit.end);
            let part = Hit { start, end, is_certain, ..*hit };
            if counts_beneath(detector, cover, &part)
                && (hit.basis != Basis::Joined || may_be_column(text, cover, &part))
            {
                own.push(part);
            }
        }
    }
    let mut all = Vec::with_capacity(covers.len());
    for (cover, mut hits) in covers.iter().zip(beneath) {
        all.push(*cover);
        let mut deeper = Vec::new();
        resolve(text, &mut hits, &mut deeper);
        margins::split(text, &mut hits);
        if !hits.is_empty() {
            all.extend(layered(detector, text, &hits, &deeper));
        }
    }
    all
}

/// Returns whether a part of a joined value may have a column of a hit's type. A part with a form of its own has no other.
fn may_be_column(text: &str, cover: &Hit<'_>, hit: &Hit<'_>) -> bool {
    let may_be_words = hit.data_type.is_secret() || hit.is_location() || hit.data_type.name == "PERSON";
    cover.basis != Basis::Form && (may_be_words || plausible::has_digit(&text[hit.start..hit.end]))
}

/// Returns whether a hit says anything that its cover doesn't.
fn counts_beneath(detector: &Detector, cover: &Hit<'_>, hit: &Hit<'_>) -> bool {
    if cover.is_shield() || cover.is_encoded() || hit.is_shield() || hit.data_type == cover.data_type {
        return false;
    }
    if detector.is_own(cover.data_type) || detector.is_own(hit.data_type) {
        return true;
    }
    if (hit.start, hit.end) == (cover.start, cover.end) {
        // A GitHub token under the key `secret` is one credential, and a rule for its type must decide.
        let has_other_label =
            hit.data_type.labels.iter().any(|label| !cover.data_type.labels.contains(label));
        let is_graver = hit.data_type.classification > cover.data_type.classification;
        // A social security number under `tax_id` is both, and a rule may name either.
        let is_other_number =
            hit.data_type.identifies && (hit.basis == Basis::Form || hit.rule == rule_names::KEY);
        return !hit.is_binary()
            && (hit.basis == Basis::Joined || has_other_label || is_graver || is_other_number);
    }
    // Most addresses spell their owner's name, and are of no use without it.
    let is_word = matches!(hit.basis, Basis::Repeated | Basis::Remembered)
        && (hit.is_location() || hit.data_type.name == "PERSON");
    !(is_word && Arc::ptr_eq(cover.data_type, &detector.rules.builtin.mail))
}
