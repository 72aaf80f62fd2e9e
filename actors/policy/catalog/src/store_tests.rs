//! A catalogue in a store: its limit, its indexes, and the copies in memory that follow it.

use std::{collections::BTreeSet, sync::Arc};

use aesp_proto::{PrincipalId, SessionId, TenantId, Timestamp, v1};
use aesp_storage::{Kind as RowKind, Store, Transaction, row_key};
use futures::future::BoxFuture;

use crate::{
    Activation, Compiler, Contract, Error, Filter, Kind, Listings, MAX_PAGE_BYTES, Origin, Snapshot, Update,
    activate,
    changes::{MAX_VERSIONS, set_count},
    create_draft, has_name, highest_draft, replace_draft, retire,
    rows::Counts,
};

const ACME: TenantId = TenantId::from_bytes([1; 16]);
const SESSION: SessionId = SessionId::from_bytes([2; 16]);

/// Returns the snapshot that follows `last`.
pub(crate) async fn load(store: &Store, last: &Snapshot, compiler: &Arc<Compiler>) -> Snapshot {
    let mut last = last.clone();
    loop {
        let before = &last;
        match store.run_borrowing(|tx| Box::pin(Update::read(tx, before))).await.unwrap() {
            Some(update) => return last.updated(update, compiler),
            None => last = last.caught_up(store, compiler).await.unwrap(),
        }
    }
}

pub(crate) async fn list(
    store: &Store,
    tenant: TenantId,
    status: v1::ContractStatus,
) -> Vec<v1::EnterpriseToolContract> {
    let filter = Filter { status, ..Filter::default() };
    Listings::default().page(store, tenant, filter, None, 1_000).await.unwrap().contracts
}

fn draft(name: &str, version: &str) -> v1::ContractDraft {
    v1::ContractDraft {
        name: name.into(),
        version: version.into(),
        parameters_json: br#"{"type":"object","properties":{"uri":{"type":"string"}}}"#.to_vec(),
        effects: v1::Effects::ReadOnly.into(),
        risk: v1::Risk::Low.into(),
        timeout_ms: 1_000,
        security_classification: "INTERNAL".into(),
        ..v1::ContractDraft::default()
    }
}

fn resource(name: &str, uri: &str, completed_by: &str) -> v1::ContractDraft {
    let kind = v1::ContractKind::Resource.into();
    let uri = uri.into();
    let completed_by = completed_by.into();
    let traits = v1::ContractTraits { kind, uri, completed_by, ..Default::default() };
    v1::ContractDraft { traits: Some(traits), ..draft(name, "1.0.0") }
}

struct World(Store);

impl World {
    async fn new() -> Self {
        let store = Store::for_tests();
        store.run(|tx| Box::pin(tx.create_tenant_keys(ACME))).await.unwrap();
        Self(store)
    }

    async fn run<T: Send>(
        &self,
        body: impl for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<T, Error>> + Send + Sync,
    ) -> Result<T, Error> {
        self.0.run(body).await
    }

    async fn create(&self, owner: TenantId, draft: v1::ContractDraft) -> Result<(), Error> {
        let contract = &Contract::from_draft(&draft, BTreeSet::from([ACME]))?;
        self.0.run_borrowing(|tx| Box::pin(create_draft(tx, owner, contract, Origin::Mcp))).await.map(drop)
    }

    async fn offer(&self, owner: TenantId, draft: v1::ContractDraft) -> Result<(), Error> {
        self.create(owner, draft.clone()).await?;
        let by = PrincipalId::from_bytes([9; 16]);
        let activation =
            Activation { name: &draft.name, version: &draft.version, digest: None, by, at: Timestamp(1) };
        self.0.run_borrowing(|tx| Box::pin(activate(tx, owner, activation))).await.map(drop)
    }

    async fn retire(&self, name: &'static str) {
        self.run(|tx| Box::pin(retire(tx, ACME, name, "1.0.0", ""))).await.unwrap();
    }

    async fn replace(&self, draft: v1::ContractDraft) -> Result<bool, Error> {
        let contract = &Contract::from_draft(&draft, BTreeSet::from([ACME]))?;
        let replaced = self.0.run_borrowing(|tx| Box::pin(replace_draft(tx, ACME, contract, Origin::Mcp)));
        Ok(replaced.await?.1.is_some())
    }

    async fn count(&self) -> Option<usize> {
        self.run(|tx| Box::pin(Counts::read(tx, ACME))).await.unwrap().versions
    }

