//! Chooses the readers for a text.
//!
//! A text is split into files, and those into sections (code fences, a diff's hunks, numbered lines), each of which is source code or data.
//! Values, strings and comments are then read as texts of their own. Readings may overlap.

mod excerpt;
mod files;
mod listed_lines;
mod outer_data;
mod panels;
mod passages;
mod secret_data;
mod sections;
mod sides;
#[cfg(test)]
#[path = "../tests/unit/read.rs"]
mod tests;
mod word_diff;
mod wrappers;

use std::ops::Range;

use aesp_documents::{blame, escaped, multipart, passwd, php, snapshot};
use aesp_record_model::{Escapes, Event, Form, Input, Records, Vocabulary, words::begins_with};

use self::{
    excerpt::Excerpt,
    sections::{Margin, Section},
};
use crate::{
    bound_arguments,
    code::{self, Language, Passage, Role, Syntax},
    config, dashes, database_logs, escaped_json, forms, headed, leaders, named_parameters, named_rows,
    printed_strings, redis, side_by_side, sql_cases, stack_traces, statement_logs,
};

/// How deep texts are read in texts, as in a string in a diff in a code fence. Each level reads its bytes once more.
const MAX_DEPTH: usize = 4;

/// Returns the records of a text in any format, or of several amid prose.
#[must_use]
pub fn read<'t>(text: &'t str, vocabulary: &dyn Vocabulary) -> Records<'t> {
    let mut records = Records::default();
    if is_url(text.as_bytes()) && memchr::memchr3(b'=', b'&', b'\'', text.as_bytes()).is_none() {
        return records;
    }
    let input = Input { text, start: 0, vocabulary };
    let mut at = 0;
    for title in files::titles(input) {
        read_file(input.part(at..title.start), &mut records);
        at = title.end;
        read_text(input.part(title), None, 0, &mut records);
    }
    read_file(Input { start: at, ..input }, &mut records);
    escaped_json::read(text, &mut records);
    escaped::read(text, &mut records);
    blame::authors(input, &mut records);
    statement_logs::read(input, &mut records);
    stack_traces::read(input, &mut records);
    named_parameters::read(input, &mut records);
    snapshot::read(input, &mut records);
    word_diff::read(input, &mut records);
    records.include_titles(text);
    records
}

#[inline]
fn read_file<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    read_text(input, None, 0, records);
    read_answers(input, records);
}

/// Reads the values below labels that stand on their own. A code fence may lie between them, so the text isn't split into sections.
fn read_answers<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let input = after_byte_order_mark(input);
    forms::answers(input, records);
    headed::read(input, records);
}

fn after_byte_order_mark<'t, 'v>(input: Input<'t, 'v>) -> Input<'t, 'v> {
    let content = input.text[input.start..].trim_start_matches('\u{feff}');
    Input { start: input.text.len() - content.len(), ..input }
}

/// Returns whether a text is source code in which a word without quotes is an identifier.
#[must_use]
pub fn is_program(text: &str) -> bool {
    matches!(Syntax::of(text), Syntax::Source(language) if language != Language::Shell)
}

/// Returns whether a text is one line without brackets, escapes or a known key, in which [`read`] finds nothing.
#[must_use]
pub fn is_plain_line(text: &str, vocabulary: &dyn Vocabulary) -> bool {
    let may_enclose = text.bytes().any(|byte| matches!(byte, b'(' | b'[' | b'{' | b'%' | b'"'));
    match shape(text.as_bytes()) {
        _ if may_enclose => false,
        Shape::Word => true,
        Shape::Words => !config::has_known_key(Input { text, start: 0, vocabulary }),
        Shape::Structured => false,
    }
}

/// What the bytes of a text allow it to be.
#[derive(PartialEq, Eq)]
enum Shape {
    Word,
    /// Words on one line. They may still be a command, or a URL with a query.
    Words,
    Structured,
}

const SPACE: u8 = 1;
const SIGN: u8 = 2;
/// A sign that is also common in times and sentences.
const WEAK_SIGN: u8 = 4;

const CLASSES: [u8; 256] = {
    let mut classes = [0; 256];
    let mut byte = 0;
    while byte < classes.len() {
        classes[byte] = match byte as u8 {
            b' ' => SPACE,
            // The last is the first byte of a full-width colon.
            b'=' | b'{' | b'<' | b'|' | b'~' | b'\n' | b'\r' | b'\t' | 0xef => SIGN,
            b':' | b'(' | b'[' | b'"' | b'\'' => WEAK_SIGN,
            _ => 0,
        };
        byte += 1;
    }
    classes
};

/// Returns whether a text is one URL, as most strings of an API's answer are.
fn is_url(bytes: &[u8]) -> bool {
    let is_outside = |byte: u8| (byte <= b' ') | (byte == b'"') | (byte == b'<');
    ["https://", "http://", "git://", "git@"].iter().any(|start| bytes.starts_with(start.as_bytes()))
        && bytes.iter().fold(0, |any, byte| any | u8::from(is_outside(*byte))) == 0
}

