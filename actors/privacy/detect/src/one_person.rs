//! Says which records can only be about one person.
//!
//! Elsewhere the detector looks for signs of a second person, and misses those that it doesn't know. Here everything is such a sign but
//! what is listed, so an unknown key or layout makes a record doubtful.

use std::{cmp::Reverse, collections::BTreeMap, ops::Range, sync::LazyLock};

use aesp_data_types::{
    keys::{MAX_KEY_BYTES, Role},
    rule::is_among,
};
use aesp_values::key_words::next_word;
use ahash::{AHashMap, AHashSet};

use crate::{Detector, Finding, Qualifier, qualifier::hash};

/// Words of keys that say what a value is, and nothing about whose it is. So do the words that name an identifier's type, such as `mrn`.
const PLAIN_WORDS: &str = "first last middle full given family maiden display legal preferred name surname forename firstname lastname \
    fullname fn e mail email emails phone phones telephone tel mobile cell fax home work number no nr id code date of birth birthdate birthday dob \
    bday born geboren seen address addresses street line city town postal post postcode zip zipcode house card cards credit iban bank account ip ssn social security \
    national tax passport vorname nachname geburtsdatum telefon adresse anschrift strasse straße plz ort voornaam achternaam naam \
    geboortedatum telefoon adres nom prenom prénom de naissance téléphone nombre apellido apellidos fecha nacimiento correo telefono teléfono \
    medical record health insurance drivers license licence routing expiry expiration";
static PLAIN: LazyLock<AHashSet<u32>> = LazyLock::new(|| PLAIN_WORDS.split(' ').map(hash).collect());
/// In a patient's record these are somebody else's.
const OF_CLINICIANS: [&str; 2] = ["US_NPI", "MEDICAL_LICENSE"];
/// Whom records are about.
const SUBJECTS: [&str; 9] =
    ["customer", "employee", "patient", "client", "member", "applicant", "candidate", "tenant", "donor"];
const GIVEN_WORDS: [&str; 8] =
    ["first", "firstname", "middle", "given", "forename", "vorname", "voornaam", "prénom"];
/// The keys of an address whose number counts lines, and not people.
const LINES: [&str; 3] = ["address", "line", "addressline"];
/// How much longer than its value a field can be, for quotes and their escapes.
const QUOTES_BYTES: usize = 8;
/// A record with more values is doubtful, so that time stays linear.
const MAX_VALUES: usize = 64;

/// The keys that lead to a value, as hashes.
#[derive(Clone, Copy, Default)]
pub(crate) struct Path {
    /// Of all their words.
    field: u32,
    /// Of the words that may name somebody, and the places in lists of records; 0 if there are none.
    party: u32,
    /// The same without a word such as `customer`, which before a name says what the record's own person is.
    party_of_name: u32,
    /// Whether the last key asks for given names, of which a person may have several.
    is_given_name: bool,
}

/// A member or an item.
pub(crate) struct Field {
    /// Its value's bytes in the input.
    span: Range<usize>,
    path: Path,
}

impl Path {
    /// Returns the step that a member's name makes.
    pub(crate) fn of(name: &str) -> Self {
        let name = if name.len() > MAX_KEY_BYTES { "unknown" } else { name };
        let words = std::iter::successors(next_word(name), |(_, rest)| next_word(rest));
        let words = words.map(|(word, _)| word).filter(|word| !is_plain_word(word));
        let is_subject = words.clone().all(|word| is_among(&SUBJECTS, word));
        let party = words.map(hash).fold(0, mix);
        let number = name.bytes().filter(u8::is_ascii_digit).map(u32::from).fold(0, mix);
        let letters = hash(name);
        let is_numbered = number != 0 && counts_people(name);
        let party = if is_numbered { mix(party, number) } else { party };
        let party_of_name = if is_subject && !is_numbered { 0 } else { party };
        let is_given_name = next_word(name).is_some_and(|(first, _)| is_among(&GIVEN_WORDS, first));
        Self { field: mix(letters, number), party, party_of_name, is_given_name }
    }

    fn of_party(party: u32) -> Self {
        Self { party, party_of_name: party, ..Self::default() }
    }

    /// Returns this step after others.
    fn below(self, outer: Self) -> Self {
        Self {
            field: mix(outer.field, self.field),
            party: mix(outer.party, self.party),
            party_of_name: mix(outer.party, self.party_of_name),
            ..self
        }
    }
}

impl Field {
    pub(crate) fn member(path: Path, span: Range<usize>) -> Self {
        Self { span, path }
    }

    /// Returns the bytes of its value, unless it is an item or has this path.
    pub(crate) fn span_of_member_other_than(&self, other: Path) -> Option<Range<usize>> {
        (self.path.field != 0 && self.path.field != other.field).then(|| self.span.clone())
    }

    /// A row or a cell that says whose it is by an id, of which this is the hash.
    pub(crate) fn with_id(id: u64, span: Range<usize>) -> Self {
        Self { span, path: Path::of_party(id.to_le_bytes().map(u32::from).into_iter().fold(0, mix)) }
    }

    /// A list's item. The items of a list of plain values all have the position 0.
    pub(crate) fn item(position: usize, span: Range<usize>) -> Self {
        Self { span, path: Path::of_party(u32::try_from(position).unwrap_or(u32::MAX)) }
    }
}

