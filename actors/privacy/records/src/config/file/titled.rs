//! Ends a record at the title of the next one, which need not have the same first key.

use aesp_record_model::Input;

use super::Reader;
use crate::config::{
    entries,
    lines::{Kind, Line, Lines},
};

/// How many lines below a title are searched for a key.
const MAX_LINES: usize = 64;
/// How many lines without a key, such as a job, may follow a title.
const MAX_REMARKS: usize = 3;

impl Reader<'_, '_> {
    /// Notes a line without a key.
    pub(super) fn end_before_title(&mut self, line: &Line) {
        let Some(indent) = self.blocks.outermost_indent() else {
            self.has_title = true;
            return;
        };
        let written = &self.input.text[line.content..line.end];
        let words = leading_words(written);
        let is_set_off = match line.kind {
            Kind::Comment => written.starts_with("##"),
            _ => line.indent < indent,
        };
        if !self.has_title || !(is_set_off || is_capitalised(words)) {
            return;
        }
        let is_name = self.input.vocabulary.is_name(words);
        // Among records that have their names, a capitalised line rather continues a value, or is a comment.
        if !is_name && !is_set_off && self.blocks.has_name() {
            return;
        }
        if leading_keys(self.input, self.lines.clone())
            .any(|key| is_name || self.blocks.is_of_next_record(key))
        {
            self.blocks.close_record();
        }
    }
}

/// Returns what a line says before any remark, without the marks of emphasis and headings, and without tags.
fn leading_words(line: &str) -> &str {
    let mut rest = line.trim_start_matches(['*', '_', '#', ' ']);
    while let Some((_, after)) = rest.strip_prefix('<').and_then(|tag| tag.split_once('>')) {
        rest = after;
    }
    let words = rest.split(['*', '_', '<', '(', ',', '–', '—', '|']).next().unwrap_or_default();
    words.split(" - ").next().unwrap_or_default().trim_end()
}

/// Returns whether a text is several words without a number, of which the first and the last have a capital.
fn is_capitalised(words: &str) -> bool {
    let Some((_, last)) = words.rsplit_once(' ') else { return false };
    [words, last].iter().all(|word| word.starts_with(char::is_uppercase)) && !words.contains(char::is_numeric)
}

/// Returns the keys of the first entries in some lines, unless a title comes first.
fn leading_keys<'t>(input: Input<'t, '_>, lines: Lines<'t>) -> impl Iterator<Item = &'t str> {
    let key =
        move |line: &Line| Some(entries::head(entries::statement(input.part(line.content..line.end)))?.key);
    let is_remark = move |line: &Line| {
        key(line).is_none() && !input.vocabulary.is_name(leading_words(&input.text[line.content..line.end]))
    };
    let content = lines.take(MAX_LINES).take_while(|line| line.kind == Kind::Content).enumerate();
    content
        .skip_while(move |(at, line)| *at < MAX_REMARKS && is_remark(line))
        .map_while(move |(_, line)| key(&line))
}
