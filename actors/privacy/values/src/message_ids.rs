//! Tells the id of a mail from an address, which has the same form.
//!
//! Source: RFC 5322 §3.6.4, RFC 2045 §7.

use std::ops::Range;

use crate::plausible::has_digit;

/// How the keys of ids end, without their separators.
const KEYS: [&str; 4] = ["messageid", "inreplyto", "references", "contentid"];
/// How far before an id its key is sought. `References` lists a whole thread.
const MAX_THREAD_BYTES: usize = 2_048;
const MAX_KEY_BYTES: usize = 32;

/// Returns whether what has the form of an address is an id. `name` is the key of the whole text.
///
/// An id has a digit before its `@`, and stands in angle brackets with nothing but other ids between it and its key.
pub fn is_id(text: &str, address: Range<usize>, name: &str) -> bool {
    if !text[address.end..].starts_with('>') {
        return false;
    }
    let floor = text.ceil_char_boundary(address.start.saturating_sub(MAX_THREAD_BYTES));
    // An id may have signs such as `=`, after which the address seems to begin.
    let whole = text[floor..address.end].rsplit('<').next().unwrap_or_default();
    if !whole.split('@').next().is_some_and(has_digit) {
        return false;
    }
    let Some(mut before) = before_bracket(&text[floor..address.start]) else { return false };
    while let Some(earlier) = before.strip_suffix('>') {
        let Some(rest) = before_bracket(earlier) else { return false };
        before = rest;
    }
    is_key(if before.is_empty() && floor == 0 { name } else { before })
}

/// Returns whether a mail's header lists the ids of other mails.
pub fn lists_ids(header: &str) -> bool {
    header.eq_ignore_ascii_case("in-reply-to") || header.eq_ignore_ascii_case("references")
}

/// Returns where the author's address begins in an id that ends with it, as git's do: `20270104120000.812-1-ada@example.org`.
pub fn address_in(id: &str) -> Option<usize> {
    let rest = id.trim_start_matches(|sign: char| sign.is_ascii_digit() || matches!(sign, '.' | '-'));
    let lead = &id[..id.len() - rest.len()];
    let address = rest.strip_prefix("git-send-email-").unwrap_or(rest);
    let local = address.split('@').next()?.trim_end_matches(|sign: char| sign.is_ascii_digit());
    let is_word = !local.is_empty() && local.chars().all(|sign| sign.is_lowercase() || "._-".contains(sign));
    (lead.ends_with(['.', '-']) && is_word).then_some(id.len() - address.len())
}

/// Returns what stands before the bracket that opens a text's last word, without the space and signs between.
fn before_bracket(text: &str) -> Option<&str> {
    let mut before = text.trim_end_matches(|sign: char| !sign.is_whitespace() && !"<>".contains(sign));
    before = before.strip_suffix('<')?;
    Some(before.trim_end_matches(|sign: char| sign.is_whitespace() || ",:='\"[".contains(sign)))
}

fn is_key(text: &str) -> bool {
    let end = &text[text.ceil_char_boundary(text.len().saturating_sub(MAX_KEY_BYTES))..];
    let letters = end.replace(['-', '_'], "").to_ascii_lowercase();
    KEYS.iter().any(|key| letters.ends_with(key))
}
