//! The node's handle.

use std::sync::Arc;

use aesp_audit::Recorder;
use aesp_metrics::Register;
use aesp_proto::{Clock, Entropy, Error, Incarnation, TenantId};
use aesp_storage::Store;
use bytes::Bytes;
use dashmap::{DashMap, DashSet};
use futures::future::BoxFuture;
use prometheus::{IntCounter, IntCounterVec, Registry};
use tokio::time::Instant;

use crate::{Charge, account::Account, lease::AccountKey, ledger, remainder::Remainders};

/// Hands a payload to [`Costs::recalled`] on another node, and waits for that or for the link to fail.
pub type Recall = Arc<dyn Fn(Incarnation, Bytes) -> BoxFuture<'static, ()> + Send + Sync>;

/// What [`Costs`] works with.
pub struct Wiring {
    /// The store.
    pub store: Store,
    /// The audit log.
    pub recorder: Recorder,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// For ids.
    pub entropy: Entropy,
    /// This node.
    pub node: Incarnation,
    /// Reaches the other nodes.
    pub recall: Recall,
}

/// Reserves and settles costs, and reports on them. Cheap to clone.
#[derive(Clone)]
pub struct Costs(pub(crate) Arc<Inner>);

pub(crate) struct Inner {
    pub(crate) store: Store,
    pub(crate) recorder: Recorder,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) entropy: Entropy,
    pub(crate) node: Incarnation,
    pub(crate) recall: Recall,
    pub(crate) metrics: Metrics,
    pub(crate) accounts: DashMap<(TenantId, AccountKey), Arc<Account>>,
    pub(crate) remainders: Remainders,
    /// The tenants that are known to have a ledger.
    ledgers: DashSet<TenantId>,
    /// When each tenant's roll-ups last reached the end of its log.
    pub(crate) rolled_up: DashMap<TenantId, Instant>,
}

pub(crate) struct Metrics {
    charged: IntCounterVec,
    pub(crate) refusals: IntCounterVec,
    pub(crate) leases: IntCounter,
    pub(crate) recalls: IntCounter,
}

impl Metrics {
    fn register(registry: &Registry) -> prometheus::Result<Self> {
        Ok(Self {
            charged: registry.counter_vec(
                "aesp_cost_charged_micros_total",
                "What this node has charged, in millionths.",
                &["currency"],
            )?,
            refusals: registry.counter_vec(
                "aesp_budget_refusals_total",
                "Calls that a budget could not cover.",
                &["reason"],
            )?,
            leases: registry
                .counter("aesp_budget_lease_renewals_total", "Changes of this node's leases on budgets.")?,
            recalls: registry
                .counter("aesp_budget_recalls_total", "Requests to other nodes to give back a lease.")?,
        })
    }
}

impl Costs {
    /// Creates the handle and registers its metrics.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn new(wiring: Wiring, registry: &Registry) -> prometheus::Result<Self> {
        let Wiring { store, recorder, clock, entropy, node, recall } = wiring;
        let metrics = Metrics::register(registry)?;
        let accounts = DashMap::new();
        let remainders = Remainders::new(entropy.clone());
        let ledgers = DashSet::new();
        let rolled_up = DashMap::new();
        Ok(Self(Arc::new(Inner {
            store,
            recorder,
            clock,
            entropy,
            node,
            recall,
            metrics,
            accounts,
            remainders,
            ledgers,
            rolled_up,
        })))
    }

    pub(crate) fn account(&self, tenant: TenantId, key: AccountKey) -> Arc<Account> {
        Arc::clone(
            &self.0.accounts.entry((tenant, key)).or_insert_with(|| Arc::new(Account::new(tenant, key))),
        )
    }

    pub(crate) fn has_ledger(&self, tenant: TenantId) -> bool {
        self.0.ledgers.contains(&tenant)
    }

    /// Makes sure that the tenant's log is rolled up from here on. The log of a tenant without charges is never read.
    pub(crate) async fn open_ledger(&self, tenant: TenantId) -> Result<(), Error> {
        if !self.has_ledger(tenant) {
            Box::pin(self.0.store.run(move |tx| Box::pin(ledger::open(tx, tenant)))).await?;
            self.0.ledgers.insert(tenant);
        }
        Ok(())
    }

    pub(crate) fn count(&self, charge: &Charge) {
        self.0
            .metrics
            .charged
            .with_label_values(&[&charge.currency])
            .inc_by(charge.cost_micros.unsigned_abs());
    }
}
