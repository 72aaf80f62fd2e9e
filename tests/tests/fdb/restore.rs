//! What is taken out of FoundationDB's backup while nodes serve: one tenant, and exports.

use std::{fs::File, path::Path, sync::Arc, time::Duration};

use aesp_backup::{ClusterId, logical};
use aesp_proto::{Clock, PrincipalId, SystemClock, TenantId};
use aesp_sdk::v1;
use aesp_storage::{Engine, FdbEngine, FdbOptions, FileKeyProvider, Kind, Range, row_key};
use aesp_tests::{FdbCluster, Host, HostOptions, World, command::json_of, platform, until};
use serde_json::{Value, json};
use tokio::{process::Command, time::timeout};

use crate::{
    backup::{NO_DRILLS, aesp, backed_up, calls, settings},
    store::options,
};

/// Runs a command that waits for FoundationDB's agents; returns what it shows, or complains of.
pub(crate) async fn outcome(mut command: Command) -> Result<Value, String> {
    let ended = timeout(Duration::from_secs(120), command.kill_on_drop(true).output()).await;
    let output = ended.expect("the command ends").unwrap();
    if output.status.success() {
        Ok(serde_json::from_slice(&output.stdout).unwrap())
    } else {
        Err(String::from_utf8_lossy(&output.stderr).into_owned())
    }
}

pub(crate) fn restore(host: &Host, at: &str, into: &FdbCluster, prefix: &str) -> Command {
    let mut command = aesp(host, &["restore", "--at", at, "--prefix", prefix, "--into"]);
    command.arg(into.file());
    command
}

async fn engine(cluster: &FdbCluster, prefix: &str) -> Arc<dyn Engine> {
    let options = FdbOptions { prefix: prefix.into(), ..options(&cluster.file(), None) };
    Arc::new(FdbEngine::open(options).await.unwrap())
}

/// Counts the rows whose keys begin so. Fails if the cluster is locked.
pub(crate) async fn rows(cluster: &FdbCluster, prefix: &str, begin: &[u8]) -> usize {
    let engine = engine(cluster, prefix).await;
    let snapshot = engine.snapshot().await.unwrap();
    snapshot.range(&Range::prefix(begin)).await.unwrap().len()
}

/// The command `aesp` at another store than the Host's own.
fn at_copy(host: &Host, cluster: &FdbCluster, prefix: &str) -> Command {
    let mut command = host.command();
    command.env("AESP_STORE__PATH", format!("fdb:{}", cluster.file().display()));
    command.env("AESP_STORE__FDB__PREFIX", prefix);
    command
}

/// Exports with a pause that no snapshot of FoundationDB outlasts, and returns the number of rows.
#[expect(clippy::disallowed_methods, reason = "the time that passes is what is tested")]
async fn export_slowly(engine: &Arc<dyn Engine>, key: &Path, file: &Path) -> u64 {
    let key = Arc::new(FileKeyProvider::open(key).unwrap());
    let wrapping = logical::Wrapping { source: key, target: None, source_description: "file".into() };
    let cluster = ClusterId("slow".into());
    let kept = Some(Duration::from_secs(3));
    let source = logical::Source { engine, cluster, kept, tenant: None };
    let mut out = File::create(file).unwrap();
    let mut pause = Duration::from_secs(6);
    let on_manifest = &mut |_: &logical::Manifest| std::thread::sleep(std::mem::take(&mut pause));
    logical::export(&source, &wrapping, &SystemClock, &mut out, on_manifest).await.unwrap().manifest.rows
}

