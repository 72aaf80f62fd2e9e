//! Follows each tenant's log on its owner node. A finding commits with the baselines and the cursor, so it is recorded once.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
    time::Duration,
};

use aesp_audit::{Error, Event, Position, Recorder, end_of_log};
use aesp_cluster::Fence;
use aesp_follow::{Advance, Follower};
use aesp_metrics::Register;
use aesp_proto::{
    Entropy, EventId, PrincipalId, SessionId, TenantId, actions,
    v1::{AuditEvent, AuditLeaf, EventType, Outcome},
};
use aesp_storage::{Error as StoreError, Store, Transaction};
use aesp_supervision::{Jobs, Schedule};
use async_trait::async_trait;
use dashmap::DashMap;
use prometheus::{IntCounterVec, Registry};
use tokio::time::Instant;

use super::{
    Places,
    activity::{Activity, Key, RUNTIME, address_of, runtime_of},
    finding::{Explained, FINDINGS, weight},
    page::{Page, next_page},
    rows::{self, Cursor},
    state::State,
};

/// Between steps at the end of the log.
const PAUSE: Duration = Duration::from_millis(500);
/// How long baselines may be ahead of the store. The job stores those of a tenant that has gone quiet after twice as long.
const STORE_AFTER: Duration = Duration::from_secs(10);
const JOB: Schedule = Schedule::new("behaviour", STORE_AFTER).optional();
/// Baselines in memory for a tenant, and so in one transaction. A role's profile may be four times as large, and counts so.
const HELD_ROWS: usize = 300;
const ROLE_ROWS: usize = 4;
/// Of a principal's roles, by name.
const ROLES: usize = 8;

/// Returns the names of a principal's roles; nothing if it isn't the tenant's, and so gets no baseline.
pub type Roles = Box<dyn Fn(PrincipalId) -> Option<Vec<String>> + Send + Sync>;

/// A tenant's setting `threat.behaviour`.
pub enum Setting {
    /// Its log is followed.
    On(Roles),
    /// Its baselines are deleted. Also for a tenant that doesn't exist.
    Off,
    /// Its view can't be loaded now, and is asked for again.
    Unknown,
}

/// What the follower needs of a tenant's view.
#[async_trait]
pub trait Tenants: Send + Sync + 'static {
    /// Returns the tenant's setting.
    async fn behaviour(&self, tenant: TenantId) -> Setting;
}

/// What [`Behaviour`] works with.
pub struct Wiring {
    /// Has the logs and the baselines.
    pub store: Store,
    /// Records findings.
    pub recorder: Recorder,
    /// Gives events their ids.
    pub entropy: Entropy,
    /// Has the settings and roles.
    pub tenants: Arc<dyn Tenants>,
    /// Without it there is no `impossible_travel`, and no field `place`.
    pub places: Option<Arc<Places>>,
}

/// The [`Follower`] that keeps baselines and records findings. Cheap to clone.
#[derive(Clone)]
pub struct Behaviour(Arc<Inner>);

struct Inner {
    wiring: Wiring,
    findings: IntCounterVec,
    /// Whoever works on an entry takes it out, so a step that fails or is cancelled leaves only what is stored.
    held: DashMap<TenantId, Held>,
    reached_end: DashMap<TenantId, Instant>,
}

/// The baselines that have changed since the `stored` cursor.
struct Held {
    fence: Fence,
    stored: Cursor,
    read: Option<Position>,
    state: State,
    since: Instant,
}

impl Behaviour {
    /// Creates the follower and registers its metric.
    ///
    /// # Errors
    /// If the metric is registered already.
    pub fn new(wiring: Wiring, registry: &Registry) -> Result<Self, prometheus::Error> {
        let findings = registry.counter_vec(
            "aesp_behaviour_findings_total",
            "Findings of unusual behaviour that this node has recorded.",
            &["finding"],
        )?;
        for (_, name, _) in FINDINGS {
            findings.with_label_values(&[name]);
        }
        Ok(Self(Arc::new(Inner { wiring, findings, held: DashMap::new(), reached_end: DashMap::new() })))
    }

    /// Starts the job `behaviour`, and returns the follower to give to [`aesp_follow::Following`].
    #[must_use]
    pub fn start(self, jobs: &Jobs) -> Arc<dyn Follower> {
        jobs.every(JOB, self.clone(), |this: Self| async move { this.store_older(2 * STORE_AFTER).await });
        Arc::new(self)
    }

