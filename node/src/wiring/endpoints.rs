//! Builds the gRPC services, their guard, and the HTTPS endpoints that call them.

use std::sync::Arc;

use aesp_node_api::services::{self, Components};
use aesp_node_config::Config;
use aesp_node_guard::{
    Possessions,
    forward::{self, Forward, Owner},
    guard::Guard,
};
use aesp_node_http::{Front, Handles, Inside};

use super::Foundation;

pub(super) struct Endpoints {
    pub(super) grpc: axum::Router,
    pub(super) https: axum::Router,
    /// Serves what other nodes forward.
    pub(super) owner: Owner,
}

pub(super) fn build(
    node: &Foundation,
    config: &Config,
    components: &Components,
) -> anyhow::Result<Endpoints> {
    let Components { base, calls, .. } = components;
    let message_bytes = config.limits.message_bytes as usize;
    let handles = forward::Handles::from(components);
    let metrics = forward::Metrics::register(&node.registry)?;
    let forward = Forward::new(handles.clone(), metrics.clone(), message_bytes);
    let guard = Guard::new(&handles, forward, Possessions::new(config, Arc::clone(&node.clock)));
    let grpc = services::routes(components, message_bytes).into_axum_router().layer(guard.clone());
    let for_https = Handles {
        store: node.store.clone(),
        recorder: node.recorder.clone(),
        tokens: Arc::clone(&calls.tokens),
        views: base.views.clone(),
        authenticator: base.authenticator.clone(),
        calls: calls.calls.clone(),
        sessions: calls.sessions.clone(),
        ownership: node.cluster.ownership(),
        others: node.others.clone(),
        propagation: base.propagation.clone(),
        clock: Arc::clone(&node.clock),
        entropy: node.entropy.clone(),
    };
    let front = Front::new(for_https, guard, Inside::new(grpc.clone()));
    let owner = Owner::new(
        handles,
        grpc.clone(),
        Arc::new(front.conversations.clone()),
        components.node.status.clone(),
        metrics,
    );
    Ok(Endpoints { grpc, https: aesp_node_http::router(front, config, &node.registry)?, owner })
}
