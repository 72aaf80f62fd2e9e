use std::{borrow::Cow, sync::Arc};

use aesp_audit::{Event, Refused};
use aesp_proto::{
    Action, TenantId, actions,
    v1::{EventType, Outcome, ServerAssignment},
};
use tracing::{error, info, warn};

use crate::{link::Link, servers::Health, shared::Shared, state::Note, terms::Terms};

/// How much of a server's standard error an audit event holds: what an alert can show.
const LAST_LINES_BYTES: usize = 200;

/// What an audit event says of a connection.
struct Entry<'a> {
    action: Action,
    outcome: Outcome,
    /// The server that it is about; else it is about the Runtime.
    server: Option<&'a str>,
    reason: &'a str,
    fields: Vec<(String, String)>,
    /// The server's standard error, whose end each tenant gets redacted.
    stderr: Option<&'a str>,
}

impl Entry<'_> {
    fn success(action: Action) -> Self {
        Self { action, outcome: Outcome::Success, server: None, reason: "", fields: Vec::new(), stderr: None }
    }

    /// Returns its event for each tenant that the connection serves.
    fn events(&self, shared: &Shared, link: &Link) -> Vec<Event> {
        let terms = link.terms.load();
        let Some(terms) = terms.as_ref() else { return Vec::new() };
        let runtime_id = &terms.registration.runtime_id;
        let event = |tenant: &TenantId| {
            let mut event = Event::new(
                &shared.wiring.entropy,
                *tenant,
                EventType::SystemEvent,
                self.action,
                self.outcome,
            );
            let details = &mut event.details;
            details.resource = runtime_id.clone();
            details.reason = self.reason.to_owned();
            details.source_ip = link.peer.address.map(|address| address.to_string()).unwrap_or_default();
            details.correlation_id = link.id.to_string();
            details.fields = about(terms);
            details.fields.extend_from_slice(&self.fields);
            if let Some(stderr) = self.stderr {
                // Before it is cut: a part of a value wouldn't be found.
                let redacted = shared.wiring.recorder.redact(*tenant, stderr);
                details.fields.push(("last_lines".to_owned(), last_lines(&redacted)));
            }
            if let Some(server) = self.server {
                details.resource = format!("server:{server}");
                details.fields.push(("runtime".to_owned(), runtime_id.clone()));
            }
            event
        };
        terms.tenants.iter().map(event).collect()
    }

    /// Writes it in the background.
    fn append(&self, shared: &Shared, link: &Link) {
        let action = self.action;
        for event in self.events(shared, link) {
            let recorder = shared.wiring.recorder.clone();
            shared.background_tasks.spawn(async move {
                if let Err(failure) = recorder.append(vec![event]).await {
                    error!(%action, error = %failure, "audit event about a runtime connection could not be written");
                }
            });
        }
    }
}

fn last_lines(stderr: &str) -> String {
    let all = stderr.replace('\n', " | ");
    all[all.ceil_char_boundary(all.len().saturating_sub(LAST_LINES_BYTES))..].to_owned()
}

fn about(terms: &Terms) -> Vec<(String, String)> {
    let identity = terms.registration.certificate_identity.clone();
    vec![("certificate_identity".to_owned(), identity), ("security_zone".to_owned(), terms.zone.clone())]
}

pub(crate) fn connected(shared: &Arc<Shared>, link: &Link) {
    Entry::success(actions::RUNTIME_CONNECT).append(shared, link);
    if let Some(terms) = link.terms.load().as_ref() {
        info!(connection = %link.id, runtime = terms.registration.runtime_id, "runtime connected");
    }
}

pub(crate) fn disconnected(shared: &Arc<Shared>, link: &Link, reason: &str) {
    Entry { reason, ..Entry::success(actions::RUNTIME_DISCONNECT) }.append(shared, link);
    info!(connection = %link.id, reason, "runtime disconnected");
}

pub(crate) fn note(shared: &Arc<Shared>, link: &Link, note: Note) {
    let metrics = &shared.wiring.metrics;
    match note {
        Note::Refused(code, text) => {
            metrics.refused.with_label_values(&["connection"]).inc();
            warn!(connection = %link.id, identities = ?link.peer.identities, reason = %text, "runtime connection refused");
            // Unauthenticated clients can do this as often as they like.
            shared.wiring.recorder.observe_refused(Refused {
                source_ip: link.peer.address,
                action: actions::RUNTIME_CONNECT.into(),
                reason: Cow::Borrowed(code.as_str_name()),
                tenant: None,
            });
        }
        Note::FulfilmentRefused(tools) => {
            let reason = format!("{} tools refused", tools.len());
            let entry = Entry::success(actions::RUNTIME_FULFILL);
            Entry { outcome: Outcome::Denied, reason: &reason, fields: fields(tools), ..entry }
                .append(shared, link);
        }
        Note::Registered(names) => {
            let names = names.into_iter().map(|name| (name, "development".to_owned())).collect();
            Entry { fields: fields(names), ..Entry::success(actions::RUNTIME_REGISTER_TOOLS) }
                .append(shared, link);
        }
        Note::Server(health) => server_health(shared, link, &health),
    }
}

fn server_health(shared: &Shared, link: &Link, health: &Health) {
    let (Health::Failed(outage) | Health::Recovered(outage) | Health::Gone(outage)) = health;
    let mut entry = Entry::success(actions::SERVER_RECOVERED);
    entry.server = Some(&outage.server);
    entry.fields = vec![("cause".to_owned(), outage.cause.clone())];
    entry.stderr = Some(&outage.stderr);
    match health {
        Health::Failed(_) => {
            warn!(
                server = outage.server,
                runtime = link.runtime_id(),
                cause = outage.cause,
                "mcp server fails"
            );
            entry.action = actions::SERVER_FAILED;
            entry.outcome = Outcome::Failure;
            entry.reason = &outage.cause;
        }
        Health::Recovered(_) => entry.reason = "it serves again",
        Health::Gone(_) => {
            info!(
                server = outage.server,
                runtime = link.runtime_id(),
                "failing mcp server left the connection"
            );
            return;
        }
    }
    entry.append(shared, link);
}

/// Returns the events that say that a bridge gets these definitions.
pub(crate) fn assigned(shared: &Shared, link: &Link, assignments: &[ServerAssignment]) -> Vec<Event> {
    let mut events = Vec::new();
    for assignment in assignments {
        let mut entry = Entry::success(actions::SERVER_ASSIGN);
        entry.server = Some(&assignment.name);
        entry.fields = vec![("revision".to_owned(), assignment.revision.to_string())];
        events.extend(entry.events(shared, link));
    }
    events
}

/// The first ones stand for all, so that an event keeps a sensible size.
fn fields(tools: Vec<(String, String)>) -> Vec<(String, String)> {
    tools.into_iter().take(64).map(|(name, text)| (format!("tool {name}"), text)).collect()
}
