use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use aesp_cluster::{Cluster, Fence};
use aesp_proto::{Entropy, TenantId};
use aesp_storage::{Error, Store};
use aesp_supervision::Supervisor;
use aesp_tenant::{CountSessions, Tenants, Wiring};
use async_trait::async_trait;
use prometheus::Registry;
use tokio::time::sleep;

use super::{
    limits::{Limits, sessions},
    model::number,
    node::{SimHooks, add},
};

/// Starts the tenants' limits of a node.
pub(super) async fn tenants(store: &Store, cluster: Cluster) -> Tenants {
    let registry = Registry::new();
    let supervision = aesp_supervision::Metrics::new(&registry).unwrap();
    let wiring = Wiring {
        store: store.clone(),
        shards: cluster.ownership(),
        living: Arc::new(move || cluster.living()),
        supervisor: Supervisor::root("node", supervision).await.unwrap(),
        metrics: aesp_tenant::Metrics::new(&registry).unwrap(),
    };
    let tenants = Tenants::start(wiring).await.unwrap();
    tenants.count_with(Arc::new(Stored(store.clone())));
    tenants
}

struct Stored(Store);

#[async_trait]
impl CountSessions for Stored {
    async fn count(&self, _: TenantId) -> Result<u64, Error> {
        self.0.run(|tx| Box::pin(async move { Ok(number(tx.get_raw(&sessions()).await?)) })).await
    }
}

/// A tenant's clients at one node, who always want more than its quotas.
#[derive(Clone)]
pub(super) struct Crowd {
    pub(super) cluster: Cluster,
    pub(super) tenants: Tenants,
    pub(super) hooks: Arc<SimHooks>,
    pub(super) limits: Arc<Limits>,
    pub(super) entropy: Entropy,
}

impl Crowd {
    /// Lets one of them try something; a session would be of this fence's shard.
    pub(super) async fn push(self, fence: Fence) {
        match self.entropy.below(16) {
            0 => self.close_session(fence).await,
            1..4 => self.open_session(fence).await,
            4..6 => self.connect().await,
            _ => self.call().await,
        }
    }

    async fn call(&self) {
        // Some outlast the death of their node.
        let most_ms = if self.entropy.below(12) == 0 { 6_000 } else { 400 };
        let lasts = Duration::from_millis(1 + self.entropy.below(most_ms));
        let Ok(slot) = self.tenants.admit_call(&self.limits.tenant, lasts).await else { return };
        let _slot = (!self.hooks.careless.load(Ordering::SeqCst)).then_some(slot);
        if self.cluster.lease().is_held() {
            let call = self.limits.begin_call(lasts);
            self.limits.check();
            sleep(lasts).await;
            self.limits.end_call(call);
        }
    }

    async fn connect(&self) {
        let Ok(_slot) = self.tenants.admit_runtime(&self.limits.tenant).await else { return };
        self.limits.connect(self.cluster.own());
        self.limits.check();
        sleep(Duration::from_millis(self.entropy.below(2_000))).await;
        self.limits.disconnect(self.cluster.own());
    }

    async fn open_session(&self, fence: Fence) {
        let Ok(slot) = self.tenants.admit_session(&self.limits.tenant).await else { return };
        match add(&self.hooks.store, fence, &sessions(), 1).await {
            Ok(()) | Err(Error::CommitUnknown) => drop(slot),
            Err(_) => slot.unused(),
        }
        self.limits.check();
    }

    async fn close_session(&self, fence: Fence) {
        // If it fails, the session stays.
        add(&self.hooks.store, fence, &sessions(), -1).await.ok();
    }
}
