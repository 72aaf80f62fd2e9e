//! Reads a member's name. Tools send the same few hundred names again and again, so each thread keeps its latest readings.
//!
//! INVARIANT: a kept reading equals a fresh one. Only names with few digits and no `@` are kept, so that no address, number or credential outlives its scan.

use std::{cell::RefCell, sync::Arc};

use aesp_data_types::{
    attributes,
    keys::{Key, Keys},
    member_names::Uses,
};
use aesp_decode::classes::Classes;
use aesp_labels::Names;
use aesp_scan::{Budget, Scan};
use aesp_values::{
    key_kinds::{is_further_address_key, is_surname_key},
    plausible,
};
use ahash::RandomState;

use super::{maps::Map, ordinary::Ordinary};
use crate::{Detector, one_person::Path, qualifier::Qualifier};

/// A name of letters alone that is shorter holds no built-in type.
const PLAIN_NAME_BYTES: usize = 32;
const MAX_ID_DIGITS: usize = 12;
const MAX_KEPT_DIGITS: usize = 2;
/// The results of a few large APIs have some 2,000 names. They must seldom displace each other.
const SETS: usize = 4_096;
const MAX_KEPT: u16 = 8_192;
/// How many names share a set.
const WAYS: usize = 4;
/// Its seeds are fixed, so that a stream's findings depend on the text alone. A collision only joins two columns.
pub(super) const HASHER: RandomState = RandomState::with_seeds(1, 2, 3, 4);

thread_local! {
    static KEPT: RefCell<Kept> = RefCell::new(Kept::new());
}

/// The readings by the names' spellings. A new name replaces the last in its set, and all go when there are too many.
///
/// They lie in the order of their first use, which later documents of the same kind repeat. So the processor can load them ahead.
struct Kept {
    /// The positions of each set's names. That of an empty place is past the last entry.
    sets: Vec<[u16; WAYS]>,
    entries: Vec<Entry>,
    readings: Vec<Reading>,
}

#[repr(align(64))]
struct Entry {
    spelling: Spelling,
    ordinary: Option<Ordinary>,
}

struct Reading {
    name: Name<'static>,
    /// It is read when a member of this name first has a finding.
    owner: Option<Owner>,
}

impl Kept {
    fn new() -> Self {
        Self { sets: vec![[MAX_KEPT; WAYS]; SETS], entries: Vec::new(), readings: Vec::new() }
    }

    #[inline(always)]
    fn position(&self, spelling: Spelling) -> Option<usize> {
        let mut positions = self.sets[spelling.set()].into_iter().map(usize::from);
        positions.find(|at| self.entries.get(*at).is_some_and(|entry| entry.spelling == spelling))
    }

    fn insert(&mut self, entry: Entry, name: Name<'static>) {
        if self.entries.len() == usize::from(MAX_KEPT) {
            *self = Self::new();
        }
        let set = &mut self.sets[entry.spelling.set()];
        let way = set.iter().position(|at| *at == MAX_KEPT).unwrap_or(WAYS - 1);
        set[way] = self.entries.len() as u16;
        self.entries.push(entry);
        self.readings.push(Reading { name, owner: None });
    }
}

/// All bytes of a short name, which compare without a call.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Spelling {
    length: usize,
    /// They overlap unless the name fills them.
    head: u128,
    tail: u128,
}

impl Spelling {
    #[inline]
    fn of(text: &[u8]) -> Option<Self> {
        let length = text.len();
        let (head, tail) = match length {
            1..4 => (u128::from(text[0]) << 8 | u128::from(text[length / 2]), text[length - 1].into()),
            4..8 => (
                u32::from_le_bytes(*text.first_chunk()?).into(),
                u32::from_le_bytes(*text.last_chunk()?).into(),
            ),
            8..16 => (
                u64::from_le_bytes(*text.first_chunk()?).into(),
                u64::from_le_bytes(*text.last_chunk()?).into(),
            ),
            16..PLAIN_NAME_BYTES => {
                (u128::from_le_bytes(*text.first_chunk()?), u128::from_le_bytes(*text.last_chunk()?))
            }
            _ => return None,
        };
        Some(Self { length, head, tail })
    }

    #[inline]
    fn set(self) -> usize {
        (mixed(
            (self.head ^ self.head >> 64) as u64,
            (self.tail ^ self.tail >> 64) as u64 ^ self.length as u64,
        ) >> 32) as usize
            % SETS
    }
}

/// Joins two hashes, or two words into one. The factor is 2⁶⁴ divided by the golden ratio.
#[inline]
pub(super) fn mixed(one: u64, other: u64) -> u64 {
    let product = u128::from(one.rotate_left(23) ^ other) * 0x9e37_79b9_7f4a_7c15;
    (product >> 64) as u64 ^ product as u64
}

