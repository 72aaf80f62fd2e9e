//! The job `threat-feeds`: refreshes one feed on this node, and keeps its last good document on disk.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    future::pending,
    io::{self, Write},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use aesp_outbound::cut;
use aesp_proto::{Timestamp, v1::Outcome};
use aesp_supervision::{Job, JobError};
use async_trait::async_trait;
use bytes::Bytes;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use tokio::{sync::Mutex, task::spawn_blocking, time::sleep};
use tracing::warn;

use super::{
    Column, FeedConfig, FeedKind, Intel, Wiring, causes,
    fetch::{self, Failure, Server},
    lookup::Feed,
    manifest::Folder,
    metrics::Metrics,
};

/// The name that log lines show and that operators' `log.level` filters match.
const LOG_TARGET: &str = "aesp_threat::intel::refresh";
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
    /// The setting with which the document was good.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    column: Option<Column>,
}

/// Where to go on in a TAXII collection.
#[derive(Clone, Serialize, Deserialize)]
struct Resume {
    added_after: String,
    fetched_whole: Timestamp,
}

/// What a refresh got.
struct Fetched {
    document: Bytes,
    resume: Option<Resume>,
    /// Why a part of it is missing or out of date.
    gap: Option<String>,
}

pub(super) struct Source {
    config: FeedConfig,
    server: Option<Server>,
    intel: Intel,
    index: usize,
    wiring: Wiring,
    metrics: Metrics,
    /// The cause, if this node's last event about the feed is a failure. A file keeps it across a restart.
    recorded_cause: Mutex<Option<String>>,
}

