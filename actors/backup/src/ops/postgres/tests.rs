use std::{sync::Arc, time::Duration};

use aesp_audit::{Event, Options, Query, Recorder, query};
use aesp_proto::{
    Clock, Entropy, ManualClock, PrincipalId, TenantId, Timestamp,
    v1::{EventType, Outcome},
};
use aesp_storage::{
    AuditKeyName, Commit, Destroyed, Engine, Error as StoreError, FileKeyProvider, KeyProvider, Kind,
    MemoryEngine, MemoryOptions, Mutation, Range, Row, Store, encode, row_key,
};
use aesp_tenant::{NewTenant, Status};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use tokio::time::sleep;

use super::{Adopted, Adoption, Database, PostgresDrill, adopt::adopt, drill::drill};
use crate::{
    ops::{Drilled, Error, census::everything, last_drill},
    restore_epoch,
};

const NOW: Timestamp = Timestamp(1_800_000_000_000);
const KEPT: TenantId = TenantId::from_bytes([7; 16]);
const DELETED: TenantId = TenantId::from_bytes([8; 16]);
const ERASED: PrincipalId = PrincipalId::from_bytes([9; 16]);
const WATCH: Duration = Duration::from_millis(300);

/// As the first node stores the cluster's id.
#[derive(Serialize, Deserialize)]
struct Setting {
    value: String,
}

impl Row for Setting {
    const KIND: Kind = Kind::CLUSTER;
    const SEALED: bool = false;
    type Key = String;
}

struct World {
    key: Arc<dyn KeyProvider>,
    clock: Arc<ManualClock>,
    entropy: Entropy,
    _folder: TempDir,
}

impl World {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let key = Arc::new(FileKeyProvider::create(&folder.path().join("master.key")).unwrap());
        Self { key, clock: Arc::new(ManualClock::new(NOW)), entropy: Entropy::from_seed(5), _folder: folder }
    }

    fn clock(&self) -> Arc<dyn Clock> {
        Arc::clone(&self.clock) as Arc<dyn Clock>
    }

    fn open(&self, engine: Arc<dyn Engine>) -> Database {
        let store =
            Store::new(Arc::clone(&engine), Arc::clone(&self.key), self.clock(), self.entropy.clone());
        Database { name: "a database".into(), engine, store }
    }

    fn empty(&self) -> Database {
        self.open(Arc::new(MemoryEngine::new(MemoryOptions::default())))
    }

    /// Returns a store with two tenants, a person's key, and an event in two logs.
    async fn served(&self, cluster: &'static str) -> Database {
        let database = self.empty();
        database.store.initialise().await.unwrap();
        let filled = database.store.run(move |tx| {
            Box::pin(async move {
                tx.put(TenantId::PLATFORM, &"id".to_owned(), &Setting { value: cluster.into() }).await?;
                for (id, name) in [(KEPT, "kept"), (DELETED, "deleted")] {
                    let new = NewTenant {
                        id,
                        name: name.into(),
                        display_name: String::new(),
                        quotas: Default::default(),
                        metadata: Default::default(),
                    };
                    aesp_tenant::create(tx, new, NOW).await?;
                }
                Ok::<_, anyhow::Error>(())
            })
        });
        filled.await.unwrap();
        database.store.run(|tx| Box::pin(tx.subject_sealer(KEPT, ERASED))).await.unwrap();
        self.record(&database, &[TenantId::PLATFORM, KEPT]).await;
        database
    }

    /// Appends an event to the log of each tenant.
    async fn record(&self, database: &Database, tenants: &[TenantId]) {
        let started =
            Recorder::start(database.store.clone(), self.clock(), self.entropy.clone(), Options::default());
        let (recorder, writers) = started.await.unwrap();
        for tenant in tenants {
            let event = Event::new(
                &self.entropy,
                *tenant,
                EventType::ToolInvocation,
                "tool.invoke",
                Outcome::Success,
            );
            recorder.append(vec![event]).await.unwrap();
        }
        drop(recorder);
        writers.stop().await;
    }

    /// Lets a minute pass, in which nodes serve on the database.
    async fn serve_on(&self, database: &Database) {
        self.clock.advance(Duration::from_secs(60));
        self.record(database, &[TenantId::PLATFORM]).await;
    }

    async fn copy(&self, of: &Database) -> Database {
        let rows = of.engine.snapshot().await.unwrap().range(&everything()).await.unwrap();
        let mutations =
            rows.into_iter().map(|(key, value)| Mutation::Set { key: key.to_vec(), value }).collect();
        let copy = self.empty();
        copy.engine.commit(Commit { mutations, ..Commit::default() }).await.unwrap();
        copy
    }

    async fn adopt(&self, restored: &Database, later: &[Database], verify: bool) -> Result<Adopted, Error> {
        let adoption = Adoption { restored, later, verify, watch_for: WATCH };
        Box::pin(adopt(adoption, self.clock(), &self.entropy, &mut |_| {})).await
    }

    async fn drill(&self, restored: &Database, live: &Database) -> Result<Drilled, Error> {
        let began = NOW.plus(Duration::from_secs(60));
        let wanted = PostgresDrill { restored, live: Some(live), began, watch_for: WATCH };
        Box::pin(drill(wanted, &*self.clock, &self.entropy, &mut |_| {})).await
    }
}

