//! Reads the formats of several lines inside a wrapper: behind a prefix on their first line, or behind a margin on each.
//!
//! Other formats have a key beside each value, and are read in place. Nothing is read again unless a line opens such a format.

use aesp_record_model::{Input, Records, Vocabulary, margins, words::begins_with};

use super::{excerpt::Excerpt, sections::Margin};
use crate::code;

const MAX_PREFIX_BYTES: usize = 200;
/// How many headings are looked up.
const MAX_HEADINGS: usize = 64;
const COMMENTS: [&str; 6] = ["#", "//", "--", ";", "*", ">"];
const OPENINGS: [&str; 7] =
    ["insert into ", "BEGIN:VCARD", "BEGIN:VCALENDAR", "BEGIN:VEVENT", "MSH|^", "<table", "-[ RECORD "];
const LEVELS: [&str; 6] = ["TRACE", "DEBUG", "INFO", "WARNING", "WARN", "ERROR"];
/// How a prefix ends, and what then ends the format.
const ENCLOSURES: [[&str; 2]; 4] = [["CDATA[", "]]>"], ["<!--", "-->"], ["/*", "*/"], [">", "</"]];

/// Adds the records in wrappers. Source code has only margins.
pub(super) fn read<'t>(input: Input<'t, '_>, is_source: bool, records: &mut Records<'t>) {
    let text = input.text;
    // The beginning of the last format that has a prefix, which ends before the next.
    let mut pending = None;
    let mut at = input.start;
    while let Some(length) = memchr::memchr(b'\n', &text.as_bytes()[at..]) {
        let line = text[at..at + length].trim_ascii_end();
        let start = at;
        at += length + 1;
        let opens = |length: &usize| opens_format(&line[*length..], input.vocabulary);
        let prefix = || if is_source { None } else { prefix_length(line).filter(opens) };
        let shared =
            || if is_source { None } else { margins::shared_length(line, &text[at..]).filter(opens) };
        let Some(length) = margin_length(line).filter(opens).or_else(shared).or_else(prefix) else {
            continue;
        };
        if heads_columns(&line[..length], &text[at..]) {
            continue;
        }
        if let Some(earlier) = pending.take() {
            read_prefixed(input.part(earlier..start), records);
        }
        let margin = Margin::Like(&line[..length]);
        let lines = text[at..].split_inclusive('\n').take_while(|line| margin.length(line).is_some());
        let further: usize = lines.map(str::len).sum();
        if further > 0 {
            at += further;
            let excerpt = Excerpt::new(input.part(start..at), margin, None);
            let mut inner = Records::default();
            let content = Input { text: excerpt.text(), start: 0, vocabulary: input.vocabulary };
            read_formats(content, &mut inner);
            // Without quoted keys, brackets are more likely code.
            if content.text.trim_start_matches(['{', '[', ' ', '\t', '\r', '\n']).starts_with('"') {
                code::literals(content, &mut inner);
            }
            excerpt.copy(&inner, records);
        } else if !is_source {
            pending = Some(start + length);
        }
    }
    if let Some(start) = pending {
        read_prefixed(Input { start, ..input }, records);
    }
}

/// Returns whether what reads as a service's name is the first heading of psql's table, whose indentation was trimmed.
fn heads_columns(margin: &str, below: &str) -> bool {
    margin.trim_ascii_end().ends_with('|')
        && below.starts_with('-')
        && below.trim_start_matches('-').starts_with(['+', '|'])
}

fn read_prefixed<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let (before, rest) = input.text.split_at(input.start);
    let enclosure = ENCLOSURES.iter().find(|[opener, _]| before.trim_ascii_end().ends_with(opener));
    let length = enclosure.and_then(|[_, closer]| rest.find(closer)).unwrap_or(rest.len());
    read_formats(input.part(input.start..input.start + length), records);
}

fn read_formats<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    aesp_documents::read(input, records);
    aesp_tables::read(input, records);
}

