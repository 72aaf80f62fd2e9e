//! Finds the names of a directory, also those that LDIF has in base64, as it has every value beyond ASCII.
//!
//! Source: RFC 2849.

use std::{ops::Range, sync::LazyLock};

use memchr::memmem::Finder;
use regex::bytes::Regex;

use crate::{everyday, patterns::ascii, places, plausible};

static SIGN: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(":: "));
/// A value may be folded, and a diff's mark may begin its line.
static NAME: LazyLock<Regex> = LazyLock::new(|| {
    ascii(concat!(
        r"(?m)^[-+ ]?(?i:dn|cn|sn|gn|name|givenName|middleName|displayName|gecos|manager|member|uniqueMember|distinguishedName)",
        r"(?:;[a-z-]+)?:: ([A-Za-z0-9+/]{2,}(?:\r?\n [A-Za-z0-9+/]+)*=*)\r?$"
    ))
});

/// Returns them as they are written.
#[must_use]
pub fn encoded_names(text: &str) -> Vec<Range<usize>> {
    if SIGN.find(text.as_bytes()).is_none() {
        return Vec::new();
    }
    NAME.captures_iter(text.as_bytes()).filter_map(|found| Some(found.get(1)?.range())).collect()
}

/// Returns whether a common name is a person's, and not that of a group such as `Domain Admins`.
#[must_use]
pub fn names_person(common_name: &str) -> bool {
    let name = common_name.replace('\\', "");
    let is_usual = |word: &str| everyday::is_common_word(word) || everyday::is_stand_in(word);
    let has_usual_word =
        name.split([' ', ',']).any(|word| is_usual(word) || is_usual(word.trim_end_matches('s')));
    plausible::full_name(&name) && !places::names_place(&name) && !has_usual_word
}
