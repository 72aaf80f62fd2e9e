//! Finds the names that LDIF has in base64, as it has every value beyond ASCII.
//!
//! Source: RFC 2849.

use std::{ops::Range, sync::LazyLock};

use memchr::memmem::Finder;
use regex::bytes::Regex;

use crate::patterns::ascii;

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
