#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{
    future::poll_fn,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, Mutex},
    task::{Poll, Waker},
};

use aesp_cluster::Spawn;
use futures::future::BoxFuture;
use tokio::sync::mpsc;

use super::machines::Machines;

/// What tasks of simulated processes have panicked with: a runtime would only keep it to itself.
pub(super) type Panics = Arc<Mutex<Vec<String>>>;

/// A simulated process: its tasks can be stopped in the middle, go on later, or be killed.
#[derive(Clone)]
pub(super) struct Gate {
    state: Arc<Mutex<State>>,
    tasks: mpsc::UnboundedSender<BoxFuture<'static, ()>>,
    panics: Panics,
}

#[derive(Default)]
struct State {
    frozen: bool,
    killed: bool,
    wakers: Vec<Waker>,
}

impl Gate {
    /// Boots the machine of this name with a process that has no task yet.
    pub(super) fn boot(machines: &Machines, name: &str, panics: &Panics) -> Self {
        let (tasks, mut spawned) = mpsc::unbounded_channel();
        let program = async move {
            while let Some(task) = spawned.recv().await {
                tokio::spawn(task);
            }
        };
        machines.boot(name, Box::pin(program));
        Self { state: Arc::default(), tasks, panics: Arc::clone(panics) }
    }

    /// Runs a task on the process's machine, whoever asks.
    pub(super) fn spawn(&self, mut task: BoxFuture<'static, ()>) {
        let gate = self.clone();
        let gated = poll_fn(move |context| {
            {
                let mut state = gate.state.lock().unwrap();
                if state.frozen || state.killed {
                    state.wakers.push(context.waker().clone());
                    return Poll::Pending;
                }
            }
            catch_unwind(AssertUnwindSafe(|| task.as_mut().poll(context))).unwrap_or_else(|panic| {
                let text = panic.downcast_ref::<String>().cloned();
                let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
                gate.panics.lock().unwrap().push(text.unwrap_or_default());
                Poll::Ready(())
            })
        });
        // A machine that has crashed runs nothing.
        self.tasks.send(Box::pin(gated)).ok();
    }

    pub(super) fn spawner(&self) -> Spawn {
        let gate = self.clone();
        Arc::new(move |task| gate.spawn(task))
    }

    pub(super) fn freeze(&self) {
        self.state.lock().unwrap().frozen = true;
    }

    pub(super) fn thaw(&self) {
        let mut state = self.state.lock().unwrap();
        state.frozen = false;
        state.wakers.drain(..).for_each(Waker::wake);
    }

    /// Lets nothing of it run between now and the crash of its machine.
    pub(super) fn kill(&self) {
        self.state.lock().unwrap().killed = true;
    }
}
