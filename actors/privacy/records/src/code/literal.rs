//! Reads bracketed data as programs print it: JSON, Python's `repr`, Node's `inspect`, Rust's `Debug`, Java's `toString` and their like.
//!
//! One tolerant grammar covers them all. A bracket holds items, an item is a value with or without a key, and what is neither is skipped.

mod folded;
mod intact;
mod pairs;
mod quoted;
mod syntax;
#[cfg(test)]
#[path = "../../tests/unit/literal.rs"]
mod tests;

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{
    Container, Escapes, Form, Input, Key, MAX_NESTING, Records, Value,
    bytes::{after_spaces, closer_of, is_word_byte, line_end, run_end, window},
    notices,
};

use self::{
    intact::Intact,
    quoted::{Quoted, quoted},
    syntax::{
        Bracket, KEY_WORDS, after_blanks, block_before, bracket, holds_data, is_mask, member, names_block,
        unquoted_end,
    },
};
use super::nesting::Nesting;

/// So many items in a row that are no data end a literal that was cut off.
const MAX_SKIPPED: usize = 4;
const NULLS: [&str; 9] = ["None", "null", "NULL", "nil", "<nil>", "<null>", "undefined", "nan", "NaN"];
/// Types that wrap an unquoted value.
const WRAPPERS: [&str; 8] = ["Some", "Ok", "Optional", "Just", "Number", "NumberLong", "Long", "int"];
/// Functions whose value is their one string.
const CONVERSIONS: [&str; 7] = ["str", "bytes", "bytearray", "string", "text", "pa.scalar", "tensor"];
/// The types with lower-case names. Any other such name before a bracket is a function's.
const BUILT_IN: [&str; 10] =
    ["array", "map", "dict", "list", "set", "frozenset", "tuple", "deque", "bytearray", "dict_items"];

/// Reads the literal that begins at `input.start`, as the value of a key. Returns its end, or `None` if no literal begins there.
///
/// `None` costs a bounded look ahead, and adds no events.
pub(crate) fn literal<'t>(input: Input<'t, '_>, key: Key<'t>, records: &mut Records<'t>) -> Option<usize> {
    let bytes = input.text.as_bytes();
    let first = bracket(bytes, input.start)?;
    if !is_container(input.text, &first) {
        return None;
    }
    Some(Reader::new(input.text, records).read(key, input.start, &first).end)
}

/// Returns the end of the rows or records in brackets that begin a text and end a line, as a program prints them.
pub(crate) fn printed_end(input: Input<'_, '_>) -> Option<usize> {
    let text = &input.text[input.start..];
    let first = text.trim_start_matches(['[', '{', ' ', '\r', '\n']);
    let brackets = &text[..text.len() - first.len()];
    let holds_records = brackets.contains('{') || brackets.matches('[').count() > 1;
    if !holds_records || !first.starts_with(['"', '\'']) {
        return None;
    }
    let end = literal(input, None, &mut Records::default())?;
    input.text[end..].starts_with(['\r', '\n']).then_some(end)
}

/// Reads the literals amid other text. Returns the ranges of those that it has understood completely, or else of their intact records.
pub(crate) fn literals<'t>(input: Input<'t, '_>, records: &mut Records<'t>) -> Vec<Range<usize>> {
    let bytes = input.text.as_bytes();
    let mut ranges = Vec::new();
    let mut read_to = input.start;
    let mut at = input.start;
    loop {
        at = run_end(bytes, at, |byte| !matches!(byte, b'{' | b'[' | b'(' | b'<'));
        if at == bytes.len() {
            return ranges;
        }
        let name_length = bytes[read_to..at].iter().rev().take_while(|byte| is_word_byte(**byte)).count();
        let start = if bytes[read_to..at].ends_with(b"#") { at - 1 } else { at - name_length };
        let block = block_before(input.text, read_to..at);
        let start = block.as_ref().map_or(start, |block| block.name.start);
        let first = block.or_else(|| bracket(bytes, start)).or_else(|| bracket(bytes, at));
        // `${NAME:-default}` is a variable, not a map.
        let is_variable = bytes[..=at].ends_with(b"${");
        match first {
            Some(first) if !is_variable && holds_data(bytes, &first) && !is_aside(bytes, &first) => {
                let reading = Reader::new(input.text, records).read(None, start, &first);
                pairs::read(input.part(start..reading.end), &reading.pairs, records);
                ranges.extend(reading.intact);
                at = reading.end;
            }
            _ => at += 1,
        }
        read_to = at;
    }
}

