//! Finds the ends of records that keys alone don't show. In a text that begins amid a record, the first key isn't a record's first.

use std::ops::Range;

use aesp_record_model::Input;

use super::{
    entries,
    lines::{Kind, Line, Lines},
};

/// How many lines of a paragraph are searched for a key.
const PARAGRAPH_LINES: usize = 64;
const HEADING_BYTES: usize = 32;

/// Returns the literals that are records in a list or a stream, and begin on a line without a key.
pub(super) fn items(input: Input<'_, '_>, literals: &[Range<usize>]) -> Vec<Range<usize>> {
    let is_item = |literal: &&Range<usize>| {
        let before = without_type(&input.text[input.start..literal.start]);
        let lead = before.trim_end_matches([' ', '\t', '[', '}', ',']);
        let previous = before.trim_ascii_end();
        (lead.is_empty() || lead.ends_with('\n'))
            && (previous.is_empty() || previous.ends_with(['[', '}', ',']))
            && input.text[..literal.end].ends_with(['}', ')'])
    };
    let first = literals.partition_point(|literal| literal.start < input.start);
    let inside = literals[first..].iter().take_while(|literal| literal.end <= input.text.len());
    inside.filter(is_item).cloned().collect()
}

/// Removes the `User ` of `User {`.
fn without_type(before: &str) -> &str {
    let rest = before.strip_suffix(' ').unwrap_or(before).trim_end_matches(char::is_alphanumeric);
    if before[rest.len()..].starts_with(char::is_uppercase) { rest } else { before }
}

/// Returns whether a line has a part of one of the items, which are in order.
pub(super) fn is_in_item(line: &Line, items: &[Range<usize>]) -> bool {
    let next = items.partition_point(|item| item.end <= line.content);
    items.get(next).is_some_and(|item| item.start < line.end)
}

/// Returns whether the next paragraph has an entry with a key.
pub(super) fn paragraph_has(input: Input<'_, '_>, lines: Lines<'_>, key: &str) -> bool {
    let paragraph =
        lines.skip_while(|line| line.kind == Kind::Blank).take_while(|line| line.kind == Kind::Content);
    paragraph
        .take(PARAGRAPH_LINES)
        .filter(|line| line.indent == 0)
        .filter_map(|line| entries::head(entries::statement(input.part(line.content..line.end))))
        .any(|head| head.key == key)
}

/// Returns whether the blank line before some lines stands amid the first of several records that begin with `first_key`. Then the key
/// below it comes once in each of them, also in the last. `is_of_next` knows the keys that a record can't have twice.
pub(super) fn is_amid_records(
    input: Input<'_, '_>,
    lines: Lines<'_>,
    first_key: &str,
    is_of_next: impl Fn(&str) -> bool,
) -> bool {
    let outermost = lines.filter(|line| line.kind == Kind::Content && line.indent == 0 && !line.is_item);
    let heads =
        outermost.filter_map(|line| entries::head(entries::statement(input.part(line.content..line.end))));
    let mut keys = heads.map(|head| head.key);
    let Some(below) = keys.next().filter(|key| !is_of_next(key)) else { return false };
    let mut last = below;
    let mut has_several = false;
    for key in keys {
        // A record that lacks the first key shows that the blank lines part them.
        if key == last || (last == below && key != first_key && is_of_next(key)) {
            return false;
        }
        if [first_key, below].contains(&key) {
            last = key;
            has_several = true;
        }
    }
    has_several && last == below
}

/// Returns the words before the number of a heading such as `Customer #2`, `Result 2:` or `[2]`.
pub(super) fn numbered_heading(line: &str) -> Option<&str> {
    let numbered = line.trim_end_matches([':', ']']);
    let words = numbered.trim_end_matches(|sign: char| sign.is_ascii_digit());
    let is_heading = words.len() < numbered.len()
        && words.len() <= HEADING_BYTES
        && words.ends_with([' ', '#', '['])
        && words.chars().all(|sign| sign.is_alphabetic() || " #[".contains(sign));
    is_heading.then_some(words)
}