fn is_plain_word(word: &str) -> bool {
    let names_type = || {
        let detector = Detector::builtin();
        let key = detector.rules.keys.read(word.as_bytes());
        let is_own = key
            .rules
            .first()
            .is_some_and(|rule| rule.data_type.identifies && !OF_CLINICIANS.contains(&rule.row.name));
        is_own && key.role == Role::None && Qualifier::of(word) == Qualifier::None
    };
    PLAIN.contains(&hash(word)) || names_type()
}

/// Returns whether a key has a number that may tell people apart.
pub(crate) fn counts_people(name: &str) -> bool {
    name.contains(|sign: char| sign.is_ascii_digit()) && !LINES.iter().any(|line| hash(line) == hash(name))
}

/// Returns whether a key says only what a value is.
pub(crate) fn is_plain_key(name: &str) -> bool {
    Path::of(name).party == 0
}

fn mix(so_far: u32, next: u32) -> u32 {
    if next == 0 { so_far } else { (so_far.rotate_left(5) ^ next).wrapping_mul(0x0100_0193) }
}

/// A finding, and where it stands.
struct Value<'f> {
    finding: &'f Finding,
    path: Path,
    /// Whether it is all of its field, and not a part of a text.
    is_whole: bool,
}

/// Sets [`Finding::is_of_one_person`]. The findings have their records, and are in the order of the input.
pub(crate) fn assign(fields: Vec<Field>, findings: &mut [Finding]) {
    if findings.is_empty() {
        return;
    }
    let values = values(fields, findings);
    let mut records = BTreeMap::<u32, Vec<&Value<'_>>>::new();
    for value in &values {
        records.entry(value.finding.record).or_default().push(value);
    }
    records.retain(|_, own| {
        let span = &own[0].finding.record_span;
        let before = |end: usize| values.partition_point(|value| value.finding.span.start < end);
        let holds_other_records = before(span.end).saturating_sub(before(span.start)) > own.len();
        !holds_other_records && own.len() <= MAX_VALUES && is_one_person(own)
    });
    let certain: AHashSet<u32> = records.into_keys().collect();
    for finding in findings {
        finding.is_of_one_person = certain.contains(&finding.record);
    }
}

/// Returns the findings that aren't credentials.
fn values(mut fields: Vec<Field>, findings: &[Finding]) -> Vec<Value<'_>> {
    fields.sort_by_key(|field| (field.span.start, Reverse(field.span.end)));
    let mut fields = fields.into_iter().peekable();
    let mut open = Vec::<Field>::new();
    let mut values = Vec::new();
    for finding in findings.iter().filter(|finding| !finding.data_type.is_secret()) {
        let start = finding.span.start;
        while open.last().is_some_and(|field| field.span.end <= start) {
            open.pop();
        }
        while let Some(Field { span, path }) = fields.next_if(|field| field.span.start <= start) {
            if span.end > start {
                let outer = open.last().map(|field| field.path).unwrap_or_default();
                open.push(Field { span, path: path.below(outer) });
            }
        }
        let path = open.last().map(|field| field.path).unwrap_or_default();
        let is_whole = open.last().is_some_and(|field| field.span.len() <= finding.span.len() + QUOTES_BYTES);
        values.push(Value { finding, path, is_whole });
    }
    values
}

/// The values of one party must be all there are. The others may repeat them, as an MCP result's text repeats its structured content.
fn is_one_person(record: &[&Value<'_>]) -> bool {
    let with_plain_names = |value: &Value<'_>| {
        if value.finding.data_type.name == "PERSON" { value.path.party_of_name } else { value.path.party }
    };
    has_whole_party(record, |value| value.path.party) || has_whole_party(record, with_plain_names)
}

fn has_whole_party(record: &[&Value<'_>], party: impl Fn(&Value<'_>) -> u32) -> bool {
    let mut parties = BTreeMap::<u32, Vec<&Value<'_>>>::new();
    for value in record {
        parties.entry(party(value)).or_default().push(value);
    }
    let texts = |values: &[&Value<'_>]| {
        values.iter().map(|value| value.finding.value.as_str()).collect::<AHashSet<_>>().len()
    };
    let all = texts(record);
    parties.values().any(|own| texts(own) == all && has_one_of_each(own) && has_one_name(own))
}

/// A name and a postal address have parts, each in a field of its own. So has a mobile number beside a fax.
fn has_one_of_each(values: &[&Value<'_>]) -> bool {
    let mut firsts = AHashMap::new();
    values.iter().all(|value| {
        let data_type = value.finding.data_type.name.as_str();
        let part = matches!(data_type, "PERSON" | "LOCATION" | "PHONE_NUMBER").then_some(value.path.field);
        let text = value.finding.value.as_str();
        value.is_whole && *firsts.entry((data_type, part)).or_insert(text) == text
    })
}

/// Returns whether there is one surname at most, and each full name has all the other names in it.
fn has_one_name(values: &[&Value<'_>]) -> bool {
    let names = || values.iter().filter(|value| value.finding.data_type.name == "PERSON");
    names().all(|Value { finding: name, path, .. }| {
        let is_full = !name.is_surname && !path.is_given_name && name.value.contains(' ');
        let must_have = |other: &&Finding| is_full || (name.is_surname && other.is_surname);
        names().map(|value| value.finding).filter(must_have).all(|other| name.value.contains(&other.value))
    })
}
