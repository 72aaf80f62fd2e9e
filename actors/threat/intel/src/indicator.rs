//! One indicator, in the spelling that destinations have.

use std::{
    fmt,
    net::{IpAddr, Ipv6Addr},
};

use aesp_destination::{Destination, Kind};

use super::query;

/// An IPv4 address is kept in its IPv6-mapped form, so its prefixes are this much longer.
const MAPPED_BITS: u8 = 96;
/// Lists of unroutable addresses contain these, and would match every internal client. Source: RFC 1918, RFC 6598, RFC 1122.
const INTERNAL: [([u8; 4], u8); 5] = [
    ([10, 0, 0, 0], 8),
    ([100, 64, 0, 0], 10),
    ([127, 0, 0, 0], 8),
    ([172, 16, 0, 0], 12),
    ([192, 168, 0, 0], 16),
];
/// The labels under which countries commonly register domains, as in `co.uk`.
const REGISTRIES: [&str; 10] = ["ac", "co", "com", "edu", "go", "gov", "ne", "net", "or", "org"];
const DEFANGED: [(&str, &str); 14] = [
    ("&amp;", "&"),
    ("[.]", "."),
    ("(.)", "."),
    ("{.}", "."),
    ("[dot]", "."),
    ("(dot)", "."),
    ("[@]", "@"),
    ("[at]", "@"),
    ("(at)", "@"),
    ("[:]", ":"),
    ("[://]", "://"),
    ("[/]", "/"),
    ("hxxp://", "http://"),
    ("hxxps://", "https://"),
];

/// What a feed lists. A look-up borrows the text.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Indicator<Text = String> {
    Network(Network),
    /// A domain with its subdomains.
    Domain(Text),
    /// A URL, an e-mail address, a hash, or a host without its subdomains.
    Exact(Text),
    /// A host at port 80 or 443, which destinations are spelled without.
    Web(Text),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Network {
    first: u128,
    /// Of the IPv6 form.
    pub(super) length: u8,
}

impl Network {
    /// Returns the network around `address` with a prefix of `length` bits, at most 128, of its IPv6 form.
    pub(super) fn around(address: IpAddr, length: u8) -> Self {
        let bits = match address {
            IpAddr::V4(address) => address.to_ipv6_mapped(),
            IpAddr::V6(address) => address,
        };
        Self { first: bits.to_bits() & u128::MAX.unbounded_shl(128 - u32::from(length)), length }
    }

    /// Returns the fewest networks that hold exactly the addresses from `first` to `last`, unless these are no range.
    pub(super) fn between(first: IpAddr, last: IpAddr) -> Option<Vec<Self>> {
        if first.is_ipv4() != last.is_ipv4() {
            return None;
        }
        let mut next = Self::around(first, 128).first;
        let last = Self::around(last, 128).first;
        let mut networks = Vec::new();
        while next <= last {
            let host_bits = next.trailing_zeros().min((last - next).saturating_add(1).ilog2());
            networks.push(Self { first: next, length: 128 - host_bits as u8 });
            let Some(after) = next.checked_add(1 << host_bits) else { break };
            next = after;
        }
        (!networks.is_empty()).then_some(networks)
    }

    pub(super) fn parse(address: IpAddr, length: &str) -> Option<Self> {
        let length =
            length.parse::<u8>().ok()?.checked_add(if address.is_ipv4() { MAPPED_BITS } else { 0 })?;
        (length <= 128).then(|| Self::around(address, length))
    }

    pub(super) fn first(self) -> IpAddr {
        Ipv6Addr::from_bits(self.first).to_canonical()
    }

    pub(super) fn is_too_broad(self) -> bool {
        let covers = |(block, length): ([u8; 4], u8)| {
            self.length <= MAPPED_BITS + length && Self::around(block.into(), self.length) == self
        };
        let shortest = if self.first().is_ipv4() { MAPPED_BITS + 8 } else { 16 };
        self.length < shortest || self.first().is_unspecified() || INTERNAL.into_iter().any(covers)
    }
}

