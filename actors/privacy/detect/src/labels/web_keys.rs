//! JSON Web Keys, whose private parts have names of one or two letters.
//!
//! Source: RFC 7518 §6, and RFC 8037 §2.

use aesp_data_types::keys::Keys;

use super::{Label, Labels};

/// The member that every such key has.
pub(super) const KEY_TYPE: &str = "kty";

/// What a record has of such a key.
#[derive(Default)]
pub(super) struct WebKey {
    has_type: bool,
    private_parts: Vec<usize>,
}

pub(super) fn is_private_part(name: &str) -> bool {
    matches!(name, "d" | "k" | "p" | "q" | "dp" | "dq" | "qi")
}

impl WebKey {
    pub(super) fn add(&mut self, name: &str, member: usize) {
        self.has_type |= name == KEY_TYPE;
        if is_private_part(name) {
            self.private_parts.push(member);
        }
    }

    pub(super) fn close<'d>(&mut self, keys: &'d Keys, found: &mut Labels<'d>) {
        if self.has_type && !self.private_parts.is_empty() {
            let label = Label { text: "secret".into(), key: keys.read(b"secret") };
            found.add_pair(label, self.private_parts.drain(..));
        }
    }
}
