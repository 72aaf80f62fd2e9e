use std::{os::unix::fs::MetadataExt, path::Path, sync::Arc, time::Duration};

use aesp_node_config as config;
use aesp_proto::Clock;
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;
use tokio::{
    signal::unix::{Signal, SignalKind, signal},
    sync::Mutex,
    task::spawn_blocking,
};

use super::{Connections, Live, Material, Metrics};

const INTERVAL: Duration = Duration::from_secs(1);

/// Follows the files: loads them again when one changed, or on SIGHUP, and closes connections that lost their standing.
#[derive(Clone)]
pub struct Watch {
    files: config::Tls,
    clock: Arc<dyn Clock>,
    live: Arc<Live>,
    connections: Connections,
    metrics: Metrics,
    seen: Stamps,
}

/// What changes when a file does: modification time in nanoseconds, length, inode.
pub(crate) type Stamp = (i64, i64, u64, u64);

/// What changes when one of several files does, or comes or goes.
pub type Stamps = Vec<Option<Stamp>>;

impl Watch {
    /// Notes the state of the files that `live` was loaded from.
    pub fn new(
        files: config::Tls,
        clock: Arc<dyn Clock>,
        live: Arc<Live>,
        connections: Connections,
        metrics: Metrics,
    ) -> Self {
        metrics.certificate_end.set(live.load().not_after.0 / 1_000);
        let seen = stamps(&files);
        Self { files, clock, live, connections, metrics, seen }
    }

    /// Starts the job.
    ///
    /// # Errors
    /// When signals can't be listened for.
    pub fn start(self, jobs: &Jobs) -> std::io::Result<()> {
        let hang_up = Arc::new(Mutex::new(signal(SignalKind::hangup())?));
        let make = move || ReloadJob { watch: self.clone(), hang_up: Arc::clone(&hang_up), asked: false };
        jobs.start(Schedule::new("tls-reload", INTERVAL), make);
        Ok(())
    }

    fn step(&self, asked: bool) -> Stamps {
        // Before the files are read: a change during the read is seen the next time.
        let stamps = stamps(&self.files);
        if asked || stamps != self.seen {
            self.reload();
        }
        self.connections.close_expired(self.clock.now());
        stamps
    }

    fn reload(&self) {
        match Material::load(&self.files, &self.clock) {
            Ok(material) => {
                let material = self.live.store(material);
                self.metrics.certificate_end.set(material.not_after.0 / 1_000);
                self.metrics.reloads.with_label_values(&["succeeded"]).inc();
                tracing::info!(
                    not_after_ms = material.not_after.0,
                    "certificates and revocation lists loaded"
                );
                self.connections.close_refused(&*material.verifier, self.clock.now());
            }
            // What was loaded before stays in force; the next change of a file is the next attempt.
            Err(error) => {
                self.metrics.reloads.with_label_values(&["failed"]).inc();
                tracing::error!(
                    error = &error as &dyn std::error::Error,
                    "certificates or revocation lists can't be loaded; the previous ones stay"
                );
            }
        }
    }
}

struct ReloadJob {
    watch: Watch,
    hang_up: Arc<Mutex<Signal>>,
    asked: bool,
}

#[async_trait]
impl Job for ReloadJob {
    async fn run(&mut self) -> Result<(), JobError> {
        let watch = self.watch.clone();
        let asked = std::mem::take(&mut self.asked);
        // It reads files and checks a signature for each connection, which would block a thread that serves.
        self.watch.seen = spawn_blocking(move || watch.step(asked)).await?;
        Ok(())
    }

    async fn woken(&mut self) {
        self.hang_up.lock().await.recv().await;
        self.asked = true;
    }
}

/// Returns what changes when one of the files does.
pub fn stamps(files: &config::Tls) -> Stamps {
    let fixed = [&files.certificate, &files.key, &files.client_ca];
    fixed.into_iter().chain(&files.crls).map(|path| stamp(path)).collect()
}

/// Returns what changes when the file does; nothing if it can't be looked at.
pub fn stamp(path: &Path) -> Option<Stamp> {
    let metadata = std::fs::metadata(path).ok()?;
    Some((metadata.mtime(), metadata.mtime_nsec(), metadata.len(), metadata.ino()))
}
