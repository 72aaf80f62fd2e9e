//! Finds the values in statements of SQL, of any kind.

use super::{Gaps, Outer, Slot};

/// How much of a statement's beginning has to show that it is one.
const HEAD_BYTES: usize = 512;
/// The first word of a statement or a clause, and what has to follow it.
#[rustfmt::skip]
const VERBS: [(&str, &str); 16] = [
    ("select", "from"), ("select", "'"), ("insert", "into"), ("replace", "into"), ("merge", "into"), ("update", "set"), ("delete", "from"),
    ("with", "select"), ("explain", "select"), ("create", "table"), ("create", "view"), ("create", "user"), ("alter", "table"), ("alter", "user"),
    ("values", "("), ("where", "="),
];
/// Words of sentences that are no keywords or usual names in SQL.
const PROSE_WORDS: [&str; 12] =
    ["the", "an", "my", "your", "our", "his", "her", "their", "you", "this", "that", "please"];

pub(super) fn assign(text: &str, gaps: &mut Gaps) {
    assign_piece(&text[..piece_length(text)], gaps);
    let mut at = 0;
    while at < text.len() {
        at = text.len() - text[at..].trim_start().len();
        let before = text[..at].trim_ascii_end();
        at = if begins_statement(&text[at..], before.is_empty() || before.ends_with(';')) {
            statement(text, at, gaps)
        } else {
            // `BEGIN; UPDATE …`
            text[at..].find(['\n', ';']).map_or(text.len(), |length| at + length + 1)
        };
    }
}

/// Returns the length of the rows or clauses that a text begins with, if they are all of it or end a statement.
fn piece_length(text: &str) -> usize {
    let mut length = 0;
    for line in text.split_inclusive('\n') {
        let content = line.trim().trim_start_matches([',', ' ']);
        let is_clause =
            ["SET ", "AND ", "OR "].iter().any(|word| aesp_record_model::words::begins_with(content, word));
        let is_row = content.starts_with('(');
        if !(is_clause || is_row || content.is_empty() || content.starts_with("-- ")) {
            return 0;
        }
        length += line.len();
        if content.ends_with(';') {
            break;
        }
    }
    length
}

/// Finds the values in the single quotes of such a piece.
fn assign_piece(piece: &str, gaps: &mut Gaps) {
    let bytes = piece.as_bytes();
    let mut open: Option<usize> = None;
    let mut at = 0;
    while at < bytes.len() {
        match (open, bytes[at]) {
            (None, b'\'' | b'"') => open = Some(at),
            (Some(_), b'\\') => at += 1,
            (Some(opener), quote) if quote == bytes[opener] => {
                // Double quotes inside may be those of JSON.
                if quote == b'\'' && !piece[opener..at].contains('"') {
                    gaps.assign(opener..at, |_| Some(Slot::SqlPiece));
                }
                open = None;
            }
            _ => {}
        }
        at += 1;
    }
}

/// A sentence may begin with the same words, but not in capitals, and has none of a statement's signs.
/// `is_first` says that the text doesn't go on from a line above, so that a sentence would begin with a capital.
fn begins_statement(text: &str, is_first: bool) -> bool {
    let head = &text[..text.floor_char_boundary(HEAD_BYTES)];
    let (verb, rest) = head.split_at(head.bytes().take_while(u8::is_ascii_alphabetic).count());
    let mut followers = VERBS.iter().filter(|(known, _)| verb.eq_ignore_ascii_case(known)).peekable();
    if followers.peek().is_none() || !rest.starts_with([' ', '\t', '\r', '\n', '(']) {
        return false;
    }
    let rest = rest.split("\n\n").next().unwrap_or_default().to_ascii_lowercase();
    let unquoted = String::from_iter(rest.split('\'').step_by(2));
    let has = |part: &str| {
        let mut words = rest.split(|sign: char| !sign.is_ascii_alphanumeric());
        if part.len() == 1 { rest.contains(part) } else { words.any(|word| word == part) }
    };
    let has_signs =
        rest.contains(['=', '*']) || rest.contains("('") || rest.contains(" like '") || has("values");
    let is_terse = || !unquoted.split_ascii_whitespace().any(|word| PROSE_WORDS.contains(&word));
    let has_clause = || has("where") || rest.contains(';');
    let is_query = || is_terse() && (has_clause() || (is_first && verb.starts_with(char::is_lowercase)));
    let is_code = has_signs || !verb.contains(char::is_lowercase) || is_query();
    // `values = (…)` assigns to a variable.
    is_code && !rest.trim_start().starts_with('=') && followers.any(|(_, follower)| has(follower))
}

/// Reads a statement up to its semicolon or an empty line, and returns where it ends.
fn statement(text: &str, start: usize, gaps: &mut Gaps) -> usize {
    let bytes = text.as_bytes();
    let mut code = start;
    let mut at = start;
    while at < bytes.len() {
        let skip_to = |end: &str| text[at..].find(end).map_or(text.len(), |length| at + length);
        let end = match bytes[at..] {
            [b';', ..] | [b'\n', b'\n', ..] | [b'\n', b'\r', b'\n', ..] | [b'\n', b'`', b'`', b'`', ..] => {
                break;
            }
            [b'-', b'-', ..] => skip_to("\n"),
            [b'/', b'*', ..] => skip_to("*/"),
            [b'\'' | b'"' | b'`', ..] => string(text, at, gaps),
            _ => {
                at += 1;
                continue;
            }
        };
        gaps.assign(code..at, |_| Some(Slot::SqlCode));
        code = end;
        at = end;
    }
    gaps.assign(code..at, |_| Some(Slot::SqlCode));
    at
}

/// Reads the string whose quote is at an offset, and returns its end.
fn string(text: &str, opener: usize, gaps: &mut Gaps) -> usize {
    let bytes = text.as_bytes();
    let quote = bytes[opener];
    let is_escaped = |at: usize| {
        let backslashes = bytes[..at].iter().rev().take_while(|byte| **byte == b'\\').count();
        // A path may end in a backslash.
        backslashes % 2 == 1 && bytes.get(at + 1).is_some_and(|next| !b",); \n".contains(next))
    };
    let mut closers = memchr::memchr_iter(quote, &bytes[opener + 1..]).map(|length| opener + 1 + length);
    let closer = loop {
        match closers.find(|at| !is_escaped(*at)) {
            None => return text.len(),
            Some(at) if bytes.get(at + 1) == Some(&quote) => _ = closers.next(),
            Some(at) => break at,
        }
    };
    let members = text[opener + 1..closer].strip_prefix(['{', '[']).unwrap_or_default();
    let slot = match (members.trim_start().starts_with(['"', '{']), quote) {
        (true, b'\'') => Slot::JsonIn(Outer::Sql),
        (true, _) => Slot::Nested,
        (false, _) => Slot::SqlString(char::from(quote)),
    };
    gaps.assign(opener..closer, |_| Some(slot));
    closer + 1
}
