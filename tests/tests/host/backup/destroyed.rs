//! Deletions and erasures after the restore point hold in the restored store, with their records.

use aesp_proto::TenantId;
use aesp_storage::{Commit, Engine, Kind, LmdbEngine, LmdbOptions, Mutation, row_key};
use aesp_tests::{Host, Site, command::json_of, until};
use anyhow::ensure;
use serde_json::{Value, json};

use super::{moment, rfc3339, settings, shipped};

async fn run_as(host: &Host, api_key: &str, line: &str) -> anyhow::Result<Value> {
    let mut command = host.command();
    command.current_dir(host.folder()).env("AESP_API_KEY", api_key).args(line.split(' '));
    json_of(command).await
}

async fn run(host: &Host, line: &str) -> Value {
    run_as(host, host.administrator_key(), line).await.unwrap()
}

async fn status_of(host: &Host, name: &str) -> Value {
    let listed = run(host, "tenant list").await;
    let tenant = listed["tenants"].as_array().unwrap().iter().find(|tenant| tenant["name"] == name);
    tenant.unwrap()["status"].clone()
}

/// The ids of a tenant that is deleted after the restore point, and of one in which an account is erased.
pub(super) struct Doomed {
    deleted: Value,
    erased_in: Value,
}

impl Doomed {
    pub(super) async fn create(host: &Host) -> Self {
        let deleted = run(host, "tenant create gone").await["tenant_id"].clone();
        let erased_in = run(host, "tenant create shop").await["tenant_id"].clone();
        let bob = run(host, "-t shop account create bob --role agent").await;
        // An account gets its key with its first event.
        run_as(host, bob["api_key"].as_str().unwrap(), "session create").await.unwrap();
        Self { deleted, erased_in }
    }

    /// The erasure's record is sealed under a data key that the restored store doesn't have.
    pub(super) async fn destroy(host: &Host) {
        run(host, "key rotate --tenant shop").await;
        run(host, "-t shop audit erase --principal bob --reason asked").await;
        run(host, "key destroy --tenant gone --confirm gone").await;
    }

    /// Checks the output of a restore, and the node that serves on its store.
    pub(super) async fn assert_destroyed(&self, restored: &Value, host: &Host) {
        assert_eq!(restored["keys_destroyed_since"], json!([self.deleted]), "{restored}");
        assert_eq!(restored["audit_keys_destroyed_since"], json!([self.erased_in]), "{restored}");
        assert!(restored["unread_after"].is_null(), "{restored}");
        assert_eq!(status_of(host, "gone").await, "TENANT_DELETED");
        let counted = until("the erased events are counted", async || {
            let listed = run_as(host, host.administrator_key(), "-t shop audit destructions").await?;
            let record = &listed["destructions"][0];
            ensure!(record["reason"] == "asked" && record["events"].as_u64() > Some(0), "{listed}");
            Ok(())
        });
        counted.await.unwrap();
    }
}

#[tokio::test]
async fn a_restore_on_lmdb_repeats_later_deletions_and_erasures() {
    let archive = tempfile::tempdir().unwrap();
    let mut init = settings(archive.path());
    init.push("store.path=lmdb:store".into());
    let site = Site::cluster_from(&init, Vec::new()).await.unwrap();
    let mut host = site.node("n1").await.unwrap();
    let doomed = Doomed::create(&host).await;
    let keyless = run(&host, "tenant create keyless").await;
    let keyless: TenantId = keyless["tenant_id"].as_str().unwrap().parse().unwrap();
    run(&host, "backup now --wait 25").await;
    let point = moment().await;
    Doomed::destroy(&host).await;
    shipped(&host, moment().await).await;
    host.process().stop().await.unwrap();

    let into = host.folder().join("restored");
    let restored = run(&host, &format!("restore --at {} --into {}", rfc3339(point), into.display())).await;
    // As earlier releases restored a tenant that was deleted later.
    let engine = LmdbEngine::open(&into, LmdbOptions::default()).await.unwrap();
    let mutations = vec![Mutation::Clear { key: row_key(keyless, Kind::TENANT_KEYS, &[]) }];
    engine.commit(Commit { mutations, ..Commit::default() }).await.unwrap();
    drop(engine);
    host.set(format!("store.path=lmdb:{}", into.display()));
    host.restart().await.unwrap();
    doomed.assert_destroyed(&restored, &host).await;
    run(&host, "key destroy --tenant keyless --confirm keyless").await;
    assert_eq!(status_of(&host, "keyless").await, "TENANT_DELETED");
}
