//! The call path: permissions, limits, sessions, Runtimes and the stages of a call.

use std::{sync::Arc, time::Duration};

use aesp_call::{Access, Authenticator, CallParts, Calls, LabelBounds, Late, Views};
use aesp_cluster::peer::Topic;
use aesp_connections::Connections;
use aesp_cost::Costs;
use aesp_intel::Intel;
use aesp_node_api::services::CallHandles;
use aesp_node_config::Config;
use aesp_node_ops::traces::Exporter;
use aesp_outbound::{LateSecret, ServiceHealth};
use aesp_privacy::{NameModel, Privacy};
use aesp_proto::{Error, SessionId, TenantId};
use aesp_runtime::Runtimes;
use aesp_session::Sessions;
use aesp_supervision::Schedule;
use aesp_tenant::Tenants;
use aesp_tool_index::{Embeddings, Model, ToolIndex};
use aesp_trace::Tracer;
use anyhow::Context as _;
use futures::future::BoxFuture;

use super::{Foundation, membership::runtime_options, stored::load_tokens};
use crate::{
    decision_points,
    directory::{RuntimeQuota, ViewDirectory},
    redaction::TenantRedaction,
};

const ANSWERED_CALLS: Schedule = Schedule::new("answered-calls", Duration::from_secs(1)).optional();

pub(super) struct CallPath {
    pub(super) views: Views,
    pub(super) authenticator: Authenticator,
    pub(super) access: Access,
    pub(super) handles: CallHandles,
    pub(super) traces: Option<Arc<Exporter>>,
    /// The outside services that calls ask.
    pub(super) services: Vec<ServiceHealth>,
}

pub(super) async fn start(node: &Foundation, config: &Config, intel: Intel) -> anyhow::Result<CallPath> {
    let Foundation { store, recorder, clock, entropy, .. } = node;
    let tokens = load_tokens(store, config, &**clock, entropy).await.context("no signing key")?;
    let views = Views::start(store.clone()).await.context("the platform's permissions can't be loaded")?;
    recorder.redact_with(Box::new(TenantRedaction(views.clone())));
    let (tenants, sessions) = tenants_and_sessions(node).await?;
    let late = Arc::new(Late::default());
    let lease = node.cluster.lease();
    let runtimes = Runtimes::start(aesp_runtime::Wiring {
        directory: Arc::new(ViewDirectory(views.clone())),
        admission: Arc::new(RuntimeQuota { views: views.clone(), tenants: tenants.clone() }),
        late: Arc::<Late>::clone(&late),
        recorder: recorder.clone(),
        supervisor: node.root.clone(),
        clock: Arc::clone(clock),
        entropy: entropy.clone(),
        lease: Arc::new(move || lease.remaining()),
        metrics: aesp_runtime::Metrics::new(&node.registry)?,
        options: runtime_options(config),
    })
    .await?;
    let authenticator = Authenticator::new(
        store.clone(),
        Arc::clone(&tokens),
        views.clone(),
        recorder.clone(),
        Arc::clone(clock),
    );
    let access = Access::new(
        views.clone(),
        authenticator.clone(),
        recorder.clone(),
        entropy.clone(),
        Arc::clone(clock),
        node.cluster.lease(),
    );
    let (tracer, traces) = tracing(node, config)?;
    let telemetry = &config.telemetry;
    let bounds =
        LabelBounds { tenants: telemetry.tenant_labels as usize, tools: telemetry.tool_labels as usize };
    let mut services = Vec::new();
    let calls = Calls::new(CallParts {
        tracer,
        intel,
        privacy: privacy(node, config, &sessions, &mut services)?,
        tool_index: tool_index(node, config, &mut services)?,
        costs: costs(node, &sessions)?,
        connections: connections(node, config)?,
        metrics: Arc::new(aesp_call::Metrics::new(&node.registry, bounds)?),
        access: access.clone(),
        tenants: tenants.clone(),
        sessions: sessions.clone(),
        runtimes: runtimes.clone(),
        shards: node.cluster.ownership().ignoring_lapses(),
        store: store.clone(),
        calls_in_flight: config.limits.calls_in_flight as usize,
        lease: node.cluster.lease(),
        decision_points: decision_points::prepare(
            &config.decision_points,
            &node.secrets,
            &node.registry,
            &mut services,
        )?,
    });
    late.connect(calls.clone());
    calls.memories().start(&node.jobs, &node.cluster.ownership(), &node.registry)?;
    node.jobs.every(
        ANSWERED_CALLS,
        calls.clone(),
        |calls: Calls| async move { calls.remove_answered().await },
    );
    crate::servers::watch_connections(calls.clone(), &node.jobs);
    let has_name_model = config.privacy.names_endpoint.is_some();
    let handles = CallHandles { tokens, tenants, sessions, runtimes, calls, has_name_model };
    Ok(CallPath { views, authenticator, access, handles, traces, services })
}

