//! Starts what every component depends on: the supervisor, the audit log and the cluster.

use std::{sync::Arc, time::Duration};

use aesp_audit::{Outbox, Recorder, Writers};
use aesp_cluster::Cluster;
use aesp_keys::Secrets;
use aesp_node_config::Config;
use aesp_node_guard::Others;
use aesp_proto::{Clock, Entropy};
use aesp_storage::Store;
use aesp_supervision::{Jobs, Supervisor};
use anyhow::Context as _;
use prometheus::Registry;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::{Prepared, membership::join};
use crate::{Build, cluster::ClusterEvents};

/// How long a node that may not join tries to record why.
const RECORD_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) struct Foundation {
    pub(super) store: Store,
    pub(super) registry: Registry,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) entropy: Entropy,
    pub(super) secrets: Secrets,
    pub(super) root: Supervisor,
    pub(super) jobs: Jobs,
    /// Stops the jobs.
    pub(super) closing: CancellationToken,
    pub(super) recorder: Recorder,
    pub(super) events: Arc<ClusterEvents>,
    pub(super) cluster: Cluster,
    pub(super) others: Others,
}

impl Foundation {
    pub(super) async fn start(
        store: Store,
        config: &Config,
        build: &Build,
        prepared: &Prepared,
    ) -> anyhow::Result<(Self, Writers)> {
        let registry = prepared.registry.clone();
        let clock = Arc::clone(&prepared.clock);
        let entropy = Entropy::from_system();
        let closing = CancellationToken::new();
        let secrets = config.keys.secrets()?;
        let root =
            Supervisor::root("node", build.supervision(aesp_supervision::Metrics::new(&registry)?)).await?;
        let jobs = Jobs::new(root.clone(), &registry, Arc::clone(&clock), closing.clone())?;
        let options = aesp_audit::Options {
            metrics: aesp_audit::Metrics::register(&registry)?,
            jobs: Some(jobs.clone()),
            ..aesp_audit::Options::default()
        };
        let started = Recorder::start(store.clone(), Arc::clone(&clock), entropy.clone(), options).await;
        let (recorder, writers) = started.context("the audit log can't be written")?;
        let events = Arc::new(ClusterEvents {
            entropy: entropy.clone(),
            outbox: Outbox::start(&jobs, recorder.clone()),
        });
        // INVARIANT R1: the node joins before it reads permissions, so that no change slips in between.
        let joined =
            join(&store, config, prepared.member.as_ref(), &registry, &clock, &entropy, &events).await;
        if joined.is_err() {
            drop(timeout(RECORD_TIMEOUT, events.outbox.flush()).await);
        }
        let cluster = joined?;
        let others = Others::default();
        Ok((
            Self {
                store,
                registry,
                clock,
                entropy,
                secrets,
                root,
                jobs,
                closing,
                recorder,
                events,
                cluster,
                others,
            },
            writers,
        ))
    }
}
