use std::time::Duration;

use tokio::time::{Instant, timeout_at};

use crate::server::Server;

/// What a server gets at least, however long ago it was first asked.
const LAST_CHANCE: Duration = Duration::from_secs(1);

/// When a caller's own server was last asked what it has.
#[derive(Default)]
pub(crate) struct Inventory {
    taken: Option<Instant>,
    /// Since when a list is owed. Calls may give up sooner than a server counts as hung.
    owed: Option<Instant>,
}

impl Inventory {
    /// Returns whether the server has this, by a list no older than `period`; nothing if it gives none.
    pub(crate) async fn has(&mut self, server: &Server, shape: &str, period: Duration) -> Option<bool> {
        if server.has_changed() || self.taken.is_none_or(|taken| taken.elapsed() >= period) {
            self.taken = None;
            let now = Instant::now();
            let due = (*self.owed.get_or_insert(now) + period).max(now + LAST_CHANCE);
            timeout_at(due, server.everything()).await.ok()?.ok()?;
            *self = Self { taken: Some(now), owed: None };
        }
        Some(server.end().lists(shape))
    }
}
