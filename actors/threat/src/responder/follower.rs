//! Follows a tenant's log for findings and alerts. The cursor moves in the transaction that answers them, so each is answered once.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_audit::{Event, Opener, Position, end_of_log, events, incidents};
use aesp_audit_formats::Severity;
use aesp_cluster::Fence;
use aesp_follow::{Advance, Follower};
use aesp_proto::{
    Error, ErrorCode, IncidentId, TenantId, Timestamp, actions,
    v1::{AuditEvent, AuditLeaf, Outcome},
};
use aesp_storage::{Kind, Row, Transaction};
use async_trait::async_trait;
use prost::Message;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::{Order, Responder};
use crate::{
    Action, Playbook, Settings, behaviour,
    incident::{Entry, FINDINGS, FiredAlert, Incident, finding_of},
    measure::Restrictions,
    playbook::Step,
};

/// Between steps at the end of the log.
const PAUSE: Duration = Duration::from_millis(100);
const WEBHOOKS: Duration = Duration::from_secs(1);
const STEP_EVENTS: usize = 1_000;
const STEP_BYTES: usize = 4 << 20;
const STEP_ANSWERS: usize = 10;
/// A cursor that has passed nothing to answer is stored only after so many events.
const UNSTORED_EVENTS: usize = 20_000;
/// What a match with an indicator adds to a risk score.
const INDICATOR_WEIGHT: u8 = 60;

#[derive(Default, Serialize, Deserialize)]
struct Progress {
    cursor: Option<Position>,
    /// When each playbook ran within the last hour.
    runs: BTreeMap<String, Vec<Timestamp>>,
}

impl Row for Progress {
    const KIND: Kind = Kind::THREAT_RESPONDER;
    type Key = ();
}

/// How far this node has read beyond the stored cursor.
#[derive(Clone, Copy, Default)]
pub(super) struct Read {
    cursor: Option<Position>,
    events: usize,
    at_end: Option<Instant>,
}

struct Batch {
    /// The stored cursor, if there is a row.
    stored: Option<Progress>,
    cursor: Option<Position>,
    events: usize,
    is_more: bool,
    due: Vec<AuditEvent>,
}

fn is_answered(action: &str) -> bool {
    FINDINGS.into_iter().chain([actions::ALERT_FIRED]).any(|one| one.as_str() == action)
}

async fn read(
    tx: &Transaction,
    tenant: TenantId,
    known: Option<Position>,
) -> Result<Batch, aesp_follow::Error> {
    let Some(stored) = tx.get::<Progress>(tenant, &()).await? else {
        return Ok(Batch {
            stored: None,
            cursor: end_of_log(tx, tenant).await?,
            events: 0,
            is_more: true,
            due: Vec::new(),
        });
    };
    let mut cursor = stored.cursor.max(known);
    let found = events::after(tx, tenant, cursor, STEP_EVENTS, STEP_BYTES).await?;
    let events = found.len();
    let bytes = found.iter().map(|(_, leaf)| leaf.len()).sum::<usize>();
    let mut leaves = Vec::new();
    for (at, leaf) in found {
        cursor = Some(at);
        // The sealer reports a damaged event.
        leaves
            .extend(AuditLeaf::decode(leaf).ok().filter(|leaf| !leaf.external && is_answered(&leaf.action)));
        if leaves.len() == STEP_ANSWERS {
            break;
        }
    }
    let mut due = Vec::new();
    if !leaves.is_empty() {
        let mut opener = Opener::load(tx, tenant).await?;
        opener.learn(tx, &leaves).await?;
        due.extend(leaves.iter().map(|leaf| opener.event(leaf)));
    }
    let is_more = events >= STEP_EVENTS || bytes >= STEP_BYTES || leaves.len() == STEP_ANSWERS;
    Ok(Batch { stored: Some(stored), cursor, events, is_more, due })
}

