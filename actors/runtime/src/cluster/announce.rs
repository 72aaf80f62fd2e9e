use std::{
    sync::{Arc, MutexGuard, PoisonError, Weak},
    time::Duration,
};

use aesp_proto::{
    ConnectionId, DispatchId, Incarnation,
    v1::{
        DispatchAck, FulfilmentResync, FulfilmentVersion, RuntimeConnected, RuntimesTell, runtimes_tell::Tell,
    },
};
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;
use bytes::Bytes;
use prost::Message as _;
use tokio::{
    sync::Notify,
    time::{Instant, sleep},
};
use tracing::{debug, warn};

use super::{Cluster, Joined, encode, fulfilment::Announced, newest, passed};
use crate::{
    Peers,
    cancellations::CALLER_GONE,
    instances,
    shared::Shared,
    table::{Loads, load_of},
};

/// Changes of who fulfils what wait so long for others.
const GATHER: Duration = Duration::from_millis(5);
/// How often the load is looked at.
const TICK: Duration = Duration::from_millis(200);
/// After so many quiet ticks the version is announced, for whoever missed the last change.
const QUIET_TICKS: u32 = 5;

/// Makes the node one of several.
pub(crate) fn join(shared: &Arc<Shared>, own: Incarnation, peers: Arc<dyn Peers>, jobs: &Jobs) {
    if shared.cluster.joined.set(Joined { own, peers }).is_err() {
        warn!("a node joins its cluster once");
        return;
    }
    let changed = Arc::clone(&shared.cluster.changed);
    let shared = Arc::downgrade(shared);
    let make = move || Announcer { shared: shared.clone(), changed: Arc::clone(&changed), quiet: 0 };
    jobs.start(Schedule::new("runtime-announcements", TICK), make);
}

/// Sends changes of the fulfilment table to peers, and settles the results that they abandoned.
struct Announcer {
    shared: Weak<Shared>,
    changed: Arc<Notify>,
    /// Runs in a row that sent nothing.
    quiet: u32,
}

#[async_trait]
impl Job for Announcer {
    async fn run(&mut self) -> Result<(), JobError> {
        let Some(shared) = self.shared.upgrade() else { return Ok(()) };
        passed::settle_abandoned(&shared);
        self.quiet = if shared.cluster.flush(&shared) { 0 } else { self.quiet + 1 };
        if self.quiet >= QUIET_TICKS {
            self.quiet = 0;
            shared.cluster.announce_version();
        }
        Ok(())
    }

    async fn woken(&mut self) {
        self.changed.notified().await;
        sleep(GATHER).await;
    }
}

/// Follows a peer, and sends it this node's table and connections.
pub(crate) fn peer_up(shared: &Arc<Shared>, peer: Incarnation) {
    let cluster = &shared.cluster;
    cluster.elsewhere.up(peer);
    instances::send_placements(shared, peer);
    // Whatever has changed goes to everybody else first, so that all know the same version.
    cluster.flush(shared);
    cluster.send_table(peer);
    for connected in newest::serving(shared) {
        cluster.send(peer, Tell::Connected(connected));
    }
}

/// Handles a peer's message.
pub(crate) fn receive(shared: &Arc<Shared>, from: Incarnation, payload: Bytes) {
    let Ok(RuntimesTell { tell: Some(message) }) = RuntimesTell::decode(payload) else {
        return debug!(peer = %from, "received an unknown announcement from a peer");
    };
    let cluster = &shared.cluster;
    match message {
        Tell::Resync(_) => cluster.send_table(from),
        Tell::Connected(connected) => newest::elsewhere(shared, from, &connected),
        Tell::Ack(ack) => acknowledged(shared, &ack),
        Tell::Placements(placements) => instances::placed(shared, from, placements),
        Tell::InstanceEnded(placement) => instances::ended(shared, placement),
        table => {
            if cluster.elsewhere.receive(from, table, Instant::now()) {
                shared.wiring.metrics.resyncs.inc();
                cluster.send(from, Tell::Resync(FulfilmentResync {}));
            }
            cluster.count(shared);
        }
    }
}

fn acknowledged(shared: &Shared, ack: &DispatchAck) {
    let Ok(dispatch) = DispatchId::from_slice(&ack.dispatch_id) else { return };
    // Without a connection it is a cancellation: see `Shared::cancel_anywhere`.
    if ack.connection_id.is_empty() {
        shared.cancellations.cancel(dispatch, CALLER_GONE);
    } else if let Ok(connection) = ConnectionId::from_slice(&ack.connection_id) {
        shared.cluster.passed.acknowledged(dispatch);
        shared.acknowledge_at(connection, &ack.identity, dispatch);
    }
}

impl Cluster {
    /// Has peers hear soon of what this node's Runtimes fulfil now.
    pub(crate) fn touched(&self) {
        self.changed.notify_one();
    }

    /// Has peers hear of a connection, after what it offers.
    pub(super) fn connected(&self, connected: RuntimeConnected) {
        if self.joined.get().is_some() {
            self.connected.lock().unwrap_or_else(PoisonError::into_inner).push(connected);
            self.changed.notify_one();
        }
    }

    /// Announces to every peer what has changed; returns whether anything had.
    pub(crate) fn flush(&self, shared: &Shared) -> bool {
        let connected = std::mem::take(&mut *self.connected.lock().unwrap_or_else(PoisonError::into_inner));
        let Some(peers) = self.peers() else { return false };
        if self.elsewhere.is_empty() {
            return false;
        }
        let mut announced = self.announced();
        let changed = shared.table.take_changed();
        let loads: Loads = shared.links.iter().map(|link| (link.id, load_of(&link))).collect();
        // While the connections' loads are the same, so are the rows of all offers that did not change.
        let few = changed
            .filter(|offers| announced.loads.as_ref() == Some(&loads) && announced.has_room(offers.len()));
        let (changes, left_out) = if let Some(offers) = few {
            let rows = offers.iter().map(|offer| (offer.clone(), shared.table.row(offer, &loads)));
            (announced.advance_some(rows.collect()), false)
        } else {
            let (rows, left_out) = shared.table.rows(&loads);
            (announced.advance(rows), left_out)
        };
        announced.loads = (!left_out).then_some(loads);
        let has_news = !changes.is_empty() || !connected.is_empty();
        for change in changes {
            peers.notify_all(encode(Tell::Change(change)));
        }
        drop(announced);
        for connected in connected {
            peers.notify_all(encode(Tell::Connected(connected)));
        }
        if left_out && has_news {
            warn!("this node's runtimes fulfil more contracts than it can announce");
        }
        has_news
    }

    fn announce_version(&self) {
        if let Some(peers) = self.peers() {
            let version = self.announced().version();
            peers.notify_all(encode(Tell::Version(FulfilmentVersion { version })));
        }
    }

    /// Sends one peer the whole table.
    fn send_table(&self, peer: Incarnation) {
        let announced = self.announced();
        for part in announced.table() {
            self.send(peer, Tell::Table(part));
        }
    }

    fn announced(&self) -> MutexGuard<'_, Announced> {
        self.announced.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn count(&self, shared: &Shared) {
        let rows = i64::try_from(self.elsewhere.rows()).unwrap_or(i64::MAX);
        shared.wiring.metrics.peer_contracts.set(rows);
    }
}
