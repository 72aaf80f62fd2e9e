//! The events about a feed's failure, and their end for a feed that was removed while it failed.

use std::{fs, path::PathBuf};

use aesp_audit::Event;
use aesp_proto::{
    TenantId, actions,
    v1::{EventType, Outcome},
};
use aesp_supervision::JobError;
use percent_encoding::percent_decode_str;

use super::{Intel, Wiring};

/// Of the file in which a node keeps why a feed is failing.
pub(super) const EXTENSION: &str = "cause";

pub(super) fn event(wiring: &Wiring, feed: &str, outcome: Outcome, cause: String) -> Event {
    let mut event = Event::new(
        &wiring.entropy,
        TenantId::PLATFORM,
        EventType::SystemEvent,
        actions::THREAT_FEED,
        outcome,
    );
    event.details.resource = format!("feed:{feed}");
    event.details.fields = vec![("feed".to_owned(), feed.to_owned()), ("cause".to_owned(), cause)];
    event
}

/// The failing feeds that are no longer configured.
#[derive(Clone)]
pub(super) struct Removed {
    wiring: Wiring,
    /// Each one's name, and the file with its cause.
    feeds: Vec<(String, PathBuf)>,
}

impl Removed {
    pub(super) fn find(wiring: &Wiring, intel: &Intel) -> Option<Self> {
        let named = |path: PathBuf| {
            let name = percent_decode_str(path.file_stem()?.to_str()?).decode_utf8_lossy().into_owned();
            let is_removed = intel.0.iter().all(|feed| feed.name != name);
            (is_removed && path.extension()? == EXTENSION).then_some((name, path))
        };
        let files = fs::read_dir(&wiring.folder).ok()?.flatten();
        let feeds: Vec<_> = files.filter_map(|file| named(file.path())).collect();
        (!feeds.is_empty()).then(|| Self { wiring: wiring.clone(), feeds })
    }

    /// Records once that their failures have ended, which resolves their alerts.
    pub(super) async fn record(self) -> Result<(), JobError> {
        for (name, path) in &self.feeds {
            let Ok(cause) = tokio::fs::read_to_string(path).await else { continue };
            let mut event = event(&self.wiring, name, Outcome::Success, cause);
            event.details.reason = "the feed is no longer configured".into();
            self.wiring.recorder.append(vec![event]).await?;
            tokio::fs::remove_file(path).await?;
        }
        Ok(())
    }
}