#[async_trait]
impl Follower for Responder {
    fn name(&self) -> &'static str {
        "threat-response"
    }

    async fn advance(&self, tenant: TenantId, fence: Fence) -> Result<Advance, aesp_follow::Error> {
        let before = self.read.get(&tenant).map(|read| *read).unwrap_or_default();
        if let Some(rest) = before.at_end.and_then(|at| PAUSE.checked_sub(at.elapsed())) {
            return Ok(Advance::Later(rest));
        }
        let mut batch = match self.store.run(move |tx| Box::pin(read(tx, tenant, before.cursor))).await {
            Err(aesp_follow::Error::Store(aesp_storage::Error::KeyDestroyed { .. })) => {
                return Ok(Advance::AtEnd);
            }
            batch => batch?,
        };
        let mut settings = Arc::<Settings>::default();
        if !batch.due.is_empty() {
            settings = self.host.settings(tenant).await?;
            batch.due.retain(|event| {
                if *actions::ALERT_FIRED == event.action {
                    Alert::of(event).matters(&settings)
                } else {
                    finding_of(event).is_some()
                }
            });
        }
        let cursor = batch.cursor;
        let is_more = batch.is_more;
        let mut events = before.events + batch.events;
        if batch.stored.is_none() || !batch.due.is_empty() || events >= UNSTORED_EVENTS {
            let runtimes = settings
                .playbooks
                .iter()
                .flat_map(|one| &one.actions)
                .any(|step| step.action == Action::QuarantineRuntime);
            let responder = self.clone();
            let shared = Arc::new((batch, settings));
            let answered = self.recorder.record(move |tx| {
                let responder = responder.clone();
                let shared = Arc::clone(&shared);
                Box::pin(async move {
                    fence.check(tx).await?;
                    let (batch, settings) = &*shared;
                    responder.answer(tx, tenant, batch, settings).await
                })
            });
            if answered.await? {
                self.host.propagate(tenant, runtimes).await?;
                // The job goes on with a webhook that is slow.
                drop(tokio::time::timeout(WEBHOOKS, self.settle(tenant, fence)).await);
            }
            events = 0;
        }
        self.read.insert(tenant, Read { cursor, events, at_end: (!is_more).then(Instant::now) });
        Ok(if is_more { Advance::More } else { Advance::AtEnd })
    }
}

/// A fired alert, from its audit event.
struct Alert<'a> {
    event: &'a AuditEvent,
    labels: BTreeMap<String, String>,
    severity: Severity,
}

impl<'a> Alert<'a> {
    fn of(event: &'a AuditEvent) -> Self {
        let mut labels = BTreeMap::from_iter(event.metadata.clone());
        labels.retain(|_, value| !value.is_empty());
        let severity =
            labels.get("severity").and_then(|name| serde_json::from_value(name.as_str().into()).ok());
        Self { event, labels, severity: severity.unwrap_or_default() }
    }

    fn matters(&self, settings: &Settings) -> bool {
        self.labels.contains_key(incidents::THREAT_LABEL)
            || settings.playbooks.iter().any(|one| one.answers(&self.labels, self.severity))
    }

    fn target(&self, step: &Step) -> Result<String, Error> {
        let Some(label) = step.action.target_label() else {
            return Ok(step.receiver.clone().unwrap_or_default());
        };
        let needs_login = !matches!(step.action, Action::BlockAddress | Action::QuarantineRuntime);
        // Otherwise an unauthenticated client could name the victim.
        if needs_login && self.labels.get("authenticated").is_none_or(|is| is != "true") {
            return Err(Error::invalid("not all of the alert's events came from somebody who had logged in"));
        }
        self.labels
            .get(label)
            .cloned()
            .ok_or_else(|| Error::invalid(format!("the alert's rule doesn't group by {label}")))
    }
}

impl Responder {
    /// Returns whether the view has changed, and returns the records.
    async fn answer(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        batch: &Batch,
        settings: &Settings,
    ) -> Result<(bool, Vec<Event>), Error> {
        let mut progress = tx.get::<Progress>(tenant, &()).await?.unwrap_or_default();
        if progress.cursor != batch.stored.as_ref().and_then(|stored| stored.cursor) {
            return Err(Error::new(ErrorCode::ServiceUnavailable, "another node has answered these events"));
        }
        let mut changed = false;
        let mut records = Vec::new();
        for event in &batch.due {
            if *actions::ALERT_FIRED == event.action {
                changed |= self
                    .alerted(tx, tenant, &Alert::of(event), settings, &mut progress, &mut records)
                    .await?;
            } else {
                Incident::add_finding(tx, tenant, event, self.clock.now()).await?;
                changed |= self.raise_risk(tx, tenant, event).await?;
            }
        }
        tx.put(tenant, &(), &Progress { cursor: batch.cursor, ..progress }).await?;
        Ok((changed, records))
    }

