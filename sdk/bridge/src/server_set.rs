//! The changing set of a bridge's servers: those of its file, and those that the Host assigns.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    mem,
};

use aesp_proto::v1;
use aesp_sdk::RuntimeHandle;
use aesp_trace::Tracer;
use serde_json::Value;
use tracing::{info, warn};

use crate::{
    BridgeHealth, FileServers, HostServers, NamedServer,
    assigned::is_defined,
    line::not_isolated,
    named::Narrowing,
    names::Rank,
    report::{Report, Status, Subject},
    server::Server,
    supervisors::{Running, Start, Supervisors},
};

const SHADOWED: &str = "the Host's definition runs instead of the entry of this name in the bridge's file; rename the entry, or take it out";

/// The Host's servers rank after all of the file's.
const FIRST_ASSIGNED_RANK: Rank = 1 << 63;

#[derive(Clone)]
struct Ranked {
    rank: Rank,
    server: NamedServer,
}

struct Assigned {
    assignment: v1::ServerAssignment,
    /// The server, or why it is refused. Absent if the assignment refers to the bridge's file.
    admitted: Option<Result<Ranked, String>>,
}

/// All that has one name. The file's servers without a name share the empty one.
#[derive(Default)]
struct Slot {
    in_file: Vec<Ranked>,
    /// What is wrong with the file, or with this name's entry in it.
    file_fault: Option<String>,
    assigned: Option<Assigned>,
    running: Vec<Running>,
    /// The fault that was logged last.
    fault: Option<String>,
    status: Option<Status>,
}

/// What should run under a name.
struct Plan {
    servers: Vec<Ranked>,
    revision: u64,
    fault: Option<String>,
}

impl Slot {
    /// Returns nothing unless the Host has said.
    fn isolation(&self) -> Option<v1::ServerIsolation> {
        let definition = self.assigned.as_ref()?.assignment.definition.as_ref()?;
        Some(match definition.isolation() {
            v1::ServerIsolation::Unspecified => v1::ServerIsolation::Shared,
            stated => stated,
        })
    }

    /// Returns the fault of an entry that asks for more isolation than the Host gives the server.
    fn isolation_fault(&self) -> Option<String> {
        let isolation = self.isolation()?;
        let is_unmet = |server: &&NamedServer| match isolation {
            v1::ServerIsolation::Session => false,
            v1::ServerIsolation::User => server.per_session,
            v1::ServerIsolation::Shared | v1::ServerIsolation::Unspecified => server.isolated,
        };
        let server = self.in_file.iter().map(|entry| &entry.server).find(is_unmet)?;
        Some(not_isolated(&server.name, server.per_session))
    }

    /// Returns the file's entries with the Host's choice of their tools.
    fn narrowed(&self) -> Vec<Ranked> {
        let mut entries = self.in_file.clone();
        let definition = self.assigned.as_ref().and_then(|assigned| assigned.assignment.definition.as_ref());
        if let Some(definition) = definition {
            for entry in &mut entries {
                entry.server.narrowing =
                    Narrowing { include: definition.include.clone(), exclude: definition.exclude.clone() };
            }
        }
        entries
    }

    /// Returns whether the Host's definition is the file's entry with OAuth, as `aesp setup` stores it. The entry alone gets no token.
    fn is_hosted(&self, assignment: &v1::ServerAssignment) -> bool {
        let remote = assignment.definition.as_ref().and_then(|definition| definition.remote.as_ref());
        let Some(remote) = remote.filter(|remote| remote.oauth.is_some()) else { return false };
        self.in_file.iter().all(|entry| {
            matches!(&entry.server.options.upstream, crate::Upstream::Http(endpoint) if endpoint.expose_url() == remote.url)
        })
    }

    fn plan(&self) -> Plan {
        let Some(Assigned { assignment, admitted: Some(admitted) }) = &self.assigned else {
            let fault = self.file_fault.clone().or_else(|| self.isolation_fault());
            return Plan { servers: self.narrowed(), revision: 0, fault };
        };
        let fault = match admitted {
            Err(refusal) => Some(refusal.clone()),
            Ok(_) if self.in_file.is_empty() || self.is_hosted(assignment) => None,
            Ok(_) => Some(SHADOWED.to_owned()),
        };
        Plan { servers: admitted.iter().cloned().collect(), revision: assignment.revision, fault }
    }
}

