//! Finds a part of a document's full name after a title or a greeting: `Mr Smith`, where `John Smith` is hidden.

use std::{cell::OnceCell, ops::Range, sync::Arc};

use aesp_values::names;
use ahash::AHashSet;

use crate::{DataType, remembered::is_stand_in};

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
        if !self.has_names {
            return;
        }
        for space in memchr::memchr_iter(b' ', text.as_bytes()) {
            let after = &text[space + 1..];
            if !after.starts_with(char::is_uppercase) || !ends_with_address_word(&text[..space]) {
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
    let word = text.rsplit(|sign: char| !sign.is_alphabetic()).next().unwrap_or(text);
    is_address_word(word)
}

/// Returns whether a word addresses the person whose name follows.
pub(crate) fn is_address_word(word: &str) -> bool {
    names::is_title(word) || ["Dear", "Hi", "Hello"].contains(&word)
}
