//! What a bridge has reported of its servers. A Runtime isn't trusted, so all of it is bounded.

use std::{
    collections::{HashMap, VecDeque},
    time::Duration,
};

use aesp_proto::v1::{ServerListing, ServerState, ServerStatus};
use tokio::time::Instant;

use super::ToolList;

/// The most servers of one connection: all that a tenant can define, and those of a file.
const MAX_SERVERS: usize = 2_500;
const MAX_NAME_BYTES: usize = 128;
const CAUSE_BYTES: usize = 2 << 10;
/// Of one server's log lines together.
const LOG_BYTES: usize = 16 << 10;
const LOG_LINES: usize = 200;
const MAX_LISTINGS: usize = 8;
const MAX_LIST_BYTES: usize = 32 << 20;
/// Of the lists that wait to be stored.
const MAX_WAITING_BYTES: usize = 128 << 20;
/// A server's failures and recoveries are recorded at this pace, after a burst of [`EVENT_BURST`]. The last state is always recorded.
const EVENT_PACE: Duration = Duration::from_secs(30);
const EVENT_BURST: u32 = 10;

/// A failure as it was recorded. The event that ends it repeats these values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Outage {
    pub(crate) server: String,
    pub(crate) cause: String,
    /// The lines of its standard error, with a line feed between them.
    pub(crate) stderr: String,
}

/// A change for the audit log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    Failed(Outage),
    Recovered(Outage),
    /// The connection no longer has the server.
    Gone(Outage),
}

#[derive(Debug)]
struct Reported {
    status: ServerStatus,
    /// The digest of its last list, or why that was refused; nothing while there is none, or it waits.
    list: Option<Result<String, String>>,
    /// The digest of the last list that was stored, also while another waits.
    digest: String,
    outage: Option<Outage>,
    /// When the events recorded so far would have ended at [`EVENT_PACE`].
    paid_until: Instant,
}

#[derive(Debug, Default)]
pub(crate) struct Reports {
    servers: HashMap<String, Reported>,
    /// The list whose parts arrive.
    arriving: Option<ToolList>,
    waiting: VecDeque<ToolList>,
    /// The revision of the list that is being stored.
    storing: Option<u64>,
    /// When a change may be recorded that was held back.
    next_event: Option<Instant>,
}

impl Reports {
    pub(crate) fn has(&self, name: &str) -> bool {
        self.servers.contains_key(name)
    }

    /// Returns whether the bridge says that the server is from its own file.
    pub(crate) fn is_own(&self, name: &str) -> bool {
        self.servers.get(name).is_some_and(|server| server.status.revision == 0)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.servers.keys()
    }

    pub(crate) fn next_event(&self) -> Option<Instant> {
        self.next_event
    }

    /// Returns the server's state as others see it.
    pub(crate) fn status(&self, name: &str) -> Option<ServerStatus> {
        let server = self.servers.get(name)?;
        let mut status = server.status.clone();
        status.tools_digest.clone_from(&server.digest);
        match &server.list {
            Some(Ok(_)) => status.tools_reported = true,
            Some(Err(reason)) if status.cause.is_empty() => {
                status.cause = format!("the Host refused its list of tools: {reason}");
            }
            Some(Err(_)) | None => {}
        }
        Some(status)
    }

    /// Takes a server's state. Returns false if it is malformed, or one server too many.
    pub(crate) fn set(&mut self, now: Instant, status: &ServerStatus) -> bool {
        let Some(status) = bounded(status) else { return false };
        if let Some(known) = self.servers.get_mut(&status.name) {
            if known.status.revision != status.revision {
                known.list = None;
                known.digest.clear();
            }
            known.status = status;
        } else if self.servers.len() < MAX_SERVERS {
            let name = status.name.clone();
            let new = Reported { status, list: None, digest: String::new(), outage: None, paid_until: now };
            self.servers.insert(name, new);
        } else {
            return false;
        }
        true
    }

    /// Forgets a server, and returns the end of its failure.
    pub(crate) fn remove(&mut self, name: &str) -> Option<Health> {
        self.waiting.retain(|list| list.server != name);
        self.arriving.take_if(|list| list.server == name);
        self.servers.remove(name)?.outage.map(Health::Gone)
    }

    /// Returns what is to be recorded of a server now.
    pub(crate) fn health(&mut self, now: Instant, name: &str) -> Option<Health> {
        let server = self.servers.get_mut(name)?;
        let has_changed = match server.status.state() {
            ServerState::Failing => server.outage.is_none(),
            ServerState::Serving => server.outage.is_some(),
            _ => false,
        };
        if !has_changed {
            return None;
        }
        let wait = server.paid_until.saturating_duration_since(now + EVENT_PACE * (EVENT_BURST - 1));
        if !wait.is_zero() {
            self.next_event = Some(self.next_event.map_or(now + wait, |next| next.min(now + wait)));
            return None;
        }
        server.paid_until = server.paid_until.max(now) + EVENT_PACE;
        if let Some(outage) = server.outage.take() {
            return Some(Health::Recovered(outage));
        }
        let cause = server.status.cause.clone();
        let outage = Outage { server: name.to_owned(), cause, stderr: server.status.log_lines.join("\n") };
        server.outage = Some(outage.clone());
        Some(Health::Failed(outage))
    }

