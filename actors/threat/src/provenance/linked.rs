//! The names and ids inside a link. A text gives a channel, bucket or project as a link, and a call has only that part of it.

use aesp_destination::{Destination, Kind};

use super::{
    fact::Fact,
    link::Link,
    mention::Mention,
    names::{is_noun, looks_like_name, qualified_id},
    path::Path,
};

/// The most parts of a link that are read after its host.
const MAX_PARTS: usize = 16;
/// Labels of a host before which, or in whose path, a bucket's name stands.
const STORES: [&str; 3] = ["s3", "storage", "blob"];

/// Calls `found` with each of them.
pub(super) fn names(link: &Link, written: &str, found: &mut impl FnMut(Mention)) {
    let (scheme, address) = written.split_once("://").unwrap_or(("https", written));
    let below = address.find(['/', '?', '#']).map_or("", |at| &address[at..]);
    let host = link.host();
    let store = host.split('.').position(|label| STORES.contains(&label) || label.starts_with("s3-"));
    if !["http", "https"].iter().any(|web| scheme.eq_ignore_ascii_case(web)) {
        found(name(host));
    } else if let Some(labels @ 1..) = store {
        found(name(&Vec::from_iter(host.split('.').take(labels)).join(".")));
    }
    let mut is_announced = store.is_some();
    for part in parts(below) {
        match Destination::parse(part) {
            Some(number) if number.kind == Kind::Phone => found(Mention::Address(number)),
            _ if is_announced || looks_like_name(part) => found(name(qualified_id(part).unwrap_or(part))),
            _ => {}
        }
        is_announced = is_noun(part);
    }
    // The memory knows a nested name by its last two parts, and nothing tells where in a path it ends.
    let path = below.split(['?', '#']).next().unwrap_or_default();
    for (above, part) in parts(path).zip(parts(path).skip(1)) {
        found(name(&[above, "/", part].concat()));
    }
}

fn parts(text: &str) -> impl Iterator<Item = &str> {
    text.split(['/', '?', '&', '=', '#']).filter(|part| !part.is_empty()).take(MAX_PARTS)
}

fn name(text: &str) -> Mention {
    let name = Path::new(text.trim_start_matches('@').trim_end_matches(".git"));
    Mention::Fact(Fact::Linked, name.tail().to_owned())
}
