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
        jobs.start(Schedule::new("peer-tls-reload", INTERVAL), move || ReloadJob {
            follow: Arc::clone(&follow),
            seen: seen.clone(),
        });
    }

    fn stamps(&self) -> FileStamps {
        FileStamps { certificates: tls::stamps(&self.tls), secret: vec![tls::stamp(&self.secret)] }
    }

    fn step(&self, seen: &FileStamps) -> FileStamps {
        // Before the files are read: a change during the read is seen the next time.
        let stamps = self.stamps();
        if stamps.certificates != seen.certificates {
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
        if stamps.secret != seen.secret {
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

/// What shows that the files have changed.
#[derive(Clone)]
struct FileStamps {
    certificates: tls::Stamps,
    secret: tls::Stamps,
}

struct ReloadJob {
    follow: Arc<Follow>,
    seen: FileStamps,
}

#[async_trait]
impl Job for ReloadJob {
    async fn run(&mut self) -> Result<(), JobError> {
        let follow = Arc::clone(&self.follow);
        let seen = self.seen.clone();
        self.seen = tokio::task::spawn_blocking(move || follow.step(&seen)).await?;
        Ok(())
    }
}
