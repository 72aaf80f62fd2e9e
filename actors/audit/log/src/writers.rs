use std::{sync::Arc, time::Duration};

use aesp_supervision::{Jobs, Schedule};
use tokio::sync::Mutex;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::{Error, Options, flush::Flusher, writer::Writer};

const WRITER: Schedule = Schedule::new("audit-writer", Duration::from_secs(1)).optional();

/// The jobs that write the log. They outlive a node's other actors, whose last events they write.
pub struct Writers {
    flusher: Arc<Flusher>,
    /// Cancelled when the last writer has drained its closed queue.
    stop: CancellationToken,
}

/// A writer that hasn't drained its queue yet.
type Slot = Arc<Mutex<Option<(Writer, Arc<DropGuard>)>>>;

impl Writers {
    pub(crate) async fn start(
        writers: Vec<Writer>,
        flusher: Flusher,
        options: &Options,
    ) -> Result<Self, Error> {
        let stop = CancellationToken::new();
        let jobs = match &options.jobs {
            Some(jobs) => jobs.outliving(stop.clone()).await,
            None => Jobs::standalone(stop.clone()).await,
        };
        let jobs = jobs.map_err(|_| Error::Stopped)?;
        let running = Arc::new(stop.clone().drop_guard());
        for writer in writers {
            jobs.worker(WRITER, Arc::new(Mutex::new(Some((writer, Arc::clone(&running))))), write);
        }
        let flusher = Arc::new(flusher);
        let schedule = Schedule::new("audit-refusals", options.flush_every).optional();
        jobs.every(schedule, Arc::clone(&flusher), |flusher| async move {
            flusher.flush().await;
            Ok::<_, !>(())
        });
        Ok(Self { flusher, stop })
    }

    /// Writes what is counted and what waits, then ends. Later records are refused with [`Error::Stopped`].
    pub async fn stop(self) {
        self.flusher.close().await;
        self.stop.cancelled().await;
    }

    /// Ends at once, as a crash would: what was not committed is lost. For tests.
    pub fn kill(self) {
        self.stop.cancel();
    }
}

async fn write(slot: Slot) {
    let mut slot = slot.lock().await;
    if let Some((writer, _)) = &mut *slot {
        writer.resume().await;
    }
    *slot = None;
    std::future::pending().await
}

impl std::fmt::Debug for Writers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Writers")
    }
}
