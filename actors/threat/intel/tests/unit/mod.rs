//! A node with feeds, on a store in memory. The lists, patterns and events in these tests are model-written.

mod formats;
mod misp;
mod past;
mod patterns;
mod refresh;
mod tables;
mod taxii;

use std::{collections::BTreeMap, fs, sync::Arc};

use aesp_audit::{Opener, Recorder, Writers, events};
use aesp_destination::Destination;
use aesp_keys::Secrets;
use aesp_proto::{
    Entropy, ManualClock, TenantId, Timestamp,
    v1::{AuditEvent, AuditLeaf},
};
use aesp_storage::Store;
use aesp_supervision::Job;
use prometheus::Registry;
use prost::Message;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;

/// 2026-01-01T00:00:00Z.
const NOW: Timestamp = Timestamp(1_767_225_600_000);
const MD5: &str = "0123456789abcdef0123456789abcdef";

struct World {
    wiring: Wiring,
    clock: Arc<ManualClock>,
    folder: TempDir,
    _writers: Writers,
}

impl World {
    async fn new() -> Self {
        let store = Store::for_tests();
        let clock = Arc::new(ManualClock::new(NOW));
        let entropy = Entropy::from_seed(1);
        let started = Recorder::start(store.clone(), clock.clone(), entropy.clone(), Default::default());
        let (recorder, _writers) = started.await.unwrap();
        let folder = TempDir::new().unwrap();
        let secrets = Secrets::new(Vec::new());
        let saved = folder.path().join("feeds");
        let wiring = Wiring { store, recorder, clock: clock.clone(), entropy, secrets, folder: saved };
        Self { wiring, clock, folder, _writers }
    }

    /// Starts a node with one feed, `bad`.
    async fn node(&self, config: &FeedConfig) -> Feeds {
        config.check().unwrap();
        let configs = BTreeMap::from([("bad".to_owned(), config.clone())]);
        Feeds::open(&configs, self.wiring.clone(), &Registry::new()).await.unwrap()
    }

    /// Writes the list, and returns the configuration that reads it.
    fn list(&self, text: &str) -> FeedConfig {
        let file = self.folder.path().join("list.txt");
        fs::write(&file, text).unwrap();
        FeedConfig { file: Some(file), ..FeedConfig::default() }
    }

    fn secret(&self, text: &str) -> Option<aesp_keys::SecretRef> {
        let file = self.folder.path().join(text);
        fs::write(&file, text).unwrap();
        Some(aesp_keys::SecretRef::File(file))
    }

    async fn events(&self, tenant: TenantId, action: &str) -> Vec<AuditEvent> {
        let read = self.wiring.store.run(move |tx| {
            Box::pin(async move {
                let found = events::after(tx, tenant, None, usize::MAX, usize::MAX).await?;
                let leaves =
                    Vec::from_iter(found.into_iter().map(|(_, leaf)| AuditLeaf::decode(leaf).unwrap()));
                let mut opener = Opener::load(tx, tenant).await?;
                opener.learn(tx, &leaves).await?;
                Ok::<_, aesp_audit::Error>(Vec::from_iter(leaves.iter().map(|leaf| opener.event(leaf))))
            })
        });
        read.await.unwrap().into_iter().filter(|event| event.action == action).collect()
    }
}

async fn refresh(node: &mut Feeds) -> Result<(), String> {
    node.refreshes[0].run().await.map_err(|error| error.to_string())
}

fn matched(intel: &Intel, value: &str) -> Option<String> {
    intel.destination(&Destination::parse(value).unwrap(), NOW).map(|hit| hit.indicator)
}

fn assert_matches(intel: &Intel, hits: &[&str], misses: &[&str], source: &str) {
    for hit in hits {
        assert!(matched(intel, hit).is_some(), "{hit} is missed: {source}");
    }
    for miss in misses {
        assert_eq!(matched(intel, miss), None, "{miss} is flagged: {source}");
    }
}

fn list(text: impl AsRef<[u8]>) -> Result<Intel, String> {
    Intel::read("bad", FeedKind::List, text.as_ref(), NOW)
}

fn bundle_text(objects: &[Value]) -> String {
    json!({ "type": "bundle", "id": "bundle--1", "objects": objects }).to_string()
}

fn bundle(objects: &[Value]) -> Intel {
    Intel::read("bad", FeedKind::Stix, bundle_text(objects).as_bytes(), NOW).unwrap()
}

/// Returns the numbers of indicators and of skipped entries.
fn counts(intel: &Intel) -> (usize, usize) {
    (intel.status()[0].indicators, intel.status()[0].skipped)
}

/// Returns a STIX indicator, with `more` replacing its fields.
fn indicator(number: u32, pattern: &str, more: Value) -> Value {
    let mut object = json!({
        "type": "indicator", "spec_version": "2.1", "id": format!("indicator--00000000-0000-4000-8000-{number:012}"),
        "created": "2025-01-01T00:00:00.000Z", "modified": "2025-01-01T00:00:00.000Z",
        "valid_from": "2025-01-01T00:00:00Z", "pattern_type": "stix", "pattern": pattern,
    });
    object.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    object
}

fn domain(number: u32, name: &str, more: Value) -> Value {
    indicator(number, &format!("[domain-name:value = '{name}']"), more)
}