    /// Stores what has been in memory for so long, and frees it.
    pub(super) async fn store_older(&self, age: Duration) -> Result<(), Error> {
        self.0.reached_end.retain(|_, at| at.elapsed() < PAUSE);
        let mut outcome = Ok(());
        for tenant in Vec::from_iter(self.0.held.iter().map(|held| *held.key())) {
            if let Some((_, held)) = self.0.held.remove_if(&tenant, |_, held| held.since.elapsed() >= age) {
                match self.commit(tenant, held, Vec::new()).await {
                    Ok(_)
                    | Err(Error::Store(StoreError::Fenced { .. } | StoreError::KeyDestroyed { .. })) => {}
                    Err(error) => outcome = Err(error),
                }
            }
        }
        outcome
    }

    pub(super) async fn step(&self, tenant: TenantId, fence: Fence) -> Result<Advance, Error> {
        let Wiring { store, tenants, .. } = &self.0.wiring;
        let held = self.0.held.remove(&tenant).map(|(_, held)| held).filter(|held| held.fence == fence);
        let ahead = held.as_ref().map(|held| (held.stored, held.read));
        let (stored, page) = store.run(move |tx| Box::pin(next_page(tx, tenant, ahead))).await?;
        let held = held.filter(|held| Some(held.stored) == stored);
        if stored.is_some() && page.is_none() {
            if let Some(held) = held {
                self.0.held.insert(tenant, held);
            }
            return Ok(Advance::AtEnd);
        }
        let (stored, page, roles) = match (stored, page, tenants.behaviour(tenant).await) {
            (.., Setting::Unknown) => return Ok(Advance::Later(STORE_AFTER)),
            (None, _, Setting::Off) => return Ok(Advance::AtEnd),
            (Some(stored), Some(page), Setting::On(roles)) => (stored, page, roles),
            (.., setting) => {
                let is_on = matches!(setting, Setting::On(_));
                store.run(move |tx| Box::pin(switch(tx, tenant, fence, is_on))).await?;
                return Ok(Advance::AtEnd);
            }
        };
        let mut held = held.unwrap_or_else(|| Held {
            fence,
            stored,
            read: stored.position,
            state: State::default(),
            since: Instant::now(),
        });
        let found = self.take_in(tenant, &mut held, &page, &roles).await?;
        let is_cut = held.read != Some(page.last);
        let mut is_more = is_cut || page.is_full;
        if is_cut || !found.is_empty() || held.since.elapsed() >= STORE_AFTER {
            is_more |= !self.commit(tenant, held, found).await?;
        } else {
            self.0.held.insert(tenant, held);
        }
        Ok(if is_more { Advance::More } else { Advance::AtEnd })
    }

    /// Applies a page, or as much of it as [`HELD_ROWS`] allows, and returns the events of its findings.
    async fn take_in(
        &self,
        tenant: TenantId,
        held: &mut Held,
        page: &Page,
        roles_of: &Roles,
    ) -> Result<Vec<Event>, Error> {
        let Wiring { store, places, .. } = &self.0.wiring;
        let state = &mut held.state;
        let mut activities = Vec::new();
        let mut last = Some(page.last);
        let mut roles = HashMap::<PrincipalId, Option<Vec<Key>>>::new();
        let mut missing = (BTreeSet::new(), BTreeSet::new());
        for (position, leaf, inside) in &page.events {
            let Some(mut activity) = Activity::of(leaf, inside, &page.hasher, places.as_deref()) else {
                continue;
            };
            activity.principal = activity.principal.filter(|principal| {
                let keys = roles.entry(*principal).or_insert_with(|| {
                    let names = BTreeSet::from_iter(roles_of(*principal)?);
                    let keys = Vec::from_iter(names.iter().take(ROLES).map(|name| page.hasher.key(name)));
                    missing.1.extend(keys.iter().filter(|key| !state.roles.contains_key(*key)));
                    Some(keys)
                });
                keys.is_some()
            });
            let subjects = activity.principal.map(|id| *id.as_bytes()).into_iter().chain(activity.runtime);
            missing.0.extend(subjects.filter(|key| !state.baselines.contains_key(key)));
            activities.push((activity, leaf, inside));
            if state.baselines.len() + missing.0.len() + ROLE_ROWS * (state.roles.len() + missing.1.len())
                > HELD_ROWS
            {
                last = Some(*position);
                break;
            }
        }
        if !(missing.0.is_empty() && missing.1.is_empty()) {
            let missing = &missing;
            let loaded = store.run_borrowing(|tx| Box::pin(rows::load(tx, tenant, missing))).await?;
            state.baselines.extend(loaded.baselines);
            state.roles.extend(loaded.roles);
        }
        let mut found = Vec::new();
        for (activity, leaf, inside) in activities {
            let roles = activity.principal.and_then(|principal| roles[&principal].as_deref());
            for explained in state.observe(&activity, roles.unwrap_or_default()) {
                found.push(self.event(tenant, activity.principal, explained, leaf, inside));
            }
        }
        held.read = last;
        Ok(found)
    }