/// What a member's name says.
#[derive(Clone, Copy, Default)]
pub(super) struct Name<'d> {
    pub(super) key: Key<'d>,
    pub(super) uses: Uses,
    /// What it shows about the enclosing record.
    pub(super) attribute: u32,
    pub(super) hash: u64,
    pub(super) is_plain: bool,
    /// Whether it is the path to a map's entry, as variables spell one: `PASSWORDS__ADMIN`.
    pub(super) has_levels: bool,
}

/// What a member's name says about whose its findings are.
#[derive(Clone, Copy)]
pub(super) struct Owner {
    pub(super) qualifier: Qualifier,
    pub(super) is_surname: bool,
    pub(super) is_further_address: bool,
    /// Only for a name that is kept. The others are mostly ids and dates, which need none.
    pub(super) path: Option<Path>,
}

impl Owner {
    pub(super) fn of(text: &str) -> Self {
        if is_unnamed(text) {
            return Self {
                qualifier: Qualifier::None,
                is_surname: false,
                is_further_address: false,
                path: None,
            };
        }
        let read = || Self {
            qualifier: Qualifier::of(text),
            is_surname: is_surname_key(text),
            is_further_address: is_further_address_key(text),
            path: None,
        };
        let Some(spelling) = Spelling::of(text.as_bytes()) else { return read() };
        KEPT.with_borrow_mut(|kept| match kept.position(spelling) {
            Some(at) => {
                *kept.readings[at].owner.get_or_insert_with(|| Self { path: Some(Path::of(text)), ..read() })
            }
            None => read(),
        })
    }
}

/// Returns whether a member is an item, which has no name, or an id or a date, which has no word.
#[inline]
pub(super) fn is_unnamed(text: &str) -> bool {
    text.bytes().all(|byte| byte < b'A')
}

/// Returns whether a name is too plain to hold a built-in type.
#[inline]
pub(crate) fn is_plain(text: &str) -> bool {
    text.len() < PLAIN_NAME_BYTES && Classes::of(text.as_bytes()).is_plain_name()
}

impl Names for Detector {
    #[inline]
    fn keys(&self) -> &Keys {
        &self.rules.keys
    }

    #[inline]
    fn uses_of(&self, name: &str) -> Uses {
        let keys = &self.rules.keys;
        let is_builtin = Arc::ptr_eq(keys, &self.rules.builtin.keys);
        let kept = if is_builtin { Name::kept(name, |kept| kept.uses) } else { None };
        kept.unwrap_or_else(|| keys.uses_of(name))
    }

    fn plain_key(&self, text: &str) -> Option<Key<'_>> {
        is_plain(text).then(|| Name::with(self, text, |name| name.key))
    }
}

/// Returns whether a name is like `content-type`, `line1`, `screen size` or `node.js`.
fn is_made_of_words(text: &str) -> bool {
    // Words beside a number may be a street.
    let most_digits = if text.contains(' ') { 0 } else { MAX_KEPT_DIGITS };
    text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"_-./ ".contains(&byte))
        && text.bytes().filter(u8::is_ascii_digit).count() <= most_digits
}

/// Returns whether a name of digits and hyphens is too short for a card, or a day. No type has those forms.
#[inline]
pub(super) fn is_id_or_day(text: &str) -> bool {
    matches!(text.as_bytes(), [b'2', b'0', _, _, b'-', b'0' | b'1', _, b'-', _, _])
        || (text.len() <= MAX_ID_DIGITS && plausible::is_digits(text))
}

#[cold]
fn has_no_hits(text: &str) -> bool {
    let detector = Detector::builtin();
    let mut hits = Vec::new();
    let scanned =
        Scan::new(&detector.rules, text, &mut hits).run(Key::default(), "", &Budget::for_bytes(text.len()));
    scanned.is_ok() && hits.is_empty()
}