/// Returns whether a bracket in prose begins with a label, as in `(note: see below)`. The label's value has no certain end.
fn is_aside(bytes: &[u8], bracket: &Bracket) -> bool {
    bracket.name.is_empty()
        && bracket.opener != b'{'
        && member(bytes, bracket.inside, KEY_WORDS)
            .is_some_and(|first| quoted(bytes, after_spaces(bytes, first.end)).is_none())
}

/// Returns whether a bracket in the place of a value holds values. Otherwise it is part of one, as in `(415) 555-0132`.
fn is_container(text: &str, bracket: &Bracket) -> bool {
    let bytes = window(text.as_bytes(), bracket.inside, 128);
    let name = &text[bracket.name.clone()];
    let is_list = name.is_empty() && bracket.opener == b'[' && !is_mask(bytes, bracket.inside);
    is_list
        || is_wrapper(name)
        || bytes.get(after_blanks(bytes, bracket.inside)) == Some(&closer_of(bracket.opener))
        || holds_data(text.as_bytes(), bracket)
}

/// Returns whether an unquoted value is a reference or a call.
fn is_expression(value: &str) -> bool {
    let rest = value.trim_start_matches(|sign: char| sign.is_ascii_alphabetic() || matches!(sign, '_' | '.'));
    let is_call = value.starts_with(|first: char| first.is_ascii_lowercase())
        && matches!(rest.as_bytes(), [b'(', b'A'..=b'z', .., b')'] | [b'[', b'A'..=b'z', .., b']']);
    is_call || ["${", "{{", "$(", "..."].iter().any(|prefix| value.starts_with(prefix))
}

/// What the items of a bracket are.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Items {
    Values,
    /// Pairs of a key and a value, as in `OrderedDict([('a', 1)])`.
    Pairs,
    /// The arguments of a function. Only those with a key are values.
    Arguments,
}

#[derive(Clone, Copy)]
struct Frame {
    opener: u8,
    items: Items,
    /// Whether its first item is on the bracket's line.
    is_inline: bool,
    /// Whether it takes a place in its list even if it is empty.
    is_item: bool,
}

impl Frame {
    /// Returns whether it may be a collection in YAML's flow style.
    fn may_fold(self) -> bool {
        matches!(self.opener, b'{' | b'[') && self.is_inline
    }
}

struct Reading {
    end: usize,
    intact: Vec<Range<usize>>,
    /// Where the tuples begin that are a dictionary's members.
    pairs: Vec<usize>,
}

struct Reader<'t, 'r> {
    text: &'t str,
    bytes: &'t [u8],
    at: usize,
    frames: Vec<Frame>,
    nesting: Nesting<'t, 'r>,
    /// How many items were skipped since the last value.
    skipped: usize,
    intact: Intact,
    pairs: Vec<usize>,
}

impl<'t, 'r> Reader<'t, 'r> {
    fn new(text: &'t str, records: &'r mut Records<'t>) -> Self {
        let bytes = text.as_bytes();
        let nesting = Nesting::new(records);
        Self {
            text,
            bytes,
            at: 0,
            frames: Vec::new(),
            nesting,
            skipped: 0,
            intact: Intact::default(),
            pairs: Vec::new(),
        }
    }

    fn read(mut self, key: Key<'t>, start: usize, first: &Bracket) -> Reading {
        self.open(key, start, first);
        while let Some(&frame) = self.frames.last() {
            if self.skipped > MAX_SKIPPED || self.frames.len() > MAX_NESTING || !self.next_item(frame) {
                break;
            }
            match self.bytes[self.at] {
                b')' if frame.items == Items::Pairs => self.at += 1,
                b'>' if frame.opener == b'<' => self.close(b'>'),
                b']' if self.ends_damaged_row() => self.skip_to(self.at + 1),
                closer @ (b')' | b']' | b'}') => self.close(closer),
                _ => self.item(frame),
            }
        }
        for _ in 0..self.frames.len() {
            self.nesting.pop(self.at);
        }
        Reading { end: self.at, intact: self.intact.into_ranges(), pairs: self.pairs }
    }

