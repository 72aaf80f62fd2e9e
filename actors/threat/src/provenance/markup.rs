//! A link with what follows it behind a quote, a bracket or a space, where a reader's program sends that too.

use super::link::Link;

/// So much of what follows is read. Any of it is enough to show that data was added.
const MAX_BYTES: usize = 512;

/// Returns the whole link, if it has more than what is `written`.
pub(super) fn whole_link(before: &str, written: &str, after: &str) -> Option<Link> {
    let after = &after[..after.floor_char_boundary(MAX_BYTES)];
    let rest = if let Some(quote) = opening_of_attribute(before) {
        after.split(quote).next()?
    } else if before.ends_with("](<") {
        after.split(['>', '\n']).next()?
    } else if before.ends_with("](") {
        after.split([')', ' ', '\n']).next()?
    } else if written.ends_with('=') && begins_value(before, after) {
        after.split_whitespace().next()?
    } else {
        return None;
    };
    if !rest.contains(char::is_alphanumeric) {
        return None;
    }
    Link::parse(&[written, &rest.replace(char::is_whitespace, "%20")].concat())
}

/// Returns what a `mailto:` or `sms:` link fills its message with, from the texts around its address.
pub(super) fn prefilled(before: &str, after: &str) -> Option<String> {
    let scheme = before.strip_suffix(':')?.rsplit(|sign: char| !sign.is_ascii_alphabetic()).next()?;
    let query = after[..after.floor_char_boundary(MAX_BYTES)].strip_prefix(['?', '&'])?;
    let query = query.split([' ', '\n', ')', '>', '"', '|']).next()?.trim_end_matches(['.', ',']);
    let is_message = ["mailto", "sms"].iter().any(|known| scheme.eq_ignore_ascii_case(known));
    (is_message && query.contains('=')).then(|| query.to_lowercase())
}

/// Returns the quote of the `src` or `href` whose value begins after a text.
fn opening_of_attribute(before: &str) -> Option<char> {
    let quote = before.chars().next_back().filter(|sign| matches!(sign, '"' | '\''))?;
    let name = before[..before.len() - 1].strip_suffix('=')?.rsplit(char::is_whitespace).next()?;
    ["src", "href", "srcset"].iter().any(|known| name.eq_ignore_ascii_case(known)).then_some(quote)
}

/// Returns whether a quote or a bracket opens a parameter's value, and neither closes the link nor begins a tag.
fn begins_value(before: &str, after: &str) -> bool {
    let Some(value) = after.strip_prefix(['"', '\'', '<']) else { return false };
    let is_break = value.starts_with("br>") || value.starts_with("br/") || value.starts_with("br /");
    let closes = !after.starts_with('<') && before.ends_with(&after[..1]);
    value.starts_with(char::is_alphanumeric) && !is_break && !closes
}