pub(crate) struct ServerSet {
    handle: RuntimeHandle,
    rules: HostServers,
    supervisors: Supervisors,
    slots: HashMap<String, Slot>,
    file_notes: Vec<String>,
    last_rank: Rank,
}

impl ServerSet {
    pub(crate) fn new(handle: RuntimeHandle, rules: HostServers, tracer: Tracer) -> Self {
        let supervisors = Supervisors::new(handle.clone(), tracer);
        Self { handle, rules, supervisors, slots: HashMap::new(), file_notes: Vec::new(), last_rank: 0 }
    }

    pub(crate) fn names(&self) -> Vec<&str> {
        let running = self.slots.values().flat_map(|slot| &slot.running);
        running.map(|running| running.server.options.upstream.name()).collect()
    }

    pub(crate) fn health(&self) -> BridgeHealth {
        BridgeHealth(self.supervisors.names.clone())
    }

    /// Adds a server without a name that was started already, or has failed to.
    pub(crate) fn adopt(&mut self, server: NamedServer, report: Report, introduced: Option<(Server, Value)>) {
        let rank = self.next_rank();
        let start = introduced.map_or(Start::New(rank), |(server, list)| Start::Introduced {
            rank,
            server: Box::new(server),
            list,
        });
        let running = self.supervisors.start(server, report, start);
        self.slots.entry(String::new()).or_default().running.push(running);
    }

    /// Takes the file's present servers. Those that have not changed go on undisturbed.
    pub(crate) fn read_file(&mut self, file: FileServers) {
        let logged: HashSet<_> = self.file_notes.iter().collect();
        for note in file.notes.iter().filter(|note| !logged.contains(note)) {
            info!(note, "ignoring part of the server file");
        }
        self.file_notes = file.notes;
        let mut usable: BTreeMap<String, Vec<Ranked>> = BTreeMap::new();
        for server in file.usable {
            let rank = self.next_rank();
            usable.entry(server.name.clone()).or_default().push(Ranked { rank, server });
        }
        let refused: HashMap<_, _> =
            file.refused.into_iter().map(|entry| (entry.name, entry.reason)).collect();
        let names: BTreeSet<_> =
            self.slots.keys().chain(usable.keys()).chain(refused.keys()).cloned().collect();
        for name in names {
            let slot = self.slots.entry(name.clone()).or_default();
            let reason = refused.get(&name);
            slot.file_fault =
                reason.map(|reason| format!("its entry in the bridge's file is refused: {reason}"));
            match (usable.remove(&name), &mut slot.file_fault) {
                (None, Some(fault)) if !slot.in_file.is_empty() => {
                    fault.push_str("; the earlier entry still runs")
                }
                (servers, _) => slot.in_file = servers.unwrap_or_default(),
            }
            self.reconcile(&name, false);
        }
    }

    /// Keeps the file's earlier servers, and reports why.
    pub(crate) fn keep_file(&mut self, reason: &str) {
        warn!(reason, "the server file can't be used, so its earlier servers still run");
        let of_file = self.slots.iter().filter(|(_, slot)| !slot.in_file.is_empty());
        let names: Vec<_> = of_file.map(|(name, _)| name.clone()).collect();
        for name in names {
            let fault = format!("the bridge's file can't be used, so the earlier entry still runs: {reason}");
            self.slots.entry(name.clone()).or_default().file_fault = Some(fault);
            self.reconcile(&name, false);
        }
    }

    /// Takes the Host's changes.
    pub(crate) async fn assign(&mut self, assignments: v1::ServerAssignments) {
        let mut removed = assignments.removed;
        if let Some(all) = assignments.all {
            let all: HashSet<_> = all.names.into_iter().collect();
            removed.extend(self.slots.keys().filter(|name| !all.contains(*name)).cloned());
        }
        for name in removed {
            if self.slots.get_mut(&name).and_then(|slot| slot.assigned.take()).is_some() {
                self.reconcile(&name, false);
            }
        }
        for assignment in assignments.changed.into_iter().filter(|assignment| !assignment.name.is_empty()) {
            let name = assignment.name.clone();
            let mut admitted = None;
            if is_defined(&assignment) {
                let rank = FIRST_ASSIGNED_RANK + self.next_rank();
                admitted = Some(self.rules.admit(&assignment).await.map(|server| Ranked { rank, server }));
            }
            let slot = self.slots.entry(name.clone()).or_default();
            let before = slot.assigned.as_ref();
            let restarts = before.is_some_and(|before| asks_for_restart(&before.assignment, &assignment));
            slot.assigned = Some(Assigned { assignment, admitted });
            self.reconcile(&name, restarts);
        }
    }