    /// Moves over separators and comments. Returns whether the literal continues.
    fn next_item(&mut self, frame: Frame) -> bool {
        let mut expects_item = self.bytes[self.at - 1] == frame.opener;
        loop {
            match self.bytes[self.at..] {
                [] => return false,
                [b',' | b';', ..] => {
                    expects_item = true;
                    self.at += 1;
                }
                [b'\n', next, ..]
                    if next != b' '
                        && let Some(end) = notices::notice_end(self.text, self.at + 1) =>
                {
                    self.skip_to(end);
                }
                // The next line of a log, after one that was cut off.
                [b'\n', next, ..] if frame.is_inline && !expects_item && !b" \t,)]}".contains(&next) => {
                    return false;
                }
                [b' ' | b'\t' | b'\r' | b'\n', ..] => self.at += 1,
                [b'\\', b'n' | b'r' | b't', ..] => self.at += 2,
                // A row that is commented out still has its headings.
                [b'/', b'/', ..] | [b'#', b' ', ..]
                    if frame.opener == b'[' && self.begins_row(self.at + 2) =>
                {
                    self.at += 2
                }
                [b'/', b'/', ..] | [b'#', b' ', ..] => self.skip_to(line_end(self.bytes, self.at)),
                [b'/', b'*', ..] => {
                    let length = memchr::memmem::find(&self.bytes[self.at..], b"*/");
                    self.skip_to(length.map_or(self.bytes.len(), |length| self.at + length + 2));
                }
                _ => return true,
            }
        }
    }

    fn begins_row(&self, at: usize) -> bool {
        matches!(self.bytes[after_spaces(self.bytes, at)..], [b'[' | b'(', b'"' | b'\'' | b'0'..=b'9', ..])
    }

    /// Returns whether a `]` ends a row that has lost its `[`. If it ended an object's list, a key would follow, and not another row.
    fn ends_damaged_row(&self) -> bool {
        let is_in_member = matches!(
            self.frames[..],
            [.., Frame { opener: b'{', .. }, Frame { opener: b'[', is_item: false, .. }]
        );
        if !is_in_member || !self.bytes[self.at..].starts_with(b"],") {
            return false;
        }
        let next = after_blanks(self.bytes, self.at + 2);
        self.bytes.get(next) == Some(&b'[') && member(self.bytes, next, 1).is_none()
    }

    fn skip_to(&mut self, end: usize) {
        self.at = end;
        self.intact.damage();
    }

    fn item(&mut self, frame: Frame) {
        if frame.items == Items::Pairs
            && self.bytes[self.at] == b'('
            && let Some(key) = quoted(self.bytes, self.at + 1)
        {
            self.pairs.push(self.at);
            self.at = after_blanks(self.bytes, run_end(self.bytes, key.end, |byte| byte == b','));
            let pair = Frame { opener: b'(', ..frame };
            return self.value(Some(Cow::Borrowed(&self.text[key.inside])), pair);
        }
        let Some(found) = member(self.bytes, self.at, KEY_WORDS) else { return self.value(None, frame) };
        self.skipped = 0;
        self.at = found.end;
        let key = found.key.map(|key| &self.text[key]);
        if let Some(start) = self.value_start(key.unwrap_or_default()) {
            self.at = start;
            self.value(key.map(Cow::Borrowed), frame);
        }
    }

    /// Returns where the value after a key's sign begins, unless it is empty.
    fn value_start(&self, key: &str) -> Option<usize> {
        let start = after_blanks(self.bytes, self.at);
        let gap = &self.bytes[self.at..start];
        // Go prints an empty field as `{Name: Age:3}`.
        let is_go_field = key.starts_with(char::is_uppercase)
            && self.bytes[..self.at].ends_with(b":")
            && self.bytes.get(start).is_some_and(u8::is_ascii_uppercase);
        let may_be_key = gap.contains(&b'\n') || (!gap.is_empty() && is_go_field);
        if may_be_key && member(self.bytes, start, 1).is_some() {
            return None;
        }
        // PHP's `string(3) "Ada"`.
        if self.bytes[start..].starts_with(b"string(") {
            let digits_end = run_end(self.bytes, start + 7, |byte| byte.is_ascii_digit());
            if self.bytes[digits_end..].starts_with(b") \"") {
                return Some(digits_end + 2);
            }
        }
        Some(start)
    }

