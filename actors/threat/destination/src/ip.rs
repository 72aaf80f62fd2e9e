//! Finds IP addresses that have no scheme, whatever numbers or login stand beside them.

use std::{net::IpAddr, sync::LazyLock};

use regex::Regex;

use super::{Destination, Found, Kind, MAX_BYTES, ending};

/// So much of the word before an address is searched for a scheme.
const MAX_WORD_BYTES: usize = 256;

/// Four or more numbers with dots; or IPv6 in the global or the local range, since `a::b` is more often code.
static CANDIDATES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"[0-9]+(?:\.[0-9]+){3,}|(?-u:\b)[23fF][0-9a-fA-F]{3}:[0-9a-fA-F:]*[0-9a-fA-F](?:::)?")
        .expect("the pattern is valid")
});

/// Calls `found` with each address, or with the link that it begins.
pub(super) fn in_text<'a>(text: &'a str, found: &mut impl FnMut(Found<'a>)) {
    let mut end = 0;
    while let Some(candidate) = CANDIDATES.find_at(text, end) {
        end = candidate.end();
        let Ok(address) = candidate.as_str().parse::<IpAddr>() else { continue };
        let (before, rest) = text.split_at(candidate.start());
        let begins_domain =
            text[end..].strip_prefix('.').is_some_and(|rest| rest.starts_with(char::is_lowercase));
        if begins_domain || is_version(before) || is_in_link(before) {
            continue;
        }
        // A server is told to listen on such an address, with a port.
        if address.is_ipv4() && !address.is_loopback() && !address.is_unspecified() {
            end = ending::of_link(text, candidate.start()..end + port_and_path(&text[end..]).len());
        }
        let written = text[candidate.start()..end].trim_end_matches(['.', ',', ';', '!', '?', '*']);
        let written = &written[..written.floor_char_boundary(MAX_BYTES)];
        let host = || Destination { kind: Kind::Host, value: address.to_string() };
        let destination = Destination::parse(written).unwrap_or_else(host);
        found(Found { destination, written, before, after: &rest[written.len()..] });
    }
}

/// Returns whether the numbers after a text are a version: `v1.19.0.1`, `foo==1.19.0.1`.
fn is_version(before: &str) -> bool {
    let is_marked = before
        .strip_suffix('v')
        .is_some_and(|rest| !rest.ends_with(|last: char| last.is_alphanumeric() || last == '-'));
    let is_pinned = before.strip_suffix("==").is_some_and(|name| name.ends_with(char::is_alphanumeric));
    is_marked || is_pinned
}

fn is_in_link(before: &str) -> bool {
    let near = &before[before.floor_char_boundary(before.len().saturating_sub(MAX_WORD_BYTES))..];
    near.rsplit(|c| c == '[' || ending::may_end(c)).next().is_some_and(|word| word.contains("://"))
}

/// Returns the port and the path with which a text begins. A network's `/24` is no path.
fn port_and_path(text: &str) -> &str {
    let is_digit = |c: char| c.is_ascii_digit();
    let port = text.strip_prefix(':').filter(|port| port.starts_with(is_digit));
    let rest = port.map_or(text, |port| port.trim_start_matches(is_digit));
    let path = if rest.starts_with(['/', '?']) { rest.split(ending::may_end).next() } else { None };
    let is_network = |path: &str| path[1..].trim_end_matches(['.', ',', ';']).parse::<u8>().is_ok();
    let path = path.filter(|path| port.is_some() || !is_network(path)).unwrap_or_default();
    &text[..text.len() - rest.len() + path.len()]
}
