//! Collects what happens to a server and its instances, for the log and for the Host.

mod health;
mod status;

use std::{
    collections::{HashMap, VecDeque},
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};

use aesp_proto::v1::{ServerListing, ServerState};
use tokio::{sync::Notify, time::Instant};
use tracing::{Span, error_span, warn};

use self::health::{Event, Health};
pub(crate) use self::status::{Status, Subject};
use crate::{NamedServer, Upstream, difference::Outline, fault::Fault, oauth::Oauth};

/// How many lines of standard error the Host gets.
const LAST_LINES: usize = 50;
/// How many ends of listings it gets.
const LAST_LISTINGS: usize = 8;

/// The report on one definition of a server. Cheap to clone. Nobody reads the default one.
#[derive(Clone, Default)]
pub(crate) struct Report(Arc<Shared>);

#[derive(Default)]
struct Shared {
    span: Option<Span>,
    /// Whether its instances run with their callers' credentials, whose refusal says nothing about the server.
    takes_credentials: bool,
    is_program: bool,
    login: Login,
    /// Whether its last failure was a 401.
    is_unauthorized: AtomicBool,
    health: Mutex<Health>,
    /// The list that the Host has yet to get.
    tools: Mutex<Option<Vec<u8>>>,
    /// Those of the last listing for an upgrade, by fingerprint.
    outlines: Mutex<HashMap<String, Outline>>,
    /// Notified when a call contradicts the server's state.
    doubted: Notify,
    journal: Arc<Journal>,
}

/// Whether the server could be changed to use OAuth.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Login {
    #[default]
    Unsuitable,
    /// The Host defines it, without a credential.
    Possible,
    /// It is an entry of the bridge's file, and those get no tokens.
    OnlyAtHost,
}

impl Login {
    fn of(server: &NamedServer) -> Self {
        if server.oauth == Oauth::Off {
            Self::Possible
        } else if !server.is_assigned && server.options.shown_in.is_none() {
            Self::OnlyAtHost
        } else {
            Self::Unsuitable
        }
    }
}

/// What a server keeps from one definition to the next.
#[derive(Default)]
struct Journal {
    lines: Mutex<VecDeque<String>>,
    listings: Mutex<VecDeque<ServerListing>>,
    state_changed: Notify,
    /// Notified for a new line or instance.
    detail_changed: Notify,
}

impl Report {
    /// Begins a report that goes to `status`, or only to the log.
    pub(crate) fn new(server: &NamedServer, status: Option<&Status>) -> Self {
        let name = if server.name.is_empty() { server.options.upstream.name() } else { &server.name };
        Self(Arc::new(Shared {
            // At this level no filter drops the name.
            span: Some(error_span!(parent: None, "server", server = name)),
            takes_credentials: server.options.shown_in.is_some() || server.oauth.is_on(),
            login: Login::of(server),
            // It serves without a list, so that of an earlier definition must not be reported for it.
            tools: Mutex::new(server.oauth.is_on().then(Vec::new)),
            is_program: matches!(server.options.upstream, Upstream::Command(_)),
            journal: status.map(Status::journal).unwrap_or_default(),
            ..Shared::default()
        }))
    }

    /// Returns the span that names the server in the log.
    pub(crate) fn span(&self) -> Span {
        self.0.span.clone().unwrap_or_else(Span::none)
    }

    /// Notes the server's list, and a tool of its include list that it lacks.
    pub(crate) fn serving(&self, tools: Vec<u8>, missing: Option<&str>) {
        *lock(&self.0.tools) = Some(tools);
        let cause = missing.map(|tool| format!("it has no tool {tool:?}; correct its include list"));
        self.warn_once(Event::Missing(cause.clone()), cause);
        self.note(Event::Listed);
        self.0.journal.state_changed.notify_one();
    }

    /// Notes that a server which uses OAuth is there.
    pub(crate) fn reachable(&self) {
        self.note(Event::Listed);
    }

    /// Notes how a listing that the Host asked for has ended.
    pub(crate) fn listing_ended(&self, listing: ServerListing) {
        let mut listings = lock(&self.0.journal.listings);
        if listings.len() == LAST_LISTINGS {
            listings.pop_front();
        }
        listings.push_back(listing);
        self.0.journal.state_changed.notify_one();
    }

    /// Notes why the server doesn't start or list its tools.
    pub(crate) fn failing(&self, cause: String) {
        self.0.is_unauthorized.store(false, Ordering::Relaxed);
        self.note(Event::Failed(cause));
    }

    /// As [`failing`](Self::failing), if the server has answered with 401.
    pub(crate) fn unauthorized(&self, cause: String) {
        self.0.is_unauthorized.store(true, Ordering::Relaxed);
        self.note(Event::Failed(cause));
    }

