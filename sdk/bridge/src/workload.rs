use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio_util::task::{TaskTracker, task_tracker::TaskTrackerToken};

/// The calls that a server works on, which may be why it is silent. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Workload(Arc<Mutex<Calls>>);

#[derive(Default)]
struct Calls {
    new: TaskTracker,
    /// Those that somebody has begun to wait for.
    earlier: Vec<TaskTracker>,
}

impl Workload {
    /// Counts a call for as long as the token is kept.
    pub(crate) fn begin(&self) -> TaskTrackerToken {
        self.calls().new.token()
    }

    /// Waits for the calls that run now, each of which has a deadline. Later ones don't count: a server that hangs always has some.
    pub(crate) async fn done(&self) {
        let running = {
            let mut calls = self.calls();
            let new = std::mem::take(&mut calls.new);
            new.close();
            calls.earlier.push(new);
            calls.earlier.retain(|some| !some.is_empty());
            calls.earlier.clone()
        };
        for some in running {
            some.wait().await;
        }
    }

    fn calls(&self) -> MutexGuard<'_, Calls> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