impl<'d> Name<'d> {
    /// Lends a name's reading, which is too large to return cheaply.
    #[inline]
    pub(super) fn with<T>(detector: &'d Detector, text: &str, reader: impl FnOnce(&Self) -> T) -> T {
        let keys = &detector.rules.builtin.keys;
        let spelling = match Spelling::of(text.as_bytes()) {
            // A tenant's fields change what names mean.
            Some(spelling) if Arc::ptr_eq(&detector.rules.keys, keys) => spelling,
            _ => return reader(&Self::read(&detector.rules.keys, text)),
        };
        KEPT.with_borrow_mut(|kept| {
            if let Some(at) = kept.position(spelling) {
                return reader(&kept.readings[at].name);
            }
            // A date or a number is not kept, and has no word to look up.
            if text.starts_with(|first: char| first.is_ascii_digit())
                && text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-')
            {
                return reader(&Name {
                    hash: HASHER.hash_one(text),
                    is_plain: is_id_or_day(text),
                    ..Name::default()
                });
            }
            let mut name = Name::read(keys, text);
            if name.is_plain || is_made_of_words(text) {
                // A dot may divide a path.
                name.is_plain = name.is_plain || (!text.contains('.') && has_no_hits(text));
                let is_index = text.starts_with(|first: char| first.is_ascii_digit());
                let ordinary = if name.is_plain && !is_index { Ordinary::of(&name, text) } else { None };
                kept.insert(Entry { spelling, ordinary }, name);
            }
            reader(&name)
        })
    }

    /// Returns the reading of a name that is kept and ordinary. The caller has checked that its keys are the built-in ones.
    #[inline]
    pub(super) fn ordinary(text: &str) -> Option<Ordinary> {
        let spelling = Spelling::of(text.as_bytes())?;
        KEPT.with_borrow(|kept| {
            let at = kept.position(spelling)?;
            kept.entries[at].ordinary
        })
    }

    /// Lends the reading of a name that is kept. The caller has checked that its keys are the built-in ones.
    #[inline]
    pub(super) fn kept<T>(text: &str, reader: impl FnOnce(&Self) -> T) -> Option<T> {
        let spelling = Spelling::of(text.as_bytes())?;
        KEPT.with_borrow(|kept| kept.position(spelling).map(|at| reader(&kept.readings[at].name)))
    }

    #[cold]
    fn read(keys: &'d Keys, text: &str) -> Self {
        Self {
            key: keys.read(text.as_bytes()),
            uses: keys.uses_of(text),
            attribute: attributes::shown_by(text),
            hash: HASHER.hash_one(text),
            is_plain: is_plain(text),
            has_levels: Map::of_variable(keys, text).is_some(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{KEPT, MAX_KEPT, Name, PLAIN_NAME_BYTES, Spelling, WAYS, has_no_hits, is_id_or_day};
    use crate::Detector;

    fn is_field(detector: &Detector, text: &str) -> bool {
        Name::with(detector, text, |name| name.key.is_field())
    }

    #[test]
    fn names_that_share_a_set_keep_their_own_meanings() {
        let detector = Detector::builtin();
        let set = |text: &str| Spelling::of(text.as_bytes()).unwrap().set();
        let spelled = |number: u32| format!("{number:020b}").replace('0', "q").replace('1', "x");
        for other in (0..1 << 20).map(spelled).filter(|text| set(text) == set("email")).take(2 * WAYS) {
            for text in ["email", "email", &other, &other] {
                assert_eq!(is_field(&detector, text), text == "email");
            }
        }
    }

    #[test]
    fn each_byte_of_a_name_is_in_its_spelling() {
        for length in 1..PLAIN_NAME_BYTES {
            let name = vec![b'a'; length];
            for at in 0..length {
                let mut other = name.clone();
                other[at] = b'b';
                assert!(Spelling::of(&name) != Spelling::of(&other), "{at} of {length}");
            }
        }
    }

    #[test]
    fn a_tenants_field_is_read_after_others_have_seen_its_name() {
        let builtin = Detector::builtin();
        let mut tenant = Detector::clone(&builtin);
        std::sync::Arc::make_mut(&mut tenant.rules.keys).field("badge").rules =
            builtin.rules.keys.read(b"email").rules.into();
        assert!(!is_field(&builtin, "badge"));
        assert!(is_field(&tenant, "badge"));
        assert!(!is_field(&builtin, "badge"));
    }

    #[test]
    fn names_keep_their_meanings_when_there_are_too_many() {
        let detector = Detector::builtin();
        for number in 0..3 * MAX_KEPT {
            assert!(!is_field(&detector, &format!("{number:016b}").replace('0', "q").replace('1', "x")));
            assert!(is_field(&detector, "email"));
        }
    }

    proptest::proptest! {
        #[test]
        fn an_id_or_a_day_holds_no_type(name in "[0-9]{1,12}|20[0-9]{2}-[01][0-9]-[0-9]{2}") {
            assert!(is_id_or_day(&name) && has_no_hits(&name));
        }
    }

    #[test]
    fn an_address_is_not_kept() {
        let address = "ada@example.org";
        is_field(&Detector::builtin(), address);
        let spelling = Spelling::of(address.as_bytes()).unwrap();
        KEPT.with_borrow_mut(|kept| assert!(kept.position(spelling).is_none()));
    }
}
