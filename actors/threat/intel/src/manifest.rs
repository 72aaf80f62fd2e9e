//! Follows a MISP feed: a folder with `manifest.json`, which has each event's UUID and timestamp, and a file `UUID.json` for each event.
//!
//! Source: PyMISP's feed generator (`MISPEvent.manifest`).

use std::{cmp::Reverse, collections::BTreeMap, path::PathBuf};

use bytes::Bytes;
use tokio::task::spawn_blocking;

use super::{
    fetch::{self, Failure, REFRESH_BYTES, Server},
    json::Object,
    misp::Event,
    text::{self, quote},
};

const MANIFEST: &str = "manifest.json";
const MAX_EVENTS: usize = 100_000;
const MAX_NAME_BYTES: usize = 64;
/// Of the attributes of all events, in memory.
const KEPT_BYTES: usize = 1 << 30;
/// After so many failed events the server is taken to be down, and the others wait for the next refresh.
const FAILED_EVENTS: usize = 20;

/// Where the manifest and the events are.
pub(super) enum Folder<'a> {
    Served { server: &'a Server, path: &'a str },
    Local(PathBuf),
}

/// The events of a feed after a refresh.
pub(super) struct Update {
    /// A list of events, with the earlier version of each that couldn't be read.
    pub(super) document: Bytes,
    /// Why some couldn't be read.
    pub(super) gap: Option<String>,
}

/// An event as the manifest has it.
struct Listed {
    uuid: String,
    timestamp: Option<u64>,
}

/// What a refresh starts with.
struct Plan {
    listed: usize,
    /// The saved events that are still listed, by UUID.
    events: BTreeMap<String, Event>,
    /// The newest first.
    changed: Vec<Listed>,
}

impl<'a> Folder<'a> {
    /// Returns nothing if the URL is that of one document: an event or a search.
    pub(super) fn served(server: &'a Server) -> Option<Self> {
        let path = server.path();
        if let Some(path) = path.strip_suffix(MANIFEST).and_then(|path| path.strip_suffix('/')) {
            return Some(Self::Served { server, path });
        }
        let lower = path.to_ascii_lowercase();
        let is_document =
            lower.ends_with(".json") || lower.contains("/restsearch") || lower.contains("/events/view");
        (!is_document).then(|| Self::Served { server, path: path.trim_end_matches('/') })
    }

    /// Returns nothing if the path is that of one document.
    pub(super) async fn local(mut path: PathBuf) -> Option<Self> {
        if path.ends_with(MANIFEST) {
            path.pop();
            return Some(Self::Local(path));
        }
        let is_folder = tokio::fs::metadata(&path).await.is_ok_and(|found| found.is_dir());
        is_folder.then_some(Self::Local(path))
    }

    /// Gets the events that are new or have changed since the `saved` document, and drops those that are no longer listed.
    /// `failed` counts how often each event has failed, so that those come last.
    pub(super) async fn update(
        &self,
        saved: Option<Bytes>,
        failed: &mut BTreeMap<String, usize>,
    ) -> Result<Update, Failure> {
        let manifest = self.get(MANIFEST).await?;
        let plan = spawn_blocking(move || Plan::new(&manifest, &saved.unwrap_or_default())).await?;
        let Plan { listed, mut events, mut changed } = plan.map_err(|why| format!("{MANIFEST}: {why}"))?;
        *failed = changed.iter().filter_map(|wanted| failed.remove_entry(&wanted.uuid)).collect();
        changed.sort_by_key(|wanted| failed.get(&wanted.uuid).copied());
        let mut kept_bytes: usize = events.values().map(Event::bytes).sum();
        let mut fetched_bytes = 0;
        let mut missing = changed.len();
        let mut failures = Vec::new();
        for wanted in &changed {
            match self.event(wanted, &mut fetched_bytes).await {
                Ok(event) => {
                    kept_bytes += event.bytes();
                    kept_bytes -= events.insert(wanted.uuid.clone(), event).map_or(0, |old| old.bytes());
                    missing -= 1;
                }
                Err(error) => {
                    *failed.entry(wanted.uuid.clone()).or_default() += 1;
                    failures.push(format!("{}.json: {error}", wanted.uuid));
                }
            }
            if kept_bytes > KEPT_BYTES {
                return Err(format!("its attributes have more than {KEPT_BYTES} bytes").into());
            }
            let is_busy =
                !failures.is_empty() && matches!(self, Self::Served { server, .. } if server.is_busy());
            if is_busy || failures.len() == FAILED_EVENTS || fetched_bytes > REFRESH_BYTES {
                break;
            }
        }
        let why = failures.first().map_or("the next refresh gets them", String::as_str);
        let gap = (missing > 0).then(|| format!("{missing} of its {listed} events are not read: {why}"));
        let document = spawn_blocking(move || serde_json::to_vec(&Vec::from_iter(events.values()))).await??;
        Ok(Update { document: document.into(), gap })
    }

