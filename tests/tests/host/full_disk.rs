use std::{
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use aesp_sdk::{Error, ErrorCode, Session, v1};
use aesp_tests::{HostOptions, World, command::json_of, peers, scrape, soon, until};
use anyhow::ensure;
use serde_json::json;

use crate::{
    backup::{aesp, moment, settings, shipped, status},
    support::{DENIALS, refused},
};

/// A folder on a disk of its own, which can be filled. Only root may mount one.
struct SmallDisk {
    path: PathBuf,
}

impl SmallDisk {
    /// Puts the folder's content on a small disk that is mounted in its place.
    fn under(folder: &Path, megabytes: u32) -> Option<Self> {
        let aside = folder.with_extension("aside");
        std::fs::rename(folder, &aside).unwrap();
        std::fs::create_dir(folder).unwrap();
        let disk = Self::mount(folder, megabytes)?;
        // The lock file of an environment that nobody uses is made again.
        std::fs::copy(aside.join("data.mdb"), folder.join("data.mdb")).unwrap();
        Some(disk)
    }

    fn mount(folder: &Path, megabytes: u32) -> Option<Self> {
        let mut mount = Command::new("mount");
        let mount =
            mount.args(["-t", "tmpfs", "-o", &format!("size={megabytes}m,mode=700"), "tmpfs"]).arg(folder);
        let mounted = mount.output();
        if !mounted.as_ref().is_ok_and(|output| output.status.success()) {
            peers::skip(&format!("only root can mount a small disk: {mounted:?}"));
            return None;
        }
        Some(Self { path: folder.to_owned() })
    }

    /// Takes all the room that is left.
    fn fill(&self) -> PathBuf {
        let ballast = self.path.join("ballast");
        let of = format!("of={}", ballast.display());
        let filled = Command::new("dd").args(["if=/dev/zero", &of, "bs=4k"]).output().unwrap();
        assert!(!filled.status.success(), "the disk has no end");
        ballast
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // Lazily: the node may hold it still.
        let unmounted = Command::new("umount").arg("--lazy").arg(&self.path).status();
        assert!(unmounted.is_ok_and(|status| status.success()) || std::thread::panicking());
    }
}

#[tokio::test]
async fn a_full_disk_refuses_calls_takes_revocations_and_loses_nothing() {
    let mut world = World::new().await.unwrap();
    world.host.process().stop().await.unwrap();
    // Dropped after the host, which uses it.
    let store = world.host.folder().join("data/store");
    let Some(disk) = SmallDisk::under(&store, 64) else { return };
    world.host.restart().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let session = until("a session opens", async || world.session().await).await.unwrap();
    let ballast = disk.fill();

    // Results large enough to fill what the store has allocated ahead.
    let text = "x".repeat(300_000);
    let mut acknowledged = Vec::new();
    let refusal: Error = loop {
        let id = format!("call-{}", acknowledged.len());
        let call = session.call("echo", json!({ "text": text })).with_invocation_id(&id);
        match soon("the call is answered", call.timeout(Duration::from_secs(10)).send()).await.unwrap() {
            Ok(result) => acknowledged.push((id, result.event_id)),
            Err(error) => break error,
        }
        assert!(acknowledged.len() < 1_000, "the disk is finite");
    };
    assert_eq!(refusal.code(), ErrorCode::ServiceUnavailable, "{refusal}");
    assert!(!refusal.message().is_empty());
    println!("{} calls were recorded before the disk was full", acknowledged.len());

    let principal = &world.agent.principal.principal_id;
    world.acme.revoke_role(principal, "caller").await.expect("a right can be taken on a full disk");

    std::fs::remove_file(ballast).unwrap();
    // The right is gone, and that is recorded again.
    let after = until("refusals are recorded again", async || {
        match session.call("echo", json!({ "text": "x" })).await {
            Err(error) if error.code() == ErrorCode::ServiceUnavailable => Err(error.into()),
            other => Ok(other.map(|result| result.event_id)),
        }
    });
    refused(after.await.unwrap(), &DENIALS);
    let log = String::from_utf8(world.acme.export().await.unwrap()).unwrap();
    for (id, event) in &acknowledged {
        assert!(log.contains(event), "{id} was answered and is not in the log");
    }
    let fresh = world.acme.account("fresh", &["caller"]).await.unwrap().client(&world.host).unwrap();
    let fresh = fresh.session(aesp_tests::HOUR).await.unwrap();
    fresh.call("echo", json!({ "text": "on" })).await.unwrap().into_content().unwrap();
    world.host.process().stop().await.unwrap();
    drop(disk);
}

/// Waits until the platform's log has this event about that part of the backups.
async fn wait_for_event(world: &World, action: &str, what: &str) {
    until("it is on record", async || {
        let query = v1::QueryEventsRequest { action: action.into(), ..Default::default() };
        let events = world.administrator.audit().query_events(query).await?.into_inner().events;
        let found = events
            .iter()
            .any(|event| event.metadata.get("what").is_some_and(|wait_for_event| wait_for_event == what));
        ensure!(found, "no {action} of {what}: {events:?}");
        Ok(())
    })
    .await
    .unwrap();
}

/// Waits until that part of the backups has failed. By the metric, since each query of the log makes it longer.
async fn failed(world: &World, what: &str) {
    let metric = format!("aesp_backup_failures_total{{what=\"{what}\"}}");
    until("the failure is counted", async || {
        ensure!(scrape(&world.host, &metric).await? > 0.0, "{metric} is 0");
        Ok(())
    })
    .await
    .unwrap();
    wait_for_event(world, "backup.failed", what).await;
}

/// Makes calls whose outcomes take more than a megabyte, and returns their events.
async fn megabyte(session: &Session, prefix: &str) -> Vec<String> {
    let mut events = Vec::new();
    for n in 0..24 {
        let call = session.call("echo", json!({ "text": "x".repeat(50_000) }));
        let call = call.with_invocation_id(format!("{prefix}-{n}"));
        events.push(soon("the call is answered", call.send()).await.unwrap().unwrap().event_id);
    }
    events
}

#[tokio::test]
async fn an_archive_that_fills_during_a_snapshot_is_reported_and_nothing_is_lost() {
    let folder = tempfile::tempdir().unwrap();
    let Some(disk) = SmallDisk::mount(folder.path(), 32) else { return };
    let archive = folder.path().join("archive");
    let target = format!("file://{}", archive.display());
    let mut world = World::with(HostOptions { set: settings(&archive), ..Default::default() }).await.unwrap();
    let _worker = world.echo().await.unwrap();
    let session = world.session().await.unwrap();
    let mut answered = megabyte(&session, "before").await;
    // The journal is shipped beside the first snapshot, and may be there sooner.
    let first = until("the first snapshot is complete", async || {
        let status = status(&world.host).await?;
        ensure!(!status.last_snapshot.is_empty(), "{status:?}");
        Ok(status.last_snapshot)
    });
    let first = first.await.unwrap();
    shipped(&world.host, moment().await).await;

    // Room for the beginning of a snapshot, and not for its end.
    let room = folder.path().join("room");
    std::fs::write(&room, vec![0_u8; 400_000]).unwrap();
    let ballast = disk.fill();
    std::fs::remove_file(room).unwrap();
    world.administrator.backup().start_backup(v1::StartBackupRequest {}).await.unwrap();
    failed(&world, "snapshot").await;
    // Calls go on, and their journal does not fit either.
    answered.extend(megabyte(&session, "meanwhile").await);
    failed(&world, "ship").await;
    failed(&world, "age").await;
    let full = status(&world.host).await.unwrap();
    assert!(full.trouble.contains("is full") && full.last_snapshot == first, "{full:?}");

    std::fs::remove_file(ballast).unwrap();
    for what in ["snapshot", "ship", "age"] {
        wait_for_event(&world, "backup.recovered", what).await;
    }
    shipped(&world.host, moment().await).await;
    let well = status(&world.host).await.unwrap();
    assert_ne!(well.last_snapshot, first);
    // The first snapshot leads to the end: the journal has no gap.
    let verified = json_of(aesp(&world.host, &target, &["backup", "verify", &first])).await.unwrap();
    assert!(verified["restorable_version"].as_u64().unwrap() >= well.restorable_version, "{verified}");

    world.host.process().kill().await.unwrap();
    let into = world.host.folder().join("restored");
    let mut restore = aesp(&world.host, &target, &["restore", "--at", "latest", "--into"]);
    restore.arg(&into);
    assert_eq!(json_of(restore).await.unwrap()["backup_id"], well.last_snapshot);
    world.host.set(format!("store.path=lmdb:{}", into.display()));
    world.host.restart().await.unwrap();
    let acme = world.acme.through(world.host.administrator().unwrap());
    let log = until("the log is exported", async || acme.export().await).await.unwrap();
    let log = String::from_utf8(log).unwrap();
    assert!(answered.iter().all(|event| log.contains(event)), "an answered call is not in the log");
    world.host.process().kill().await.unwrap();
}
