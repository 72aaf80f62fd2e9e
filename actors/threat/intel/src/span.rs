//! Networks that a table gives in two columns: the first address, and the last one or the prefix length.

use std::net::Ipv4Addr;

use super::{
    columns::Field,
    entry::Entry,
    headings::{is_among, words},
    indicator::{Indicator, Network, address},
    text::compact,
};

const STARTS: &str = "start startip begin first firstip";
const ENDS: &str = "end endip last lastip";
const LENGTHS: &str =
    "bits cidr length mask maskbits masklen netblock netmask prefix prefixlen prefixlength subnet subnetmask";
/// So many columns after the first address are searched for the other half.
const REACH: usize = 8;

/// The two columns, by name.
pub(super) struct Span {
    start: String,
    other: String,
    other_is_length: bool,
}

impl Span {
    /// Returns the columns with which most rows give a network from the column `start` on. `later` are the columns after it.
    pub(super) fn find(sample: &[Vec<Field<'_>>], start: &str, later: &[&str]) -> Option<Self> {
        let says = |heading: &str, names: &str| words(heading).iter().any(|word| is_among(word, names));
        later.iter().take(REACH).find_map(|other| {
            let other_is_length = is_among(&compact(other), LENGTHS);
            let span = Self { start: start.to_owned(), other: (*other).to_owned(), other_is_length };
            // Two addresses may as well be the ends of a connection, but those hardly ever bound one network.
            let is_named = other_is_length || (says(start, STARTS) && says(other, ENDS));
            let fits =
                |networks: &Vec<Network>| is_named || matches!(networks[..], [only] if only.length < 127);
            let fitting = sample.iter().filter_map(|row| span.networks(row)).filter(fits).count();
            (fitting * 2 > sample.len()).then_some(span)
        })
    }

    pub(super) fn read(&self, row: &[Field<'_>]) -> Entry {
        let networks = self.networks(row).unwrap_or_default();
        if networks.iter().any(|network| network.is_too_broad()) {
            return Entry::UNUSABLE;
        }
        Entry::of(networks.into_iter().map(Indicator::Network))
    }

    fn networks(&self, row: &[Field<'_>]) -> Option<Vec<Network>> {
        let cell = |name: &str| row.iter().find(|field| field.name == name).map(|field| field.text.trim());
        let start = address(cell(&self.start)?)?;
        let other = cell(&self.other)?;
        if !self.other_is_length {
            return Network::between(start, address(other)?);
        }
        let length = mask_length(other).unwrap_or_else(|| other.trim_start_matches('/').to_owned());
        let network = Network::parse(start, &length)?;
        // Beside any other address, a prefix length describes the network in which that address lies.
        (network.first() == start).then(|| vec![network])
    }
}

/// Returns `24` for `255.255.255.0`.
fn mask_length(text: &str) -> Option<String> {
    let bits = text.parse::<Ipv4Addr>().ok()?.to_bits();
    (bits.leading_ones() == bits.count_ones()).then(|| bits.count_ones().to_string())
}
