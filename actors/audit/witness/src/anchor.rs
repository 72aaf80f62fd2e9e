use std::{sync::Arc, time::Duration};

use aesp_cluster::Fence;
use aesp_keys::Secrets;
use aesp_merkle::sha256;
use aesp_objects::{Credentials, Error as StoreError, Files, KeptFiles};
use aesp_proto::{Clock, TenantId, Timestamp, actions};
use aesp_storage::{Kind, Row, Store};
use aesp_transparency::platform::Status;
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use tracing::{info, warn};
use zeroize::Zeroizing;

use crate::{Anchor, Metrics, reporter::Reporter};

const PLATFORM: TenantId = TenantId::PLATFORM;
/// How long the log may grow without a newer checkpoint with its quorum before the newest is anchored with what cosignatures there are.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(10);
/// How often the last anchor is read back while no other is due.
const READ_BACK: Duration = Duration::from_secs(60);

/// The last checkpoint that was anchored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AnchorRow {
    /// The origin of the platform log.
    pub origin: String,
    /// Leaves of it.
    pub size: u64,
    /// When it was anchored.
    pub at: Timestamp,
    /// The weight of the log then.
    pub weight: u64,
    /// The name of the object; empty where there is none.
    pub object: String,
}

impl Row for AnchorRow {
    const KIND: Kind = Kind::ANCHOR;
    const SEALED: bool = false;
    type Key = ();
}

impl AnchorRow {
    /// Judges what the target returned for this anchor. A refusal to read says nothing about it.
    fn compare(&self, found: Result<&[u8], &StoreError>) -> Result<(), String> {
        let object = &self.object;
        let is_same = |note: &[u8]| name(&self.origin, self.size, &String::from_utf8_lossy(note)) == *object;
        match found {
            Ok(note) if is_same(note) => Ok(()),
            Ok(_) => Err(format!("the last anchor, {object}, was changed")),
            Err(StoreError::Refused(_)) => Ok(()),
            Err(StoreError::Missing { .. }) => {
                Err(format!("the last anchor, {object}, is gone from the target"))
            }
            Err(error) => Err(format!("the last anchor can't be read: {}", words(error.clone()))),
        }
    }
}

/// Writes checkpoints where even who has every key can't change them.
pub struct Anchors {
    pub(crate) config: Anchor,
    pub(crate) secrets: Secrets,
    pub(crate) store: Store,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) reporter: Reporter,
    pub(crate) metrics: Metrics,
    /// What failed last: it is on record once.
    pub(crate) failing: Option<String>,
    pub(crate) files: KeptFiles,
    /// When this node last read an earlier anchor back.
    pub(crate) read_at: Option<Timestamp>,
}

/// Returns the name of an anchor: a folder a log, in it the sizes in order, and the start of the content's hash.
#[must_use]
pub fn name(origin: &str, size: u64, note: &str) -> String {
    let log = origin.rsplit('/').next().unwrap_or_default();
    format!("{log}/{size:020}-{}.checkpoint", HEXLOWER.encode(&sha256(&[note.as_bytes()])[..8]))
}

impl Anchors {
    /// Anchors the newest checkpoint if it is time, or if the last anchor is gone.
    pub(crate) async fn step(&mut self, fence: Fence, status: &Status, quorum: bool) {
        let last =
            self.store.run(|tx| Box::pin(async move { tx.get::<AnchorRow>(PLATFORM, &()).await })).await;
        let last = match last {
            Ok(last) => last.filter(|last| last.origin == status.head.origin),
            Err(error) => return warn!(%error, "failed to read the last anchor"),
        };
        let now = self.clock.now();
        self.metrics
            .anchored_size
            .set(last.as_ref().map_or(0, |last| i64::try_from(last.size).unwrap_or(i64::MAX)));
        // After a failure only a new anchor shows that the target works.
        if self.failing.is_none()
            && let Some(last) = &last
        {
            let is_due = self.due(last, status, now);
            // Also before each new anchor, which would hide the loss of those before it.
            if is_due || self.is_read_due(now) {
                self.read_at = Some(now);
                if let Err(why) = self.read_back(last).await {
                    return self.fail(why).await;
                }
            }
            if !is_due {
                return;
            }
        }
        // The newest with its quorum, unless there was none for some time.
        let before = last.as_ref().map_or(0, |last| last.size);
        let quorate =
            status.quorate.as_ref().and_then(|note| Some((aesp_merkle::Checkpoint::glance(note)?, note)));
        let (head, note) = match quorate.filter(|(head, _)| head.size > before) {
            Some(found) if quorum => found,
            _ if quorum && now.since(status.quorate_since) < QUORUM_TIMEOUT => return,
            _ => (status.head.clone(), &status.note),
        };
        let object =
            if self.config.target.is_empty() { String::new() } else { name(&head.origin, head.size, note) };
        if let Err(why) = self.write(&object, note).await {
            return self.fail(why).await;
        }
        let fields = [
            ("origin", head.origin.clone()),
            ("size", head.size.to_string()),
            ("checkpoint", note.clone()),
            ("object", object.clone()),
        ];
        if !self.reporter.well(actions::LOG_ANCHORED, "platform-log", &fields).await {
            return;
        }
        if self.failing.take().is_some() {
            info!("checkpoints are anchored again");
        }
        self.metrics.anchored.inc();
        // Of an older checkpoint it is not known how much it weighed: the newest follows it when it is time again.
        let weight = if head.size == status.head.size { status.weight } else { 0 };
        let row = AnchorRow { origin: head.origin, size: head.size, at: now, weight, object };
        let kept = self.store.run(|tx| {
            let row = row.clone();
            Box::pin(async move {
                fence.check(tx).await?;
                tx.put(PLATFORM, &(), &row).await
            })
        });
        if let Err(error) = kept.await {
            warn!(%error, "failed to store the last anchor");
        }
    }

