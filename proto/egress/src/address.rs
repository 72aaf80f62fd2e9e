//! Decides which IP addresses are public.
//!
//! Source: IANA's IPv4 and IPv6 special-purpose address registries (RFC 6890).

use std::{
    fmt,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    str::FromStr,
};

use ipnet::IpNet;

const NOT_PUBLIC: [IpNet; 17] = [
    v4([0, 0, 0, 0], 8),
    v4([10, 0, 0, 0], 8),
    v4([100, 64, 0, 0], 10),
    v4([127, 0, 0, 0], 8),
    v4([169, 254, 0, 0], 16),
    v4([172, 16, 0, 0], 12),
    v4([192, 0, 0, 0], 24),
    v4([192, 0, 2, 0], 24),
    v4([192, 88, 99, 0], 24),
    v4([192, 168, 0, 0], 16),
    v4([198, 18, 0, 0], 15),
    v4([198, 51, 100, 0], 24),
    v4([203, 0, 113, 0], 24),
    v4([224, 0, 0, 0], 3),
    v6(0x2001, 0, 23),
    v6(0x2001, 0xdb8, 32),
    v6(0x3fff, 0, 20),
];
/// No IPv6 address outside it is public.
const GLOBAL_UNICAST: IpNet = v6(0x2000, 0, 3);
/// Where clouds hand a machine its credentials: link-local, then the addresses of EC2, Google, Alibaba and Azure outside it.
const METADATA: [IpNet; 6] = [
    v4([169, 254, 0, 0], 16),
    v6(0xfe80, 0, 10),
    v6(0xfd00, 0xec2, 32),
    v6(0xfd20, 0xce, 32),
    v4([100, 100, 100, 200], 32),
    v4([168, 63, 129, 16], 32),
];

const fn v4(octets: [u8; 4], prefix_bits: u8) -> IpNet {
    IpNet::new_assert(IpAddr::V4(Ipv4Addr::from_bits(u32::from_be_bytes(octets))), prefix_bits)
}

const fn v6(first: u16, second: u16, prefix_bits: u8) -> IpNet {
    IpNet::new_assert(IpAddr::V6(Ipv6Addr::new(first, second, 0, 0, 0, 0, 0, 0)), prefix_bits)
}

/// Returns the address that a connection ends at: the IPv4 address within an IPv4-mapped, NAT64 or 6to4 one.
pub(crate) fn effective(address: IpAddr) -> IpAddr {
    let IpAddr::V6(v6) = address else { return address };
    match v6.segments() {
        [0, 0, 0, 0, 0, 0xffff, high, low]
        | [0x64, 0xff9b, 0, 0, 0, 0, high, low]
        | [0x2002, high, low, ..] => Ipv4Addr::from_bits((u32::from(high) << 16) | u32::from(low)).into(),
        _ => address,
    }
}

/// Returns whether an address is public or in one of the networks. A metadata address needs a network within its own range, so that a wide
/// one doesn't expose it by accident.
pub(crate) fn is_allowed(address: IpAddr, networks: &[Network]) -> bool {
    let address = effective(address);
    let mut covering = networks.iter().filter(|network| network.contains(address));
    match METADATA.iter().find(|range| range.contains(&address)) {
        Some(range) => covering.any(|network| range.contains(&network.0)),
        None => is_public(address) || covering.next().is_some(),
    }
}

fn is_public(address: IpAddr) -> bool {
    let is_routed = address.is_ipv4() || GLOBAL_UNICAST.contains(&address);
    is_routed && !NOT_PUBLIC.iter().any(|range| range.contains(&address))
}

/// An IP address, or a network in CIDR notation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Network(pub(crate) IpNet);

impl Network {
    /// The addresses of this machine.
    pub const LOOPBACK: [Self; 2] =
        [Self(v4([127, 0, 0, 0], 8)), Self(IpNet::new_assert(IpAddr::V6(Ipv6Addr::LOCALHOST), 128))];

    pub(crate) fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address)
    }
}

impl FromStr for Network {
    type Err = String;

    /// The error says what the text must be.
    fn from_str(text: &str) -> Result<Self, String> {
        let network = text.parse::<IpAddr>().map(IpNet::from).or_else(|_| text.parse::<IpNet>());
        let network =
            network.map_err(|_| r#"an address or a network, such as "10.0.0.7" or "10.0.0.0/24""#)?;
        let address = network.addr();
        if effective(address) != address {
            return Err(format!(r#"written as IPv4, such as "{}""#, effective(address)));
        }
        if network.trunc() != network {
            return Err(format!(r#"one address, "{address}", or the whole network, "{}""#, network.trunc()));
        }
        Ok(Self(network))
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_one_address = self.0.prefix_len() == self.0.max_prefix_len();
        if is_one_address { write!(f, "{}", self.0.addr()) } else { write!(f, "{}", self.0) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allowed(address: &str, networks: &[&str]) -> bool {
        let networks: Vec<Network> = networks.iter().map(|text| text.parse().unwrap()).collect();
        is_allowed(address.parse().unwrap(), &networks)
    }

    #[test]
    fn only_public_addresses_need_no_list() {
        let public = "1.1.1.1 9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 172.15.255.255 172.32.0.0 223.255.255.255 \
            2606:4700::1 2001:4860::1 ::ffff:1.1.1.1 64:ff9b::101:101 2002:101:101::1";
        for address in public.split_whitespace() {
            assert!(allowed(address, &[]), "{address}");
        }
        let others = "0.0.0.0 0.1.2.3 10.0.0.1 100.64.0.0 100.127.255.255 127.0.0.1 127.255.0.1 169.254.169.254 172.16.0.0 \
            172.31.255.255 192.0.0.192 192.168.1.1 198.19.0.1 224.0.0.1 255.255.255.255 168.63.129.16 :: ::1 ::127.0.0.1 \
            ::ffff:127.0.0.1 ::ffff:0:10.0.0.1 64:ff9b::10.0.0.1 64:ff9b:1::1 2002:a9fe:a9fe:: 2001::1 2001:db8::1 fc00::1 \
            fd00:ec2::254 fe80::1 fec0::1 ff02::1";
        for address in others.split_whitespace() {
            assert!(!allowed(address, &[]), "{address}");
        }
    }

    #[test]
    fn a_listed_network_is_allowed_in_every_form() {
        for address in ["10.1.2.3", "::ffff:10.1.2.3", "64:ff9b::10.1.2.3"] {
            assert!(allowed(address, &["10.1.0.0/16"]), "{address}");
            assert!(!allowed(address, &["10.2.0.0/16", "::/0"]), "{address}");
        }
    }

    #[test]
    fn a_wide_network_does_not_cover_metadata_addresses() {
        for address in ["169.254.169.254", "100.100.100.200", "fd00:ec2::254"] {
            assert!(!allowed(address, &["0.0.0.0/0", "100.64.0.0/10", "fc00::/7"]), "{address}");
            assert!(allowed(address, &[address]), "{address}");
        }
    }

    #[test]
    fn a_network_that_would_not_match_as_written_is_refused() {
        for text in ["", "10.0.0.7/8", "::ffff:10.0.0.1", "intranet", "10.0.0.0/33"] {
            assert!(text.parse::<Network>().is_err(), "{text}");
        }
    }
}
