//! On a folder, and on SeaweedFS, a real S3 server with an object lock.

use std::{fs, io::Read, path::Path, sync::Arc};

use aesp_counterpart::{Seaweed, program};
use aesp_follow::Follower;
use aesp_keys::Secrets;
use aesp_proto::SystemClock;
use aesp_sinks::{Config, Kind};
use aesp_supervision::Jobs;
use aesp_transparency::{Options, Sealer};
use aesp_witness::{Anchor, Wiring, Witnessing};
use flate2::read::GzDecoder;
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use crate::fixture::{TENANT, World, sink, until};

fn events(compressed: &[u8]) -> Vec<Value> {
    let mut text = String::new();
    GzDecoder::new(compressed).read_to_string(&mut text).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn files(folder: &Path) -> Vec<std::path::PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
    let mut all = Vec::new();
    for entry in entries {
        let path = entry.unwrap().path();
        if path.is_dir() {
            all.extend(files(&path));
        } else if path.extension().is_some_and(|extension| extension == "gz") {
            all.push(path);
        }
    }
    all.sort();
    all
}

fn ids(folder: &Path) -> Vec<String> {
    let all = files(folder).into_iter().flat_map(|path| events(&fs::read(path).unwrap()));
    all.map(|event| event["event_id"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_tenants_events_lie_in_files_of_its_own_in_their_order() {
    let world = World::new().await;
    let folder = world.folder.path().join("out");
    let other = world.tenant().await;
    let mut config = sink(Kind::Objects, format!("file://{}", folder.display()));
    config.batch_events = 10;
    let running = world.start(&[config], &[TENANT, other]).await;
    let first = world.grow(&running, TENANT, 25).await;
    let second = world.grow(&running, other, 15).await;
    until("all are written", async || running.sinks.own_report("soc").unwrap().taken == 40).await;
    assert_eq!(ids(&folder.join(TENANT.to_string())), first);
    assert_eq!(ids(&folder.join(other.to_string())), second);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_sent_again_is_written_once() {
    let world = World::new().await;
    let folder = world.folder.path().join("out");
    let sent = world.log(TENANT, &["tool.a", "tool.b"]).await;
    for life in ["one", "two"] {
        // Another name has another cursor: the same events are sent again.
        let mut config = sink(Kind::Objects, format!("file://{}", folder.display()));
        config.name = life.into();
        let running = world.start(&[config], &[TENANT]).await;
        until("both are written", async || running.sinks.own_report(life).unwrap().taken == 2).await;
    }
    assert_eq!(files(&folder).len(), 1);
    assert_eq!(ids(&folder), sent.iter().map(ToString::to_string).collect::<Vec<_>>());
}

fn on_s3(server: &Seaweed, world: &World, prefix: &str) -> Config {
    let mut config = sink(Kind::Objects, server.target(prefix));
    config.user = Seaweed::ID.into();
    config.secret = Some(world.secret(Seaweed::SECRET).parse().unwrap());
    config
}

/// Returns the names of the objects below a prefix, by the listing's own XML.
async fn names(server: &Seaweed, prefix: &str) -> Vec<String> {
    let listing = server.request("GET", &format!("/?list-type=2&prefix={prefix}"), &[]).await;
    let listing = listing.unwrap().into_body().bytes().await.unwrap();
    let text = String::from_utf8(listing.to_vec()).unwrap();
    let keys = text.split("<Key>").skip(1).map(|rest| rest.split("</Key>").next().unwrap().to_owned());
    keys.filter(|key| key.ends_with(".gz")).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn on_s3_objects_are_locked_and_hold_every_event() {
    let world = World::new().await;
    let Some(weed) = program("AESP_SEAWEED_BIN", "seaweed", "weed") else { return };
    let server = Seaweed::with_object_lock(weed).await.unwrap();
    let mut config = on_s3(&server, &world, "log");
    config.object_lock_days = 3;
    config.timeout_ms = 10_000;
    let running = world.start(&[config], &[TENANT]).await;
    let sent = world.grow(&running, TENANT, 20).await;
    until("all are written", async || running.sinks.own_report("soc").unwrap().taken >= 20).await;
    let names = names(&server, "log").await;
    let mut found = Vec::new();
    for name in &names {
        let object = server.request("GET", &format!("/{name}"), &[]).await.unwrap();
        let bytes = object.into_body().bytes().await.unwrap();
        found.extend(events(&bytes).iter().map(|event| event["event_id"].as_str().unwrap().to_owned()));
    }
    assert_eq!(found[..20], sent);
    server.check_locked(&names[0]).await.unwrap();
    // The anchors of the platform log share the server, which is slow to start.
    let anchor = Box::pin(anchor(&world, on_s3(&server, &world, "anchors"))).await;
    server.check_locked(&format!("anchors/{anchor}")).await.unwrap();
}

/// Has the platform log anchored where this sink would write, and returns the anchor's name.
async fn anchor(world: &World, Config { target, user, secret, .. }: Config) -> String {
    let registry = prometheus::Registry::new();
    let wiring = Wiring {
        store: world.store.clone(),
        ownership: world.shards.clone(),
        recorder: world.recorder.clone(),
        clock: Arc::new(SystemClock),
        entropy: world.entropy.clone(),
        secrets: Secrets::new(Vec::new()),
        metrics: aesp_witness::Metrics::register(&registry).unwrap(),
    };
    let metrics = aesp_transparency::Metrics::register(&registry).unwrap();
    let sealer = Sealer::new(
        world.store.clone(),
        world.recorder.clone(),
        Arc::new(SystemClock),
        world.entropy.clone(),
        metrics,
        Options::default(),
    );
    sealer.await.unwrap().advance(TENANT, world.shards.fence(TENANT.as_bytes()).unwrap()).await.unwrap();
    let anchor = Anchor { target, user, secret, object_lock_days: 3, ..Anchor::default() };
    let witnessing = Witnessing::new(Vec::new(), 0, Some(anchor), wiring);
    let closing = CancellationToken::new();
    witnessing.start(&Jobs::standalone(closing.clone()).await.unwrap());
    until("it is anchored", async || witnessing.known().await.unwrap().1.is_some()).await;
    closing.cancel();
    witnessing.known().await.unwrap().1.unwrap().object
}
