//! JSON Web Keys, whose private parts have names of one or two letters.
//!
//! Source: RFC 7518 §6, and RFC 8037 §2.

use aesp_data_types::keys::Keys;

use crate::{Label, Labels};

/// The member that every such key has.
pub(crate) const KEY_TYPE: &str = "kty";

/// What a record has of such a key.
#[derive(Default)]
pub(crate) struct WebKey {
    has_type: bool,
    private_parts: Vec<usize>,
}

pub(crate) fn is_private_part(name: &str) -> bool {
    matches!(name, "d" | "k" | "p" | "q" | "dp" | "dq" | "qi")
}

impl WebKey {
    pub(crate) fn add(&mut self, name: &str, member: usize) {
        self.has_type |= name == KEY_TYPE;
        if is_private_part(name) {
            self.private_parts.push(member);
        }
    }

    pub(crate) fn close<'d>(&mut self, keys: &'d Keys, found: &mut Labels<'d>) {
        if self.has_type && !self.private_parts.is_empty() {
            let label = Label { text: "secret".into(), key: keys.read(b"secret") };
            found.add_pair(label, self.private_parts.drain(..));
        }
    }
}
