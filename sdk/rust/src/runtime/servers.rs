//! A bridge's side of the feature "servers": passes the Host's assignments on, and reports the servers' states and tools.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use aesp_proto::{
    Error, ErrorCode,
    v1::{
        AnnounceRuntimeResponse, AssignedServerNames, ListServerTools, RuntimeFrame, ServerAssignments,
        ServerReport, ServerState, ServerStatus, runtime_frame::Frame,
    },
};
use tokio::{
    sync::{mpsc, watch},
    time::sleep,
};

pub(crate) const FEATURE: &str = "servers";
/// Changes within this time are sent together, so that the Host sees a new state with its tool list.
const GATHER: Duration = Duration::from_millis(20);
/// The pause that each frame earns. The Host ends a connection that reports much faster.
const FRAME_PAUSE: Duration = Duration::from_millis(5);
const PART_BYTES: usize = 256 << 10;
/// The room for one instance key in a frame.
const KEY_BYTES: usize = 64;
/// What the Host keeps of a cause, and of the log lines together.
const CAUSE_BYTES: usize = 2 << 10;
const LOG_BYTES: usize = 16 << 10;

/// What is known of one server. A new value is a new allocation, so a connection compares addresses.
#[derive(Clone, Default)]
struct Latest {
    status: Option<Arc<ServerStatus>>,
    tools: Option<Arc<Vec<u8>>>,
}

type Table = BTreeMap<String, Latest>;

pub(crate) struct Servers {
    assignments: Option<mpsc::UnboundedSender<ServerAssignments>>,
    listings: Option<mpsc::UnboundedSender<ListServerTools>>,
    latest: watch::Sender<Table>,
}

impl Servers {
    pub(crate) fn new(
        assignments: Option<mpsc::UnboundedSender<ServerAssignments>>,
        listings: Option<mpsc::UnboundedSender<ListServerTools>>,
    ) -> Self {
        Self { assignments, listings, latest: watch::Sender::default() }
    }

    pub(crate) fn list_tools(&self, request: ListServerTools) {
        if let Some(bridge) = &self.listings {
            // A bridge that no longer listens is shutting down.
            drop(bridge.send(request));
        }
    }

    pub(crate) fn assign(&self, assignments: ServerAssignments) {
        // The Host may have had no use for the list of a file's server before it knew the server.
        self.latest.send_if_modified(|table| {
            let mut is_modified = false;
            for assignment in &assignments.changed {
                if let Some(Latest { status: Some(status), tools: Some(tools) }) =
                    table.get_mut(&assignment.name)
                    && status.revision == 0
                {
                    *tools = Arc::new(tools.to_vec());
                    is_modified = true;
                }
            }
            is_modified
        });
        if let Some(bridge) = &self.assignments {
            // A bridge that no longer listens is shutting down.
            drop(bridge.send(assignments));
        }
    }

    /// Takes all servers back if the Host no longer accepts the Runtime. A node that is unavailable changes nothing.
    pub(crate) fn refused(&self, reason: &Error) {
        use ErrorCode::{CertificateInvalid, PermissionDenied, TenantAccessDenied, TenantSuspended};
        if matches!(
            reason.code(),
            CertificateInvalid | PermissionDenied | TenantAccessDenied | TenantSuspended
        ) {
            self.assign(ServerAssignments {
                all: Some(AssignedServerNames::default()),
                ..Default::default()
            });
        }
    }

    pub(crate) fn set_status(&self, mut status: ServerStatus) {
        shorten(&mut status);
        self.latest.send_if_modified(|table| {
            let latest = table.entry(status.name.clone()).or_default();
            // The Host waits for the list that it has asked for, even if that is the one from before.
            let before = latest.status.as_ref().map(|before| &before.listings[..]).unwrap_or_default();
            if status.listings.iter().any(|listing| listing.failure.is_empty() && !before.contains(listing)) {
                latest.tools = latest.tools.as_ref().map(|tools| Arc::new(tools.to_vec()));
            }
            replace(&mut latest.status, status)
        });
    }

    pub(crate) fn set_tools(&self, name: &str, tools: Vec<u8>) {
        self.latest
            .send_if_modified(|table| replace(&mut table.entry(name.to_owned()).or_default().tools, tools));
    }

    pub(crate) fn remove(&self, name: &str) {
        self.latest.send_if_modified(|table| table.remove(name).is_some());
    }

