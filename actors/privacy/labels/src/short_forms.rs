//! Tells a form of two columns from a table, where one label is all that is known: `Employee name,Ada Byron` above `Department,Finance`.

use std::sync::Arc;

use aesp_data_types::{attributes, keys::Keys, rule::Rule};
use aesp_values::{everyday, given_names::is_common_full_name, key_nouns, plausible};

/// A longer table is a list.
pub(crate) const MAX_ROWS: usize = 64;
const MAX_LABEL_BYTES: usize = 64;
/// A shorter number may be a count or a year.
const MIN_DISTINCT_BYTES: usize = 7;
const MAX_FIGURE_DIGITS: usize = 7;

/// Returns whether each row, also the first, is a label and its value.
#[must_use]
pub fn is_form(keys: &Keys, rows: &mut dyn Iterator<Item = [&str; 2]>) -> bool {
    let rows = Vec::from_iter(rows.take(MAX_ROWS + 1));
    let is_key = |text: &str| {
        text.len() <= MAX_LABEL_BYTES && keys.read(text.trim_end_matches(':').as_bytes()).is_field()
    };
    // A template has its placeholders beside the labels.
    if rows
        .first()
        .is_some_and(|[label, value]| is_key(label) && (value.starts_with("{{") || value.starts_with("<%")))
    {
        return true;
    }
    let has_two_headings =
        rows.first().is_none_or(|[_, second]| is_key(second) && !plausible::has_digit(second));
    if rows.len() > MAX_ROWS
        || is_report(&rows, is_key)
        || has_two_headings
        || !rows.iter().all(|[label, _]| may_be_label(label))
    {
        return false;
    }
    let (known, others): (Vec<_>, Vec<_>) = rows.into_iter().partition(|[label, _]| is_key(label));
    let labels = others.iter().filter(|[label, _]| label.ends_with(':') || is_usual_label(label)).count();
    let are_worded = others.iter().all(|[label, _]| is_wording(label) || is_usual_label(label))
        && others.iter().any(|[label, _]| !everyday::is_everyday(label));
    known.into_iter().any(|[label, value]| {
        let key = keys.read(label.trim_end_matches(':').as_bytes());
        // Words may as well be a second heading, and the labels people.
        let has_labels = 2 * labels > others.len()
            || (labels > 0 && is_common_full_name(value))
            || (are_worded && is_evident_name(value));
        let is_secret = key.rules.first().is_some_and(|rule| rule.data_type.is_secret());
        let is_words = value
            .starts_with(|first: char| first.is_alphabetic() && (is_secret || !first.is_lowercase()))
            && !value.contains(['<', '>', '{', '}', '=', ';']);
        key.rules.iter().any(|rule| has_form(rule, value))
            || (has_labels && is_words && !is_key(value) && !is_usual_label(value))
    })
}

/// Returns whether a header stands above three figures or more, all too short for a phone number: `device,sessions`.
fn is_report(rows: &[[&str; 2]], is_key: impl Fn(&str) -> bool) -> bool {
    let [[corner, heading], figures @ ..] = rows else { return false };
    let is_figure = |value: &str| {
        let (units, decimals) = value.split_once('.').unwrap_or((value, "0"));
        units.len() <= MAX_FIGURE_DIGITS
            && !units.starts_with('0')
            && [units, decimals].into_iter().all(plausible::is_digits)
    };
    figures.len() > 2
        && !is_key(corner)
        && !plausible::has_digit(heading)
        && figures.iter().all(|[_, value]| is_figure(value))
}

fn may_be_label(text: &str) -> bool {
    (1..=MAX_LABEL_BYTES).contains(&text.len())
        && !text.contains(|sign: char| sign.is_ascii_digit() || "@={}<>\"".contains(sign))
        && !is_common_full_name(text)
}

fn is_usual_label(words: &str) -> bool {
    attributes::shown_by(words) != 0 || key_nouns::is_usual_label(words)
}

/// Returns whether a cell has a word that no name has, or is an everyday word.
fn is_wording(cell: &str) -> bool {
    cell.split(' ').any(everyday::is_common_word) || everyday::is_everyday(cell)
}

/// Returns whether a cell is a full name, and has no word that a heading may have.
fn is_evident_name(cell: &str) -> bool {
    let is_usual = |word: &str| everyday::is_common_word(word) || everyday::is_stand_in(word);
    is_common_full_name(cell) || (plausible::full_name(cell) && !cell.split(' ').any(is_usual))
}

/// Returns whether a value is evidently of a type: a date under `dob`, but not a count under `phone`.
fn has_form(rule: &Arc<Rule>, value: &str) -> bool {
    let is_distinct =
        value.contains('@') || (value.len() >= MIN_DISTINCT_BYTES && plausible::has_digit(value));
    let has_shape = || rule.row.shape.is_empty() || rule.shape().is_match(value.as_bytes());
    is_distinct && rule.row.name != "PERSON" && has_shape() && (rule.row.check)(value)
}
