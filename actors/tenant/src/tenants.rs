use std::{
    fmt,
    sync::{Arc, OnceLock, atomic::AtomicU64},
    time::Duration,
};

use aesp_proto::{TenantId, stall::TimeLimit};
use dashmap::DashMap;
use tokio::{
    task::yield_now,
    time::{Instant, timeout_at},
};

use crate::{
    CallSlot, CountSessions, Error, Peers, RuntimeSlot, SessionSlot, Snapshot, Wiring,
    counts::Limit,
    gate::Gate,
    holder::{RESEND, Refused},
    message::Newest,
    tenant::{Tenant, Waiting},
    ticker,
};

/// How long an admission waits for the tenant's allocator. When several nodes stop together, the tenant can move more than once, and
/// each new allocator reads the store and asks every node before it grants.
const ADMISSION_TIMEOUT: Duration = Duration::from_secs(5);
/// How soon a place may be free again: calls end quickly, sessions and Runtimes don't.
const CALL_RETRY: Duration = Duration::from_millis(100);
const LONG_RETRY: Duration = Duration::from_secs(5);
/// When an allocator may have been found that was not there.
const UNKNOWN_RETRY: Duration = Duration::from_millis(500);

/// Admits calls, sessions and Runtimes within their tenant's quotas, which hold over the whole cluster. Cheap to clone.
#[derive(Clone)]
pub struct Tenants(pub(crate) Arc<Inner>);

pub(crate) struct Inner {
    pub(crate) wiring: Wiring,
    pub(crate) tenants: DashMap<TenantId, Arc<Tenant>>,
    /// When time begins, as allocators measure it.
    pub(crate) base: Instant,
    /// How many allocators have begun here.
    pub(crate) allocators: AtomicU64,
    pub(crate) peers: OnceLock<Arc<dyn Peers>>,
    pub(crate) sessions: OnceLock<Arc<dyn CountSessions>>,
}

impl Tenants {
    /// Starts the background job that keeps allocators and gives back what is not used.
    ///
    /// # Errors
    /// [`Error::Actor`] if the supervisor ended.
    pub async fn start(wiring: Wiring) -> Result<Self, Error> {
        let supervisor = wiring.supervisor.clone();
        let tenants = Self(Arc::new(Inner {
            wiring,
            tenants: DashMap::new(),
            base: Instant::now(),
            allocators: AtomicU64::new(0),
            peers: OnceLock::new(),
            sessions: OnceLock::new(),
        }));
        ticker::start(&supervisor, tenants.clone()).await?;
        Ok(tenants)
    }

    /// Says how other nodes are reached, once. Without, this node is alone.
    pub fn join(&self, peers: Arc<dyn Peers>) {
        // The first ones stay: a node has one place in its cluster.
        let _ = self.0.peers.set(peers);
    }

    /// Says how stored sessions are counted, once. Without, there are none.
    pub fn count_with(&self, sessions: Arc<dyn CountSessions>) {
        // All of a node's sessions are in one store.
        let _ = self.0.sessions.set(sessions);
    }

    /// Admits a call that takes at most so long, by the quotas of this snapshot or of a newer one that was seen. Waits only when
    /// this node holds no credits: five seconds at most, for the tenant's allocator.
    ///
    /// # Errors
    /// [`Error::Suspended`], [`Error::Deleted`], [`Error::QuotaExceeded`], [`Error::RateLimited`], or [`Error::LimitUnknown`].
    pub async fn admit_call(&self, snapshot: &Snapshot, lasts: Duration) -> Result<CallSlot, Error> {
        let tenant = self.tenant(snapshot)?;
        let take = |gate: &Gate, now| gate.take_call(lasts, now);
        if take(&tenant.gate, Instant::now()).is_err() {
            // In a box, as calls mostly find credits.
            Box::pin(self.wait(&tenant, take, lasts)).await?;
        }
        Ok(CallSlot(tenant.gate.clone()))
    }

    /// Admits a new session.
    ///
    /// # Errors
    /// As [`Tenants::admit_call`].
    pub async fn admit_session(&self, snapshot: &Snapshot) -> Result<SessionSlot, Error> {
        let tenant = self.tenant(snapshot)?;
        let take = |gate: &Gate, _| if gate.sessions.take() { Ok(()) } else { Err(vec![Limit::Sessions]) };
        Box::pin(self.wait(&tenant, take, Duration::ZERO)).await?;
        Ok(SessionSlot(Some(tenant.gate.clone())))
    }

    /// Admits the connection of a Runtime.
    ///
    /// # Errors
    /// As [`Tenants::admit_call`].
    pub async fn admit_runtime(&self, snapshot: &Snapshot) -> Result<RuntimeSlot, Error> {
        let tenant = self.tenant(snapshot)?;
        let take = |gate: &Gate, _| if gate.runtimes.take() { Ok(()) } else { Err(vec![Limit::Runtimes]) };
        Box::pin(self.wait(&tenant, take, Duration::ZERO)).await?;
        Ok(RuntimeSlot(tenant.gate.clone()))
    }

