//! FoundationDB's backup with bad input, and without the node that took it.

use std::{
    fs,
    path::{Path, PathBuf},
};

use aesp_proto::{Clock, SystemClock, TenantId};
use aesp_storage::{FdbOptions, FileKeyProvider, Kind, Store, row_key};
use aesp_tests::{FdbCluster, HostOptions, Site, World, balanced, platform, scrape, until};
use anyhow::ensure;
use tokio::process::Command;

use crate::{
    backup::{NO_DRILLS, aesp, backed_up, calls, settings},
    restore::{backed_up_version, outcome, restore, rows},
    store::options,
};

/// A file of a backup as it was written.
type Written = (PathBuf, Vec<u8>);
type Damage = fn(&mut Vec<u8>);

fn files(folder: &Path) -> Vec<Written> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files(&path));
        } else if let Ok(bytes) = fs::read(&path) {
            found.push((path, bytes));
        }
    }
    found
}

/// Returns what a command complains of while the files are damaged.
async fn refused_with(files: &[Written], damage: Damage, command: Command) -> String {
    for (path, bytes) in files {
        let mut bytes = bytes.clone();
        damage(&mut bytes);
        fs::write(path, bytes).unwrap();
    }
    let said = outcome(command).await.unwrap_err();
    for (path, bytes) in files {
        fs::write(path, bytes).unwrap();
    }
    said
}

/// Changes the keys of the platform's principals, to which their seals are bound.
fn misplace(bytes: &mut [u8]) {
    let start = [b"aesp\0".as_slice(), &row_key(TenantId::PLATFORM, Kind::PRINCIPAL, &[])].concat();
    for at in 0..bytes.len().saturating_sub(start.len() + 8) {
        if bytes[at..].starts_with(&start) {
            bytes[at + start.len() + 8] ^= 1;
        }
    }
}

/// Changes the action of audit events, and leaves the form of the file as it is.
fn forge(bytes: &mut [u8]) {
    const ACTION: &[u8] = b"tool.invoke";
    while let Some(at) = bytes.windows(ACTION.len()).position(|part| part == ACTION) {
        bytes[at] = b'f';
    }
}

