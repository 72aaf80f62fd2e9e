//! Incidents: the alerts about one subject, and what was done about them.

use aesp_audit_formats::Severity;
use aesp_proto::{Error, ErrorCode, IncidentId, PrincipalId, TenantId, Timestamp, v1};
use aesp_storage::{Blind, Kind, Row, Scan, Transaction, encode};
use serde::{Deserialize, Serialize};

/// Entries that a timeline keeps of its beginning, and of its end. The audit log has all.
const KEPT: usize = 100;
const MAX_NOTE_CHARS: usize = 2_000;
const CLOSED: &str = "closed";
const STATES: [&str; 3] = ["open", "investigating", CLOSED];

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Incident {
    pub(crate) id: IncidentId,
    title: String,
    severity: Severity,
    state: String,
    subject: String,
    owner: Option<PrincipalId>,
    opened_at: Timestamp,
    alerts: u64,
    timeline: Vec<Entry>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) at: Timestamp,
    pub(crate) kind: String,
    pub(crate) text: String,
    pub(crate) by: String,
    pub(crate) events: Vec<String>,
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

impl Incident {
    pub(crate) async fn load(tx: &Transaction, tenant: TenantId, id: IncidentId) -> Result<Self, Error> {
        tx.get(tenant, &id).await?.ok_or_else(|| {
            Error::new(ErrorCode::NotFound, "there is no such incident")
                .remedy("list them: aesp incident list --all")
        })
    }

    /// Adds an alert to the open incident of its subject, or opens the incident `new`. The caller stores it.
    pub(crate) async fn of_alert(
        tx: &Transaction,
        tenant: TenantId,
        new: IncidentId,
        subject: String,
        severity: Severity,
        alert: Entry,
    ) -> Result<Self, Error> {
        let key = tx.blind(tenant, Kind::INCIDENT_OPEN, &subject).await?;
        let latest = match tx.get::<Latest>(tenant, &key).await? {
            Some(Latest(id)) => tx.get::<Self>(tenant, &id).await?,
            None => None,
        };
        let mut incident = latest.filter(|latest| latest.state != CLOSED).unwrap_or_else(|| Self {
            id: new,
            title: alert.text.clone(),
            severity,
            state: STATES[0].into(),
            subject,
            owner: None,
            opened_at: alert.at,
            alerts: 0,
            timeline: Vec::new(),
        });
        tx.put(tenant, &key, &Latest(incident.id)).await?;
        if severity > incident.severity {
            incident.severity = severity;
            incident.title = alert.text.clone();
        }
        incident.alerts += 1;
        incident.add(alert);
        Ok(incident)
    }

    pub(crate) fn add(&mut self, entry: Entry) {
        if self.timeline.len() >= 2 * KEPT {
            self.timeline.remove(KEPT);
        }
        self.timeline.push(entry);
    }

    pub(crate) fn to_wire(&self) -> v1::Incident {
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
            updated_at_ms: self.timeline.last().map_or(self.opened_at, |last| last.at).0,
            alerts: self.alerts,
            timeline: self.timeline.iter().map(entry).collect(),
        }
    }
}

/// Returns an incident.
///
/// # Errors
/// `NOT_FOUND`; the store's.
pub async fn incident(tx: &Transaction, tenant: TenantId, id: IncidentId) -> Result<v1::Incident, Error> {
    Ok(Incident::load(tx, tenant, id).await?.to_wire())
}

/// Returns those of the next `limit` incidents that are asked for, the newest first.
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
    let scan = Scan { after: before.as_ref().map(encode), limit, reverse: true, ..Scan::default() };
    let rows = tx.scan::<Incident>(tenant, scan).await?;
    let asked = rows.iter().filter(|(_, one)| closed || one.state != CLOSED);
    let next_cursor = match rows.last() {
        Some((id, _)) if rows.len() == limit => id.to_string(),
        _ => String::new(),
    };
    Ok(v1::ListIncidentsResponse {
        incidents: asked.map(|(_, one)| v1::Incident { timeline: Vec::new(), ..one.to_wire() }).collect(),
        next_cursor,
    })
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

/// Sets the owner and state of an incident and adds a note, as far as they are given. `event` is the record of that.
///
/// # Errors
/// `NOT_FOUND`, `INVALID_REQUEST`; the store's.
pub async fn update_incident(
    tx: &Transaction,
    id: IncidentId,
    update: IncidentUpdate<'_>,
    event: &aesp_audit::Event,
    at: Timestamp,
) -> Result<v1::Incident, Error> {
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
    for (kind, text) in changes.into_iter().filter(|(_, text)| !text.is_empty()) {
        if kind == "state" {
            if !STATES.contains(&&*text) {
                return Err(Error::invalid(format!("the state is one of {}", STATES.join(", "))));
            }
            incident.state.clone_from(&text);
        }
        let by = event.principal.map(|id| id.to_string()).unwrap_or_default();
        incident.add(Entry { at, kind: kind.into(), text, by, events: vec![event.id.to_string()] });
    }
    tx.put(event.tenant, &id, &incident).await?;
    Ok(incident.to_wire())
}
