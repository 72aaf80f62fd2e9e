//! What the workers share: the idle sessions, the commits that this node has seen, and why the database can't be used.

use std::{
    sync::{Mutex, MutexGuard, OnceLock, PoisonError},
    time::Duration,
};

use aesp_proto::Backoff;
use aesp_storage::Error;
use tokio::time::{Instant, sleep, timeout};
use tokio_postgres::Row;
use tokio_util::sync::CancellationToken;

use super::{
    batch::Batch,
    failure::{Failure, Loss},
    history::{History, Position},
    metrics::Metrics,
    schema::{self, State},
    session::{Argument, Procedure, Session},
    warnings::Warnings,
};
use crate::{PostgresOptions, connect::Purpose};

const BACKOFF: Backoff = Backoff::new(Duration::from_millis(25), Duration::from_millis(500));
/// A session that is not ready by then is of no use to its callers.
const SETTLE_TIME: Duration = Duration::from_secs(4);
const OPEN_ATTEMPTS: u32 = 3;
const NO_ANSWER: &str =
    "PostgreSQL did not answer in time; check its load, the network to it, and its synchronous standbys";

pub(super) struct Database {
    options: PostgresOptions,
    purpose: Purpose,
    /// As it was at the start.
    state: State,
    /// The last one is used first, so a quiet process needs few.
    idle: Mutex<Vec<Session>>,
    /// That of new sessions. It is locked while one is opened, so a server that comes back is not flooded.
    generation: tokio::sync::Mutex<CancellationToken>,
    /// Why the last statement failed, if it did.
    cause: Mutex<Option<String>>,
    warnings: Mutex<Warnings>,
    loss: OnceLock<Loss>,
    pub(super) history: History,
    pub(super) metrics: Metrics,
}

/// The results of a procedure that has verified the history.
pub(super) struct Answer {
    pub(super) row: Row,
    verified: Vec<Position>,
}

/// A batch that is durable and visible.
pub(super) struct Committed {
    pub(super) version: i64,
    /// The places of the transactions that conflicted.
    pub(super) refused: Vec<i32>,
}

impl Database {
    /// A statement's time limits are short, so a slow disk or standby gets further attempts.
    pub(super) async fn open(options: &PostgresOptions, purpose: Purpose) -> Result<Self, Failure> {
        let mut attempts = 1;
        loop {
            match Box::pin(Self::open_once(options.clone(), purpose)).await {
                Err(failure) if failure.is_timeout() && attempts < OPEN_ATTEMPTS => attempts += 1,
                opened => return opened,
            }
        }
    }

    async fn open_once(options: PostgresOptions, purpose: Purpose) -> Result<Self, Failure> {
        let generation = CancellationToken::new();
        let mut session = Session::open(&options, purpose, generation.clone()).await?;
        let state = schema::read_or_create(&session, &options).await?;
        let database = Self {
            options,
            purpose,
            state,
            idle: Mutex::default(),
            generation: tokio::sync::Mutex::new(generation),
            cause: Mutex::default(),
            warnings: Mutex::default(),
            loss: OnceLock::new(),
            history: History::default(),
            metrics: Metrics::new(),
        };
        if purpose == Purpose::Serve {
            database.probe(&mut session).await?;
        }
        database.settle(&mut session).await?;
        database.release(session);
        Ok(database)
    }

    pub(super) fn store_id(&self) -> i64 {
        self.state.store_id
    }

    /// Takes an idle session, or opens one. Release it after a success, and drop it after a failure.
    pub(super) async fn session(&self) -> Result<Session, Failure> {
        if let Some(loss) = self.loss.get() {
            return Err(Failure::Lost(*loss));
        }
        if let Some(session) = self.take_idle() {
            return Ok(session);
        }
        let mut generation = self.generation.lock().await;
        if let Some(session) = self.take_idle() {
            return Ok(session);
        }
        if generation.is_cancelled() {
            *generation = CancellationToken::new();
        }
        Box::pin(self.connect(generation.clone())).await
    }

    /// Tries to get a session for as long as somebody waits for it, and the database is not refused.
    pub(super) async fn session_while(&self, is_wanted: impl Fn() -> bool) -> Option<Session> {
        let mut backoff = BACKOFF;
        while self.loss.get().is_none() && is_wanted() {
            match self.session().await {
                Ok(session) => return Some(session),
                Err(failure) => self.note(&failure),
            }
            if self.loss.get().is_none() {
                sleep(backoff.step()).await;
            }
        }
        None
    }

