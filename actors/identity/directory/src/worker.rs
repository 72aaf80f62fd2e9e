mod compare;

use std::{collections::HashSet, sync::Arc, time::Duration};

use aesp_audit::Event;
use aesp_cluster::Fence;
use aesp_outbound::Failure;
use aesp_proto::{
    Action, Backoff, TenantId, Timestamp, actions,
    v1::{EventType, Outcome},
};
use aesp_storage::{Blind, Row as _, Scan, encode};
use tokio::{
    sync::mpsc,
    time::{Instant, MissedTickBehavior, interval, sleep},
};
use tokio_util::task::AbortOnDropHandle;
use tracing::warn;

use self::compare::Compared;
use crate::{
    Directories, Directory, Error, State,
    brake::Brake,
    connection::garbled,
    directories::{Inner, Settle},
    feed::{self, Cookies, News},
    known_users::KnownUsers,
    mirror::{Mirror, Sort},
    operate::key_of,
    pool::Pool,
    record::Record,
    rows::EntryRow,
};

/// How often to check whether a user is due for comparison with the directory, whatever it reports.
const LOOK: Duration = Duration::from_millis(500);
/// News that one transaction takes, and about how many bytes.
const NEWS: usize = 500;
const BYTES: usize = 1_000_000;
/// Rows that one transaction reads.
const ROWS: usize = 2_000;
/// How often groups are read again because somebody has moved.
const REGROUPED: Duration = Duration::from_secs(5);
/// How often it is written down that nothing is new.
const NOTED: Duration = Duration::from_secs(10);

/// Synchronises one directory on its tenant's owner node: stores its updates in rows, and updates the users who are principals.
pub(crate) struct Worker {
    work: Arc<Inner>,
    pool: Arc<Pool>,
    settle: Arc<dyn Settle>,
    tenant: TenantId,
    fence: Fence,
    directory: Directory,
    key: Blind,
    state: State,
    mirror: Mirror,
    brake: Brake,
    /// Whether the feed has caught up since it began. Until then no user loses or gains anything.
    current: bool,
    /// Users renamed since the groups were read. Servers that then correct group members don't report it.
    moved: HashSet<String>,
    /// Whether a group has changed that a filter on `memberOf` may read, under RFC 4533. DirSync sees to that by itself.
    refilter: bool,
    regrouped: Option<Instant>,
    people: KnownUsers,
    compared: Compared,
    noted: Instant,
}

impl Worker {
    /// Follows a directory until the tenant has another owner node.
    ///
    /// # Errors
    /// Why it ended; it is to be begun again unless that is over.
    pub(crate) async fn run(
        directories: Directories,
        settle: Arc<dyn Settle>,
        tenant: TenantId,
        fence: Fence,
        directory: Directory,
    ) -> Result<(), Error> {
        let mut worker = Self::load(&directories, settle, tenant, fence, directory).await?;
        let mut backoff = Backoff::new(Duration::from_millis(200), Duration::from_secs(5));
        loop {
            let began = Instant::now();
            let Some(failure) = worker.listen().await? else { continue };
            if began.elapsed() > NOTED {
                backoff.reset();
            }
            worker.troubled(&failure).await?;
            let jitter = worker.work.wiring.entropy.below(1_000) as f64 / 1_000.0;
            sleep(backoff.fail(jitter, failure.retry_after)).await;
            worker.compare().await?;
        }
    }