/// Returns the length of a comment's mark, of Compose's `db-1  | `, of kubectl's `[pod/db-0] `, or of the time that `docker logs -t` and CI logs print.
fn margin_length(line: &str) -> Option<usize> {
    let content = line.trim_ascii_start();
    let rest = if let Some(rest) = COMMENTS.iter().find_map(|mark| content.strip_prefix(mark)) {
        // Documentation has examples.
        if rest.starts_with(['/', '!']) {
            return None;
        }
        rest
    } else if let Some(rest) = content.strip_prefix("/*").or(content.strip_prefix("<!--")) {
        rest
    } else if let Some(rest) = line.strip_prefix("[pod/") {
        rest.split_once(']')?.1
    } else {
        let is_in_word = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_.:".contains(byte);
        let (word, rest) = line.split_at(line.bytes().take_while(is_in_word).count());
        let is_time = word.starts_with(|first: char| first.is_ascii_digit()) && word.ends_with('Z');
        let is_service = word.starts_with(|first: char| first.is_ascii_lowercase())
            && (word.ends_with(|last: char| last.is_ascii_digit()) || rest.starts_with("  "));
        match rest.strip_prefix(' ')?.trim_ascii_start().strip_prefix('|') {
            _ if is_time => rest,
            Some(rest) if is_service => rest,
            _ => return None,
        }
    };
    Some(line.len() - rest.strip_prefix(' ').unwrap_or(rest).len())
}

/// Returns the length of the tags, the label or the log's prefix that a line begins with.
fn prefix_length(line: &str) -> Option<usize> {
    let head = &line[..line.floor_char_boundary(MAX_PREFIX_BYTES)];
    let mark = memchr::memrchr3(b':', b'>', b'[', head.as_bytes())?;
    if aesp_documents::is_card_property(line) {
        return None;
    }
    let (prefix, rest) = line.split_at(mark + 1);
    if let Some(before) = prefix.strip_suffix("BEGIN:").or(prefix.strip_suffix("-[")) {
        return (!before.trim_ascii().is_empty()).then_some(before.len());
    }
    let delimiter = memchr::memchr3(b',', b';', b'|', rest.as_bytes());
    if delimiter.is_none() && !rest.contains('\t') && !rest.contains("  ") {
        return None;
    }
    // A row of a table may have a colon in a cell. A log's time has a comma between digits.
    let is_cell = |run: &[u8]| run[1] == b',' && run[0].is_ascii_digit() != run[2].is_ascii_digit();
    if prefix.starts_with(['|', '{', '"']) || prefix.as_bytes().windows(3).any(is_cell) {
        return None;
    }
    let after_level = |level: &&str| head[mark..].split_once(level).map(|(_, rest)| rest.len());
    let rest = LEVELS.iter().find_map(after_level).map_or(rest, |length| &line[head.len() - length..]);
    let rest = match rest.split_once("] ") {
        Some((name, rest)) if !name.contains('[') => rest,
        // Python's default format has no space before the message.
        _ if LEVELS.iter().any(|level| prefix.starts_with(level)) && !prefix.contains(' ') => rest,
        _ => rest.strip_prefix(" - ").or(rest.strip_prefix(' ')).unwrap_or(rest),
    };
    Some(line.len() - rest.len())
}

/// Returns whether a line is a header with a known key, or begins JSON, a statement, a card or a message.
fn opens_format(line: &str, vocabulary: &dyn Vocabulary) -> bool {
    let line = line.trim_ascii_start();
    let opens_json =
        matches!(line.as_bytes(), [b'{' | b'['] | [b'{' | b'[', b'"' | b'{', .., b'{' | b'[' | b',']);
    if opens_json || OPENINGS.iter().any(|opening| begins_with(line, opening)) {
        return true;
    }
    let is_separator = |pair: &[u8]| {
        matches!(pair, [b',' | b';', b'!'..=0xff] | [b'\t' | b'|', _] | [b' ', b' '] | [0xe2, 0x94])
    };
    line.as_bytes().windows(2).any(is_separator)
        && !line.contains(['=', '{', '<', '@', ':'])
        && line
            .split([',', ';', '\t', '|', '│', '┃'])
            .flat_map(|cell| cell.split("  "))
            .map(|heading| heading.trim_matches([' ', '"']))
            .filter(|heading| !heading.is_empty())
            .take(MAX_HEADINGS)
            .any(|heading| heading.split(' ').nth(3).is_none() && vocabulary.knows(heading))
}