    /// Returns the changes that were held back and may be recorded now.
    pub(crate) fn due_health(&mut self, now: Instant) -> Vec<Health> {
        if self.next_event.take_if(|next| *next <= now).is_none() {
            return Vec::new();
        }
        let names: Vec<_> = self.names().cloned().collect();
        names.iter().filter_map(|name| self.health(now, name)).collect()
    }

    /// Takes a part of a server's list. The parts of one list come in a row.
    pub(crate) fn add_part(&mut self, name: &str, part: &[u8], is_last: bool) {
        let Some(server) = self.servers.get_mut(name) else { return };
        server.list = None;
        let revision = server.status.revision;
        let begun = self.arriving.take().filter(|list| list.server == name && list.revision == revision);
        let mut list =
            begun.unwrap_or_else(|| ToolList { server: name.to_owned(), revision, bytes: Vec::new() });
        // One byte too many marks a list that is too large.
        let room = MAX_LIST_BYTES + 1 - list.bytes.len();
        list.bytes.extend_from_slice(&part[..part.len().min(room)]);
        if !is_last {
            self.arriving = Some(list);
            return;
        }
        self.waiting.retain(|waiting| waiting.server != name);
        let waiting_bytes: usize = self.waiting.iter().map(|waiting| waiting.bytes.len()).sum();
        if list.bytes.len() > MAX_LIST_BYTES {
            server.list = Some(Err(format!("it is larger than {} MiB", MAX_LIST_BYTES >> 20)));
        } else if waiting_bytes + list.bytes.len() > MAX_WAITING_BYTES {
            server.list = Some(Err("too many lists of this bridge wait to be stored".to_owned()));
        } else {
            self.waiting.push_back(list);
        }
    }

    /// Returns the next list to store; none while another is being stored.
    pub(crate) fn begin_store(&mut self) -> Option<ToolList> {
        if self.storing.is_some() {
            return None;
        }
        let list = self.waiting.pop_front()?;
        self.storing = Some(list.revision);
        Some(list)
    }

    /// Notes the digest of a stored list, or why it was refused.
    pub(crate) fn end_store(&mut self, name: &str, outcome: Result<String, String>) {
        let revision = self.storing.take();
        let has_newer = self.waiting.iter().chain(&self.arriving).any(|list| list.server == name);
        if !has_newer
            && let Some(server) = self.servers.get_mut(name)
            && Some(server.status.revision) == revision
        {
            server.digest = server.list.get_or_insert(outcome).clone().unwrap_or_default();
        }
    }
}

/// Returns what a bridge may say of a server, within the limits and without control characters.
fn bounded(status: &ServerStatus) -> Option<ServerStatus> {
    let name = &status.name;
    let is_name = !name.is_empty() && name.len() <= MAX_NAME_BYTES && !name.contains(char::is_control);
    let is_state =
        matches!(status.state(), ServerState::Starting | ServerState::Serving | ServerState::Failing);
    if !is_name || !is_state {
        return None;
    }
    let mut bytes = 0;
    let fitting = status.log_lines.iter().rev().take(LOG_LINES).take_while(|line| {
        bytes += line.len();
        bytes <= LOG_BYTES
    });
    let first = status.log_lines.len() - fitting.count();
    Some(ServerStatus {
        name: name.clone(),
        revision: status.revision,
        state: status.state,
        cause: plain(&status.cause[..status.cause.floor_char_boundary(CAUSE_BYTES)]),
        log_lines: status.log_lines[first..].iter().map(String::as_str).map(plain).collect(),
        instances: status.instances,
        wants_login: status.wants_login,
        listings: status.listings.iter().take(MAX_LISTINGS).map(bounded_listing).collect(),
        ..ServerStatus::default()
    })
}

fn bounded_listing(listing: &ServerListing) -> ServerListing {
    let cut = |text: &str, bytes: usize| plain(&text[..text.floor_char_boundary(bytes)]);
    ServerListing {
        id: cut(&listing.id, MAX_NAME_BYTES),
        failure: cut(&listing.failure, CAUSE_BYTES),
        http_status: listing.http_status,
        challenge: cut(&listing.challenge, CAUSE_BYTES),
    }
}

fn plain(text: &str) -> String {
    text.replace(char::is_control, " ")
}
