//! Keeps repeated and remembered names out of the identifiers of source code. A masked identifier breaks its program.

use std::cell::OnceCell;

use aesp_decode::words::{run_end, run_start};
use aesp_records::is_program;
use aesp_scan::{Hit, rule_names};
use aesp_values::{artifacts, everyday, file_names};
use ahash::AHashSet;

/// How far an identifier reaches from a hit.
const REACH: usize = 64;
/// How much text on each side of a hit shows whether it is source code.
const CODE_BYTES: usize = 256;

/// The identifiers of one text, as far as hits have met them.
pub(crate) struct Identifiers<'t, 'd> {
    text: &'t str,
    is_program: OnceCell<bool>,
    /// Their words that aren't spelled as names are.
    words: Option<AHashSet<&'t str>>,
    /// The hits that are one word of an identifier.
    parts: Vec<Hit<'d>>,
}

impl<'t, 'd> Identifiers<'t, 'd> {
    pub(crate) fn new(text: &'t str) -> Self {
        Self { text, is_program: OnceCell::new(), words: None, parts: Vec::new() }
    }

    /// Returns whether a hit is one word of an identifier. In strings and comments, only a constant such as `LONG_MAX` is one.
    pub(crate) fn have(&mut self, hit: &Hit<'d>) -> bool {
        let word = &self.text[hit.start..hit.end];
        if hit.data_type.is_secret() || !word.bytes().all(|byte| byte.is_ascii_alphabetic()) {
            return false;
        }
        let place = Surroundings::of(self.text, hit);
        if artifacts::has_word(place.line, word) && !place.is_file_name() {
            if word.starts_with(char::is_lowercase) {
                self.words.get_or_insert_default().insert(word);
            }
            return true;
        }
        if !place.is_used(word) || place.is_file_name() || (place.is_text() && !place.is_constant(word)) {
            return false;
        }
        let has_one_case = !word.contains(char::is_lowercase) || !word.contains(char::is_uppercase);
        let is_code = is_program(place.near)
            || (has_one_case && *self.is_program.get_or_init(|| is_program(self.text)));
        if is_code && has_one_case {
            self.words.get_or_insert_default().insert(word);
        }
        if is_code && hit.data_type.name == "PERSON" {
            self.parts.push(*hit);
        }
        is_code
    }

    /// Returns the hits that spell a full name in an identifier: `test_refund_for_ann_trewin`.
    pub(crate) fn full_names(mut self) -> Vec<Hit<'d>> {
        self.parts.sort_by_key(|hit| hit.start);
        self.parts.dedup_by_key(|hit| hit.start);
        let is_full_name = |pair: &&[Hit<'d>]| {
            matches!(self.text.get(pair[0].end..pair[1].start), Some("" | "_"))
                && pair.iter().any(|hit| everyday::is_distinctive(&self.text[hit.start..hit.end]))
        };
        self.parts.windows(2).filter(is_full_name).flatten().copied().collect()
    }

    /// Removes the hits from `first` on that mention an identifier, as the comment on a `handler` does.
    pub(crate) fn drop_mentions(&self, hits: &mut Vec<Hit<'_>>, first: usize) {
        let Some(words) = &self.words else { return };
        let is_mention = |hit: &mut Hit<'_>| {
            hit.rule != rule_names::KNOWN
                && !hit.data_type.is_secret()
                && words.contains(&self.text[hit.start..hit.end])
        };
        hits.extract_if(first.., is_mention).for_each(drop);
    }
}

struct Surroundings<'t> {
    near: &'t str,
    /// The line up to the hit.
    line: &'t str,
    /// The line up to the identifier.
    before: &'t str,
    identifier: &'t str,
    after: &'t str,
}

impl<'t> Surroundings<'t> {
    fn of(text: &'t str, hit: &Hit<'_>) -> Self {
        let near = &text[..text.floor_char_boundary(hit.end + CODE_BYTES)];
        let is_in_name = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
        let start = run_start(near.as_bytes(), hit.start, REACH, is_in_name);
        let end = run_end(near.as_bytes(), hit.end, is_in_name);
        let from = text.ceil_char_boundary(start.saturating_sub(CODE_BYTES));
        let before = text[from..start].rsplit('\n').next().unwrap_or_default();
        // A closing tag of JSX begins no comment.
        let before = before.strip_suffix('/').filter(|rest| rest.ends_with('<')).unwrap_or(before);
        let line = text[from..hit.start].rsplit('\n').next().unwrap_or_default();
        Self { near: &near[from..], line, before, identifier: &text[start..end], after: &near[end..] }
    }

    fn is_used(&self, word: &str) -> bool {
        let Self { before, after, .. } = self;
        self.identifier.len() > word.len()
            || after.starts_with(['(', '.', '[', ')', '<', ':', ';'])
            || after.starts_with(" =")
            || declares_variable(after)
            || before.starts_with("import {")
            || (before.contains("import ") && before.ends_with([' ', ',']))
            || before.ends_with(['.', '(', '<', '['])
            || (before.trim_ascii_start() == "@" && word.starts_with(char::is_uppercase))
            || ["class ", "extends ", "implements ", "struct ", "import ", "new ", "return ", "-> ", "= "]
                .iter()
                .any(|lead| before.ends_with(lead))
    }

    fn is_constant(&self, word: &str) -> bool {
        self.identifier.len() > word.len()
            && self.identifier.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
    }

    fn is_file_name(&self) -> bool {
        file_names::is_in_file_name(self.after)
    }

    fn is_text(&self) -> bool {
        ['"', '\'', '`'].iter().any(|quote| self.before.matches(*quote).count() % 2 == 1)
            || ["#", "/", "--", "* ", "\"\"\""].iter().any(|mark| self.before.contains(mark))
            || self.after.starts_with(". ")
            || self.after.starts_with(".\n")
    }
}

/// Returns whether what follows a word makes it the type of a variable: `Writer out;`.
fn declares_variable(after: &str) -> bool {
    let Some(name) = after.strip_prefix(' ').filter(|name| name.starts_with(char::is_lowercase)) else {
        return false;
    };
    let rest = name.trim_start_matches(|sign: char| sign.is_ascii_alphanumeric() || sign == '_');
    rest.starts_with(';') || rest.starts_with(" = ")
}