#[derive(Clone)]
pub(super) struct Refresh {
    source: Arc<Source>,
    resume: Option<Resume>,
    failures: u32,
    /// How often each event of a MISP feed has failed, by its UUID.
    failed_events: BTreeMap<String, usize>,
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
        Ok(Self { config, server, intel, index, wiring, metrics, recorded_cause: Mutex::new(None) })
    }

    fn feed(&self) -> &Feed {
        &self.intel.0[self.index]
    }

    fn path(&self) -> PathBuf {
        self.wiring.folder.join(format!("{}.feed", utf8_percent_encode(&self.feed().name, NON_ALPHANUMERIC)))
    }

    fn cause_path(&self) -> PathBuf {
        self.path().with_extension(causes::EXTENSION)
    }

    fn header(&self, updated: Timestamp, resume: Option<Resume>) -> Header {
        Header {
            source: (self.config.kind, self.config.url.clone(), self.config.file.clone()),
            updated,
            resume,
            column: self.config.column.clone(),
        }
    }

    fn saved(&self) -> Result<(Header, Bytes), Failure> {
        let file = Bytes::from(fs::read(self.path())?);
        let end = file.iter().position(|byte| *byte == b'\n').ok_or("it has no header")?;
        let mut header: Header = serde_json::from_slice(&file[..end])?;
        let (kind, url, path) = &header.source;
        // A query often holds the provider's key, which changes.
        let [old, new] =
            [url, &self.config.url].map(|url| url.as_ref().and_then(|url| url.split('?').next()));
        if *kind != self.config.kind || *path != self.config.file || old != new {
            return Err("it is from another source".into());
        }
        if *url != self.config.url {
            header.resume = None;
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
    pub(super) fn restore(mut self) -> Refresh {
        self.recorded_cause = Mutex::new(fs::read_to_string(self.cause_path()).ok());
        let restored = self.saved().and_then(|(header, document)| {
            let now = self.wiring.clock.now();
            let read = |column: Option<&Column>| self.feed().read(self.config.kind, column, &document, now);
            // Released versions saved tables whose first column they used, whatever its heading.
            let reading = read(header.column.as_ref()).or_else(|_| read(Some(&Column::Number(1))))?;
            self.feed().install(reading);
            self.feed().status().updated = Some(header.updated);
            Ok(header.resume)
        });
        if let Err(error) = &restored
            && self.path().exists()
        {
            warn!(target: LOG_TARGET, feed = self.feed().name, %error, "ignoring the saved copy of a threat feed");
        }
        self.metrics.show(&self.feed().status());
        Refresh {
            source: Arc::new(self),
            resume: restored.ok().flatten(),
            failures: 0,
            failed_events: BTreeMap::new(),
        }
    }

    /// Replaces the indicators and the saved copy, unless the document is worse than the last good one. Blocks.
    ///
    /// A document with a gap, or one that withdraws all indicators, is used although the feed is failing.
    fn install(&self, fetched: Fetched, now: Timestamp) -> Result<Option<Resume>, Failure> {
        let reading =
            self.feed().read(self.config.kind, self.config.column.as_ref(), &fetched.document, now)?;
        let fault = reading.fault(self.config.file.is_some());
        let fault = fault.or_else(|| reading.collapse(self.config.min_indicators));
        let is_rejected = fault.is_some() && !reading.is_withdrawal();
        let cause = fetched.gap.or(fault);
        // A refresh that finds nothing new succeeds, so a failing collection is fetched whole.
        let resume = if cause.is_none() { fetched.resume } else { None };
        let header = self.header(now, resume);
        if !is_rejected {
            self.feed().install(reading);
            let folder = self.wiring.folder.display();
            let unsaved = |error| format!("it is in use, but not saved: {folder}: {error}");
            self.save(&header, &fetched.document).map_err(unsaved)?;
        }
        match cause {
            Some(cause) => Err(cause.into()),
            None => Ok(header.resume),
        }
    }

    /// Returns the cause of a failure as one bounded line, without the secrets that the server may have quoted.
    async fn describe(&self, cause: String) -> String {
        let Some((server, (summary, details))) = self.server.as_ref().zip(cause.split_once(": ")) else {
            return cut(cause);
        };
        let redactor = server.redactor().await;
        cut(format!("{summary}: {}", redactor.redact(details)))
    }

    /// Records a change between failure and success. A recovery repeats the cause, by which the alert is grouped.
    async fn record(&self, error: Option<&str>) -> Result<(), aesp_audit::Error> {
        let mut recorded = self.recorded_cause.lock().await;
        let (outcome, cause) = match (error, recorded.as_deref()) {
            (Some(cause), None) => (Outcome::Failure, cause.to_owned()),
            (None, Some(cause)) => (Outcome::Success, cause.to_owned()),
            _ => return Ok(()),
        };
        let name = &self.feed().name;
        let mut event = causes::event(&self.wiring, name, outcome, cause);
        event.details.reason = error.unwrap_or_default().to_owned();
        self.wiring.recorder.append(vec![event]).await?;
        *recorded = error.map(str::to_owned);
        if let Err(error) = self.save_cause(error).await {
            warn!(target: LOG_TARGET, feed = name, %error, "failed to save whether a threat feed is failing");
        }
        Ok(())
    }

    async fn save_cause(&self, cause: Option<&str>) -> io::Result<()> {
        let Some(cause) = cause else { return tokio::fs::remove_file(self.cause_path()).await };
        tokio::fs::create_dir_all(&self.wiring.folder).await?;
        tokio::fs::write(self.cause_path(), cause).await
    }
}

impl Refresh {
    pub(super) fn interval(&self) -> Duration {
        self.source.config.interval()
    }

    async fn refresh(&mut self, now: Timestamp) -> Result<(), Failure> {
        let fetched =
            Box::pin(self.fetch(now)).await.map_err(|error| format!("it can't be read: {error}"))?;
        let Some(fetched) = fetched else { return Ok(()) };
        let source = Arc::clone(&self.source);
        self.resume = spawn_blocking(move || source.install(fetched, now)).await??;
        Ok(())
    }

    /// Returns nothing if a collection has nothing new.
    async fn fetch(&mut self, now: Timestamp) -> Result<Option<Fetched>, Failure> {
        let source = Arc::clone(&self.source);
        let kind = source.config.kind;
        let document = match (&source.server, &source.config.file) {
            (Some(server), _) if kind == FeedKind::Taxii => return self.collection(server, now).await,
            (Some(server), _) => match Folder::served(server) {
                Some(folder) if kind == FeedKind::Misp => return self.events(&folder).await.map(Some),
                _ => server.document().await?,
            },
            (None, Some(file)) => match Folder::local(file.clone()).await {
                Some(folder) if kind == FeedKind::Misp => return self.events(&folder).await.map(Some),
                _ => fetch::file(file).await?,
            },
            (None, None) => return Err("it has neither url nor file".into()),
        };
        Ok(Some(Fetched { document, resume: None, gap: None }))
    }

    async fn collection(&mut self, server: &Server, now: Timestamp) -> Result<Option<Fetched>, Failure> {
        let from = self.resume.clone().filter(|from| now.since(from.fetched_whole) < WHOLE_EVERY);
        let (mut objects, last) =
            server.collection(from.as_ref().map(|from| from.added_after.clone())).await?;
        if from.is_some() && objects.is_empty() {
            return Ok(None);
        }
        let fetched_whole = from.as_ref().map_or(now, |from| from.fetched_whole);
        let resume = last.map(|added_after| Resume { added_after, fetched_whole });
        // Unless the result is saved, the next refresh fetches everything.
        self.resume = None;
        let source = Arc::clone(&self.source);
        let merged = spawn_blocking(move || {
            if from.is_some() {
                let (_, saved) =
                    source.saved().map_err(|error| format!("its saved copy is lost: {error}"))?;
                objects.add(&saved)?;
            }
            Ok::<_, Failure>(objects.document())
        });
        let document = merged.await??;
        Ok(Some(Fetched { document: document.into(), resume, gap: None }))
    }

    async fn events(&mut self, folder: &Folder<'_>) -> Result<Fetched, Failure> {
        let source = Arc::clone(&self.source);
        let saved = spawn_blocking(move || source.saved().ok().map(|(_, document)| document)).await?;
        let update = folder.update(saved, &mut self.failed_events).await?;
        Ok(Fetched { document: update.document, resume: None, gap: update.gap })
    }
}

#[async_trait]
impl Job for Refresh {
    async fn run(&mut self) -> Result<(), JobError> {
        let now = self.source.wiring.clock.now();
        let refreshed = self.refresh(now).await;
        let error = match refreshed {
            Ok(()) => None,
            Err(error) => Some(self.source.describe(error.to_string()).await),
        };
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
