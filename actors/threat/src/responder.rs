//! Takes and ends actions. Each commits with its audit event and its entry in an incident's timeline.

mod follower;

use std::{sync::Arc, time::Duration};

use aesp_audit::{Event, Recorder};
use aesp_cluster::{Fence, Ownership};
use aesp_proto::{
    Clock, ContainmentId, Entropy, Error, ErrorCode, IncidentId, PrincipalId, SessionId, TenantId, actions,
    v1::{self, EventType, Outcome},
};
use aesp_storage::{Store, Transaction};
use aesp_supervision::{JobError, Jobs, Schedule, TenantJob};
use async_trait::async_trait;
use dashmap::DashMap;

use crate::{
    Action, Measure, Settings,
    incident::{Entry, Incident},
    measure::{Restrictions, network},
};

const JOB: Schedule = Schedule::new("threat-response", Duration::from_secs(30)).optional();
const HOUR: Duration = Duration::from_secs(3_600);
/// A webhook that doesn't answer is given up after this.
const RETRIED_FOR: Duration = Duration::from_secs(86_400);
const MAX_MEASURES: usize = 1_000;

/// What the responder needs of the rest of the node.
#[async_trait]
pub trait Host: Send + Sync + 'static {
    /// Returns the tenant's settings.
    async fn settings(&self, tenant: TenantId) -> Result<Arc<Settings>, Error>;
    /// Returns the tenant's active administrators.
    async fn administrators(&self, tenant: TenantId) -> Result<Vec<PrincipalId>, Error>;
    /// Refuses a measure whose target is none of the tenant's.
    async fn check(&self, tenant: TenantId, measure: &Measure) -> Result<(), Error>;
    /// Begins or ends a measure whose rows are another component's: a revocation, a legal hold, a Runtime's quarantine.
    async fn effect(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        measure: &Measure,
        begins: bool,
    ) -> Result<(), Error>;
    /// Makes what was committed hold on every node, and if `runtimes` what was changed of their registrations.
    async fn propagate(&self, tenant: TenantId, runtimes: bool) -> Result<(), Error>;
    /// Calls a webhook.
    async fn notify(
        &self,
        tenant: TenantId,
        measure: &Measure,
        incident: Option<v1::Incident>,
    ) -> Result<(), Error>;
}

/// Keeps incidents and risk scores, and runs playbooks. Cheap to clone.
#[derive(Clone)]
pub struct Responder {
    store: Store,
    recorder: Recorder,
    clock: Arc<dyn Clock>,
    entropy: Entropy,
    host: Arc<dyn Host>,
    read: Arc<DashMap<TenantId, follower::Read>>,
}

/// An action that is asked for.
#[derive(Clone, Debug)]
pub struct Order {
    /// What is to be done.
    pub action: Action,
    /// To what.
    pub target: String,
    /// An hour, if it expires and nothing is said.
    pub lasts: Option<Duration>,
    /// Of a throttle.
    pub calls_per_minute: u32,
    /// For which incident.
    pub incident: Option<IncidentId>,
    /// A principal's id, or `playbook:NAME`.
    pub by: String,
    /// Whether it is only checked and recorded.
    pub dry_run: bool,
}

fn conflict(message: impl Into<String>) -> Error {
    Error::new(ErrorCode::StateConflict, message.into())
}

impl Responder {
    /// Creates it, and starts the job that ends expired actions and calls webhooks again.
    pub fn start(
        store: Store,
        recorder: Recorder,
        clock: Arc<dyn Clock>,
        entropy: Entropy,
        host: Arc<dyn Host>,
        jobs: &Jobs,
        ownership: &Ownership,
    ) -> Self {
        let responder = Self { store, recorder, clock, entropy, host, read: Arc::default() };
        let job = responder.clone();
        jobs.per_tenant(JOB, ownership, move || job.clone());
        responder
    }

