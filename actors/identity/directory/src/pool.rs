use std::{
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use aesp_keys::Secrets;
use aesp_outbound::{Cause, Failure, LateSecret};
use futures::future::join_all;
use tokio::{
    sync::{Semaphore, SemaphorePermit},
    time::{Instant, timeout},
};

use crate::{
    Error, Server, Settings,
    connection::{Connection, Found, Search},
    expected::{Expectations, expectations},
    guesses::Guesses,
    verdict::Verdict,
};

/// A connection that was silent for so long is greeted before it is used.
const SILENT: Duration = Duration::from_secs(5);
/// One that was silent for so long is not used at all.
const STALE: Duration = Duration::from_secs(60);
/// So long a server that failed is asked only if all do.
const RESTS: Duration = Duration::from_secs(10);
/// How many may wait for each connection.
const WAITING: usize = 16;

/// A directory's connections at this node. Those that read are the Host's own account; those that check passwords do nothing else, for each
/// check leaves them to whoever it was.
pub(crate) struct Pool {
    pub(crate) settings: Arc<Settings>,
    pub(crate) guesses: Guesses,
    pub(crate) expected: Expectations,
    secret: LateSecret,
    readers: Mutex<Vec<Connection>>,
    checkers: Mutex<Vec<Connection>>,
    places: Semaphore,
    waiting: AtomicUsize,
    /// When each server failed last.
    failed: Mutex<Vec<Option<Instant>>>,
}

impl Pool {
    pub(crate) fn new(settings: Settings, secrets: Secrets) -> Self {
        Self {
            secret: LateSecret::new(secrets, settings.password.clone()),
            guesses: Guesses::new(),
            expected: expectations(),
            readers: Mutex::default(),
            checkers: Mutex::default(),
            places: Semaphore::new(settings.connections as usize),
            waiting: AtomicUsize::new(0),
            failed: Mutex::new(vec![None; settings.servers.len()]),
            settings: Arc::new(settings),
        }
    }

    /// Connects to the first server that answers: as the Host's own account if its `secret` is given, else as nobody.
    async fn connect(&self, secret: Option<&LateSecret>) -> Result<Connection, Failure> {
        let now = Instant::now();
        let resting: Vec<bool> = {
            let failed = self.failed.lock().unwrap_or_else(PoisonError::into_inner);
            failed.iter().map(|at| at.is_some_and(|at| now.duration_since(at) < RESTS)).collect()
        };
        let mut order: Vec<usize> = (0..resting.len()).collect();
        order.sort_by_key(|server| resting[*server]);
        let mut last = Failure::new(Cause::Unreachable, "it has no server");
        for server in order {
            let mut opened = Connection::open(&self.settings, &self.settings.servers[server]).await;
            if let Ok(connection) = opened.as_mut()
                && let Some(secret) = secret
            {
                let logged_in = Box::pin(connection.log_in(secret)).await;
                match logged_in {
                    Ok(()) => {}
                    // The others would say the same, and each would count it against the account.
                    Err(failure) if failure.cause == Cause::Refused => return Err(failure),
                    Err(failure) => opened = Err(failure),
                }
            }
            let trouble = opened.as_ref().err().map(|_| Instant::now());
            self.failed.lock().unwrap_or_else(PoisonError::into_inner)[server] = trouble;
            match opened {
                Ok(connection) => return Ok(connection),
                Err(failure) => {
                    let address = &self.settings.servers[server];
                    last = Failure::new(failure.cause, format!("{address}: {}", failure.why));
                }
            }
        }
        Err(last)
    }

    /// Returns a new connection that reads, to be kept by the caller.
    pub(crate) async fn reader(&self) -> Result<Connection, Failure> {
        self.connect(Some(&self.secret)).await
    }

    /// Has new connections go to other servers for a while: this one takes them, and does not serve.
    fn rest(&self, server: &Server) {
        if let Some(number) = self.settings.servers.iter().position(|one| one == server) {
            self.failed.lock().unwrap_or_else(PoisonError::into_inner)[number] = Some(Instant::now());
        }
    }

    /// Tries each server as the Host's own account.
    pub(crate) async fn try_each(&self) -> Vec<(Server, Option<Failure>)> {
        let tried = self.settings.servers.iter().map(|server| async move {
            let tried = async {
                let mut connection = Connection::open(&self.settings, server).await?;
                connection.log_in(&self.secret).await?;
                connection.greet().await
            };
            (server.clone(), tried.await.err())
        });
        join_all(tried).await
    }

    /// Looks for entries as the Host's own account.
    ///
    /// # Errors
    /// [`Error::Busy`], [`Error::Unavailable`].
    pub(crate) async fn search(&self, search: &Search<'_>) -> Result<Found, Error> {
        let _place = self.place().await?;
        if let Some(mut connection) = usable(&self.readers).await
            && let Ok(found) = connection.search(search).await
        {
            keep(&self.readers, connection);
            return Ok(found);
        }
        // A connection that was kept may have broken meanwhile: the next answer counts.
        let mut connection = Box::pin(self.reader()).await?;
        let found = connection.search(search).await;
        match &found {
            Ok(_) => keep(&self.readers, connection),
            Err(failure) if failure.cause == Cause::Refused => {}
            Err(_) => self.rest(&connection.server),
        }
        found.map_err(Error::Unavailable)
    }

    /// Asks whether a password is right.
    ///
    /// # Errors
    /// [`Error::Busy`], [`Error::Unavailable`].
    pub(crate) async fn check(&self, name: &str, password: &str) -> Result<Verdict, Error> {
        let _place = self.place().await?;
        let kept = usable(&self.checkers).await;
        let mut connection = match kept {
            Some(connection) => connection,
            None => Box::pin(self.connect(None)).await?,
        };
        // Asked once only: each failure counts against the account.
        let verdict = connection.bind(name, password).await;
        match &verdict {
            Err(_) => self.rest(&connection.server),
            // The only server would get nothing but another handshake from being left.
            Ok(Verdict::None(_)) if self.settings.servers.len() > 1 => self.rest(&connection.server),
            Ok(_) => keep(&self.checkers, connection),
        }
        verdict.map_err(Error::Unavailable)
    }

    /// Waits for a place, if not too many do: what a slow directory holds up is logins, and few of them.
    async fn place(&self) -> Result<SemaphorePermit<'_>, Error> {
        if let Ok(place) = self.places.try_acquire() {
            return Ok(place);
        }
        let _waits = Waits::begin(&self.waiting, self.settings.connections as usize * WAITING)?;
        let place = timeout(self.settings.timeout(), self.places.acquire()).await.map_err(|_| Error::Busy)?;
        Ok(place.expect("the places are never closed"))
    }
}

/// Counts somebody who waits, also if it gives up.
struct Waits<'a>(&'a AtomicUsize);

impl<'a> Waits<'a> {
    fn begin(waiting: &'a AtomicUsize, most: usize) -> Result<Self, Error> {
        let waits = Self(waiting);
        if waiting.fetch_add(1, Ordering::Relaxed) >= most { Err(Error::Busy) } else { Ok(waits) }
    }
}

impl Drop for Waits<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Takes a connection that works out of those that are kept.
async fn usable(kept: &Mutex<Vec<Connection>>) -> Option<Connection> {
    loop {
        let mut connection = kept.lock().unwrap_or_else(PoisonError::into_inner).pop()?;
        let silent = connection.answered.elapsed();
        if connection.is_closed() || silent >= STALE {
            continue;
        }
        if silent < SILENT || Box::pin(connection.greet()).await.is_ok() {
            return Some(connection);
        }
        // The others lead to the same server.
        kept.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }
}

fn keep(kept: &Mutex<Vec<Connection>>, connection: Connection) {
    kept.lock().unwrap_or_else(PoisonError::into_inner).push(connection);
}