    async fn event(&self, wanted: &Listed, fetched_bytes: &mut usize) -> Result<Event, Failure> {
        let document = self.get(&format!("{}.json", wanted.uuid)).await?;
        *fetched_bytes += document.len();
        let mut event = spawn_blocking(move || Event::parse(&document)).await??;
        event.shrink();
        event.uuid.clone_from(&wanted.uuid);
        // A file that is older than the manifest says came from a cache, or isn't written yet. It is fetched again next time.
        event.timestamp = wanted.timestamp.map(|listed| listed.min(event.timestamp.unwrap_or(listed)));
        Ok(event)
    }

    async fn get(&self, name: &str) -> Result<Bytes, Failure> {
        match self {
            Self::Served { server, path } => server.document_at(&format!("{path}/{name}")).await,
            Self::Local(path) => fetch::file(&path.join(name)).await,
        }
    }
}

impl Plan {
    fn new(manifest: &[u8], saved: &[u8]) -> Result<Self, String> {
        let all = parse(manifest)?;
        // Without a usable copy, every event counts as changed.
        let saved: Vec<Event> = serde_json::from_slice(saved).unwrap_or_default();
        let mut saved = BTreeMap::from_iter(saved.into_iter().map(|event| (event.uuid.clone(), event)));
        let mut plan = Self { listed: all.len(), events: BTreeMap::new(), changed: Vec::new() };
        for listed in all {
            let mut is_current = false;
            if let Some((uuid, event)) = saved.remove_entry(&listed.uuid) {
                is_current = listed.timestamp.is_some() && listed.timestamp == event.timestamp;
                plan.events.insert(uuid, event);
            }
            if !is_current {
                plan.changed.push(listed);
            }
        }
        plan.changed.sort_by_key(|listed| Reverse(listed.timestamp));
        Ok(plan)
    }
}

fn parse(manifest: &[u8]) -> Result<Vec<Listed>, String> {
    let text = text::plain(manifest)?;
    // PHP writes an empty map as a list.
    if text.trim() == "[]" {
        return Ok(Vec::new());
    }
    let foreign = || format!("it is not the manifest of a MISP feed: {}", quote(&text));
    let members = Object::parse(&text).ok_or_else(foreign)?.0;
    if members.len() > MAX_EVENTS {
        return Err(format!("it has more than {MAX_EVENTS} events"));
    }
    let mut all = Vec::new();
    for (uuid, summary) in members {
        // The name becomes part of a path.
        let is_name = (1..=MAX_NAME_BYTES).contains(&uuid.len())
            && uuid.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        if !is_name {
            return Err(foreign());
        }
        let summary = Object::parse(summary).ok_or_else(foreign)?;
        all.push(Listed { uuid, timestamp: summary.text("timestamp").parse().ok() });
    }
    Ok(all)
}
