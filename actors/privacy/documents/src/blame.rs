//! The authors in the output of `git blame`.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value};

/// Git abbreviates a commit to no fewer digits by default.
const MIN_HASH_DIGITS: usize = 7;
/// How far into a line its date begins at most.
const MARGIN_BYTES: usize = 512;
const DATE: &[u8] = b" 0000-00-00 ";

/// Reads `3f2a9c1e (Ada Byron 2026-01-02 10:00:00 +0100 12) …`, and the lines `author` and `committer` of `--porcelain`.
pub fn authors<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let mut start = input.start;
    while let rest @ [first, ..] = &input.text.as_bytes()[start..] {
        let may_be_blame = first.is_ascii_hexdigit() || *first == b'^';
        let length = memchr::memchr(b'\n', rest).map_or(rest.len(), |at| at + 1);
        let (line, after) = input.text[start..].split_at(length);
        if may_be_blame && let Some(name) = in_margin(line).or_else(|| in_porcelain(line, after)) {
            let span = start + name.start..start + name.end;
            let key = Some(Cow::Borrowed("author"));
            records.open(None, Container::Record, start);
            records.value(Value { key, span: span.clone(), form: Form::Data, escapes: Escapes::None });
            records.close(span.end);
        }
        start += length;
    }
}

fn in_margin(line: &str) -> Option<Range<usize>> {
    let margin = &line[..line.floor_char_boundary(MARGIN_BYTES)];
    let commit = margin.strip_prefix('^').unwrap_or(margin).as_bytes();
    let digits = commit.iter().take_while(|byte| byte.is_ascii_hexdigit()).count();
    if digits < MIN_HASH_DIGITS || commit.get(digits) != Some(&b' ') {
        return None;
    }
    let start = margin.find(" (")? + " (".len();
    let length = margin.as_bytes()[start..].windows(DATE.len()).position(is_date)?;
    // A line's number ends the margin. The subject of a commit has none.
    let (time, _) = margin[start + length..].split_once(')')?;
    let name = margin[start..start + length].trim_end();
    let is_author = time.ends_with(|last: char| last.is_ascii_digit()) && name != "Not Committed Yet";
    is_author.then_some(start..start + name.len())
}

fn is_date(bytes: &[u8]) -> bool {
    bytes.iter().zip(DATE).all(|(byte, form)| byte == form || (*form == b'0' && byte.is_ascii_digit()))
}

fn in_porcelain(line: &str, after: &str) -> Option<Range<usize>> {
    let role = ["author", "committer"].into_iter().find(|role| line.starts_with(role))?;
    let name = line[role.len()..].strip_prefix(' ')?.trim_end();
    let start = role.len() + 1;
    let is_author = after.strip_prefix(role)?.starts_with("-mail <") && name != "Not Committed Yet";
    is_author.then_some(start..start + name.len())
}
