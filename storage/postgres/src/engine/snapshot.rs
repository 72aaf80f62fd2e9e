use std::sync::Arc;

use aesp_storage::{Error, Observed, Range, Snapshot};
use async_trait::async_trait;
use bytes::Bytes;

use super::Inner;

/// A snapshot is only a version: it holds no connection and nothing in the database.
pub(super) struct PostgresSnapshot {
    pub(super) engine: Arc<Inner>,
    pub(super) version: i64,
}

#[async_trait]
impl Snapshot for PostgresSnapshot {
    fn version(&self) -> u64 {
        self.version.cast_unsigned()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, Error> {
        self.engine.reads.get(key, self.version).await
    }

    async fn range(&self, range: &Range) -> Result<Vec<(Bytes, Bytes)>, Error> {
        self.engine.ranges.read(range, self.version).await
    }
}

/// Returns a version at which the store is as observed, for a commit that has no snapshot.
///
/// # Errors
/// [`Error::Conflict`] if it isn't now.
pub(super) async fn version_that_shows(engine: &Inner, observed: &[Observed]) -> Result<i64, Error> {
    // The usual case, a request id that is assumed to be new. The commit checks that a key is absent whatever the version.
    if observed.iter().all(|seen| matches!(seen, Observed::Point { value: None, .. })) {
        return Ok(0);
    }
    let version = engine.reads.latest_version().await?;
    for seen in observed {
        let is_same = match seen {
            Observed::Point { key, value } => engine.reads.get(key, version).await? == *value,
            Observed::Range { start, end, rows } => {
                let range = Range::new(start.as_slice(), end.as_slice());
                engine.ranges.read(&range, version).await? == *rows
            }
        };
        if !is_same {
            return Err(Error::Conflict);
        }
    }
    Ok(version)
}
