//! Reads a response policy zone (RPZ), in which a DNS record blocks a name: `evil.example CNAME .`
//!
//! Source: draft-vixie-dnsop-dns-rpz.

use super::{entry::Entry, indicator::Indicator, reading::Reading, set::ALWAYS, text};

/// Returns whether a text's first entries have a zone's start of authority.
pub(super) fn is_zone(sample: &[&str]) -> bool {
    let has = |kind: &str| sample.iter().any(|line| words(line).take(5).any(|word| word == kind));
    has("SOA") && has("CNAME")
}

pub(super) fn read(text: &str, reading: &mut Reading) -> Result<(), String> {
    for line in text::entries(text) {
        let record = Vec::from_iter(words(line));
        let entry = match record[..] {
            [_, .., "CNAME", "rpz-passthru."] => Entry::Other,
            [name, .., "CNAME" | "A" | "AAAA", _] if name.contains(".rpz-") || name.ends_with('.') => {
                Entry::Skipped("is no name relative to its zone")
            }
            [name, .., "CNAME" | "A" | "AAAA", _] => {
                Entry::of(Indicator::parse(name.trim_start_matches("*.")))
            }
            _ => continue,
        };
        reading.add(entry, &ALWAYS, &line)?;
    }
    Ok(())
}

fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split(';').next().unwrap_or_default().split_whitespace()
}
