//! Splits a text into lines, without what `git diff`, `cat -n`, `grep` and mail programs put before them.

use aesp_record_model::{Input, margins::after_lettered_number};

use super::markup;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Blank,
    /// `---`, a rule, or the heading of a diff's hunk.
    Separator,
    Comment,
    Content,
}

/// A line. Its offsets count from the beginning of the text, and its columns from its margin.
#[derive(Clone, Copy, Debug)]
pub(super) struct Line {
    pub(super) kind: Kind,
    /// The offset after the margin.
    pub(super) start: usize,
    /// The offset after the indentation and any bullet.
    pub(super) content: usize,
    /// The offset after the last character that isn't a space.
    pub(super) end: usize,
    /// The column of the bullet, or else of the content.
    pub(super) indent: usize,
    /// Whether it has a bullet.
    pub(super) is_item: bool,
    /// Whether `grep` found it in another file than the line before.
    pub(super) begins_file: bool,
}

impl Line {
    /// Returns the column of the content.
    pub(super) fn column(&self) -> usize {
        self.content - self.start
    }
}

/// The lines of a text. A clone looks ahead.
#[derive(Clone)]
pub(super) struct Lines<'t> {
    text: &'t str,
    at: usize,
    is_in_hunk: bool,
    file: &'t str,
}

impl<'t> Lines<'t> {
    pub(super) fn new(input: Input<'t, '_>) -> Self {
        Self { text: input.text, at: input.start, is_in_hunk: false, file: "" }
    }

    /// Skips the lines that begin before an offset.
    pub(super) fn skip_to(&mut self, offset: usize) {
        while self.at < offset && self.next().is_some() {}
    }

    /// Removes a diff's `+` or `-`, which then counts as a column of indentation, like the space of an unchanged line.
    fn without_diff_sign(&mut self, line: &'t str) -> &'t str {
        let is_sign = self.is_in_hunk
            || matches!(line.as_bytes(), [b'+', b' ' | b'-' | b'#' | b'[' | b'"', ..] | [b'+' | b'-', b'a'..=b'z' | b'A'..=b'Z', ..]);
        self.is_in_hunk = line.starts_with("@@ ")
            || (self.is_in_hunk && (line.is_empty() || line.starts_with(['+', '-', ' ', '\\'])));
        if is_sign { line.strip_prefix(['+', '-']).unwrap_or(line) } else { line }
    }
}

impl Iterator for Lines<'_> {
    type Item = Line;

    fn next(&mut self) -> Option<Line> {
        let rest = &self.text[self.at..];
        if rest.is_empty() {
            return None;
        }
        let length = memchr::memchr2(b'\n', b'\r', rest.as_bytes()).unwrap_or(rest.len());
        let line_end = self.at + length;
        let line_break = if rest[length..].starts_with("\r\n") { 2 } else { 1 };
        self.at = self.text.len().min(line_end + line_break);

        let line = markup::trim_start_styles(rest[..length].trim_start_matches('\u{feff}'));
        let (file, line) = split_file(line).unwrap_or(("", line));
        let begins_file = std::mem::replace(&mut self.file, file) != file;
        let line =
            without_quoting(without_number(line).or_else(|| after_lettered_number(line)).unwrap_or(line));
        let start = line_end - line.len();
        let line = without_right_frame(markup::trim_end_styles(line.trim_end())).trim_end();
        let end = start + line.len();
        let indented = markup::trim_start_styles(self.without_diff_sign(line)).trim_start();
        let kind = kind(indented);
        let mut content = indented;
        while kind == Kind::Content
            && let Some(rest) = without_bullet(content)
        {
            content = rest;
        }
        let indent = line.len() - indented.len();
        let is_item = content.len() < indented.len();
        Some(Line { kind, start, content: end - content.len(), end, indent, is_item, begins_file })
    }
}

/// Removes the side of a box from a line that begins with the other.
fn without_right_frame(line: &str) -> &str {
    let Some(inside) = line.strip_suffix(['│', '║', '┃', '*', '#']) else { return line };
    let side = &line[inside.len()..];
    let is_padded = inside.ends_with(if side.is_ascii() { "  " } else { " " });
    if is_padded && line.trim_ascii_start().starts_with(side) { inside } else { line }
}

fn trim_digits(text: &str) -> Option<&str> {
    let rest = text.trim_start_matches(|sign: char| sign.is_ascii_digit());
    (rest.len() < text.len()).then_some(rest)
}

/// Splits `path:12:` or `path-12-` from a line.
fn split_file(line: &str) -> Option<(&str, &str)> {
    let is_in_path = |byte: &u8| byte.is_ascii_alphanumeric() || b"._-/\\@~".contains(byte);
    let length = line.bytes().take_while(is_in_path).count();
    let hyphens = line[..length].rmatch_indices('-').map(|(at, _)| at);
    [length].into_iter().chain(hyphens).find_map(|at| {
        let (path, rest) = line.split_at(at);
        let sign = rest.chars().next().filter(|sign| matches!(sign, ':' | '-'))?;
        let rest = trim_digits(&rest[1..])?.strip_prefix(sign)?;
        let name = markup::before(path, 0, at, 64);
        let is_path = name.contains(['.', '/']) || name.ends_with("file");
        (is_path && name.ends_with(char::is_alphabetic)).then_some((path, rest))
    })
}

/// Removes the number of a line.
fn without_number(line: &str) -> Option<&str> {
    let rest = trim_digits(line.trim_start_matches(' '))?;
    let is_numbered = match rest.as_bytes() {
        [b':' | b'-', b'0'..=b'9', ..] => false,
        [b':', _, ..] => !line.starts_with(' '),
        // Not the date `10-Dec-1815`.
        [b'-', next, ..] => !line.starts_with(' ') && (*next <= b' ' || rest.contains([':', '=', '['])),
        [b':' | b'-'] => true,
        _ => rest.starts_with(['\t', '→', '|']),
    };
    if is_numbered {
        rest.strip_prefix([':', '-', '\t', '→', '|'])
    } else {
        rest.strip_prefix(" |").or(rest.strip_prefix(" │"))
    }
}

/// Removes the marks of a quoted mail, and those of `curl -v`.
fn without_quoting(mut line: &str) -> &str {
    while let Some(rest) = line.strip_prefix('>') {
        line = rest.strip_prefix(' ').unwrap_or(rest);
    }
    line.strip_prefix("< ").unwrap_or(line)
}

fn without_bullet(content: &str) -> Option<&str> {
    let numbered =
        || trim_digits(content).filter(|rest| content.len() - rest.len() <= 3)?.strip_prefix(['.', ')']);
    let rest = content.strip_prefix(['-', '*', '+', '•', '◦', '–']).or_else(numbered)?;
    (rest.is_empty() || rest.starts_with([' ', '\t'])).then(|| rest.trim_start())
}

fn kind(line: &str) -> Kind {
    let after_rule = line.trim_start_matches(['-', '=', '*', '_', '~', '─', '═', '━']);
    let is_rule = line.len() - after_rule.len() >= 3 && !after_rule.starts_with(char::is_alphabetic);
    let begins = |marks: &[&str]| marks.iter().any(|mark| line.starts_with(mark));
    if line.is_empty() {
        Kind::Blank
    } else if is_rule || matches!(line, "--" | "...") || begins(&["@@ ", "-[ RECORD", "diff --git "]) {
        Kind::Separator
    } else if begins(&["#", ";", "//", "! ", "-- "]) {
        Kind::Comment
    } else {
        Kind::Content
    }
}