impl Indicator {
    /// Reads one value, which may be defanged. Returns nothing for other text, and for what would match far too much.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let mut text = text.trim().to_lowercase();
        for (defanged, plain) in DEFANGED {
            if text.contains(defanged) {
                text = text.replace(defanged, plain);
            }
        }
        let (address, length) =
            text.split_once('/').map_or((&*text, None), |(start, rest)| (start, Some(rest)));
        let is_length =
            |rest: &str| !rest.is_empty() && rest.bytes().all(|byte| b"0123456789.".contains(&byte));
        if let Some(address) = self::address(address)
            && length.is_none_or(is_length)
        {
            let network = length
                .map_or(Some(Network::around(address, 128)), |length| Network::parse(address, length))?;
            return (!network.is_too_broad()).then_some(Self::Network(network));
        }
        let text = text.strip_prefix("*.").or_else(|| text.strip_prefix('.')).unwrap_or(&text);
        if let Some((host, port)) = text.rsplit_once(':')
            && !host.contains(['/', '@', '?', '#'])
            && port.parse::<u16>().is_ok()
        {
            return Self::service(host, port);
        }
        let Destination { kind, value } = Destination::parse(text)?;
        match kind {
            Kind::Url => Some(Self::Exact(query::sorted(value))),
            Kind::Hash => Some(Self::Exact(value)),
            Kind::Email => (!value.contains(['*', '|'])).then_some(Self::Exact(value)),
            Kind::Host if may_be_shared(text) || is_registry(&value) => None,
            // Normalising drops `www.` and a path of `/`. That must not widen the indicator to all subdomains.
            Kind::Host if text.starts_with("www.") || text.contains(['/', ':']) => Some(Self::Exact(value)),
            Kind::Host => Some(Self::Domain(value)),
            _ => None,
        }
    }

    /// Returns the indicator for one port of a name or address.
    pub(super) fn service(host: &str, port: &str) -> Option<Self> {
        let port: u16 = port.trim().parse().ok()?;
        let host = host.trim().trim_matches(['[', ']']);
        if host.parse::<IpAddr>().is_err() && host.contains(['/', '@', '?', ':']) {
            return None;
        }
        let host = match Self::parse(host)? {
            Self::Network(network) => network.first().to_string(),
            Self::Domain(name) | Self::Exact(name) if name.contains('.') => name,
            _ => return None,
        };
        Some(match port {
            80 | 443 => Self::Web(host),
            _ if host.contains(':') => Self::Exact(format!("[{host}]:{port}")),
            _ => Self::Exact(format!("{host}:{port}")),
        })
    }

    /// Returns the host of a URL or e-mail address, and any other indicator whole.
    pub(super) fn site(&self) -> String {
        let text = self.to_string();
        let destination = if matches!(self, Self::Exact(_)) { Destination::parse(&text) } else { None };
        destination.as_ref().and_then(Destination::host).map_or(text, str::to_owned)
    }
}

/// Reads an address. Tables pad the octets so that they sort, as in `192.000.002.000`.
pub(super) fn address(text: &str) -> Option<IpAddr> {
    text.parse().ok().or_else(|| {
        let octets: Vec<u8> = text.split('.').map(|octet| octet.parse().ok()).collect::<Option<_>>()?;
        <[u8; 4]>::try_from(octets).ok().map(IpAddr::from)
    })
}

/// Returns whether a URL's fragment may name one item on a shared site. Destinations have no fragments, so all of that site would match.
/// An application's route (`#/login`) and a victim's address (`#ann@mail.example`) name no item.
fn may_be_shared(url: &str) -> bool {
    let Some((page, fragment)) = url.split_once('#') else { return false };
    let route = fragment.trim_start_matches('!');
    let is_route =
        route.starts_with('/') && route.chars().all(|c| c.is_ascii_alphabetic() || "/-_.".contains(c));
    let is_victim = Destination::parse(fragment).is_some_and(|found| found.kind == Kind::Email);
    let is_whole_site = page.contains('/') && (fragment.is_empty() || is_route || is_victim);
    !is_whole_site
}

fn is_registry(host: &str) -> bool {
    host.split_once('.')
        .map_or(!host.contains(':'), |(label, top)| top.len() == 2 && REGISTRIES.contains(&label))
}

impl<Text: fmt::Display> fmt::Display for Indicator<Text> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Domain(text) | Self::Exact(text) | Self::Web(text) => text.fmt(f),
            Self::Network(network) => match (network.first(), network.length) {
                (address, 128) => address.fmt(f),
                (IpAddr::V4(address), length) => write!(f, "{address}/{}", length - MAPPED_BITS),
                (IpAddr::V6(address), length) => write!(f, "{address}/{length}"),
            },
        }
    }
}
