//! Watches. The database records the changes of watched keys, and one session reads them: when it is notified, and every second.

use std::{
    collections::HashMap,
    sync::{Arc, Weak},
    time::Duration,
};

use aesp_storage::{Error, Watch};
use tokio::{
    sync::{Mutex, mpsc, oneshot},
    time::sleep,
};

use super::{
    database::{Answer, Database},
    failure::Failure,
    session::{Argument, Procedure, Session},
    workers::Workers,
};

const POLL_EVERY: Duration = Duration::from_secs(1);
const RETRY_AFTER: Duration = Duration::from_millis(200);
/// Ends the session of a frozen node, which would keep the server's queue of notifications from shrinking.
const IDLE_LIMIT: &str = "SET idle_session_timeout = '10s'";

pub(super) struct Watches {
    database: Arc<Database>,
    arrivals: mpsc::UnboundedSender<Watcher>,
}

struct Watcher {
    key: Vec<u8>,
    /// A change after this version wakes it.
    checked: i64,
    stage: Stage,
    changed: oneshot::Sender<()>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// The database may not record its key's changes yet.
    New,
    Recorded,
    /// The session has failed since, and a crash may have lost the record. It is woken once the database is back.
    Doubtful,
}

impl Watches {
    pub(super) fn start(database: &Arc<Database>, workers: &mut Workers) -> Self {
        let (sender, arrivals) = mpsc::unbounded_channel();
        let listener = Listener { database: Arc::clone(database), arrivals, watchers: Vec::new() };
        let listener = Arc::new(Mutex::new(listener));
        workers.start("watches", move || listen(Arc::clone(&listener)));
        Self { database: Arc::clone(database), arrivals: sender }
    }

    /// Watches from the latest version that this node has seen. No later commit is missed, and an earlier one may wake it too.
    pub(super) fn add(&self, key: &[u8]) -> Watch {
        let (changed, woken) = oneshot::channel();
        let checked = self.database.history.latest_version();
        // Without a listener the watcher is dropped, which fails the watch.
        self.arrivals.send(Watcher { key: key.to_vec(), checked, stage: Stage::New, changed }).ok();
        let database = Arc::downgrade(&self.database);
        Box::pin(async move { woken.await.map_err(|_| why_ended(&database)) })
    }
}

fn why_ended(database: &Weak<Database>) -> Error {
    let refusal = database.upgrade().and_then(|database| database.refusal());
    refusal.unwrap_or_else(|| Error::unavailable("the store was closed"))
}

struct Listener {
    database: Arc<Database>,
    arrivals: mpsc::UnboundedReceiver<Watcher>,
    watchers: Vec<Watcher>,
}

/// The listener is shared only so that it outlives a panic.
async fn listen(listener: Arc<Mutex<Listener>>) {
    let mut listener = listener.lock().await;
    listener.run().await;
}

impl Listener {
    /// Runs from the first watch until the database is refused.
    async fn run(&mut self) {
        if self.watchers.is_empty() {
            let Some(first) = self.arrivals.recv().await else { return };
            self.watchers.push(first);
        }
        let database = Arc::clone(&self.database);
        while let Some(session) = database.session_while(|| true).await {
            let Err(failure) = Box::pin(self.follow(session)).await;
            database.note(&failure);
            for watcher in &mut self.watchers {
                if watcher.stage == Stage::Recorded {
                    watcher.stage = Stage::Doubtful;
                }
            }
            sleep(RETRY_AFTER).await;
        }
    }

    async fn follow(&mut self, mut session: Session) -> Result<!, Failure> {
        let statements = format!("{IDLE_LIMIT}; LISTEN \"aesp_{}\"", self.database.store_id());
        session.execute(&statements).await?;
        loop {
            // The end of this session alone says nothing about the others, so it isn't left to a statement to find it.
            if !session.is_usable() {
                return Err(Failure::Retired);
            }
            self.poll(&mut session).await?;
            tokio::select! {
                Some(watcher) = self.arrivals.recv() => self.watchers.push(watcher),
                () = session.notified() => {}
                () = sleep(POLL_EVERY) => {}
            }
        }
    }

    async fn poll(&mut self, session: &mut Session) -> Result<(), Failure> {
        while let Ok(watcher) = self.arrivals.try_recv() {
            self.watchers.push(watcher);
        }
        self.watchers.retain(|watcher| !watcher.changed.is_closed());
        let earliest = self.watchers.iter().map(|watcher| watcher.checked).min();
        let since = earliest.unwrap_or_else(|| self.database.history.latest_version());
        let keys = self.new_keys();
        let arguments: [Argument<'_>; 2] = [&keys, &since];
        let answer = self.database.call_verified(session, Procedure::Watch, &arguments).await?;
        self.wake(&answer)
    }

    fn new_keys(&self) -> Vec<Vec<u8>> {
        let new = self.watchers.iter().filter(|watcher| watcher.stage == Stage::New);
        new.map(|watcher| watcher.key.clone()).collect()
    }

    fn wake(&mut self, answer: &Answer) -> Result<(), Failure> {
        // First, so that whoever is woken and watches again starts after this change.
        let confirmed = self.database.remember(answer)?;
        let pruned: i64 = answer.row.try_get(2)?;
        let keys: Vec<Vec<u8>> = answer.row.try_get(3)?;
        let versions: Vec<i64> = answer.row.try_get(4)?;
        let mut changes: HashMap<Vec<u8>, i64> = HashMap::new();
        for (key, version) in keys.into_iter().zip(versions) {
            let last = changes.entry(key).or_default();
            *last = version.max(*last);
        }
        for mut watcher in std::mem::take(&mut self.watchers) {
            let has_changed = changes.get(&watcher.key).is_some_and(|version| *version > watcher.checked);
            if has_changed || watcher.checked < pruned || watcher.stage == Stage::Doubtful {
                // Whoever stopped waiting needs no waking.
                watcher.changed.send(()).ok();
            } else {
                watcher.checked = watcher.checked.max(confirmed);
                watcher.stage = Stage::Recorded;
                self.watchers.push(watcher);
            }
        }
        Ok(())
    }
}