    async fn load(
        directories: &Directories,
        settle: Arc<dyn Settle>,
        tenant: TenantId,
        fence: Fence,
        directory: Directory,
    ) -> Result<Self, Error> {
        let pool = directories.pool(tenant, &directory);
        let work = Arc::clone(&directories.0);
        let store = &work.wiring.store;
        let name = directory.name.clone();
        let loaded = store.run(move |tx| {
            let name = name.clone();
            Box::pin(async move {
                let key = key_of(tx, tenant, &name).await?;
                Ok::<_, Error>((key, tx.get::<State>(tenant, &key).await?.unwrap_or_default()))
            })
        });
        let (key, mut state) = loaded.await?;
        let mut mirror = Mirror::default();
        let mut after = Some(encode(&key));
        while let Some(from) = after.take() {
            let scan = Scan { prefix: encode(&key), after: Some(from), limit: ROWS, reverse: false };
            let rows = store.run(move |tx| {
                let scan = scan.clone();
                Box::pin(async move { Ok::<_, Error>(tx.scan::<EntryRow>(tenant, scan).await?) })
            });
            let rows = rows.await?;
            for (_, row) in &rows {
                mirror.put(&row.id, &row.record);
            }
            after = if rows.len() == ROWS { rows.last().map(|(key, _)| encode(key)) } else { None };
        }
        if state.version != directory.version || state.resync_at < directory.resync_at {
            // Other settings may match other entries: read everything again, and delete what is not reported.
            state.version = directory.version;
            state.resync_at = directory.resync_at;
            state.users_cookie.clear();
            state.groups_cookie.clear();
        }
        let brake = Brake::new(directory.settings.max_removed_percent);
        Ok(Self {
            work,
            pool,
            settle,
            tenant,
            fence,
            directory,
            key,
            state,
            mirror,
            brake,
            current: false,
            moved: HashSet::new(),
            refilter: false,
            regrouped: None,
            people: KnownUsers::default(),
            compared: Compared::default(),
            noted: Instant::now(),
        })
    }

