//! The engine's tasks. One that panics is reported and started again: without it, requests would only time out.

use std::{panic::AssertUnwindSafe, time::Duration};

use futures::FutureExt;
use prometheus::IntCounterVec;
use tokio::{task::JoinSet, time::sleep};

const RESTART_AFTER: Duration = Duration::from_millis(200);

/// Dropping it ends the workers, and with them the connections.
pub(super) struct Workers {
    tasks: JoinSet<()>,
    failures: IntCounterVec,
}

impl Workers {
    /// `failures` counts the panics.
    pub(super) fn new(failures: IntCounterVec) -> Self {
        Self { tasks: JoinSet::new(), failures }
    }

    /// Runs `work` until it returns. The requests that it holds when it panics are dropped, which fails them.
    pub(super) fn start<F>(&mut self, worker: &'static str, work: impl Fn() -> F + Send + 'static)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let failures = self.failures.clone();
        self.tasks.spawn(async move {
            loop {
                let working = Box::pin(work());
                if AssertUnwindSafe(working).catch_unwind().await.is_ok() {
                    return;
                }
                failures.with_label_values(&["panic"]).inc();
                tracing::error!(worker, "a worker of the postgresql engine panicked; restarting it");
                sleep(RESTART_AFTER).await;
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::sync::oneshot;

    use super::{
        super::{
            metrics::Metrics,
            queue::{Inbox, READ_TIME, queue},
        },
        *,
    };

    struct Request {
        is_fatal: bool,
        reply: oneshot::Sender<()>,
    }

    async fn serve(inbox: Arc<Inbox<Request>>) {
        while let Some(requests) = inbox.take(1).await {
            for request in requests {
                assert!(!request.is_fatal);
                request.reply.send(()).unwrap();
            }
        }
    }

    #[tokio::test]
    async fn a_worker_that_panics_is_counted_and_serves_again() {
        let failures = Metrics::new().failures;
        let mut workers = Workers::new(failures.clone());
        let (requests, inbox) = queue::<Request>();
        workers.start("test", move || serve(Arc::clone(&inbox)));
        for is_fatal in [true, false] {
            let (reply, answer) = oneshot::channel();
            let answered = requests.ask(Request { is_fatal, reply }, answer, READ_TIME).await;
            assert_eq!(answered.is_none(), is_fatal);
        }
        assert_eq!(failures.with_label_values(&["panic"]).get(), 1);
    }
}
