//! The reads and writes that a connection's servers need. Each runs beside the actor, and sends it the outcome.

use std::{
    collections::BTreeMap,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use aesp_proto::{
    Error, ErrorCode, TenantId,
    v1::{ServerAssignment, ServerStatus},
};
use tokio::time::sleep;
use tracing::warn;

use super::{ServerStore, ToolList};
use crate::{actor::Message, link::Link, record, shared::Shared, state::ServerEvent};

const RETRY: Duration = Duration::from_secs(1);

/// Reads the definitions of these revisions, and records that the bridge gets them.
pub(crate) async fn read(
    shared: Arc<Shared>,
    link: Arc<Link>,
    tenant: TenantId,
    wanted: BTreeMap<String, u64>,
) {
    let read = read_and_record(&shared, &link, tenant, &wanted).await;
    if let Err(error) = &read {
        warn!(connection = %link.id, %error, "failed to read the servers of a bridge; will retry");
    }
    link.notify(Message::Servers(ServerEvent::Read(read.ok())));
}

/// INVARIANT: no secret leaves without a record.
async fn read_and_record(
    shared: &Shared,
    link: &Link,
    tenant: TenantId,
    wanted: &BTreeMap<String, u64>,
) -> Result<Vec<ServerAssignment>, Error> {
    let names: Vec<_> = wanted.keys().cloned().collect();
    let mut assignments = store(shared)?.assignments(tenant, &names).await?;
    // Another revision may be meant for other bridges.
    assignments.retain(|assignment| wanted.get(&assignment.name) == Some(&assignment.revision));
    let events = record::assigned(shared, link, &assignments);
    if !events.is_empty() {
        shared.wiring.recorder.append(events).await?;
    }
    Ok(assignments)
}

/// Stores a reported list, for as long as the connection lasts.
pub(crate) async fn store_tools(shared: Arc<Shared>, link: Arc<Link>, tenant: TenantId, list: ToolList) {
    let runtime_id = link.runtime_id();
    let outcome = loop {
        let stored = async { store(&shared)?.store_tools(tenant, &runtime_id, list.clone()).await };
        match stored.await {
            Err(error) if error.is_retryable() => {
                warn!(server = list.server, %error, "failed to store a server's tools; will retry");
            }
            outcome => break outcome.map_err(|error| error.message().to_owned()),
        }
        sleep(RETRY).await;
        if link.closed.load(Ordering::Acquire) {
            return;
        }
    };
    link.notify(Message::Servers(ServerEvent::Stored { server: list.server, outcome }));
}

/// Shows a server's state to the rest of the Host; without a state, the connection no longer has the server.
pub(crate) fn publish(shared: &Shared, link: &Link, name: String, status: Option<ServerStatus>) {
    let before = link.servers.load_full();
    let Some(mut status) = status else { return link.servers.store(Arc::new(before.remove(&name))) };
    status.runtime_id = link.runtime_id();
    status.since_ms = match before.get(&name) {
        Some(before) if before.state == status.state => before.since_ms,
        _ => shared.wiring.clock.now().0,
    };
    link.servers.store(Arc::new(before.insert(name, status)));
}

fn store(shared: &Shared) -> Result<&Arc<dyn ServerStore>, Error> {
    shared.server_store.get().ok_or_else(|| Error::new(ErrorCode::ServiceUnavailable, "the node is starting"))
}
