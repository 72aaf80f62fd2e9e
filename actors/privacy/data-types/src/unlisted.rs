//! Finds the names of people under keys that no table lists: `Witness Name`, `Policyholder`.
//!
//! Products and places are capitalised too. So besides an identifier in its record, a value needs a key that asks for a name, a common given
//! name, or a mail address that spells it. Without an identifier, it needs a role that only people have, or common given names in most of its column.

use aesp_records::Form;
use aesp_values::{
    couples, everyday,
    given_names::{has_given_name, is_common_full_name, is_lower_case_name},
    key_nouns,
    key_words::next_word,
    names, places, plausible,
};

use crate::{
    keys::{Keys, MAX_KEY_BYTES, Role},
    rule::is_among,
};

/// That of a name under such a key.
pub const CONFIDENCE: f32 = 0.85;
const MAX_BYTES: usize = 64;
const MAX_WORDS: usize = 5;
/// `emp_last` is a surname, and `seen_last` a day.
const MAX_ABBREVIATION_BYTES: usize = 3;
/// So many common given names show a column of people without any identifier.
const MIN_COMMON_NAMES: usize = 2;
/// Words of a key that don't say whose name it is.
const FILLERS: [&str; 8] = ["name", "names", "s", "full", "display", "printed", "text", "value"];
/// Forms ask only for the given names of these.
const RELATIVES: [&str; 11] = [
    "child",
    "children",
    "kids",
    "son",
    "daughter",
    "pupil",
    "dependent",
    "dependant",
    "husband",
    "wife",
    "sibling",
];
/// Words for things that may stand for a person, if the values show it.
const AMBIGUOUS_WORDS: [&str; 6] = ["agent", "provider", "account", "supplier", "courier", "host"];

/// What speaks for a value being a person's name.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Candidate {
    /// Whether its key is `… name` or a role.
    pub is_asked_for: bool,
    /// Whether it has a common given name, or its record's address spells it.
    pub is_confirmed: bool,
    /// Whether it has no word of a business or a place.
    pub is_alike: bool,
    /// Whether its key and its words leave no doubt, so that it needs neither a record nor a column.
    pub is_of_person: bool,
}

/// Rules out most values at their first bytes.
#[inline]
pub fn may_be_name(value: &str) -> bool {
    value.len() <= MAX_BYTES
        && value.starts_with(char::is_uppercase)
        && !value.bytes().any(|byte| byte.is_ascii_digit() || byte == b'_')
}

/// Returns whether a value may be a name that somebody typed without capitals.
#[inline]
pub fn may_be_lower_case_name(key: &str, value: &str) -> bool {
    value.starts_with(char::is_lowercase) && has_word(key, "name") && has_words_of_name(value)
}

/// Returns the same for a full name under a role such as `patient`.
pub fn may_be_typed_in_lower_case(value: &str, form: Form) -> bool {
    let is_full =
        value.starts_with(char::is_lowercase) && (2..=MAX_WORDS).contains(&value.split(' ').count());
    let is_common = || is_lower_case_name(value) && plausible::name(value);
    is_full && form != Form::Literal && (is_common() || (form == Form::Data && has_words_of_name(value)))
}

fn has_words_of_name(value: &str) -> bool {
    value.len() <= MAX_BYTES
        && value.chars().all(|sign| sign.is_alphabetic() || " -'".contains(sign))
        && plausible::name(value)
        && !value.split(' ').any(|word| everyday::is_common_word(word) || everyday::is_stand_in(word))
}

/// Returns the full name before a remark, as in `Sarah Jones (aunt)` and `Peter Green, uncle`. Any other value stays as it is.
pub fn without_remark(value: &str) -> &str {
    let dash = || value.as_bytes().windows(" - ".len()).position(|run| run == b" - ");
    let Some(sign) = value.find(['(', ',', '–']).or_else(dash) else { return value };
    let name = value[..sign].trim_end();
    let is_remark = || plausible::leading_name(value) != value || !plausible::name(value);
    if name.contains(' ') && is_remark() && plausible::full_name(name) { name } else { value }
}

/// Returns whether a single word may be a candidate under a key.
pub fn says_name(key: &str) -> bool {
    has_word(key, "name") || owner_of_half(key).is_some()
}

