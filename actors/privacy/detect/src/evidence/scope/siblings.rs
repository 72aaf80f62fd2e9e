//! Notices that the records under different keys, such as the sections of an INI file, are the entries of a list.

use aesp_data_types::{keys::Key, rule::is_among};

use aesp_values::key_kinds::is_surname_key;

use crate::evidence::names::HASHER;

const MAIL: u8 = 1;
const SURNAME: u8 = 1 << 1;
const FULL_NAME: u8 = 1 << 2;
const BIRTH: u8 = 1 << 3;

/// What a record's keys show.
#[derive(Clone, Copy, Default)]
pub(super) struct Outline {
    /// The hash of its first member's name.
    pub(super) first_name: u64,
    /// How many members it has.
    pub(super) length: usize,
    /// The sum of the hashes of the names that have findings, which is the same in any order.
    pub(super) found_names: u64,
    /// Which of the values it has that one person's sections don't repeat.
    pub(super) singles: u8,
}

impl Outline {
    /// Notes a member that may have a finding.
    pub(super) fn note_finding(&mut self, name: &str, key: Key<'_>) {
        self.found_names = self.found_names.wrapping_add(HASHER.hash_one(name));
        self.singles |= match key.rules.first().map(|rule| rule.row.name) {
            Some("EMAIL_ADDRESS") => MAIL,
            Some("DATE_OF_BIRTH") => BIRTH,
            _ if is_surname_key(name) => SURNAME,
            _ if is_among(&["name", "full_name", "fullname", "full name"], name) => FULL_NAME,
            _ => 0,
        };
    }

    fn resembles(self, other: Self) -> bool {
        let has_same_keys = self.length == other.length && self.found_names == other.found_names;
        self.first_name == other.first_name || has_same_keys || self.singles & other.singles != 0
    }
}

/// The latest records among a record's members, each with the number of its part.
#[derive(Default)]
pub(super) struct Siblings {
    /// With its column.
    last: Option<(usize, u64)>,
    /// Sections about other things may stand between two people.
    last_person: Option<(usize, Outline)>,
}

/// An earlier entry of the same list.
pub(super) struct Earlier {
    pub(super) part: usize,
    /// Whether it has another key, as a `buyer` beside a `seller` does.
    pub(super) has_own_key: bool,
}

impl Siblings {
    /// Notes a record, with its outline if it is a person's.
    pub(super) fn add(&mut self, part: usize, column: u64, person: Option<Outline>) -> Option<Earlier> {
        let last = self.last.replace((part, column));
        let namesake =
            last.filter(|(_, other)| *other == column).map(|(part, _)| Earlier { part, has_own_key: false });
        let Some(mut outline) = person else { return namesake };
        let similar = self.last_person.filter(|(_, other)| outline.resembles(*other));
        // An entry may lack a value that those before and after it have.
        outline.singles |= similar.map_or(0, |(_, other)| other.singles);
        // A card or a number between two people is neither of them.
        if outline.singles != 0 || self.last_person.is_none_or(|(_, last)| last.singles == 0) {
            self.last_person = Some((part, outline));
        }
        namesake.or(similar.map(|(part, _)| Earlier { part, has_own_key: true }))
    }
}
