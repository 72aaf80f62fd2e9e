//! An incident's findings. They are read from the audit log each time, so they show no more than masking, retention and erasure leave.

use aesp_audit::{Filter, Query, SEALED_BECAUSE};
use aesp_proto::{
    Action, Error, PrincipalId, TenantId, Timestamp, actions,
    v1::{AuditEvent, IncidentFinding},
};
use aesp_search::Index;

use super::Incident;
use crate::{DESTINATION_WITHHELD, behaviour::RUNTIME};

/// The actions of the events that are findings.
pub(crate) const FINDINGS: [Action; 3] =
    [actions::THREAT_PROVENANCE, actions::THREAT_INDICATOR, actions::THREAT_BEHAVIOUR];
const MAX_FINDINGS: usize = 100;
const PAGE_EVENTS: usize = 250;
const MAX_PAGES: usize = 8;
/// How long before its first alert a finding belongs to an incident: the window of the built-in rules for findings.
const LEAD_MS: i64 = 3_600_000;

/// The findings of an incident.
#[derive(Debug, Default)]
pub struct Findings {
    /// The oldest first, without the states of their approvals.
    pub newest: Vec<IncidentFinding>,
    /// Whether there may be earlier ones.
    pub is_cut: bool,
}

/// Returns what an event has found; nothing if it is no finding that matters to an incident.
pub(crate) fn finding_of(event: &AuditEvent) -> Option<&str> {
    if !FINDINGS.iter().any(|action| action.as_str() == event.action) {
        return None;
    }
    match event.metadata.get("finding").map(String::as_str) {
        // It only says that something untrusted was read before, as in most ordinary work.
        Some("destructive") => None,
        Some(finding) => Some(finding),
        None => event.action.strip_prefix("threat."),
    }
}

/// Returns the subject of the incident that a finding belongs to.
pub(crate) fn subject_of(finding: &AuditEvent) -> Option<String> {
    if finding.principal_id.is_empty() {
        return finding.metadata.get(RUNTIME).map(|identity| format!("runtime:{identity}"));
    }
    Some(format!("principal:{}", finding.principal_id))
}

impl Incident {
    /// Reads its newest findings from the log, for a caller who may query that.
    ///
    /// # Errors
    /// Those of the search.
    pub async fn findings(&self, index: &Index, tenant: TenantId) -> Result<Findings, Error> {
        let mut query = self.query(tenant);
        let mut newest = Vec::new();
        for _ in 0..MAX_PAGES {
            let page = index.search(&query).await?.page;
            newest.extend(self.findings_among(&page.events));
            query.cursor = page.next_cursor;
            if query.cursor.is_empty() || newest.len() > MAX_FINDINGS {
                break;
            }
        }
        let is_cut = newest.len() > MAX_FINDINGS || !query.cursor.is_empty();
        newest.truncate(MAX_FINDINGS);
        newest.reverse();
        Ok(Findings { newest, is_cut })
    }

    fn query(&self, tenant: TenantId) -> Query {
        let principal = self.subject.strip_prefix("principal:").and_then(|id| id.parse::<PrincipalId>().ok());
        let filter = Filter {
            actions: FINDINGS.map(String::from).into(),
            principals: Vec::from_iter(principal),
            external: Some(false),
            ..Filter::default()
        };
        Query {
            start: Some(Timestamp(self.opened_at.0.saturating_sub(LEAD_MS))),
            end: self.closing_time(),
            filter,
            newest_first: true,
            limit: PAGE_EVENTS,
            ..Query::new(tenant)
        }
    }

    pub(super) fn findings_among(&self, events: &[AuditEvent]) -> Vec<IncidentFinding> {
        let own = events.iter().filter(|event| self.concerns(event));
        own.filter_map(|event| Some(describe(finding_of(event)?, event))).collect()
    }

    /// Returns whether a finding is its subject's and no earlier incident's, or is behind one of its alerts.
    fn concerns(&self, finding: &AuditEvent) -> bool {
        let is_new = self.previous_closed_at.is_none_or(|closed| finding.timestamp_ms >= closed.0);
        let is_of_subject = subject_of(finding).is_some_and(|subject| subject == self.subject);
        (is_new && is_of_subject)
            || self.timeline.iter().any(|entry| entry.events.contains(&finding.event_id))
    }
}

fn describe(finding: &str, event: &AuditEvent) -> IncidentFinding {
    let field = |name: &str| event.metadata.get(name).cloned();
    let tool = aesp_audit::tool(&event.resource).map(str::to_owned);
    let withheld = field(DESTINATION_WITHHELD).map(|reason| format!("[withheld: {reason}]"));
    IncidentFinding {
        event_id: event.event_id.clone(),
        at_ms: event.timestamp_ms,
        finding: finding.to_owned(),
        principal_id: event.principal_id.clone(),
        on_behalf_of: event.on_behalf_of.clone(),
        session_id: event.session_id.clone(),
        invocation_id: event.invocation_id.clone(),
        tool: tool.or_else(|| field("tool")).unwrap_or_default(),
        target: field("destination").or(withheld).or_else(|| field("indicator")).unwrap_or_default(),
        source_tool: field("source_tool").unwrap_or_default(),
        source_event_id: field("source_event").unwrap_or_default(),
        reason: field(SEALED_BECAUSE).unwrap_or_else(|| event.reason.clone()),
        approval_id: field("approval").unwrap_or_default(),
        approval_state: String::new(),
    }
}
