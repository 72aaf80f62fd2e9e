//! The feature "servers": follows the tenant's view with assignments, and takes the bridge's reports.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use aesp_proto::{
    Error, ErrorCode, TenantId,
    v1::{
        FulfillStatus, FulfillToolsResponse, ListServerTools, ServerAssignment, ServerAssignments,
        ServerDefinition, ServerReport, ServerState, ServerStatus, host_frame::Frame as HostFrame,
    },
};
use tokio::time::Instant;

use super::{Effect, Note, Phase, ServerEffect, ServerEvent, State};
use crate::{
    Registration, Revisions, ServerKind, ServerOutline,
    offers::Offer,
    penalty::{LOOKUP, NOISE, Penalty},
    scope::Scope,
    servers::{Assignments, Health, Reports},
    terms::Terms,
};

/// When the view or the store is tried again.
const RETRY: Duration = Duration::from_secs(1);
/// The points that a bridge may spend at once on reports and offers: enough to start all servers that it may have.
const BUDGET: u32 = 60_000;
const BUDGET_PER_SECOND: u32 = 2_000;
/// What a frame costs that offers tools, adds a server, or has a part of a list.
const WORK: u32 = 5;
/// The most instance keys that are taken from one report, and the longest.
const MAX_KEYS: usize = 4_096;
const MAX_KEY_BYTES: usize = 64;
const CONTESTED: &str = "the Host defines this server and has not assigned it to this bridge, so the entry of that name in the \
    bridge's file gets no calls; rename the entry, or take it out";

#[derive(Debug)]
pub(super) struct Servers {
    assignments: Assignments,
    reports: Reports,
    /// The tenant's servers, as of `basis`.
    outlines: HashMap<String, ServerOutline>,
    /// What the assignments were worked out from; nothing while the tenant has no view.
    basis: Option<Basis>,
    retry_at: Option<Instant>,
    budget: Penalty,
}

#[derive(Debug, PartialEq)]
struct Basis {
    registration: Arc<Registration>,
    revisions: Option<Revisions>,
}

impl Servers {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            assignments: Assignments::default(),
            reports: Reports::default(),
            outlines: HashMap::new(),
            basis: None,
            retry_at: None,
            budget: Penalty::new(BUDGET, BUDGET_PER_SECOND, now),
        }
    }

    pub(super) fn next_wake(&self) -> Option<Instant> {
        [self.retry_at, self.reports.next_event()].into_iter().flatten().min()
    }

    /// Returns whether the Host knows how the server is reached.
    fn is_defined(&self, name: &str) -> bool {
        self.outlines.get(name).is_some_and(|server| server.kind != ServerKind::File)
    }

    pub(super) fn is_rest(&self, name: &str) -> bool {
        self.outlines.get(name).is_some_and(|server| server.kind == ServerKind::Rest)
    }

    /// Returns whose contracts the connection may fulfil. An entry of the bridge's file is not the Host's server of that name.
    fn scope(&self, registration: &Registration) -> Scope {
        let assigned = self.outlines.keys().filter(|name| self.runs(name)).cloned().collect();
        Scope { assigned, is_exclusive: registration.is_built_in() }
    }

    /// Returns whether the bridge runs the Host's definition of the server.
    fn runs(&self, name: &str) -> bool {
        self.is_defined(name) && self.assignments.revision(name).is_some() && !self.reports.is_own(name)
    }

    /// Returns whether the bridge's file has the name of a server that the Host defines for other bridges.
    fn is_contested(&self, name: &str) -> bool {
        self.reports.is_own(name) && self.is_defined(name) && self.assignments.revision(name).is_none()
    }

    fn contested(&self) -> HashSet<String> {
        self.reports.names().filter(|name| self.is_contested(name)).cloned().collect()
    }
}

impl<R> State<R> {
    /// Returns the terms of a connection that has the feature and is open.
    fn bridge_terms(&self) -> Option<&Terms> {
        let is_open = matches!(self.phase, Phase::Serving | Phase::Draining);
        self.terms.as_ref().filter(|terms| is_open && terms.has_servers())
    }

