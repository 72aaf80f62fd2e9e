//! RFC 4533 feed: a persistent search that reports every change.

use std::{
    collections::HashSet,
    sync::atomic::{AtomicUsize, Ordering},
};

use aesp_outbound::{Cause, Failure};
use futures::try_join;
use ldap3::{
    Ldap, ResultEntry, Scope,
    controls::{MakeCritical, RefreshMode, SyncRequest},
};
use tokio::{sync::mpsc, time::sleep};

use super::{ALIVE, Cookies, News, send_update};
use crate::{
    Settings,
    ber::{self, EntryState, SyncInfo},
    budget::Reading,
    connection::{Connection, failure, garbled},
    entry::Entry,
    mirror::Sort,
    record::uuid,
};

/// The cookie is too old, or of another server: everything must be read again.
const REFRESH_REQUIRED: u32 = 4096;

pub(super) async fn follow(
    connection: &mut Connection,
    ldap: Ldap,
    settings: &Settings,
    from: Cookies,
    news: &mpsc::Sender<News>,
) -> Result<!, Failure> {
    send_update(news, News::Mode("syncrepl")).await?;
    let refreshed = AtomicUsize::new(0);
    let follow_sort = |sort: Sort, cookie: Vec<u8>| {
        let ldap = ldap.clone();
        let refreshed = &refreshed;
        let whole = cookie.is_empty();
        let search = SyncSearch {
            settings,
            sort,
            news,
            refreshed,
            whole,
            refreshing: true,
            named: HashSet::new(),
            reading: Reading::default(),
        };
        search.run(ldap, cookie)
    };
    let users = follow_sort(Sort::Users, from.users);
    let groups = follow_sort(Sort::Groups, from.groups);
    let (never, _, _) = try_join!(users, groups, alive(connection, &refreshed, news))?;
    Ok(never)
}

/// Makes sure that the server is still there: a search that stays open would not notice.
async fn alive(
    connection: &mut Connection,
    refreshed: &AtomicUsize,
    news: &mpsc::Sender<News>,
) -> Result<!, Failure> {
    loop {
        sleep(ALIVE).await;
        connection.greet().await?;
        if refreshed.load(Ordering::Acquire) == 2 {
            send_update(news, News::Current).await?;
        }
    }
}

struct SyncSearch<'a> {
    settings: &'a Settings,
    sort: Sort,
    news: &'a mpsc::Sender<News>,
    /// How many sorts have finished their refresh phase.
    refreshed: &'a AtomicUsize,
    /// Whether it began from nothing.
    whole: bool,
    /// Whether it is still in the refresh phase, after which changes are reported as they happen.
    refreshing: bool,
    /// What was named until then.
    named: HashSet<String>,
    reading: Reading,
}

impl SyncSearch<'_> {
    async fn run(mut self, mut ldap: Ldap, cookie: Vec<u8>) -> Result<!, Failure> {
        let cookie = (!cookie.is_empty()).then_some(cookie);
        let request = SyncRequest { mode: RefreshMode::RefreshAndPersist, cookie, reload_hint: false };
        ldap.with_controls(vec![request.critical().into()]);
        let base = self.settings.base(self.sort);
        let filter = self.settings.filter(self.sort);
        let attributes = self.settings.wanted(self.sort);
        let begun = ldap.streaming_search(base, Scope::Subtree, filter, attributes).await;
        let mut messages = begun.map_err(failure)?;
        while let Some(message) = messages.next().await.map_err(failure)? {
            if message.is_intermediate() {
                self.between(ber::sync_info(message.0).ok_or_else(garbled)?).await?;
            } else if !message.is_ref() {
                self.entry(message).await?;
            }
        }
        let result = messages.finish().await;
        if result.rc == REFRESH_REQUIRED {
            send_update(self.news, News::Cookie(self.sort, Vec::new())).await?;
            return Err(Failure::new(Cause::Busy, "it requires a full refresh"));
        }
        Err(Failure::new(
            if result.rc == 0 { Cause::Unreachable } else { Cause::Refused },
            result.to_string(),
        ))
    }

    async fn entry(&mut self, message: ResultEntry) -> Result<(), Failure> {
        let control = message.1.iter().find(|control| control.1.ctype == ber::SYNC_STATE);
        let state =
            control.and_then(|control| ber::sync_state(control.1.val.as_deref()?)).ok_or_else(garbled)?;
        let id = uuid(&state.id);
        if self.refreshing && state.state != EntryState::Deleted {
            self.reading.entries(1)?;
            self.named.insert(id.clone());
        }
        let update = match state.state {
            EntryState::Present => None,
            EntryState::Deleted => Some(News::Gone(id)),
            EntryState::Changed => {
                let entry = Entry::read(message.0).ok_or_else(garbled)?;
                Some(match self.settings.record(self.sort, entry).await? {
                    Some((_, record)) => News::Put(id, record),
                    None => News::Gone(id),
                })
            }
        };
        if let Some(update) = update {
            send_update(self.news, update).await?;
        }
        self.cookie(state.cookie).await
    }

    async fn between(&mut self, info: SyncInfo) -> Result<(), Failure> {
        match info {
            SyncInfo::NewCookie(cookie) => self.cookie(Some(cookie)).await,
            SyncInfo::Ids { cookie, deleted, ids } => {
                for id in ids.iter().map(|id| uuid(id)) {
                    if deleted {
                        send_update(self.news, News::Gone(id)).await?;
                    } else {
                        self.reading.entries(1)?;
                        self.named.insert(id);
                    }
                }
                self.cookie(cookie).await
            }
            SyncInfo::Phase { cookie, whole, last } => {
                let named = std::mem::take(&mut self.named);
                if whole || (last && self.whole) {
                    send_update(self.news, News::Whole(self.sort, named)).await?;
                    self.whole = false;
                }
                self.cookie(cookie).await?;
                if last
                    && std::mem::take(&mut self.refreshing)
                    && self.refreshed.fetch_add(1, Ordering::AcqRel) == 1
                {
                    send_update(self.news, News::Current).await?;
                }
                Ok(())
            }
        }
    }

    async fn cookie(&self, cookie: Option<Vec<u8>>) -> Result<(), Failure> {
        match cookie {
            Some(cookie) => send_update(self.news, News::Cookie(self.sort, cookie)).await,
            None => Ok(()),
        }
    }
}
