//! The indicators of one feed, as a hash table that is built once: 17 to 18 bytes each.
//!
//! Only a keyed 64-bit hash of each is kept. A look-up names each indicator that could match, so the text is never needed. With a million
//! indicators, one probe in 10^13 matches by chance.

use std::{
    collections::BTreeSet,
    hash::{BuildHasher, Hash, RandomState},
    net::IpAddr,
    ops::Range,
};

use aesp_proto::Timestamp;

use super::{
    indicator::{Indicator, Network},
    query::Queries,
};

pub(super) const MAX_INDICATORS: usize = 5_000_000;
const ENTRIES_PER_BUCKET: usize = 4;

/// When an indicator is valid, in seconds since 1970.
pub(super) type Validity = Range<u32>;
pub(super) const ALWAYS: Validity = 0..u32::MAX;
pub(super) const NEVER: Validity = Validity { start: 0, end: 0 };

pub(super) fn seconds(at: Timestamp) -> u32 {
    u32::try_from(at.0.max(0) / 1_000).unwrap_or(u32::MAX)
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    hash: u64,
    from: u32,
    until: u32,
}

#[derive(Default)]
pub(super) struct Set {
    hasher: RandomState,
    /// Sorted.
    entries: Vec<Entry>,
    /// Where each bucket starts in `entries`, and where the last ends.
    starts: Vec<u32>,
    /// The prefix lengths in use, for IPv6 and for IPv4.
    lengths: [BTreeSet<u8>; 2],
    pub(super) queries: Queries,
}

impl Set {
    /// Adds an indicator. Look-ups need [`Set::finish`] first.
    pub(super) fn add(&mut self, indicator: Indicator, valid: &Validity) -> Result<(), String> {
        if self.entries.len() >= MAX_INDICATORS {
            return Err(format!("it has more than {MAX_INDICATORS} indicators"));
        }
        if let Indicator::Network(network) = indicator {
            self.lengths[usize::from(network.first().is_ipv4())].insert(network.length);
        }
        if let Indicator::Exact(text) = &indicator {
            self.queries.add(text);
        }
        self.entries.push(Entry {
            hash: self.hasher.hash_one(indicator),
            from: valid.start,
            until: valid.end,
        });
        Ok(())
    }

    pub(super) fn finish(mut self) -> Self {
        self.queries.finish();
        self.entries.sort_unstable();
        self.entries.dedup();
        self.entries.shrink_to_fit();
        let mut starts = vec![0; self.buckets() + 1];
        for entry in &self.entries {
            starts[self.bucket(entry.hash) + 1] += 1;
        }
        for bucket in 1..starts.len() {
            starts[bucket] += starts[bucket - 1];
        }
        Self { starts, ..self }
    }

    fn buckets(&self) -> usize {
        self.entries.len() / ENTRIES_PER_BUCKET + 1
    }

    /// Keeps the order of the hashes.
    fn bucket(&self, hash: u64) -> usize {
        ((u128::from(hash) * self.buckets() as u128) >> 64) as usize
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn contains<Text: Hash>(&self, indicator: &Indicator<Text>, now: Timestamp) -> bool {
        let hash = self.hasher.hash_one(indicator);
        let Some(&[start, end, ..]) = self.starts.get(self.bucket(hash)..) else { return false };
        let bucket = &self.entries[start as usize..end as usize];
        bucket.iter().any(|entry| entry.hash == hash && (entry.from..entry.until).contains(&seconds(now)))
    }

    /// Returns the networks around an address that could be listed, narrowest first.
    pub(super) fn networks(&self, address: IpAddr) -> impl Iterator<Item = Network> {
        let lengths = &self.lengths[usize::from(address.to_canonical().is_ipv4())];
        lengths.iter().rev().map(move |length| Network::around(address, *length))
    }
}
