use std::{collections::BTreeSet, fs, net::IpAddr, sync::Arc, time::Duration};

use aesp_audit::{Options, Query, Recorder, query};
use aesp_cluster::Ownership;
use aesp_directory::{Directories, Error, Metrics, Settings, Settle, State, Vouched, Wiring};
use aesp_identity::{Principal, Snapshot, SourceName, provision_from};
use aesp_keys::Secrets;
use aesp_proto::{Clock, Entropy, Incarnation, PrincipalId, SystemClock, TenantId, v1::AuditEvent};
use aesp_storage::{Store, Transaction};
use aesp_supervision::Jobs;
use async_trait::async_trait;
use futures::future::BoxFuture;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use crate::ldap::{Ldap, PASSWORD};

/// How long a change in a directory may take to be known here.
pub(crate) const SOON: Duration = Duration::from_secs(5);
/// How long anything may take on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(30);

/// There are no other nodes, and no sessions.
struct Alone;

#[async_trait]
impl Settle for Alone {
    async fn settle(&self, _: TenantId, _: Vec<PrincipalId>) -> Result<(), aesp_proto::Error> {
        Ok(())
    }
}

/// A tenant with a directory, and a node that owns it.
pub(crate) struct World {
    store: Store,
    recorder: Recorder,
    ownership: Ownership,
    entropy: Entropy,
    tenant: TenantId,
    pub(crate) directories: Directories,
    following: CancellationToken,
    _writers: aesp_audit::Writers,
}

impl Drop for World {
    fn drop(&mut self) {
        self.following.cancel();
    }
}

impl World {
    pub(crate) async fn new() -> Self {
        // Whichever test comes first.
        rustls::crypto::aws_lc_rs::default_provider().install_default().ok();
        let store = Store::for_tests();
        let entropy = Entropy::from_system();
        let tenant = TenantId::random(&entropy);
        store.run(move |tx| Box::pin(async move { tx.create_tenant_keys(tenant).await })).await.unwrap();
        let epochs = store.run(|tx| Box::pin(async move { tx.claim_shards(1).await })).await.unwrap();
        let ownership = Ownership::all(Incarnation(1), &epochs);
        let started =
            Recorder::start(store.clone(), Arc::new(SystemClock), entropy.clone(), Options::default());
        let (recorder, writers) = started.await.unwrap();
        let directories = Self::directories(&store, &recorder, &ownership, &entropy);
        let following = CancellationToken::new();
        Self { store, recorder, ownership, entropy, tenant, directories, following, _writers: writers }
    }

    fn directories(
        store: &Store,
        recorder: &Recorder,
        ownership: &Ownership,
        entropy: &Entropy,
    ) -> Directories {
        Directories::new(Wiring {
            store: store.clone(),
            ownership: ownership.clone(),
            recorder: recorder.clone(),
            clock: Arc::new(SystemClock),
            entropy: entropy.clone(),
            secrets: Secrets::new(Vec::new()),
            metrics: Metrics::register(&prometheus::Registry::new()).unwrap(),
        })
    }

    pub(crate) async fn run<T, F>(&self, body: F) -> Result<T, Error>
    where
        T: Send,
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<T, Error>> + Send + Sync,
    {
        self.store.run(body).await
    }

    /// Adds a directory, or replaces its settings.
    pub(crate) async fn add(&self, name: &str, ldap: &Ldap, more: &str) {
        self.apply(name, ldap, &format!("{more}\n{}", ldap.settings().unwrap())).await;
    }

    pub(crate) async fn apply(&self, name: &str, ldap: &Ldap, settings: &str) {
        let settings = Settings::parse(settings, &fs::read_to_string(ldap.ca()).unwrap()).unwrap();
        let name: SourceName = name.parse().unwrap();
        let tenant = self.tenant;
        let by = PrincipalId::from_bytes([9; 16]);
        let now = SystemClock.now();
        let applied = self.run(move |tx| {
            let name = name.clone();
            let settings = settings.clone();
            Box::pin(async move { aesp_directory::apply(tx, tenant, &name, &settings, by, now).await })
        });
        applied.await.unwrap();
    }

    /// Returns a node that shares nothing with the first but the store.
    pub(crate) fn another_node(&self) -> Directories {
        Self::directories(&self.store, &self.recorder, &self.ownership, &self.entropy)
    }

