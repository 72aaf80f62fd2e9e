//! The reference topologies, one process a machine, with the localities that their own configuration files say.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use aesp_proto::TenantId;
use aesp_storage::{Engine, FdbEngine, FdbOptions, Kind, Store, row_key};
use aesp_tests::{FdbCluster, localities, until};
use tempfile::TempDir;
use tokio::time::Instant;

use crate::store::{open, options, read, written_within};

/// How long a cluster may be unavailable after the loss of what it survives, with all of it on one busy machine.
const MAX_OUTAGE: Duration = Duration::from_secs(90);

fn topology(name: &str) -> PathBuf {
    Path::new(env!("AESP_REPOSITORY")).join("deploy/foundationdb").join(name)
}

/// The machines of a topology: how many there are of each file.
fn machines(topology: &Path, files: &[(&'static str, &[&'static str])]) -> Vec<Machine> {
    let of = |(file, names): &(&'static str, &[&'static str])| {
        let localities = localities(&topology.join(format!("{file}.conf"))).unwrap();
        names.iter().map(|name| (*name, localities.clone())).collect::<Vec<_>>()
    };
    files.iter().flat_map(of).collect()
}

type Machine = (&'static str, Vec<(String, String)>);

/// The `configure` line of a topology, with a storage engine that starts faster.
fn configure(topology: &Path) -> String {
    let text = std::fs::read_to_string(topology.join("configure.fdbcli")).unwrap();
    let line = text.lines().find(|line| line.starts_with("configure new")).unwrap();
    line.replace(" ssd", " memory")
}

async fn opened(cluster: &FdbCluster) -> (Store, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let store = open(options(&cluster.file(), None), folder.path()).await.unwrap();
    written_within(&store, 1, MAX_OUTAGE).await;
    (store, folder)
}

/// Loses some machines at once: what was committed is there, and commits go on.
async fn survives(cluster: &mut FdbCluster, store: &Store, lost: &[&str]) {
    let last = &row_key(TenantId::PLATFORM, Kind::SESSION, b"the last commit");
    store.run_borrowing(|tx| Box::pin(async move { tx.set_raw(last, b"kept") })).await.unwrap();
    cluster.kill(lost).await.unwrap();
    let outage = written_within(store, 2, MAX_OUTAGE).await;
    println!("{lost:?} lost: commits after {outage:?}");
    let kept = store.run_borrowing(|tx| Box::pin(tx.get_raw(last))).await.unwrap();
    assert_eq!(kept.as_deref(), Some(&b"kept"[..]));
}

/// Returns how many reads the storage servers of a data centre have reported.
async fn served_in(cluster: &FdbCluster, datacenter: &str) -> u64 {
    let status = cluster.status().await.unwrap();
    let processes = status["cluster"]["processes"].as_object().unwrap().values();
    let there = processes.filter(|process| process["locality"]["dcid"] == datacenter);
    let roles = there.flat_map(|process| process["roles"].as_array().unwrap());
    roles.filter_map(|role| role["total_queries"]["counter"].as_u64()).sum()
}

/// Of the reads of a client that names its data centre, most are served there, where a third would be by chance.
async fn reads_nearby(cluster: &FdbCluster, datacenter: &str) {
    const READS: u64 = 10_000;
    let options = FdbOptions { datacenter: Some(datacenter.into()), ..options(&cluster.file(), None) };
    let engine = FdbEngine::open(options).await.unwrap();
    let before = served_in(cluster, datacenter).await;
    for _ in 0..READS / 100 {
        let snapshot = engine.snapshot().await.unwrap();
        for _ in 0..100 {
            snapshot.get(b"any").await.unwrap();
        }
    }
    // Servers report their counts every five seconds. Waiting for the count instead would let their own reads make it up.
    tokio::time::sleep(Duration::from_secs(7)).await;
    let served = served_in(cluster, datacenter).await - before;
    println!("{datacenter} served {served} reads while its client made {READS}");
    assert!(served > READS * 8 / 10);
}

#[cfg_attr(not(fdb_server), ignore = "AESP_TEST_FDB_BIN names no folder with the server's programs")]
#[tokio::test]
async fn three_machines_survive_one() {
    let topology = topology("three-machines");
    let machines = machines(&topology, &[("foundationdb", &["m1", "m2", "m3"])]);
    let mut cluster = FdbCluster::start(&machines, 3, None).unwrap();
    cluster.configured(&configure(&topology)).await.unwrap();
    let (store, _folder) = opened(&cluster).await;
    survives(&mut cluster, &store, &["m2"]).await;
}

#[cfg_attr(not(fdb_server), ignore = "AESP_TEST_FDB_BIN names no folder with the server's programs")]
#[tokio::test]
async fn three_data_halls_survive_one_and_a_machine_of_another() {
    let topology = topology("three-data-halls");
    let files: [(_, &[_]); 3] =
        [("hall-a", &["a1", "a2", "a3"]), ("hall-b", &["b1", "b2", "b3"]), ("hall-c", &["c1", "c2", "c3"])];
    let mut cluster = FdbCluster::start(&machines(&topology, &files), 9, None).unwrap();
    cluster.configured(&configure(&topology)).await.unwrap();
    let status = cluster.status().await.unwrap();
    assert_eq!(status["cluster"]["configuration"]["redundancy_mode"], "three_data_hall");
    let (store, _folder) = opened(&cluster).await;
    survives(&mut cluster, &store, &["a1", "a2", "a3", "b1"]).await;
}

#[cfg_attr(not(fdb_server), ignore = "AESP_TEST_FDB_BIN names no folder with the server's programs")]
#[tokio::test]
async fn three_data_centres_survive_one_and_a_machine_of_another() {
    let topology = topology("three-data-centres");
    let files: [(_, &[_]); 3] =
        [("dc1", &["a1", "a2", "a3"]), ("dc2", &["b1", "b2", "b3"]), ("dc3", &["c1", "c2", "c3"])];
    let mut cluster = FdbCluster::start(&machines(&topology, &files), 9, None).unwrap();
    cluster.configured(&configure(&topology)).await.unwrap();
    let (store, _folder) = opened(&cluster).await;
    reads_nearby(&cluster, "dc3").await;
    survives(&mut cluster, &store, &["a1", "a2", "a3", "b1"]).await;
}

/// Makes the two regions by the steps of their README.
async fn two_regions() -> FdbCluster {
    let topology = topology("two-regions");
    let files: [(_, &[_]); 5] = [
        ("r1a", &["a1", "a2", "a3"]),
        ("r1b", &["s1", "s2"]),
        ("r2a", &["b1", "b2", "b3"]),
        ("r2b", &["t1", "t2"]),
        ("r3", &["c1", "c2", "c3"]),
    ];
    let cluster = FdbCluster::start(&machines(&topology, &files), 1, None).unwrap();
    let line = std::fs::read_to_string(topology.join("configure.fdbcli")).unwrap();
    let line = line.trim().replace("regions.json", &topology.join("regions.json").to_string_lossy());
    cluster.configured(&line).await.unwrap();
    let coordinators = cluster.addresses(&["a1", "a2", "a3", "b1", "b2", "b3", "c1", "c2", "c3"]).join(" ");
    cluster.configured(&format!("coordinators {coordinators}")).await.unwrap();
    cluster
}

#[cfg_attr(not(fdb_server), ignore = "AESP_TEST_FDB_BIN names no folder with the server's programs")]
#[tokio::test]
async fn two_regions_survive_the_data_centre_of_one_without_loss() {
    let mut cluster = two_regions().await;
    let (store, _folder) = opened(&cluster).await;
    survives(&mut cluster, &store, &["a1", "a2", "a3"]).await;
}

#[cfg_attr(not(fdb_server), ignore = "AESP_TEST_FDB_BIN names no folder with the server's programs")]
#[tokio::test]
async fn two_regions_go_on_without_one_when_an_operator_says_so() {
    let mut cluster = two_regions().await;
    let (store, _folder) = opened(&cluster).await;
    // For longer than the lag that the README alerts on, so that the first of them has reached the other region.
    let begun = Instant::now();
    let mut last = 1;
    while begun.elapsed() < Duration::from_secs(10) {
        last += 1;
        written_within(&store, last, MAX_OUTAGE).await;
    }
    cluster.kill(&["a1", "a2", "a3", "s1", "s2"]).await.unwrap();
    assert!(read(&store).await.is_err(), "the cluster does not give up commits by itself");

    let ordered = Instant::now();
    until("the order is taken", async || cluster.cli("force_recovery_with_data_loss r2a").await)
        .await
        .unwrap();
    let kept = until("the store answers", async || Ok(read(&store).await?)).await.unwrap().unwrap();
    written_within(&store, 0, MAX_OUTAGE).await;
    println!(
        "a region lost: commits {:?} after the order; commit {kept} of {last} was kept",
        ordered.elapsed()
    );
    assert!((2..=last).contains(&kept), "{kept} of {last}");
}
