//! The encodings of mail, which look like plain text, and are right only in a mail.
//!
//! Sources: RFC 2047 §2 and §5, RFC 2045 §6.7.

use std::cell::OnceCell;

use aesp_detect::Finding;

use super::{Spelling, last_line};

/// The headers that have people's names.
const HEADERS: [&str; 8] = ["from", "to", "cc", "bcc", "sender", "reply-to", "subject", "delivered-to"];

/// A document that may be a mail's source.
pub(crate) struct Mail<'a> {
    json: &'a [u8],
    is_quoted_printable: OnceCell<bool>,
}

impl<'a> Mail<'a> {
    pub(crate) fn new(json: &'a [u8]) -> Self {
        Self { json, is_quoted_printable: OnceCell::new() }
    }

    /// Returns whether a spelling has an encoding of mail that nobody would decode at a token's place.
    pub(crate) fn would_garble(&self, spelling: &Spelling, value: &str, token: &Finding) -> bool {
        let added = |test: fn(&str) -> bool| test(&spelling.text) && !test(value);
        let line = || last_line(&self.json[..token.span.start]);
        if added(has_encoded_word) {
            return !is_in_header(&line());
        }
        added(has_quoted_printable) && !self.is_quoted_printable() && !ends_in_encoded_word(&line())
    }

    fn is_quoted_printable(&self) -> bool {
        let name = b"quoted-printable";
        let search = || self.json.windows(name.len()).any(|part| part.eq_ignore_ascii_case(name));
        *self.is_quoted_printable.get_or_init(search)
    }
}

fn has_encoded_word(text: &str) -> bool {
    text.contains("=?") && text.contains("?=")
}

fn ends_in_encoded_word(line: &str) -> bool {
    let word = line.rsplit(' ').next().unwrap_or_default();
    word.contains("=?") && (word.contains("?Q?") || word.contains("?q?")) && !word.ends_with("?=")
}

fn has_quoted_printable(text: &str) -> bool {
    text.split('=').skip(1).any(|after| match after.as_bytes() {
        [b'\r' | b'\n', ..] => true,
        [high, low, ..] => high.is_ascii_hexdigit() && low.is_ascii_hexdigit(),
        _ => false,
    })
}

/// A header goes on in indented lines.
fn is_in_header(line: &str) -> bool {
    let name = line.split_once(':').map(|(name, _)| name.trim_start_matches(['>', ' ']));
    let is_named = name.is_some_and(|name| HEADERS.iter().any(|header| header.eq_ignore_ascii_case(name)));
    is_named || line.starts_with(' ') || line.starts_with("\\t")
}
