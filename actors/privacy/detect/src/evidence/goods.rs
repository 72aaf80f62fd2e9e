//! Tells the products in a list of orders from its buyers, and firms from people, where the column is only called `name`.

use aesp_data_types::rule::is_among;
use aesp_values::{everyday, given_names, mailbox::Mailbox, places};
use ahash::{AHashMap, AHashSet};

use super::{
    names::HASHER,
    scope::{BORN, NAMES_PERSON, OF_PLACE, PERSONAL, THING},
    unlisted::has_word,
};

/// Without a price beside them, so many names must change before they are taken for goods.
const MIN_CHANGES: usize = 2;
/// In fewer rows, the lack of common given names says nothing.
const MIN_ROWS: usize = 3;
const HALVES: [[&str; 3]; 2] =
    [["first_name", "firstname", "first name"], ["last_name", "lastname", "last name"]];
/// A word that so many people share on average is a category, such as a genre.
const MIN_PEOPLE_PER_CATEGORY: usize = 3;

/// The names of one column that stand beside an e-mail address or another name.
#[derive(Default)]
pub(super) struct Orders {
    rows: usize,
    /// The names of one word, and their hashes.
    single_words: usize,
    different_words: AHashSet<u64>,
    /// By the hash of a row's addresses, that of their latest name's last word.
    surnames: AHashMap<u64, u64>,
    /// The further rows of an address, and those of them with another last word.
    repeats: usize,
    changes: usize,
    /// The names that have a common given name, or that their address spells.
    people: usize,
    /// The further rows, whose words are no name.
    pub(super) phrases: usize,
    /// Whether a row has a member such as `price`.
    pub(super) has_things: bool,
    /// The rows whose person has another name, in fields of her own.
    pub(super) beside_own_name: usize,
    /// Whether a row's only address is its supplier's.
    pub(super) has_supplier: bool,
}

/// The first and the last name that have come since the last `name`.
#[derive(Default)]
pub(super) struct OwnName([String; 2]);

impl OwnName {
    /// A key with another word, such as `parent_first_name`, may be somebody else's.
    pub(super) fn note(&mut self, key: &str, value: &str) {
        let half = HALVES.iter().position(|keys| is_among(keys, key));
        if let Some(half) = half {
            value.clone_into(&mut self.0[half]);
        }
    }

    /// Returns whether a record's `name` has neither half, and isn't the same name in another script. Forgets the halves.
    pub(super) fn excludes(&mut self, name: &str) -> bool {
        let lacks =
            |half: &String| half.contains(|sign: char| sign.is_ascii_alphabetic()) && !has_word(name, half);
        let is_other = self.0.iter().all(lacks) && name.contains(|sign: char| sign.is_ascii_alphabetic());
        self.0.iter_mut().for_each(String::clear);
        is_other
    }
}

pub(super) fn names_supplier(key: &str) -> bool {
    ["supplier", "vendor", "manufacturer", "support"].iter().any(|word| has_word(key, word))
}

/// Returns whether a record's `name` is a thing's beside its author, or a firm's beside an address at its own domain or a member such as `stars`.
pub(super) fn is_nobody(name: &str, shows: u32, address: &str) -> bool {
    let is_thing = shows & (THING | NAMES_PERSON | PERSONAL) == THING | NAMES_PERSON;
    let is_firm =
        || shows & (PERSONAL | BORN) == PERSONAL && owns_domain(name, address) && places::names_place(name);
    let is_service =
        || shows & (NAMES_PERSON | PERSONAL) == NAMES_PERSON && everyday::has_business_word(name);
    let is_place = || shows & (OF_PLACE | BORN) == OF_PLACE && places::names_place(name);
    (is_thing || is_service() || is_firm() || is_place()) && !given_names::has_given_name(name)
}

/// Returns whether a name's first word begins an address's domain, and isn't in its local part.
fn owns_domain(name: &str, address: &str) -> bool {
    let Some((local, domain)) = address.split_once('@') else { return false };
    let word = name.split(' ').next().unwrap_or_default();
    let begins = |text: &str| text.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word));
    word.len() > 3 && begins(domain) && !begins(local)
}

impl Orders {
    /// Adds a row. Its addresses are empty if it has none of its own.
    pub(super) fn add(&mut self, addresses: [&str; 2], name: &str) {
        self.rows += 1;
        if !name.contains(' ') {
            self.single_words += 1;
            self.different_words.insert(HASHER.hash_one(name));
        }
        let surname = HASHER.hash_one(name.rsplit(' ').next().unwrap_or(name).to_lowercase());
        if !addresses[1].is_empty()
            && let Some(earlier) = self.surnames.insert(HASHER.hash_one(addresses), surname)
        {
            self.repeats += 1;
            self.changes += usize::from(earlier != surname);
        }
        // Several people write from an office's address.
        let is_shared =
            !self.has_things && Mailbox::of(addresses[1]).is_some_and(|mailbox| mailbox.is_role());
        let is_spelled = addresses.iter().any(|address| given_names::spells(address, name));
        self.people += usize::from(given_names::has_given_name(name) || is_spelled || is_shared);
    }

    /// Returns whether hardly any name reads as a person's, and the rows show that they are something else's.
    pub(super) fn are_goods(&self) -> bool {
        let are_changing = 2 * self.changes > self.repeats
            && (self.has_things || self.changes + self.phrases >= MIN_CHANGES);
        let are_categories = 2 * self.single_words > self.rows
            && MIN_PEOPLE_PER_CATEGORY * self.different_words.len() <= self.surnames.len();
        let are_beside_own_names =
            self.rows + self.phrases >= MIN_ROWS && 2 * self.beside_own_name > self.rows;
        // Furniture and clothes are often named like people.
        let are_supplied = self.has_supplier && 2 * self.people < self.rows;
        are_supplied
            || ((are_changing || are_categories || are_beside_own_names) && 10 * self.people < self.rows)
    }
}
