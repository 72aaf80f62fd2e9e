//! Keeps a table's columns apart. The scan of a text takes any word near a number as its context, also another column's heading or cell.

use std::ops::Range;

use aesp_data_types::keys::Key;
use aesp_decode::json::Leaf;
use aesp_records::Form;
use aesp_scan::{Hit, rule_names};

use super::{Evidence, scope::Scope};
use crate::Error;

/// How far before its value a key ends at most.
const GAP_BYTES: usize = 128;

impl<'d> Evidence<'d> {
    /// Drops the hits in a cell whose context is neither in it nor in its heading. Returns whether there were any.
    pub(super) fn drop_foreign_context(
        &mut self,
        scope: &Scope<'d>,
        value: &Leaf<'_>,
        span: &Range<usize>,
    ) -> Result<bool, Error> {
        let is_by_context = |hit: &Hit<'_>| {
            let is_inside = span.start <= hit.start && hit.end <= span.end;
            is_inside && hit.rule == rule_names::CONTEXT && !hit.data_type.is_secret()
        };
        if !self.patterns.has(span, is_by_context) {
            return Ok(false);
        }
        let heading = Self::key_text(&self.labels, scope, value);
        if !is_cell(heading, value, span.start) {
            return Ok(false);
        }
        let heading = &heading[heading.ceil_char_boundary(heading.len().saturating_sub(GAP_BYTES))..];
        let own = self.forms(Key::default(), &format!("{heading}\n{}", value.text))?;
        let mut types: Vec<_> = own.iter().map(|hit| hit.data_type.name.as_str()).collect();
        types.sort_unstable();
        types.dedup();
        let is_foreign = |hit: &Hit<'_>| is_by_context(hit) && !types.contains(&hit.data_type.name.as_str());
        Ok(self.patterns.disprove(span, is_foreign))
    }

    /// Disproves the secrets that run past a value's end or an escaped line break, if the value alone gives one. Returns whether there were any.
    pub(super) fn drop_overruns(&mut self, value: &Leaf<'_>, span: &Range<usize>) -> Result<bool, Error> {
        let string = value.string().text;
        let has_break = |hit: &Hit<'_>| {
            value.text.contains('\n')
                && ["\\n", "\\r"].iter().any(|escape| string[hit.start..hit.end].contains(escape))
        };
        let overruns = |hit: &Hit<'_>| {
            hit.rule == rule_names::CONTEXT
                && hit.data_type.is_secret()
                && hit.start > span.start
                && (hit.end > span.end || has_break(hit))
        };
        if value.form() == Form::Prose || !self.patterns.has(span, overruns) {
            return Ok(false);
        }
        let has_own = self.forms(Key::default(), value.text)?.iter().any(|hit| hit.data_type.is_secret());
        Ok(has_own && self.patterns.disprove(span, overruns))
    }
}

/// Returns whether a value has a key that doesn't stand right before it.
fn is_cell(heading: &str, value: &Leaf<'_>, start: usize) -> bool {
    let is_sign = |sign: char| !sign.is_alphanumeric();
    let before = &value.string().text[..start];
    let before = &before[before.ceil_char_boundary(start.saturating_sub(GAP_BYTES))..];
    let line = before.rsplit('\n').next().unwrap_or_default().trim_end_matches(is_sign);
    let follows = |key: &str| {
        let last_word = key.trim_end_matches(is_sign).rsplit(is_sign).next().unwrap_or_default();
        !last_word.is_empty() && line.ends_with(last_word)
    };
    // Lines of one shape may be taken for a table, whose headings are then values.
    let is_heading =
        !heading.is_empty() && heading.bytes().filter(u8::is_ascii_digit).count() <= "2026".len();
    value.form() == Form::Data && is_heading && !follows(heading) && !follows(value.name())
}
