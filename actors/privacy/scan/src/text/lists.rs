//! Finds each value of a field's shape in a value that may list several.

use std::{ops::Range, sync::Arc};

use aesp_data_types::rule::Rule;
use aesp_values::{masks::is_masked, plausible};

use super::{FIELD_BYTES, MIN_BYTES, MISTYPED, Scan};
use crate::hit::{BY_KEY, Basis};

/// Two items may be a surname and a given name.
const MIN_JOINED: usize = 3;
const MIN_PHONE_DIGITS: usize = 8;

impl<'d> Scan<'d, '_> {
    /// Adds the values of a rule's shape in a field's value.
    pub(super) fn listed(&mut self, rule: &'d Rule, field: Range<usize>, basis: Basis) {
        let is_any_phone = rule.row.name == "PHONE_NUMBER" && rule.row.shape.starts_with('^');
        let value = &self.text[field.clone()];
        let value = if is_any_phone { first_phone(value) } else { value }.as_bytes();
        let mut searched = 0;
        let mut last_end = 0;
        while let Some(found) =
            rule.shape().find_at(&value[..value.len().min(last_end + FIELD_BYTES)], searched)
        {
            let from = field.start + found.start();
            let to = field.start + found.end();
            searched = found.end();
            if let Some(to) = self.checked(rule, rule.shape(), from, to) {
                self.push(from, to, rule, BY_KEY, basis);
                last_end = to - field.start;
            } else if found.len() == value.len() && value.len() >= MIN_BYTES && rule.data_type.identifies {
                self.push(from, to, rule, MISTYPED, basis);
                return;
            }
        }
        // That shape takes almost any digits, so it matches only at the beginning.
        if is_any_phone {
            self.further_phones(rule, field.start + last_end..field.end, last_end > 0, basis);
        }
    }

    /// Adds the values of a type without a shape that a query has joined, as `group_concat` does.
    pub(super) fn joined(&mut self, rule: &'d Rule, field: Range<usize>) {
        let value = &self.text[field.clone()];
        if !rule.row.shape.is_empty() || rule.data_type.is_secret() {
            return;
        }
        let Some(separator) = [';', '|', ','].into_iter().find(|sign| value.contains(*sign)) else { return };
        let mut items = Vec::new();
        let mut at = field.start;
        for item in value.split(separator) {
            // Each may be joined with its row's id.
            let text = item.trim_ascii();
            let text = text
                .split_once(':')
                .filter(|(_, id)| plausible::is_digits(id))
                .map_or(text, |(text, _)| text);
            if !text.starts_with(char::is_lowercase) && !is_masked(text) && (rule.row.check)(text) {
                let start = at + item.len() - item.trim_ascii_start().len();
                items.push(start..start + text.len());
            }
            at += item.len() + 1;
        }
        // A shorter value is masked whole if any item is odd.
        let count = value.split(separator).count();
        let needed = if value.len() > 2 * FIELD_BYTES { count * 3 / 4 } else { count };
        if items.len() >= needed.max(MIN_JOINED) {
            items
                .into_iter()
                .for_each(|item| self.push(item.start, item.end, rule, BY_KEY, Basis::Surroundings));
        }
    }

    /// Adds the phone numbers in the rest of a field's value.
    fn further_phones(&mut self, rule: &'d Rule, rest: Range<usize>, follows_number: bool, basis: Basis) {
        let mut numbers = Vec::new();
        let mut last_end = rest.start;
        let mut searched = rest.start;
        while let Some(number) = self.next_digits(rule, searched..rest.end.min(last_end + FIELD_BYTES)) {
            searched = number.end;
            let digits = &self.text[number.clone()];
            if self.has_other_label(last_end..number.start) {
                break;
            }
            let is_item = follows_number && is_separator(&self.text[last_end..number.start]);
            if plausible::phone(digits) || (is_item && !plausible::is_date(digits) && !digits.contains('.')) {
                last_end = number.end;
                numbers.push(number);
            }
        }
        // A value in which nothing is found by its form is masked as a whole, with its words.
        let has_form = |number: &Range<usize>| self.text[number.clone()].contains(['+', '(', '-', ' ', '.']);
        if follows_number || (numbers.len() > 1 && numbers.iter().any(has_form)) {
            for number in numbers {
                self.push(number.start, number.end, rule, BY_KEY, basis);
            }
        }
    }

    /// Returns whether the words before a number give it another type, or make it a serial number: `, SSN `, ` order `.
    fn has_other_label(&self, gap: Range<usize>) -> bool {
        let key = self.rules.keys.read(self.text[gap].trim_matches([' ', ',', ':', '#']).as_bytes());
        let is_other = |rule: &Arc<Rule>| {
            rule.data_type.identifies && !["PHONE_NUMBER", "EMAIL_ADDRESS"].contains(&rule.row.name)
        };
        key.is_serial() || key.rules.first().is_some_and(is_other)
    }

    /// Returns the first match of an anchored shape that begins at any digit, plus or bracket.
    fn next_digits(&self, rule: &Rule, range: Range<usize>) -> Option<Range<usize>> {
        let end = self.text.floor_char_boundary(range.end);
        let mut starts = range.filter(|at| matches!(self.bytes[*at], b'0'..=b'9' | b'+' | b'('));
        starts.find_map(|start| {
            let found = rule.shape().find(first_phone(self.text.get(start..end)?).as_bytes())?;
            Some(start..self.checked(rule, rule.shape(), start, start + found.end())?)
        })
    }
}

fn is_separator(gap: &str) -> bool {
    matches!(gap.trim(), "" | "," | ";" | "|" | "/" | "&" | "or" | "and")
}

/// Returns a text up to a slash between two numbers. After fewer digits, a slash ends an area code: `0171 / 3920012`.
fn first_phone(text: &str) -> &str {
    let is_number = |part: &str| part.bytes().filter(u8::is_ascii_digit).count() >= MIN_PHONE_DIGITS;
    let head = &text[..text.floor_char_boundary(FIELD_BYTES)];
    match head.split_once('/') {
        Some((first, rest)) if is_number(first) && is_number(rest) => first.trim_ascii_end(),
        _ => text,
    }
}