    /// Returns the tenant whose servers the connection may run and report: its only one, unless that has shut it out.
    fn servers_tenant(&self) -> Option<TenantId> {
        let terms = self.bridge_terms()?;
        let [tenant] = terms.tenants[..] else { return None };
        (!terms.registration.has_violated(tenant, "*")).then_some(tenant)
    }

    /// Returns whether the connection may have the access tokens of a server.
    pub(super) fn takes_tokens(&self, tenant: TenantId, server: &str) -> bool {
        self.servers_tenant() == Some(tenant)
            && self.terms.as_ref().is_some_and(Terms::has_connections)
            && self.servers.runs(server)
    }

    /// Sends a new connection its assignments. Its reports can't be judged without them, and they are sent only once.
    pub(super) fn begin_servers(&mut self, now: Instant) {
        self.follow_servers(now);
        if self.bridge_terms().is_some() && self.servers.basis.is_none() {
            self.close(Error::new(ErrorCode::ServiceUnavailable, "the tenant's servers are being loaded"));
        }
    }

    /// Brings the assignments up to date with the view and the registration.
    pub(super) fn follow_servers(&mut self, now: Instant) {
        let Some(terms) = self.bridge_terms() else { return };
        let tenant = self.servers_tenant();
        // Before the servers are read: a change in between is seen the next time.
        let revisions = tenant.and_then(|tenant| self.directory.revisions(tenant));
        let basis = Some(Basis { registration: Arc::clone(&terms.registration), revisions });
        if basis != self.servers.basis {
            let outlines = tenant.map_or(Some(Vec::new()), |tenant| self.directory.servers(tenant));
            // A view that is being reloaded stops no server, and nothing is sent without one.
            let Some(outlines) = outlines else {
                self.servers.basis = None;
                self.servers.retry_at = Some(now + RETRY);
                return;
            };
            let contested = self.servers.contested();
            self.servers.outlines =
                outlines.into_iter().map(|server| (server.name.clone(), server)).collect();
            self.servers.basis = basis;
            self.assign(now);
            for name in &contested ^ &self.servers.contested() {
                self.publish_server(name);
            }
        }
        self.begin_read();
    }

    /// Works out which servers the bridge is to run, and stops the others at once.
    fn assign(&mut self, now: Instant) {
        let Some(basis) = &self.servers.basis else { return };
        let registration = Arc::clone(&basis.registration);
        let declines_programs = self.terms.as_ref().is_some_and(Terms::declines_programs);
        let has_connections = self.terms.as_ref().is_some_and(Terms::has_connections);
        let has_openapi = self.terms.as_ref().is_some_and(Terms::has_openapi);
        let mut wanted = BTreeMap::new();
        let mut in_files = Vec::new();
        for server in self.servers.outlines.values() {
            // A choice of tools is sent before the server is reported, so that the bridge has it before it offers them.
            let is_concerned = self.servers.reports.is_own(&server.name)
                || (server.selects_tools() && !registration.is_built_in());
            if server.kind == ServerKind::File && is_concerned {
                in_files.push(server.name.clone());
            } else if !server.is_for(&registration)
                || (declines_programs && server.kind == ServerKind::Program)
                || (server.has_oauth && !has_connections)
                || (server.kind == ServerKind::Rest && !has_openapi)
            {
                continue;
            }
            wanted.insert(server.name.clone(), server.revision);
        }
        let is_new = |name: &&String| self.servers.is_defined(name) && !self.servers.reports.has(name);
        let added: Vec<_> = wanted.keys().filter(is_new).cloned().collect();
        if let Some(frame) = self.servers.assignments.want(wanted) {
            self.send(HostFrame::ServerAssignments(frame));
        }
        self.send_file_revisions(in_files);
        self.forget_unassigned();
        for name in added {
            let revision = self.servers.assignments.revision(&name).unwrap_or_default();
            let state = ServerState::Starting.into();
            self.servers
                .reports
                .set(now, &ServerStatus { name: name.clone(), revision, state, ..Default::default() });
            self.publish_server(name);
        }
        self.offers.restrict(self.servers.scope(&registration));
    }

