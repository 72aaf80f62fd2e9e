//! Whether cosignatures and anchors of the platform log arrive.

use std::time::Duration;

use aesp_audit::Filter;
use aesp_proto::{Error, Timestamp, actions, v1::Outcome};
use aesp_witness::{AnchorRow, WitnessRow};

use super::Platform;
use crate::{
    Fact::{self, Is},
    Facts, Log, Outage, events,
    uptime::{Uptime, catching_up},
};

/// How long an event may wait for a cosignature, or for an anchor that is due.
const OVERDUE: Duration = Duration::from_secs(300);
/// The event that records an anchor follows it within this time, and needs no anchor itself.
const OWN_RECORD: Duration = Duration::from_secs(60);

/// Returns whether an event that came after `last` has waited longer than `longest`. A log that doesn't grow needs nothing.
async fn is_overdue(log: Log<'_>, last: Timestamp, longest: Duration) -> Result<bool, Error> {
    if log.now.since(last) <= longest {
        return Ok(false);
    }
    let next = log.first(&Filter::default(), last.plus(OWN_RECORD)).await?;
    Ok(next.is_some_and(|event| log.now.since(Timestamp(event.timestamp_ms)) > longest))
}

async fn cosignatures(
    log: Log<'_>,
    rows: &[WitnessRow],
    quorum: usize,
    uptime: Uptime,
) -> Result<Vec<Fact>, Error> {
    let mut facts = log.lapses(&events(&actions::WITNESS_CONTRADICTED, Outcome::Failure)).await?;
    let mut cosigning = 0;
    let mut late = 0;
    for row in rows {
        if row.contradiction.is_some() {
            facts.push(Is(false, format!("{} contradicts the log", row.name)));
        } else if row.size > 0 && row.trouble.is_empty() {
            if is_overdue(log, row.at, OVERDUE).await? {
                late += 1;
            } else {
                cosigning += 1;
            }
        }
    }
    if quorum > 0 {
        let count = format!("{cosigning} of {} cosign; {quorum} must", rows.len());
        let is_met = cosigning >= quorum;
        let may_be_met = cosigning + late >= quorum && !uptime.exceeds(OVERDUE);
        facts.push(if !is_met && may_be_met { catching_up(&count) } else { Is(is_met, count) });
    }
    let outage = Outage {
        failure: events(&actions::WITNESS_QUORUM_LOST, Outcome::Failure),
        recovery: events(&actions::WITNESS_QUORUM_REGAINED, Outcome::Success),
        tolerated: Duration::ZERO,
    };
    facts.extend(log.outages(&outage).await?);
    Ok(facts)
}

async fn anchors(
    log: Log<'_>,
    last: Option<AnchorRow>,
    every: Duration,
    uptime: Uptime,
) -> Result<Vec<Fact>, Error> {
    let outage = Outage {
        failure: events(&actions::LOG_ANCHOR_FAILED, Outcome::Failure),
        recovery: events(&actions::LOG_ANCHORED, Outcome::Success),
        tolerated: Duration::ZERO,
    };
    let mut facts = log.outages(&outage).await?;
    let last = last.filter(|last| !last.object.is_empty());
    if let Some(failure) = log.last(&outage.failure, last.as_ref().map(|last| last.at)).await? {
        facts.push(Is(false, format!("anchors don't arrive: {}", failure.reason)));
    } else if let Some(last) = last {
        let allowed = every + OVERDUE;
        facts.push(if is_overdue(log, last.at, allowed).await? {
            uptime.overdue(allowed, format!("anchors don't arrive since {}", last.object))
        } else {
            Is(true, format!("the last anchor is {}", last.object))
        });
    } else {
        facts.push(Is(false, "anchors don't arrive: there is none yet".into()));
    }
    Ok(facts)
}

impl Platform {
    pub(super) async fn witnesses_and_anchors(&self, log: Log<'_>) -> Result<Facts, Error> {
        let (rows, last_anchor) = self.witnessing.known().await?;
        let (_, quorum) = self.witnessing.configured();
        let uptime = self.uptime(log.now);
        let mut facts = Facts::new();
        facts.insert("witnesses", Box::pin(cosignatures(log, &rows, quorum, uptime)).await?);
        if let Some(every) = self.setup.anchor_every {
            facts.insert("log-anchors", Box::pin(anchors(log, last_anchor, every, uptime)).await?);
        }
        Ok(facts)
    }
}
