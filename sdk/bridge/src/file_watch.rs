//! Reads a bridge's file again when it changes.

use std::{
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, SystemTime},
};

use futures::{Stream, stream};
use tokio::{task::spawn_blocking, time::sleep};

use crate::FileServers;

/// Polling works on every file system, and follows the symbolic links by which Kubernetes replaces a file.
const POLL: Duration = Duration::from_millis(500);

/// A file's servers, or why it can't be used.
pub(crate) type Contents = Result<FileServers, String>;
pub(crate) type Reader = Arc<dyn Fn(&Path) -> Contents + Send + Sync>;

/// Distinguishes the versions of a file.
#[derive(Clone, PartialEq, Eq)]
enum Version {
    Missing,
    Present { inode: u64, bytes: u64, modified: Option<SystemTime>, changed_ns: i64 },
}

impl Version {
    async fn of(path: &Path) -> Self {
        match tokio::fs::metadata(path).await {
            Ok(file) => Self::Present {
                inode: file.ino(),
                bytes: file.len(),
                modified: file.modified().ok(),
                changed_ns: file.ctime_nsec(),
            },
            Err(_) => Self::Missing,
        }
    }
}

struct FileWatch {
    path: PathBuf,
    read: Reader,
    last_read: Option<Version>,
}

/// Returns the file's contents soon, because it may have changed since the caller read it, and then after each change.
pub(crate) fn changes(path: PathBuf, read: Reader) -> impl Stream<Item = Contents> + Send {
    stream::unfold(FileWatch { path, read, last_read: None }, |mut watch| async move {
        let contents = watch.next().await;
        Some((contents, watch))
    })
}

impl FileWatch {
    async fn next(&mut self) -> Contents {
        let mut before = None;
        loop {
            let now = Some(Version::of(&self.path).await);
            // A file that is still being written may lack its last servers.
            if now != self.last_read && now == before {
                break;
            }
            before = now;
            sleep(POLL).await;
        }
        self.last_read = before;
        let path = self.path.clone();
        let read = Arc::clone(&self.read);
        spawn_blocking(move || read(&path)).await.unwrap_or_else(|error| Err(error.to_string()))
    }
}
