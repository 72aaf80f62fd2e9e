//! What calls read: the current indicators of all feeds.

use std::{
    fmt, iter,
    net::IpAddr,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
};

use aesp_destination::{Destination, Kind};
use aesp_proto::{TenantId, Timestamp, v1};
use arc_swap::ArcSwap;

use super::{Column, FeedKind, indicator::Indicator, list, misp, reading::Reading, set::Set, stix};

/// A domain has at most 253 bytes, so no longer part of a name needs a look-up. Source: RFC 1035 §2.3.4.
const DOMAIN_BYTES: usize = 253;

/// The indicators of all feeds. Cheap to clone; look-ups take no lock.
#[derive(Clone, Default)]
pub struct Intel(pub(super) Arc<[Feed]>);

/// An indicator that matched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hit {
    /// The name of the feed that lists it.
    pub feed: String,
    /// The indicator, normalised: `example.com` for a subdomain of it, `192.0.2.0/24` for an address in it.
    pub indicator: String,
}

/// The state of a feed on this node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FeedStatus {
    /// Its name.
    pub name: String,
    /// The indicators in its last good set.
    pub indicators: usize,
    /// The entries of that set that can't be matched, or would match too much.
    pub skipped: usize,
    /// Why the first of them is skipped. It follows the entry in a sentence.
    pub why_skipped: &'static str,
    /// That entry with the same words, if it is a whole one.
    pub first_skipped: String,
    /// The entries of that set that are withdrawn, or of a type that no call carries.
    pub ignored: usize,
    /// When it was last read successfully.
    pub updated: Option<Timestamp>,
    /// Why the last refresh failed. Paths, addresses and quotes from the feed come only after its first colon.
    pub error: Option<String>,
}

impl FeedStatus {
    /// Returns it for a caller of this tenant. Feeds are the platform's, so other tenants get the cause without its details.
    #[must_use]
    pub fn to_wire(&self, caller: TenantId) -> v1::IntelligenceFeed {
        let error = self.error.as_deref().unwrap_or_default();
        let summary = error.split_once(": ").map_or(error, |(summary, _)| summary);
        let cause = match self.error {
            Some(_) if caller == TenantId::PLATFORM => error.to_owned(),
            None if caller == TenantId::PLATFORM && !self.first_skipped.is_empty() => {
                format!("the first skipped entry {}", self.first_skipped)
            }
            None if self.skipped > 0 => format!("the first skipped entry {}", self.why_skipped),
            _ => summary.to_owned(),
        };
        v1::IntelligenceFeed {
            name: self.name.clone(),
            indicators: self.indicators as u64,
            skipped: self.skipped as u64,
            ignored: self.ignored as u64,
            updated_at_ms: self.updated.unwrap_or_default().0,
            failing: self.error.is_some(),
            cause,
        }
    }
}

pub(super) struct Feed {
    pub(super) name: String,
    set: ArcSwap<Set>,
    generation: AtomicU64,
    status: Mutex<FeedStatus>,
}

impl Feed {
    pub(super) fn new(name: &str) -> Self {
        let status = Mutex::new(FeedStatus { name: name.to_owned(), ..FeedStatus::default() });
        Self { name: name.to_owned(), set: ArcSwap::default(), generation: AtomicU64::new(0), status }
    }

    /// Reads a document, and leaves the indicators as they are.
    pub(super) fn read(
        &self,
        kind: FeedKind,
        column: Option<&Column>,
        document: &[u8],
        now: Timestamp,
    ) -> Result<Reading, String> {
        let mut reading = Reading::new(self.set.load_full(), now);
        match kind {
            FeedKind::List => list::read(document, column, &mut reading)?,
            FeedKind::Stix | FeedKind::Taxii => stix::read(document, &mut reading)?,
            FeedKind::Misp => misp::read(document, &mut reading)?,
        }
        Ok(reading)
    }

    /// Replaces the indicators.
    pub(super) fn install(&self, reading: Reading) {
        let set = reading.next.finish();
        let mut status = self.status();
        status.indicators = set.len();
        status.skipped = reading.skipped.count + reading.further_values.count;
        let first = if reading.skipped.count > 0 { reading.skipped } else { reading.further_values };
        status.why_skipped = first.why;
        status.first_skipped = first.example;
        status.ignored = reading.ignored.count;
        self.set.store(Arc::new(set));
        self.generation.fetch_add(1, Ordering::Release);
    }

