//! Determines what a member's name, a key in text or a column's heading says about its value.

mod aliases;
mod copies;
mod counts;
pub(crate) mod damaged;
mod leading;
mod meaning;
mod normalised;
mod stems;
pub mod trie;
mod xml_names;

use std::{collections::BTreeMap, sync::Arc};

use aesp_decode::{folding::may_fold, words::run_start};
use aesp_records::Vocabulary;

pub use self::meaning::{Field, Key, Role};
pub use self::{leading::names_other, stems::Stem};
use self::{
    normalised::Normalised,
    trie::{Trie, is_separator},
};
use crate::operators;

/// How much of a key's end is read.
pub const MAX_KEY_BYTES: usize = 64;
/// A longer number at a key's end is an id, not the 2 of `phone_2`.
const MAX_NUMBER_DIGITS: usize = 3;
/// A field of so many letters counts at the end of any word: `PGPASSWORD`, `Kundenpasswort`.
const LONG_WORD_BYTES: usize = 7;
/// Two known words of so many letters count also when nothing separates them: `homephone`.
const SHORT_WORD_BYTES: usize = 3;

/// Whose value a weak field holds, as far as the other words of its key say.
#[derive(Clone, Copy)]
enum Owner {
    Unknown,
    Person,
    Other,
}

/// The field that a key names.
#[derive(Clone, Copy)]
struct Reading<'d> {
    field: &'d Field,
    owner: Owner,
    is_certain: bool,
}

impl<'d> Reading<'d> {
    fn key(self) -> Key<'d> {
        let field = self.field;
        let key = Key {
            rules: &field.rules,
            role: field.role,
            stem: field.stem,
            is_certain: self.is_certain,
            is_group: field.is_group,
            ..Key::default()
        };
        match self.owner {
            Owner::Person if field.rules.is_empty() => Key { rules: field.weak.as_slice(), ..key },
            Owner::Unknown | Owner::Person => Key { weak: field.weak.as_deref(), ..key },
            Owner::Other => key,
        }
    }
}

/// The known words that end a key, and what stands before them.
struct Ending<'d, 'k> {
    field: &'d Field,
    before: &'k [u8],
}

/// The words that keys are read by.
#[derive(Clone)]
pub struct Keys {
    trie: Arc<Trie>,
    /// By the trie's numbers.
    fields: Arc<Vec<Field>>,
    /// The columns that a query has renamed, by their new names in lower case.
    aliases: BTreeMap<String, String>,
}

/// Returns whether a word of a key in snake, kebab or camel case begins at an offset.
fn begins_word(key: &[u8], at: usize) -> bool {
    let Some(before) = key[..at].last() else { return true };
    let ends_acronym = || key.get(at + 1).is_some_and(u8::is_ascii_lowercase);
    is_separator(*before)
        || (key[at].is_ascii_uppercase() && (!before.is_ascii_uppercase() || ends_acronym()))
}

fn trimmed(key: &[u8]) -> &[u8] {
    &key[..run_start(key, key.len(), key.len(), is_separator)]
}

fn has_letters(key: &[u8]) -> bool {
    key.iter().any(|byte| byte.is_ascii_alphabetic() || !byte.is_ascii())
}

/// Returns a key without the number or the year at its end, if it has one.
fn without_number(key: &[u8]) -> Option<&[u8]> {
    let start = run_start(key, key.len(), MAX_NUMBER_DIGITS + 1, |byte| byte.is_ascii_digit());
    let is_year = matches!(key[..], [.., b' ' | b'_', b'2', b'0', _, _]) && key.len() - start == "2026".len();
    (is_year || (1..=MAX_NUMBER_DIGITS).contains(&(key.len() - start))).then_some(&key[..start])
}

/// Returns a heading without the note at its end, if it has one: `Date of birth (DD/MM/YYYY)`.
fn without_note(key: &[u8]) -> Option<&[u8]> {
    if !is_separator(*key.last()?) {
        return None;
    }
    let open = match key[trimmed(key).len()..].iter().find(|byte| matches!(byte, b')' | b']'))? {
        b')' => key.iter().rposition(|byte| *byte == b'('),
        // Without the space it is a member: `address[country]`.
        _ => key.windows(2).rposition(|pair| pair == b" ["),
    };
    Some(&key[..open?])
}