    pub(super) fn release(&self, session: Session) {
        lock(&self.idle).push(session);
    }

    fn take_idle(&self) -> Option<Session> {
        let mut idle = lock(&self.idle);
        idle.retain(Session::is_usable);
        idle.pop()
    }

    async fn connect(&self, generation: CancellationToken) -> Result<Session, Failure> {
        let mut session = Session::open(&self.options, self.purpose, generation).await?;
        let state = schema::read(&session).await?;
        if state.is_none_or(|state| state.store_id != self.state.store_id) {
            return Err(Failure::Lost(Loss::OtherStore));
        }
        self.settle(&mut session).await?;
        Ok(session)
    }

    /// Confirms all that is applied, and so makes a new session ready. A crash or a failover may have lost the mark that shows an
    /// acknowledged commit to snapshots.
    async fn settle(&self, session: &mut Session) -> Result<(), Failure> {
        let empty = Batch::default();
        let settled = timeout(SETTLE_TIME, Box::pin(self.commit(session, &empty))).await;
        settled.map_err(|_| Failure::Silent(SETTLE_TIME))??;
        self.metrics.connections_opened.inc();
        session.allow_long_statements().await
    }

    /// Fails if commits would wait for an absent standby. The session must be new: its short time limit ends the wait.
    async fn probe(&self, session: &mut Session) -> Result<(), Failure> {
        self.call(session, Procedure::Probe, &[]).await?;
        session.ensure_replicated()
    }

    pub(super) async fn ensure_commits(&self) -> Result<(), Failure> {
        let mut session = Session::open(&self.options, self.purpose, CancellationToken::new()).await?;
        self.probe(&mut session).await
    }

