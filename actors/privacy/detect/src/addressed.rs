//! Finds a part of a document's full name in its sentences and cells: `Smith`, where `John Smith` is hidden. An everyday word needs a title or a
//! greeting: `Mr Price`.

use std::{cell::OnceCell, ops::Range, sync::Arc};

use aesp_values::{everyday::is_stand_in, honorifics, named_lines, names};
use ahash::AHashMap;

use crate::{DataType, remembered::parts};

const MAX_TITLE_BYTES: usize = "Hello".len();

/// The words of a document's full names. They are collected when a sentence has a capitalised word.
pub(crate) struct Addressed<'d> {
    values: &'d [(&'d Arc<DataType>, String)],
    has_names: bool,
    has_caseless_names: bool,
    /// By their spellings: as they are, and in the other letter case.
    words: OnceCell<AHashMap<String, Word<'d>>>,
}

#[derive(Clone, Copy)]
struct Word<'d> {
    text: &'d str,
    full_name: &'d str,
}

impl<'d> Addressed<'d> {
    pub(crate) fn new(values: &'d [(&'d Arc<DataType>, String)]) -> Self {
        Self {
            values,
            has_names: full_names(values).next().is_some(),
            has_caseless_names: full_names(values).any(names::is_caseless),
            words: OnceCell::new(),
        }
    }

    #[inline]
    pub(crate) fn find(&self, text: &str, mut found: impl FnMut(Range<usize>)) {
        let bytes = text.as_bytes();
        if !self.has_names || text.len() < "Ann".len() {
            return;
        }
        let is_own = |word: &str| self.words.get_or_init(|| by_spellings(self.values)).contains_key(word);
        if self.has_caseless_names {
            honorifics::names_before(text, is_own).into_iter().for_each(&mut found);
        }
        let may_be_capital = |at: &usize| matches!(bytes[*at], b'A'..=b'Z' | 0xc3..=0xd4);
        let is_one_word = || may_be_capital(&0) && !text.contains(char::is_numeric);
        if memchr::memchr(b' ', bytes).is_none() && !is_one_word() {
            return;
        }
        let is_in_word = |sign: char| sign.is_alphanumeric() || sign == '-';
        for start in (0..bytes.len()).filter(may_be_capital).filter(|at| !text[..*at].ends_with(is_in_word)) {
            let after = &text[start..];
            let word = after.split(|sign| !is_in_word(sign)).next().unwrap_or(after);
            let Some(own) = self.words.get_or_init(|| by_spellings(self.values)).get(word) else { continue };
            let is_addressed =
                || text[..start].strip_suffix(' ').is_some_and(ends_with_address_word) && !is_stand_in(word);
            if parts::is_telling_word(own.full_name, own.text) || is_addressed() {
                found(start..start + word.len());
            }
        }
    }
}

fn by_spellings<'d>(values: &'d [(&'d Arc<DataType>, String)]) -> AHashMap<String, Word<'d>> {
    let mut words = AHashMap::new();
    for full_name in full_names(values) {
        for text in names::words(full_name) {
            words.extend(
                [text.to_owned(), names::in_other_case(text)].map(|key| (key, Word { text, full_name })),
            );
        }
    }
    words
}

fn full_names<'d>(values: &'d [(&'d Arc<DataType>, String)]) -> impl Iterator<Item = &'d str> {
    let names = values.iter().filter(|(data_type, value)| data_type.name == "PERSON" && value.contains(' '));
    names.map(|(_, value)| value.as_str())
}

fn ends_with_address_word(text: &str) -> bool {
    let text = text.strip_suffix('.').unwrap_or(text);
    let letters = text.bytes().rev().take(MAX_TITLE_BYTES + 1).take_while(u8::is_ascii_alphabetic).count();
    let word = &text[text.len() - letters..];
    (2..=MAX_TITLE_BYTES).contains(&letters)
        && word.starts_with(|first: char| first.is_ascii_uppercase())
        && is_address_word(word)
}

/// Returns whether a word addresses the person whose name follows.
pub(crate) fn is_address_word(word: &str) -> bool {
    names::is_title(word) || named_lines::is_greeting(word)
}
