//! Finds the slots that a value's own line shows, so that a piece of a file is read as the whole file is.

use std::ops::Range;

use super::{Gaps, Slot};

/// How far before a value its tag begins at most.
const TAG_BYTES: usize = 512;
/// Programs that are often run without an option.
const PROGRAMS: [&str; 12] =
    ["echo", "printf", "grep", "cd", "ls", "cp", "mv", "rm", "mkdir", "curl", "git", "sudo"];

fn content(text: &str) -> &str {
    text.trim_start_matches(['\u{feff}', ' ', '\r', '\n'])
}

pub(super) fn is_card(text: &str) -> bool {
    ["BEGIN:VCARD", "BEGIN:VCALENDAR"].iter().any(|start| content(text).starts_with(start))
}

pub(super) fn assign(text: &str, gaps: &mut Gaps) {
    let is_card = is_card(text);
    let is_document = content(text).starts_with('<') && text.contains("</");
    let mut start = 0;
    for line in text.split_inclusive('\n') {
        let range = start..start + line.len();
        start = range.end;
        if !gaps.has_unknown(&range) {
            continue;
        }
        if is_card {
            // Parameters have other rules.
            let value = if line.starts_with(' ') { 0 } else { line.find(':').unwrap_or(0) };
            gaps.assign(range.start + value..range.end, |_| Some(Slot::Card));
        } else if is_document || has_tags(line.trim()) {
            gaps.assign(range.clone(), |span| in_markup(text, span.start, is_document));
        } else if line.trim_start().starts_with('|') {
            gaps.assign(range.clone(), |_| Some(Slot::MarkdownCell));
        }
        let mut reader = Line::new(line.trim_end());
        gaps.assign(range.clone(), |span| {
            Some(reader.slot(span.start - range.start..span.end - range.start))
        });
    }
}

fn has_tags(line: &str) -> bool {
    line.starts_with('<') && line.ends_with('>') && (line.contains("</") || line.contains("=\""))
}

fn in_markup(text: &str, at: usize, is_document: bool) -> Option<Slot> {
    let before = &text[text.ceil_char_boundary(at.saturating_sub(TAG_BYTES))..at];
    let is_open = |opener: &str, closer: &str| {
        before.rsplit_once(opener).is_some_and(|(_, rest)| !rest.contains(closer))
    };
    if is_open("<![CDATA[", "]]>") {
        return Some(Slot::Plain);
    }
    if is_open("<script", "</script") {
        return None;
    }
    if is_open("<", ">") {
        Some(Slot::Attribute)
    } else {
        (is_document || before.contains('>')).then_some(Slot::Element)
    }
}

/// A line, and the quotes that are open where it has been read to.
struct Line<'t> {
    text: &'t str,
    is_command: bool,
    /// A quote opens nothing if it is the last of its kind.
    last_single: usize,
    last_double: usize,
    at: usize,
    outer: Option<u8>,
    is_nested: bool,
}

impl<'t> Line<'t> {
    fn new(text: &'t str) -> Self {
        Self {
            text,
            is_command: is_command(text),
            last_single: text.rfind('\'').unwrap_or(0),
            last_double: text.rfind('"').unwrap_or(0),
            at: 0,
            outer: None,
            is_nested: false,
        }
    }

    /// Spans must ascend.
    fn slot(&mut self, span: Range<usize>) -> Slot {
        while self.at < span.start {
            self.step(span.start);
        }
        match self.outer {
            Some(_) if self.is_nested => Slot::Nested,
            Some(b'\'') => Slot::SingleQuoted,
            Some(_) if self.is_command => Slot::CommandString,
            Some(_) => Slot::DoubleQuoted,
            None if self.is_command => Slot::Command,
            None if span.end == self.text.len() => setting(&self.text[..span.start]).unwrap_or(Slot::Plain),
            None => Slot::Plain,
        }
    }

    /// Reads the next sign before the value that begins at `value`.
    fn step(&mut self, value: usize) {
        let bytes = self.text.as_bytes();
        let at = self.at;
        self.at += 1;
        let follows_word = bytes[..at].last().is_some_and(u8::is_ascii_alphanumeric);
        let is_apostrophe = follows_word && bytes.get(at + 1).is_some_and(u8::is_ascii_alphabetic);
        match (self.outer, &bytes[at..]) {
            (None, [b'"', ..]) if at < self.last_double => self.outer = Some(b'"'),
            // A prefix may stand before the quote: `b'…'`, `-p'…'`.
            (None, [b'\'', ..]) if at < self.last_single && (!follows_word || self.at == value) => {
                self.outer = Some(b'\'');
            }
            (Some(b'"'), [b'\\', next, ..]) => {
                self.is_nested ^= *next == b'"';
                self.at += 1;
            }
            (Some(b'\''), [b'\\' | b'\'', b'\'', ..]) => self.at += 1,
            (Some(_), [b'\'', ..]) if is_apostrophe => {}
            (Some(outer), [quote, ..]) if *quote == outer => {
                self.outer = None;
                self.is_nested = false;
            }
            (Some(_), [b'\'' | b'"', ..]) => self.is_nested = !self.is_nested && !follows_word,
            _ => {}
        }
    }
}

fn is_command(line: &str) -> bool {
    let mut words = line.split_ascii_whitespace().skip_while(|word| matches!(*word, "$" | "RUN"));
    let Some(program) = words.next() else { return false };
    let is_program = program
        .starts_with(|first: char| first.is_ascii_lowercase() || matches!(first, '.' | '/'))
        && program.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-./".contains(&byte));
    let is_option = |word: &str| matches!(word.as_bytes(), [b'-', b'-', b'a'..=b'z', ..] | [b'-', b'a'..=b'z' | b'A'..=b'Z', ..]);
    let is_assignment = words.clone().next() == Some("=");
    is_program && !is_assignment && (PROGRAMS.contains(&program) || words.any(is_option))
}

/// Reads what stands before a value that ends its line. A label for people, such as `Address:`, is no setting.
fn setting(before: &str) -> Option<Slot> {
    let head = before.trim().trim_start_matches("- ").trim_start_matches("export ");
    let sign = head.chars().next_back().filter(|sign| matches!(sign, ':' | '='))?;
    let key = head[..head.len() - 1].trim_end();
    let is_key = key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte));
    let is_label = key.starts_with(char::is_uppercase) && key.contains(char::is_lowercase);
    (is_key && !key.is_empty() && !is_label).then_some(Slot::Setting(sign))
}