    /// Raises a principal's risk score by a finding of behaviour or an indicator. Returns whether the view has changed.
    async fn raise_risk(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        event: &AuditEvent,
    ) -> Result<bool, Error> {
        let Ok(principal) = event.principal_id.parse() else { return Ok(false) };
        let (finding, weight) = match event.metadata.get("finding") {
            _ if *actions::THREAT_INDICATOR == event.action => ("indicator", INDICATOR_WEIGHT),
            Some(one) if *actions::THREAT_BEHAVIOUR == event.action => (one.as_str(), behaviour::weight(one)),
            _ => return Ok(false),
        };
        let mut restrictions = Restrictions::load(tx, tenant).await?;
        let is_raised = restrictions.raise(principal, finding, weight, self.clock.now());
        if is_raised {
            restrictions.store(tx, tenant).await?;
        }
        Ok(is_raised)
    }

    async fn alerted(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        alert: &Alert<'_>,
        settings: &Settings,
        progress: &mut Progress,
        records: &mut Vec<Event>,
    ) -> Result<bool, Error> {
        let at = self.clock.now();
        let subject = incidents::subject(&alert.labels);
        let behind = alert
            .labels
            .get("events")
            .into_iter()
            .flat_map(|ids| ids.split([',', ' ']))
            .filter(|id| !id.is_empty());
        let events = behind.chain([&*alert.event.event_id]).map(str::to_owned).collect();
        let entry =
            Entry { at, kind: "alert".into(), text: alert.event.reason.clone(), by: String::new(), events };
        let new = IncidentId::timed(at, &self.entropy);
        let rule = alert.labels.get("alertname").cloned();
        let fired = FiredAlert { subject: subject.clone(), rule, severity: alert.severity, entry };
        let incident = Incident::add_alert(tx, tenant, new, fired).await?;
        if incident == new {
            let mut event = self.event(tenant, actions::INCIDENT_OPEN);
            event.details.resource = format!("incident:{new}");
            event.details.reason = alert.event.reason.clone();
            event.details.fields.push(("subject".into(), subject));
            records.push(event);
        }
        progress.runs.retain(|_, runs| {
            runs.retain(|run| at.since(*run) < super::HOUR);
            !runs.is_empty()
        });
        let mut changed = false;
        for playbook in settings.playbooks.iter().filter(|one| one.answers(&alert.labels, alert.severity)) {
            // Dry runs leave the real ones their whole limit.
            let counter =
                if playbook.dry_run { format!("dry run: {}", playbook.name) } else { playbook.name.clone() };
            let runs = progress.runs.entry(counter).or_default();
            let may_run = runs.len() < playbook.max_per_hour as usize;
            let mut has_run = false;
            for step in &playbook.actions {
                let target = if may_run {
                    alert.target(step)
                } else {
                    Err(super::conflict("the playbook has reached max_per_hour"))
                };
                let event = self.step(tx, tenant, incident, playbook, step, target).await?;
                has_run |= event.outcome == Outcome::Success;
                records.push(event);
            }
            runs.extend(has_run.then_some(at));
            changed |= has_run && !playbook.dry_run;
        }
        Ok(changed)
    }

    /// Takes one action of a playbook. Returns the record of that, or of why not.
    async fn step(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        incident: IncidentId,
        playbook: &Playbook,
        step: &Step,
        target: Result<String, Error>,
    ) -> Result<Event, Error> {
        let mut event = self.event(tenant, actions::INCIDENT_CONTAIN);
        let by = format!("playbook:{}", playbook.name);
        let taken = async {
            let action = step.action;
            let lasts = step.lasts();
            let calls_per_minute = step.calls_per_minute;
            let dry_run = playbook.dry_run;
            let order = Order {
                action,
                target: target?,
                lasts,
                calls_per_minute,
                incident: Some(incident),
                by: by.clone(),
                dry_run,
            };
            self.contain(tx, order, &mut event).await
        };
        match taken.await {
            Ok(_) => {}
            Err(error)
                if [ErrorCode::InvalidRequest, ErrorCode::NotFound, ErrorCode::StateConflict]
                    .contains(&error.code()) =>
            {
                event.outcome = Outcome::Failure;
                event.details.resource = format!("incident:{incident}");
                event.details.reason = format!("not done: {}: {}", step.action.name(), error.message());
                self.add_entry(tx, Some(incident), "action", &by, &event).await?;
            }
            Err(error) => return Err(error),
        }
        Ok(event)
    }
}
