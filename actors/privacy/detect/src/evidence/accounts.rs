//! Keeps an account's name from spreading as a person's. A commit's `author.name` is often the login, which every URL around it has too.

use std::mem::take;

use aesp_scan::{Hit, rule_names};

use super::{Evidence, names::HASHER};

#[derive(Default)]
pub(super) struct Accounts {
    /// The hashes of the document's logins.
    logins: Vec<u64>,
    /// The names that may be logins, with the indices of their hits.
    names: Vec<(usize, String)>,
}

impl Accounts {
    #[inline]
    pub(super) fn note_login(&mut self, name: &str, value: &str) {
        if Self::is_login(name) {
            self.logins.push(HASHER.hash_one(value));
        }
    }

    #[inline]
    pub(super) fn is_login(name: &str) -> bool {
        matches!(name, "login" | "username")
    }

    /// Returns whether a certain hit has to wait for the document's logins.
    pub(super) fn defers(&mut self, index: usize, hit: &Hit<'_>, value: &str) -> bool {
        let may_be_login =
            hit.rule == rule_names::PARENT && hit.data_type.name == "PERSON" && !value.contains(' ');
        if may_be_login {
            self.names.push((index, value.into()));
        }
        may_be_login
    }
}

impl Evidence<'_> {
    /// Call it before the hits are sorted.
    pub(super) fn settle_accounts(&mut self) {
        if self.accounts.names.is_empty() {
            return;
        }
        self.accounts.logins.sort_unstable();
        for (index, name) in take(&mut self.accounts.names) {
            if self.accounts.logins.binary_search(&HASHER.hash_one(name.as_str())).is_ok() {
                self.hits[index].1.is_certain = false;
            } else {
                self.repeat(self.hits[index].1, &name);
            }
        }
    }
}
