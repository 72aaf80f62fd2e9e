//! Incidents: the alerts about one subject, and what was done about them.

mod findings;
#[cfg(test)]
#[path = "../tests/unit/incident.rs"]
mod tests;

use std::collections::BTreeSet;

use aesp_audit::{
    Event,
    incidents::{ALERT_RULES, CLOSED_SUBJECT},
};
use aesp_audit_formats::Severity;
use aesp_proto::{Error, ErrorCode, EventId, IncidentId, PrincipalId, TenantId, Timestamp, v1};
use aesp_storage::{Blind, Kind, Row, Scan, Transaction, encode};
use serde::{Deserialize, Serialize};

pub use self::findings::Findings;
pub(crate) use self::findings::{FINDINGS, finding_of};

/// Entries that a timeline keeps of its beginning, and of its end. The audit log has all.
const KEPT: usize = 100;
const MAX_NOTE_CHARS: usize = 2_000;
/// How many incidents are read at once in search of open ones.
const BATCH: usize = 500;
/// So many are read for one page, which is one transaction. The page then ends with a cursor.
const MAX_SCANNED: usize = 20_000;
const CLOSED: &str = "closed";
const STATES: [&str; 3] = ["open", "investigating", CLOSED];
/// The kind of a timeline's entries for findings.
const FINDING: &str = "finding";

/// The alerts about one subject, and what was done about them.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Incident {
    id: IncidentId,
    title: String,
    severity: Severity,
    state: String,
    subject: String,
    owner: Option<PrincipalId>,
    opened_at: Timestamp,
    alerts: u64,
    timeline: Vec<Entry>,
    /// The rules of its alerts.
    #[serde(default)]
    rules: BTreeSet<String>,
    /// When it was last closed.
    #[serde(default)]
    closed_at: Option<Timestamp>,
    /// When the subject's previous incident was closed. Earlier findings are that one's.
    #[serde(default)]
    previous_closed_at: Option<Timestamp>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) at: Timestamp,
    pub(crate) kind: String,
    pub(crate) text: String,
    pub(crate) by: String,
    pub(crate) events: Vec<String>,
}

impl Entry {
    /// Returns when the earliest of its events happened. After an outage that is long before the entry.
    fn first_event_at(&self) -> Timestamp {
        let time_of = |id: EventId| id.time_bytes().iter().fold(0, |time, byte| time << 8 | i64::from(*byte));
        let ids = self.events.iter().filter_map(|id| id.parse().ok());
        Timestamp(ids.map(time_of).fold(self.at.0, i64::min))
    }
}

impl Row for Incident {
    const KIND: Kind = Kind::INCIDENT;
    type Key = IncidentId;
}

/// The last incident of a subject.
#[derive(Serialize, Deserialize)]
struct Latest(IncidentId);

impl Row for Latest {
    const KIND: Kind = Kind::INCIDENT_OPEN;
    type Key = Blind;
}

/// An alert that has fired, as an incident takes it in.
pub(crate) struct FiredAlert {
    pub(crate) subject: String,
    pub(crate) rule: Option<String>,
    pub(crate) severity: Severity,
    pub(crate) entry: Entry,
}

impl Incident {
    fn open(id: IncidentId, subject: String, alert: &Entry, previous_closed_at: Option<Timestamp>) -> Self {
        Self {
            id,
            title: alert.text.clone(),
            severity: Severity::Informational,
            state: STATES[0].into(),
            subject,
            owner: None,
            opened_at: alert.first_event_at(),
            alerts: 0,
            timeline: Vec::new(),
            rules: BTreeSet::new(),
            closed_at: None,
            previous_closed_at,
        }
    }

    /// Returns an incident.
    ///
    /// # Errors
    /// `NOT_FOUND`; the store's.
    pub async fn load(tx: &Transaction, tenant: TenantId, id: IncidentId) -> Result<Self, Error> {
        tx.get(tenant, &id).await?.ok_or_else(|| {
            Error::new(ErrorCode::NotFound, "there is no such incident")
                .remedy("list them: aesp incident list --all")
        })
    }

    async fn latest(tx: &Transaction, tenant: TenantId, subject: &str) -> Result<Option<Self>, Error> {
        let key = tx.blind(tenant, Kind::INCIDENT_OPEN, subject).await?;
        let Some(Latest(id)) = tx.get::<Latest>(tenant, &key).await? else { return Ok(None) };
        Ok(tx.get::<Self>(tenant, &id).await?)
    }

