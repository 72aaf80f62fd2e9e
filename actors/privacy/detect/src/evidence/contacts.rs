//! Values that are a person's contact data without being one identifier: `ann@example.org, 07700 900121`.

use aesp_data_types::keys::Key;
use aesp_scan::Hit;

use super::{
    scope::{NAMES_PERSON, PERSONAL},
    unlisted,
};

pub(super) const MAX_BYTES: usize = 160;

/// Returns what a value shows about its record, if its key asks for contact data or it has no other words. The hits don't overlap.
pub(super) fn shows(key: Key<'_>, name: &str, text: &str, hits: &[Hit<'_>]) -> u32 {
    let is_contact = |hit: &&Hit<'_>| matches!(&*hit.data_type.name, "EMAIL_ADDRESS" | "PHONE_NUMBER");
    let letters = |part: &str| part.bytes().filter(u8::is_ascii_alphanumeric).count();
    if text.len() > MAX_BYTES {
        return 0;
    }
    let found: usize = hits.iter().filter(is_contact).map(|hit| letters(&text[hit.start..hit.end])).sum();
    if found == 0 || !(key.is_mail() || found == letters(text) || unlisted::has_word(name, "contact")) {
        return 0;
    }
    if key.names_third_party() { NAMES_PERSON } else { PERSONAL }
}
