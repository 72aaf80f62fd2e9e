use std::sync::Arc;

use aesp_proto::DispatchId;
use tokio::sync::oneshot;

use crate::{
    Dispatch, Lost, LostReason, Update,
    actor::{Message, Untouched},
    cancellations::{CALLER_GONE, Cancellation},
    chunks::{self, ChunkReceiver, ChunkSender},
    cluster::RemoteCall,
    link::Link,
    shared::{Progress, Shared},
};

/// Where the actor puts what happens to a dispatch.
pub(crate) struct Reply {
    pub(crate) end: oneshot::Sender<Update>,
    pub(crate) chunks: Option<ChunkSender>,
}

/// One dispatched call. Dropping it before its end asks the Runtime to stop.
pub struct Attempt {
    id: DispatchId,
    shared: Arc<Shared>,
    /// Nothing once it was stopped.
    at: Option<At>,
    ended: bool,
}

/// Who has the call.
enum At {
    Here(Given),
    Elsewhere(Box<RemoteCall>),
    /// A Runtime whose connection has ended.
    Disconnected(oneshot::Receiver<Update>),
}

/// A call at a connection of this node.
struct Given {
    link: Arc<Link>,
    end: oneshot::Receiver<Update>,
    chunks: Option<ChunkReceiver>,
}

impl Shared {
    /// Gives a call to a connection of this node.
    pub(crate) fn give(self: &Arc<Self>, dispatch: Dispatch, link: Arc<Link>) -> Attempt {
        let (end, ends) = oneshot::channel();
        let (sender, chunks) = if dispatch.streaming {
            let (sender, chunks) = chunks::channel();
            (Some(sender), Some(chunks))
        } else {
            (None, None)
        };
        self.hold(&dispatch, &link);
        link.load.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        let id = dispatch.id;
        let reply = Reply { end, chunks: sender };
        // A connection that has just ended notifies the attempt, because the message is dropped.
        link.notify(Message::Dispatch(Box::new(dispatch), Untouched::new(reply)));
        let at = Some(At::Here(Given { link, end: ends, chunks }));
        Attempt { id, shared: Arc::clone(self), at, ended: false }
    }
}

impl Given {
    async fn next(&mut self) -> Step {
        if let Some(chunks) = &mut self.chunks {
            match chunks.next().await {
                Some(chunk) => return Step::Part(Update::Chunk(chunk)),
                None => self.chunks = None,
            }
        }
        end_of(&mut self.end).await
    }
}

async fn end_of(end: &mut oneshot::Receiver<Update>) -> Step {
    // A connection that vanished with its actor says nothing: the call may have been sent.
    let vanished = Lost { sent: true, reason: LostReason::Disconnected, retry_after: None };
    Step::End(end.await.unwrap_or(Update::Lost(vanished)))
}

/// What an attempt yields, and whether more comes.
enum Step {
    Part(Update),
    End(Update),
}

impl Attempt {
    /// Waits for a call that another node has run.
    pub(crate) fn elsewhere(id: DispatchId, shared: Arc<Shared>, call: RemoteCall) -> Self {
        Self { id, shared, at: Some(At::Elsewhere(Box::new(call))), ended: false }
    }

    /// Returns the dispatch id.
    #[must_use]
    pub fn id(&self) -> DispatchId {
        self.id
    }

    /// Waits for what comes next; `None` after the end. Nothing is lost when the future is dropped.
    pub async fn next(&mut self) -> Option<Update> {
        if self.ended {
            return None;
        }
        let step = match self.at.as_mut()? {
            At::Here(given) => given.next().await,
            At::Elsewhere(call) => match call.next(&self.shared).await {
                Update::Chunk(chunk) if !chunk.is_final => Step::Part(Update::Chunk(chunk)),
                end => Step::End(end),
            },
            At::Disconnected(end) => end_of(end).await,
        };
        Some(match step {
            Step::Part(update) => update,
            Step::End(update) => {
                self.ended = true;
                self.shared.set_progress(self.id, Progress::Ended);
                update
            }
        })
    }

    /// Goes on waiting after the connection was lost: [`Attempt::next`] then returns what the Runtime delivers when it has reconnected, to
    /// this node or, for a call with an intent, to any. Returns false if nobody knows which Runtime has the call.
    pub fn await_redelivery(&mut self) -> bool {
        let Some(identity) = self.shared.holder(self.id).and_then(|holder| holder.identity()) else {
            return false;
        };
        let end = self.shared.redeliveries.expect(self.id, identity);
        self.at = Some(At::Disconnected(end));
        self.ended = false;
        self.shared.set_progress(self.id, Progress::Running);
        true
    }

    /// Notifies the Runtime that the outcome is durable, so that it need not be delivered again.
    pub fn acknowledge(self) {
        match &self.at {
            Some(At::Here(given)) if self.ended => self.shared.acknowledge(&given.link, self.id),
            Some(At::Elsewhere(call)) if self.ended => call.acknowledge(&self.shared, self.id),
            // What was delivered again is acknowledged as a late result is.
            _ => {}
        }
    }

    /// Ends the attempt; a Runtime that is connected here hears the reason.
    pub fn cancel(mut self, reason: &str) {
        self.stop(reason);
    }

    /// Returns the connection of this node that has the call.
    pub(crate) fn link(&self) -> Option<Arc<Link>> {
        let Some(At::Here(given)) = &self.at else { return None };
        Some(Arc::clone(&given.link))
    }

    /// Stops listening, and returns the end if it has come and was not read. A result that comes from now on is a late one.
    pub(crate) fn unread(&mut self) -> Option<Update> {
        let Some(At::Here(given)) = &mut self.at else { return None };
        given.end.close();
        given.end.try_recv().ok()
    }

    /// Lets the Runtime go on though nobody here waits any more. What it answers is settled as a late result.
    pub(crate) fn leave(mut self) {
        if !self.ended
            && let Some(link) = self.link()
        {
            self.shared.cancellations.running(&link, &[self.id]);
        }
        self.ended = true;
    }

    fn stop(&mut self, reason: &str) {
        if self.ended {
            return;
        }
        self.ended = true;
        let unread = self.unread();
        match self.at.take() {
            Some(At::Here(given)) => {
                if let Some(end) = unread {
                    given.link.notify(Message::Unread(self.id, Box::new(end)));
                }
                given.link.notify(Message::Cancel(Cancellation::new(&self.shared, self.id, reason)));
            }
            Some(At::Elsewhere(call)) => {
                // Its node sees that the answer is wanted no more, and cancels, unless it has just lost the Runtime.
                drop(call);
                self.shared.cancel_anywhere(self.id, reason);
            }
            Some(At::Disconnected(_)) => {
                self.shared.redeliveries.forget(self.id);
                self.shared.cancel_anywhere(self.id, reason);
            }
            None => {}
        }
    }
}

impl Drop for Attempt {
    fn drop(&mut self) {
        self.stop(CALLER_GONE);
        self.shared.forget(self.id);
    }
}

impl std::fmt::Debug for Attempt {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Attempt").field("id", &self.id).field("ended", &self.ended).finish_non_exhaustive()
    }
}
