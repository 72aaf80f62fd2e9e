//! Finds the people without an identifier in a list whose other entries have one.

use std::ops::Range;

use aesp_values::{given_names, named_lines};

use super::{Title, is_form_heading, label_end};

const MAX_LINE_BYTES: usize = 160;
/// Among so many people, a name need not have a common given name.
const MIN_PEOPLE: usize = 2;

/// What stands around the name in a title's line: `## ` and nothing, or `<h3>` and `</h3>`.
struct Frame<'t> {
    before: &'t str,
    after: &'t str,
}

impl<'t> Frame<'t> {
    fn of(text: &'t str, name: &Range<usize>) -> Self {
        let before = text[..name.start].rsplit('\n').next().unwrap_or_default();
        let after = text[name.end..].lines().next().unwrap_or_default();
        Self { before, after }
    }

    /// Returns the name in a line that has this frame. A remark may differ, and so may the number of an item.
    fn name_in<'l>(&self, line: &'l str) -> Option<&'l str> {
        let is_digit = |sign: char| sign.is_ascii_digit();
        let rest =
            line.trim_start_matches(is_digit).strip_prefix(self.before.trim_start_matches(is_digit))?;
        let words = if self.after.starts_with(' ') { rest } else { rest.strip_suffix(self.after)? };
        named_lines::leading_person(words).filter(|name| !is_form_heading(name))
    }
}

/// Adds the names that are set off as the first title is, and have a label below them. The titles stay in order.
pub(super) fn add(text: &str, titles: &mut Vec<Title>) {
    let Some(first) = titles.iter().find(|title| title.is_confirmed) else { return };
    let frame = Frame::of(text, &first.name);
    let style = first.style;
    let is_list =
        titles.iter().filter(|title| title.is_confirmed && title.style == style).count() >= MIN_PEOPLE;
    let offset = |part: &str| part.as_ptr().addr() - text.as_ptr().addr();
    let mut siblings = Vec::new();
    for line in text.lines().filter(|line| line.len() <= MAX_LINE_BYTES) {
        let Some(name) = frame.name_in(line) else { continue };
        let start = offset(name);
        let is_new = titles.binary_search_by_key(&start, |title| title.name.start).is_err();
        if is_new
            && (is_list || given_names::has_given_name(name))
            && let Some(first_label) = first_label(text, offset(line) + line.len())
        {
            let name = start..start + name.len();
            siblings.push(Title {
                name,
                style,
                first_label,
                is_confirmed: true,
                last_identifier: first_label,
                addresses: 0,
            });
        }
    }
    titles.append(&mut siblings);
    titles.sort_by_key(|title| title.name.start);
}

/// Returns where one of the next two lines with words has the sign after its label. The first may be a job or a tag.
fn first_label(text: &str, start: usize) -> Option<usize> {
    let below = &text[start..text.floor_char_boundary(start + MAX_LINE_BYTES)];
    let mut lines = below.split_inclusive('\n').filter(|line| line.contains(char::is_alphabetic)).take(2);
    lines.find_map(|line| Some(line.as_ptr().addr() - text.as_ptr().addr() + label_end(line)?))
}