    /// Lists a server's tools for the Host.
    ///
    /// INVARIANT: the token is for one revision, whose URL may not be that of another.
    pub(crate) fn list_tools(&mut self, request: v1::ListServerTools) {
        let Some(slot) = self.slots.get(&request.name) else { return };
        let revision = slot.assigned.as_ref().map(|assigned| assigned.assignment.revision);
        if let [running] = slot.running.as_slice()
            && running.server.oauth.is_on()
            && running.server.rest.is_none()
            && revision == Some(request.revision)
        {
            self.supervisors.list_tools(running, request);
        }
    }

    /// Stops all servers, and waits until they are gone.
    pub(crate) async fn stop(self) {
        self.slots
            .values()
            .flat_map(|slot| &slot.running)
            .for_each(|running| self.supervisors.remove(running));
        self.supervisors.stop().await;
    }

    fn next_rank(&mut self) -> Rank {
        self.last_rank += 1;
        self.last_rank
    }

    /// Makes what runs under a name agree with its definitions, and reports it.
    fn reconcile(&mut self, name: &str, restarts: bool) {
        let Some(mut slot) = self.slots.remove(name) else { return };
        let Plan { servers, revision, fault } = slot.plan();
        let is_reported = !name.is_empty() && (!servers.is_empty() || fault.is_some());
        if !is_reported {
            slot.status = None;
        } else if slot.status.is_none() {
            slot.status = Some(Status::start(name.to_owned(), self.handle.clone()));
        }
        if is_reported {
            self.supervisors.server_names.insert(name, slot.isolation());
        } else {
            self.supervisors.server_names.remove(name);
        }
        self.run(&mut slot, servers, restarts);
        if fault.is_some() && fault != slot.fault {
            warn!(server = name, cause = fault, "the definition of an mcp server can't be used");
        }
        slot.fault.clone_from(&fault);
        if let Some(status) = &slot.status {
            let reports = slot.running.iter().map(|running| running.report.clone()).collect();
            status.describe(Subject { revision, reports, fault });
        }
        if is_reported || !slot.running.is_empty() || slot.assigned.is_some() {
            self.slots.insert(name.to_owned(), slot);
        }
    }

    fn run(&mut self, slot: &mut Slot, wanted: Vec<Ranked>, restarts: bool) {
        let mut earlier = mem::take(&mut slot.running);
        let mut changed = Vec::new();
        for one in wanted {
            match earlier.iter().position(|running| running.server.runs_like(&one.server)) {
                Some(same) if !restarts => slot.running.push(earlier.remove(same)),
                _ => changed.push(one),
            }
        }
        let mut earlier = earlier.into_iter();
        for Ranked { rank, server } in changed {
            let report = Report::new(&server, slot.status.as_ref());
            let start = earlier.next().map_or(Start::New(rank), |earlier| Start::After(Box::new(earlier)));
            slot.running.push(self.supervisors.start(server, report, start));
        }
        earlier.for_each(|running| self.supervisors.remove(&running));
    }
}

/// Returns whether the server was restarted between two assignments, whatever else has changed.
fn asks_for_restart(before: &v1::ServerAssignment, now: &v1::ServerAssignment) -> bool {
    before.revision < now.restart_revision
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_counts_once_also_if_it_arrives_with_a_later_change() {
        let at = |revision, restart_revision| v1::ServerAssignment {
            revision,
            restart_revision,
            ..Default::default()
        };
        let definition =
            v1::ServerDefinition { labels: [("zone".into(), "a".into())].into(), ..Default::default() };
        let labelled = v1::ServerAssignment { definition: Some(definition), ..at(3, 2) };
        assert!(asks_for_restart(&at(1, 0), &labelled));
        assert!(!asks_for_restart(&at(2, 2), &labelled));
        assert!(!asks_for_restart(&at(1, 0), &at(2, 0)));
    }
}