    /// Takes an action, and describes it in `event`, which the caller commits with it.
    ///
    /// # Errors
    /// `INVALID_REQUEST`, `NOT_FOUND` or `STATE_CONFLICT` with the cause; the store's.
    pub async fn contain(&self, tx: &Transaction, order: Order, event: &mut Event) -> Result<Measure, Error> {
        let Order { action, target, lasts, calls_per_minute, incident, by, dry_run } = order;
        let tenant = event.tenant;
        let at = self.clock.now();
        action.check(lasts, calls_per_minute).map_err(Error::invalid)?;
        let until = action.expires().then(|| at.plus(lasts.unwrap_or(HOUR)));
        let id = ContainmentId::timed(at, &self.entropy);
        let measure = Measure { id, action, target, at, until, incident, by, calls_per_minute };
        let mut restrictions = Restrictions::load(tx, tenant).await?;
        self.check(tenant, &measure, &restrictions).await?;
        if !dry_run {
            self.host.effect(tx, tenant, &measure, true).await?;
            if action != Action::RevokeTokens {
                restrictions.add(measure.clone());
            }
            restrictions.store(tx, tenant).await?;
        }
        self.note(tx, &measure, "action", if dry_run { "dry run: " } else { "" }, &measure.by, event).await?;
        event.details.fields.extend(dry_run.then(|| ("dry_run".into(), "true".into())));
        Ok(measure)
    }

    async fn check(
        &self,
        tenant: TenantId,
        measure: &Measure,
        restrictions: &Restrictions,
    ) -> Result<(), Error> {
        let Measure { action, target, at, .. } = measure;
        match action {
            Action::EndSession if target.parse::<SessionId>().is_err() => {
                return Err(Error::invalid("the target is a session's id"));
            }
            Action::BlockAddress if network(target).is_none_or(|network| network.prefix_len() < 8) => {
                return Err(Error::invalid("the target is an IP address, or a network no larger than a /8"));
            }
            _ => self.host.check(tenant, measure).await?,
        }
        let in_force = |target: &str| {
            restrictions
                .measures
                .iter()
                .find(|one| one.action == *action && one.target == target && one.holds(*at))
        };
        if let Some(same) = restrictions.measures.iter().find(|one| one.covers(measure))
            && *action != Action::Webhook
        {
            return Err(conflict(format!("that is in force already: {}", same.id))
                .remedy(format!("end it first: aesp threat undo {}", same.id)));
        }
        if restrictions.measures.len() >= MAX_MEASURES {
            return Err(conflict(format!("{MAX_MEASURES} actions are in force, which is the most")));
        }
        if *action == Action::Suspend {
            let all = Vec::from_iter(self.host.administrators(tenant).await?.iter().map(ToString::to_string));
            if all.contains(target) && all.iter().all(|one| one == target || in_force(one).is_some()) {
                return Err(conflict("that is the last administrator who isn't suspended")
                    .remedy("revoke its tokens, or give it a new key"));
            }
        }
        Ok(())
    }

    /// Ends an action or an allowance, and describes that in `event`, which the caller commits with it.
    ///
    /// # Errors
    /// `NOT_FOUND`; the store's.
    pub async fn undo(
        &self,
        tx: &Transaction,
        id: ContainmentId,
        why: &str,
        event: &mut Event,
    ) -> Result<Measure, Error> {
        if let Some(allowance) = crate::end_allowance(tx, event.tenant, id).await? {
            allowance.describe(event);
            return Ok(allowance.to_measure());
        }
        self.end(tx, id, "undo", why, event).await
    }

    /// Ends an action, with an entry of this `kind` on its incident's timeline.
    async fn end(
        &self,
        tx: &Transaction,
        id: ContainmentId,
        kind: &str,
        why: &str,
        event: &mut Event,
    ) -> Result<Measure, Error> {
        let mut restrictions = Restrictions::load(tx, event.tenant).await?;
        let at = restrictions.measures.iter().position(|one| one.id == id).ok_or_else(|| {
            Error::new(ErrorCode::NotFound, "no such action is in force")
                .remedy("list them: aesp threat status")
        })?;
        let measure = restrictions.measures.remove(at);
        let by = event.principal.map(|id| id.to_string()).unwrap_or_default();
        self.note(tx, &measure, kind, why, &by, event).await?;
        // The effect stays while another action has it too.
        if !restrictions
            .measures
            .iter()
            .any(|one| one.action == measure.action && one.target == measure.target)
        {
            self.host.effect(tx, event.tenant, &Measure { by, ..measure.clone() }, false).await?;
        }
        restrictions.store(tx, event.tenant).await?;
        Ok(measure)
    }

