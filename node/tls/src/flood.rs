//! Counts the connections of each address, to notice one that opens far more than a client does.

use std::{
    collections::HashMap,
    net::{IpAddr, Ipv6Addr},
};

use aesp_proto::Timestamp;

/// The connections of one address in one window that are still ordinary.
pub(super) const ORDINARY: u32 = 1_000;
const WINDOW_MS: i64 = 10_000;
/// The addresses that are counted in one window. Further ones are not.
const ADDRESSES: usize = 50_000;

/// The counts of the current window. An IPv6 host has a whole /64, so that counts as one address.
#[derive(Default)]
pub(super) struct Rates {
    window: i64,
    counts: HashMap<IpAddr, u32>,
}

impl Rates {
    /// Counts a connection, and returns whether it is beyond the ordinary.
    pub(super) fn is_flood(&mut self, now: Timestamp, address: IpAddr) -> bool {
        let window = now.0 / WINDOW_MS;
        if window != self.window {
            *self = Self { window, counts: HashMap::new() };
        }
        let address = match address.to_canonical() {
            IpAddr::V6(v6) => Ipv6Addr::from_bits(v6.to_bits() & (u128::MAX << 64)).into(),
            v4 => v4,
        };
        if self.counts.len() >= ADDRESSES && !self.counts.contains_key(&address) {
            return false;
        }
        let count = self.counts.entry(address).or_default();
        *count = count.saturating_add(1);
        *count > ORDINARY
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    fn floods(rates: &mut Rates, at_ms: i64, address: &str, connections: u32) -> usize {
        (0..connections)
            .map(|_| usize::from(rates.is_flood(Timestamp(at_ms), address.parse().unwrap())))
            .sum()
    }

    #[test]
    fn each_address_has_its_own_count_in_each_window() {
        let mut rates = Rates::default();
        assert_eq!(floods(&mut rates, 0, "192.0.2.1", ORDINARY), 0);
        assert_eq!(floods(&mut rates, 1, "192.0.2.2", ORDINARY), 0);
        assert_eq!(floods(&mut rates, WINDOW_MS - 1, "::ffff:192.0.2.1", 3), 3);
        assert_eq!(floods(&mut rates, WINDOW_MS, "192.0.2.1", ORDINARY), 0);
        assert_eq!(floods(&mut rates, WINDOW_MS, "2001:db8::1", ORDINARY), 0);
        assert_eq!(floods(&mut rates, WINDOW_MS, "2001:db8::2", 1), 1);
        assert_eq!(floods(&mut rates, WINDOW_MS, "2001:db8:0:1::1", 1), 0);
    }

    #[test]
    fn many_addresses_take_bounded_memory_and_hide_no_known_one() {
        let mut rates = Rates::default();
        floods(&mut rates, 0, "192.0.2.1", ORDINARY);
        assert!(!(0..100_000).any(|bits| rates.is_flood(Timestamp(0), Ipv4Addr::from_bits(bits).into())));
        assert_eq!(rates.counts.len(), ADDRESSES);
        assert_eq!(floods(&mut rates, 0, "192.0.2.1", 1), 1);
    }
}
