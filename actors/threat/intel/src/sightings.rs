//! Follows a tenant's log on its owner node, and keeps when each source address and destination host was last seen.
//!
//! A value's keyed hash selects one of 1,024 rows of its table, and a full row drops its oldest sighting. So a tenant has at most 16,384
//! of each, and a flood of sources displaces no destination.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, btree_map::Entry},
    time::Duration,
};

use aesp_audit::{Opener, Position, events, place_before};
use aesp_cluster::Fence;
use aesp_destination::{DESTINATIONS, INDIRECT_HOSTS};
use aesp_follow::{Advance, Error, Follower};
use aesp_proto::{
    EventId, PrincipalId, TenantId, Timestamp, actions,
    v1::{AuditEvent, AuditLeaf, EventType, Outcome},
};
use aesp_storage::{Kind, Row, Transaction};
use async_trait::async_trait;
use dashmap::DashMap;
use prost::Message;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::Wiring;

pub(super) const KEPT: Duration = Duration::from_secs(30 * 86_400);
const ROWS: u16 = 1_024;
pub(super) const PER_ROW: usize = 16;
/// Longer than any host.
const VALUE_BYTES: usize = 300;
/// Between steps at the end of the log, so that one step takes in many calls.
const PAUSE: Duration = Duration::from_secs(1);
const STEP_EVENTS: usize = 1_000;
const STEP_BYTES: usize = 4 << 20;
const STEP_ROWS: usize = 256;