    /// Returns the incident about a principal that is not closed yet, if there is one.
    ///
    /// # Errors
    /// The store's.
    pub async fn open_about(
        tx: &Transaction,
        tenant: TenantId,
        principal: PrincipalId,
    ) -> Result<Option<Self>, Error> {
        let latest = Self::latest(tx, tenant, &format!("principal:{principal}")).await?;
        Ok(latest.filter(|incident| incident.state != CLOSED))
    }

    /// Adds an alert to the open incident of its subject, or opens the incident `new`. Returns which it is.
    pub(crate) async fn add_alert(
        tx: &Transaction,
        tenant: TenantId,
        new: IncidentId,
        alert: FiredAlert,
    ) -> Result<IncidentId, Error> {
        let FiredAlert { subject, rule, severity, entry } = alert;
        let mut incident = match Self::latest(tx, tenant, &subject).await? {
            Some(latest) if latest.state != CLOSED => latest,
            previous => {
                let key = tx.blind(tenant, Kind::INCIDENT_OPEN, &subject).await?;
                tx.put(tenant, &key, &Latest(new)).await?;
                Self::open(new, subject, &entry, previous.as_ref().and_then(Self::closing_time))
            }
        };
        if severity > incident.severity {
            incident.severity = severity;
            incident.title.clone_from(&entry.text);
        }
        incident.alerts += 1;
        incident.rules.extend(rule);
        incident.add(entry);
        tx.put(tenant, &incident.id, &incident).await?;
        Ok(incident.id)
    }

    /// Puts a finding on the timeline of its subject's open incident, if there is one. An alert that is firing says nothing of it.
    pub(crate) async fn add_finding(
        tx: &Transaction,
        tenant: TenantId,
        event: &v1::AuditEvent,
        at: Timestamp,
    ) -> Result<(), Error> {
        let Some((finding, subject)) = finding_of(event).zip(findings::subject_of(event)) else {
            return Ok(());
        };
        let latest = Self::latest(tx, tenant, &subject).await?;
        let Some(mut incident) = latest.filter(|latest| latest.state != CLOSED) else { return Ok(()) };
        // INVARIANT: incidents outlive erasure, so the entry names no tool and no target.
        let text = finding.to_owned();
        let events = vec![event.event_id.clone()];
        incident.add(Entry { at, kind: FINDING.into(), text, by: String::new(), events });
        Ok(tx.put(tenant, &incident.id, &incident).await?)
    }

    pub(crate) fn add(&mut self, entry: Entry) {
        if self.timeline.len() >= 2 * KEPT {
            // Findings go first: they are many, and can be read from the log.
            let finding = self.timeline[KEPT..].iter().position(|entry| entry.kind == FINDING);
            self.timeline.remove(KEPT + finding.unwrap_or(0));
        }
        self.timeline.push(entry);
    }

    fn updated_at(&self) -> Timestamp {
        self.timeline.last().map_or(self.opened_at, |last| last.at)
    }

    /// Returns when it was closed, if it is. Rows of earlier releases don't say.
    fn closing_time(&self) -> Option<Timestamp> {
        (self.state == CLOSED).then(|| self.closed_at.unwrap_or_else(|| self.updated_at()))
    }

    /// Refuses to reopen it if a later incident has its subject's findings since.
    async fn check_is_latest(&self, tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
        match Self::latest(tx, tenant, &self.subject).await? {
            Some(Self { id, .. }) if id != self.id => {
                let message = format!("this incident can't be reopened, because {id} has followed it");
                Err(Error::invalid(message).remedy(format!("go on there: aesp incident show {id}")))
            }
            _ => Ok(()),
        }
    }

    /// Notes that it is being closed, and has `event` end its alerts.
    async fn close(&mut self, tx: &Transaction, event: &mut Event, at: Timestamp) -> Result<(), Error> {
        self.closed_at = Some(at);
        // If it was reopened beside a later incident, the subject's alerts are that one's.
        if Self::latest(tx, event.tenant, &self.subject).await?.is_some_and(|latest| latest.id == self.id) {
            let rules = Vec::from_iter(self.rules.iter().map(String::as_str)).join(" ");
            event.details.fields.push((CLOSED_SUBJECT.into(), self.subject.clone()));
            event.details.fields.push((ALERT_RULES.into(), rules));
        }
        Ok(())
    }

