//! Runs and monitors `fdbrestore`. Unmonitored, its agents would retry an unreadable file forever with the cluster locked.

use std::{ffi::OsString, time::Duration};

use aesp_proto::chain;
use aesp_storage::{MAX_KEY_BYTES, Range};
use tokio::time::{Instant, sleep};
use tracing::warn;

use super::{
    super::Error,
    Destination,
    location::{Container, FdbLocation, argument, range, space},
    tools::QUERY_TIMEOUT,
};

/// The timeout of a restore: longer than anybody would wait.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(7 * 86_400);
/// How often the restore's progress is polled.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// For how long nothing may move. Agents take up a failed task after a minute, and a large backup is listed first.
const STALLED_AFTER: Duration = Duration::from_secs(1_800);
/// What agents say of files that no other attempt will read.
///
/// Source: FoundationDB 7.3, errors 2362, 2363, 2366, 2367 and 2369.
const DAMAGE: [&str; 5] = [
    "Corrupted backup data",
    "Missing backup data",
    "Unknown backup/restore file type",
    "Unsupported backup file version",
    "unexpected padding bytes",
];

/// Has FoundationDB restore some ranges of the store's keys to a version.
pub(super) async fn restore_ranges(
    location: &FdbLocation,
    container: &Container,
    version: u64,
    ranges: &[Range],
    to: &Destination,
) -> Result<(), Error> {
    let mut start = arguments("start", to);
    start.extend(["-w", "-r", &container.url, "-v", &version.to_string()].map(OsString::from));
    let (first, behind) = space(&location.prefix);
    for keys in ranges {
        let from = [first.as_slice(), &keys.start].concat();
        let endless = keys.end.len() > MAX_KEY_BYTES;
        let end = if endless { behind.clone() } else { [first.as_slice(), &keys.end].concat() };
        start.extend(["-k".into(), OsString::from(range(&from, &end))]);
    }
    if to.prefix != location.prefix {
        // Without the zero behind them: so both ends of a range begin with it.
        let old = argument(location.prefix.as_bytes());
        let new = argument(to.prefix.as_bytes());
        start.extend(["--remove-prefix", &old, "--add-prefix", &new].map(OsString::from));
    }
    let restored = tokio::select! {
        restored = Box::pin(location.tools.restore(start, RESTORE_TIMEOUT)) => restored.map(drop),
        error = Box::pin(watch(location, container, to)) => Err(error),
    };
    if restored.is_err() {
        abort(location, to).await;
    }
    restored
}

/// Ends the restore to this destination, if one runs, which unlocks the cluster.
pub(super) async fn abort(location: &FdbLocation, to: &Destination) {
    if let Err(error) = location.tools.restore(arguments("abort", to), QUERY_TIMEOUT).await {
        warn!(error = %chain(&error), "a restore can't be aborted; its cluster may be locked");
    }
}

fn arguments(verb: &str, to: &Destination) -> Vec<OsString> {
    let cluster = to.cluster_file.clone().into_os_string();
    let tag = format!("aesp-{}", to.prefix);
    vec![verb.into(), "--dest-cluster-file".into(), cluster, "-t".into(), tag.into()]
}

/// Returns when the restore will not end by itself.
async fn watch(location: &FdbLocation, container: &Container, to: &Destination) -> Error {
    let mut seen = Seen::new(Instant::now());
    loop {
        sleep(POLL_INTERVAL).await;
        // No answer is no progress.
        let status = location.tools.restore(arguments("status", to), QUERY_TIMEOUT).await.unwrap_or_default();
        if let Some(error) = seen.judge(&container.name, &status, Instant::now()) {
            return error;
        }
    }
}

/// The last reported status of a restore.
struct Seen {
    progress: String,
    since: Instant,
    error: String,
}

impl Seen {
    fn new(now: Instant) -> Self {
        Self { progress: String::new(), since: now, error: "None".into() }
    }

    fn judge(&mut self, backup: &str, status: &str, now: Instant) -> Option<Error> {
        if let Some((progress, error)) = running(status) {
            if DAMAGE.iter().any(|damage| error.contains(damage)) {
                return Some(Error::Damaged { backup: backup.into(), what: error.into() });
            }
            error.clone_into(&mut self.error);
            if progress != self.progress {
                self.progress = progress.to_owned();
                self.since = now;
            }
        }
        let stalled = now.duration_since(self.since) >= STALLED_AFTER;
        stalled.then(|| Error::Stalled { seconds: STALLED_AFTER.as_secs(), last: self.error.clone() })
    }
}

/// Returns the counters and the last error in what `fdbrestore status` says. Until a restore has begun, it reports the previous one.
fn running(status: &str) -> Option<(&str, &str)> {
    let (progress, rest) = status.split_once("State: ")?.1.split_once("LastError: ")?;
    let runs = ["queued", "starting", "running"].iter().any(|state| progress.starts_with(state));
    runs.then_some((progress, rest.split("URL: ").next()?.trim()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(state: &str, blocks: u32, error: &str) -> String {
        format!("Tag: t  UID: 1  State: {state}  Blocks: {blocks}/9  LastError: '{error}' 1s ago.\n  URL: u")
    }

    #[test]
    fn a_restore_is_given_up_when_a_file_is_damaged_or_nothing_moves() {
        let began = Instant::now();
        let mut seen = Seen::new(began);
        let mut judge = |output: String, turns: u32| seen.judge("b", &output, began + STALLED_AFTER * turns);
        assert!(judge(status("aborted", 1, DAMAGE[0]), 0).is_none(), "that of the restore before");
        assert!(judge(status("running", 1, "Timed out"), 1).is_none());
        assert!(judge(status("running", 2, "Timed out"), 2).is_none(), "it moves");
        for output in [status("running", 2, "Refused"), String::new()] {
            assert!(
                matches!(judge(output, 3), Some(Error::Stalled { last, .. }) if last == "'Refused' 1s ago.")
            );
        }
        assert!(matches!(judge(status("running", 3, DAMAGE[0]), 3), Some(Error::Damaged { .. })));
    }
}