    /// Begins to follow the directories, as another node would after the first has died.
    pub(crate) async fn follow(&mut self) {
        self.following.cancel();
        self.following = CancellationToken::new();
        self.directories = Self::directories(&self.store, &self.recorder, &self.ownership, &self.entropy);
        self.directories.start(&Jobs::standalone(self.following.clone()).await.unwrap(), Arc::new(Alone));
    }

    pub(crate) fn stop(&self) {
        self.following.cancel();
    }

    pub(crate) async fn vouch(&self, username: &str, password: &str) -> Result<Vouched, Error> {
        self.directories.log_in(self.tenant, username, password, None).await
    }

    /// Logs somebody in and makes a principal of it, as a node does; returns its groups.
    pub(crate) async fn log_in(&self, username: &str) -> BTreeSet<String> {
        self.provide(self.vouch(username, PASSWORD).await.unwrap()).await
    }

    pub(crate) async fn provide(&self, vouched: Vouched) -> BTreeSet<String> {
        self.provide_from(vouched, None).await
    }

    pub(crate) async fn provide_from(&self, vouched: Vouched, from: Option<IpAddr>) -> BTreeSet<String> {
        let tenant = self.tenant;
        let entropy = self.entropy.clone();
        let provided = self.run(move |tx| {
            let vouched = vouched.clone();
            let entropy = entropy.clone();
            Box::pin(async move {
                let now = SystemClock.now();
                let provided =
                    provision_from(tx, tenant, &vouched.person, from, vouched.on_taken_name, &entropy, now)
                        .await?;
                Ok(provided.principal().clone())
            })
        });
        provided.await.unwrap().groups().collect()
    }

    pub(crate) async fn principal(&self, name: &str) -> Principal {
        self.find(name).await.expect("there is such a principal")
    }

    async fn find(&self, name: &str) -> Option<Principal> {
        let tenant = self.tenant;
        let loaded = self.run(move |tx| Box::pin(async move { Ok(Snapshot::load(tx, tenant).await?) }));
        let snapshot = loaded.await.unwrap();
        snapshot.by_name(name).map(|principal| principal.as_ref().clone())
    }

    /// Waits until a principal is as it should be, and returns how long that took.
    pub(crate) async fn until(&self, what: &str, name: &str, is: impl Fn(&Principal) -> bool) -> Duration {
        let began = Instant::now();
        loop {
            let principal = self.find(name).await;
            if principal.as_ref().is_some_and(&is) {
                return began.elapsed();
            }
            assert!(
                began.elapsed() < TIMEOUT,
                "waited in vain: {what}: {principal:?}: {:?}",
                self.state("corp").await
            );
            sleep(Duration::from_millis(20)).await;
        }
    }

    pub(crate) async fn state(&self, name: &str) -> State {
        let name: SourceName = name.parse().unwrap();
        let tenant = self.tenant;
        let read = self.run(move |tx| {
            let name = name.clone();
            Box::pin(async move { aesp_directory::state(tx, tenant, &name).await })
        });
        read.await.unwrap()
    }

    /// Waits until a directory is followed as it should be.
    pub(crate) async fn until_state(&self, what: &str, is: impl Fn(&State) -> bool) -> State {
        let began = Instant::now();
        loop {
            let state = self.state("corp").await;
            if is(&state) {
                return state;
            }
            assert!(began.elapsed() < TIMEOUT, "waited in vain: {what}: {state:?}");
            sleep(Duration::from_millis(20)).await;
        }
    }

    pub(crate) fn tenant(&self) -> TenantId {
        self.tenant
    }

    pub(crate) async fn ask(&self, accept: bool) {
        let name: SourceName = "corp".parse().unwrap();
        let tenant = self.tenant;
        let asked = self.run(move |tx| {
            let name = name.clone();
            Box::pin(async move { aesp_directory::ask(tx, tenant, &name, accept, SystemClock.now()).await })
        });
        asked.await.unwrap();
    }

    pub(crate) async fn events(&self, action: &str) -> Vec<AuditEvent> {
        let page = query(&self.store, &Query { limit: 1_000, ..Query::new(self.tenant) }).await.unwrap();
        page.events.into_iter().filter(|event| event.action == action).collect()
    }
}