    fn event(
        &self,
        tenant: TenantId,
        principal: Option<PrincipalId>,
        (finding, reason): Explained,
        leaf: &AuditLeaf,
        inside: &AuditEvent,
    ) -> Event {
        let Wiring { entropy, places, .. } = &self.0.wiring;
        let mut event = Event::new(
            entropy,
            tenant,
            EventType::SecurityAlert,
            actions::THREAT_BEHAVIOUR,
            Outcome::Success,
        );
        event.principal = principal;
        event.session = SessionId::from_slice(&leaf.session_id).ok();
        let fields = [
            ("finding", Some(finding.name().to_owned())),
            ("source_event", EventId::from_slice(&leaf.event_id).ok().map(|id| id.to_string())),
            ("tool", aesp_audit::tool(&inside.resource).map(str::to_owned)),
            (RUNTIME, runtime_of(leaf, inside).cloned()),
            ("place", places.as_ref().zip(address_of(inside)).and_then(|(places, at)| places.name(at))),
        ];
        let details = &mut event.details;
        details.fields.extend(fields.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))));
        details.resource = principal.map_or_else(|| inside.resource.clone(), |id| format!("principal:{id}"));
        details.source_ip.clone_from(&inside.source_ip);
        details.risk_score = f64::from(weight(finding.name())) / 100.0;
        details.reason = reason;
        event
    }

    /// Returns whether it was stored: not if the rows have changed since they were read.
    async fn commit(&self, tenant: TenantId, held: Held, found: Vec<Event>) -> Result<bool, Error> {
        let Wiring { store, recorder, .. } = &self.0.wiring;
        let held = Arc::new(held);
        if found.is_empty() {
            return store.run(|tx| Box::pin(Arc::clone(&held).store(tx, tenant))).await;
        }
        let names = Vec::from_iter(found.iter().map(|event| event.details.fields[0].1.clone()));
        let recorded = recorder.record_for(tenant, move |tx| {
            let held = Arc::clone(&held);
            let found = found.clone();
            Box::pin(async move {
                let is_stored = held.store(tx, tenant).await?;
                Ok::<_, Error>((is_stored, if is_stored { found } else { Vec::new() }))
            })
        });
        let is_stored = recorded.await?;
        if is_stored {
            for name in &names {
                self.0.findings.with_label_values(&[name]).inc();
            }
        }
        Ok(is_stored)
    }
}

impl Held {
    async fn store(self: Arc<Self>, tx: &Transaction, tenant: TenantId) -> Result<bool, Error> {
        self.fence.check(tx).await?;
        let is_current = rows::read(tx, tenant, &()).await? == Some(self.stored);
        if is_current {
            rows::store(tx, tenant, &self.state, Cursor { position: self.read, ..self.stored }).await?;
        }
        Ok(is_current)
    }
}

/// Deletes all rows, since old baselines would take everybody for dormant. If it is on, begins at the end of the log: a finding about
/// the past would start a response now.
async fn switch(tx: &Transaction, tenant: TenantId, fence: Fence, is_on: bool) -> Result<(), Error> {
    fence.check(tx).await?;
    rows::clear(tx, tenant)?;
    if is_on {
        tx.put(tenant, &(), &Cursor { position: end_of_log(tx, tenant).await?, forgotten: 0 }).await?;
    }
    Ok(())
}

#[async_trait]
impl Follower for Behaviour {
    fn name(&self) -> &'static str {
        "behaviour"
    }

    async fn advance(&self, tenant: TenantId, fence: Fence) -> Result<Advance, aesp_follow::Error> {
        if let Some(rest) = self.0.reached_end.get(&tenant).and_then(|at| PAUSE.checked_sub(at.elapsed())) {
            return Ok(Advance::Later(rest));
        }
        match self.step(tenant, fence).await {
            Ok(Advance::AtEnd) | Err(Error::Store(StoreError::KeyDestroyed { .. })) => {
                self.0.reached_end.insert(tenant, Instant::now());
                Ok(Advance::AtEnd)
            }
            stepped => Ok(stepped?),
        }
    }
}