    /// Sends everything over a new connection, and then each change. Without `part_bytes` the node takes no reports.
    pub(crate) async fn report(
        &self,
        link: mpsc::Sender<RuntimeFrame>,
        part_bytes: Option<usize>,
        instances: HashMap<String, Vec<String>>,
    ) -> ! {
        let Some(part_bytes) = part_bytes else { std::future::pending().await };
        let mut latest = self.latest.subscribe();
        let mut sent = Table::new();
        let mut reports = name_instances(&latest.borrow(), &instances, part_bytes);
        loop {
            reports.extend(catch_up(&mut sent, &latest.borrow_and_update(), part_bytes));
            let pause = FRAME_PAUSE * u32::try_from(reports.len()).unwrap_or(u32::MAX);
            for report in std::mem::take(&mut reports) {
                // The next connection sends what a closed one has lost.
                drop(link.send(RuntimeFrame { frame: Some(Frame::ServerReport(report)) }).await);
            }
            sleep(pause).await;
            latest.changed().await.expect("the sender is a field of self");
            sleep(GATHER).await;
        }
    }
}

/// Returns how much of a tool list fits one frame to this node; none if it takes no reports.
pub(crate) fn part_bytes(announced: &AnnounceRuntimeResponse) -> Option<usize> {
    let half_frame = match announced.max_message_bytes {
        0 => PART_BYTES,
        bytes => (bytes as usize).div_ceil(2),
    };
    let enabled = announced.enabled_features.iter().any(|feature| feature == FEATURE);
    enabled.then_some(half_frame.min(PART_BYTES))
}

/// Returns whether the value is new.
fn replace<T: PartialEq>(slot: &mut Option<Arc<T>>, value: T) -> bool {
    if slot.as_deref() == Some(&value) {
        return false;
    }
    *slot = Some(Arc::new(value));
    true
}

fn shorten(status: &mut ServerStatus) {
    cut(&mut status.cause, CAUSE_BYTES);
    let mut bytes = 0;
    let fitting = status.log_lines.iter().rev().take_while(|line| {
        bytes += line.len() + 1;
        bytes <= LOG_BYTES
    });
    let dropped = status.log_lines.len() - fitting.count();
    status.log_lines.drain(..dropped);
}

fn cut(text: &mut String, bytes: usize) {
    let end = (0..=bytes.min(text.len())).rfind(|&end| text.is_char_boundary(end));
    text.truncate(end.unwrap_or_default());
}

/// Returns the reports that name each server's instances, since a node that has restarted doesn't know where they are.
fn name_instances(
    latest: &Table,
    instances: &HashMap<String, Vec<String>>,
    part_bytes: usize,
) -> Vec<ServerReport> {
    let mut reports = Vec::new();
    for (name, keys) in instances {
        let Some(status) = latest.get(name).and_then(|server| server.status.as_deref()) else { continue };
        for part in keys.chunks(part_bytes.div_ceil(KEY_BYTES)) {
            let status = Some(status.clone());
            reports.push(ServerReport { status, instance_keys: part.to_vec(), ..ServerReport::default() });
        }
    }
    reports
}

/// Returns the reports that bring a node from `sent` to `latest`, and notes them as sent.
fn catch_up(sent: &mut Table, latest: &Table, part_bytes: usize) -> Vec<ServerReport> {
    let mut reports = Vec::new();
    sent.retain(|name, _| {
        let stays = latest.get(name).is_some_and(|server| server.status.is_some());
        if !stays {
            let status = ServerStatus { name: name.clone(), ..ServerStatus::default() };
            reports.push(ServerReport { status: Some(status), removed: true, ..ServerReport::default() });
        }
        stays
    });
    for (name, server) in latest {
        let Some(status) = &server.status else { continue };
        let known = sent.entry(name.clone()).or_default();
        // The Host keeps a list for each revision.
        if known.status.as_ref().is_some_and(|before| before.revision != status.revision) {
            known.tools = None;
        }
        let report = || ServerReport { status: Some(ServerStatus::clone(status)), ..ServerReport::default() };
        // Until a revision serves, the list may be that of the one before.
        if status.state() == ServerState::Serving
            && let Some(tools) = &server.tools
            && !tools.is_empty()
            && is_new(tools, known.tools.as_ref())
        {
            let parts = tools.len().div_ceil(part_bytes);
            for (number, part) in tools.chunks(part_bytes).enumerate() {
                let tools_complete = number + 1 == parts;
                reports.push(ServerReport { tools_part: part.to_vec(), tools_complete, ..report() });
            }
            known.tools = Some(Arc::clone(tools));
        } else if is_new(status, known.status.as_ref()) {
            reports.push(report());
        }
        known.status = Some(Arc::clone(status));
    }
    reports
}