/// Returns the same for a key such as `daughter` or `child_2`.
pub fn names_relative(key: &str) -> bool {
    is_among(&RELATIVES, key.trim_end_matches(|last: char| last.is_ascii_digit() || " _".contains(last)))
}

/// Returns the `emp` of `emp_first` and `empLast`.
fn owner_of_half(key: &str) -> Option<&str> {
    if !key.ends_with(['t', 'T']) {
        return None;
    }
    let (owner, rest) = next_word(key)?;
    let (half, rest) = next_word(rest)?;
    (rest.is_empty() && is_among(&["first", "last"], half)).then_some(owner)
}

/// Returns whether a key has a word, in any letter case and also inside a longer one.
#[inline]
pub fn has_word(key: &str, word: &str) -> bool {
    key.as_bytes().windows(word.len()).any(|part| part.eq_ignore_ascii_case(word.as_bytes()))
}

/// Returns whether a value shows that a key such as `first` is short for a first name, and not a page or a station.
pub fn is_first_name(key: &str, value: &str) -> bool {
    is_among(&["first", "given"], key) && may_be_name(value) && has_given_name(value)
}

impl Candidate {
    /// Returns nothing if the value hasn't a name's form, or the key names a thing.
    pub fn of(keys: &Keys, key: &str, value: &str) -> Option<Self> {
        let is_full = value.contains(' ') || names::is_inverted_without_space(value);
        let says_name = says_name(key);
        let is_relative = names_relative(key);
        if key.len() > MAX_KEY_BYTES
            || !(is_full || says_name || is_relative)
            || couples::leading(value) != value
        {
            return None;
        }
        let owner = owner_of_half(key);
        let word = telling_word(owner.unwrap_or(key))?;
        let singular = word.strip_suffix('s').unwrap_or(&word);
        let asks_who = next_word(key).is_some_and(|(first, _)| is_among(&["who", "whom"], first));
        let names_thing = key_nouns::is_thing(&word)
            || key_nouns::is_thing(singular)
            || keys.read(word.as_bytes()).role == Role::Thing;
        let is_thing = names_thing && !asks_who;
        let is_ambiguous = AMBIGUOUS_WORDS.contains(&singular) && !key.eq_ignore_ascii_case("hostname");
        let may_be_person = !is_thing || (is_full && is_ambiguous);
        let is_one_name = || plausible::name(value) && value.split(' ').count() <= MAX_WORDS;
        if !may_be_person || !(is_one_name() || couples::names_people(value)) {
            return None;
        }
        let is_role = asks_who || key_nouns::is_role(&word) || key_nouns::is_role(singular);
        let is_half = owner.is_some_and(|owner| is_role || owner.len() <= MAX_ABBREVIATION_BYTES);
        let may_be_asked_for = is_full || is_half || RELATIVES.contains(&singular);
        let is_alike = !places::names_place(value);
        Some(Self {
            is_asked_for: may_be_asked_for && !is_thing && (says_name || is_role || is_relative),
            is_confirmed: has_given_name(value),
            is_alike,
            is_of_person: is_full && is_alike && is_evident(key, value),
        })
    }
}

/// Returns whether a key names a role of people, or a party that may be a firm: `Carer`, `Child's name`, `Tenants`.
pub fn names_party(key: &str) -> bool {
    key.len() <= MAX_KEY_BYTES && last_noun(key).is_some_and(key_nouns::is_party)
}

/// A party's name needs a common given name, and that under a role of people no common word. `Mr J Patel` needs only a key with `name`.
fn is_evident(key: &str, value: &str) -> bool {
    let is_uncommon = || !value.split(' ').any(everyday::is_common_word);
    if key.eq_ignore_ascii_case("who") {
        return plausible::full_name(value) && is_uncommon() && !everyday::has_business_word(value);
    }
    if !names_party(key) {
        return says_name(key) && is_formal_name(value);
    }
    let is_name = plausible::full_name(value) || couples::names_people(value);
    let is_of_people = || last_noun(key).is_some_and(key_nouns::is_persons_role);
    is_name
        && !value.split(' ').any(everyday::is_stand_in)
        && (has_given_name(value) || names::is_household(value) || (is_of_people() && is_uncommon()))
}

