use std::{net::SocketAddr, sync::Arc, time::Duration};

use aesp_node_cli::Addresses;
use aesp_node_config::Config;
use aesp_node_tls::{self as tls, Protocol};
use aesp_outbound::ServiceHealth;
use aesp_pki::Responders;
use aesp_proto::{Clock, SystemClock};
use aesp_supervision::Schedule;
use anyhow::Context;
use tokio::{
    net::TcpListener,
    signal::unix::{SignalKind, signal},
    sync::Semaphore,
    task::JoinSet,
};
use tokio_util::sync::CancellationToken;

use crate::{Host, listen, shutdown::Shutdown};

/// The pause between looks at the certificates of open connections; their responders are asked more seldom.
const ASK_AGAIN: Duration = Duration::from_secs(1);

/// Serves until SIGTERM or SIGINT, then shuts down in order; a second signal leaves at once.
///
/// # Errors
/// When an address can't be bound, TLS material can't be used, or a listener fails.
pub async fn serve(config: Config, host: Host) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let stop = CancellationToken::new();
    let running = Node::bind(config, host).await?.run(stop.clone());
    tokio::pin!(running);
    loop {
        tokio::select! {
            outcome = &mut running => return outcome,
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
        anyhow::ensure!(!stop.is_cancelled(), "a second signal ended the shutdown early");
        stop.cancel();
    }
}

/// A node whose listeners are bound and not served yet.
pub struct Node {
    config: Config,
    host: Host,
    clock: Arc<dyn Clock>,
    material: tls::Material,
    grpc: TcpListener,
    https: TcpListener,
    metrics: TcpListener,
}

impl Node {
    /// Loads the TLS material and binds the listeners.
    ///
    /// # Errors
    /// When material can't be used or an address is taken.
    pub async fn bind(config: Config, host: Host) -> anyhow::Result<Self> {
        Self::bind_at(config, host, Arc::new(SystemClock)).await
    }

    pub(crate) async fn bind_at(config: Config, host: Host, clock: Arc<dyn Clock>) -> anyhow::Result<Self> {
        let material = tls::Material::load(&config.tls, &clock)?;
        let (grpc, https, metrics) = tokio::try_join!(
            listen_on("listen.grpc", config.listen.grpc),
            listen_on("listen.https", config.listen.https),
            listen_on("listen.metrics", config.listen.metrics),
        )?;
        Ok(Self { config, host, clock, material, grpc, https, metrics })
    }

    /// Returns where the node listens; for a configured port 0, the one that it got.
    ///
    /// # Errors
    /// When the system can't report it.
    pub fn addresses(&self) -> std::io::Result<Addresses> {
        Ok(Addresses {
            grpc: self.grpc.local_addr()?,
            https: self.https.local_addr()?,
            metrics: self.metrics.local_addr()?,
            peers: self.host.peers,
        })
    }

    /// Serves until `stop`, then shuts down in order.
    ///
    /// # Errors
    /// When a listener fails, and the others are shut down then, too; when the node lost its place in the cluster for ever; or
    /// when its last commits are not in the backup.
    pub async fn run(self, stop: CancellationToken) -> anyhow::Result<()> {
        let addresses = self.addresses()?;
        let Self { config, host, clock, material, grpc, https, metrics } = self;
        crate::metrics::register(&host.registry, &config)?;
        let counters = tls::Metrics::register(&host.registry)?;
        let connections = tls::Connections::new(counters.clone());
        let live = tls::Live::new(material);
        let responders = responders(&config, &clock, host.ocsp.clone())?;
        let proxies = tls::Proxies::new(&config.listen);
        let acceptor = |protocol| tls::Acceptor {
            protocol,
            live: live.clone(),
            connections: connections.clone(),
            clock: clock.clone(),
            limit: Arc::new(Semaphore::new(config.limits.connections as usize)),
            handshake_timeout: config.limits.handshake_timeout(),
            proxies: proxies.clone(),
            metrics: counters.clone(),
            refused: host.refused.clone(),
            responders: responders.clone(),
        };
        let readiness = listen::Readiness::new(host.ready);
        let (routes, health) = listen::with_public(host.routes, readiness.clone(), &host.registry)?;
        let shutdown =
            Shutdown::new(readiness.clone(), health.clone(), host.drain, connections.clone(), &config.listen);

        health.start(&host.jobs);
        tls::Watch::new(config.tls, clock.clone(), live.clone(), connections.clone(), counters.clone())
            .start(&host.jobs)?;
        if let Some(responders) = responders.clone() {
            let handles = (connections.clone(), responders);
            host.jobs.every(
                Schedule::new("ocsp", ASK_AGAIN),
                handles,
                |(connections, responders)| async move {
                    connections.close_disowned(&responders).await;
                    Ok::<_, !>(())
                },
            );
        }
        let mut background = JoinSet::new();
        let probes = listen::probe_router(host.registry, readiness);
        background.spawn(async move {
            if let Err(error) = axum::serve(metrics, probes).await {
                tracing::error!(%error, "metrics listener ended");
            }
        });

        let mut servers = JoinSet::new();
        let accepting = shutdown.accepting();
        let incoming = acceptor(Protocol::Grpc).incoming(grpc);
        let limits = config.limits.clone();
        servers.spawn(listen::serve_grpc(routes, incoming, limits, proxies.clone(), accepting.clone()));
        let incoming = acceptor(Protocol::Https).incoming(https);
        servers.spawn(listen::serve_https(
            listen::https_router(host.jwks).merge(host.https),
            incoming,
            config.limits.streams_per_connection,
            proxies,
            accepting,
        ));

        let Addresses { grpc, https, metrics, peers } = addresses;
        let peers = peers.map(tracing::field::display);
        tracing::info!(node = config.node.name, %grpc, %https, %metrics, peers, "listening");
        let mut lost = host.lost;
        let ended = tokio::select! {
            () = stop.cancelled() => Ok(()),
            () = &mut lost => return abandon(&shutdown).await,
            reason = host.gave_up => {
                tracing::error!(reason, "the node can't continue; exiting for its supervisor to restart it");
                Err(anyhow::anyhow!("the node can't go on: {reason}; start it again"))
            }
            Some(ended) = servers.join_next() => {
                ended.map_err(anyhow::Error::from).flatten().and(Err(anyhow::anyhow!("a listener ended by itself")))
            }
        };
        tokio::select! {
            stopped = shutdown.run(servers, config.limits.drain_seconds) => ended.and(stopped),
            () = lost => abandon(&shutdown).await,
        }
    }
}

async fn abandon(shutdown: &Shutdown) -> anyhow::Result<()> {
    tracing::error!("another node declared this one dead; exiting, to restart as a new incarnation");
    shutdown.abandon().await;
    anyhow::bail!("the node was declared dead because it did not renew its lease in time; start it again");
}

/// Prepares to ask OCSP responders about client certificates, if that is wanted.
fn responders(
    config: &Config,
    clock: &Arc<dyn Clock>,
    health: ServiceHealth,
) -> anyhow::Result<Option<Arc<Responders>>> {
    if config.pki.ocsp_seconds == 0 {
        return Ok(None);
    }
    let responders = Responders::new(&config.pki, &config.tls.client_ca, Arc::clone(clock));
    let responders =
        responders.map_err(|error| anyhow::anyhow!("OCSP responders can't be asked: {error}"))?;
    Ok(Some(Arc::new(responders.reporting_to(health))))
}

async fn listen_on(key: &str, address: SocketAddr) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.with_context(|| format!("can't listen on {address} ({key})"))
}

#[cfg(test)]
mod tests;
