//! Finds the line breaks that a format puts into a long value, and that aren't part of it.
//!
//! Sources: RFC 5545 §3.1, RFC 6350 §3.2, RFC 5322 §2.2.3, YAML 1.2 §6.5 and §7.3.1.

use std::ops::Range;

/// A shorter line below a key is more likely an item than the beginning of a paragraph.
const WRAPPED_BYTES: usize = 40;
/// A card has so many groups of four, and most IBANs have more.
const MIN_GROUPS: usize = 4;

/// The bytes between two parts of a value.
pub struct LineFold {
    /// Where they lie in the text.
    pub span: Range<usize>,
    /// What they stand for: a space, or nothing.
    pub plain: &'static str,
}

#[derive(Clone, Copy)]
struct Line<'t> {
    start: usize,
    indent: usize,
    /// What follows the indentation.
    text: &'t str,
}

impl Line<'_> {
    fn content_start(&self) -> usize {
        self.start + self.indent
    }

    fn end(&self) -> usize {
        self.content_start() + self.text.len()
    }
}

/// How the lines below a key continue its value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    /// vCard and iCalendar break anywhere, and add one space.
    Property,
    /// YAML and mail headers break at a space.
    Words,
    /// The same, unless the lines have keys of their own.
    Below,
}

/// A line whose value goes on in the lines that are indented further.
#[derive(Clone, Copy)]
struct Head {
    column: usize,
    style: Style,
}

/// Returns the folds that may lie inside a value with a form, in order.
pub fn line_folds(text: &str) -> Vec<LineFold> {
    let mut folds = Vec::<LineFold>::new();
    let mut head: Option<Head> = None;
    let mut is_in_card = false;
    let mut is_in_diff = false;
    let mut last = Line { start: 0, indent: 0, text: "" };
    let mut start = 0;
    for whole in text.split_inclusive('\n') {
        let content = whole.trim_start_matches([' ', '\t']);
        let line =
            Line { start, indent: whole.len() - content.len(), text: content.trim_end_matches(['\r', '\n']) };
        start += whole.len();
        is_in_card |= line.text.starts_with("BEGIN:V");
        is_in_diff |= line.text.starts_with("@@ -");
        // The space before a line of context is a margin.
        let follows_change = is_in_diff && line.indent == 1;
        if head.is_none() && line.indent > last.indent && !follows_change {
            head = head_of(&last, is_in_card);
        }
        head = head.filter(|head| continues(*head, &line));
        let fold = between_literals(&last, &line).or_else(|| below_head(head?, &last, &line));
        let fold = fold.or_else(|| amid_groups(&last, &line));
        // A line may hold nothing but one quote, which then belongs to the fold before it.
        let taken = folds.last().map_or(0, |fold| fold.span.end);
        folds.extend(fold.filter(|fold| fold.span.start >= taken));
        last = line;
    }
    folds
}

/// Returns whether a text may have a fold.
#[inline]
pub fn may_have_folds(text: &[u8]) -> bool {
    memchr::memchr_iter(b'\n', text).any(|at| match text[at + 1..] {
        [b' ' | b'\t', ..] => true,
        [b'0'..=b'9' | b'A'..=b'Z' | b'>', ..] => ends_with_group(text[..at].trim_ascii_end()),
        _ => false,
    })
}

fn is_in_group(byte: &u8) -> bool {
    byte.is_ascii_digit() || byte.is_ascii_uppercase()
}

fn ends_with_group(text: &[u8]) -> bool {
    text.last_chunk::<5>().is_some_and(|[space, group @ ..]| *space == b' ' && group.iter().all(is_in_group))
}

/// Reads the end of a sentence's line amid the groups of four in which cards and IBANs are printed.
fn amid_groups(last: &Line<'_>, line: &Line<'_>) -> Option<LineFold> {
    let before = last.text.trim_end_matches(' ');
    if !ends_with_group(before.as_bytes()) {
        return None;
    }
    let after = line.text.trim_start_matches(['>', ' ']);
    let is_group = |word: &&str| word.len() == 4 && word.as_bytes().iter().all(is_in_group);
    let above = before.rsplit(' ').take_while(is_group).count();
    let below = after.split([' ', ',', '.', ';', ')']).take_while(is_group).count();
    let is_sentence = before
        .rsplit(' ')
        .nth(above)
        .is_some_and(|word| word.ends_with(|last: char| last.is_alphabetic() || last == ':'));
    let goes_on = below > 0 || after.starts_with(|first: char| first.is_ascii_digit());
    let span = last.content_start() + before.len()..line.end() - after.len();
    (is_sentence && goes_on && above + below >= MIN_GROUPS).then_some(LineFold { span, plain: " " })
}

