//! Finds the other spellings of values by their fingerprints: of those that a session has hidden, and of a document's own.
//!
//! Each part of a text costs one keyed hash. The parts after it are hashed only where a value begins with it.

mod attached;
mod cells;
pub(crate) mod coincidences;
pub(crate) mod columns;
mod document;
mod file_names;
mod lines;
mod longest;
mod middle_names;
mod numbers;
pub(crate) mod parts;
mod places;
mod sketches;
mod spellings;
mod unescaped;

use std::{
    fmt,
    ops::Range,
    sync::{Arc, PoisonError, RwLock, RwLockReadGuard},
};

use aesp_decode::words::stands_apart;
use aesp_fingerprint::{HashKey, next_part, plain_part, whole_number};
use aesp_scan::Budget;
use aesp_values::{
    dates::Date,
    everyday::{is_common_word, is_distinctive, is_everyday},
    file_names::{folders, is_in_file_name, stems},
    given_names::is_also_word,
    honorifics, names, nearby_names,
};
use ahash::{AHashMap, AHashSet};

use self::{file_names::People, sketches::Sketches};
use crate::{DataType, Detector, Error, Finding, Fingerprint, Hints, Place};

/// Below that of any other evidence, which then names the type.
pub(crate) const CONFIDENCE: f32 = 0.4;
/// How much text is read under one lock, so that a long scan doesn't hold up those who add values.
const LOCKED_BYTES: usize = 64 << 10;
/// A single word of so many letters is found in any letter case.
const ANY_CASE_LETTERS: usize = 7;
/// How far from a name the other word of that name ends at most.
const NEIGHBOUR_BYTES: usize = 48;
const PERSON: &str = "PERSON";
const DATE_OF_BIRTH: &str = "DATE_OF_BIRTH";

/// The fingerprints of one session's hidden values. Values may be added while scans run.
pub struct Remembered {
    key: HashKey,
    index: RwLock<Index>,
}

#[derive(Default)]
struct Index {
    /// For the hash of a first part, bit `n` says that a value has `n` more parts.
    lengths: AHashMap<u64, u64>,
    /// By the hash of all parts.
    values: AHashMap<u64, Value>,
    exact: AHashSet<u64>,
    /// By the hash of a number's digits, the hash of its parts.
    numbers: AHashMap<u64, u64>,
    /// Bit `n` says that a number has `n` digits.
    digit_counts: u32,
    type_names: Vec<String>,
    sketches: Option<Sketches>,
    least_letters: usize,
    /// Those of the everyday words in a document's names.
    cell_sketches: Option<Sketches>,
}

impl Index {
    fn insert(&mut self, fingerprint: &Fingerprint, type_name: &str) {
        let data_type = self.type_names.iter().position(|name| name == type_name).unwrap_or_else(|| {
            self.type_names.push(type_name.to_owned());
            self.type_names.len() - 1
        });
        let value = Value {
            data_type,
            original: fingerprint.loose,
            lead: fingerprint.lead,
            trail: fingerprint.trail,
        };
        self.add_length(fingerprint.first, fingerprint.parts);
        let known = self.values.entry(fingerprint.loose).or_insert(value);
        // A value of its own replaces the plain spelling of another.
        if known.original != value.original {
            *known = value;
        }
        for plain in fingerprint.other_spellings() {
            self.add_length(plain.first, plain.parts);
            self.values.entry(plain.loose).or_insert(value);
        }
        self.exact.insert(fingerprint.exact);
        if let Some(digits) = fingerprint.digits {
            self.numbers.entry(digits.hash).or_insert(fingerprint.loose);
            self.digit_counts |= 1_u32.checked_shl(digits.count.into()).unwrap_or(0);
        }
    }

    fn add_length(&mut self, first: u64, parts: u8) {
        *self.lengths.entry(first).or_default() |=
            1_u64.checked_shl(parts.saturating_sub(1).into()).unwrap_or(0);
    }

