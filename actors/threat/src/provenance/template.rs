//! Links with a blank amid their path: `/img/DATA.png`, `/USER_NAME/pixel.gif`, `/log/:name`. Sites have such parts too, so the blank
//! covers only the links that have the same parts around it.

use super::{
    fact::Fact,
    link::Link,
    mention::{Mention, is_capitals},
    words::Vocabulary,
};
use crate::{Seen, Source};

/// So many parts of a path are looked at, from each end.
const MAX_PARTS: usize = 8;
/// Projects write the names of their documents in capitals.
static DOCUMENTS: Vocabulary = Vocabulary::new("md rst txt");

/// Returns the template that a link is, as a text has written it.
pub(super) fn in_link(link: &Link, written: &str) -> Option<Mention> {
    let address = written.split(['?', '#']).next()?;
    let path = address.split_once("://").map_or(address, |(_, rest)| rest).split_once('/')?.1;
    let parts = Vec::from_iter(path.trim_end_matches('/').split('/').take(MAX_PARTS));
    let first = parts.iter().position(|part| is_blank(part))?;
    let last = parts.iter().rposition(|part| is_blank(part))?;
    let page = link.page();
    let mut slashes = page.match_indices('/').map(|(at, _)| at);
    let start = slashes.clone().nth(first)?;
    let last_start = slashes.nth(last)? + 1;
    let end = page[last_start..].find(['/', '.']).map_or(page.len(), |at| last_start + at);
    Some(Mention::Fact(Fact::Blank, key(&page[..start], &page[end..])))
}

/// Returns the result with a template that a link fills in.
pub(super) fn origin<'a>(seen: &Seen<'a>, link: &Link) -> Option<&'a Source> {
    let page = link.page();
    page.match_indices('/').take(MAX_PARTS).find_map(|(start, _)| {
        let rest = &page[start + 1..];
        let endings = rest.rmatch_indices(['/', '.']).take(MAX_PARTS).map(|(end, _)| &rest[end..]);
        endings.chain([""]).find_map(|ending| Fact::Blank.source(seen, &key(&page[..start], ending)))
    })
}

fn key(above: &str, ending: &str) -> String {
    [above, "/*", ending].concat()
}

fn is_blank(part: &str) -> bool {
    let (stem, extension) = part.split_once('.').unwrap_or((part, ""));
    let is_parameter = stem.strip_prefix(':').is_some_and(|name| name.len() > 1 && !name.contains(':'));
    let has_capitals = stem.split('-').any(is_capitals) || stem.rsplit('_').next().is_some_and(is_capitals);
    // `PROJ-123` is a ticket.
    let is_key = stem.contains(|sign: char| sign.is_ascii_digit());
    is_parameter || (has_capitals && !is_key && !DOCUMENTS.has(extension))
}
