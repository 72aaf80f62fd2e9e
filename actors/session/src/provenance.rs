//! Keeps what a session has seen of destinations. Like its history, it is read once and written with its calls' own commits.

use std::{
    fmt,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicU64, Ordering::SeqCst},
    },
};

use aesp_proto::{SessionId, TenantId};
use aesp_storage::Transaction;
use aesp_threat::Seen;

use crate::{Depth, Error, Memory, Running, Sessions, live::Live};

#[derive(Debug)]
pub(crate) struct Kept {
    seen: Mutex<Seen>,
    /// A version that is known to be in the store.
    stored: AtomicU64,
}

/// A call's access to what its session has seen.
#[derive(Clone)]
pub struct Provenance(Live);

impl Sessions {
    /// Returns what a session has seen. Reads the store only the first time.
    ///
    /// # Errors
    /// [`Error::Invalid`] if the session does not live, or the store's.
    pub async fn provenance(
        &self,
        tenant: TenantId,
        session: SessionId,
        depth: Depth,
    ) -> Result<Provenance, Error> {
        let live = self.live_at(tenant, session, depth).await?;
        let context = &self.0.context;
        let fence = live.fence;
        let loaded = live.shared.seen.get_or_try_init(|| async {
            let stored = context.store.run(move |tx| {
                Box::pin(async move {
                    fence.check(tx).await?;
                    Ok::<_, Error>(tx.get::<Seen>(tenant, &session).await?)
                })
            });
            let seen = stored.await?.unwrap_or_else(|| Seen::new(context.entropy.bytes()));
            Ok::<_, Error>(Kept { stored: seen.version().into(), seen: Mutex::new(seen) })
        });
        loaded.await?;
        Ok(Provenance(live))
    }
}

impl Provenance {
    fn kept(&self) -> &Kept {
        self.0.shared.seen.get().expect("it is loaded before a handle is made")
    }

    /// Reads or changes it.
    pub fn with<T>(&self, act: impl FnOnce(&mut Seen) -> T) -> T {
        act(&mut self.kept().seen.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Has a running call's commits store it.
    pub fn store_with(&self, running: &mut Running) {
        running.memory.get_or_insert_with(|| Memory { live: self.0.clone(), name: None });
    }

    /// Notes that such a commit began when it had this version, so that later ones need not look.
    pub fn mark_stored(&self, version: u64) {
        self.kept().stored.fetch_max(version, SeqCst);
    }
}

impl Kept {
    pub(crate) async fn store(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        session: SessionId,
    ) -> Result<(), Error> {
        let locked = || self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        if locked().version() <= self.stored.load(SeqCst) {
            return Ok(());
        }
        // Another call's commit may have come first, with a later state.
        let stored = tx.get::<Seen>(tenant, &session).await?;
        let latest = locked().clone();
        if stored.is_none_or(|stored| stored.version() < latest.version()) {
            tx.put(tenant, &session, &latest).await?;
        }
        Ok(())
    }
}

impl fmt::Debug for Provenance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Provenance")
    }
}
