use std::time::Duration;

use tokio::time::{Instant, timeout_at};

use crate::server::Server;

/// What a server gets at least, however long ago it was first asked.
const LAST_CHANCE: Duration = Duration::from_secs(1);

/// When an instance that announced no change is asked for its tools again.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Relist {
    /// When its list is a period old. With a caller's credential it may have other tools than the server that the bridge polls.
    Periodically,
    /// Only when its list lacks the tool. The bridge polls the same server anyway, and withdraws what changes there.
    WhenMissing,
}

/// When a caller's own server was last asked what it has.
#[derive(Default)]
pub(crate) struct Inventory {
    taken: Option<Instant>,
    /// Since when a list is owed. Calls may give up sooner than a server counts as hung.
    owed: Option<Instant>,
}

impl Inventory {
    /// Returns whether the server has this; nothing if it gives no list within `period`.
    pub(crate) async fn has(
        &mut self,
        server: &Server,
        shape: &str,
        period: Duration,
        relist: Relist,
    ) -> Option<bool> {
        let is_due = self.taken.is_none_or(|taken| match relist {
            Relist::Periodically => taken.elapsed() >= period,
            Relist::WhenMissing => !server.end().lists(shape),
        });
        if server.has_changed() || is_due {
            self.taken = None;
            let now = Instant::now();
            let due = (*self.owed.get_or_insert(now) + period).max(now + LAST_CHANCE);
            timeout_at(due, server.everything()).await.ok()?.ok()?;
            *self = Self { taken: Some(now), owed: None };
        }
        Some(server.end().lists(shape))
    }
}