fn shape(bytes: &[u8]) -> Shape {
    if is_url(bytes) {
        return if memchr::memchr(b'=', bytes).is_some() { Shape::Words } else { Shape::Word };
    }
    // The padding of base64 assigns nothing.
    let bytes = bytes.strip_suffix(b"==").or(bytes.strip_suffix(b"=")).unwrap_or(bytes);
    let mut classes = 0;
    for chunk in bytes.chunks(64) {
        classes |= chunk.iter().fold(0, |any, byte| any | CLASSES[usize::from(*byte)]);
        if classes & SIGN != 0 {
            return Shape::Structured;
        }
    }
    let is_sign = |run: &[u8]| match run {
        [b'0'..=b'9', b':', b'0'..=b'9'] => false,
        [_, b':', _] | [b' ' | b'(' | b'[' | b',', b'"' | b'\'', _] | [_, b'(', b'0'..=b'9'] => true,
        _ => false,
    };
    if classes & WEAK_SIGN != 0 && (bytes.windows(3).any(is_sign) || printed_strings::may_begin(bytes)) {
        Shape::Structured
    } else if classes & SPACE != 0 {
        Shape::Words
    } else {
        Shape::Word
    }
}

/// Reads a text whose syntax a name may have given.
fn read_text<'t>(input: Input<'t, '_>, named: Option<Syntax>, depth: usize, records: &mut Records<'t>) {
    let input = after_byte_order_mark(input);
    match shape(&input.text.as_bytes()[input.start..]) {
        _ if depth > MAX_DEPTH => {}
        Shape::Word => {}
        Shape::Words => config::pairs(input, records),
        Shape::Structured if named.is_some() => read_plain(input, named, depth, records),
        Shape::Structured => read_unnamed(input, depth, records),
    }
}

/// Reads a text whose syntax only its content shows.
fn read_unnamed<'t>(input: Input<'t, '_>, depth: usize, records: &mut Records<'t>) {
    let sections = sections::find(input);
    let syntax = sections.is_empty().then(|| Syntax::of(&input.text[input.start..]));
    if let Some((end, outer)) = outer_data::find(input, syntax) {
        read_plain(input.part(input.start..end), Some(outer), depth, records);
        let rest = Input { start: end, ..input };
        read_sections(rest, &sections::find(rest), depth, records);
    } else if sections.is_empty() {
        read_plain(input, syntax, depth, records);
    } else {
        read_sections(input, &sections, depth, records);
    }
}

fn read_sections<'t>(input: Input<'t, '_>, sections: &[Section], depth: usize, records: &mut Records<'t>) {
    // Source code has fences and diffs in its strings.
    let is_plain = sections.first().is_none_or(|first| {
        let before = &input.text[input.start..first.range.start];
        let is_in_insert = begins_with(before, "insert into ") && before.matches('\'').count() % 2 == 1;
        is_in_insert || (Syntax::of(before) != Syntax::Data && code::ends_in_string(before))
    });
    if is_plain {
        return read_plain(input, None, depth, records);
    }
    let mut at = input.start;
    for section in sections {
        read_plain(input.part(at..section.range.start), None, depth, records);
        read_section(input, section, depth + 1, records);
        at = section.range.end;
    }
    read_plain(input.part(at..input.text.len()), None, depth, records);
}

fn read_section<'t>(input: Input<'t, '_>, section: &Section, depth: usize, records: &mut Records<'t>) {
    let part = input.part(section.range.clone());
    let Some(margin) = section.margin else { return read_text(part, section.syntax, depth, records) };
    let is_source = matches!(section.syntax, Some(Syntax::Source(_)));
    let is_diff = matches!(margin, Margin::Diff);
    let read_side = |left_out: Option<char>, records: &mut Records<'t>| {
        let excerpt = Excerpt::new(part, margin, left_out);
        let mut inner = Records::default();
        let side = Input { text: excerpt.text(), start: 0, vocabulary: input.vocabulary };
        read_text(side, section.syntax, depth, &mut inner);
        if !is_source {
            read_answers(side, &mut inner);
        }
        if is_diff && !is_source {
            secret_data::read(&input.text[input.start..part.start], excerpt.text(), &mut inner);
        }
        excerpt.copy(&inner, records);
    };
    if !is_diff || !has_both_sides(&part.text[part.start..]) {
        return read_side(None, records);
    }
    // Read together, an old line and its replacement would pass for two values in a row.
    let mut old = Records::default();
    let mut new = Records::default();
    read_side(Some('+'), &mut old);
    read_side(Some('-'), &mut new);
    sides::join(&old, &new, records);
}

/// Returns whether a diff adds and removes lines.
fn has_both_sides(diff: &str) -> bool {
    ['+', '-'].iter().all(|sign| diff.lines().any(|line| line.starts_with(*sign)))
}

