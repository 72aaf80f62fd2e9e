//! Reads keys in free text: Python's reprs, `key: value`, `KEY=value`, query strings, XML elements, and the headings of CSV and Markdown tables.

use ahash::AHashSet;

use crate::{
    groups::Groups,
    hit::{Basis, Hit},
    keys::{Key, MAX_KEY_BYTES, Role},
    plausible,
    rule::Rule,
    source_code,
    text::Scan,
    words::{escape_rest, run_end, run_start},
};

const QUOTED_BYTES: usize = 8_192;
/// How far from other personal data a line such as `Name: …` stands at most.
const NEIGHBOUR_BYTES: usize = 300;
const MAX_COLUMNS: usize = 256;

fn is_key_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.' | b' ' | 0x80..)
}

/// Returns whether a text begins with a backslash that is no JSON escape and continues no line.
fn is_plain_backslash(text: &[u8]) -> bool {
    matches!(text, [b'\\', next, ..] if next.is_ascii_graphic() && !br#""\/bfnrtu"#.contains(next))
}

impl<'d> Scan<'d, '_> {
    /// Returns the key before a `:` or `=`.
    fn key_before(&self, sign: usize) -> Key<'d> {
        let bytes = self.bytes;
        let end = run_start(bytes, sign, 24, |byte| {
            matches!(byte, b' ' | b'"' | b'\'' | b'\\' | b'*' | b'`' | b']')
        });
        let is_word = bytes[sign] == b'=' && end == sign;
        let start =
            run_start(bytes, end, MAX_KEY_BYTES, |byte| is_key_byte(byte) && !(is_word && byte == b' '));
        let key = &bytes[start + escape_rest(&bytes[..end], start)..end];
        let sentence = key.windows(2).rposition(|pair| matches!(pair, b". " | b"  ")).unwrap_or(0);
        self.detector.keys.read(&key[sentence..])
    }

    /// Looks at the key and value around a `:` or `=`. Returns the end of what was read.
    pub(crate) fn pair(&mut self, sign: usize) -> usize {
        let bytes = self.bytes;
        if bytes[..sign].last().is_none_or(|byte| b":=!<>".contains(byte))
            || bytes[sign + 1..].starts_with(&[bytes[sign]])
        {
            return sign;
        }
        let key = self.key_before(sign);
        if !key.is_field() && !matches!(key.role, Role::Serial | Role::Version) {
            return sign;
        }
        let mut start = sign + 1 + usize::from(matches!(bytes[sign..], [b'=', b'>', ..] | [b':', b'=', ..]));
        start += if bytes[start..].starts_with(b"** ") { 2 } else { 0 };
        start = run_end(bytes, start, |byte| matches!(byte, b' ' | b'\t'));
        let (start, end, is_quoted) = match quoted(bytes, start) {
            Some((start, end)) => (start, end, true),
            None => (start, start, false),
        };
        let is_word = bytes[sign] == b'=' && start == sign + 1;
        if matches!(key.role, Role::Serial | Role::Version) {
            let end = run_end(bytes, start, |byte| byte.is_ascii_digit() || matches!(byte, b'.' | b'-'));
            self.serials.push((start, end, key.role));
        }
        let strong = key.rules.iter().map(|rule| (&**rule, Basis::Surroundings));
        let mut read = sign;
        for (rule, basis) in strong.chain(key.weak.map(|rule| (rule, Basis::Weak))) {
            let is_code = if is_quoted {
                source_code::ends_prompt(bytes, start, end)
            } else {
                source_code::starts_name(self.text, sign, start)
            };
            if is_code && rule.data_type.is_secret() {
                continue;
            }
            let (end, read_to) =
                if is_quoted { (end, sign) } else { self.unquoted_end(rule, start, is_word) };
            read = read.max(read_to);
            self.value(rule, start, end, basis);
        }
        read
    }

    /// Looks at the text of the XML element that may begin at an offset.
    pub(crate) fn element(&mut self, open: usize) {
        let close =
            run_end(self.bytes, open + 1, |byte| byte.is_ascii_alphanumeric() || b"_-:".contains(&byte));
        if self.bytes.get(close) == Some(&b'>') {
            let end = run_end(self.bytes, close, |byte| byte != b'<');
            if self.bytes[end..].starts_with(b"</") {
                self.cell(self.detector.keys.read(&self.bytes[open + 1..close]), close + 1, end);
            }
        }
    }

    fn cell(&mut self, key: Key<'d>, start: usize, end: usize) {
        self.field(key.rules, start, end);
        if let Some(rule) = key.weak {
            self.value(rule, start, end, Basis::Weak);
        }
    }

    /// Returns where a value without quotes ends, and up to where it can hold no further key.
    fn unquoted_end(&self, rule: &Rule, start: usize, is_word: bool) -> (usize, usize) {
        let bytes = self.bytes;
        let is_secret = rule.data_type.is_secret();
        let is_address = rule.row.name == "LOCATION";
        let is_value_byte = |byte| match byte {
            ..b' ' | b'"' | b'`' | b'\\' => false,
            b' ' => !is_secret && !is_word,
            b'&' | b';' => is_secret && !is_word,
            b',' => is_secret || is_address,
            b':' | b'=' | b'|' | b'{' | b'}' | b'[' | b']' | b'<' | b'>' => is_secret,
            _ => true,
        };
        let mut end = run_end(bytes, start, is_value_byte);
        while is_secret && is_plain_backslash(&bytes[end..]) {
            end = run_end(bytes, end + 1, is_value_byte);
        }
        let mut value = &self.text[start..end];
        if is_secret {
            value = value.trim_end_matches([',', ';', '.', '\'']);
            let ends_line = matches!(bytes.get(end), None | Some(b'\n' | b'\r' | b'\\' | b'"'));
            let is_prose = !is_word && !ends_line && value.bytes().all(|byte| byte.is_ascii_alphabetic());
            if is_prose || plausible::is_code(value) {
                return (start, end);
            }
            return (start + value.trim_end_matches([')', '}']).len(), end);
        }
        if let Some(b':' | b'=') = bytes.get(end) {
            // The last words are the next key.
            value = value.rsplit_once(',').or(value.rsplit_once(' ')).map_or(value, |(value, _)| value);
        }
        if rule.row.name == "PERSON" {
            value = plausible::leading_name(value);
        } else if rule.row.shape.is_empty() {
            let sentence = value
                .match_indices(". ")
                .find(|(at, _)| run_start(value.as_bytes(), *at, 5, |byte| byte != b' ') + 5 == *at);
            value = &value[..sentence.map_or(value.len(), |(at, _)| at)];
        }
        (start + value.trim_end_matches([' ', ',', '.', ')', '\'']).len(), start)
    }

    /// Reads the rows below each line that names fields between commas, semicolons, tabs or bars.
    pub(crate) fn tables(&mut self) {
        let mut columns = Vec::new();
        let mut delimiter = b',';
        let mut start = 0;
        let mut row = Vec::new();
        for line in self.text.split_inclusive('\n') {
            let line = line.trim_end_matches(['\n', '\r']).as_bytes();
            let offset = start;
            start = run_end(self.bytes, start + line.len(), |byte| byte == b'\r') + 1;
            if !columns.is_empty() {
                cells(line, delimiter, &mut row);
                if row.len() == columns.len() {
                    for (key, (from, to)) in columns.iter().zip(&row) {
                        self.cell(*key, offset + from, offset + to);
                    }
                    continue;
                }
                if !line.is_empty() && line.iter().all(|byte| b"-+=|: ".contains(byte)) {
                    continue;
                }
                columns.clear();
            }
            let Some(first) = line.iter().take(MAX_KEY_BYTES).find(|byte| b",;\t|".contains(byte)) else {
                continue;
            };
            delimiter = *first;
            cells(line, delimiter, &mut row);
            let headings = row.iter().map(|(from, to)| &line[*from..*to]);
            let is_heading = |cell: &[u8]| {
                cell.len() <= MAX_KEY_BYTES
                    && cell.iter().all(|byte| is_key_byte(*byte) || b"*#/()".contains(byte))
                    && cell.trim_ascii().split(|byte| *byte == b' ').count() <= 4
            };
            // A line that ends in a comma is code or prose.
            if headings.clone().all(is_heading) && !line.ends_with(b",") && !line.ends_with(b";") {
                columns.extend(headings.map(|cell| self.detector.keys.read(cell.trim_ascii())));
                if !columns.iter().any(Key::is_field) {
                    columns.clear();
                }
            }
        }
    }

    /// Keeps the values of weak keys that stand in a person's record.
    pub(crate) fn settle_weak(&mut self) {
        if !self.hits.iter().any(|hit| hit.basis == Basis::Weak) {
            return;
        }
        let mut hits = std::mem::take(self.hits);
        hits.sort_by_key(|hit| hit.start);
        let mut groups = Groups::new(self.bytes);
        let braces: Vec<_> = hits.iter().map(|hit| groups.at(hit.start).brace).collect();
        let evidence = |test: &dyn Fn(&Hit<'_>) -> bool| {
            let found = hits.iter().zip(&braces).filter(|(hit, _)| test(hit));
            let in_braces: AHashSet<_> = found.clone().filter_map(|(_, brace)| *brace).collect();
            let outside: Vec<_> =
                found.filter(|(_, brace)| brace.is_none()).map(|(hit, _)| hit.start).collect();
            (in_braces, outside)
        };
        let persons = evidence(&|hit| hit.is_personal(self.text));
        let places =
            evidence(&|hit| hit.is_personal(self.text) || (hit.is_location() && hit.basis != Basis::Weak));
        for (hit, brace) in hits.iter().zip(&braces) {
            let (in_braces, outside) = if hit.is_location() { &places } else { &persons };
            let is_kept = match brace {
                _ if hit.basis != Basis::Weak => true,
                Some(brace) => {
                    let sign = run_start(self.bytes, *brace, 8, |byte| matches!(byte, b' ' | b'['));
                    let has_key = matches!(self.bytes[..sign].last(), Some(b':' | b'='));
                    let parent = if has_key { self.key_before(sign - 1) } else { Key::default() };
                    parent.settles(hit.data_type).unwrap_or_else(|| in_braces.contains(brace))
                }
                None => {
                    let next = outside.partition_point(|start| *start < hit.start);
                    outside[next.saturating_sub(1)..].iter().take(2).any(|other| {
                        let between = &self.text[hit.start.min(*other)..hit.start.max(*other)];
                        between.len() <= NEIGHBOUR_BYTES
                            && !between.contains("\n\n")
                            && !between.contains("\n\r\n")
                    })
                }
            };
            let basis = if hit.basis == Basis::Weak { Basis::Surroundings } else { hit.basis };
            self.hits.extend(is_kept.then_some(Hit { basis, ..*hit }));
        }
    }
}

