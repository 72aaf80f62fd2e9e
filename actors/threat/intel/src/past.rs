//! The job `threat-past`: matches a tenant's sightings against the current indicators, and removes old ones.

use std::collections::HashMap;

use aesp_audit::Event;
use aesp_cluster::Fence;
use aesp_destination::{Destination, Kind};
use aesp_proto::{
    Entropy, Error, TenantId, Timestamp, actions,
    v1::{EventType, Outcome},
};
use aesp_storage::{Scan, Transaction, encode};
use aesp_supervision::{JobError, TenantJob};
use async_trait::async_trait;

use super::{
    Hit, Intel, Wiring,
    sightings::{Bucket, Cursor, DESTINATION, FLAGGED, KEPT, SOURCE, Sighting, flagged},
};

const PAGE_ROWS: usize = 128;
/// Sightings grow old and indicators become valid without any other change, so each tenant is matched at least so often.
const HOUR_MS: i64 = 3_600_000;
/// A flag this close to a sighting was about the same activity.
const SAME_CALL_MS: u64 = 60_000;

#[derive(Clone)]
pub(super) struct Past {
    intel: Intel,
    wiring: Wiring,
    /// What each tenant was last matched with.
    matched: HashMap<TenantId, MatchInputs>,
}

/// A tenant is matched again when any of these changes.
#[derive(Clone, Copy, PartialEq, Eq)]
struct MatchInputs {
    indicator_generation: u64,
    sightings: u64,
    hour: i64,
}

impl Past {
    pub(super) fn new(intel: Intel, wiring: Wiring) -> Self {
        Self { intel, wiring, matched: HashMap::new() }
    }

    async fn scan(&self, tenant: TenantId, fence: Fence, now: Timestamp) -> Result<(), Error> {
        let mut after = None;
        loop {
            let scan = Scan { after, limit: PAGE_ROWS, ..Scan::default() };
            let page =
                self.wiring.store.run(move |tx| Box::pin(tx.scan::<Bucket>(tenant, scan.clone()))).await?;
            for (key, row) in &page {
                let (table, bucket) = *key;
                let is_due = |seen: &Sighting| {
                    now.since(seen.at) > KEPT || unreported(&self.intel, table, seen, now).is_some()
                };
                if row.0.iter().any(is_due) {
                    let intel = self.intel.clone();
                    let entropy = self.wiring.entropy.clone();
                    let recorded = self.wiring.recorder.record_for(tenant, move |tx| {
                        let intel = intel.clone();
                        let entropy = entropy.clone();
                        Box::pin(async move {
                            fence.check(tx).await?;
                            let events = settle(tx, tenant, table, bucket, &intel, &entropy, now).await?;
                            Ok::<_, Error>(((), events))
                        })
                    });
                    recorded.await?;
                }
            }
            let Some((last, _)) = page.get(PAGE_ROWS - 1) else { return Ok(()) };
            after = Some(encode(last));
        }
    }
}

fn unreported(intel: &Intel, table: u8, seen: &Sighting, now: Timestamp) -> Option<Hit> {
    match table {
        SOURCE => intel.source_except(seen.value.parse().ok()?, now, &seen.reported),
        DESTINATION => intel.destination_except(
            &Destination { kind: Kind::Host, value: seen.value.clone() },
            now,
            &seen.reported,
        ),
        _ => None,
    }
}

/// Drops a row's old sightings and returns the events of its new matches. They are marked in the same transaction, so each is recorded once.
async fn settle(
    tx: &Transaction,
    tenant: TenantId,
    table: u8,
    bucket: u16,
    intel: &Intel,
    entropy: &Entropy,
    now: Timestamp,
) -> Result<Vec<Event>, aesp_storage::Error> {
    let key = (table, bucket);
    let mut row = tx.get::<Bucket>(tenant, &key).await?.unwrap_or_default();
    row.0.retain(|seen| now.since(seen.at) <= KEPT);
    let side = if table == SOURCE { "source" } else { "destination" };
    let mut events = Vec::new();
    for seen in &mut row.0 {
        while let Some(hit) = unreported(intel, table, seen, now) {
            seen.reported.push(hit.indicator.clone());
            let flag = flagged(side, &hit.indicator);
            let flags = tx.get::<Bucket>(tenant, &Bucket::key(tx, tenant, FLAGGED, &flag).await?).await?;
            let is_same_call =
                |other: &Sighting| other.value == flag && other.at.0.abs_diff(seen.at.0) <= SAME_CALL_MS;
            if !flags.is_some_and(|flags| flags.0.iter().any(is_same_call)) {
                events.push(event(entropy, tenant, side, seen, hit));
            }
        }
    }
    if row.0.is_empty() {
        tx.delete::<Bucket>(tenant, &key).await?;
    } else {
        tx.put(tenant, &key, &row).await?;
    }
    Ok(events)
}

fn event(entropy: &Entropy, tenant: TenantId, side: &str, seen: &Sighting, hit: Hit) -> Event {
    let mut event =
        Event::new(entropy, tenant, EventType::SecurityAlert, actions::THREAT_INDICATOR, Outcome::Success);
    event.principal = seen.principal;
    event.details.resource = format!("host:{}", seen.value);
    event.details.reason = format!(
        "{}, a {side} at {}, matches {} of the feed {}",
        seen.value,
        seen.at.rfc3339().unwrap_or_default(),
        hit.indicator,
        hit.feed
    );
    if seen.has_others {
        let filter = if side == "source" { "--source-ip" } else { "--text" };
        event.details.reason += &format!(
            "; other accounts had it earlier: aesp audit search --start 30d {filter} {}",
            seen.value
        );
    }
    let fields = [
        ("feed", hit.feed),
        ("indicator", hit.indicator),
        ("match", side.to_owned()),
        ("past", "true".to_owned()),
        ("source_event", seen.event.to_string()),
    ];
    event.details.fields = fields.map(|(name, value)| (name.to_owned(), value)).into();
    event.details.fields.extend(seen.tool.clone().map(|tool| ("tool".to_owned(), tool)));
    event
}

#[async_trait]
impl TenantJob for Past {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        Ok(self.wiring.store.tenants_with_rows().await?)
    }

    async fn run(&mut self, tenant: TenantId, fence: Fence) -> Result<(), JobError> {
        let cursor = match self.wiring.store.run(move |tx| Box::pin(tx.get::<Cursor>(tenant, &()))).await {
            Ok(Some(cursor)) => cursor,
            // A deleted tenant's rows went with its keys.
            Ok(None) | Err(aesp_storage::Error::KeyDestroyed { .. }) => return Ok(()),
            Err(error) => return Err(error.into()),
        };
        let now = self.wiring.clock.now();
        let state = MatchInputs {
            indicator_generation: self.intel.generation(),
            sightings: cursor.added,
            hour: now.0 / HOUR_MS,
        };
        if self.matched.get(&tenant) != Some(&state) {
            self.scan(tenant, fence, now).await?;
            self.matched.insert(tenant, state);
        }
        Ok(())
    }
}