    /// Returns whether the server's last failure is one that OAuth may mend.
    pub(crate) fn wants_login(&self) -> bool {
        self.0.login == Login::Possible && self.0.is_unauthorized.load(Ordering::Relaxed)
    }

    /// Returns whether OAuth may mend the server's last failure, if the Host defined the server instead of the bridge's file.
    pub(crate) fn wants_login_at_host(&self) -> bool {
        self.0.login == Login::OnlyAtHost && self.0.is_unauthorized.load(Ordering::Relaxed)
    }

    /// Notes which of its tools' names other servers have.
    pub(crate) fn clashes(&self, cause: Option<String>) {
        self.warn_once(Event::Clash(cause.clone()), cause);
    }

    /// Keeps the outlines of the last listing for an upgrade, by their fingerprints.
    pub(crate) fn set_outlines(&self, outlines: HashMap<String, Outline>) {
        *lock(&self.0.outlines) = outlines;
    }

    pub(crate) fn outline(&self, fingerprint: &str) -> Option<Outline> {
        lock(&self.0.outlines).get(fingerprint).copied()
    }

    /// Notes something that went wrong although the server serves.
    pub(crate) fn incident(&self, cause: String) {
        self.note(Event::Incident(cause));
    }

    pub(crate) fn instance_failed(&self, cause: &str) {
        let cause = format!("a caller's instance did not start: {cause}");
        if !self.0.takes_credentials {
            self.note(Event::CallsFail(cause.clone()));
        }
        self.incident(cause);
        self.0.doubted.notify_one();
    }

    /// Notes why no call reaches the server. That holds until one is answered.
    pub(crate) fn unreachable(&self, cause: String) {
        self.note(Event::CallsFail(cause));
    }

    /// Notes how a call ended. The body of an HTTP error is left out, because it may quote the call's arguments.
    pub(crate) fn called(&self, fault: Option<&Fault>) {
        let event = match fault {
            None
            | Some(Fault::Refused { .. } | Fault::UrlRequired { .. } | Fault::TooLong | Fault::Rejected(_)) => {
                Event::Answered
            }
            Some(fault) if fault.is_unauthorized() && self.0.takes_credentials => {
                Event::Incident("it refused a caller's own credential with HTTP 401 Unauthorized".to_owned())
            }
            Some(fault) if fault.is_unauthorized() => {
                self.0.is_unauthorized.store(true, Ordering::Relaxed);
                Event::CallsFail("it answers calls with HTTP 401 Unauthorized; check its secrets".to_owned())
            }
            Some(Fault::Status { status, .. }) => {
                Event::Incident(format!("it answered a call with HTTP {status}"))
            }
            // The end of its process is reported, with the exit status.
            Some(Fault::Broken(_)) if self.0.is_program => return,
            Some(Fault::Broken(cause)) => Event::Incident(format!("a call failed: {cause}")),
            // It is sent again on a new connection, whose failure would be reported.
            Some(Fault::NotRun(_)) => return,
        };
        let succeeded = event == Event::Answered;
        self.note(event);
        if succeeded != self.health().lists() {
            self.0.doubted.notify_one();
        }
    }

    /// Waits until a call fails although the server lists its tools, or succeeds although it doesn't.
    pub(crate) async fn doubted(&self) {
        self.0.doubted.notified().await;
    }

    /// Keeps a line of standard error, which must be redacted.
    pub(crate) fn wrote(&self, line: String) {
        let mut lines = lock(&self.0.journal.lines);
        if lines.len() == LAST_LINES {
            lines.pop_front();
        }
        lines.push_back(line);
        self.0.journal.detail_changed.notify_one();
    }

    pub(crate) fn count_instances(&self, instances: usize) {
        self.health().instances = u32::try_from(instances).unwrap_or(u32::MAX);
        self.0.journal.detail_changed.notify_one();
    }

    /// Returns the state, and adds what is wrong to `causes`.
    pub(crate) fn state(&self, causes: &mut Vec<String>) -> ServerState {
        let health = self.health();
        let now = Instant::now();
        causes.extend(health.causes(now).into_iter().map(str::to_owned));
        health.state(now)
    }

    fn warn_once(&self, event: Event, cause: Option<String>) {
        if self.note(event)
            && let Some(cause) = cause
        {
            self.span().in_scope(|| warn!(cause, "some tools of the mcp server are not offered"));
        }
    }

    /// Returns whether the event changed anything.
    fn note(&self, event: Event) -> bool {
        let changed = self.health().step(Instant::now(), event);
        if changed {
            self.0.journal.state_changed.notify_one();
        }
        changed
    }

    fn health(&self) -> MutexGuard<'_, Health> {
        lock(&self.0.health)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
