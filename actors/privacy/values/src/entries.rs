//! Finds the lines that belong to one entry of a list, a log or a script.

use std::ops::Range;

use crate::named_lines;

/// A longer paragraph is no block of one person's details.
const MAX_BLOCK_BYTES: usize = 400;
const MAX_CHILDREN_BYTES: usize = 4_096;

/// An entry that the readers divide.
pub struct Entry {
    /// All of it.
    pub lines: Range<usize>,
    /// Where the line with the address ends.
    pub head_end: usize,
    /// Up to here it is about one person.
    pub own_end: usize,
}

/// Returns the entry around an e-mail address, if it has further lines, or details after a mailbox.
#[must_use]
pub fn around(text: &str, address: Range<usize>) -> Option<Entry> {
    let floor = text.ceil_char_boundary(address.start.saturating_sub(MAX_BLOCK_BYTES));
    let start = text[floor..address.start].rfind('\n').map_or(floor, |at| floor + at + 1);
    let end = address.end + near(text, address.end).split('\n').next()?.len();
    if let Some(rest) = text[address.end..end].strip_prefix('>') {
        let last = item_end(text, start..end);
        let is_whole_line = (start == 0 || start > floor) && end - address.end < MAX_BLOCK_BYTES;
        let has_details = is_whole_line && are_details(rest) && text[start..end].matches('@').count() == 1;
        let has_children = last > end && rest.trim_end().is_empty();
        return (has_details || has_children).then_some(Entry {
            lines: start..last,
            head_end: end,
            own_end: end,
        });
    }
    let lines = command(text, floor, start..end).or_else(|| logged(text, start..end))?;
    let entry = &text[lines.clone()];
    let is_alone = entry.contains('\n') && entry.matches('@').count() == 1 && text[address].contains('@');
    is_alone.then_some(Entry { own_end: lines.end, head_end: end, lines })
}

/// Returns whether the rest of a line goes on to a number with no more than a label before it, and begins no other record.
fn are_details(rest: &str) -> bool {
    let Some((lead, _)) = rest.split_once(|sign: char| sign.is_ascii_digit()) else { return false };
    let after_label = lead.rsplit(':').next().unwrap_or(lead);
    !after_label.contains(char::is_uppercase) && !rest.contains(['"', '\'', '{', '}', '<'])
}

fn near(text: &str, at: usize) -> &str {
    &text[at..text.floor_char_boundary(at + MAX_BLOCK_BYTES)]
}

/// Returns the lines that backslashes join to a line.
fn command(text: &str, floor: usize, line: Range<usize>) -> Option<Range<usize>> {
    let goes_on = |line: &&str| line.trim_ascii_end().ends_with(" \\");
    let above: usize =
        text[floor..line.start].split_inclusive('\n').rev().take_while(goes_on).map(str::len).sum();
    let joined: usize = near(text, line.start).split_inclusive('\n').take_while(goes_on).map(str::len).sum();
    let last = line.start + joined;
    let end = last + near(text, last).lines().next().unwrap_or_default().len();
    (above + joined > 0).then_some(line.start - above..end)
}

/// Returns a line that begins with a time, and the indented ones below it.
fn logged(text: &str, line: Range<usize>) -> Option<Range<usize>> {
    let own = text[line.clone()].trim_start_matches('[');
    let has_time = matches!(
        own.as_bytes(),
        [b'2', b'0', _, _, b'-' | b'/', ..] | [b'0'..=b'2', _, b':', b'0'..=b'5', ..]
    );
    has_time.then(|| line.start..indented_end(text, line))
}

/// Returns where a line ends, with the lines that are indented below it if it is an item of a list.
#[must_use]
pub fn item_end(text: &str, line: Range<usize>) -> usize {
    let item = text[line.clone()].trim_start_matches([' ', '\t']);
    if named_lines::without_bullet(item).len() == item.len() { line.end } else { indented_end(text, line) }
}

/// Returns where the details below a name's line end at most: with the children of its bullet, or else with the next paragraph.
#[must_use]
pub fn details_end(text: &str, line: Range<usize>) -> usize {
    let own = text[line.clone()].trim_ascii_start();
    if named_lines::without_bullet(own).len() < own.len() {
        return indented_end(text, line);
    }
    let rest = near(text, line.end);
    // A blank line may follow a heading.
    let below = if own.starts_with(['#', '*', '_']) { rest.trim_start_matches(['\r', '\n']) } else { rest };
    let ends = ["\n\n", "\n\r\n", "\n#"].iter().filter_map(|end| below.find(end));
    let length = if below.starts_with('#') { 0 } else { ends.min().unwrap_or(below.len()) };
    line.end + rest.len() - below.len() + length
}

/// Returns where a line ends, with the lines that are indented below it.
#[must_use]
pub fn indented_end(text: &str, line: Range<usize>) -> usize {
    let indent = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
    let own = indent(&text[line.clone()]);
    let below = &text[line.end..text.floor_char_boundary(line.end + MAX_CHILDREN_BYTES)];
    let children = below.split('\n').skip(1).take_while(|child| indent(child) > own);
    line.end + children.map(|child| child.len() + 1).sum::<usize>()
}