    async fn note(
        &self,
        tx: &Transaction,
        measure: &Measure,
        kind: &str,
        doing: &str,
        by: &str,
        event: &mut Event,
    ) -> Result<(), Error> {
        let text = format!("{doing}{} {} ({})", measure.action.name(), measure.target, measure.id);
        event.details.resource = format!("action:{}", measure.id);
        let fields = [
            ("response", Some(measure.action.name())),
            ("target", Some(measure.target.clone())),
            ("by", Some(measure.by.clone())),
            ("until", measure.until.and_then(aesp_proto::Timestamp::rfc3339)),
            ("incident", measure.incident.map(|id| id.to_string())),
        ];
        event
            .details
            .fields
            .extend(fields.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))));
        event.details.reason.clone_from(&text);
        self.add_entry(tx, measure.incident, kind, by, event).await
    }

    /// Puts an event's reason on a timeline.
    async fn add_entry(
        &self,
        tx: &Transaction,
        id: Option<IncidentId>,
        kind: &str,
        by: &str,
        event: &Event,
    ) -> Result<(), Error> {
        let Some(id) = id else { return Ok(()) };
        let mut incident = Incident::load(tx, event.tenant, id).await?;
        let text = event.details.reason.clone();
        let events = vec![event.id.to_string()];
        incident.add(Entry { at: self.clock.now(), kind: kind.into(), text, by: by.into(), events });
        Ok(tx.put(event.tenant, &id, &incident).await?)
    }

    fn event(&self, tenant: TenantId, action: aesp_proto::Action) -> Event {
        Event::new(&self.entropy, tenant, EventType::SystemEvent, action, Outcome::Success)
    }

    /// Calls the webhooks that wait, and removes what has expired.
    async fn settle(&self, tenant: TenantId, fence: Fence) -> Result<(), Error> {
        let restrictions = match self.store.run(move |tx| Box::pin(Restrictions::load(tx, tenant))).await {
            // A deleted tenant's rows went with its keys.
            Err(aesp_storage::Error::KeyDestroyed { .. }) => return Ok(()),
            loaded => loaded?,
        };
        let mut changed = Vec::new();
        let mut failing = Vec::new();
        for measure in &restrictions.measures {
            let id = measure.id;
            let now = self.clock.now();
            let why = match measure.action {
                Action::Webhook if now.since(measure.at) > RETRIED_FOR => "not delivered: ",
                Action::Webhook if !failing.contains(&&measure.target) => {
                    if let Err(error) = self.notify(tenant, measure).await {
                        tracing::warn!(%tenant, receiver = measure.target, %error, "failed to call a playbook's webhook; will retry");
                        failing.push(&measure.target);
                        continue;
                    }
                    "delivered: "
                }
                _ if measure.holds(now) => continue,
                _ => "expired: ",
            };
            // A delivery completes a webhook, and undoes nothing.
            let kind = if measure.action == Action::Webhook { "action" } else { "undo" };
            let responder = self.clone();
            let ended = self.recorder.record(move |tx| {
                let responder = responder.clone();
                Box::pin(async move {
                    fence.check(tx).await?;
                    let mut event = responder.event(tenant, actions::INCIDENT_UNDO);
                    responder.end(tx, id, kind, why, &mut event).await?;
                    Ok::<_, Error>(((), vec![event]))
                })
            });
            match ended.await {
                Err(error) if error.code() != ErrorCode::NotFound => return Err(error),
                _ => changed.push(measure.action),
            }
        }
        if changed.is_empty() {
            Ok(())
        } else {
            self.host.propagate(tenant, changed.contains(&Action::QuarantineRuntime)).await
        }
    }

    async fn notify(&self, tenant: TenantId, measure: &Measure) -> Result<(), Error> {
        let incident = match measure.incident {
            Some(id) => Some(self.store.run(move |tx| Box::pin(Incident::load(tx, tenant, id))).await?),
            None => None,
        };
        self.host.notify(tenant, measure, incident.as_ref().map(Incident::to_wire)).await
    }
}

#[async_trait]
impl TenantJob for Responder {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        Ok(self.store.tenants_with_rows().await?)
    }

    async fn run(&mut self, tenant: TenantId, fence: Fence) -> Result<(), JobError> {
        Ok(self.settle(tenant, fence).await?)
    }
}
