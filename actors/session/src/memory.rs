//! A session's call history, for policies. It is bounded, and kept only while an active policy uses it.
//!
//! A call is permitted against one version of the history. The actor starts the call and adds it only if that version is still current;
//! otherwise the call is authorised again. A repeated call is authorised against the history without itself, and a call that never reached
//! a Runtime is removed. The row is written with the call's intent or outcome, under the shard's fence, so it needs no extra commit. An
//! earlier version never replaces a later one.

use std::{fmt, sync::Arc};

use aesp_policy::{Act, CallName, Found, History};
use aesp_proto::{SessionId, TenantId};
use aesp_storage::Transaction;
use arc_swap::ArcSwap;
use tokio::sync::{Mutex, OwnedMutexGuard};

use crate::{
    Error, Sessions,
    actor::Message,
    finishing::{has_moved, update_row},
    live::Live,
    rows::FinishingRow,
};

/// What a call saw of its session's past when it was permitted, and what it adds.
#[derive(Clone, Debug)]
pub struct Past {
    /// The version of the history that it was permitted by.
    pub seen: u64,
    /// The call itself; nothing if it is a repeat.
    pub act: Option<Act>,
}

/// A session's past, and the right to be the next that begins a call on it. Others wait for that, so that many calls at once are not
/// permitted again and again.
#[derive(Debug)]
pub struct Recalled {
    /// As it is now.
    pub history: Arc<History>,
    /// Let go of it when the call has begun.
    pub turn: OwnedMutexGuard<()>,
}

/// A session's history as its actor last published it.
#[derive(Debug)]
pub(crate) struct PublishedHistory {
    pub(crate) history: ArcSwap<History>,
    turn: Arc<Mutex<()>>,
}

/// What a call that began by its session's past has to do with it.
#[derive(Clone)]
pub struct Memory {
    pub(crate) live: Live,
    pub(crate) name: Option<CallName>,
}

impl Sessions {
    /// Returns what a session did, as its actor knows it; of one that has moved under a running call, as the store does.
    ///
    /// # Errors
    /// [`Error::Invalid`] if the session does not live, or the store's.
    pub async fn history(&self, tenant: TenantId, session: SessionId) -> Result<Arc<History>, Error> {
        let live = match self.live(tenant, session).await {
            Err(Error::Elsewhere(_)) => self.running(tenant, session),
            live => Some(live?),
        };
        let Some(live) = live else {
            let stored = self.0.context.store.run(move |tx| {
                Box::pin(async move { Ok::<_, Error>(tx.get::<History>(tenant, &session).await?) })
            });
            return Ok(Arc::new(stored.await?.unwrap_or_default()));
        };
        self.catch_up(&live).await?;
        Ok(self.published_history(&live).await?.history.load_full())
    }

    /// Returns what a session did, when it is the caller's turn to begin a call on that.
    ///
    /// # Errors
    /// As [`Sessions::history`].
    pub async fn recall(&self, tenant: TenantId, session: SessionId) -> Result<Recalled, Error> {
        let live = self.live(tenant, session).await?;
        self.catch_up(&live).await?;
        let published = self.published_history(&live).await?;
        let turn = Arc::clone(&published.turn).lock_owned().await;
        Ok(Recalled { history: published.history.load_full(), turn })
    }

    /// Reads the store only the first time.
    pub(crate) async fn published_history<'a>(&self, live: &'a Live) -> Result<&'a PublishedHistory, Error> {
        let (tenant, session) = live.shared.key();
        let fence = live.fence;
        let recalled = live.shared.published.get_or_try_init(|| async {
            let stored = self.0.context.store.run(move |tx| {
                Box::pin(async move {
                    fence.check(tx).await?;
                    Ok::<_, Error>(tx.get::<History>(tenant, &session).await?)
                })
            });
            let stored = Arc::new(stored.await?.unwrap_or_default());
            // A caller that was cancelled may have sent it to the actor already, and calls have begun since.
            let known = live.handle.ask(|reply| Message::Recall { stored: stored.clone(), reply }).await?;
            Ok(PublishedHistory { history: ArcSwap::new(known), turn: Arc::default() })
        });
        recalled.await
    }
}

impl PublishedHistory {
    /// Puts what the session has read into the row that its new owner reads. Returns whether that has changed.
    fn report(&self, row: &mut FinishingRow) -> bool {
        let latest = self.history.load_full();
        let has_news = latest.data_read() != row.history.as_ref().map(History::data_read).unwrap_or_default();
        if has_news {
            row.history = Some(History::clone(&latest));
        }
        has_news
    }
}

impl Memory {
    /// Adds the data of a result to what the session has read. Returns whether the history has changed.
    ///
    /// # Errors
    /// Those of the session's actor; then the result must not be passed on.
    pub async fn has_read(&self, found: Found) -> Result<bool, Error> {
        let published = self.live.shared.published.get();
        if published.is_none_or(|published| published.history.load().having_read(&found).is_none()) {
            return Ok(false);
        }
        self.live.handle.ask(|reply| Message::Read { found: found.clone(), reply }).await?;
        Ok(true)
    }

    /// Takes the call out of what the session did: it never ran.
    pub async fn take_back(&self) {
        if let Some(name) = self.name {
            // An actor that is gone has forgotten it already.
            let _ = self.live.handle.ask(|reply| Message::TakeBack { name, reply }).await;
        }
    }
}

impl fmt::Debug for Memory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Memory").field("name", &self.name).finish_non_exhaustive()
    }
}

/// Writes what a session did until now, if the call began by that. The caller checks the session's fence in the same transaction.
///
/// # Errors
/// The store's.
pub async fn remember(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    memory: Option<&Memory>,
) -> Result<(), Error> {
    let Some(Memory { live, .. }) = memory else { return Ok(()) };
    let Some(published) = live.shared.published.get() else { return Ok(()) };
    // Another call's commit may have come first, with a later state.
    let stored = tx.get::<History>(tenant, &session).await?;
    if has_moved(tx, live).await? {
        return Box::pin(update_row(tx, live, |row| published.report(row))).await;
    }
    let latest = published.history.load_full();
    if stored.is_none_or(|stored| stored.version() < latest.version()) {
        tx.put(tenant, &session, &*latest).await?;
    }
    Ok(())
}
