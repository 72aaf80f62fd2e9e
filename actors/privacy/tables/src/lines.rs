//! Lines, without what `cat -n`, `grep` and `diff` put before them.

use aesp_record_model::{
    margins::{self, after_lettered_number},
    notices,
};

use super::slice::Slice;

const MAX_PATH_BYTES: usize = 256;
/// What follows a line's number. The last is `bat`'s.
const NUMBER_ENDS: [&str; 7] = ["\t", ":", "-", "|", "→", " |", "   │ "];

/// What stands before each line of a table.
#[derive(Clone, Copy)]
pub(super) enum Margin<'t> {
    None,
    /// A line number.
    Number,
    /// A file's name, as `grep` prints it.
    Path {
        path: &'t str,
        has_number: bool,
    },
    /// The signs of a unified diff.
    Diff,
    /// The `>` of a quotation.
    Quotation,
    /// This text, with any digits in the place of its own: a log's time and level.
    Like(&'t str),
}

impl<'t> Margin<'t> {
    /// Returns the margin that a table's first line shows.
    pub(super) fn of(line: Slice<'t>) -> Self {
        match line.text.as_bytes() {
            [b'+', next, ..] if next.is_ascii_alphabetic() || b"\"|".contains(next) => Self::Diff,
            [b'>', b' ', ..] => Self::Quotation,
            // A log's date or time.
            [b'0'..=b'9', _, _, _, b'-', b'0'..=b'9', _, b'-', ..]
            | [b'0'..=b'9', _, b':', b'0'..=b'9', _, b':', ..] => Self::None,
            _ if after_number(line).is_some() => Self::Number,
            _ => Self::of_path(line).unwrap_or(Self::None),
        }
    }

    /// The same, or else the margin that it shares with the text below it.
    pub(super) fn above(line: Slice<'t>, below: &Lines<'t>) -> Self {
        let shared = || margins::shared_length(line.text, &below.text[below.at..]);
        match Self::of(line) {
            Self::None => shared().map_or(Self::None, |length| Self::Like(&line.text[..length])),
            margin => margin,
        }
    }

    fn of_path(line: Slice<'t>) -> Option<Self> {
        let head = &line.text.as_bytes()[..line.text.len().min(MAX_PATH_BYTES)];
        let colon = memchr::memchr(b':', head)?;
        let path = &line.text[..colon];
        let rest = line.skip(colon + 1);
        if rest.text.starts_with([' ', '/', ':']) || path.contains([',', ';', '\t', '|', '"', '(']) {
            return None;
        }
        let has_number = after_number(rest).is_some();
        let is_path = has_number || (path.contains(['.', '/']) && !path.contains(' '));
        is_path.then_some(Self::Path { path, has_number })
    }

    /// Returns a line without this margin, or `None` if it hasn't one.
    pub(super) fn strip(self, line: Slice<'t>) -> Option<Slice<'t>> {
        let nothing = line.keep_end("");
        match self {
            Self::None => Some(line),
            _ if line.text.is_empty() => Some(line),
            _ if notices::stands_for_lines(line.text) => Some(nothing),
            Self::Number if line.text.trim_ascii().bytes().all(|byte| byte.is_ascii_digit()) => Some(nothing),
            Self::Number => after_number(line),
            Self::Path { path, has_number } => {
                let rest = line.keep_end(line.text.strip_prefix(path)?.strip_prefix([':', '-'])?);
                if has_number { after_number(rest) } else { Some(rest) }
            }
            Self::Diff => match line.text.as_bytes() {
                [b'-', b'-', b'-', b' ', ..] | [b'+', b'+', b'+', b' ', ..] => None,
                [b'+' | b'-' | b' ', ..] => Some(line.skip(1)),
                [b'\\', ..] => Some(nothing),
                // Git repeats an earlier line of the file after a hunk's numbers.
                [b'@', b'@', ..] => {
                    Some(line.text.split_once(" @@ ").map_or(nothing, |(_, rest)| line.keep_end(rest)))
                }
                _ => None,
            },
            Self::Like(model) => margins::length_like(model, line.text).map(|length| line.skip(length)),
            Self::Quotation => line.between("> ", "").or_else(|| line.between(">", "")),
        }
    }
}

/// Returns what follows a line number and its separator.
fn after_number(line: Slice<'_>) -> Option<Slice<'_>> {
    if let Some(rest) = after_lettered_number(line.text) {
        return Some(line.keep_end(rest));
    }
    let number = line.text.trim_ascii_start();
    let rest = number.trim_start_matches(|c: char| c.is_ascii_digit());
    if rest.len() == number.len() {
        return None;
    }
    let rest = NUMBER_ENDS.iter().find_map(|end| rest.strip_prefix(end))?;
    Some(line.keep_end(rest))
}

/// The lines that have a margin, without it and without their line breaks.
#[derive(Clone)]
pub(super) struct Lines<'t> {
    /// The whole text.
    pub(super) text: &'t str,
    at: usize,
    margin: Margin<'t>,
}

impl<'t> Lines<'t> {
    pub(super) fn new(text: &'t str, at: usize, margin: Margin<'t>) -> Self {
        Self { text, at, margin }
    }

    pub(super) fn with_margin(&self, margin: Margin<'t>) -> Self {
        Self::new(self.text, self.at, margin)
    }

    pub(super) fn is_at_end(&self) -> bool {
        self.at == self.text.len()
    }

    pub(super) fn peek(&self) -> Option<Slice<'t>> {
        self.clone().next()
    }

    /// Returns the next line with its margin, and where the one after it begins.
    fn whole_line(&self) -> Option<(Slice<'t>, usize)> {
        if self.is_at_end() {
            return None;
        }
        let rest = &self.text.as_bytes()[self.at..];
        let length = memchr::memchr2(b'\n', b'\r', rest).unwrap_or(rest.len());
        let break_length = match rest[length..] {
            [] => 0,
            // Python's `csv` writes this to a file that is open as text on Windows.
            [b'\r', b'\r', b'\n', ..] => 3,
            [b'\r', b'\n', ..] => 2,
            _ => 1,
        };
        Some((Slice::new(self.text, self.at..self.at + length), self.at + length + break_length))
    }
}

impl<'t> Iterator for Lines<'t> {
    type Item = Slice<'t>;

    fn next(&mut self) -> Option<Slice<'t>> {
        loop {
            let (whole, next) = self.whole_line()?;
            if !notices::is_notice(whole.text) {
                let line = self.margin.strip(whole)?;
                self.at = next;
                return Some(line);
            }
            self.at = next;
        }
    }
}