    pub(super) fn status(&self) -> MutexGuard<'_, FeedStatus> {
        self.status.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Intel {
    /// Reads one document as a feed that is never refreshed.
    ///
    /// # Errors
    /// Why a feed with this document would be failing.
    pub fn read(name: &str, kind: FeedKind, document: &[u8], now: Timestamp) -> Result<Self, String> {
        let feed = Feed::new(name);
        let reading = feed.read(kind, None, document, now)?;
        if let Some(fault) = reading.fault(true) {
            return Err(fault);
        }
        feed.install(reading);
        feed.status().updated = Some(now);
        Ok(Self(Arc::new([feed])))
    }

    /// Returns whether no feed has an indicator.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(|feed| feed.set.load().len() == 0)
    }

    /// Returns an indicator that is valid at `now` and matches a destination: the narrowest of the first feed that has one.
    #[must_use]
    pub fn destination(&self, destination: &Destination, now: Timestamp) -> Option<Hit> {
        self.destination_except(destination, now, &[])
    }

    /// Returns an address or network that is valid at `now` and holds a client's address.
    #[must_use]
    pub fn source(&self, address: IpAddr, now: Timestamp) -> Option<Hit> {
        self.source_except(address, now, &[])
    }

    /// Returns the state of each feed, by name.
    #[must_use]
    pub fn status(&self) -> Vec<FeedStatus> {
        self.0.iter().map(|feed| feed.status().clone()).collect()
    }

    /// Changes whenever a feed's indicators are replaced.
    pub(super) fn generation(&self) -> u64 {
        self.0.iter().map(|feed| feed.generation.load(Ordering::Acquire)).sum()
    }

    pub(super) fn source_except(&self, address: IpAddr, now: Timestamp, known: &[String]) -> Option<Hit> {
        self.find(None, iter::empty(), Some(address), now, known)
    }

    pub(super) fn destination_except(
        &self,
        destination: &Destination,
        now: Timestamp,
        known: &[String],
    ) -> Option<Hit> {
        let value = destination.value.as_str();
        let host = destination.host();
        let address = host.and_then(|host| host.parse().ok());
        // A listed URL matches with any query, and a listed host and port with any path.
        let is_url = destination.kind == Kind::Url;
        let ends = if is_url { [value.find('?'), value.find('/')] } else { [None, None] };
        let shorter = ends.into_iter().flatten().map(|end| &value[..end]);
        let site = if is_url { host } else { None };
        let untagged = destination.untagged();
        let exact =
            iter::once(value).chain(untagged.as_deref()).chain(shorter).chain(site).map(Indicator::Exact);
        let exact = exact.chain(web_host(destination).map(Indicator::Web));
        let host_name = if address.is_none() { host } else { None };
        let domains = iter::successors(host_name, |host| Some(host.split_once('.')?.1));
        let domains = domains.filter(|domain| domain.len() <= DOMAIN_BYTES && domain.contains('.'));
        self.find(is_url.then_some(value), exact.chain(domains.map(Indicator::Domain)), address, now, known)
    }

    fn find<'a>(
        &self,
        url: Option<&str>,
        names: impl Iterator<Item = Indicator<&'a str>> + Clone,
        address: Option<IpAddr>,
        now: Timestamp,
        known: &[String],
    ) -> Option<Hit> {
        self.0.iter().find_map(|feed| {
            let set = feed.set.load();
            let networks =
                address.into_iter().flat_map(|address| set.networks(address)).map(Indicator::Network);
            let listed = names.clone().chain(networks).filter(|indicator| set.contains(indicator, now));
            let queries = url.into_iter().flat_map(|url| set.queries.candidates(url));
            let queries = queries.filter(|url| set.contains(&Indicator::Exact(url.as_str()), now));
            let mut matches = queries.chain(listed.map(|indicator| indicator.to_string()));
            let indicator = matches.find(|text| !known.contains(text))?;
            Some(Hit { feed: feed.name.clone(), indicator })
        })
    }
}

/// Returns the host of a destination that names no port, or port 80 or 443.
fn web_host(destination: &Destination) -> Option<&str> {
    if destination.kind != Kind::Url && destination.kind != Kind::Host {
        return None;
    }
    let host = destination.host()?;
    let authority = destination.value.split(['/', '?']).next()?;
    let port = authority.trim_start_matches('[').strip_prefix(host)?.trim_start_matches(']');
    ["", ":80", ":443"].contains(&port).then_some(host)
}

impl fmt::Debug for Intel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Intel").field(&self.status()).finish()
    }
}
