//! Keeps results that were forwarded to a peer but not acknowledged. A Runtime redelivers only over a new connection, so while it stays
//! connected, only this node can deliver them to the session's next owner.

use std::sync::Arc;

use aesp_proto::{
    DispatchId, Incarnation,
    v1::{RemoteDispatchPart, remote_dispatch_part::Part},
};
use bytes::Bytes;
use dashmap::DashMap;
use prost::Message as _;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::Instant,
};

use crate::{late, link::Link, shared::Shared};

/// How many bytes may be kept or being settled; further results are with their Runtimes alone.
const ROOM_BYTES: usize = 64 << 20;
/// What the smallest result counts.
const LEAST_BYTES: usize = 8 << 10;

/// The results that wait for an acknowledgement.
pub(super) struct Passed {
    kept: DashMap<DispatchId, Kept>,
    room: Arc<Semaphore>,
}

struct Kept {
    peer: Incarnation,
    since: Instant,
    link: Arc<Link>,
    /// The bytes that the peer is sent, so that keeping them copies nothing.
    part: Bytes,
    place: OwnedSemaphorePermit,
}

impl Default for Passed {
    fn default() -> Self {
        Self { kept: DashMap::new(), room: Arc::new(Semaphore::new(ROOM_BYTES)) }
    }
}

impl Passed {
    /// Keeps the encoded result that the Runtime of `link` gave for `peer`, if there is room.
    pub(super) fn keep(&self, dispatch: DispatchId, peer: Incarnation, link: Arc<Link>, part: Bytes) {
        if let Ok(bytes) = u32::try_from(part.len().max(LEAST_BYTES))
            && let Ok(place) = Arc::clone(&self.room).try_acquire_many_owned(bytes)
        {
            self.kept.insert(dispatch, Kept { peer, since: Instant::now(), link, part, place });
        }
    }

    pub(super) fn acknowledged(&self, dispatch: DispatchId) {
        self.kept.remove(&dispatch);
    }
}

/// Settles as late results those whose peer is gone, or silent about them: it may have lost the session, or its link for a moment.
/// What it did record is no longer open, and is only acknowledged.
pub(super) fn settle_abandoned(shared: &Arc<Shared>) {
    let Some(peers) = shared.cluster.peers() else { return };
    let kept = &shared.cluster.passed.kept;
    let waiting: Vec<_> = kept.iter().map(|one| (*one.key(), one.peer, one.since)).collect();
    for (dispatch, peer, since) in waiting {
        if (since.elapsed() >= shared.wiring.options.acknowledge_timeout || !peers.is_linked(peer))
            && let Some((_, Kept { link, part, place, .. })) = kept.remove(&dispatch)
            && let Ok(Some(Part::Result(result))) = RemoteDispatchPart::decode(part).map(|sent| sent.part)
        {
            shared.background_tasks.spawn(late::settle(Arc::clone(shared), link, dispatch, result, place));
        }
    }
}