/// Reads a text that has one syntax.
fn read_plain<'t>(input: Input<'t, '_>, named: Option<Syntax>, depth: usize, records: &mut Records<'t>) {
    database_logs::violated_keys(input, records);
    database_logs::parameters(input, records);
    sql_cases::read(input, records);
    named_rows::read(input, records);
    multipart::fields(input, records);
    php::read(input, records);
    config::new_values(input, records);
    listed_lines::read(input, depth, records);
    panels::read(input, depth, records);
    let syntax = named.unwrap_or_else(|| Syntax::of(&input.text[input.start..]));
    wrappers::read(input, syntax != Syntax::Data, records);
    match syntax {
        Syntax::Source(language) => read_source(input, language, depth, records),
        Syntax::Data => read_data(input, depth, records),
    }
}

fn read_source<'t>(input: Input<'t, '_>, language: Language, depth: usize, records: &mut Records<'t>) {
    let passages = code::source(input, language, records);
    // A log of statements reads as source code.
    database_logs::binds(input, records);
    let mut inner = Records::default();
    match language {
        Language::Sql => {
            aesp_tables::read(input, records);
            read_accounts(input, &mut inner);
        }
        // A script's unquoted words are values.
        Language::Shell => config::read(input, &[], &mut inner),
        Language::Rust | Language::Php | Language::Other => {}
    }
    let mut documentation = passages::Documentation::default();
    for Passage { range, role } in passages {
        match role {
            Role::Text => {
                bound_arguments::read(input, range.clone(), records);
                read_text(input.part(range), None, depth + 1, &mut inner);
            }
            Role::Documentation => documentation.read(input.part(range), records),
            Role::Data => read_data(input.part(range), depth + 1, &mut inner),
        }
    }
    passages::copy_values(input.text, &inner, records);
}

/// Reads the lines of SQL that have a password without quotes: `CREATE USER app IDENTIFIED BY x`.
fn read_accounts<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let mut start = input.start;
    for line in input.text[input.start..].split_inclusive('\n') {
        let is_definition = ["create ", "alter ", "grant "].iter().any(|verb| begins_with(line, verb));
        if is_definition
            && !line.contains(['\'', '"'])
            && line.to_ascii_lowercase().contains(" identified by ")
        {
            config::read(input.part(start..start + line.len()), &[], records);
        }
        start += line.len();
    }
}

fn read_data<'t>(input: Input<'t, '_>, depth: usize, records: &mut Records<'t>) {
    let text = input.text;
    let first_event = records.events().len();
    let mut ranges = aesp_documents::read(input, records);
    ranges.extend(aesp_tables::read(input, records));
    // An indented literal may be a setting's value, and `[[servers]]` is a heading.
    let is_document = |range: &Range<usize>| {
        (range.start == input.start || text[..range.start].ends_with('\n'))
            && text[range.clone()].contains([':', ','])
    };
    let mut literals = code::literals(input, records);
    ranges.extend(literals.iter().filter(|range| is_document(range)).cloned());
    // Without quotes, brackets may as well be a part of a value.
    literals.retain(|range| {
        text[range.clone()].contains([':', '=']) && text[range.clone()].contains(['"', '\''])
    });
    for inside in structured_values(text, &records.events()[first_event..]) {
        read_text(input.part(inside), None, depth + 1, records);
    }
    printed_strings::read(input, records);
    read_printed(input, records);
    ranges.sort_unstable_by_key(|range| range.start);
    let mut at = input.start;
    for range in ranges.into_iter().filter(|range| fills_lines(input, range)) {
        if at < range.start {
            config::read(input.part(at..range.start), &literals, records);
        }
        at = at.max(range.end);
    }
    config::read(input.part(at..text.len()), &literals, records);
}

/// Reads the layouts of pages and programs that have no sign between a key and its value.
fn read_printed<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    leaders::read(input, records);
    aesp_documents::redis::commands(input, records);
    // Most strings of JSON have one line.
    if memchr::memchr(b'\n', &input.text.as_bytes()[input.start..]).is_none() {
        return;
    }
    dashes::read(input, records);
    side_by_side::read(input, records);
    redis::hashes(input, records);
    passwd::names(input, records);
}

/// Returns the values that may hold records, without those inside others.
fn structured_values(text: &str, events: &[Event<'_>]) -> Vec<Range<usize>> {
    let mut spans = Vec::new();
    for event in events {
        if let Event::Value(value) = event
            && value.form != Form::Prose
            && !matches!(value.escapes, Escapes::Encoded(_))
            && value.span.len() >= "dob=1984".len()
            && shape(text[value.span.clone()].as_bytes()) != Shape::Word
        {
            spans.push(value.span.clone());
        }
    }
    spans.sort_unstable_by_key(|span| (span.start, usize::MAX - span.end));
    spans.dedup_by(|next, kept| next.end <= kept.end);
    spans
}

/// Returns whether nothing stands beside a range on its first and last lines.
fn fills_lines(input: Input<'_, '_>, range: &Range<usize>) -> bool {
    let before = input.text[input.start..range.start].trim_end_matches([' ', '\t']);
    let after = input.text[range.end..].trim_start_matches([' ', '\t', '\r', ';']);
    let ends_line = after.is_empty() || after.starts_with('\n') || input.text[..range.end].ends_with('\n');
    (before.is_empty() || before.ends_with('\n')) && ends_line
}