/// Returns the inside of the quotes that open at an offset. They may be escaped, as in JSON that was cut off.
fn quoted(text: &[u8], at: usize) -> Option<(usize, usize)> {
    let (quote, start, is_escaped) = match text[at..] {
        [quote @ (b'"' | b'\'' | b'`'), ..] => (quote, at + 1, false),
        [b'\\', b'"', ..] => (b'"', at + 2, true),
        _ => return None,
    };
    let mut end = start;
    loop {
        match text[end..] {
            _ if end - start > QUOTED_BYTES => return None,
            [b'\\', b'"', ..] if is_escaped => return Some((start, end)),
            [b'\\', b'\\' | b'"' | b'\'', ..] => end += 2,
            [] | [b'\n', ..] => return Some((start, end)),
            [byte, ..] if byte == quote => return Some((start, end)),
            _ => end += 1,
        }
    }
}

/// Splits a line into cells, without their double quotes.
fn cells(line: &[u8], delimiter: u8, cells: &mut Vec<(usize, usize)>) {
    cells.clear();
    let mut start = 0;
    let mut is_quoted = false;
    for (at, byte) in line.iter().chain([&delimiter]).enumerate() {
        is_quoted ^= *byte == b'"';
        if *byte == delimiter && !is_quoted && cells.len() < MAX_COLUMNS {
            let quotes = usize::from(matches!(line[start..at], [b'"', .., b'"']));
            cells.push((start + quotes, at - quotes));
            start = at + 1;
        }
    }
}
