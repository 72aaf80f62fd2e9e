use std::{sync::Arc, time::Duration};

use aesp_supervision::{Jobs, Schedule};
use tokio::{
    sync::{Mutex, mpsc, oneshot},
    time::sleep,
};
use tracing::{error, warn};

use crate::{Error, Event, Recorder};

/// Events that may wait for an unavailable store.
const CAPACITY: usize = 1_024;
const RETRY: Duration = Duration::from_secs(1);

/// Records events in order for code that can't wait for the store, and retries while the store is unavailable. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Outbox(mpsc::Sender<Entry>);

enum Entry {
    Event(Box<Event>),
    /// Answered when everything before it is written.
    Flush(oneshot::Sender<()>),
}

impl Outbox {
    /// Starts the job that writes.
    #[must_use]
    pub fn start(jobs: &Jobs, recorder: Recorder) -> Self {
        let (sender, entries) = mpsc::channel(CAPACITY);
        let drain = Drain { recorder, entries: Arc::new(Mutex::new(entries)) };
        jobs.worker(Schedule::new("audit-outbox", RETRY), drain, write);
        Self(sender)
    }

    /// Queues an event. If the queue is full, the event is lost and an error is logged.
    pub fn push(&self, event: Event) {
        let action = event.action.clone();
        if self.0.try_send(Entry::Event(event.into())).is_err() {
            error!(%action, "dropped an audit event: too many are waiting for the store");
        }
    }

    /// Returns when everything that was queued so far is in the log, or nothing can be written any more.
    pub async fn flush(&self) {
        let (flushed, done) = oneshot::channel();
        if self.0.send(Entry::Flush(flushed)).await.is_ok() {
            done.await.ok();
        }
    }
}

/// What the writing job keeps across restarts.
#[derive(Clone)]
struct Drain {
    recorder: Recorder,
    entries: Arc<Mutex<mpsc::Receiver<Entry>>>,
}

async fn write(Drain { recorder, entries }: Drain) {
    let mut entries = entries.lock().await;
    while let Some(entry) = entries.recv().await {
        match entry {
            Entry::Event(event) => append(&recorder, &event).await,
            // The caller may have stopped waiting.
            Entry::Flush(flushed) => flushed.send(()).unwrap_or_default(),
        }
    }
    std::future::pending().await
}

async fn append(recorder: &Recorder, event: &Event) {
    loop {
        match recorder.append(vec![event.clone()]).await {
            Ok(()) | Err(Error::Stopped) => return,
            Err(error) => warn!(%error, action = %event.action, "failed to record an event; will retry"),
        }
        sleep(RETRY).await;
    }
}