fn is_new<T>(value: &Arc<T>, sent: Option<&Arc<T>>) -> bool {
    sent.is_none_or(|sent| !Arc::ptr_eq(sent, value))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(name: &str, state: ServerState) -> ServerStatus {
        ServerStatus { name: name.to_owned(), state: state.into(), ..ServerStatus::default() }
    }

    fn due(servers: &Servers, sent: &mut Table) -> Vec<ServerReport> {
        catch_up(sent, &servers.latest.borrow(), 4)
    }

    #[test]
    fn a_connection_gets_only_changes_and_a_new_one_gets_everything() {
        let servers = Servers::new(None, None);
        let mut sent = Table::new();
        servers.set_tools("wiki", b"0123456789".to_vec());
        assert_eq!(due(&servers, &mut sent), [], "a list waits for its server's state");

        servers.set_status(status("wiki", ServerState::Serving));
        let parts = due(&servers, &mut sent);
        assert_eq!(parts.iter().flat_map(|part| part.tools_part.clone()).collect::<Vec<_>>(), b"0123456789");
        assert_eq!(parts.iter().map(|part| part.tools_complete).collect::<Vec<_>>(), [false, false, true]);

        servers.set_tools("wiki", b"0123456789".to_vec());
        servers.set_status(status("wiki", ServerState::Serving));
        assert_eq!(due(&servers, &mut sent), []);

        let failing = status("wiki", ServerState::Failing);
        servers.set_status(failing.clone());
        assert_eq!(due(&servers, &mut sent), [ServerReport { status: Some(failing), ..Default::default() }]);

        servers.set_status(ServerStatus { revision: 2, ..status("wiki", ServerState::Starting) });
        assert_eq!(due(&servers, &mut sent).len(), 1);
        servers.set_status(ServerStatus { revision: 2, ..status("wiki", ServerState::Serving) });
        assert_eq!(due(&servers, &mut sent).len(), 3, "each revision has its own list");
        assert_eq!(due(&servers, &mut Table::new()).len(), 3);

        servers.remove("wiki");
        assert_eq!(due(&servers, &mut sent).iter().map(|report| report.removed).collect::<Vec<_>>(), [true]);
        assert_eq!(due(&servers, &mut sent), []);
    }

    #[test]
    fn the_instances_of_reported_servers_are_named_in_parts() {
        let servers = Servers::new(None, None);
        servers.set_status(status("wiki", ServerState::Serving));
        let keys = ["a", "b", "c"].map(str::to_owned).to_vec();
        let instances = HashMap::from([("wiki".to_owned(), keys.clone()), ("gone".to_owned(), keys)]);
        let reports = name_instances(&servers.latest.borrow(), &instances, 2 * KEY_BYTES);
        assert_eq!(
            reports.iter().map(|report| report.instance_keys.concat()).collect::<Vec<_>>(),
            ["ab", "c"]
        );
    }

    #[test]
    fn a_listing_sends_an_unchanged_list_again() {
        let servers = Servers::new(None, None);
        let mut sent = Table::new();
        servers.set_tools("wiki", b"[]".to_vec());
        servers.set_status(status("wiki", ServerState::Serving));
        due(&servers, &mut sent);
        let listings = vec![aesp_proto::v1::ServerListing { id: "1".into(), ..Default::default() }];
        servers.set_status(ServerStatus { listings, ..status("wiki", ServerState::Serving) });
        assert_eq!(due(&servers, &mut sent)[0].tools_part, b"[]");
    }

    #[test]
    fn a_long_status_keeps_its_last_lines() {
        let log_lines = (0..100).map(|number| format!("{number:01023}")).collect();
        let mut status = ServerStatus { cause: "€".repeat(1_000), log_lines, ..ServerStatus::default() };
        shorten(&mut status);
        assert_eq!(status.cause, "€".repeat(682));
        assert_eq!(status.log_lines.len(), 16);
        assert!(status.log_lines[15].ends_with("99"));
    }

    #[test]
    fn a_refusal_takes_the_servers_back_and_an_outage_does_not() {
        let (sender, mut assignments) = mpsc::unbounded_channel();
        let servers = Servers::new(Some(sender), None);
        servers.refused(&Error::new(ErrorCode::ServiceUnavailable, "the node shuts down"));
        assert!(assignments.try_recv().is_err());
        servers.refused(&Error::new(ErrorCode::PermissionDenied, "the registration was revoked"));
        assert_eq!(assignments.try_recv().unwrap().all, Some(AssignedServerNames::default()));
    }
}
