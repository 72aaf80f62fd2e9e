//! Gathers the state of a tenant's servers from the bridges of every node.

use std::{sync::atomic::Ordering, time::Duration};

use aesp_proto::{
    Error, TenantId,
    v1::{RuntimesRequest, ServerStatus, ServerStatusQuery, ServerStatuses, runtimes_request::Request},
};
use bytes::Bytes;
use futures::{StreamExt as _, future::join_all};
use prost::Message as _;
use tokio::time::timeout;
use tracing::debug;

use crate::{LinkError, PeerAnswer, Runtimes, link::Link, shared::Shared};

/// How long a peer may take. The state is in its memory.
const ANSWER: Duration = Duration::from_secs(2);
/// So many statuses with all their log lines stay below 1 MiB.
const PART_STATUSES: usize = 48;

impl Runtimes {
    /// Returns the state of the tenant's servers at each bridge of every node that can be reached, by name and Runtime.
    pub async fn server_statuses(&self, tenant: TenantId) -> Vec<ServerStatus> {
        self.gather(tenant, ServerStatusQuery::default()).await
    }

    /// As [`Runtimes::server_statuses`], of one server.
    pub async fn statuses_of_server(&self, tenant: TenantId, name: &str) -> Vec<ServerStatus> {
        self.gather(tenant, ServerStatusQuery { name: name.to_owned(), ..Default::default() }).await
    }

    /// As [`Runtimes::server_statuses`], without the log lines.
    pub async fn server_states(&self, tenant: TenantId) -> Vec<ServerStatus> {
        self.gather(tenant, ServerStatusQuery { without_log_lines: true, ..Default::default() }).await
    }

    /// Returns the state of every tenant's servers at the bridges of this node, without the log lines.
    #[must_use]
    pub fn local_server_states(&self) -> Vec<(TenantId, ServerStatus)> {
        let mut states = Vec::new();
        for link in self.shared().select(|link| !link.draining.load(Ordering::Acquire)) {
            if let Some(terms) = &**link.terms.load()
                && let [tenant] = terms.tenants[..]
            {
                states.extend(link.server_states().into_iter().map(|status| (tenant, status)));
            }
        }
        states
    }

    async fn gather(&self, tenant: TenantId, mut query: ServerStatusQuery) -> Vec<ServerStatus> {
        let shared = self.shared();
        query.tenant_id = tenant.as_bytes().to_vec();
        let request = RuntimesRequest { request: Some(Request::ServerStatuses(query.clone())) };
        let payload = Bytes::from(request.encode_to_vec());
        let mut answers = Vec::new();
        if let Some(peers) = shared.cluster.peers() {
            for peer in shared.cluster.elsewhere.peers() {
                answers.push(timeout(ANSWER, read(peers.request(peer, payload.clone()))));
            }
        }
        let mut statuses: Vec<_> = join_all(answers).await.into_iter().flatten().flatten().collect();
        statuses.extend(here(shared, tenant, &query));
        statuses.sort_by(|a, b| (&a.name, &a.runtime_id).cmp(&(&b.name, &b.runtime_id)));
        statuses
    }
}

/// Reads a peer's answer. A node of an earlier release refuses the request, and has no statuses.
async fn read(answer: Result<PeerAnswer, LinkError>) -> Vec<ServerStatus> {
    let mut statuses = Vec::new();
    let Ok(mut parts) = answer else { return statuses };
    while let Some(part) = parts.next().await {
        match part.map(ServerStatuses::decode) {
            Ok(Ok(part)) => statuses.extend(part.statuses),
            _ => debug!("peer did not report the state of its servers"),
        }
    }
    statuses
}

/// Returns the parts of the answer to a peer.
pub(super) fn asked(shared: &Shared, query: &ServerStatusQuery) -> Vec<Result<Bytes, Error>> {
    let Ok(tenant) = TenantId::from_slice(&query.tenant_id) else {
        return vec![Err(Error::invalid("a peer's request has an invalid id"))];
    };
    let encode =
        |part: &[ServerStatus]| Ok(ServerStatuses { statuses: part.to_vec() }.encode_to_vec().into());
    here(shared, tenant, query).chunks(PART_STATUSES).map(encode).collect()
}

fn here(shared: &Shared, tenant: TenantId, query: &ServerStatusQuery) -> Vec<ServerStatus> {
    // A connection that drains gets no calls, and its bridge may have a newer one.
    let serves = |link: &Link| link.serves(tenant) && !link.draining.load(Ordering::Acquire);
    let mut statuses = Vec::new();
    for link in shared.select(serves) {
        if !query.name.is_empty() {
            statuses.extend(link.servers.load().get(&query.name).cloned());
        } else if query.without_log_lines {
            statuses.extend(link.server_states());
        } else {
            statuses.extend(link.servers.load().values().cloned());
        }
    }
    statuses
}
