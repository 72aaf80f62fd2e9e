//! Requests on their way to workers. A worker takes all that wait, so the busier the engine, the more share one statement.

use std::{sync::Arc, time::Duration};

use tokio::{
    sync::{Mutex, mpsc, oneshot},
    time::timeout,
};

/// How long a read waits. It is less than a transaction's time, so the transaction fails with the cause.
pub(super) const READ_TIME: Duration = Duration::from_secs(4);
/// Further callers wait for room.
const CAPACITY: usize = 16_384;

/// The callers' end.
pub(super) struct Queue<T>(mpsc::Sender<T>);

/// The workers' end.
pub(super) struct Inbox<T>(Mutex<mpsc::Receiver<T>>);

pub(super) fn queue<T>() -> (Queue<T>, Arc<Inbox<T>>) {
    let (sender, receiver) = mpsc::channel(CAPACITY);
    (Queue(sender), Arc::new(Inbox(Mutex::new(receiver))))
}

impl<T> Queue<T> {
    /// Sends a request, and returns its answer unless that is late or a worker drops the request.
    pub(super) async fn ask<A>(
        &self,
        request: T,
        answer: oneshot::Receiver<A>,
        limit: Duration,
    ) -> Option<A> {
        let asking = async {
            self.0.send(request).await.ok()?;
            answer.await.ok()
        };
        timeout(limit, asking).await.ok().flatten()
    }
}

impl<T> Inbox<T> {
    /// Waits for requests, and returns up to `limit`; none when the engine is gone.
    pub(super) async fn take(&self, limit: usize) -> Option<Vec<T>> {
        let mut requests = Vec::new();
        let count = self.0.lock().await.recv_many(&mut requests, limit).await;
        (count > 0).then_some(requests)
    }
}