/// The tables, as the first part of a row's key.
pub(super) const SOURCE: u8 = 0;
pub(super) const DESTINATION: u8 = 1;
/// The indicators that calls were flagged for when they were made, so that `past` doesn't repeat them.
pub(super) const FLAGGED: u8 = 2;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Sighting {
    pub(super) value: String,
    pub(super) event: EventId,
    pub(super) principal: Option<PrincipalId>,
    pub(super) at: Timestamp,
    /// The tool, if the event is a call's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) tool: Option<String>,
    /// Whether an earlier event with it was another principal's.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_others: bool,
    /// The indicators whose match with it is in the log.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) reported: Vec<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Bucket(pub(super) Vec<Sighting>);

impl Row for Bucket {
    const KIND: Kind = Kind::THREAT_SIGHTING;
    type Key = (u8, u16);
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Cursor {
    /// The last event that was read.
    after: Option<Position>,
    /// How many values were ever new.
    pub(super) added: u64,
}

impl Row for Cursor {
    const KIND: Kind = Kind::THREAT_SIGHTING_CURSOR;
    type Key = ();
}

impl Bucket {
    pub(super) async fn key(
        tx: &Transaction,
        tenant: TenantId,
        table: u8,
        value: &str,
    ) -> Result<(u8, u16), aesp_storage::Error> {
        let [high, low, ..] = tx.blind(tenant, Self::KIND, value).await?.0;
        Ok((table, u16::from_be_bytes([high, low]) % ROWS))
    }

    /// Returns whether the value is new.
    pub(super) fn note(&mut self, seen: Sighting) -> bool {
        if let Some(known) = self.0.iter_mut().find(|known| known.value == seen.value) {
            known.has_others |= known.principal != seen.principal && known.principal.is_some();
            if known.at <= seen.at {
                known.event = seen.event;
                known.principal = seen.principal;
                known.at = seen.at;
                known.tool = seen.tool;
            }
            return false;
        }
        self.0.insert(0, seen);
        self.0.sort_by_key(|sighting| Reverse(sighting.at));
        self.0.truncate(PER_ROW);
        true
    }
}

pub(super) struct Sightings {
    wiring: Wiring,
    at_end: DashMap<TenantId, Instant>,
}

impl Sightings {
    pub(super) fn new(wiring: Wiring) -> Self {
        Self { wiring, at_end: DashMap::new() }
    }
}

#[async_trait]
impl Follower for Sightings {
    fn name(&self) -> &'static str {
        "sightings"
    }

    async fn advance(&self, tenant: TenantId, fence: Fence) -> Result<Advance, Error> {
        if let Some(rest) = self.at_end.get(&tenant).and_then(|at| PAUSE.checked_sub(at.elapsed())) {
            return Ok(Advance::Later(rest));
        }
        let now = self.wiring.clock.now();
        match self.wiring.store.run(move |tx| Box::pin(step(tx, tenant, fence, now))).await {
            Ok(true) => Ok(Advance::More),
            Ok(false) | Err(Error::Store(aesp_storage::Error::KeyDestroyed { .. })) => {
                self.at_end.insert(tenant, Instant::now());
                Ok(Advance::AtEnd)
            }
            Err(error) => Err(error),
        }
    }
}

/// Returns whether there is more to read. The first step starts 30 days back.
pub(super) async fn step(
    tx: &Transaction,
    tenant: TenantId,
    fence: Fence,
    now: Timestamp,
) -> Result<bool, Error> {
    fence.check(tx).await?;
    let mut cursor = match tx.get::<Cursor>(tenant, &()).await? {
        Some(cursor) => cursor,
        None => {
            let start = Timestamp(now.0 - KEPT.as_millis() as i64);
            Cursor { after: place_before(tx, tenant, start).await?, added: 0 }
        }
    };
    let found = events::after(tx, tenant, cursor.after, STEP_EVENTS, STEP_BYTES).await?;
    let Some(&(last, _)) = found.last() else { return Ok(false) };
    let is_full =
        found.len() >= STEP_EVENTS || found.iter().map(|(_, leaf)| leaf.len()).sum::<usize>() >= STEP_BYTES;
    // The sealer reports a damaged event. One that a client reported can say anything.
    let leaves = found.into_iter().filter_map(|(at, leaf)| Some((at, AuditLeaf::decode(leaf).ok()?)));
    let leaves = Vec::from_iter(leaves.filter(|(_, leaf)| !leaf.external && !leaf.sealed.is_empty()));
    let mut opener = Opener::load(tx, tenant).await?;
    opener.learn(tx, Vec::from_iter(leaves.iter().map(|(_, leaf)| leaf))).await?;

    let mut rows = BTreeMap::new();
    // Most events repeat a few values, and each key costs a keyed hash.
    let mut indexes = BTreeMap::<String, u16>::new();
    cursor.after = Some(last);
    for (position, leaf) in &leaves {
        let Ok(event) = EventId::from_slice(&leaf.event_id) else { continue };
        // Anybody can fail another's login, so that must not be held against the account.
        let is_claimed = leaf.event_type() == EventType::Authentication && leaf.outcome() != Outcome::Success;
        let principal = if is_claimed { None } else { PrincipalId::from_slice(&leaf.principal_id).ok() };
        let at = Timestamp(leaf.timestamp_ms);
        let inside = opener.inside(leaf);
        let is_call = leaf.event_type() == EventType::ToolInvocation;
        let tool = if is_call { aesp_audit::tool(&inside.resource) } else { None };
        for (table, value) in values(&leaf.action, &inside) {
            if !indexes.contains_key(&value) {
                let (_, index) = Bucket::key(tx, tenant, table, &value).await?;
                indexes.insert(value.clone(), index);
            }
            let key = (table, indexes[&value]);
            let row = match rows.entry(key) {
                Entry::Occupied(row) => row.into_mut(),
                Entry::Vacant(row) => row.insert(tx.get::<Bucket>(tenant, &key).await?.unwrap_or_default()),
            };
            let tool = tool.map(str::to_owned);
            let seen =
                Sighting { value, event, principal, at, tool, has_others: false, reported: Vec::new() };
            cursor.added += u64::from(row.note(seen));
        }
        if rows.len() >= STEP_ROWS {
            cursor.after = Some(*position);
            break;
        }
    }
    for (key, row) in &rows {
        tx.put(tenant, key, row).await?;
    }
    tx.put(tenant, &(), &cursor).await?;
    Ok(is_full || cursor.after != Some(last))
}

/// Returns what an event adds to each table.
fn values(action: &str, event: &AuditEvent) -> Vec<(u8, String)> {
    let field = |name: &str| event.metadata.get(name).map_or("", String::as_str);
    let mut values = Vec::new();
    if action != &*actions::THREAT_INDICATOR {
        values.push((SOURCE, event.source_ip.clone()));
        let hosts = field(DESTINATIONS).split(' ').chain(field(INDIRECT_HOSTS).split(' '));
        values.extend(hosts.map(|host| (DESTINATION, host.to_owned())));
    } else if field("past") != "true" {
        values.push((FLAGGED, flagged(field("match"), field("indicator"))));
    }
    values.retain(|(_, value)| (1..=VALUE_BYTES).contains(&value.len()));
    values
}

/// Returns the value under which a flagged call is kept.
pub(super) fn flagged(side: &str, indicator: &str) -> String {
    format!("{side} {indicator}")
}