    /// Sends the new revisions of servers from the bridge's own file. Any Runtime may know those.
    fn send_file_revisions(&mut self, names: Vec<String>) {
        let mut small = Vec::new();
        for name in names {
            if self.servers.assignments.take_unread(&name).is_none() {
                continue;
            }
            let Some(server) = self.servers.outlines.get(&name) else { continue };
            let assignment = file_assignment(server);
            if server.selects_tools() {
                // Many lists of tools wouldn't fit one frame.
                self.send_assignments(vec![assignment]);
            } else {
                small.push(assignment);
            }
        }
        self.send_assignments(small);
    }

    fn send_assignments(&mut self, changed: Vec<ServerAssignment>) {
        if !changed.is_empty() {
            self.send(HostFrame::ServerAssignments(ServerAssignments { changed, ..Default::default() }));
        }
    }

    fn forget_unassigned(&mut self) {
        let Servers { assignments, reports, .. } = &self.servers;
        let has_tenant = self.servers_tenant().is_some();
        let stays = |name: &str| has_tenant && (reports.is_own(name) || assignments.revision(name).is_some());
        let gone: Vec<_> = reports.names().filter(|name| !stays(name)).cloned().collect();
        for name in gone {
            self.forget_server(name);
        }
    }

    /// Forgets the connection's servers.
    pub(super) fn forget_servers(&mut self) {
        let names: Vec<_> = self.servers.reports.names().cloned().collect();
        for name in names {
            self.forget_server(name);
        }
    }

    fn forget_server(&mut self, name: String) {
        let health = self.servers.reports.remove(&name);
        self.note_health(health);
        self.publish_server(name);
    }

    fn begin_read(&mut self) {
        if self.servers.retry_at.is_none()
            && let Some(tenant) = self.servers_tenant()
            && let Some(wanted) = self.servers.assignments.begin_read()
        {
            self.effects.push(Effect::Servers(ServerEffect::Read { tenant, wanted }));
        }
    }

    fn begin_store(&mut self) {
        if let Some(tenant) = self.servers_tenant()
            && let Some(list) = self.servers.reports.begin_store()
        {
            self.effects.push(Effect::Servers(ServerEffect::Store { tenant, list }));
        }
    }

    pub(super) fn server_event(&mut self, now: Instant, event: ServerEvent) {
        match event {
            ServerEvent::Read(assignments) => self.was_read(now, assignments),
            ServerEvent::Stored { server, outcome } => {
                self.servers.reports.end_store(&server, outcome);
                self.publish_server(server);
                self.begin_store();
            }
            ServerEvent::List { tenant, request } => self.send_listing(now, tenant, request),
        }
    }

    /// INVARIANT R1: a token leaves as the secrets of an assignment do.
    fn send_listing(&mut self, now: Instant, tenant: TenantId, request: ListServerTools) {
        self.recheck(now);
        if self.takes_tokens(tenant, &request.name)
            && self.servers.assignments.revision(&request.name) == Some(request.revision)
            && self.servers.basis.is_some()
            && !(self.lease)().is_zero()
        {
            self.send(HostFrame::ListServerTools(request));
        }
    }

    /// INVARIANT R1: a secret leaves only under the node's lease, and on the registration and the view of this moment.
    fn was_read(&mut self, now: Instant, assignments: Option<Vec<ServerAssignment>>) {
        self.recheck(now);
        let may_send =
            self.bridge_terms().is_some() && self.servers.basis.is_some() && !(self.lease)().is_zero();
        match assignments {
            Some(mut assignments) if may_send => {
                assignments
                    .retain(|read| self.servers.assignments.revision(&read.name) == Some(read.revision));
                self.send_assignments(assignments);
                self.servers.assignments.end_read();
                self.begin_read();
            }
            _ => {
                self.servers.assignments.repeat_read();
                self.servers.retry_at = Some(now + RETRY);
            }
        }
    }

    pub(super) fn tick_servers(&mut self, now: Instant) {
        if self.servers.retry_at.take_if(|at| *at <= now).is_some() {
            self.recheck(now);
        }
        for health in self.servers.reports.due_health(now) {
            self.note_health(Some(health));
        }
    }

