//! Splits an argument that lists several targets in one string. A name may have a comma too, so each item must look like a target.

use aesp_destination::{Destination, Kind};

use super::names::looks_like_name;

const SEPARATORS: [char; 3] = [',', ';', '\n'];
const MAX_EXTENSION_BYTES: usize = 7;

/// Returns the files of a list, or none. Unless the text `is_attached` it may be prose, and only a path with a root may have spaces.
pub(super) fn files(text: &str, is_attached: bool) -> Vec<&str> {
    let mut items = Vec::new();
    let mut start = 0;
    let mut previous = 0;
    for (at, _) in text.match_indices(SEPARATORS) {
        let next = text[at + 1..].trim_start_matches([' ', '\t', '\r']);
        if has_extension(text[previous..at].trim_end()) || has_root(next) {
            items.push(text[start..at].trim());
            start = at + 1;
        }
        previous = at + 1;
    }
    items.push(text[start..].trim());
    items.retain(|item| !item.is_empty());
    let is_file = |item: &&str| is_attached || has_root(item) || !item.contains(char::is_whitespace);
    if start > 0 && items.iter().all(is_file) { items } else { Vec::new() }
}

/// Returns what follows the first link of a list, all of which can pass for that link's path.
pub(super) fn after_link(text: &str) -> Vec<(Destination, &str)> {
    let items = text.split(|c: char| c.is_whitespace() || SEPARATORS.contains(&c));
    let addresses = items.filter(|item| !item.is_empty()).skip(1).map(|item| {
        let destination = Destination::parse(item)?;
        (destination.kind == Kind::Email || item.contains("://")).then_some((destination, item))
    });
    addresses.collect::<Option<_>>().unwrap_or_default()
}

/// Returns the ids in `a1,b2` or `a1, b2`, and none for a street's address.
pub(super) fn ids(text: &str) -> Vec<&str> {
    let items = Vec::from_iter(text.split(SEPARATORS).map(str::trim).filter(|item| !item.is_empty()));
    let is_id = |item: &&str| !item.contains(' ') && looks_like_name(item);
    if !text.contains(' ') || items.iter().all(is_id) { items } else { Vec::new() }
}

/// Returns the names in `#one #two`, or those of several lines.
pub(super) fn names(text: &str) -> Vec<&str> {
    if text.split_whitespace().all(|word| word.trim_start_matches('<').starts_with(['#', '@'])) {
        return text.split_whitespace().collect();
    }
    text.lines().map(str::trim).filter(|line| !line.is_empty()).collect()
}

/// Returns whether a text begins as a whole path or a URL does.
pub(super) fn has_root(text: &str) -> bool {
    ["/", "~/", "./", "../", "file:", "http://", "https://"].iter().any(|root| text.starts_with(root))
        || matches!(text.get(1..3), Some(":\\" | ":/"))
}

fn has_extension(name: &str) -> bool {
    name.rsplit_once('.').is_some_and(|(_, extension)| {
        extension.len() <= MAX_EXTENSION_BYTES
            && extension.bytes().all(|byte| byte.is_ascii_alphanumeric())
            && extension.contains(char::is_alphabetic)
    })
}