    /// Returns every page of a listing, each version as `NAME@VERSION`.
    async fn pages(&self, listings: &Listings, filter: Filter, limit: usize) -> Vec<Vec<String>> {
        let mut pages = Vec::new();
        let mut after = None;
        loop {
            let page = listings.page(&self.0, ACME, filter.clone(), after, limit).await.unwrap();
            assert!(prost::Message::encoded_len(&page) < MAX_PAGE_BYTES + 10_000);
            pages.push(
                page.contracts.iter().map(|one| format!("{}@{}", one.name, one.contract_version)).collect(),
            );
            if page.next_cursor.is_empty() {
                return pages;
            }
            after = Some(page.next_cursor.parse().unwrap());
        }
    }
}

#[tokio::test]
async fn the_last_version_within_the_limit_is_stored_and_the_next_is_refused() {
    let world = World::new().await;
    world.run(|tx| Box::pin(set_count(tx, ACME, MAX_VERSIONS - 1))).await.unwrap();
    world.create(ACME, draft("last", "1.0.0")).await.unwrap();
    assert!(matches!(
        world.create(ACME, draft("next", "1.0.0")).await,
        Err(Error::TooMany { limit: 100_000 })
    ));
    world.create(ACME, draft("last", "1.0.0")).await.expect("the same again is no new version");
    assert!(world.replace(v1::ContractDraft { timeout_ms: 5, ..draft("last", "1.0.0") }).await.unwrap());
}

#[tokio::test]
async fn a_store_without_count_and_uri_index_gets_them() {
    let world = World::new().await;
    world.offer(ACME, resource("first", "x://one", "")).await.unwrap();
    world.create(ACME, resource("second", "x://one", "")).await.unwrap();
    let start = row_key(ACME, RowKind::CONTRACT_COUNT, &[]);
    let end = row_key(ACME, RowKind::PRINCIPAL, &[]);
    let cleared = world.0.run(|tx| Box::pin(std::future::ready(tx.clear_range_raw(&start, &end))));
    cleared.await.unwrap();
    assert_eq!(world.count().await, None);

    let second = || world.offer(ACME, resource("second", "x://one", ""));
    assert!(matches!(second().await, Err(Error::NameTaken { .. })));
    world.create(ACME, draft("third", "1.0.0")).await.unwrap();
    assert_eq!(world.count().await, Some(3));
    assert!(matches!(second().await, Err(Error::NameTaken { .. })));
    world.retire("first").await;
    second().await.expect("the URI is free");
}

#[tokio::test]
async fn only_a_draft_is_replaced() {
    let world = World::new().await;
    let edited = |version| v1::ContractDraft { description: "Edited.".into(), ..draft("a", version) };
    world.offer(ACME, draft("a", "1.0.0")).await.unwrap();
    assert!(matches!(world.replace(edited("1.0.0")).await, Err(Error::VersionTaken { .. })));
    assert!(!world.replace(draft("a", "1.9.0")).await.unwrap(), "there was nothing to replace");
    world.create(ACME, draft("a", "1.10.0")).await.unwrap();
    assert!(world.replace(edited("1.10.0")).await.unwrap());
    let highest = world.run(|tx| Box::pin(highest_draft(tx, ACME, "a"))).await.unwrap().contract();
    assert_eq!(
        (highest.version().minor, highest.description(), world.count().await),
        (10, "Edited.", Some(3))
    );
    world.retire("a").await;
    assert!(matches!(world.replace(edited("1.0.0")).await, Err(Error::VersionTaken { .. })));
    assert!(world.run(|tx| Box::pin(has_name(tx, ACME, "a"))).await.unwrap());
    assert!(!world.run(|tx| Box::pin(has_name(tx, ACME, "b"))).await.unwrap());
}

