//! Splits text into lines, without the margins that diffs, quoted replies and line numbers add.

use std::ops::Range;

use aesp_record_model::bytes::run_end;
use memchr::memchr2;

const MAX_LINE_NUMBER_DIGITS: usize = 7;

/// A line without its end.
#[derive(Clone)]
pub(super) struct Line {
    /// Where its margin begins.
    pub(super) start: usize,
    /// What follows the margin.
    pub(super) content: Range<usize>,
}

impl Line {
    pub(super) fn margin_bytes(&self) -> usize {
        self.content.start - self.start
    }
}

/// Lines that end with CR, LF or CRLF.
pub(super) struct Lines<'t> {
    bytes: &'t [u8],
    at: usize,
}

pub(super) fn lines(text: &str, range: Range<usize>) -> Lines<'_> {
    Lines { bytes: &text.as_bytes()[..range.end], at: range.start }
}

impl Iterator for Lines<'_> {
    type Item = Line;

    fn next(&mut self) -> Option<Line> {
        let rest = &self.bytes[self.at..];
        if rest.is_empty() {
            return None;
        }
        let start = self.at + if rest.starts_with("\u{feff}".as_bytes()) { 3 } else { 0 };
        let end = line_end(self.bytes, start);
        let break_bytes = if self.bytes[end..].starts_with(b"\r\n") { 2 } else { 1 };
        self.at = self.bytes.len().min(end + break_bytes);
        Some(Line { start, content: start + margin_bytes(&self.bytes[start..end])..end })
    }
}

/// Returns where the line around an offset ends.
pub(super) fn line_end(bytes: &[u8], at: usize) -> usize {
    memchr2(b'\n', b'\r', &bytes[at..]).map_or(bytes.len(), |length| at + length)
}

fn margin_bytes(line: &[u8]) -> usize {
    // A sign before a digit belongs to a number.
    let mut at = match line {
        [b'+' | b'-', b'0'..=b'9', ..] => return 0,
        [b'+' | b'-', ..] => 1,
        _ => line_number_bytes(line),
    };
    // The vertical tab begins a frame of HL7's transport.
    while let [b' ' | b'\t' | b'>' | 0x0b, ..] | [b'+' | b'-', b' ' | b'\t', ..] = line[at..] {
        at += 1;
    }
    at
}

/// Returns the length of the number that `cat -n` and file viewers put before a line.
fn line_number_bytes(line: &[u8]) -> usize {
    let start = run_end(line, 0, |byte| byte == b' ');
    let end = run_end(line, start, |byte| byte.is_ascii_digit());
    if !(1..=MAX_LINE_NUMBER_DIGITS).contains(&(end - start)) {
        return 0;
    }
    let separator = ["\t", "→"].into_iter().find(|sign| line[end..].starts_with(sign.as_bytes()));
    separator.map_or(0, |sign| end + sign.len())
}

/// Returns a range without the white space around it.
pub(super) fn trimmed(text: &str, range: Range<usize>) -> Range<usize> {
    let rest = text[range.clone()].trim_start();
    let start = range.end - rest.len();
    start..start + rest.trim_end().len()
}

/// Returns what each line of a range holds, unless that is nothing. The range begins amid a line, so its first has no margin.
pub(super) fn filled_lines(text: &str, range: Range<usize>) -> impl Iterator<Item = Range<usize>> {
    let first_end = line_end(&text.as_bytes()[..range.end], range.start);
    let others = lines(text, first_end..range.end).map(|line| line.content);
    let all = std::iter::once(range.start..first_end).chain(others);
    all.map(|line| trimmed(text, line)).filter(|line| !line.is_empty())
}
