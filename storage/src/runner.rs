use std::{
    marker::PhantomData,
    ops::{ControlFlow, Deref},
    time::Duration,
};

use aesp_proto::Backoff;
use futures::future::BoxFuture;
use tokio::time::{Instant, sleep, timeout_at};

use crate::{Commit, Error, Store, Transaction, request::Request};

/// How long the runner tries before it gives up.
pub(crate) const RUN_TIME: Duration = Duration::from_secs(10);
const BACKOFF: Backoff = Backoff::new(Duration::from_micros(500), Duration::from_millis(100));

/// A [`Transaction`] whose closure may borrow for `'env`; see [`Store::run_borrowing`].
pub struct Borrowing<'env> {
    transaction: Transaction,
    around: PhantomData<&'env ()>,
}

impl Deref for Borrowing<'_> {
    type Target = Transaction;

    fn deref(&self) -> &Transaction {
        &self.transaction
    }
}

type Body<'a, 'env, T> = dyn for<'t> Fn(&'t Borrowing<'env>) -> BoxFuture<'t, T> + Send + Sync + 'a;

/// What the attempts of one transaction share.
struct Attempts {
    request: Request,
    give_up: Instant,
    backoff: Backoff,
}

impl Store {
    /// Runs `body` in a transaction and commits what it wrote, durably. Runs it again after a conflict, so it must be
    /// pure but for the transaction; finds out what became of a commit whose outcome is unknown; gives up after about
    /// 10 seconds. When `body` returns an error, nothing is written.
    ///
    /// A failure of the engine is remembered, whatever `body` makes of it.
    ///
    /// # Errors
    /// That of `body`, or the [`Error`] of the store turned into it: [`Error::Timeout`] if others kept winning,
    /// [`Error::CommitUnknown`] if the outcome could not be found out in time.
    pub async fn run<T, E, F>(&self, body: F) -> Result<T, E>
    where
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<T, E>> + Send + Sync,
        E: From<Error> + Send,
        T: Send,
    {
        self.attempt(&|tx: &Borrowing<'static>| body(tx)).await
    }

    /// As [`run`](Self::run), for a `body` that borrows from around it. (`run` must be ready for a transaction of any
    /// lifetime, also `'static`; here the transaction's type says that it does not outlive `'env`.)
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub async fn run_borrowing<'env, T, E, F>(&self, body: F) -> Result<T, E>
    where
        F: for<'t> Fn(&'t Borrowing<'env>) -> BoxFuture<'t, Result<T, E>> + Send + Sync,
        E: From<Error> + Send,
        T: Send,
    {
        self.attempt(&body).await
    }

    /// Boxed, and not generic over the closure: there are hundreds of them, and this is compiled once for each kind of result.
    fn attempt<'a, T: Send, E: From<Error> + Send>(
        &'a self,
        body: &'a Body<'a, '_, Result<T, E>>,
    ) -> BoxFuture<'a, Result<T, E>> {
        Box::pin(async move {
            let give_up = Instant::now() + RUN_TIME;
            let mut attempts = Attempts { request: self.new_request(), give_up, backoff: BACKOFF };
            loop {
                let tx = Borrowing { transaction: self.begin(), around: PhantomData };
                let ran =
                    timeout_at(tx.deadline().min(give_up), body(&tx)).await.map_err(|_| Error::Timeout)?;
                if self.conclude(tx.transaction, ran.is_ok(), &mut attempts).await?.is_break() {
                    return ran;
                }
            }
        })
    }

    /// Commits an attempt that succeeded. Breaks if what it returned holds; after a conflict it pauses and continues.
    fn conclude<'a>(
        &'a self,
        tx: Transaction,
        succeeded: bool,
        attempts: &'a mut Attempts,
    ) -> BoxFuture<'a, Result<ControlFlow<()>, Error>> {
        Box::pin(async move {
            let concluded = match tx.failure() {
                Some(Error::Conflict) => Err(Error::Conflict),
                _ if !succeeded => Ok(()),
                Some(failure) => Err(failure),
                None => self.commit(tx, &mut attempts.request, attempts.give_up).await,
            };
            match concluded {
                Err(Error::Conflict) if Instant::now() + attempts.backoff.peek() < attempts.give_up => {
                    sleep(self.jittered(attempts.backoff.step())).await;
                    Ok(ControlFlow::Continue(()))
                }
                Err(Error::Conflict) => Err(Error::Timeout),
                concluded => concluded.map(ControlFlow::Break),
            }
        })
    }

    pub(crate) fn new_request(&self) -> Request {
        Request::new(self.shared.clock.now(), &self.shared.entropy)
    }

    pub(crate) async fn commit(
        &self,
        tx: Transaction,
        request: &mut Request,
        give_up: Instant,
    ) -> Result<(), Error> {
        tx.check_time()?;
        let (commit, destroyed, made) = tx.into_commit(request);
        let Some(commit) = commit else { return Ok(()) };
        let committed = self.settle(commit, request, give_up).await;
        for tenant in destroyed {
            // Also when the commit failed: what is dropped from the cache is only read again.
            self.shared.keyring.forget(tenant);
        }
        if committed.is_ok() {
            made.committed();
        }
        committed
    }

    /// Commits, and looks the outcome up if it is unknown. A commit that did not land is a conflict.
    async fn settle(&self, commit: Commit, request: &mut Request, give_up: Instant) -> Result<(), Error> {
        match self.shared.engine.commit(commit).await {
            Err(Error::CommitUnknown) => {}
            other => return other.map(|_| ()),
        }
        Box::pin(self.find_out(request, give_up)).await
    }

    /// Looks up what became of a commit.
    async fn find_out(&self, request: &mut Request, give_up: Instant) -> Result<(), Error> {
        let mut backoff = BACKOFF;
        loop {
            match timeout_at(give_up, self.resolve(request)).await {
                Ok(Ok(true)) => return Ok(()),
                Ok(Ok(false)) => {
                    // The old name is spent: whoever carries it can't commit any more.
                    *request = self.new_request();
                    return Err(Error::Conflict);
                }
                Ok(Err(error)) if Instant::now() + backoff.peek() < give_up => {
                    tracing::debug!(%error, "outcome of a commit is still unknown");
                    sleep(self.jittered(backoff.step())).await;
                }
                Ok(Err(_)) | Err(_) => return Err(Error::CommitUnknown),
            }
        }
    }

    /// Full jitter, so that conflicting transactions spread out.
    fn jittered(&self, pause: Duration) -> Duration {
        let micros = u64::try_from(pause.as_micros()).unwrap_or(u64::MAX);
        Duration::from_micros(self.shared.entropy.below(micros + 1))
    }
}