#[cfg_attr(not(fdb_server), ignore = "AESP_TEST_FDB_BIN names no folder with the server's programs")]
#[tokio::test]
async fn bad_input_is_refused_and_leaves_no_cluster_locked() {
    let cluster = FdbCluster::single().await.unwrap();
    let scratch = FdbCluster::single().await.unwrap();
    let archive = tempfile::tempdir().unwrap();
    let init = settings(&cluster, &scratch, archive.path());
    let mut world = World::with(HostOptions { init, set: vec![NO_DRILLS.into()] }).await.unwrap();
    let _worker = world.echo().await.unwrap();
    calls(&world, "early").await;
    backed_up_version(&world.host, &cluster).await;
    world.host.process().kill().await.unwrap();
    let host = &world.host;
    let latest = |prefix: &str| restore(host, "latest", &scratch, prefix);

    let mut foreign = latest("copy");
    let key = host.folder().join("other.key");
    FileKeyProvider::create(&key).unwrap();
    foreign.env("AESP_KEYS__MASTER_KEY_FILE", &key);
    let said = outcome(foreign).await.unwrap_err();
    assert!(said.contains("master key does not open"), "{said}");
    assert_eq!(rows(&scratch, "copy", &[]).await, 0);

    let backup = fs::read_dir(archive.path().join("aesp")).unwrap().map(|entry| entry.unwrap().path());
    let backup = backup.filter(|path| path.join("kvranges").exists()).max().unwrap();
    let snapshot = files(&backup.join("kvranges"));
    let log = files(&backup.join("logs"));
    let damages: [(&[Written], Damage, &str); 4] = [
        (&snapshot, |bytes| bytes.truncate(10), "Corrupted backup data"),
        (&log, |bytes| bytes.truncate(10), "Corrupted backup data"),
        (&snapshot, |bytes| bytes.insert(0, 7), "Unsupported backup file version"),
        (&snapshot, Vec::clear, "holds no store"),
    ];
    for (files, damage, expected) in damages {
        let said = refused_with(files, damage, latest("copy")).await;
        assert!(said.contains("is damaged") && said.contains(expected), "{expected}: {said}");
        assert_eq!(rows(&scratch, "copy", &[]).await, 0, "{expected}");
    }

    let all = [snapshot, log].concat();
    let said = refused_with(&all, |bytes| misplace(bytes), latest("altered")).await;
    assert!(said.contains("sealed rows are altered"), "{said}");

    let said = refused_with(&all, |bytes| forge(bytes), latest("forged")).await;
    assert!(said.contains("does not verify"), "{said}");
    let key = FileKeyProvider::open(&host.folder().join("data/master.key")).unwrap();
    let forged = FdbOptions { prefix: "forged".into(), ..options(&scratch.file(), None) };
    let forged = Store::fdb(forged, std::sync::Arc::new(key)).await.unwrap();
    let start = aesp_backup::restore_epoch::check(&forged).await;
    assert!(
        matches!(start, Err(aesp_backup::restore_epoch::Error::Unfinished)),
        "nodes are kept away: {start:?}"
    );

    let there = rows(&scratch, "forged", &[]).await;
    let said = outcome(latest("forged")).await.unwrap_err();
    assert!(said.contains("is in use"), "{said}");
    assert_eq!(rows(&scratch, "forged", &[]).await, there);

    // As a node leaves it that is killed in a drill: begun, locked, without agents.
    let mut cut_off = Command::new(scratch.programs().join("fdbrestore"));
    cut_off.args(["start", "-t", "aesp-aesp-drill", "-k", r"aesp\x00 aesp\x01", "--dest-cluster-file"]);
    cut_off.arg(scratch.file()).arg("-r").arg(format!("file://{}", backup.display()));
    let begun = cut_off.output().await.unwrap();
    assert!(begun.status.success(), "{begun:?}");
    assert_eq!(outcome(aesp(host, &["drill", "--no-record"])).await.unwrap()["passed"], true);
}

#[cfg_attr(not(fdb_server), ignore = "AESP_TEST_FDB_BIN names no folder with the server's programs")]
#[tokio::test]
async fn the_node_that_leads_the_backup_is_killed_and_the_other_goes_on() {
    let cluster = FdbCluster::single().await.unwrap();
    let scratch = FdbCluster::single().await.unwrap();
    let archive = tempfile::tempdir().unwrap();
    let init = settings(&cluster, &scratch, archive.path());
    let site = Site::cluster_from(&init, vec![NO_DRILLS.into()]).await.unwrap();
    let mut nodes = vec![site.node("n1").await.unwrap(), site.node("n2").await.unwrap()];
    balanced(&nodes[0].administrator().unwrap(), 2).await.unwrap();
    backed_up(&nodes[0], SystemClock.now()).await;
    let before = outcome(aesp(&nodes[0], &["backup", "list"])).await.unwrap();
    let leader = until("one of them leads", async || {
        let first = scrape(&nodes[0], "aesp_backup_leader").await.unwrap_or_default() > 0.5;
        let second = scrape(&nodes[1], "aesp_backup_leader").await.unwrap_or_default() > 0.5;
        ensure!(first != second, "both or none");
        Ok(usize::from(second))
    })
    .await
    .unwrap();
    nodes.remove(leader).process().kill().await.unwrap();

    let left = &nodes[0];
    let administrator = nodes[0].administrator().unwrap();
    balanced(&administrator, 1).await.unwrap();
    let later = platform::create_tenant(&administrator, "later").await.unwrap();
    backed_up_version(left, &cluster).await;
    let restored = outcome(restore(left, "latest", &scratch, "copy")).await.unwrap();
    let backup = restored["backup_id"].as_str().unwrap();
    let first = before["backups"][0]["backup_id"].as_str().unwrap();
    assert!(first.starts_with(backup), "the same backup goes on: {before} {restored}");
    let later: TenantId = later.id().parse().unwrap();
    assert!(rows(&scratch, "copy", later.as_bytes()).await > 0);
}
