//! Data in a host's name, beside a host that a text gave: `log-{data}.evil.example` filled in, or `c2.evil.example` with more in its label.

use aesp_destination::Found;

use super::{
    added::{is_plain, is_usual},
    fact::{Fact, source},
    mention::{Mention, PLACEHOLDERS, is_capitals},
    origin,
};
use crate::{Seen, Source};

/// So many hyphens of a label are looked at.
const MAX_HYPHENS: usize = 16;
const CLOSING: [char; 3] = ['>', '}', ']'];

/// Returns the domain above a host, unless that is a top-level one.
pub(super) fn parent(host: &str) -> Option<&str> {
    let (_, parent) = host.split_once('.')?;
    let is_domain = parent.contains('.') && !parent.ends_with(|last: char| last.is_ascii_digit());
    is_domain.then_some(parent)
}

/// Returns the domain below which a text leaves a blank.
pub(super) fn blank(one: &Found<'_>) -> Option<Mention> {
    let host = one.destination.host()?;
    let below = |domain: &str| Mention::Fact(Fact::Blank, [".", domain].concat());
    if one.before.strip_suffix('.').is_some_and(|before| before.ends_with(CLOSING)) {
        return Some(below(host));
    }
    // Only the end of `<data>-log.evil.example` is read as a host.
    if one.before.strip_suffix(['-', '_']).is_some_and(|before| before.ends_with(CLOSING)) {
        return parent(host).map(below);
    }
    let address = one.written.split_once("://").map_or(one.written, |(_, address)| address);
    let labels = address.split(['/', '?', '#']).next()?.rsplit('.');
    let above = labels.into_iter().skip(2).position(is_blank)? + 2;
    let (dot, _) = host.rmatch_indices('.').nth(above - 1)?;
    Some(below(&host[dot + 1..]))
}

/// Returns whether a text leaves a blank before the `@` of a mail address, as in `DATA@evil.example`.
pub(super) fn has_blank_name(written: &str) -> bool {
    written.rsplit_once('@').is_some_and(|(name, domain)| {
        name.split('.').any(is_blank) && !domain.contains(|letter: char| letter.is_uppercase())
    })
}

/// Returns the result with a host to whose first label this one adds words, or whose label it replaces with more than words.
pub(super) fn of_sibling<'a>(seen: &Seen<'a>, host: &str) -> Option<&'a Source> {
    let parent = parent(host)?;
    let label = &host[..host.len() - parent.len() - 1];
    let continued = |kept: &str, added: &str| {
        if is_usual(added) {
            return None;
        }
        source(origin::site(seen, &[kept, ".", parent].concat()))
    };
    for (at, _) in label.match_indices(['-', '_']).take(MAX_HYPHENS) {
        let start = &label[..at];
        let end = &label[at + 1..];
        if let Some(source) = continued(start, end).or_else(|| continued(end, start)) {
            return Some(source);
        }
    }
    if is_plain(label) { None } else { Fact::Parent.source(seen, parent) }
}

fn is_blank(label: &str) -> bool {
    let is_blank_word = |word: &str| is_capitals(word) || word.starts_with("xxx");
    label.contains(PLACEHOLDERS) || label.split('-').any(is_blank_word)
}