    /// Returns it without findings and names.
    #[must_use]
    pub fn to_wire(&self) -> v1::Incident {
        let entry = |entry: &Entry| v1::IncidentEntry {
            at_ms: entry.at.0,
            kind: entry.kind.clone(),
            text: entry.text.clone(),
            by: entry.by.clone(),
            event_ids: entry.events.clone(),
        };
        v1::Incident {
            incident_id: self.id.to_string(),
            title: self.title.clone(),
            severity: self.severity.name().into(),
            state: self.state.clone(),
            subject: self.subject.clone(),
            owner_id: self.owner.map(|owner| owner.to_string()).unwrap_or_default(),
            opened_at_ms: self.opened_at.0,
            updated_at_ms: self.updated_at().0,
            alerts: self.alerts,
            timeline: self.timeline.iter().map(entry).collect(),
            ..v1::Incident::default()
        }
    }
}

/// Returns the next `limit` incidents, the newest first. Closed ones count only if they are asked for.
///
/// # Errors
/// The store's.
pub async fn incidents(
    tx: &Transaction,
    tenant: TenantId,
    closed: bool,
    before: Option<IncidentId>,
    limit: usize,
) -> Result<v1::ListIncidentsResponse, Error> {
    let mut page = v1::ListIncidentsResponse::default();
    let mut last = before;
    // One row more than the page takes tells whether another page follows.
    let mut batch = limit + 1;
    let mut scanned = 0;
    while scanned < MAX_SCANNED {
        let scan = Scan { after: last.as_ref().map(encode), limit: batch, reverse: true, ..Scan::default() };
        let rows = tx.scan::<Incident>(tenant, scan).await?;
        for (_, incident) in rows.iter().filter(|(_, one)| closed || one.state != CLOSED) {
            if page.incidents.len() == limit {
                page.next_cursor =
                    page.incidents.last().map(|one| one.incident_id.clone()).unwrap_or_default();
                return Ok(page);
            }
            page.incidents.push(v1::Incident { timeline: Vec::new(), ..incident.to_wire() });
        }
        if rows.len() < batch {
            return Ok(page);
        }
        last = rows.last().map(|(id, _)| *id);
        scanned += batch;
        batch = BATCH;
    }
    page.next_cursor = last.map(|id| id.to_string()).unwrap_or_default();
    Ok(page)
}

/// A change to an incident.
#[derive(Clone, Copy, Debug)]
pub struct IncidentUpdate<'a> {
    /// The new owner, if it changes.
    pub owner: Option<PrincipalId>,
    /// The new state; empty if it stays.
    pub state: &'a str,
    /// A note for the timeline; may be empty.
    pub note: &'a str,
}

/// Sets the owner and state of an incident and adds a note, as far as they are given. `event` is the record of that,
/// which also ends the alerts of an incident that is closed.
///
/// # Errors
/// `NOT_FOUND`, `INVALID_REQUEST`; the store's.
pub async fn update_incident(
    tx: &Transaction,
    id: IncidentId,
    update: IncidentUpdate<'_>,
    event: &mut Event,
    at: Timestamp,
) -> Result<Incident, Error> {
    let IncidentUpdate { owner, state, note } = update;
    let mut incident = Incident::load(tx, event.tenant, id).await?;
    let changes = [
        ("owner", owner.map(|id| id.to_string()).unwrap_or_default()),
        ("note", note.into()),
        ("state", state.to_lowercase()),
    ];
    if changes.iter().all(|(_, text)| text.is_empty()) || note.chars().count() > MAX_NOTE_CHARS {
        return Err(Error::invalid(format!(
            "give an owner, a state, or a note of at most {MAX_NOTE_CHARS} characters"
        )));
    }
    incident.owner = owner.or(incident.owner);
    for (kind, text) in changes {
        if text.is_empty() {
            continue;
        }
        if kind == "state" {
            if !STATES.contains(&&*text) {
                return Err(Error::invalid(format!("the state is one of {}", STATES.join(", "))));
            }
            if text == CLOSED && incident.state != CLOSED {
                incident.close(tx, event, at).await?;
            } else if text != CLOSED && incident.state == CLOSED {
                incident.check_is_latest(tx, event.tenant).await?;
            }
            incident.state.clone_from(&text);
        }
        let by = event.principal.map(|id| id.to_string()).unwrap_or_default();
        incident.add(Entry { at, kind: kind.into(), text, by, events: vec![event.id.to_string()] });
    }
    tx.put(event.tenant, &id, &incident).await?;
    Ok(incident)
}