async fn actions(database: &Database) -> Vec<String> {
    let page = query(&database.store, &Query::new(KEPT)).await.unwrap();
    page.events.into_iter().map(|event| event.action).collect()
}

async fn keys_of_erased(database: &Database) -> usize {
    database.store.run(|tx| Box::pin(tx.audit_subjects(KEPT, ERASED))).await.unwrap().len()
}

/// Changes the last byte of the first row of a kind.
async fn alter(database: &Database, kind: Kind) {
    let first = Range::prefix(&row_key(KEPT, kind, &[])).limit(1);
    let (key, value) = database.engine.snapshot().await.unwrap().range(&first).await.unwrap().remove(0);
    let mut value = value.to_vec();
    *value.last_mut().unwrap() ^= 1;
    let mutations = vec![Mutation::Set { key: key.to_vec(), value: value.into() }];
    database.engine.commit(Commit { mutations, ..Commit::default() }).await.unwrap();
}

#[tokio::test]
async fn keys_that_a_later_state_records_as_destroyed_are_removed() {
    let world = World::new();
    let later = world.served("one").await;
    let consent = &row_key(KEPT, Kind::CONSENT, &encode(&ERASED));
    later.store.run_borrowing(|tx| Box::pin(async move { tx.set_raw(consent, b"given") })).await.unwrap();
    let restored = world.copy(&later).await;
    let destroyed = later.store.run(|tx| {
        Box::pin(async move {
            aesp_tenant::delete(tx, DELETED).await?;
            let why = Destroyed { at: NOW, by: None, rule: String::new(), reason: "asked".into() };
            for subject in tx.audit_subjects(KEPT, ERASED).await? {
                tx.destroy_audit_key(KEPT, AuditKeyName::Subject(subject), &why).await?;
            }
            Ok::<_, anyhow::Error>(())
        })
    });
    destroyed.await.unwrap();
    assert_eq!(keys_of_erased(&restored).await, 1);

    let later = [later];
    let adopted = world.adopt(&restored, &later, true).await.unwrap();
    assert_eq!((adopted.destroyed.as_slice(), adopted.time), (&[DELETED][..], NOW));
    assert_eq!(keys_of_erased(&restored).await, 0);
    let keys = restored.store.run(|tx| Box::pin(tx.tenant_keys(DELETED))).await;
    assert!(matches!(keys, Err(StoreError::KeyDestroyed { .. })));
    let tenant = restored.store.run(|tx| Box::pin(aesp_tenant::get(tx, DELETED))).await.unwrap();
    assert_eq!(tenant.status, Status::Deleted);
    assert_eq!(adopted.erased_in, [KEPT]);
    let records = restored.store.run(|tx| Box::pin(tx.destroyed_subjects(KEPT, ERASED))).await.unwrap();
    assert!(matches!(records.as_slice(), [(_, row)] if row.reason == "asked"), "{records:?}");
    let left = restored.store.run_borrowing(|tx| Box::pin(async move { tx.get_raw(consent).await })).await;
    assert!(left.unwrap().is_none(), "an erasure removes the subject's consents");
    restore_epoch::check(&restored.store).await.unwrap();
    assert_eq!(actions(&restored).await, ["tool.invoke", "store.restored"]);

    let again = world.adopt(&restored, &later, true).await.unwrap();
    assert!(again.destroyed.is_empty() && again.erased_in.is_empty(), "{again:?}");
    assert!(
        again.new_epoch.log_epoch > adopted.new_epoch.log_epoch,
        "a second failover needs a second epoch"
    );
}

#[tokio::test]
async fn only_a_state_after_the_restore_point_ends_the_warning() {
    let world = World::new();
    let original = world.served("one").await;
    let earlier = world.copy(&original).await;
    world.serve_on(&original).await;
    let restored = world.copy(&original).await;
    let same = world.copy(&original).await;
    world.serve_on(&original).await;
    world.clock.advance(Duration::from_secs(60));
    // Neither this adoption nor the following ones make a database newer.
    world.adopt(&earlier, &[], true).await.unwrap();
    for later in [vec![], vec![earlier], vec![same]] {
        let adopted = world.adopt(&restored, &later, true).await.unwrap();
        assert!(adopted.unread_after().is_some(), "{adopted:?}");
    }
    let adopted = world.adopt(&restored, &[original], true).await.unwrap();
    assert_eq!(adopted.unread_after(), None, "{adopted:?}");
    assert_eq!(adopted.later_to, Some(NOW.plus(Duration::from_secs(120))));
}

