//! Notices one token in two networks at once, and journeys that are too fast.

use serde::{Deserialize, Serialize};

use super::{
    HOUR_MS, MINUTE_MS,
    activity::Source,
    finding::{Explained, Finding},
    places::Location,
    sketch::{Hash, ordered, touch, unordered},
};

const TOKENS: usize = 8;
const AT_ONCE_MS: u64 = 10 * MINUTE_MS as u64;
/// A device that moves changes its network once, or there and back.
const SWITCHES: u32 = 3;
const LEAST_KM: u32 = 500;
const FASTEST_KM_PER_HOUR: u64 = 1_000;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Whereabouts {
    tokens: Vec<Token>,
    last: Option<(Location, i64)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Token {
    id: Hash,
    network: Hash,
    /// Changes of network since `since_ms`.
    switches: u32,
    since_ms: i64,
}

impl Whereabouts {
    /// Returns the other network if the token is in two, with the finding in case one of them is new.
    pub(super) fn use_token(&mut self, token: Hash, source: Source, at_ms: i64) -> Option<(Hash, Explained)> {
        // A dual-stack client is in an IPv4 and an IPv6 network at once.
        let id = ordered(token, source.is_ipv6.into());
        let network = source.network;
        let new = Token { id, network, switches: 0, since_ms: at_ms };
        let (token, _) = touch(&mut self.tokens, TOKENS, |token| token.id == id, new);
        let before = std::mem::replace(&mut token.network, network);
        if before == network {
            return None;
        }
        if token.switches == 0 || at_ms.abs_diff(token.since_ms) > AT_ONCE_MS {
            token.switches = 0;
            token.since_ms = at_ms;
        }
        token.switches += 1;
        (token.switches >= SWITCHES).then(|| {
            let switches = token.switches;
            let seconds = at_ms.abs_diff(token.since_ms).div_ceil(1_000);
            let reason = format!(
                "One access token changed its network {switches} times in {seconds} s, and one of the networks is new."
            );
            (before, (Finding::TwoPlaces, reason))
        })
    }

    /// Returns the pair of places if the journey is too fast, with the finding in case it isn't usual, as it is with a VPN.
    pub(super) fn arrive(&mut self, here: Location, at_ms: i64) -> Option<(Hash, Explained)> {
        let (there, left_ms) = self.last.replace((here, at_ms)).filter(|(there, _)| *there != here)?;
        let km = there.least_km_to(here);
        let took_ms = at_ms.abs_diff(left_ms);
        (km >= LEAST_KM && took_ms < u64::from(km) * HOUR_MS as u64 / FASTEST_KM_PER_HOUR).then(|| {
            let cell = |at: Location| ordered(at.latitude as Hash, at.longitude as Hash);
            let minutes = took_ms.div_ceil(MINUTE_MS as u64);
            let reason = format!(
                "Active at least {km} km from where it was {minutes} min earlier, which takes more than {FASTEST_KM_PER_HOUR} km/h."
            );
            (unordered(cell(there), cell(here)), (Finding::ImpossibleTravel, reason))
        })
    }
}