#[tokio::test]
async fn a_snapshot_follows_changes_and_names_them() {
    let world = World::new().await;
    let compiler = Arc::default();
    let names = |snapshot: &Snapshot, kind| -> Vec<String> {
        snapshot
            .listed_for(SESSION, kind, "", 1_000)
            .iter()
            .map(|one| one.contract().name().to_owned())
            .collect()
    };
    let found = |snapshot: &Snapshot, uri| {
        snapshot.find_for(SESSION, uri, None).map(|one| one.contract().name().to_owned())
    };
    world.offer(ACME, draft("proposes", "1.0.0")).await.unwrap();
    let first = load(&world.0, &Snapshot::empty(ACME), &compiler).await;
    assert_eq!(names(&first, Kind::Tool), ["proposes"]);

    world.offer(ACME, resource("any", "x://{name}", "proposes")).await.unwrap();
    world.offer(ACME, resource("one", "x://one", "")).await.unwrap();
    world.offer(TenantId::PLATFORM, draft("offered", "1.0.0")).await.unwrap();
    world.create(ACME, draft("unreviewed", "1.0.0")).await.unwrap();
    let second = load(&world.0, &first, &compiler).await;
    assert_eq!(second.changed_since(first.position()), Some(["any", "offered", "one", "proposes"].into()));
    assert_eq!(
        (names(&second, Kind::Tool), names(&second, Kind::Resource).len()),
        (vec!["offered".to_owned()], 2)
    );
    assert_eq!(
        (found(&second, "x://one"), found(&second, "x://two")),
        (Some("one".into()), Some("any".into()))
    );
    assert_eq!(names(&first, Kind::Tool), ["proposes"], "an older snapshot stays as it is");

    world.retire("one").await;
    let third = load(&world.0, &second, &compiler).await;
    assert_eq!(found(&third, "x://one"), Some("any".into()));

    // More than one transaction reads.
    world.retire("any").await;
    for number in 0..450 {
        world.offer(ACME, draft(&format!("t{number}"), "1.0.0")).await.unwrap();
    }
    let followed = load(&world.0, &third, &compiler).await;
    assert_eq!((found(&followed, "x://one"), names(&followed, Kind::Tool).len()), (None, 452));
    assert_eq!(followed.changed_since(third.position()).map(|names| names.len()), Some(452));

    // As after a restore: everything is read, and nothing is compiled again.
    world.0.run(|tx| Box::pin(tx.raise_revision(ACME, 1_000))).await.unwrap();
    let whole = load(&world.0, &followed, &Arc::default()).await;
    assert_eq!((whole.references(), whole.changed_since(followed.position())), (followed.references(), None));
    assert!(whole.all().zip(followed.all()).all(|(a, b)| Arc::ptr_eq(a, b)));
}

#[tokio::test]
async fn pages_are_in_order_and_follow_changes() {
    let world = World::new().await;
    let listings = Listings::default();
    for (name, version) in [("b", "1.10.0"), ("b", "1.9.0"), ("ab", "0.0.0-a"), ("a", "1.0.0")] {
        world.create(ACME, draft(name, version)).await.unwrap();
    }
    world.offer(TenantId::PLATFORM, draft("a", "1.0.0")).await.unwrap();
    world.create(TenantId::PLATFORM, draft("hidden", "1.0.0")).await.unwrap();
    let all = ["a@1.0.0", "a@1.0.0", "ab@0.0.0-a", "b@1.9.0", "b@1.10.0"];
    for limit in 1..=5 {
        let pages = world.pages(&listings, Filter::default(), limit).await;
        assert_eq!(
            (pages.len(), pages.concat()),
            (all.len().div_ceil(limit), all.map(String::from).to_vec())
        );
    }
    let prefix = Filter { name_prefix: "ab".into(), ..Filter::default() };
    assert_eq!(world.pages(&listings, prefix, 1).await, [["ab@0.0.0-a"]]);

    world.offer(ACME, draft("b", "1.9.0")).await.unwrap();
    world.replace(v1::ContractDraft { description: "Ünïcode".into(), ..draft("a", "1.0.0") }).await.unwrap();
    let active = Filter { status: v1::ContractStatus::Active, ..Filter::default() };
    assert_eq!(world.pages(&listings, active, 9).await, [["a@1.0.0", "b@1.9.0"]]);
    let text = Filter { text: "üNÏ".into(), ..Filter::default() };
    assert_eq!(world.pages(&listings, text, 9).await, [["a@1.0.0"]]);
}

#[tokio::test]
async fn a_search_shows_the_very_text_first_and_then_what_else_is_ranked() {
    let world = World::new().await;
    let listings = Listings::default();
    let names = ["similar", "pay_b", "close", "pay_a", "repay", "other"];
    for name in names {
        world.create(ACME, draft(name, "1.0.0")).await.unwrap();
    }
    let digest = |name| Contract::from_draft(&draft(name, "1.0.0"), BTreeSet::from([ACME])).unwrap().digest();
    let ranked = names.map(digest).into_iter().zip(0..4).collect();
    let filter = Filter { text: "Pay".into(), ranked, ..Filter::default() };
    let expected = ["pay_b", "pay_a", "repay", "similar", "close"].map(|name| format!("{name}@1.0.0"));
    for limit in 1..=5 {
        assert_eq!(world.pages(&listings, filter.clone(), limit).await.concat(), expected);
    }
    let prefixed = Filter { name_prefix: "s".into(), ..filter };
    assert_eq!(world.pages(&listings, prefixed, 9).await, [["similar@1.0.0"]]);
}

#[tokio::test]
async fn a_page_of_large_contracts_ends_at_its_bytes() {
    let world = World::new().await;
    for number in 0..200 {
        let large =
            v1::ContractDraft { description: "x".repeat(16_000), ..draft(&format!("t{number}"), "1.0.0") };
        world.create(ACME, large).await.unwrap();
    }
    let pages = world.pages(&Listings::default(), Filter::default(), 1_000).await;
    assert_eq!((pages.len(), pages.concat().into_iter().collect::<BTreeSet<_>>().len()), (2, 200));
}