    pub(super) fn server_report(&mut self, now: Instant, report: ServerReport) {
        let (Some(status), Some(_)) = (&report.status, self.bridge_terms()) else { return self.garbage(now) };
        let name = status.name.as_str();
        let has_list = report.tools_complete || !report.tools_part.is_empty();
        let is_known = self.servers.reports.has(name);
        let was_own = self.servers.reports.is_own(name);
        let is_work = has_list || !is_known || !report.instance_keys.is_empty();
        self.spend(now, if is_work { WORK } else { NOISE });
        let is_assigned = self.servers.assignments.revision(name).is_some();
        // A bridge may still speak of a server that was just taken from it.
        if self.servers_tenant().is_none() || (status.revision > 0 && !is_assigned) {
            return;
        }
        if report.removed {
            self.forget_server(name.to_owned());
        } else if self.servers.reports.set(now, status) {
            if has_list {
                self.servers.reports.add_part(name, &report.tools_part, report.tools_complete);
                self.begin_store();
            }
            self.claim_instances(name, &report.instance_keys);
            let health = self.servers.reports.health(now, name);
            self.note_health(health);
            self.publish_server(name.to_owned());
        } else {
            return self.garbage(now);
        }
        if was_own != self.servers.reports.is_own(name) && self.servers.outlines.contains_key(name) {
            self.servers.basis = None;
            self.recheck(now);
        }
    }

    /// INVARIANT: a bridge claims instances only of its own tenant, and of a server that it runs.
    fn claim_instances(&mut self, name: &str, keys: &[String]) {
        let Some(tenant) = self.servers_tenant() else { return };
        let is_in_file =
            self.servers.outlines.get(name).is_some_and(|server| server.kind == ServerKind::File);
        if keys.is_empty() || !(is_in_file || self.servers.runs(name)) {
            return;
        }
        let keys = keys.iter().take(MAX_KEYS).filter(|key| key.len() <= MAX_KEY_BYTES).cloned().collect();
        self.effects.push(Effect::Servers(ServerEffect::Claim { tenant, server: name.to_owned(), keys }));
    }

    fn publish_server(&mut self, name: String) {
        let mut status = self.servers.reports.status(&name);
        // A Runtime that is registered for single contracts may fulfil them.
        if let Some(status) = &mut status
            && self.servers.is_contested(&name)
            && self.terms.as_ref().is_some_and(|terms| terms.names_contract("*"))
        {
            status.set_state(ServerState::Failing);
            CONTESTED.clone_into(&mut status.cause);
        }
        self.effects.push(Effect::Servers(ServerEffect::Publish { name, status }));
    }

    fn note_health(&mut self, health: Option<Health>) {
        self.effects.extend(health.map(|health| Effect::Note(Note::Server(health))));
    }

    /// Tells a bridge which of its refused tools it now fulfils, so that it doesn't offer them again.
    pub(super) fn announce_granted(&mut self, added: &[Offer]) {
        if self.bridge_terms().is_none() {
            return;
        }
        let fulfilled: HashSet<_> = added.iter().flat_map(|offer| self.offers.wished_as(offer)).collect();
        if !fulfilled.is_empty() {
            self.send(HostFrame::Fulfilled(FulfillToolsResponse {
                status: FulfillStatus::FulfillSuccess.into(),
                fulfilled: fulfilled.into_iter().collect(),
                correlation_id: self.id.to_string(),
                ..FulfillToolsResponse::default()
            }));
        }
    }

    /// Charges a frame that changes the offers. A bridge sends one for each of its servers, so it has a larger budget.
    pub(super) fn charge_offer(&mut self, now: Instant) {
        match self.bridge_terms() {
            Some(_) => self.spend(now, WORK),
            None => self.charge(now, LOOKUP),
        }
    }

    fn spend(&mut self, now: Instant, points: u32) {
        if self.servers.budget.charge(now, points) {
            self.close(Error::new(
                ErrorCode::SuspiciousActivity,
                "the bridge sends too many reports and offers",
            ));
        }
    }
}

/// Returns what a bridge must know of a server of its own file.
fn file_assignment(server: &ServerOutline) -> ServerAssignment {
    let mut definition = ServerDefinition {
        include: server.include.clone(),
        exclude: server.exclude.clone(),
        ..Default::default()
    };
    definition.set_isolation(server.isolation);
    ServerAssignment {
        name: server.name.clone(),
        revision: server.revision,
        restart_revision: server.restart_revision,
        definition: Some(definition),
        ..Default::default()
    }
}