    /// Calls a procedure.
    pub(super) async fn call(
        &self,
        session: &mut Session,
        procedure: Procedure,
        arguments: &[Argument<'_>],
    ) -> Result<Option<Row>, Failure> {
        let began = Instant::now();
        let row = session.call(procedure, arguments).await?;
        let seconds = began.elapsed().as_secs_f64();
        self.metrics.statement_seconds.with_label_values(&[procedure.name()]).observe(seconds);
        *lock(&self.cause) = None;
        Ok(row)
    }

    /// Calls a procedure whose first three parameters are those of `aesp_verify`; `arguments` follow them.
    pub(super) async fn call_verified(
        &self,
        session: &mut Session,
        procedure: Procedure,
        arguments: &[Argument<'_>],
    ) -> Result<Answer, Failure> {
        let verified = self.history.seen();
        let versions: Vec<i64> = verified.iter().map(|position| position.version).collect();
        let terms: Vec<i64> = verified.iter().map(|position| position.term).collect();
        let is_serving = self.purpose == Purpose::Serve;
        let mut all: Vec<Argument<'_>> = vec![&versions, &terms, &is_serving];
        all.extend_from_slice(arguments);
        let called = self.call(session, procedure, &all).await;
        if let Err(Failure::Lost(Loss::Missed(version))) = called {
            Box::pin(self.record_loss(session, version)).await;
        }
        let row = called?.ok_or_else(|| Failure::Broken("a procedure returned nothing".to_owned()))?;
        Ok(Answer { row, verified })
    }

    /// Repeats a read on other sessions until it succeeds, nobody waits for it, or the database is refused.
    pub(super) async fn read(
        &self,
        procedure: Procedure,
        arguments: &[Argument<'_>],
        is_wanted: impl Fn() -> bool,
    ) -> Option<Answer> {
        let mut backoff = BACKOFF;
        loop {
            let mut session = self.session_while(&is_wanted).await?;
            match self.call_verified(&mut session, procedure, arguments).await {
                Ok(answer) => {
                    self.release(session);
                    return Some(answer);
                }
                Err(failure) => self.note(&failure),
            }
            drop(session);
            sleep(backoff.step()).await;
        }
    }

    /// Remembers the confirmed commit in an answer's first two columns, and returns its version.
    pub(super) fn remember(&self, answer: &Answer) -> Result<i64, Failure> {
        let reached = Position { version: answer.row.try_get(0)?, term: answer.row.try_get(1)? };
        self.history.advance(&answer.verified, reached);
        Ok(reached.version)
    }

    /// Commits a batch. With synchronous standbys it takes a second statement, which any other session can make in its place.
    pub(super) async fn commit(&self, session: &mut Session, batch: &Batch) -> Result<Committed, Failure> {
        let keys = batch.keys();
        let values = batch.values();
        let arguments: [Argument<'_>; 8] = [
            &batch.snapshots,
            &batch.step_kinds,
            &batch.step_places,
            &batch.step_ends,
            &batch.kinds,
            &keys,
            &values,
            &batch.numbers,
        ];
        let answer = self.call_verified(session, Procedure::Commit, &arguments).await?;
        session.ensure_replicated()?;
        let is_confirmed: bool = answer.row.try_get(3)?;
        if !is_confirmed {
            let applied: i64 = answer.row.try_get(0)?;
            self.call(session, Procedure::Confirm, &[&applied]).await?;
        }
        // Only now: a watch starts after the remembered version, and would miss a change that snapshots don't show yet.
        let version = self.remember(&answer)?;
        Ok(Committed { version, refused: answer.row.try_get(2)? })
    }

    /// Stops the other nodes too, and this one after its restart.
    async fn record_loss(&self, session: &mut Session, version: i64) {
        let arguments: [Argument<'_>; 3] = [&self.state.store_id, &self.state.accepted_at, &version];
        if let Err(error) = self.call(session, Procedure::RecordLoss, &arguments).await {
            tracing::error!(%error, "failed to record the lost commits in postgresql; stop the other nodes");
        }
    }

    /// Verifies the history once more after the refusal, which records a loss if the database has one now. Returns true if one was
    /// recorded before, or if the database has been adopted since this node opened it.
    pub(super) async fn verify_refused(&self) -> Result<bool, Failure> {
        let mut session = Session::open(&self.options, self.purpose, CancellationToken::new()).await?;
        let Some(state) = schema::read(&session).await? else { return Ok(false) };
        if state.store_id != self.state.store_id {
            return Ok(false);
        }
        if state.has_loss || state.accepted_at > self.state.accepted_at {
            return Ok(true);
        }
        let keys: Vec<&[u8]> = Vec::new();
        let versions: Vec<i64> = Vec::new();
        let arguments: [Argument<'_>; 2] = [&keys, &versions];
        self.call_verified(&mut session, Procedure::Get, &arguments).await?;
        Ok(false)
    }

    pub(super) async fn accept_history(&self) -> Result<(), Failure> {
        let mut session = self.session().await?;
        self.call(&mut session, Procedure::Accept, &[]).await?;
        session.ensure_replicated()?;
        self.release(session);
        Ok(())
    }

    pub(super) async fn mark_replaced(&self, successor: &str) -> Result<(), Failure> {
        let mut session = self.session().await?;
        self.call(&mut session, Procedure::Replace, &[&successor]).await?;
        self.release(session);
        Ok(())
    }

    /// Counts a failure, and keeps it as the reason for requests that get no answer. A loss is kept for good.
    pub(super) fn note(&self, failure: &Failure) {
        self.metrics.failures.with_label_values(&[failure.reason()]).inc();
        match failure {
            Failure::Retired => {}
            Failure::Lost(loss) => {
                self.metrics.lost_commits.set(1);
                if self.loss.set(*loss).is_ok() {
                    tracing::error!(error = %failure, "postgresql is refused until this node restarts");
                }
            }
            _ => {
                let cause = failure.to_string();
                if lock(&self.warnings).is_due(&cause, Instant::now()) {
                    tracing::warn!(error = cause, "postgresql is unavailable");
                }
                *lock(&self.cause) = Some(cause);
            }
        }
    }

    pub(super) fn refusal(&self) -> Option<Error> {
        self.loss.get().map(|loss| loss.to_error())
    }

    /// Returns why the last statement failed, if it did.
    pub(super) fn cause(&self) -> Option<String> {
        lock(&self.cause).clone()
    }

    /// Returns the error of a request that got no answer and wrote nothing.
    pub(super) fn unanswered(&self) -> Error {
        self.refusal()
            .unwrap_or_else(|| Error::unavailable(lock(&self.cause).as_deref().unwrap_or(NO_ANSWER)))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
