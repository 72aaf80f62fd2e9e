//! Finds the values that are attached to other letters or words: a password after `-p`, a surname in `ann.brown`.

use std::ops::Range;

use aesp_fingerprint::next_part;
use aesp_scan::Budget;
use aesp_values::{everyday, file_names::is_in_file_name, given_names::is_also_word, handles};

use super::{PERSON, Remembered};
use crate::Error;

/// How much of a word beside a sign is read.
const WORD_BYTES: usize = 24;

impl Remembered {
    /// Reports the values that follow a short option without a space.
    pub(super) fn find_after_options(
        &self,
        text: &str,
        budget: &Budget,
        found: &mut impl FnMut(Range<usize>, &str),
    ) -> Result<(), Error> {
        for dash in memchr::memchr_iter(b'-', text.as_bytes()) {
            let is_option = text[dash + 1..].starts_with(['p', 'P', 'w', 'a'])
                && !text[..dash].ends_with(|last: char| last.is_alphanumeric() || last == '-');
            if !is_option {
                continue;
            }
            let index = self.read();
            if let Some(first) = next_part(text, dash + "-p".len())
                && let Some((range, value)) = self.longest(&index, text, first, budget)?
            {
                found(range, &index.type_names[value.data_type]);
            }
        }
        Ok(())
    }

    /// Reports a hidden given name and a surname that is remembered as a cell, where a login or a file's name joins them.
    pub(super) fn find_logins(&self, text: &str, found: &mut impl FnMut(Range<usize>, &str)) {
        let is_outside = |sign: char| !sign.is_alphabetic();
        for sign in memchr::memchr3_iter(b'.', b'_', b'-', text.as_bytes()) {
            let before = &text[text.ceil_char_boundary(sign.saturating_sub(WORD_BYTES))..sign];
            let after = &text[sign + 1..text.floor_char_boundary(sign + 1 + WORD_BYTES)];
            let given = before.rsplit(is_outside).next().unwrap_or_default();
            let surname = after.split(is_outside).next().unwrap_or_default();
            // Programs join everyday words too: `max_price`.
            let is_login = || {
                text[sign..].starts_with('.')
                    || is_in_file_name(&text[sign..])
                    || (text[sign..].starts_with('-') && text[..sign - given.len()].ends_with('/'))
            };
            let is_short = || !everyday::is_everyday(given) && is_in_file_name(&text[sign..]);
            let is_telling =
                || everyday::is_distinctive(given) || (is_also_word(given) && is_login()) || is_short();
            let is_given = || is_telling() && self.is_hidden_name(given);
            // A file's name may have the surname first.
            let is_inverted = || {
                (everyday::is_distinctive(surname) || is_also_word(surname))
                    && is_in_file_name(&text[sign..])
                    && self.is_name_in_cell(given)
                    && self.is_hidden_name(surname)
            };
            if !surname.is_empty() && ((is_given() && self.is_name_in_cell(surname)) || is_inverted()) {
                found(sign - given.len()..sign, PERSON);
                found(sign + 1..sign + 1 + surname.len(), PERSON);
            }
        }
    }

    /// Reports two hidden names that are written as one word: `AnnTrewin`, `@anntrewin`.
    pub(super) fn find_joined_names(&self, text: &str, found: &mut impl FnMut(Range<usize>, &str)) {
        for [first, second] in handles::joined_pairs(text).chain(handles::pairs(text)) {
            let words = [&text[first.clone()], &text[second.clone()]];
            if words.into_iter().all(|word| self.is_hidden_name(word))
                && (words.into_iter().any(everyday::is_distinctive) || is_in_file_name(&text[second.end..]))
            {
                found(first, PERSON);
                found(second, PERSON);
            }
        }
    }

    /// Reports a hidden name that a login joins with an initial: `atrewin`.
    pub(super) fn find_beside_initials(&self, text: &str, found: &mut impl FnMut(Range<usize>, &str)) {
        for name in handles::beside_initials(text) {
            // With an `s`, it may be a plural.
            let is_plural = text[name.end..].starts_with('s');
            if !is_plural && self.read().is_person(self.key.step(0, &text[name.clone()])) {
                found(name, PERSON);
            }
        }
    }
}