    fn has_secrets(&self) -> bool {
        self.type_names.iter().any(|name| matches!(name.as_str(), "PASSWORD" | "SECRET"))
    }

    fn has_people(&self) -> bool {
        self.type_names.iter().any(|name| name == PERSON)
    }

    fn is_person(&self, hash: u64) -> bool {
        self.values.get(&hash).is_some_and(|value| self.type_names[value.data_type] == PERSON)
    }
}

#[derive(Clone, Copy)]
struct Value {
    /// In `type_names`.
    data_type: usize,
    /// Its [`Fingerprint::loose`], also where it is listed by its plain spelling.
    original: u64,
    lead: u8,
    trail: u8,
}

impl Remembered {
    /// Begins with no values. Fingerprints are valid only under the key that made them.
    #[must_use]
    pub fn new(key: [u8; 16]) -> Self {
        Self { key: HashKey(key), index: RwLock::default() }
    }

    /// Returns how many values there are.
    #[must_use]
    pub fn count(&self) -> usize {
        self.read().exact.len()
    }

    /// Returns the fingerprint of a value; nothing if it has more than 64 words and signs, or none.
    #[must_use]
    pub fn fingerprint(&self, value: &str) -> Option<Fingerprint> {
        self.key.fingerprint(value)
    }

    /// Returns the fingerprints of a finding's value, of its distinctive parts, and of their other spellings.
    #[must_use]
    pub fn fingerprints(&self, finding: &Finding) -> Vec<Fingerprint> {
        let spellings = spellings::of(finding.into());
        let all = spellings.iter().map(String::as_str).chain(spellings::shortened(finding.into()));
        all.filter_map(|spelling| self.fingerprint(spelling)).collect()
    }

    /// Returns [`Fingerprint::loose`] of the value that a text stands for. A file name may have joined or reordered its words, and a
    /// number may be grouped in another way.
    #[must_use]
    pub fn original(&self, text: &str) -> Option<u64> {
        let fingerprint = self.fingerprint(text)?;
        let own = fingerprint.loose;
        let index = self.read();
        let original = |hash: u64| index.values.get(&hash).map(|value| value.original);
        let respelled = || fingerprint.other_spellings().find_map(|plain| original(plain.loose));
        if let Some(known) = original(own).or_else(respelled) {
            return Some(known);
        }
        let number = fingerprint.digits.and_then(|digits| index.numbers.get(&digits.hash).copied());
        number
            .or_else(|| self.birth_date(&index, &Date::of(text)?))
            .or_else(|| {
                let year = text.len().checked_sub("81".len()).filter(|at| text.is_char_boundary(*at))?;
                Date::with_short_year(text, year..text.len()).find_map(|date| self.birth_date(&index, &date))
            })
            .or_else(|| People { key: self.key, index: &index }.original(text).and_then(original))
            .or(Some(own))
    }

    /// Returns [`Fingerprint::loose`] of the values that a finding joins, as a full name joins a first and a last name.
    ///
    /// It is empty if the finding has other words too. A postal address may have them, because cities and postcodes are seldom remembered.
    #[must_use]
    pub fn joined_in(&self, finding: &Finding) -> Vec<u64> {
        let text = finding.value.as_str();
        let budget = Budget::for_bytes(text.len());
        let index = self.read();
        let mut joined = Vec::new();
        let mut at = 0;
        while let Some(part) = next_part(text, at) {
            at = part.end;
            if let Ok(Some((range, value))) = self.longest(&index, text, part.clone(), &budget) {
                at = range.end;
                joined.push(value.original);
            } else if finding.data_type.name != "LOCATION" && !is_title_or_sign(&text[part]) {
                return Vec::new();
            }
        }
        joined
    }

    /// Returns whether the value is there in this very spelling.
    #[must_use]
    pub fn contains(&self, fingerprint: &Fingerprint) -> bool {
        self.read().exact.contains(&fingerprint.exact)
    }

