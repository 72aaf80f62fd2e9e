//! Finds what a feed may list inside something else: a digest among words, and a link or mail address in a link. Time is linear in the text.

use std::sync::LazyLock;

use regex::Regex;

use super::{Destination, Kind, in_text, spellings};

/// The MD5, SHA-1 and SHA-256 of no bytes. Feeds list them by mistake, and ordinary lists of checksums have them.
const OF_NOTHING: [&str; 3] = [
    "d41d8cd98f00b204e9800998ecf8427e",
    "da39a3ee5e6b4b0d3255bfef95601890afd80709",
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
];

/// One pass over a text, as most have nothing of the kind.
static ANY: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"[0-9a-fA-F]{32}|[/?#][^\x00-\x20]*(?:://|\[\.\]|[@%])";
    Regex::new(pattern).expect("the pattern is valid")
});
/// A scheme, with the sign that joins it to a link.
static INNER_SCHEME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"[/?#=&:][a-zA-Z][a-zA-Z0-9+]*://").expect("the pattern is valid"));

/// Adds them, in each spelling of a text.
pub fn read(text: &str, found: &mut Vec<Destination>) {
    if !ANY.is_match(text) {
        return;
    }
    spellings(text, &mut |text| {
        digests(text, found);
        links(text, found);
        mail_addresses(text, found);
    });
}

fn digests(text: &str, found: &mut Vec<Destination>) {
    for word in text.split(|c: char| !c.is_ascii_alphanumeric()) {
        if !super::has_digest_length(word) || !word.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            continue;
        }
        let value = word.to_ascii_lowercase();
        if !OF_NOTHING.contains(&value.as_str()) {
            found.push(Destination { kind: Kind::Hash, value });
        }
    }
}

/// Each inner link ends where the next begins, so no byte is read twice.
fn links(text: &str, found: &mut Vec<Destination>) {
    let mut schemes = INNER_SCHEME.find_iter(text).peekable();
    while let Some(scheme) = schemes.next() {
        let end = schemes.peek().map_or(text.len(), regex::Match::start);
        let rest = &text[scheme.start() + 1..end];
        let link = rest.split_once(char::is_whitespace).map_or(rest, |(link, _)| link);
        in_text(link, &mut |one| found.push(one.destination));
    }
}

fn mail_addresses(text: &str, found: &mut Vec<Destination>) {
    let links = text.split_whitespace().filter(|word| word.contains('@') && word.contains(['/', '?', '#']));
    let parts = links.flat_map(|link| link.split(['/', '?', '#', '&', '=']));
    for part in parts.filter(|part| part.contains('@')) {
        in_text(part, &mut |one| {
            if one.destination.kind == Kind::Email {
                found.push(one.destination);
            }
        });
    }
}