/// Returns whether a full name begins with a title or an initial, as a bank prints it.
fn is_formal_name(value: &str) -> bool {
    let Some((first, rest)) = value.split_once(' ') else { return false };
    let surname = rest.rsplit(' ').next().unwrap_or(rest);
    let is_initial = first.trim_end_matches('.').len() == 1 && surname.contains(char::is_lowercase);
    let is_titled = names::is_salutation(first) && rest.contains(' ') && !first.eq_ignore_ascii_case("ms");
    (is_initial || is_titled || names::after_salutation(value).is_some_and(is_common_full_name))
        && plausible::full_name(value)
        && (is_titled || !everyday::is_common_word(surname))
}

/// Returns whether a cell among people's names begins with one, whatever follows: `Tom Green + 2 others`, `李伟`.
pub fn begins_with_name(value: &str) -> bool {
    if value.len() > 2 * MAX_BYTES {
        return false;
    }
    let name = plausible::leading_name(value.split(['\r', '\n', '/']).next().unwrap_or(value));
    (plausible::full_name(name) || (names::is_caseless(name) && plausible::name(name)))
        && !places::names_place(value)
        && !everyday::is_ordinary_phrase(name)
}

/// Returns whether a key names a thing: `Product Name`, `Name of school`.
pub fn is_about_thing(key: &str) -> bool {
    key.len() > MAX_KEY_BYTES || telling_word(key).is_some_and(|word| key_nouns::is_thing(&word))
}

/// Returns the word of a key that says what it is about, in lower case: the `witness` of `Witness's Full Name` and `Name of witness`.
fn telling_word(key: &str) -> Option<String> {
    let word = last_noun(key)?.to_lowercase();
    Some(word.strip_suffix("name").unwrap_or(&word).to_owned())
}

fn last_noun(key: &str) -> Option<&str> {
    let words = std::iter::successors(next_word(key), |(_, rest)| next_word(rest)).map(|(word, _)| word);
    words.filter(|word| !is_among(&FILLERS, word)).last()
}

/// What the candidates of one column have shown.
#[derive(Default)]
pub struct Tally {
    cells: usize,
    /// The cells in a person's record.
    personal: usize,
    confirmed: usize,
    alike: usize,
    /// The cells that read as a name, under a key that asks for one.
    named: usize,
    /// The cells that need no record.
    evident: usize,
}

impl Tally {
    /// Adds a cell. `is_personal` says that its record is a person's.
    pub fn count(&mut self, candidate: Candidate, is_personal: bool) {
        self.cells += 1;
        self.personal += usize::from(is_personal);
        self.confirmed += usize::from(candidate.is_confirmed && candidate.is_alike);
        self.named += usize::from(candidate.is_alike && candidate.is_asked_for);
        self.alike += usize::from(candidate.is_alike);
        self.evident += usize::from(candidate.is_of_person);
    }

    /// Notes that one of its cells is a name in another column.
    pub fn confirm(&mut self) {
        self.confirmed += 1;
    }

    /// Returns whether its cells are names under a key that asks for them, so that the column's other words are too.
    pub fn is_of_people(&self) -> bool {
        let is_shown = 2 * self.personal > self.cells || 2 * self.evident > self.cells;
        self.named > 0 && is_shown && 3 * self.named >= 2 * self.cells
    }

    /// Returns whether one of the column's cells is a name.
    pub fn takes(&self, candidate: Candidate, is_personal: bool) -> bool {
        if candidate.is_of_person {
            return true;
        }
        let is_of_people =
            3 * self.confirmed >= self.cells || (candidate.is_asked_for && 3 * self.alike >= 2 * self.cells);
        let is_of_common_names = self.confirmed >= MIN_COMMON_NAMES && 3 * self.confirmed >= 2 * self.cells;
        // Among people, a word of a business is a surname: `Anna Bank`.
        let is_among_people = self.confirmed >= MIN_COMMON_NAMES && 3 * self.alike >= 2 * self.cells;
        let is_evident = is_personal && candidate.is_asked_for && candidate.is_confirmed;
        (candidate.is_alike
            || is_evident
            || (is_among_people && (candidate.is_asked_for || candidate.is_confirmed)))
            && (is_personal || 2 * self.personal.max(self.evident) >= self.cells || is_of_common_names)
            && (candidate.is_confirmed || is_of_people)
    }
}