    /// Adds a value. One that is there keeps its type.
    pub fn insert(&self, fingerprint: &Fingerprint, type_name: &str) {
        self.index.write().unwrap_or_else(PoisonError::into_inner).insert(fingerprint, type_name);
    }

    fn read(&self) -> RwLockReadGuard<'_, Index> {
        self.index.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reports the values in a text, with the names of their types.
    fn find(
        &self,
        text: &str,
        budget: &Budget,
        mut found: impl FnMut(Range<usize>, &str),
    ) -> Result<(), Error> {
        let mut index = self.read();
        if index.exact.is_empty() {
            return Ok(());
        }
        if index.has_secrets() {
            drop(index);
            self.find_after_options(text, budget, &mut found)?;
            index = self.read();
        }
        if index.digit_counts != 0 {
            drop(index);
            self.find_numbers(text, &mut found);
            index = self.read();
        }
        let mut at = index.sketches.as_ref().map_or(0, |sketches| sketches.skip(text.as_bytes(), 0));
        if index.has_people() {
            // A document's own values have sketches, and few of its texts have one of its cells.
            let has_cell = |cells: &Sketches| cells.skip(text.as_bytes(), at) < text.len();
            if index.sketches.is_none() || index.cell_sketches.as_ref().is_some_and(has_cell) {
                drop(index);
                self.find_name_pairs(text, &mut found);
                for name in honorifics::names_before(text, |name| self.is_name_in_cell(name)) {
                    found(name, PERSON);
                }
                self.find_logins(text, &mut found);
                self.find_joined_names(text, &mut found);
                self.find_beside_initials(text, &mut found);
                self.find_middle_names(text, &mut found);
                index = self.read();
            }
            let folders = index.sketches.is_none().then(|| folders(text));
            for stem in stems(text).chain(folders.into_iter().flatten()) {
                let people = People { key: self.key, index: &index };
                for name in people.find(&text[stem.clone()]) {
                    found(stem.start + name.start..stem.start + name.end, PERSON);
                }
                drop(index);
                index = self.read();
            }
        }
        loop {
            let until = at + LOCKED_BYTES;
            while at < until {
                if let Some(sketches) = &index.sketches {
                    at = sketches.skip(text.as_bytes(), at);
                }
                let Some(part) = next_part(text, at) else { return Ok(()) };
                at = part.end;
                let mut longest = self.longest(&index, text, part.clone(), budget)?;
                if longest.is_none() {
                    longest = self.inflected(&index, text, part, budget)?;
                }
                if let Some((range, value)) = longest {
                    let type_name = &index.type_names[value.data_type];
                    if type_name == PERSON && index.sketches.is_none() {
                        self.find_neighbours(&index, text, &range, &mut found);
                    }
                    if type_name == PERSON
                        && let Some(given) = nearby_names::given_name_before(text, range.start)
                    {
                        found(given, PERSON);
                    }
                    found(range, type_name);
                }
            }
            drop(index);
            index = self.read();
        }
    }

    /// Returns the bytes to mask, if text with a value's parts is likely to mean that value.
    fn occurrence(
        &self,
        index: &Index,
        text: &str,
        parts: Range<usize>,
        value: Value,
    ) -> Option<Range<usize>> {
        let written = &text[parts.clone()];
        let has_letters = written.contains(char::is_alphabetic);
        if !has_letters && !stands_apart(text.as_bytes(), parts.start, parts.end) {
            return None;
        }
        let whole = parts.start.saturating_sub(value.lead.into())..parts.end + usize::from(value.trail);
        let is_exact = |written: &str| index.exact.contains(&self.key.exact(written));
        if text.get(whole.clone()).is_some_and(is_exact) {
            return Some(whole);
        }
        // `Brown will pay` has no Will Brown.
        let ends_in_word = |(_, last): (&str, &str)| {
            last.starts_with(char::is_lowercase)
                && (is_everyday(last) || is_common_word(last) || is_also_word(last))
        };
        if index.type_names[value.data_type] == PERSON
            && written.starts_with(char::is_uppercase)
            && written.rsplit_once(' ').is_some_and(ends_in_word)
        {
            return None;
        }
        let is_short_word =
            written.chars().all(char::is_alphabetic) && written.chars().count() < ANY_CASE_LETTERS;
        let is_meant = !is_short_word
            || is_exact(written)
            || is_in_file_name(&text[parts.end..])
            || (index.type_names[value.data_type] == PERSON
                && (names::stands_out(text, &parts) || self.is_beside_name(index, text, &parts)));
        is_meant.then_some(parts)
    }