/// Returns a key without the format of dates at its end, if it has one: `dob_yyyymmdd`, `dob_dd_mm_yyyy`.
#[inline]
fn without_date_format(key: &[u8]) -> Option<&[u8]> {
    let is_letter = |byte: u8| matches!(byte.to_ascii_lowercase(), b'd' | b'm' | b'y');
    let [.., before, last] = *key else { return None };
    if before != last || !is_letter(last) {
        return None;
    }
    let run = run_start(key, key.len(), "_yyyy_mm_dd".len(), |byte| is_letter(byte) || is_separator(byte));
    let start = (run..key.len()).find(|at| is_letter(key[*at]) && *at > 0 && begins_word(key, *at))?;
    let letters = key[start..].iter().filter(|byte| is_letter(**byte)).count();
    (letters >= "ddmmyy".len()).then(|| trimmed(&key[..start]))
}

/// Returns whether a heading is the German `Str.` or `Str./Nr.`. Without its dot, `str` is a type.
fn abbreviates_street(key: &[u8]) -> bool {
    let [b'S' | b's', b'T' | b't', b'R' | b'r', b'.', rest @ ..] = key else { return false };
    matches!(trimmed(rest), [] | [.., b'N' | b'n', b'R' | b'r'])
}

/// Returns `Account number` for `Account #`.
fn with_number_spelled(key: &[u8]) -> Option<Vec<u8>> {
    key.strip_suffix(b"#").map(|noun| [noun, b" number"].concat())
}

/// Returns `Personnummer` for `Personnr` and `Personnr.`.
fn with_nummer_spelled(key: &[u8]) -> Option<Vec<u8>> {
    trimmed(key).strip_suffix(b"nr").map(|noun| [noun, b"nummer"].concat())
}

impl Default for Keys {
    fn default() -> Self {
        Self { trie: Arc::default(), fields: Arc::new(vec![Field::default()]), aliases: BTreeMap::new() }
    }
}

impl Vocabulary for Keys {
    fn knows(&self, key: &str) -> bool {
        self.read(key.as_bytes()).is_field()
    }
}

impl Keys {
    /// Returns the field of a name, which is added if it is new.
    pub fn field(&mut self, name: &str) -> &mut Field {
        let spelled = with_number_spelled(name.as_bytes());
        let name = Normalised::new(spelled.as_deref().unwrap_or(name.as_bytes()));
        let number = Arc::make_mut(&mut self.trie).entry(name.as_bytes());
        let fields = Arc::make_mut(&mut self.fields);
        if *number == 0 {
            *number = u16::try_from(fields.len()).expect("the tables and a tenant's fields are bounded");
            fields.push(Field::default());
        }
        &mut fields[usize::from(*number)]
    }

