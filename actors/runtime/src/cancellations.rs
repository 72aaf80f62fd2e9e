//! Cancels dispatches whose connection has ended.
//!
//! A Runtime's tools run on without its connection, and it may come back to any node, before or after the cancellation. So every node
//! remembers both: what was cancelled, and what the Runtimes here report as running.

use std::{
    collections::{HashMap, HashSet, VecDeque},
    sync::{Arc, Mutex, MutexGuard, PoisonError, atomic::Ordering},
};

use aesp_proto::{
    ConnectionId, DispatchId,
    v1::{DispatchAck, runtimes_tell::Tell},
};

use crate::{link::Link, shared::Shared, terms::MAX_CREDITS};

/// How many cancellations are remembered. The oldest are forgotten, and their tools run until their deadline.
const REMEMBERED: usize = 65_536;
/// How many unattended dispatches of one connection are remembered.
const MAX_UNATTENDED: usize = 4 * MAX_CREDITS as usize;
/// What a Runtime hears if nobody gave a reason. Reasons don't travel between nodes.
pub(crate) const CALLER_GONE: &str = "the caller has gone";

#[derive(Default)]
pub(crate) struct Cancellations(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    reasons: HashMap<DispatchId, String>,
    order: VecDeque<DispatchId>,
    unattended: HashMap<ConnectionId, Unattended>,
}

/// What a Runtime works on although no attempt waits at its connection.
struct Unattended {
    link: Arc<Link>,
    dispatches: HashSet<DispatchId>,
}

impl Cancellations {
    /// Stops a dispatch at the Runtime here that runs it, now or when one reports it.
    pub(crate) fn cancel(&self, dispatch: DispatchId, reason: &str) {
        let mut inner = self.lock();
        if inner.reasons.contains_key(&dispatch) {
            return;
        }
        for unattended in inner.unattended.values_mut() {
            if unattended.dispatches.remove(&dispatch) {
                unattended.link.cancel(dispatch, reason);
            }
        }
        inner.reasons.insert(dispatch, reason.to_owned());
        inner.order.push_back(dispatch);
        if inner.order.len() > REMEMBERED
            && let Some(oldest) = inner.order.pop_front()
        {
            inner.reasons.remove(&oldest);
        }
    }

    /// Notes that the Runtime of `link` works on these dispatches, and stops those that are cancelled.
    pub(crate) fn running(&self, link: &Arc<Link>, dispatches: &[DispatchId]) {
        let mut inner = self.lock();
        // Under the lock, so that nothing is added after `departed`.
        if link.closed.load(Ordering::Acquire) {
            return;
        }
        for dispatch in dispatches {
            if let Some(reason) = inner.reasons.get(dispatch) {
                link.cancel(*dispatch, reason);
                continue;
            }
            let empty = || Unattended { link: Arc::clone(link), dispatches: HashSet::new() };
            let unattended = inner.unattended.entry(link.id).or_insert_with(empty);
            if unattended.dispatches.len() < MAX_UNATTENDED {
                unattended.dispatches.insert(*dispatch);
            }
        }
    }

    pub(crate) fn answered(&self, connection: ConnectionId, dispatch: DispatchId) {
        if let Some(unattended) = self.lock().unattended.get_mut(&connection) {
            unattended.dispatches.remove(&dispatch);
        }
    }

    pub(crate) fn departed(&self, connection: ConnectionId) {
        self.lock().unattended.remove(&connection);
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Shared {
    /// Stops a dispatch at whichever node its Runtime is connected to, or connects to next.
    pub(crate) fn cancel_anywhere(&self, dispatch: DispatchId, reason: &str) {
        self.cancellations.cancel(dispatch, reason);
        // An acknowledgement without a connection says that nobody wants the dispatch. Earlier releases ignore it.
        let unwanted = DispatchAck { dispatch_id: dispatch.as_bytes().to_vec(), ..DispatchAck::default() };
        self.cluster.send_all(Tell::Ack(unwanted));
    }
}

/// A cancellation on its way to a connection's actor. If that has ended, it goes wherever the Runtime comes back.
pub(crate) struct Cancellation {
    /// None once the actor has it.
    shared: Option<Arc<Shared>>,
    dispatch: DispatchId,
    reason: String,
}

impl Cancellation {
    pub(crate) fn new(shared: &Arc<Shared>, dispatch: DispatchId, reason: &str) -> Self {
        Self { shared: Some(Arc::clone(shared)), dispatch, reason: reason.to_owned() }
    }

    /// Returns the dispatch and the reason to the actor.
    pub(crate) fn take(mut self) -> (DispatchId, String) {
        self.shared = None;
        (self.dispatch, std::mem::take(&mut self.reason))
    }
}

impl Drop for Cancellation {
    fn drop(&mut self) {
        if let Some(shared) = &self.shared {
            shared.cancel_anywhere(self.dispatch, &self.reason);
        }
    }
}
