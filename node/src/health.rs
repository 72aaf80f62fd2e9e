//! Reports the health of the node's components.

use std::{pin::pin, sync::Arc, time::Duration};

use aesp_node_api::services::{Components, NodeHandles};
use aesp_node_ops::keys::Watch;
use aesp_outbound::ServiceHealth;
use aesp_proto::stall;
use aesp_storage::Store;
use aesp_supervision::{Jobs, Schedule, Supervisor};
use arc_swap::ArcSwapOption;

use crate::{Component, ReadinessProbe, secrets::SecretsHealth};

/// How often the store is asked whether it answers.
const INTERVAL: Duration = Duration::from_secs(1);
/// After how long a silent store counts as unavailable.
const STORE_TIMEOUT: Duration = Duration::from_secs(2);
/// A job counts as hanging when its next success is overdue by this much.
const MAX_LAG: Duration = Duration::from_secs(600);

/// Returns the probe that health checks and the cluster's status call, and starts the job that polls the store.
pub(crate) fn probe(
    components: &Components,
    keys: Watch,
    root: Supervisor,
    secrets: SecretsHealth,
    services: Vec<ServiceHealth>,
) -> ReadinessProbe {
    let NodeHandles { cluster, others, backups, jobs, .. } = &components.node;
    let cluster = cluster.clone();
    let others = others.clone();
    let backups = backups.clone();
    let jobs = jobs.clone();
    let store = poll_store(&jobs, components.base.store.clone());
    let recorder = components.base.recorder.clone();
    let alerts = components.audit.alerts.clone();
    let witnessing = components.audit.witnessing.clone();
    let probe: ReadinessProbe = Arc::new(move || {
        let needed = |name, state| Component { name, state, needed: true };
        let (state, needs_provider) = keys.health();
        let mut components = vec![
            needed("store", store.load().as_deref().map_or(Ok(()), |why| Err(why.clone()))),
            needed("audit", audit(recorder.is_parked())),
            needed("actors", root.escalation().map_or(Ok(()), |escalation| Err(escalation.to_string()))),
            needed("cluster", cluster.ready()),
            Component { name: "keys", state, needed: needs_provider },
            Component { name: "jobs", state: failing(&jobs), needed: false },
            Component { name: "alerts", state: alerts.health(), needed: false },
            Component { name: "witnesses", state: witnessing.health(), needed: false },
            Component { name: "secrets", state: secrets.check(), needed: false },
            Component { name: "services", state: ServiceHealth::check(&services), needed: false },
        ];
        // A node without links serves on by the store; requests for others' sessions fail.
        if let Some(peers) = others.peers() {
            let nodes = cluster.nodes().borrow().len();
            let state = links(nodes.saturating_sub(1), peers.connected().borrow().len());
            components.push(Component { name: "peers", state, needed: false });
        }
        // Nor does one whose backups fail stop serving.
        if let Some(state) = backups.state() {
            components.push(Component { name: "backup", state, needed: false });
        }
        components
    });
    components.node.status.connect(&probe);
    probe
}

fn audit(parked: bool) -> Result<(), String> {
    if parked { Err("the last audit write to the store failed".into()) } else { Ok(()) }
}

fn links(others: usize, linked: usize) -> Result<(), String> {
    if linked >= others {
        return Ok(());
    }
    Err(format!("links to {linked} of {others} other nodes"))
}

/// Names the jobs whose last run failed, or that hang. Their errors may name tenants, and are left to `aesp cluster status`.
fn failing(jobs: &Jobs) -> Result<(), String> {
    let status = jobs.status().into_iter();
    let names: Vec<_> =
        status.filter(|job| job.error.is_some() || job.lag > MAX_LAG).map(|job| job.name).collect();
    if names.is_empty() { Ok(()) } else { Err(format!("failing or overdue: {}", names.join(", "))) }
}

/// Returns why the store can't be used, while it can't.
fn poll_store(jobs: &Jobs, store: Store) -> Arc<ArcSwapOption<String>> {
    let trouble = Arc::<ArcSwapOption<String>>::default();
    jobs.every(
        Schedule::new("store-health", INTERVAL),
        (store, Arc::clone(&trouble)),
        |(store, trouble)| async move {
            let read = pin!(store.run(|tx| Box::pin(tx.peek_permissions_position())));
            let seen = match stall::timeout(STORE_TIMEOUT, read).await {
                Ok(read) => read.err().map(|error| error.to_string()),
                Err(_) => {
                    store.outage().or_else(|| Some(format!("no answer within {} s", STORE_TIMEOUT.as_secs())))
                }
            };
            trouble.store(seen.map(Arc::new));
            Ok::<_, !>(())
        },
    );
    trouble
}
