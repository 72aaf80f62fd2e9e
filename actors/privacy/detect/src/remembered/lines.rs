//! Remembers the line of a password that is a plain word. It then stays hidden where that line comes back, as in an edit's diff.

use std::ops::Range;

use aesp_scan::{Basis, Hit};

use super::{
    CONFIDENCE, Remembered,
    cells::{cell_hit, overlaps},
};
use crate::Detector;

const MAX_LINE_BYTES: usize = 160;
const MAX_CLAUSE_BYTES: usize = 64;
/// Of several in a clause, the one that is listed first stands before the password.
const VERBS: [&str; 6] = [" to ", " is still ", " is now ", " is ", " was ", " remains "];
const PASSWORD_WORDS: [&str; 4] = ["assword ", "assphrase ", " pw ", " pwd "];
const MAX_CELLS: usize = 8;
const DELIMITERS: [char; 6] = [',', ';', '\t', '|', ':', '='];

/// Returns the text by whose fingerprint a cell is remembered. Stored fingerprints depend on it, and leave out a diff's marks.
fn name_of(line: &str, cell: usize) -> String {
    format!("aespline {cell} {line}")
}

/// Returns the bytes of a line's first cells, without quotes and padding.
fn cells(line: &str) -> impl Iterator<Item = Range<usize>> {
    let mut start = 0;
    line.split(DELIMITERS).take(MAX_CELLS).map(move |cell| {
        let end = start + cell.len();
        start = end + 1;
        let rest = cell.trim_start_matches([' ', '"', '\'', '+', '-']);
        end - rest.len()..end - rest.len() + rest.trim_end_matches([' ', '"', '\'']).len()
    })
}

/// Returns the last argument of a call, if it is a string after another, as a password is after its user.
fn last_argument(line: &str) -> Option<Range<usize>> {
    let call = line.trim_end_matches([';', ' ']).strip_suffix(')')?.strip_suffix(['"', '\''])?;
    let (before, argument) = call.rsplit_once(['"', '\''])?;
    let follows_string = before.trim_end().strip_suffix(',')?.ends_with(['"', '\'']);
    follows_string.then(|| call.len() - argument.len()..call.len())
}

/// Returns the word that a sentence gives for a password: `the password of the relay was …`.
fn told_password(line: &str) -> Option<Range<usize>> {
    let start = PASSWORD_WORDS.iter().find_map(|word| Some(line.find(word)? + word.len() - " ".len()))?;
    let clause = line[start..line.floor_char_boundary(start + MAX_CLAUSE_BYTES)].split(['.', ',']).next()?;
    let verb_end = VERBS.iter().find_map(|verb| Some(clause.find(verb)? + verb.len()))?;
    let rest = line[start + verb_end..].trim_start_matches(['"', '\'', '`', '*']);
    let word = rest.split(|sign: char| !sign.is_alphanumeric() && !matches!(sign, '_' | '-')).next()?;
    Some(line.len() - rest.len()..line.len() - rest.len() + word.len())
}

/// Returns the name of a hit's place, if it is a cell of a short line.
pub(super) fn name(text: &str, hit: &Hit<'_>) -> Option<String> {
    let near = text.ceil_char_boundary(hit.start.saturating_sub(MAX_LINE_BYTES));
    let start = text[near..hit.start].rfind('\n').map_or(near, |at| near + at + 1);
    let line = text[start..text.floor_char_boundary(start + MAX_LINE_BYTES)].lines().next()?;
    cells(line).position(|cell| cell == (hit.start - start..hit.end - start)).map(|cell| name_of(line, cell))
}

impl Remembered {
    /// Returns the hidden cells of a text's lines, apart from its hits, which are in order.
    pub(crate) fn find_by_line<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        hits: &[Hit<'d>],
    ) -> Vec<Hit<'d>> {
        let is_secret =
            |name: &String| detector.data_type(name).is_some_and(|data_type| data_type.is_secret());
        if !(text.contains(DELIMITERS) || PASSWORD_WORDS.iter().any(|word| text.contains(word)))
            || !self.read().type_names.iter().any(is_secret)
        {
            return Vec::new();
        }
        let mut found = Vec::new();
        let mut next = 0;
        for whole in text.split_inclusive('\n') {
            let start = next;
            next += whole.len();
            let line = whole.trim_end_matches(['\r', '\n']);
            let is_short = line.len() <= MAX_LINE_BYTES;
            let stated = if is_short { last_argument(line) } else { None };
            if let Some(argument) = stated.or_else(|| told_password(line))
                && let Some(data_type) = self.type_of_cell(detector, &line[argument.clone()])
                && data_type.is_secret()
                && !overlaps(hits, &(start + argument.start..start + argument.end))
            {
                found.push(cell_hit(start + argument.start..start + argument.end, data_type));
                continue;
            }
            if !is_short {
                continue;
            }
            for (index, cell) in cells(line).enumerate() {
                let span = start + cell.start..start + cell.end;
                if self.type_of_cell(detector, &line[cell]).is_some()
                    && !overlaps(hits, &span)
                    && let Some(data_type) = self.type_of_value(detector, &name_of(line, index))
                {
                    let hit = Hit::new(span.start, span.end, data_type, CONFIDENCE, Basis::Remembered);
                    found.push(Hit { is_certain: false, ..hit });
                }
            }
        }
        found
    }
}
