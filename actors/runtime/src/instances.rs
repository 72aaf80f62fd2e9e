//! Dispatches calls that have an instance key, and shares with the peers where the keys are placed.

use std::sync::Arc;

use aesp_proto::{
    Incarnation, TenantId,
    v1::{EndInstance, InstancePlacement, InstancePlacements, host_frame::Frame, runtimes_tell::Tell},
};
use tokio::time::Instant;

use crate::{
    Attempt, Dispatch, Error, cluster,
    handle::RECONNECT,
    link::Link,
    placements::{Choice, Claim, Placement, Process, Request},
    shared::Shared,
    table::Route,
};

/// The most placements in one message to a peer.
const PLACEMENTS_PER_MESSAGE: usize = 2_048;

/// Gives a call to the process that holds its instance.
///
/// INVARIANT: a key never goes to a Runtime or through a node that would ignore it, because those announce no process.
pub(crate) fn dispatch(shared: &Arc<Shared>, dispatch: Dispatch, key: &Arc<str>) -> Result<Attempt, Error> {
    let candidates = candidates(shared, &dispatch)?;
    let request = Request { key, tool: &dispatch.name, candidates: &candidates };
    let claim = Claim { tenant: dispatch.tenant, server: &dispatch.enclosed.server, key };
    shared.placements().adopt(&claim, Instant::now());
    let choice = shared.placements().choose(&request, Instant::now(), shared.wiring.clock.now());
    let process = match choice {
        Choice::Known(process) => process,
        Choice::Announce(placement) => {
            shared.cluster.send_all(message(vec![placement.to_wire(key)]));
            placement.process
        }
        Choice::Wait => return Err(Error::Reconnecting),
    };
    let options = &shared.wiring.options;
    match shared.table.route_to(process, &dispatch, options.queue_calls) {
        Route::To(link) => Ok(shared.give(dispatch, link)),
        Route::Full => {
            Err(Error::Overloaded { name: dispatch.name.to_string(), retry_after: options.retry_after })
        }
        Route::Nowhere => cluster::dispatch_to(shared, &dispatch, process).ok_or(Error::Reconnecting),
    }
}

/// Returns the processes at all nodes that fulfil the contract and keep instances; at least one.
fn candidates(shared: &Shared, dispatch: &Dispatch) -> Result<Vec<Process>, Error> {
    let here = shared.table.fitting(dispatch);
    let elsewhere = shared.cluster.elsewhere.processes(dispatch);
    if here.is_empty() && elsewhere.is_none() {
        return Err(Error::NoRuntime {
            name: dispatch.name.to_string(),
            version: dispatch.version.to_string(),
            retry_after: RECONNECT,
        });
    }
    let mut candidates = elsewhere.unwrap_or_default();
    candidates.extend(here.iter().filter_map(|link| link.process.get()));
    if candidates.is_empty() {
        return Err(Error::NoInstances { name: dispatch.name.to_string() });
    }
    Ok(candidates)
}

/// Takes a bridge's word that it holds these instances of a server, and passes it on to the peers.
pub(crate) fn claim(shared: &Shared, link: &Link, tenant: TenantId, server: &str, keys: &[String]) {
    let Some(&process) = link.process.get() else { return };
    let now = Instant::now();
    let wall_clock = shared.wiring.clock.now();
    let take =
        |key: &String| shared.placements().claim(&Claim { tenant, server, key }, process, now, wall_clock);
    let taken: Vec<_> = keys.iter().filter_map(take).collect();
    for part in taken.chunks(PLACEMENTS_PER_MESSAGE) {
        shared.cluster.send_all(message(part.to_vec()));
    }
}

/// Lets the keys of a bridge that stops, alone or with its node, move at once. The calls that it has go on.
pub(crate) fn release(shared: &Shared, process: Process) {
    // First, or a peer would choose it again.
    shared.cluster.flush(shared);
    let released = shared.placements().release(process);
    for part in released.chunks(PLACEMENTS_PER_MESSAGE) {
        shared.cluster.send_all(message(part.to_vec()));
    }
}

/// Has the process that holds an instance end it, at whichever node it is connected.
pub(crate) fn end(shared: &Shared, key: &str) {
    let Some(placement) = shared.placements().remove(key) else { return };
    shared.cluster.send_all(Tell::InstanceEnded(placement.to_wire(key)));
    notify(shared, placement.process, key);
}

/// Handles a peer's message that an instance has ended.
pub(crate) fn ended(shared: &Shared, placement: InstancePlacement) {
    let InstancePlacement { instance_key, process, connection_tenant_id, .. } = placement;
    if let Ok(tenant) = connection_tenant_id.parse::<TenantId>() {
        notify_all(shared, tenant, &instance_key);
        return;
    }
    shared.placements().remove(&instance_key);
    notify(shared, Process(process), &instance_key);
}

/// Has all of a tenant's bridges end what they keep under a key without a placement: an OAuth connection's id, or a dispatch's.
pub(crate) fn end_everywhere(shared: &Shared, tenant: TenantId, key: &str) {
    shared.cluster.send_all(Tell::InstanceEnded(InstancePlacement {
        instance_key: key.to_owned(),
        connection_tenant_id: tenant.to_string(),
        ..InstancePlacement::default()
    }));
    notify_all(shared, tenant, key);
}

fn notify_all(shared: &Shared, tenant: TenantId, key: &str) {
    for link in shared.select(|link| link.process.get().is_some() && link.serves(tenant)) {
        link.send(Frame::EndInstance(EndInstance { instance_key: key.to_owned() }));
    }
}

fn notify(shared: &Shared, process: Process, key: &str) {
    for link in shared.select(|link| link.process.get() == Some(&process)) {
        link.send(Frame::EndInstance(EndInstance { instance_key: key.to_owned() }));
    }
}

/// Takes over a peer's placements, and corrects those that lose against this node's.
pub(crate) fn placed(shared: &Shared, from: Incarnation, theirs: InstancePlacements) {
    let now = Instant::now();
    let mut corrections = Vec::new();
    for wire in theirs.placements {
        let key: Arc<str> = wire.instance_key.as_str().into();
        let winner = shared.placements().merge(&key, Placement::from_wire(&wire), now);
        corrections.extend(winner.map(|winner| winner.to_wire(&key)));
    }
    if !corrections.is_empty() {
        shared.cluster.send(from, message(corrections));
    }
}

/// Sends a new peer all placements.
pub(crate) fn send_placements(shared: &Shared, peer: Incarnation) {
    let all = shared.placements().to_wire(Instant::now());
    for part in all.chunks(PLACEMENTS_PER_MESSAGE) {
        shared.cluster.send(peer, message(part.to_vec()));
    }
}

fn message(placements: Vec<InstancePlacement>) -> Tell {
    Tell::Placements(InstancePlacements { placements })
}
