//! Starts the components and connects them. Only this module knows them all.

mod audit;
mod calls;
mod compliance;
mod endpoints;
mod foundation;
mod identity;
mod membership;
mod operations;
mod policy;
mod stored;
mod threat;

use std::sync::Arc;

use aesp_audit::Refused;
use aesp_keys::Measured;
use aesp_node_api::services::Components;
use aesp_node_config::Config;
use aesp_node_ops::{keys, open_measured_store, pki::Pki, startup::retry_at_startup};
use aesp_outbound::ServiceHealth;
use aesp_proto::{Clock, Entropy, SystemClock};
use aesp_storage::{KeyProvider, Store};
use prometheus::Registry;
use tokio::sync::Mutex;

use self::foundation::Foundation;
use crate::{Build, Host, cluster::Member, drain::NodeDrain, health, jobs, secrets::SecretsHealth, servers};

/// Opens the store, joins the cluster, starts the actors and makes the services.
///
/// # Errors
/// When the store can't be opened or its master key is wrong, or the cluster does not take the node.
pub async fn build(config: &Config, build: &Build) -> anyhow::Result<Host> {
    let mut prepared = Prepared::new(config).await?;
    prepared.member = Member::prepare(config, &prepared.clock).await?;
    let provider = Box::pin(retry_at_startup(async || keys::open(&config.keys).await)).await?;
    let provider = Measured::new(provider, prepared.key_metrics.provider());
    let key: Arc<dyn KeyProvider> = Arc::new(provider);
    let store = Box::pin(open_measured_store(config, Arc::clone(&key), &prepared.registry)).await?;
    prepared.master_key = Some(key);
    Ok(Box::pin(start(build.store(store), config, build, prepared)).await?.0)
}

/// Starts a node without peers and backups on a store that is open already. For tests, which call its services directly.
///
/// # Errors
/// As [`build`].
pub async fn build_on(store: Store, config: &Config, build: &Build) -> anyhow::Result<(Host, Components)> {
    Box::pin(start(store, config, build, Prepared::new(config).await?)).await
}

/// What exists before the store is opened.
struct Prepared {
    registry: Registry,
    clock: Arc<dyn Clock>,
    key_metrics: keys::Metrics,
    pki: Pki,
    /// None for a node that is alone.
    member: Option<Member>,
    /// Wraps the keys of backups.
    master_key: Option<Arc<dyn KeyProvider>>,
}

impl Prepared {
    async fn new(config: &Config) -> anyhow::Result<Self> {
        let registry = Registry::new();
        let clock = Arc::new(SystemClock) as Arc<dyn Clock>;
        let pki = Box::pin(Pki::prepare(config, &registry, &clock, &Entropy::from_system())).await?;
        let key_metrics = keys::Metrics::register(&registry)?;
        Ok(Self { registry, clock, key_metrics, pki, member: None, master_key: None })
    }
}

async fn start(
    store: Store,
    config: &Config,
    build: &Build,
    prepared: Prepared,
) -> anyhow::Result<(Host, Components)> {
    let (archive, backups) = operations::prepare_store(&store, config, &prepared).await?;
    let (node, writers) = Box::pin(Foundation::start(store, config, build, &prepared)).await?;
    let feeds = Box::pin(threat::feeds(&node, config)).await?;
    let path = Box::pin(calls::start(&node, config, feeds.intel())).await?;
    let (audit, mut consumers) = Box::pin(audit::start(&node, config, archive)).await?;
    let base = identity::base(&node, &path, &audit);
    consumers.push(Arc::new(path.handles.calls.costs().clone()));
    let responder = threat::start(&node, config, &base, &audit, &feeds, &mut consumers)?;
    audit::follow(&node, consumers)?;
    let (operations, keys) = operations::start(&node, config, &prepared, backups)?;
    let components = Components {
        identity: identity::start(&node, config, &base)?,
        policy: policy::start(&node, config, &base, &audit),
        compliance: compliance::start(&node, config, &base, &path.handles, &audit, &operations)?,
        node: operations,
        calls: path.handles,
        audit,
        responder,
        base,
    };
    jobs::start(&node.jobs, &components.base);
    servers::connect(&components);
    servers::watch_outages(&components, &node.jobs);
    servers::start_metric(&components, &node.registry, config.telemetry.tool_labels as usize, &node.jobs)?;
    let endpoints = endpoints::build(&node, config, &components)?;
    let membership = membership::serve(&node, config, &components, prepared.member, endpoints.owner).await?;
    crate::bridge::start(config, &components, &node.jobs)?;

    let ocsp = ServiceHealth::new("OCSP");
    let services = [path.services, vec![ocsp.clone()]].concat();
    let Foundation { cluster, recorder, events, root, jobs, closing, registry, secrets, .. } = node;
    let secrets = SecretsHealth::start(&jobs, config, secrets);
    let tokens = Arc::clone(&components.calls.tokens);
    let lease = cluster.lease();
    let supervisor = root.clone();
    let log = recorder.clone();
    let host = Host {
        routes: endpoints.grpc.into(),
        https: endpoints.https,
        jwks: Arc::new(move || tokens.jwks()),
        ready: health::probe(&components, keys, root.clone(), secrets, services),
        ocsp,
        registry,
        jobs,
        peers: membership.as_ref().map(|member| member.at),
        lost: Box::pin(async move { lease.lost().await }),
        gave_up: Box::pin(async move { supervisor.escalated().await.to_string() }),
        drain: Box::new(NodeDrain {
            tenants: components.calls.tenants.clone(),
            runtimes: components.calls.runtimes.clone(),
            calls: components.calls.calls.clone(),
            traces: path.traces,
            cluster,
            membership,
            recorder,
            outbox: events.outbox.clone(),
            backups: components.node.backups.clone(),
            audit: Mutex::new(Some(writers)),
            root,
            closing,
        }),
        refused: Arc::new(move |ip, reason| {
            log.observe_refused(Refused {
                source_ip: Some(ip),
                action: aesp_node_tls::action_of(reason).into(),
                reason: reason.into(),
                tenant: None,
            });
        }),
    };
    Ok((host, components))
}
