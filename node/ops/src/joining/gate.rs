use std::{
    fs,
    net::IpAddr,
    path::{Path, PathBuf, absolute},
    sync::Arc,
    time::Duration,
};

use aesp_metrics::Register;
use aesp_node_config::{self as config, Config};
use aesp_postgres::PostgresUrl;
use aesp_proto::{
    Clock, Entropy, Error, ErrorCode, Timestamp,
    v1::{JoinClusterResponse, SharedFile, SharedSettings},
};
use prometheus::{IntCounterVec, Registry};
use tokio::time::Instant;

use super::{Throttle, fingerprint};
use crate::{
    init::{self, SigningRequest, Subject},
    pki::Development,
};

/// How long the certificate of a node holds.
const NODE_LIFE: Duration = Duration::from_secs(397 * 86_400);

/// Where machines that join the cluster come in.
pub struct JoinGate {
    /// None for a node that is alone.
    shares: Option<Shares>,
    development: Development,
    client_ca: PathBuf,
    throttle: Throttle,
    /// By `outcome`: `joined`, or why not.
    attempts: IntCounterVec,
}

/// What all nodes share, and where it is here.
struct Shares {
    tls: config::Tls,
    secret: PathBuf,
    /// But for the cluster's id and its nodes.
    settings: SharedSettings,
}

impl JoinGate {
    /// Makes the one of this node.
    ///
    /// # Errors
    /// When a path can't be made absolute, or the registry has the metric already.
    pub fn new(
        config: &Config,
        registry: &Registry,
        clock: Arc<dyn Clock>,
        entropy: Entropy,
    ) -> anyhow::Result<Self> {
        let attempts = registry.counter_vec(
            "aesp_cluster_join_attempts_total",
            "Attempts to join the cluster with a token.",
            &["outcome"],
        )?;
        let shares = config.cluster.as_ref().map(|section| Shares::of(config, section)).transpose()?;
        let development = Development::new(config, clock, entropy);
        let client_ca = config.tls.client_ca.clone();
        Ok(Self { shares, development, client_ca, throttle: Throttle::default(), attempts })
    }

    /// Admits or throttles an unauthenticated client's attempt.
    ///
    /// # Errors
    /// `RATE_LIMIT_EXCEEDED`, with the time to wait.
    pub fn admit(&self, from: Option<IpAddr>) -> Result<(), Error> {
        self.throttle.admit(from, Instant::now()).map_err(|wait| {
            Error::new(ErrorCode::RateLimitExceeded, "too many attempts to join come from this network")
                .retry_after(wait)
        })
    }

    /// Counts an attempt; `outcome` is one of few constants.
    pub fn count(&self, outcome: &str) {
        self.attempts.with_label_values(&[outcome]).inc();
    }

    /// Returns the authorities whose certificates the nodes trust, PEM.
    ///
    /// # Errors
    /// That the file can't be read.
    pub fn authorities(&self) -> Result<Vec<u8>, Error> {
        read(&self.client_ca)
    }

    /// Returns the fingerprint of the authority that signs here.
    ///
    /// # Errors
    /// That nothing can be signed here.
    pub fn signer(&self) -> Result<String, Error> {
        self.shares()?;
        Ok(fingerprint(&self.development.open()?.1))
    }

    /// Signs the certificate of a node.
    ///
    /// # Errors
    /// That nothing can be signed here.
    pub fn sign(
        &self,
        request: SigningRequest,
        node: &str,
        hosts: &[String],
        now: Timestamp,
    ) -> Result<init::Signed, Error> {
        let (authority, _) = self.development.open()?;
        let subject = Subject::node(node, hosts);
        let domain = &self.shares()?.settings.trust_domain;
        authority.sign(request, &subject, domain, now, NODE_LIFE).map_err(Error::internal)
    }

    /// Returns what a node gets, but for its certificate.
    ///
    /// # Errors
    /// That a file can't be read.
    pub fn gives(&self, cluster_id: &str, seeds: Vec<String>) -> Result<JoinClusterResponse, Error> {
        let shares = self.shares()?;
        let lists = shares.tls.crls.iter().map(|path| shared(path)).collect::<Result<_, _>>()?;
        let settings = SharedSettings { cluster_id: cluster_id.to_owned(), seeds, ..shares.settings.clone() };
        Ok(JoinClusterResponse {
            authorities: Some(shared(&shares.tls.client_ca)?),
            revocation_lists: lists,
            secret: Some(shared(&shares.secret)?),
            settings: Some(settings),
            ..JoinClusterResponse::default()
        })
    }

    fn shares(&self) -> Result<&Shares, Error> {
        self.shares.as_ref().ok_or_else(|| {
            Error::new(ErrorCode::StateConflict, "this node is alone: there is no cluster to join").remedy(
                "make it a member first: aesp config default explains [cluster], or aesp init --listen-peers",
            )
        })
    }
}

impl Shares {
    fn of(config: &Config, section: &config::Cluster) -> std::io::Result<Self> {
        let text = |path: &Path| Ok::<_, std::io::Error>(absolute(path)?.display().to_string());
        let mut store_postgres = String::new();
        let store_path = match config.store.path.split_once(':') {
            _ if config.store.engine() == Some(config::Engine::Postgres) => {
                let section = config.store.postgres.shared()?;
                store_postgres = toml::to_string(&section).map_err(std::io::Error::other)?;
                let url = config.store.path.parse::<PostgresUrl>().map_err(std::io::Error::other)?;
                url.with_files(|path| absolute(path))?.to_string()
            }
            Some((engine, path)) => format!("{engine}:{}", text(Path::new(path))?),
            None => config.store.path.clone(),
        };
        let mut tls = config.tls.clone();
        tls.client_ca = absolute(&tls.client_ca)?;
        tls.crls = tls.crls.iter().map(absolute).collect::<Result<_, _>>()?;
        Ok(Self {
            tls,
            secret: absolute(&section.secret_file)?,
            settings: SharedSettings {
                cluster_id: String::new(),
                trust_domain: section.trust_domain.clone(),
                seeds: Vec::new(),
                lease_ms: section.lease_ms,
                store_path,
                map_size_gib: config.store.map_size_gib,
                master_key_file: text(&config.keys.master_key_file)?,
                token_issuer: config.issuer(),
                token_audience: config.tokens.audience.clone(),
                access_ttl_seconds: config.tokens.access_ttl_seconds,
                refresh_ttl_seconds: config.tokens.refresh_ttl_seconds,
                message_bytes: config.limits.message_bytes,
                store_postgres,
                store_prefix: config.store.fdb.prefix.clone(),
                keys: toml::to_string(&config.keys.clone().absolute()?).map_err(std::io::Error::other)?,
            },
        })
    }
}

fn shared(path: &Path) -> Result<SharedFile, Error> {
    Ok(SharedFile { path: path.display().to_string(), content: read(path)? })
}

fn read(path: &Path) -> Result<Vec<u8>, Error> {
    fs::read(path).map_err(|error| {
        Error::new(ErrorCode::ConfigurationError, "this node can't read a file that it shares with others")
            .remedy("check the node's log, correct the file, or ask another node")
            .because(anyhow::anyhow!(error).context(path.display().to_string()))
    })
}