    /// Applies the snapshot's quotas now, instead of with the next admission.
    pub fn refresh(&self, snapshot: &Snapshot) {
        self.known(snapshot.id()).learn(newest(snapshot));
    }

    /// Returns the tenant's limits, with quotas at least as new as the snapshot's.
    fn tenant(&self, snapshot: &Snapshot) -> Result<Arc<Tenant>, Error> {
        if let Some(refusal) = snapshot.refuses_calls() {
            return Err(refusal);
        }
        let tenant = self.known(snapshot.id());
        tenant.learn(newest(snapshot));
        Ok(tenant)
    }

    pub(crate) fn known(&self, id: TenantId) -> Arc<Tenant> {
        if let Some(tenant) = self.0.tenants.get(&id) {
            return tenant.clone();
        }
        let entry = self.0.tenants.entry(id);
        let new = || {
            self.0.wiring.metrics.tenants.inc();
            Arc::new(Tenant::new(id, Instant::now()))
        };
        entry.or_insert_with(new).clone()
    }

    /// Waits until `take` finds what it needs, or the tenant's allocator says that there is no more.
    async fn wait(
        &self,
        tenant: &Tenant,
        take: impl Fn(&Gate, Instant) -> Result<(), Vec<Limit>>,
        lasts: Duration,
    ) -> Result<(), Error> {
        let began = Instant::now();
        let mut time_limit = TimeLimit::start(ADMISSION_TIMEOUT);
        let mut waiting: Option<Waiting<'_>> = None;
        let mut reported = false;
        let (limit, refused) = loop {
            let heard = tenant.heard.notified();
            tokio::pin!(heard);
            // Before the look, so that what is answered meanwhile is not missed.
            heard.as_mut().enable();
            let now = Instant::now();
            let Err(missing) = take(&tenant.gate, now) else {
                if waiting.is_some() {
                    self.waited("granted", began);
                }
                return Ok(());
            };
            if waiting.as_ref().is_none_or(|waiting| waiting.limits != missing) {
                let holder = tenant.holder();
                let recent = |limit: &Limit| Some((*limit, holder.recent_refusal(*limit, now)?));
                if let Some(refused) = missing.iter().find_map(recent) {
                    break refused;
                }
                drop(holder);
                // The old place ends first: nobody waits twice.
                drop(waiting.take());
                waiting = Some(Waiting::new(tenant, missing, lasts));
            }
            let place = waiting.as_ref().expect("was put there");
            let refusal = {
                let holder = tenant.holder();
                place.limits.iter().find_map(|limit| Some((*limit, holder.refusal(*limit, place.since)?)))
            };
            if let Some(refused) = refusal {
                break refused;
            }
            if time_limit.is_over() {
                break (place.limits[0], Refused::Unknown);
            }
            if std::mem::take(&mut reported) {
                // An allocator on this node answers at once, and perhaps only what others wait for. Until they have run and taken
                // their answer it would give the same one again, and this would never let go of its thread.
                yield_now().await;
                continue;
            }
            let owner = self.owner(tenant);
            tenant.holder().owned_by(owner);
            let report = tenant.holder().ask(&tenant.gate, now);
            if let Some(report) = report {
                self.report(tenant, report);
                reported = true;
            }
            // A message that was lost is sent again.
            timeout_at(now + RESEND.min(time_limit.left()), heard).await.ok();
        };
        self.refuse(limit, refused, began)
    }

    fn refuse(&self, limit: Limit, refused: Refused, began: Instant) -> Result<(), Error> {
        let what = limit.what();
        match refused {
            Refused::Unknown => {
                self.waited("unknown", began);
                let why = "the tenant's owner node, or a node that holds its credits, does not answer";
                Err(Error::LimitUnknown { what, why, retry_after: UNKNOWN_RETRY })
            }
            Refused::AtLimit { quota, retry_after } => {
                self.waited("at_limit", began);
                self.0.wiring.metrics.refused.with_label_values(&[limit.name()]).inc();
                Err(match limit {
                    Limit::Starts => Error::RateLimited { limit: quota, retry_after },
                    Limit::Calls => Error::QuotaExceeded { what, limit: quota, retry_after: CALL_RETRY },
                    Limit::Sessions | Limit::Runtimes => {
                        Error::QuotaExceeded { what, limit: quota, retry_after: LONG_RETRY }
                    }
                })
            }
        }
    }

    fn waited(&self, outcome: &str, began: Instant) {
        let metrics = &self.0.wiring.metrics;
        metrics.waits.with_label_values(&[outcome]).inc();
        metrics.wait_seconds.observe(began.elapsed().as_secs_f64());
    }
}

fn newest(snapshot: &Snapshot) -> Newest {
    Newest { revision: snapshot.revision(), quotas: snapshot.quotas() }
}

impl fmt::Debug for Tenants {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tenants").field("tenants", &self.0.tenants.len()).finish_non_exhaustive()
    }
}
