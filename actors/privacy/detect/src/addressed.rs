//! Finds a part of a document's full name after a title or a greeting: `Mr Smith`, where `John Smith` is hidden.

use std::{cell::OnceCell, ops::Range, sync::Arc};

use aesp_values::names;
use ahash::AHashSet;

use crate::{DataType, remembered::is_stand_in};

const MAX_TITLE_BYTES: usize = "Hello".len();

/// The words of a document's full names. Few documents address anybody, so they are collected when one does.
pub(crate) struct Addressed<'d> {
    values: &'d [(&'d Arc<DataType>, String)],
    has_names: bool,
    words: OnceCell<AHashSet<&'d str>>,
}

impl<'d> Addressed<'d> {
    pub(crate) fn new(values: &'d [(&'d Arc<DataType>, String)]) -> Self {
        Self { values, has_names: full_names(values).next().is_some(), words: OnceCell::new() }
    }

    #[inline]
    pub(crate) fn find(&self, text: &str, mut found: impl FnMut(Range<usize>)) {
        if !self.has_names || text.len() < "Mr Li".len() {
            return;
        }
        for space in memchr::memchr_iter(b' ', text.as_bytes()) {
            let after = &text[space + 1..];
            if !matches!(after.as_bytes(), [b'A'..=b'Z' | 0xc3.., ..])
                || !ends_with_address_word(&text[..space])
            {
                continue;
            }
            let word = after.split(|sign: char| !sign.is_alphabetic() && sign != '-').next().unwrap_or(after);
            let words = self
                .words
                .get_or_init(|| full_names(self.values).flat_map(|name| name.split([' ', ','])).collect());
            if words.contains(word) && !names::is_title(word) && !is_stand_in(word) {
                found(space + 1..space + 1 + word.len());
            }
        }
    }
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
    names::is_title(word) || ["Dear", "Hi", "Hello"].contains(&word)
}
