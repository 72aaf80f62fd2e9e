//! Checks a copy that an operator has restored with PostgreSQL's tools.

use std::time::Duration;

use aesp_proto::{Clock, Entropy, Timestamp};
use tokio::time::Instant;

use super::Database;
use crate::{
    ops::{
        Drilled, Error, Step,
        census::Census,
        drill::{Found, Reached},
        logs,
    },
    restore_epoch,
};

/// What to check.
#[derive(Clone, Copy)]
pub struct PostgresDrill<'a> {
    /// The copy, none of whose rows is changed.
    pub restored: &'a Database,
    /// The database that it should be a copy of, if that can be reached.
    pub live: Option<&'a Database>,
    /// When the restore began.
    pub began: Timestamp,
    /// How long the nodes' rows are watched: longer than a lease takes to be renewed.
    pub watch_for: Duration,
}

/// Verifies every audit log of a copy and opens every sealed row. The RPO and the RTO count from when its restore began.
///
/// # Errors
/// If the database is the live one, another cluster's, in another restore epoch, or in use. That says nothing about the backups, so it
/// is no failed drill.
pub async fn drill(
    wanted: PostgresDrill<'_>,
    clock: &dyn Clock,
    entropy: &Entropy,
    on_progress: &mut (dyn FnMut(Step) + Send),
) -> Result<Drilled, Error> {
    let restoring = clock.now().since(wanted.began);
    let started = Instant::now();
    let mut reached = Reached::default();
    let outcome = Box::pin(attempt(wanted, clock, entropy, &mut reached, on_progress)).await;
    match outcome {
        Err(
            error @ (Error::SameDatabase(_)
            | Error::OtherCluster { .. }
            | Error::OtherEpoch(_)
            | Error::InUse(_)),
        ) => Err(error),
        outcome => {
            let mut drilled = Drilled::ended(wanted.began, started, reached, outcome);
            let restoring_ms = u64::try_from(restoring.as_millis()).unwrap_or(u64::MAX);
            drilled.row.rto_ms = drilled.row.rto_ms.saturating_add(restoring_ms);
            Ok(drilled)
        }
    }
}

async fn attempt(
    wanted: PostgresDrill<'_>,
    clock: &dyn Clock,
    entropy: &Entropy,
    reached: &mut Reached,
    on_progress: &mut (dyn FnMut(Step) + Send),
) -> Result<Found, Error> {
    let restored = wanted.restored;
    let store = &restored.store;
    match wanted.live {
        Some(live) => {
            restored.ensure_copy_of(live, entropy).await?;
            restored.ensure_epoch_of(live).await?;
        }
        None => drop(restored.cluster().await?),
    }
    restored.ensure_unused(wanted.watch_for).await?;
    restore_epoch::check(store).await?;
    reached.version = restored.version().await?;
    reached.end = Some(wanted.began.since(restored.last_commit_time().await?));
    let logs = Box::pin(logs::check(store, clock, &mut |logs| on_progress(Step::Verifying(logs)))).await?;
    let Census { rows, bytes, altered } = Census::of(store).await?;
    if altered > 0 {
        return Err(Error::Altered { backup: restored.name.clone(), rows: altered });
    }
    Ok(Found { rows, bytes, logs })
}