    /// Returns the meaning of a key, or of the column in an expression of SQL.
    pub fn read(&self, key: &[u8]) -> Key<'_> {
        self.read_alias(key).unwrap_or_else(|| self.read_expression(key))
    }

    fn read_name(&self, key: &[u8]) -> Key<'_> {
        // Rails posts a date's month and day as `dob(2i)` and `dob(3i)`.
        if let [date @ .., b'(', b'2' | b'3', b'i', b')'] = key
            && self.read_normalised(date).rules.first().is_some_and(|rule| rule.row.name == "DATE_OF_BIRTH")
        {
            return self.read_words(b"birth day");
        }
        let key = copies::original(operators::filtered_field(key).unwrap_or(key));
        let decoded = xml_names::decoded(key);
        let key = decoded.as_deref().unwrap_or(key);
        let tail = &key[key.len().saturating_sub(MAX_KEY_BYTES)..];
        if !may_fold(tail) {
            return self.read_normalised(tail);
        }
        if let Some(mended) = damaged::mended(tail) {
            let restored = self.read_normalised(Normalised::new(mended.as_bytes()).as_bytes());
            if restored.is_field() || restored.role != Role::None {
                return restored;
            }
        }
        self.read_normalised(Normalised::new(key).as_bytes())
    }

    /// Returns the field whose name ends a text, and whether that name is all of the text.
    pub fn field_ending(&self, text: &str) -> Option<(&Field, bool)> {
        let ending = |text: &[u8]| self.longest(text).map(|word| (word.field, !has_letters(word.before)));
        if text.is_ascii() {
            ending(text.as_bytes())
        } else {
            ending(Normalised::new(text.as_bytes()).as_bytes())
        }
    }

    fn read_normalised(&self, key: &[u8]) -> Key<'_> {
        let known = self.before_remark(key).unwrap_or_else(|| self.read_words(key));
        let is_open =
            if known.is_field() { known.is_name() && !known.is_certain } else { known.role != Role::Thing };
        if is_open && let Some(field) = self.before_owner(key) {
            return field;
        }
        if known.is_mail() {
            self.other_choice(key).unwrap_or(known)
        } else if known.is_field() || known.role == Role::Thing {
            known
        } else {
            self.before_unknown(key).unwrap_or(known)
        }
    }

    fn read_words(&self, key: &[u8]) -> Key<'_> {
        let key: &[u8] = match key {
            // As OFX spells it. Elsewhere an `acct_id` is any account's.
            b"ACCTID" => b"account_number",
            // Python's name of a module, a class or a function.
            _ if key.ends_with(b"__name__") => return Key::default(),
            _ if abbreviates_street(key) => b"street",
            _ => without_date_format(key).unwrap_or(key),
        };
        let spelled = with_number_spelled(key);
        let key = spelled.as_deref().unwrap_or(key);
        let mut reading = self.words(key).or_else(|| self.words(&with_nummer_spelled(key)?));
        if let Some(heading) = without_note(key) {
            // A note counts if it names a field or a thing: `Address (city)`, `Name (product)`.
            let decides = |note: Key<'_>| {
                note.role == Role::Thing || (note.role != Role::Person && !note.rules.is_empty())
            };
            if !reading.is_some_and(|note| decides(note.key())) {
                reading = self.words(heading).filter(|heading| heading.field.has_type()).or(reading);
            }
        }
        let Some(reading) = reading.or_else(|| self.vendor_key(key)) else { return Key::default() };
        let reading =
            if reading.field.is_group { self.listed_people(key).unwrap_or(reading) } else { reading };
        let is_personal = reading.field.has_type() || reading.field.role == Role::Person;
        let is_third_party = reading.field.is_third_party || (is_personal && self.has_third_party(key));
        let may_count = reading.field.has_type() && counts::has_counting_word(key);
        let is_plural = reading.field.has_type()
            && matches!(trimmed(key), [.., b's' | b'S'])
            && self.longest(trimmed(key)).is_none();
        Key { is_third_party, may_count, is_plural, ..reading.key() }
    }

    /// Reads `customerList` as `customers`. With a space, it is rather a title.
    fn listed_people(&self, key: &[u8]) -> Option<Reading<'_>> {
        let (items, last) = key.split_at(key.len().checked_sub("list".len())?);
        let is_of_people = |items: &Reading<'_>| items.field.role == Role::Person && items.field.is_certain;
        if last.eq_ignore_ascii_case(b"list") && !items.ends_with(b" ") {
            self.words(items).filter(is_of_people)
        } else {
            None
        }
    }

    /// Reads a variable such as `MAPS_KEY`, which is named after the service that it opens.
    fn vendor_key(&self, key: &[u8]) -> Option<Reading<'_>> {
        let vendor = str::from_utf8(key.strip_suffix(b"_KEY")?).ok()?;
        let is_public = vendor
            .split('_')
            .any(|word| ["PUBLIC", "PUB", "PUBLISHABLE", "SITE", "GPG", "CACHE"].contains(&word));
        if is_public { None } else { self.words(b"third party key") }
    }

    /// Reads a key from its end, past the numbers and words that add nothing. Each call takes a shorter key.
    fn words(&self, key: &[u8]) -> Option<Reading<'_>> {
        let key = trimmed(key);
        let Some(Ending { field, before }) = self.inflected(key) else {
            return self.words(without_number(key)?);
        };
        let own = Reading {
            field,
            owner: Owner::Unknown,
            is_certain: field.is_certain && field.role != Role::Person,
        };
        if !has_letters(before) {
            return Some(own);
        }
        match field.role {
            _ if field.weak.is_some() => Some(self.with_owner(field, before)),
            Role::Person => Some(self.owned(field, before).unwrap_or(own)),
            _ if field.has_type() => Some(own),
            // A `customer_number` is no customer.
            Role::Filler => {
                let reading = self.words(before).filter(|reading| reading.field.role != Role::Person)?;
                Some(Reading { is_certain: reading.is_certain || field.is_certain, ..reading })
            }
            _ if field.is_suffix => self.words(before),
            _ => Some(own),
        }
    }

    /// Reads the words before a weak field: `customer_name` and `address_city` count, `file_name` doesn't.
    fn with_owner<'d>(&self, field: &'d Field, before: &[u8]) -> Reading<'d> {
        let words = self.words(before);
        let settled =
            words.zip(field.weak.as_ref()).and_then(|(words, weak)| words.key().settles(&weak.data_type));
        let is_namespace = before.ends_with(b":") || before.ends_with(b"__");
        let prefix = without_number(trimmed(before)).unwrap_or(before);
        let is_prefix =
            || self.longest(prefix).is_some_and(|word| word.field.is_prefix && !has_letters(word.before));
        let owner = match settled {
            Some(true) => Owner::Person,
            None if is_namespace || is_prefix() => Owner::Unknown,
            _ => Owner::Other,
        };
        let is_certain = field.is_certain && words.is_some_and(|words| words.field.is_certain);
        Reading { field, owner, is_certain }
    }

    /// Reads the field before the person who owns it: `Name of patient`, `Nombre del cliente`.
    fn owned(&self, person: &Field, before: &[u8]) -> Option<Reading<'_>> {
        if !person.may_follow && !self.longest(before).is_some_and(|word| word.field.is_suffix) {
            return None;
        }
        let reading = self.words(before).filter(|reading| reading.field.has_type())?;
        Some(if matches!(reading.owner, Owner::Unknown) {
            Reading {
                owner: Owner::Person,
                is_certain: reading.is_certain && (person.is_certain || reading.field.weak.is_none()),
                ..reading
            }
        } else {
            reading
        })
    }

    /// Returns whether any words of a key name a third party.
    fn has_third_party(&self, key: &[u8]) -> bool {
        let ends_word =
            |end: usize| end == key.len() || !key[end].is_ascii_alphabetic() || begins_word(key, end);
        let mut ends = (1..=key.len()).filter(|end| !is_separator(key[end - 1]) && ends_word(*end));
        ends.any(|end| self.longest(&key[..end]).is_some_and(|word| word.field.is_third_party))
    }

    /// Also reads `emails`, `addresses` and `manager's`.
    fn inflected<'k>(&self, key: &'k [u8]) -> Option<Ending<'_, 'k>> {
        self.longest(key).or_else(|| match key {
            [.., b's', b's', b'e', b's'] | [.., b'S', b'S', b'E', b'S'] => {
                self.longest(&key[..key.len() - 1]).or_else(|| self.longest(&key[..key.len() - 2]))
            }
            [stem @ .., b's' | b'S'] => self.longest(stem),
            _ => None,
        })
    }

    /// Returns the longest field that ends the key.
    fn longest<'k>(&self, key: &'k [u8]) -> Option<Ending<'_, 'k>> {
        let mut longest = None;
        self.trie.endings(key, |number, start| {
            let field = &self.fields[number];
            let before = &key[..start];
            let is_word = begins_word(key, start) || self.ends_compound(field, key, start);
            if is_word && !(field.stands_alone() && has_letters(before)) {
                longest = Some(Ending { field, before });
            }
        });
        longest
    }

    /// Returns whether a field that begins inside a word is the last part of a compound: `homephone`, but not `microphone`.
    fn ends_compound(&self, field: &Field, key: &[u8], start: usize) -> bool {
        let key = trimmed(key);
        let length = key.len() - start;
        if length < SHORT_WORD_BYTES
            || field.is_suffix
            || (start + 1..key.len()).any(|at| begins_word(key, at))
        {
            return false;
        }
        if length >= LONG_WORD_BYTES && !field.rules.is_empty() && field.role != Role::Person {
            return true;
        }
        // A `customername` is a person's name, and a `username` isn't.
        let least = if field.weak.is_some() { "user".len() + 1 } else { SHORT_WORD_BYTES };
        let mut follows_word = false;
        self.trie.endings(&key[..start], |_, first| {
            // A `formname` is no `mname`.
            follows_word |= start - first >= least
                && begins_word(key, first)
                && !key[first..start].eq_ignore_ascii_case(b"for")
        });
        follows_word
    }
}
