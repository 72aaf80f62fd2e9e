//! Tells the products in a list of orders from its buyers, where the column is only called `name`.

use aesp_values::given_names;
use ahash::AHashMap;

use super::{names::HASHER, unlisted::has_word};

/// The names of one column that stand beside an e-mail address and a member such as `price`.
#[derive(Default)]
pub(super) struct Orders {
    /// By the hash of a row's addresses, that of their latest name's last word.
    surnames: AHashMap<u64, u64>,
    /// The further rows of an address, and those of them with another last word.
    repeats: usize,
    changes: usize,
    /// The names that have a common given name, or that their address spells.
    people: usize,
    /// Whether a row's only address is its supplier's.
    pub(super) has_supplier: bool,
}

pub(super) fn names_supplier(key: &str) -> bool {
    ["supplier", "vendor", "manufacturer"].iter().any(|word| has_word(key, word))
}

impl Orders {
    pub(super) fn add(&mut self, addresses: [&str; 2], name: &str) {
        let surname = HASHER.hash_one(name.rsplit(' ').next().unwrap_or(name).to_lowercase());
        if let Some(earlier) = self.surnames.insert(HASHER.hash_one(addresses), surname) {
            self.repeats += 1;
            self.changes += usize::from(earlier != surname);
        }
        let is_spelled = addresses.iter().any(|address| given_names::spells(address, name));
        self.people += usize::from(given_names::has_given_name(name) || is_spelled);
    }

    /// Returns whether the names mostly change under one address or stand beside a supplier's, and hardly any reads as a person's.
    pub(super) fn are_goods(&self) -> bool {
        (self.has_supplier || 2 * self.changes > self.repeats)
            && 10 * self.people < self.surnames.len() + self.repeats
    }
}