#[cfg_attr(not(fdb_server), ignore = "AESP_TEST_FDB_BIN names no folder with the server's programs")]
#[tokio::test]
async fn a_tenant_and_exports_come_from_the_backup_without_keys_destroyed_since() {
    let cluster = FdbCluster::single().await.unwrap();
    let scratch = FdbCluster::single().await.unwrap();
    let archive = tempfile::tempdir().unwrap();
    let init = settings(&cluster, &scratch, archive.path());
    let world = World::with(HostOptions { init, set: vec![NO_DRILLS.into()] }).await.unwrap();
    let host = &world.host;
    let _worker = world.echo().await.unwrap();
    let gone = platform::create_tenant(&world.administrator, "gone").await.unwrap();
    let kept = calls(&world, "early").await;
    let acme: TenantId = world.acme.id().parse().unwrap();
    let agent: PrincipalId = world.agent.principal.principal_id.parse().unwrap();
    let agents_key = row_key(acme, Kind::AUDIT_SUBJECT_KEY, agent.as_bytes());
    let tenants_keys = row_key(gone.id().parse().unwrap(), Kind::TENANT_KEYS, &[]);
    for key in [&agents_key, &tenants_keys] {
        assert_eq!(rows(&cluster, "aesp", key).await, 1);
    }
    let point = backed_up_version(host, &cluster).await.to_string();

    let lost = calls(&world, "late").await;
    let erase = ["-t", "acme", "audit", "erase", "--principal", "assistant", "--reason", "asked for it"];
    json_of(aesp(host, &erase)).await.unwrap();
    let delete = v1::DeleteTenantRequest { tenant_id: gone.id().into(), confirm_name: "gone".into() };
    world.administrator.tenants().delete_tenant(delete).await.unwrap();
    let file = host.folder().join("live.export").display().to_string();
    let export = ["store", "export", "--file", &file];
    let live = until("a small store is exported as it serves", async || json_of(aesp(host, &export)).await);
    assert!(live.await.unwrap()["rows"].as_u64().unwrap() > 100);
    backed_up_version(host, &cluster).await;

    let whole = outcome(restore(host, &point, &scratch, "whole")).await.unwrap();
    assert!(
        whole["keys_destroyed_since"] == json!([gone.id()]) && whole["unread_after"].is_null(),
        "{whole}"
    );
    assert_eq!(whole["audit_keys_destroyed_since"], json!([world.acme.id()]));
    assert_eq!(rows(&scratch, "whole", &row_key(acme, Kind::AUDIT_DESTRUCTION, &[])).await, 1);
    for key in [&agents_key, &tenants_keys] {
        assert_eq!(rows(&scratch, "whole", key).await, 0, "a destroyed key is back");
    }
    let key = host.folder().join("data/master.key");
    let file = host.folder().join("slow.export");
    let exported = export_slowly(&engine(&scratch, "whole").await, &key, &file).await;
    let mut import = at_copy(host, &scratch, "imported");
    import.args(["store", "import", "--file"]).arg(&file);
    assert_eq!(json_of(import).await.unwrap()["rows"], exported);

    let mut one = restore(host, &point, &scratch, "one");
    one.args(["--tenant", world.acme.id()]);
    let one = outcome(one).await.unwrap();
    assert!(one["scope"] == world.acme.id() && one["tenants"] == 2, "it and the platform: {one}");
    assert_eq!(rows(&scratch, "one", &agents_key).await, 0);
    let mut init = settings(&scratch, &cluster, archive.path());
    init.retain(|setting| setting.starts_with("store."));
    let mut new = Host::with(HostOptions { init, set: Vec::new() }).await.unwrap();
    world.move_acme(at_copy(host, &scratch, "one"), &mut new).await.unwrap();
    let log = world.acme.through(new.administrator().unwrap()).export().await.unwrap();
    let log = String::from_utf8(log).unwrap();
    assert!(kept.iter().all(|event| log.contains(event)) && !lost.iter().any(|event| log.contains(event)));
    calls(&world, "still").await;
}

/// Waits until all that is committed can be restored, and returns a version that has it. Times in a status are whole seconds.
pub(crate) async fn backed_up_version(host: &Host, cluster: &FdbCluster) -> u64 {
    let engine = engine(cluster, "aesp").await;
    let now = engine.snapshot().await.unwrap().version();
    for _ in 0..3 {
        let version = backed_up(host, SystemClock.now()).await.restorable_version;
        if version >= now {
            return version;
        }
    }
    panic!("the backup stays before version {now}");
}