    fn value(&mut self, key: Key<'t>, frame: Frame) {
        let is_argument = key.is_none() && frame.items == Items::Arguments;
        if let Some(mut string) = quoted(self.bytes, self.at) {
            if !string.is_closed() && frame.may_fold() {
                string = folded::whole_string(self.bytes, &string).unwrap_or(string);
            }
            if key.is_none() {
                string = folded::joined_item(self.bytes, string);
            }
            if is_argument { self.skip_to(string.end) } else { self.strings(&key, string) }
        } else if let Some(inner) = bracket(self.bytes, self.at)
            && is_container(self.text, &inner)
        {
            self.bracketed(key, &inner);
        } else {
            self.unquoted(key, frame);
        }
    }

    /// Adds a string, and the parts that `pprint` and `inspect` wrap onto further lines.
    fn strings(&mut self, key: &Key<'t>, mut string: Quoted) {
        loop {
            self.at = string.end;
            if !string.is_closed() {
                self.intact.damage();
            }
            self.add(key.clone(), string.inside, string.escapes);
            let line_break = run_end(self.bytes, self.at, |byte| matches!(byte, b' ' | b'+' | b'\r'));
            if key.is_none() || !self.bytes[line_break..].starts_with(b"\n ") {
                return;
            }
            let next = after_spaces(self.bytes, line_break + 1);
            match quoted(self.bytes, next) {
                Some(part) if member(self.bytes, next, 1).is_none() => string = part,
                _ => return,
            }
        }
    }

    fn unquoted(&mut self, key: Key<'t>, frame: Frame) {
        let start = self.at;
        self.at = unquoted_end(self.bytes, start, frame.opener, key.is_some());
        let has_words = || {
            key.is_none()
                && self.bytes[start..self.at].contains(&b' ')
                && self.bytes[start].is_ascii_alphabetic()
        };
        let may_go_on = if frame.opener == b'{' { key.is_some() } else { has_words() };
        if may_go_on && frame.may_fold() {
            self.at = folded::plain_end(self.bytes, self.at, frame.opener);
        }
        let value = self.text[start..self.at].trim_end();
        let next = self.bytes.get(self.at);
        let is_delimited = next.is_none_or(|byte| b",;)]}\r\n".contains(byte));
        let is_item = is_delimited && frame.items == Items::Values && b"[(".contains(&frame.opener);
        if key.is_none() && !is_item {
            self.skipped += 1;
            self.intact.damage();
        } else if NULLS.contains(&value) || is_expression(value) {
            self.add(key, start..start, Escapes::None);
        } else {
            self.add(key, start..start + value.len(), Escapes::None);
        }
    }

    fn add(&mut self, key: Key<'t>, span: Range<usize>, escapes: Escapes) {
        self.skipped = 0;
        if !span.is_empty() {
            self.nesting.value(Value { key, span, form: Form::Data, escapes });
        } else {
            self.nesting.null(key, span.start);
        }
    }

    /// Reads a bracket in the place of a value. `Decimal('1')` and `date(1984, 3, 9)` are one value each.
    fn bracketed(&mut self, key: Key<'t>, inner: &Bracket) {
        let name = &self.text[inner.name.clone()];
        let start = self.at;
        let first = after_blanks(self.bytes, inner.inside);
        let is_date = ["date", "Date", "datetime", "DateTime"].iter().any(|date| name.ends_with(date));
        if is_date && inner.opener == b'(' && self.bytes.get(first).is_some_and(u8::is_ascii_digit) {
            let end = run_end(self.bytes, first, |byte| byte.is_ascii_digit() || b", -".contains(&byte));
            let numbers = self.text[first..end].trim_end_matches([',', ' ']);
            self.add(key, first..first + numbers.len(), Escapes::None);
            self.push(
                None,
                start,
                Frame { opener: b'(', items: Items::Arguments, is_inline: true, is_item: false },
            );
            self.at = end;
        } else if let Some(sole) = self.sole_value(name, inner, first) {
            self.add(key, sole.inside, sole.escapes);
            self.at = sole.end;
        } else {
            self.open(key, start, inner);
        }
    }

