use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use aesp_proto::PrincipalId;
use aesp_tool_search::{Hit, Index, Ranking, Scores, Slot};
use tokio::time::Instant;

use crate::Key;

/// Time alone can change what a principal may do, as when a role ends that a policy forbids something.
const HIDDEN_LIFE: Duration = Duration::from_secs(300);

/// Who searches, and through which toolset.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Viewer {
    /// The caller.
    pub principal: PrincipalId,
    /// For whom it acts.
    pub on_behalf_of: Option<PrincipalId>,
    /// The toolset that its request names.
    pub toolset: Option<String>,
}

/// The slots that one viewer's searches skip, at one revision. Without it, each search of a caller with few tools would cost a decision on
/// all the others. It only hides: what it leaves in is decided every time.
#[derive(Debug)]
pub(crate) struct Hidden {
    slots: Vec<AtomicBool>,
    since: Instant,
}

impl Hidden {
    pub(crate) fn new(slots: usize) -> Self {
        Self { slots: (0..slots).map(|_| AtomicBool::new(false)).collect(), since: Instant::now() }
    }

    pub(crate) fn has_expired(&self) -> bool {
        self.since.elapsed() >= HIDDEN_LIFE
    }

    fn has(&self, slot: Slot) -> bool {
        self.slots[slot.number()].load(Ordering::Relaxed)
    }
}

/// The texts that match one viewer's query, whoever may see them.
#[derive(Debug)]
pub struct Matches {
    pub(crate) index: Arc<Index<Key>>,
    pub(crate) scores: Scores,
    pub(crate) hidden: Arc<Hidden>,
}

impl Matches {
    /// Returns all of them, the best first.
    #[must_use]
    pub fn all(&self) -> Ranking<'_, Key> {
        self.index.rank(&self.scores, |_| true)
    }

    /// Returns those that the viewer's earlier searches have not [hidden](Self::hide), the best first.
    #[must_use]
    pub fn unhidden(&self) -> Ranking<'_, Key> {
        self.index.rank(&self.scores, |slot| !self.hidden.has(slot))
    }

    /// Notes that the viewer gets one of these hits in no session and no circumstances, until the tenant's revision changes.
    pub fn hide(&self, hit: &Hit<'_, Key>) {
        self.hidden.slots[hit.slot.number()].store(true, Ordering::Relaxed);
    }
}