    /// Returns whether enough time has passed, and whether more is new than the record of the last anchor itself.
    fn due(&self, last: &AnchorRow, status: &Status, now: Timestamp) -> bool {
        let waited = now < last.at || now.since(last.at) >= self.config.every();
        waited && status.head.size > last.size && status.weight > last.weight + 1
    }

    fn is_read_due(&self, now: Timestamp) -> bool {
        let interval = READ_BACK.min(self.config.every());
        self.read_at.is_none_or(|at| now < at || now.since(at) >= interval)
    }

    async fn fail(&mut self, why: String) {
        self.metrics.anchor_failures.inc();
        if self.failing.as_ref() != Some(&why) {
            warn!(why, "failed to anchor a checkpoint; will retry");
            self.reporter.alert(actions::LOG_ANCHOR_FAILED, "platform-log", &why, &[]).await;
            self.failing = Some(why);
        }
    }

    /// Checks that the target still has the last anchor.
    async fn read_back(&self, last: &AnchorRow) -> Result<(), String> {
        if last.object.is_empty() || self.config.target.is_empty() {
            return Ok(());
        }
        let files = self.open().await?;
        let found = files.read(&last.object).await;
        last.compare(found.as_deref())
    }

    async fn write(&self, object: &str, note: &str) -> Result<(), String> {
        if object.is_empty() {
            return Ok(());
        }
        let files = self.open().await?;
        if files.create(object, note.to_owned().into()).await.map_err(words)? {
            return Ok(());
        }
        Err(format!("{object} has another content than it was given"))
    }

    async fn open(&self) -> Result<Arc<Files>, String> {
        let roots = self.config.ca.as_deref().map(std::fs::read_to_string).transpose();
        let secret = match &self.config.secret {
            None => None,
            Some(reference) => Some(self.secrets.read(reference).await.map_err(|error| error.to_string())?),
        };
        let credentials = Credentials {
            id: Some(self.config.user.clone()).filter(|id| !id.is_empty()),
            secret: secret.map(|secret| Zeroizing::new(secret.expose().to_owned())),
            roots_pem: roots.map_err(|error| format!("ca can't be read: {error}"))?,
            ..Credentials::default()
        };
        self.files.open(&self.config.at(credentials).map_err(words)?).map_err(words)
    }
}

fn words(error: StoreError) -> String {
    match error {
        StoreError::Target(what) => what,
        error => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_anchor_that_is_gone_or_changed_fails_and_one_that_may_not_be_read_does_not() {
        let object = name("log", 3, "note");
        let last =
            AnchorRow { origin: "log".into(), size: 3, object: object.clone(), ..AnchorRow::default() };
        assert_eq!(last.compare(Ok(b"note".as_slice())), Ok(()));
        assert_eq!(last.compare(Err(&StoreError::Refused("403".into()))), Ok(()));
        assert!(last.compare(Ok(b"other".as_slice())).unwrap_err().contains("was changed"));
        assert!(last.compare(Err(&StoreError::Missing { object })).unwrap_err().contains("is gone"));
        assert!(last.compare(Err(&StoreError::Unavailable("503".into()))).unwrap_err().contains("503"));
    }
}
