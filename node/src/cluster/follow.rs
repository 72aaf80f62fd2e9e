use std::{path::PathBuf, sync::Arc, time::Duration};

use aesp_cluster::{Cluster, gossip::Gossip, peer::LiveTls};
use aesp_node_config as config;
use aesp_node_ops::cluster::read_secrets;
use aesp_node_tls as tls;
use aesp_proto::Clock;
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;
use tracing::{error, info};

const INTERVAL: Duration = Duration::from_secs(1);

/// Follows the files of the links between nodes: new certificates and lists hold for the links that are open, too, and a new
/// secret seals the next datagram.
pub(super) struct Follow {
    pub(super) tls: config::Tls,
    pub(super) secret: PathBuf,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) live: LiveTls,
    pub(super) gossip: Arc<Gossip>,
    pub(super) cluster: Cluster,
}

impl Follow {
    pub(super) fn start(self, jobs: &Jobs) {
        let seen = self.stamps();
        let follow = Arc::new(self);
        jobs.start(Schedule::new("peer-tls-reload", INTERVAL), move || {
            ReloadJob(Arc::clone(&follow), seen.clone())
        });
    }

    fn stamps(&self) -> (tls::Stamps, tls::Stamps) {
        (tls::stamps(&self.tls), vec![tls::stamp(&self.secret)])
    }

    fn step(&self, seen: &(tls::Stamps, tls::Stamps)) -> (tls::Stamps, tls::Stamps) {
        // Before the files are read: a change during the read is seen the next time.
        let stamps = self.stamps();
        if stamps.0 != seen.0 {
            match tls::peers(&self.tls, &self.clock) {
                Ok(material) => {
                    self.live.replace(material);
                    info!("peer link certificates loaded");
                }
                // What was loaded before stays in force; the next change of a file is the next attempt.
                Err(error) => error!(
                    error = &error as &dyn std::error::Error,
                    "failed to load peer link certificates; keeping the previous ones"
                ),
            }
        }
        if stamps.1 != seen.1 {
            match read_secrets(&self.secret) {
                Ok(secrets) => {
                    self.gossip.rotate(&secrets);
                    self.cluster.rotate(secrets.fingerprints());
                    info!("gossip secrets loaded");
                }
                Err(error) => error!(
                    error = &error as &dyn std::error::Error,
                    "failed to load gossip secrets; keeping the previous ones"
                ),
            }
        }
        stamps
    }
}

struct ReloadJob(Arc<Follow>, (tls::Stamps, tls::Stamps));

#[async_trait]
impl Job for ReloadJob {
    async fn run(&mut self) -> Result<(), JobError> {
        let follow = Arc::clone(&self.0);
        let seen = self.1.clone();
        self.1 = tokio::task::spawn_blocking(move || follow.step(&seen)).await?;
        Ok(())
    }
}