#[tokio::test]
async fn a_drill_of_the_former_database_does_not_count_after_an_adoption() {
    let world = World::new();
    let live = world.served("one").await;
    let copy = world.copy(&live).await;
    let row = &world.drill(&copy, &live).await.unwrap().row;
    live.store.run_borrowing(|tx| Box::pin(row.keep(tx))).await.unwrap();
    let restored = world.copy(&live).await;
    assert!(restored.store.run(|tx| Box::pin(last_drill(tx))).await.unwrap().is_some());
    world.adopt(&restored, &[], true).await.unwrap();
    assert_eq!(restored.store.run(|tx| Box::pin(last_drill(tx))).await.unwrap(), None);

    assert!(matches!(world.drill(&live, &restored).await, Err(Error::OtherEpoch(_))));
    let backup = world.copy(&restored).await;
    let row = world.drill(&backup, &restored).await.unwrap().row;
    assert!(row.passed, "{row:?}");
}

#[tokio::test]
async fn the_wrong_database_is_refused_and_left_as_it_was() {
    let world = World::new();
    let own = world.served("one").await;
    let alias = world.open(Arc::clone(&own.engine));
    let other = world.served("two").await;
    assert!(matches!(world.drill(&alias, &own).await, Err(Error::SameDatabase(_))));
    assert!(matches!(world.drill(&other, &own).await, Err(Error::OtherCluster { .. })));
    assert!(matches!(world.adopt(&own, &[alias], true).await, Err(Error::SameDatabase(_))));
    assert!(matches!(world.adopt(&own, &[other], true).await, Err(Error::OtherCluster { .. })));
    assert!(matches!(world.adopt(&own, &[world.empty()], true).await, Err(Error::NoStore(_))));
    restore_epoch::check(&own.store).await.unwrap();
    assert_eq!(actions(&own).await, ["tool.invoke"]);

    let empty = world.empty();
    assert!(matches!(world.adopt(&empty, &[], true).await, Err(Error::NoStore(_))));
    assert!(empty.engine.snapshot().await.unwrap().range(&everything()).await.unwrap().is_empty());

    own.store.run(|tx| Box::pin(restore_epoch::lock_out_nodes(tx, "import"))).await.unwrap();
    let half = world.adopt(&own, &[], true).await;
    assert!(matches!(half, Err(Error::RestoreEpoch(restore_epoch::Error::Unfinished))), "{half:?}");
}

#[tokio::test(start_paused = true)]
async fn nothing_is_adopted_while_a_node_serves_on_the_original() {
    let world = World::new();
    let original = world.served("one").await;
    let restored = world.copy(&original).await;
    let store = original.store.clone();
    let renewing = async {
        for beat in 0..=u64::MAX {
            let key = &row_key(TenantId::PLATFORM, Kind::NODE, &[1; 8]);
            store
                .run_borrowing(|tx| Box::pin(async move { tx.set_raw(key, &beat.to_be_bytes()) }))
                .await
                .unwrap();
            sleep(WATCH / 4).await;
        }
    };
    let later = [original];
    let refusing = async {
        sleep(WATCH).await;
        world.adopt(&restored, &later, true).await
    };
    tokio::select! {
        () = renewing => unreachable!(),
        refused = refusing => assert!(matches!(refused, Err(Error::InUse(_))), "{refused:?}"),
    }
    restore_epoch::check(&restored.store).await.unwrap();
}

#[tokio::test]
async fn a_log_that_does_not_verify_keeps_nodes_out_until_it_is_adopted_unverified() {
    let world = World::new();
    let restored = world.copy(&world.served("one").await).await;
    alter(&restored, Kind::AUDIT_EVENT).await;
    world.adopt(&restored, &[], true).await.unwrap_err();
    assert!(matches!(restore_epoch::check(&restored.store).await, Err(restore_epoch::Error::Unadopted)));
    world.adopt(&restored, &[], false).await.unwrap();
    restore_epoch::check(&restored.store).await.unwrap();
}

#[tokio::test]
async fn a_drill_counts_from_the_start_of_the_restore_and_fails_on_an_altered_or_empty_copy() {
    let world = World::new();
    let live = world.served("one").await;
    let copy = world.copy(&live).await;
    let version = copy.version().await.unwrap();
    world.clock.advance(Duration::from_secs(600));
    let row = world.drill(&copy, &live).await.unwrap().row;
    assert!(row.passed && row.rpo_ms == 60_000 && row.rto_ms >= 540_000, "{row:?}");
    assert_eq!(copy.version().await.unwrap(), version, "the copy is only read");

    alter(&copy, Kind::AUDIT_SUBJECT_KEY).await;
    assert!(!world.drill(&copy, &live).await.unwrap().row.passed);
    let empty = world.drill(&world.empty(), &live).await.unwrap();
    assert!(matches!(empty.error, Some(Error::NoStore(_))));
}
