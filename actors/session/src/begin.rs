use std::{fmt, sync::Arc};

use aesp_cluster::Fence;
use aesp_proto::{PrincipalId, SessionId};
use futures::future::BoxFuture;
use ractor::ActorRef;
use tokio_util::sync::CancellationToken;

use crate::{Memory, Past, actor::Message, state::Ticket};

/// A call that somebody wants to run.
#[derive(Debug)]
pub struct NewCall<'a> {
    /// Of the session.
    pub principal: PrincipalId,
    /// The client's name of it.
    pub invocation: &'a str,
    /// Of the tool and its arguments.
    pub digest: [u8; 32],
    /// What it saw of the session's past, if a policy looks at that.
    pub past: Option<Past>,
}

/// What came of beginning a call.
#[derive(Debug)]
pub enum Begin {
    /// Nobody else runs it; the caller does now.
    New(Running),
    /// The same call runs already.
    Join(Joined),
}

/// The right to run a call under its invocation id. The id is free again when this is dropped.
#[derive(Debug)]
#[must_use = "the call is over when this is dropped"]
pub struct Running {
    pub(crate) session: SessionId,
    pub(crate) fence: Fence,
    pub(crate) started: Started,
    pub(crate) memory: Option<Memory>,
}

impl Running {
    /// Returns the session.
    #[must_use]
    pub fn session(&self) -> SessionId {
        self.session
    }

    /// Returns what every write of this call must be fenced by, with [`check_call_fence`](crate::check_call_fence).
    #[must_use]
    pub fn fence(&self) -> Fence {
        self.fence
    }

    /// Returns whether the session knows that its invocation id was never used, so that it has no outcome.
    #[must_use]
    pub fn is_new(&self) -> bool {
        self.started.is_new
    }

    /// Returns what its commits [`remember`](crate::remember), if a policy looks at the session's past.
    #[must_use]
    pub fn memory(&self) -> Option<Memory> {
        self.memory.clone()
    }

    /// Takes the call out of the session's past: it never ran, or it is a repeat.
    pub async fn never_ran(&self) {
        if let Some(memory) = &self.memory {
            Box::pin(memory.take_back()).await;
        }
    }

    /// Returns the signal that nobody wants the call any more: it was cancelled, its session ended, or the session's actor
    /// crashed.
    #[must_use]
    pub fn cancellation(&self) -> CancellationToken {
        self.started.cancelled.clone()
    }

    /// Ends the call; those who joined it look at its recorded outcome now.
    pub fn finish(self) {}
}

/// What the session's actor gives to who begins a call. Its end frees the id wherever that is: a caller who disconnected before
/// the answer reached it would otherwise keep the id for ever.
#[derive(Debug)]
pub(crate) struct Started {
    pub(crate) actor: ActorRef<Message>,
    pub(crate) invocation: Arc<str>,
    pub(crate) ticket: Ticket,
    pub(crate) cancelled: CancellationToken,
    pub(crate) is_new: bool,
}

impl Drop for Started {
    fn drop(&mut self) {
        let was_cancelled = self.cancelled.is_cancelled();
        let message =
            Message::Finish { invocation: self.invocation.clone(), ticket: self.ticket, was_cancelled };
        // An actor that is gone has forgotten the call already.
        let _ = self.actor.send_message(message);
    }
}

/// A call that somebody else runs.
pub struct Joined(pub(crate) BoxFuture<'static, ()>);

impl Joined {
    /// Waits until the call is over. Its outcome, if it left one, is recorded then; otherwise begin again.
    pub async fn ended(self) {
        self.0.await;
    }
}

impl fmt::Debug for Joined {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Joined")
    }
}
