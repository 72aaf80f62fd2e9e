use std::{fs, path::Path, sync::Arc, time::Duration};

use aesp_proto::{Clock, Entropy, TenantId, Timestamp, actions, chain, v1};
use aesp_storage::LmdbOptions;
use tokio::time::Instant;

use super::{
    DrillRow, Error, Location, Wanted,
    logs::Logs,
    restore::{Step, restore},
};
use crate::{Archive, Point, Scope};

/// What a drill found.
pub struct Drilled {
    /// The result, as it is stored.
    pub row: DrillRow,
    /// What was restored and is in order; nothing for a drill that failed.
    pub found: Option<Found>,
    /// Why it failed.
    pub error: Option<Error>,
}

/// What a drill restored.
#[derive(Clone, Copy, Debug)]
pub struct Found {
    pub rows: u64,
    pub bytes: u64,
    pub logs: Logs,
}

/// Restores the end of the archive into a scratch folder, checks everything there is to check, and removes the folder. The
/// archive's objects, their chain and the restored rows are compared with the manifests' digests; every tenant's audit log is
/// verified.
pub async fn drill(
    place: &Location,
    scratch: &Path,
    options: LmdbOptions,
    clock: Arc<dyn Clock>,
    entropy: &Entropy,
    on_progress: &mut (dyn FnMut(Step) + Send),
) -> Drilled {
    let at = clock.now();
    let started = Instant::now();
    let mut reached = Reached::default();
    let outcome = attempt(place, scratch, options, clock, entropy, at, &mut reached, on_progress).await;
    Drilled::ended(at, started, reached, outcome)
}

async fn attempt(
    place: &Location,
    scratch: &Path,
    options: LmdbOptions,
    clock: Arc<dyn Clock>,
    entropy: &Entropy,
    at: Timestamp,
    reached: &mut Reached,
    on_progress: &mut (dyn FnMut(Step) + Send),
) -> Result<Found, Error> {
    let archive = Archive::find(&place.target, None, place.key.clone()).await?;
    if let Some(line) = archive.info().await?.lines.last() {
        reached.end = Some(at.since(line.to_time));
    }
    let folder = |source| Error::Folder { path: scratch.to_owned(), source };
    fs::create_dir_all(scratch).map_err(folder)?;
    // One that was cut off left its folder behind; two at once don't meet.
    let scratch = tempfile::Builder::new().prefix("drill-").tempdir_in(scratch).map_err(folder)?;
    let into = scratch.path().join("store");
    let wanted = Wanted { at: Point::Latest, scope: Scope::Everything, into: &into, options };
    let outcome = restore(place, wanted, clock, entropy, on_progress).await?;
    reached.version = outcome.restored.version.0;
    Ok(Found { rows: outcome.restored.rows, bytes: outcome.restored.bytes, logs: outcome.logs })
}

/// How far a drill came.
#[derive(Debug, Default)]
pub(super) struct Reached {
    /// How old the end of the backup was; nothing if it was not found.
    pub(super) end: Option<Duration>,
    pub(super) version: u64,
}

impl Drilled {
    /// Returns a drill that began at this time, and whose copy can't be opened.
    #[must_use]
    pub fn failed(at: Timestamp, error: Error) -> Self {
        Self::ended(at, Instant::now(), Reached::default(), Err(error))
    }

    /// Judges a drill that began at these times and ends now.
    pub(super) fn ended(
        at: Timestamp,
        started: Instant,
        reached: Reached,
        outcome: Result<Found, Error>,
    ) -> Self {
        let whole_ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let (found, error) = match outcome {
            Ok(found) => (Some(found), None),
            Err(error) => (None, Some(error)),
        };
        let row = DrillRow {
            at,
            passed: error.is_none(),
            reason: error.as_ref().map(|error| chain(error)).unwrap_or_default(),
            interrupted: error.as_ref().is_some_and(Error::is_of_a_service),
            rpo_ms: reached.end.map_or(0, whole_ms),
            rto_ms: whole_ms(started.elapsed()),
            version: reached.version,
        };
        Self { row, found, error }
    }

    /// Returns the event of the platform's log.
    pub(crate) fn event(&self, entropy: &Entropy) -> aesp_audit::Event {
        let outcome = if self.row.passed { v1::Outcome::Success } else { v1::Outcome::Failure };
        let kind = v1::EventType::SystemEvent;
        let mut event =
            aesp_audit::Event::new(entropy, TenantId::PLATFORM, kind, actions::BACKUP_DRILL, outcome);
        event.details.resource = "store".into();
        event.details.reason.clone_from(&self.row.reason);
        let mut add_field =
            |name: &str, value: u64| event.details.fields.push((name.into(), value.to_string()));
        add_field("rpo_ms", self.row.rpo_ms);
        add_field("rto_ms", self.row.rto_ms);
        add_field("version", self.row.version);
        if let Some(found) = self.found {
            add_field("rows", found.rows);
            add_field("bytes", found.bytes);
            add_field("tenants", found.logs.tenants);
            add_field("events", found.logs.events);
        }
        event
    }

    /// Puts the result on record, where all nodes find it.
    ///
    /// # Errors
    /// The audit log's or the store's.
    pub async fn record(
        &self,
        recorder: &aesp_audit::Recorder,
        entropy: &Entropy,
    ) -> Result<(), aesp_proto::Error> {
        let row = self.row.clone();
        let event = self.event(entropy);
        recorder
            .record(move |tx| {
                let row = row.clone();
                let event = event.clone();
                Box::pin(async move {
                    row.keep(tx).await?;
                    Ok(((), vec![event]))
                })
            })
            .await
    }
}