    /// Applies the directory's updates until the feed ends. Returns no failure if it ended so that groups are read again.
    #[expect(clippy::disallowed_methods, reason = "the worker owns the task and awaits its end")]
    async fn listen(&mut self) -> Result<Option<Failure>, Error> {
        self.current = false;
        let cookies =
            Cookies { users: self.state.users_cookie.clone(), groups: self.state.groups_cookie.clone() };
        let (sender, mut news) = mpsc::channel(2 * NEWS);
        let pool = Arc::clone(&self.pool);
        let teller = sender.clone();
        // A task of its own, so that the next transaction fills while one commits.
        let mut feed = AbortOnDropHandle::new(tokio::spawn(async move {
            let Err(failure) = feed::follow(&pool, cookies, &teller).await;
            failure
        }));
        let mut ticks = interval(LOOK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut batch = Vec::with_capacity(NEWS);
        let failure = loop {
            tokio::select! {
                failure = &mut feed => break Some(failure.unwrap_or_else(|_| garbled())),
                _ = news.recv_many(&mut batch, NEWS) => {
                    self.take(std::mem::take(&mut batch)).await?;
                    self.compare().await?;
                }
                _ = ticks.tick() => {
                    let is_stale = !self.moved.is_empty() || (self.refilter && self.current && self.state.mode == "syncrepl");
                    if is_stale && self.regrouped.is_none_or(|at| at.elapsed() >= REGROUPED) {
                        break None;
                    }
                    self.compare().await?;
                }
            }
        };
        drop(feed);
        // Updates received before the feed ended still apply.
        news.close();
        while let Ok(one) = news.try_recv() {
            batch.push(one);
        }
        self.take(batch).await?;
        if failure.is_none() {
            self.compared.put_off.extend(self.moved.drain());
            self.regrouped = Some(Instant::now());
            self.state.groups_cookie.clear();
            if std::mem::take(&mut self.refilter) {
                self.state.users_cookie.clear();
            }
        }
        Ok(failure)
    }

    /// Stores an update.
    async fn take(&mut self, batch: Vec<News>) -> Result<(), Error> {
        let mut rows = Rows::default();
        let before = self.state.clone();
        let was_current = self.current;
        let settings = &self.directory.settings;
        let filters_by_group = !settings.is_active_directory()
            && [Sort::Users, Sort::Groups].into_iter().any(|sort| settings.filters_by_group(sort));
        for one in batch {
            match one {
                News::Put(id, record) => {
                    if self.mirror.has_moved(&id, &record) {
                        self.moved.insert(id.clone());
                    }
                    if self.mirror.put(&id, &record) {
                        self.refilter |= filters_by_group && matches!(record, Record::Group(_));
                        rows.push(id, Some(record));
                    }
                }
                News::Gone(id) => {
                    if self.mirror.remove(&id) {
                        self.refilter |= filters_by_group;
                        rows.push(id, None);
                    }
                }
                News::Whole(sort, ids) => {
                    for id in self.mirror.beyond(sort, &ids) {
                        self.mirror.remove(&id);
                        rows.push(id, None);
                        self.make_room(&mut rows).await?;
                    }
                }
                News::Cookie(Sort::Users, cookie) => self.state.users_cookie = cookie,
                News::Cookie(Sort::Groups, cookie) => self.state.groups_cookie = cookie,
                News::Mode(mode) => self.state.mode = mode.into(),
                News::Current => {
                    self.current = true;
                    self.state.current_at = self.now();
                    if !std::mem::take(&mut self.state.trouble).is_empty() {
                        self.say(actions::DIRECTORY_BACK, Outcome::Success, String::new()).await?;
                    }
                }
            }
            self.make_room(&mut rows).await?;
        }
        let (users, groups) = self.mirror.counts();
        self.state.users = users as u64;
        self.state.groups = groups as u64;
        let same = before == State { current_at: before.current_at, ..self.state.clone() };
        if !same || was_current != self.current || !rows.is_empty() || self.noted.elapsed() >= NOTED {
            self.keep(rows, true).await?;
        }
        Ok(())
    }

    /// Keeps rows of which there are enough for a transaction. The cookie comes after the last of them: an update received twice changes nothing.
    async fn make_room(&mut self, rows: &mut Rows) -> Result<(), Error> {
        if rows.is_full() { self.keep(std::mem::take(rows), false).await } else { Ok(()) }
    }

    async fn keep(&mut self, rows: Rows, with_state: bool) -> Result<(), Error> {
        self.work.wiring.metrics.entries.inc_by(rows.changed.len() as u64);
        let tenant = self.tenant;
        let fence = self.fence;
        let key = self.key;
        let rows = Arc::new(rows.changed);
        let state = with_state.then(|| self.state.clone());
        let kept = self.work.wiring.store.run(move |tx| {
            let rows = Arc::clone(&rows);
            let state = state.clone();
            Box::pin(async move {
                fence.check(tx).await?;
                for (id, record) in rows.iter() {
                    let at = (key, tx.blind(tenant, EntryRow::KIND, id).await?);
                    match record {
                        Some(record) => {
                            let row = EntryRow { id: id.clone(), record: record.clone() };
                            tx.put(tenant, &at, &row).await?;
                        }
                        None => tx.delete::<EntryRow>(tenant, &at).await?,
                    }
                }
                if let Some(state) = state {
                    tx.put(tenant, &key, &state).await?;
                }
                Ok::<_, Error>(())
            })
        });
        kept.await?;
        self.noted = Instant::now();
        Ok(())
    }

    /// Notes that the directory can't be followed.
    async fn troubled(&mut self, failure: &Failure) -> Result<(), Error> {
        self.current = false;
        warn!(tenant = %self.tenant, directory = %self.directory.name, %failure, "failed to sync directory; will retry");
        let why = failure.to_string();
        if self.state.trouble.is_empty() {
            self.say(actions::DIRECTORY_AWAY, Outcome::Failure, why.clone()).await?;
        }
        if self.state.trouble != why {
            self.state.trouble = why;
            self.keep(Rows::default(), true).await?;
        }
        Ok(())
    }

    async fn say(&self, action: Action, outcome: Outcome, why: String) -> Result<(), Error> {
        let kind =
            if action == actions::DIRECTORY_HELD { EventType::SecurityAlert } else { EventType::SystemEvent };
        let mut event = Event::new(&self.work.wiring.entropy, self.tenant, kind, action, outcome);
        event.details.resource = format!("directory:{}", self.directory.name);
        event.details.reason = why;
        Ok(self.work.wiring.recorder.append(vec![event]).await?)
    }

    fn now(&self) -> Timestamp {
        self.work.wiring.clock.now()
    }
}

/// Entries that are to be kept, or forgotten.
#[derive(Default)]
struct Rows {
    changed: Vec<(String, Option<Record>)>,
    bytes: usize,
}

impl Rows {
    fn push(&mut self, id: String, record: Option<Record>) {
        self.bytes += match &record {
            Some(Record::Group(group)) => 300 + 22 * group.members.iter().count(),
            _ => 600,
        };
        self.changed.push((id, record));
    }

    fn is_empty(&self) -> bool {
        self.changed.is_empty()
    }

    fn is_full(&self) -> bool {
        self.bytes >= BYTES || self.changed.len() >= NEWS
    }
}