    /// Returns whether the word before or after a word is another remembered name: `JOHN SMITH`, `smith, john`.
    fn is_beside_name(&self, index: &Index, text: &str, word: &Range<usize>) -> bool {
        let before = &text[text.ceil_char_boundary(word.start.saturating_sub(NEIGHBOUR_BYTES))..word.start];
        let after = &text[word.end..text.floor_char_boundary(word.end + NEIGHBOUR_BYTES)];
        let is_gap = |sign: char| " ,._-^".contains(sign);
        let is_outside = |sign: char| !sign.is_alphanumeric();
        let previous = before.trim_end_matches(is_gap).rsplit(is_outside).next();
        let next = after.trim_start_matches(is_gap).split(is_outside).next();
        let plain_hash = |word: &str| self.key.step(0, &plain_part(word, 0..word.len()).0);
        let own = plain_hash(&text[word.clone()]);
        let mut hashes = previous.into_iter().chain(next).map(plain_hash);
        hashes.any(|hash| hash != own && index.is_person(hash))
    }
}

/// Returns whether a part of a name says nothing about whose it is.
fn is_title_or_sign(part: &str) -> bool {
    !part.contains(char::is_alphanumeric) || names::is_salutation(part)
}

impl Detector {
    /// Returns a detector that also finds the remembered values, by the rule [`REMEMBERED`](crate::REMEMBERED).
    #[must_use]
    pub fn remembering(&self, remembered: Arc<Remembered>) -> Arc<Self> {
        Arc::new(Self { remembered: Some(remembered), ..self.clone() })
    }

    /// Returns whether a finding is worth remembering: it is certain and distinctive, and its form alone doesn't give it away.
    #[must_use]
    pub fn needs_memory(&self, finding: &Finding) -> bool {
        if !finding.is_certain || !is_distinctive(&finding.value) {
            return false;
        }
        let by_form = Self { remembered: None, ..self.clone() };
        let has_form = |value: &str| {
            let found = by_form.scan_text(value, &Hints::default()).unwrap_or_default();
            found.iter().any(|alone| alone.span.len() == value.len())
        };
        // A phone number loses its form with its separators.
        !has_form(&finding.value)
            || whole_number(&finding.value).is_some_and(|number| !has_form(number.digits()))
    }

    /// Returns whether there are remembered values to look for.
    pub(crate) fn remembers(&self) -> bool {
        self.remembered.as_ref().is_some_and(|remembered| remembered.count() > 0)
    }

    /// Reports a session's or a document's values in a text.
    pub(crate) fn find_remembered<'d>(
        &'d self,
        remembered: &Remembered,
        text: &str,
        place: Place,
        budget: &Budget,
        mut found: impl FnMut(Range<usize>, &'d Arc<DataType>),
    ) -> Result<(), Error> {
        if is_programmers_name(text, place) {
            return Ok(());
        }
        remembered.find(text, budget, |range, type_name| {
            // The tenant may have removed a type of its own.
            if let Some(data_type) = self.data_type(type_name) {
                found(range, data_type);
            }
        })
    }
}

/// Without the key.
impl fmt::Debug for Remembered {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Remembered").field("count", &self.count()).finish()
    }
}

/// Returns whether a text is a member's name such as `florence`. Masking it would break the schema.
#[inline]
pub(crate) fn is_programmers_name(text: &str, place: Place) -> bool {
    place == Place::Name && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
}
