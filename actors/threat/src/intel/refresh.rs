//! The job `threat-feeds`: refreshes one feed on this node, and keeps its last good document on disk.

use std::{
    fs::{self, File},
    future::pending,
    io::{self, Write},
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use aesp_audit::Event;
use aesp_outbound::cut;
use aesp_proto::{
    TenantId, Timestamp, actions,
    v1::{EventType, Outcome},
};
use aesp_supervision::{Job, JobError};
use async_trait::async_trait;
use bytes::Bytes;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use tokio::{task::spawn_blocking, time::sleep};
use tracing::warn;

use super::{
    FeedConfig, FeedKind, Intel, Wiring,
    fetch::{self, Failure, Server},
    lookup::Feed,
    metrics::Metrics,
};

const FIRST_RETRY: Duration = Duration::from_secs(10);
/// `added_after` doesn't show what was deleted from a collection, so it is fetched whole this often.
const WHOLE_EVERY: Duration = Duration::from_secs(24 * 3_600);

/// The first line of a feed's file. The document follows.
#[derive(Serialize, Deserialize)]
struct Header {
    /// A file from another source isn't used.
    source: (FeedKind, Option<String>, Option<PathBuf>),
    updated: Timestamp,
    resume: Option<Resume>,
}

/// Where to go on in a TAXII collection.
#[derive(Clone, Serialize, Deserialize)]
struct Resume {
    added_after: String,
    fetched_whole: Timestamp,
}

pub(super) struct Source {
    config: FeedConfig,
    server: Option<Server>,
    intel: Intel,
    index: usize,
    wiring: Wiring,
    metrics: Metrics,
    /// Whether the log's last word on this feed, from this process, is a failure.
    is_failure_recorded: AtomicBool,
}

#[derive(Clone)]
pub(super) struct Refresh {
    source: Arc<Source>,
    resume: Option<Resume>,
    failures: u32,
}

impl Source {
    pub(super) fn new(
        config: FeedConfig,
        intel: Intel,
        index: usize,
        wiring: Wiring,
        metrics: Metrics,
    ) -> Result<Self, String> {
        let server = Server::new(&intel.0[index].name, &config, &wiring.secrets)?;
        Ok(Self {
            config,
            server,
            intel,
            index,
            wiring,
            metrics,
            is_failure_recorded: AtomicBool::new(false),
        })
    }

    fn feed(&self) -> &Feed {
        &self.intel.0[self.index]
    }

    fn path(&self) -> PathBuf {
        self.wiring.folder.join(format!("{}.feed", utf8_percent_encode(&self.feed().name, NON_ALPHANUMERIC)))
    }

    fn header(&self, updated: Timestamp, resume: Option<Resume>) -> Header {
        Header {
            source: (self.config.kind, self.config.url.clone(), self.config.file.clone()),
            updated,
            resume,
        }
    }

    fn saved(&self) -> Result<(Header, Bytes), Failure> {
        let file = Bytes::from(fs::read(self.path())?);
        let end = file.iter().position(|byte| *byte == b'\n').ok_or("it has no header")?;
        let header: Header = serde_json::from_slice(&file[..end])?;
        if header.source != self.header(header.updated, None).source {
            return Err("it is from another source".into());
        }
        Ok((header, file.slice(end + 1..)))
    }

    fn save(&self, header: &Header, document: &[u8]) -> io::Result<()> {
        fs::create_dir_all(&self.wiring.folder)?;
        let new = self.path().with_extension("new");
        let mut file = File::create(&new)?;
        writeln!(file, "{}", serde_json::to_string(header)?)?;
        file.write_all(document)?;
        file.sync_all()?;
        fs::rename(new, self.path())
    }

    /// Loads the last good set, if there is one, and returns the job that goes on from it. Blocks.
    pub(super) fn restore(self) -> Refresh {
        let restored = self.saved().and_then(|(header, document)| {
            self.feed().load(self.config.kind, &document, self.wiring.clock.now())?;
            self.feed().status().updated = Some(header.updated);
            Ok(header.resume)
        });
        if let Err(error) = &restored
            && self.path().exists()
        {
            warn!(feed = self.feed().name, %error, "ignoring the saved copy of a threat feed");
        }
        self.metrics.show(&self.feed().status());
        Refresh { source: Arc::new(self), resume: restored.ok().flatten(), failures: 0 }
    }

    /// Records a change between failure and success.
    async fn record(&self, error: Option<&str>) -> Result<(), aesp_audit::Error> {
        if self.is_failure_recorded.load(Ordering::Relaxed) != error.is_some() {
            let outcome = if error.is_some() { Outcome::Failure } else { Outcome::Success };
            let entropy = &self.wiring.entropy;
            let name = &self.feed().name;
            let mut event = Event::new(
                entropy,
                TenantId::PLATFORM,
                EventType::SystemEvent,
                actions::THREAT_FEED,
                outcome,
            );
            event.details.resource = format!("feed:{name}");
            event.details.reason = error.unwrap_or_default().to_owned();
            event.details.fields = vec![("feed".to_owned(), name.clone())];
            self.wiring.recorder.append(vec![event]).await?;
            self.is_failure_recorded.store(error.is_some(), Ordering::Relaxed);
        }
        Ok(())
    }
}

impl Refresh {
    pub(super) fn interval(&self) -> Duration {
        self.source.config.interval()
    }

    async fn refresh(&mut self, now: Timestamp) -> Result<(), Failure> {
        let source = Arc::clone(&self.source);
        let mut resume = None;
        let document = match (&source.server, &source.config.file) {
            (Some(server), _) if source.config.kind == FeedKind::Taxii => {
                let from = self.resume.clone().filter(|from| now.since(from.fetched_whole) < WHOLE_EVERY);
                let (mut objects, last) =
                    server.collection(from.as_ref().map(|from| from.added_after.clone())).await?;
                if from.is_some() && objects.is_empty() {
                    return Ok(());
                }
                let fetched_whole = from.as_ref().map_or(now, |from| from.fetched_whole);
                resume = last.map(|added_after| Resume { added_after, fetched_whole });
                // Unless the result is saved, the next refresh fetches everything.
                self.resume = None;
                let source = Arc::clone(&source);
                let merged = spawn_blocking(move || {
                    if from.is_some() {
                        let (_, saved) =
                            source.saved().map_err(|error| format!("its saved copy is lost: {error}"))?;
                        objects.add(&saved)?;
                    }
                    Ok::<_, Failure>(objects.document())
                });
                merged.await??.into()
            }
            (Some(server), _) => server.document().await?,
            (None, file) => fetch::file(file.as_ref().ok_or("it has neither url nor file")?).await?,
        };
        let installed = spawn_blocking(move || {
            source
                .feed()
                .load(source.config.kind, &document, now)
                .map_err(|why| format!("malformed: {why}"))?;
            let header = source.header(now, resume);
            let failed =
                |error| format!("in use, but not saved in {}: {error}", source.wiring.folder.display());
            source.save(&header, &document).map_err(failed)?;
            Ok::<_, Failure>(header.resume)
        });
        self.resume = installed.await??;
        Ok(())
    }
}

#[async_trait]
impl Job for Refresh {
    async fn run(&mut self) -> Result<(), JobError> {
        let now = self.source.wiring.clock.now();
        let error = self.refresh(now).await.err().map(|error| cut(error.to_string()));
        let source = &self.source;
        let name = &self.source.feed().name;
        {
            let mut status = source.feed().status();
            status.error.clone_from(&error);
            status.updated = if error.is_none() { Some(now) } else { status.updated };
            source.metrics.show(&status);
        }
        source.metrics.failures.with_label_values(&[name]).inc_by(error.is_some().into());
        self.failures = if error.is_some() { self.failures.saturating_add(1) } else { 0 };
        source.record(error.as_deref()).await?;
        error.map_or(Ok(()), |error| Err(format!("feed {name}: {error}").into()))
    }

    async fn woken(&mut self) {
        match self.failures {
            0 => pending().await,
            failures => sleep(FIRST_RETRY * (1 << (failures - 1).min(16))).await,
        }
    }
}