/// Returns the line breaks of one value that an indentation follows, each as a space.
pub fn indented_breaks(text: &str, value: Range<usize>) -> Vec<LineFold> {
    let fold = |at: usize| {
        let after = &text[at + 1..value.end];
        let indent = after.len() - after.trim_start_matches(' ').len();
        let start = at - usize::from(text[value.start..at].ends_with('\r'));
        (indent > 0).then_some(LineFold { span: start..at + 1 + indent, plain: " " })
    };
    memchr::memchr_iter(b'\n', &text.as_bytes()[value.clone()])
        .filter_map(|at| fold(value.start + at))
        .collect()
}

fn head_of(line: &Line<'_>, is_in_card: bool) -> Option<Head> {
    let entry = line.text.trim_start_matches(['-', ' ']);
    let column = line.indent + line.text.len() - entry.len();
    let Some((key, value)) = entry.split_once([':', ';']) else {
        return line.text.starts_with("- ").then_some(Head { column: line.indent, style: Style::Words });
    };
    let name = key.rsplit('.').next().unwrap_or(key);
    let is_standard = name.len() > 1 && name.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'-');
    let style = match value.trim() {
        _ if matches!(name, "BEGIN" | "END") => return None,
        _ if is_in_card || (is_standard && !value.is_empty() && !value.starts_with(' ')) => Style::Property,
        "" if !key.contains([' ', '(']) => Style::Below,
        "" | "|" | "|-" | "|+" => return None,
        _ => Style::Words,
    };
    Some(Head { column, style })
}

fn continues(head: Head, line: &Line<'_>) -> bool {
    let is_entry = || line.text.starts_with("- ") || line.text.ends_with(':') || line.text.contains(": ");
    line.indent > head.column && (head.style != Style::Below || !is_entry())
}

fn below_head(head: Head, last: &Line<'_>, line: &Line<'_>) -> Option<LineFold> {
    if head.style == Style::Property {
        return Some(LineFold { span: last.end()..line.start + head.column + 1, plain: "" });
    }
    // In YAML's double quotes a backslash escapes the break, and another the space after it.
    if last.text.ends_with('\\') {
        let end = line.content_start() + usize::from(line.text.starts_with("\\ "));
        return Some(LineFold { span: last.end() - 1..end, plain: "" });
    }
    // Of the values with a form, only numbers have spaces.
    let before = last.text.trim_end_matches(' ');
    let is_in_number = match (before.as_bytes(), line.text.as_bytes()) {
        ([.., b'0'..=b'9'], [b'0'..=b'9' | b'A'..=b'Z' | b'(', ..])
        | ([.., b'A'..=b'Z' | b')'], [b'0'..=b'9', ..]) => true,
        ([.., b'A'..=b'Z'], [b'A'..=b'Z', ..]) => line.text.contains(|sign: char| sign.is_ascii_digit()),
        _ => false,
    };
    let is_wrapped = head.style == Style::Words || before.len() >= WRAPPED_BYTES;
    let span = last.content_start() + before.len()..line.content_start();
    (is_in_number && is_wrapped).then_some(LineFold { span, plain: " " })
}

/// Reads the quotes between the parts of a string. Without a space, a `+` or the `b` of bytes there, the parts may be a list's items.
fn between_literals(last: &Line<'_>, line: &Line<'_>) -> Option<LineFold> {
    const QUOTES: [char; 2] = ['\'', '"'];
    let after = line.text.strip_prefix('b').unwrap_or(line.text).strip_prefix(QUOTES)?;
    let before = last.text.strip_suffix(" +").unwrap_or(last.text).strip_suffix(QUOTES)?;
    let is_one_string = before.ends_with(' ')
        || after.starts_with(' ')
        || last.text.ends_with('+')
        || line.text.starts_with('b');
    let span = last.content_start() + before.len()..line.end() - after.len();
    (is_one_string && line.indent > 0).then_some(LineFold { span, plain: "" })
}