    /// Returns the only value in a type's bracket, with the offset after the bracket as its end.
    fn sole_value(&self, name: &str, inner: &Bracket, first: usize) -> Option<Quoted> {
        let is_wrapper = is_wrapper(name);
        if !is_wrapper
            && (name.is_empty()
                || inner.opener != b'('
                || (is_function(name) && !CONVERSIONS.contains(&name)))
        {
            return None;
        }
        let value = quoted(self.bytes, first).or_else(|| {
            let end = run_end(self.bytes, first, |byte| !b"()[]{}<\r\n".contains(&byte));
            let length = self.text[first..end].trim_end_matches([',', ' ']).len();
            is_wrapper.then_some(Quoted { inside: first..first + length, end, escapes: Escapes::None })
        })?;
        let close = after_blanks(self.bytes, run_end(self.bytes, value.end, |byte| byte == b','));
        (self.bytes.get(close) == Some(&closer_of(inner.opener)))
            .then_some(Quoted { end: close + 1, ..value })
    }

    fn open(&mut self, key: Key<'t>, start: usize, bracket: &Bracket) {
        let name = &self.text[bracket.name.clone()];
        let key = key.or_else(|| names_block(self.text, bracket).then_some(Cow::Borrowed(name)));
        let first = after_blanks(self.bytes, bracket.inside);
        let is_inline = !self.bytes[bracket.inside..first].contains(&b'\n');
        let is_dictionary = ["Dict", "DictRow", "dict", "items"].iter().any(|ending| name.ends_with(ending));
        let mut frame =
            Frame { opener: bracket.opener, items: Items::Values, is_inline, is_item: key.is_none() };
        self.at = bracket.inside;
        if is_dictionary && bracket.opener == b'(' && self.bytes[first..].starts_with(b"[(") {
            frame = Frame { opener: b'[', items: Items::Pairs, ..frame };
            self.at = first + 1;
        } else if is_function(name) && bracket.opener != b'{' {
            frame.items = Items::Arguments;
        }
        self.push(key, start, frame);
    }

    fn push(&mut self, key: Key<'t>, start: usize, frame: Frame) {
        self.frames.push(frame);
        self.intact.open(start);
        self.nesting.push(key, Container::List, start);
    }

    /// Closes the innermost bracket of a kind, and those in it that were left open.
    fn close(&mut self, closer: u8) {
        self.at += 1;
        let Some(depth) = self.frames.iter().rposition(|frame| closer_of(frame.opener) == closer) else {
            self.skipped += 1;
            self.intact.damage();
            return;
        };
        if depth + 1 < self.frames.len() {
            self.intact.damage();
        }
        while self.frames.len() > depth
            && let Some(frame) = self.frames.pop()
        {
            self.at += usize::from(frame.items == Items::Pairs && self.bytes[self.at..].starts_with(b")"));
            self.intact.close(self.at, frame.opener);
            if !self.nesting.pop(self.at) && frame.is_item {
                self.nesting.null(None, self.at);
            }
        }
    }
}

/// Returns whether a type's bracket holds one value. `numpy` prints its scalars so: `np.str_('Ada')`, `np.int64(3)`.
fn is_wrapper(name: &str) -> bool {
    let is_scalar = |name: &str| name.ends_with(|last: char| last == '_' || last.is_ascii_digit());
    WRAPPERS.contains(&name)
        || name.strip_prefix("np.").or(name.strip_prefix("numpy.")).is_some_and(is_scalar)
}

fn is_function(name: &str) -> bool {
    let last = name.rsplit(['.', ':']).next().unwrap_or_default();
    last.starts_with(|first: char| first.is_ascii_lowercase()) && !BUILT_IN.contains(&last)
}