fn privacy(
    node: &Foundation,
    config: &Config,
    sessions: &Sessions,
    services: &mut Vec<ServiceHealth>,
) -> anyhow::Result<Privacy> {
    let names = config
        .privacy
        .names_endpoint
        .as_ref()
        .map(|address| NameModel::new(address, config.privacy.names_ca.clone()));
    let names = names.transpose().map_err(|why| anyhow::anyhow!("privacy.names_endpoint: {why}"))?;
    services.extend(names.as_ref().map(NameModel::health));
    let wiring = aesp_privacy::Wiring { store: node.store.clone(), clock: Arc::clone(&node.clock), names };
    let privacy = Privacy::new(wiring, &node.registry)?;
    let exists = Arc::new(session_exists(sessions.clone()));
    privacy.start(&node.jobs, &node.cluster.ownership(), node.recorder.clone(), node.entropy.clone(), exists);
    Ok(privacy)
}

fn tool_index(
    node: &Foundation,
    config: &Config,
    services: &mut Vec<ServiceHealth>,
) -> anyhow::Result<ToolIndex> {
    let configured = &config.embeddings;
    let metrics = aesp_tool_index::Metrics::new(&node.registry)?;
    let mut embeddings = None;
    if let Some(url) = &configured.url {
        let model = Model {
            url: url.clone(),
            name: configured.model.clone().unwrap_or_default(),
            dimensions: configured.dimensions,
            secret: configured
                .secret
                .clone()
                .map(|secret| LateSecret::new(node.secrets.clone(), Some(secret))),
            ca: configured.ca.clone(),
            timeout: Duration::from_millis(configured.timeout_ms().into()),
        };
        embeddings =
            Some(Embeddings::new(model, &metrics).map_err(|why| anyhow::anyhow!("embeddings: {why}"))?);
    }
    services.extend(embeddings.as_ref().map(Embeddings::health));
    let index = ToolIndex::new(embeddings, metrics);
    index.start(&node.jobs);
    Ok(index)
}

fn connections(node: &Foundation, config: &Config) -> anyhow::Result<Connections> {
    let wiring = aesp_connections::Wiring {
        store: node.store.clone(),
        recorder: node.recorder.clone(),
        clock: Arc::clone(&node.clock),
        entropy: node.entropy.clone(),
        node: node.cluster.own(),
        lease: node.cluster.lease(),
        destinations: config.destinations(),
        public_url: config.issuer(),
    };
    let connections = Connections::new(wiring, &node.registry)?;
    connections.start(&node.jobs, &node.cluster.ownership());
    Ok(connections)
}

fn costs(node: &Foundation, sessions: &Sessions) -> anyhow::Result<Costs> {
    let others = node.others.clone();
    let recall: aesp_cost::Recall = Arc::new(move |to, payload| {
        let answer = others.peers().and_then(|peers| peers.request(to, Topic::Budgets, payload).ok());
        Box::pin(async move {
            if let Some(answer) = answer {
                // The store says what came of it.
                drop(answer.one().await);
            }
        })
    });
    let store = node.store.clone();
    let recorder = node.recorder.clone();
    let clock = Arc::clone(&node.clock);
    let entropy = node.entropy.clone();
    let costs = Costs::new(
        aesp_cost::Wiring { store, recorder, clock, entropy, node: node.cluster.own(), recall },
        &node.registry,
    )?;
    costs.start(&node.jobs, &node.cluster.ownership(), Arc::new(session_exists(sessions.clone())));
    Ok(costs)
}

fn session_exists(
    sessions: Sessions,
) -> impl Fn(TenantId, SessionId) -> BoxFuture<'static, Result<bool, Error>> {
    move |tenant, session| {
        let sessions = sessions.clone();
        Box::pin(async move { Ok(sessions.find(tenant, session).await?.is_some()) })
    }
}

fn tracing(node: &Foundation, config: &Config) -> anyhow::Result<(Tracer, Option<Arc<Exporter>>)> {
    let telemetry = &config.telemetry;
    let Some(address) = &telemetry.otlp_endpoint else { return Ok((Tracer::default(), None)) };
    let entropy = node.entropy.clone();
    let clock = Arc::clone(&node.clock);
    let tracer = Tracer::new("aesp", &config.node.name, telemetry.sample_ratio(), entropy, clock);
    let secret = LateSecret::new(node.secrets.clone(), telemetry.otlp_secret.clone());
    let ca = telemetry.otlp_ca.clone();
    Ok((tracer.clone(), Some(Exporter::start(tracer, address, ca, secret, &node.jobs, &node.registry)?)))
}

async fn tenants_and_sessions(node: &Foundation) -> anyhow::Result<(Tenants, Sessions)> {
    let cluster = node.cluster.clone();
    let tenants = Tenants::start(aesp_tenant::Wiring {
        store: node.store.clone(),
        shards: node.cluster.ownership(),
        living: Arc::new(move || cluster.living()),
        supervisor: node.root.clone(),
        metrics: aesp_tenant::Metrics::new(&node.registry)?,
    })
    .await?;
    let wiring = aesp_session::Context {
        store: node.store.clone(),
        recorder: node.recorder.clone(),
        tenants: tenants.clone(),
        clock: Arc::clone(&node.clock),
        entropy: node.entropy.clone(),
        shards: node.cluster.ownership().ignoring_lapses(),
        supervisor: node.root.clone(),
        metrics: aesp_session::Metrics::new(&node.registry)?,
    };
    Ok((tenants, Sessions::start(wiring, aesp_session::Options::default()).await?))
}
