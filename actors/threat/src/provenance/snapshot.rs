//! The relative links of a page that a browser has saved to a file. The file doesn't say which page it is, so they count at every site that
//! the agent has read.

use url::Url;

use super::{arguments::Arguments, fact::Fact, link::Link, path::Path};
use crate::Seen;

/// Stands for the unknown site. Source: RFC 2606 §2.
const HOST: &str = "saved-page.invalid";

/// Returns what the links in a call's result are relative to, if it reads a saved page.
pub(super) fn base(arguments: &Arguments) -> Option<Url> {
    let reads_page = arguments.files().any(Path::is_saved_page);
    if reads_page { Url::parse(&format!("https://{HOST}/")).ok() } else { None }
}

/// Returns a link as a saved page may have had it.
pub(super) fn as_saved(seen: &Seen<'_>, link: &Link) -> Option<Link> {
    if Fact::Site.source(seen, HOST).is_none() || !Fact::Visited.is_vouched(seen, link.host()) {
        return None;
    }
    let value = &link.destination.value;
    let mut saved = link.clone();
    saved.destination.value = [HOST, &value[value.find(['/', '?'])?..]].concat();
    Some(saved)
}
