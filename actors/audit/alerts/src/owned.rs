//! Caches each tenant's alert state on its owner node, and commits its changes under the shard's fence.

mod due;
mod news;
mod step;

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use aesp_audit::Recorder;
use aesp_cluster::{Fence, Ownership};
use aesp_proto::{Clock, Entropy, TenantId, Timestamp};
use aesp_storage::{Error as StoreError, Store};
use tokio::{
    sync::{Mutex as AsyncMutex, Notify},
    time::Instant,
};

use self::due::Due;
use crate::{
    Metrics,
    rows::{Cursor, Head},
    store::{Loaded, NotWritten, Writing, load},
    tenant_alerts::{Book, Changes, TenantAlerts},
};

/// Bounds of the background job. The default is right but for tests.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The shortest time between two looks at a log whose end was reached.
    pub pace: Duration,
    /// Events that one step takes in.
    pub events: usize,
    /// Bytes of events after which a step reads no more.
    pub bytes: usize,
    /// How often it is looked what time alone has changed.
    pub tick: Duration,
    /// How often it is stored how far a log was looked through in which nothing was found.
    pub note_cursor: Duration,
    /// How long ended alerts and records of deliveries are kept.
    pub keep: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            pace: Duration::from_millis(500),
            events: 500,
            bytes: 1_000_000,
            tick: Duration::from_millis(250),
            note_cursor: Duration::from_secs(5),
            keep: Duration::from_secs(30 * 86_400),
        }
    }
}

/// The alert state of the tenants that this node owns.
pub(crate) struct OwnedTenants {
    pub(crate) store: Store,
    pub(crate) recorder: Recorder,
    pub(crate) ownership: Ownership,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) entropy: Entropy,
    pub(crate) metrics: Metrics,
    pub(crate) book: Arc<Book>,
    pub(crate) options: Options,
    slots: Mutex<HashMap<TenantId, Arc<Slot>>>,
    /// Wakes the dispatchers.
    pub(crate) wake: Notify,
}

/// A tenant's place at this node.
pub(crate) struct Slot {
    pub(crate) tenant: TenantId,
    held: AsyncMutex<Option<Held>>,
    due: Mutex<Due>,
}

/// A tenant's alert state as stored, plus the changes of its next step.
pub(crate) struct Held {
    pub(crate) state: TenantAlerts,
    fence: Fence,
    head: Head,
    cursor: Cursor,
    /// Differs from what is stored, because nothing was found since.
    read: Cursor,
    loaded: Option<Pending>,
    stepped: Option<Instant>,
    noted: Instant,
}

/// What loading the alert state has changed, until that is stored.
struct Pending {
    changes: Changes,
    orphans: Vec<aesp_storage::Blind>,
    since: Vec<crate::rows::SinceRow>,
}

/// How many tenants' alert states stay cached while idle.
const IDLE_TENANTS: usize = 1_000;

impl OwnedTenants {
    pub(crate) fn new(
        store: Store,
        recorder: Recorder,
        ownership: Ownership,
        clock: Arc<dyn Clock>,
        entropy: Entropy,
        metrics: Metrics,
        book: Arc<Book>,
        options: Options,
    ) -> Self {
        Self {
            store,
            recorder,
            ownership,
            clock,
            entropy,
            metrics,
            book,
            options,
            slots: Mutex::default(),
            wake: Notify::new(),
        }
    }

    fn slots(&self) -> std::sync::MutexGuard<'_, HashMap<TenantId, Arc<Slot>>> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn slot(&self, tenant: TenantId) -> Arc<Slot> {
        let new = || Arc::new(Slot { tenant, held: AsyncMutex::new(None), due: Mutex::default() });
        Arc::clone(self.slots().entry(tenant).or_insert_with(new))
    }

    async fn load(&self, tenant: TenantId, fence: Fence, now: Timestamp) -> Result<Held, StoreError> {
        let book = Arc::clone(&self.book);
        let loaded = self.store.run(move |tx| {
            let book = Arc::clone(&book);
            Box::pin(async move { load(tx, tenant, fence, book, now).await })
        });
        let Loaded { state, head, cursor, changes, orphans, since } = loaded.await?;
        let pending = !changes.is_empty() || !orphans.is_empty() || !since.is_empty();
        Ok(Held {
            state,
            fence,
            head,
            cursor,
            read: cursor,
            loaded: pending.then_some(Pending { changes, orphans, since }),
            stepped: None,
            noted: Instant::now(),
        })
    }

    /// Stores what was changed, together with what is to be on record of it.
    ///
    /// # Errors
    /// The alert state then differs from the store and must be reloaded.
    pub(crate) async fn write(
        &self,
        known: &mut Held,
        fence: Fence,
        writing: Writing,
    ) -> Result<(), NotWritten> {
        let tenant = known.state.tenant;
        let head = known.head;
        let before = known.cursor;
        let after = Cursor { step: before.step + 1, ..known.read };
        if writing.events.is_empty() {
            let written = self.store.run(move |tx| {
                let writing = writing.clone();
                Box::pin(async move { writing.write(tx, tenant, fence, head, before, after).await })
            });
            written.await?;
        } else {
            let written = self.recorder.record_for(tenant, move |tx| {
                let writing = writing.clone();
                Box::pin(async move {
                    writing.write(tx, tenant, fence, head, before, after).await?;
                    Ok::<_, NotWritten>(((), writing.events))
                })
            });
            written.await?;
        }
        known.cursor = after;
        known.read = after;
        Ok(())
    }

    fn forget_idle(&self, tenant: TenantId, idle: bool) {
        let mut slots = self.slots();
        if idle && slots.len() > IDLE_TENANTS {
            // Whoever holds it works on; the next step reloads the alert state.
            slots.remove(&tenant);
        }
    }

    /// Returns the tenants that have a place here.
    pub(crate) fn tenants(&self) -> Vec<TenantId> {
        self.slots().keys().copied().collect()
    }

    /// Forgets a tenant that another node owns.
    pub(crate) fn drop_slot(&self, tenant: TenantId) {
        self.slots().remove(&tenant);
    }

    /// Forgets all tenants that other nodes own: this node must not show or send their alerts.
    pub(crate) fn drop_foreign(&self) {
        self.slots().retain(|tenant, _| self.ownership.running_fence(tenant.as_bytes()).is_ok());
    }

    /// Runs a closure on a tenant's alert state if this node owns the tenant, loading the state if needed.
    ///
    /// # Errors
    /// What was done may not be stored then.
    pub(crate) async fn with<T>(
        &self,
        tenant: TenantId,
        act: impl AsyncFnOnce(&mut Held, Fence) -> Result<T, NotWritten>,
    ) -> Result<Option<T>, NotWritten> {
        let Ok(fence) = self.ownership.fence(tenant.as_bytes()) else { return Ok(None) };
        let slot = self.slot(tenant);
        let mut held = slot.held.lock().await;
        if held.as_ref().is_none_or(|known| known.fence != fence) {
            *held = Some(self.load(tenant, fence, self.clock.now()).await?);
        }
        let known = held.as_mut().expect("it was just loaded");
        let result = act(known, fence).await;
        if result.is_err() {
            *held = None;
        }
        self.publish(&slot, held.as_ref());
        result.map(Some)
    }
}
