use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_audit::Recorder;
use aesp_cluster::{Fence, Ownership};
use aesp_follow::{Advance, Follower};
use aesp_keys::Secrets;
use aesp_outbound::{Cause, Failure, ServiceHealth};
use aesp_proto::{Clock, Entropy, TenantId};
use aesp_storage::Store;
use aesp_supervision::{Jobs, Schedule};
use async_trait::async_trait;

use crate::{
    Config, Error, Metrics, Options,
    config::Receiver,
    dispatcher::Dispatcher,
    monitor::Monitor,
    owned::OwnedTenants,
    transport::{self, DirectMessage, Means, Transport},
    trim,
};

/// What alerts need from their neighbours.
pub struct Wiring {
    /// The store of the logs, rules and alerts.
    pub store: Store,
    /// Where what becomes of alerts is recorded.
    pub recorder: Recorder,
    /// Which tenants this node owns.
    pub ownership: Ownership,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// For ids and jitter.
    pub entropy: Entropy,
    /// Where receivers' secrets lie.
    pub secrets: Secrets,
    /// What they count.
    pub metrics: Metrics,
    /// This node's name, which is sent to receivers.
    pub name: String,
    /// Bounds.
    pub options: Options,
    /// Runs deliveries and timers.
    pub jobs: Jobs,
}

/// The alerts of the tenants that this node owns, and what people do with alerts of any tenant. Cheap to clone.
#[derive(Clone)]
pub struct Alerts {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    pub(crate) owned: Arc<OwnedTenants>,
    pub(crate) receivers: Vec<(Receiver, Arc<dyn Transport>)>,
    /// One for each receiver, by its name.
    pub(crate) monitors: BTreeMap<String, Arc<Monitor>>,
}

/// How often metrics are updated.
const SHOW: Duration = Duration::from_secs(1);
/// How often it is looked for what is too old to be kept.
const TRIM: Duration = Duration::from_secs(600);

impl Alerts {
    /// Makes the receivers of the configuration and begins; logs are looked through as a [`Follower`].
    ///
    /// # Errors
    /// [`Error::Setup`] if a file that a receiver's configuration names can't be used.
    pub fn start(config: &Config, wiring: Wiring) -> Result<Self, Error> {
        let means = Means {
            secrets: wiring.secrets,
            clock: Arc::clone(&wiring.clock),
            entropy: wiring.entropy.clone(),
            node: wiring.name,
        };
        let mut receivers = Vec::new();
        for receiver in &config.receivers {
            receivers.push((receiver.clone(), transport::open(receiver, &means)?));
        }
        let owned = Arc::new(OwnedTenants::new(
            wiring.store,
            wiring.recorder,
            wiring.ownership,
            wiring.clock,
            wiring.entropy,
            wiring.metrics,
            Arc::new(config.book()),
            wiring.options,
        ));
        let mut monitors = BTreeMap::new();
        for (receiver, transport) in &receivers {
            let monitor = Arc::new(Monitor::new(&receiver.name, Arc::clone(&owned)));
            monitors.insert(receiver.name.clone(), Arc::clone(&monitor));
            let courier = Arc::new(Dispatcher {
                owned: Arc::clone(&owned),
                receiver: receiver.clone(),
                transport: Arc::clone(transport),
                monitor,
            });
            let schedule = Schedule::new("alert-delivery", SHOW).optional();
            wiring.jobs.worker(schedule, courier, |courier| async move { courier.run().await });
        }
        let every = |name, period| Schedule::new(name, period).optional();
        wiring.jobs.every(every("alert-timers", owned.options.tick), Arc::clone(&owned), run_timers);
        wiring.jobs.every(every("alert-metrics", SHOW), Arc::clone(&owned), |owned| async move {
            owned.drop_foreign();
            owned.show(owned.clock.now());
            Ok::<_, !>(())
        });
        wiring.jobs.every(every("alert-cleanup", TRIM), Arc::clone(&owned), |owned| async move {
            trim::trim_all(&owned, owned.clock.now()).await;
            Ok::<_, !>(())
        });
        Ok(Self { inner: Arc::new(Inner { owned, receivers, monitors }) })
    }

    /// Sends a direct message to one person through the named receiver's transport.
    ///
    /// # Errors
    /// Why it was not taken.
    pub async fn write(&self, receiver: &str, message: &DirectMessage) -> Result<(), Failure> {
        let found = self.inner.receivers.iter().find(|(known, _)| known.name == receiver);
        let (_, way) = found.ok_or_else(|| Failure::new(Cause::Refused, "there is no such receiver"))?;
        let written = way.write(message).await;
        let monitor = &self.inner.monitors[receiver];
        match &written {
            Ok(()) => monitor.health.succeeded(),
            Err(failure) if failure.cause == Cause::Content => {}
            Err(failure) => monitor.failed(failure, &[]).await,
        }
        written
    }

    /// Checks that each receiver took this node's last message.
    ///
    /// # Errors
    /// The receivers that did not, with the causes.
    pub fn health(&self) -> Result<(), String> {
        ServiceHealth::check(self.inner.monitors.values().map(|monitor| &monitor.health))
    }
}

/// Evaluates the alerts of the tenants that have a timer due.
async fn run_timers(owned: Arc<OwnedTenants>) -> Result<(), aesp_follow::Error> {
    let mut done = Ok(());
    for tenant in owned.due_looks(owned.clock.now()) {
        let Ok(fence) = owned.ownership.fence(tenant.as_bytes()) else {
            owned.drop_slot(tenant);
            continue;
        };
        if let Err(error) = owned.step(tenant, fence).await {
            tracing::warn!(%tenant, %error, "failed to evaluate a tenant's alerts; will retry");
            done = Err(error);
        }
    }
    done
}

#[async_trait]
impl Follower for Alerts {
    fn name(&self) -> &'static str {
        "alerts"
    }

    async fn advance(&self, tenant: TenantId, fence: Fence) -> Result<Advance, aesp_follow::Error> {
        self.inner.owned.step(tenant, fence).await
    }
}

impl std::fmt::Debug for Alerts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Alerts")
    }
}
