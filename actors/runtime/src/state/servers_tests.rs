//! The bench on which a connection's handling of MCP servers is tested.

mod assignments;
mod offers;
mod reports;
mod tokens;

use std::collections::BTreeMap;

use aesp_proto::{
    ConnectionId,
    v1::{
        ListServerTools, ServerAssignment, ServerIsolation, ServerReport, ServerState, ServerStatus,
        UpstreamToken,
    },
};

use super::*;
use crate::{
    BridgeRegistration, Options, Registration, ServerKind, ServerOutline,
    servers::{Health, ToolList},
    testing::{self, FakeDirectory, Inner, tenant},
};

/// A connection, and what its bridge and the rest of the Host have heard from it.
struct Bench {
    state: State<()>,
    directory: Arc<FakeDirectory>,
    now: Instant,
    /// The revisions that the bridge runs.
    running: BTreeMap<String, u64>,
    /// Every definition that was sent.
    sent: Vec<String>,
    reading: Option<BTreeMap<String, u64>>,
    statuses: BTreeMap<String, ServerStatus>,
    lists: Vec<ToolList>,
    health: Vec<Health>,
    /// The access tokens that the bridge was sent.
    tokens: Vec<String>,
    /// How many calls came with their contracts' fingerprints.
    pinned_calls: usize,
}

fn labels(zone: Option<&str>) -> BTreeMap<String, String> {
    zone.map(|zone| ("zone".to_owned(), zone.to_owned())).into_iter().collect()
}

fn server(name: &str, revision: u64, kind: ServerKind, zone: Option<&str>) -> ServerOutline {
    ServerOutline {
        name: name.to_owned(),
        revision,
        kind,
        labels: labels(zone),
        isolation: ServerIsolation::Shared,
        has_oauth: false,
        restart_revision: 0,
        include: Vec::new(),
        exclude: Vec::new(),
    }
}

fn bridge(zone: Option<&str>) -> Registration {
    let usual = FakeDirectory::new().registration("git").unwrap();
    Registration {
        tenants: vec![tenant(1)],
        contracts: vec!["*".to_owned()],
        zones: Vec::new(),
        bridge: Some(BridgeRegistration { labels: labels(zone) }),
        ..Registration::clone(&usual)
    }
}

fn report(name: &str, revision: u64, state: ServerState) -> ServerReport {
    let status = ServerStatus { name: name.to_owned(), revision, state: state.into(), ..Default::default() };
    ServerReport { status: Some(status), ..ServerReport::default() }
}

impl Bench {
    fn new(registration: Registration, servers: Vec<ServerOutline>) -> Self {
        Self::with_features(registration, servers, &["servers", "connections"])
    }

    fn with_features(registration: Registration, servers: Vec<ServerOutline>, features: &[&str]) -> Self {
        let mut announcement = testing::announcement(1);
        announcement.runtime_id.clone_from(&registration.runtime_id);
        announcement.security_zone.clear();
        announcement.optional_features = features.iter().map(ToString::to_string).collect();
        let peer =
            PeerIdentity { identities: vec![registration.certificate_identity.clone()], ..testing::peer() };
        let directory = FakeDirectory::new();
        directory.change(|inner| {
            inner.registration = Some(registration);
            inner.servers = Some(servers);
        });
        let now = Instant::now();
        let limits = Options { heartbeat: Duration::from_secs(3_600), ..Options::default() }.limits();
        let id = ConnectionId::from_bytes([1; 16]);
        let state =
            State::new(id, peer, Arc::<FakeDirectory>::clone(&directory), testing::lease(), limits, now);
        let mut bench = Self {
            state,
            directory,
            now,
            running: BTreeMap::new(),
            sent: Vec::new(),
            reading: None,
            statuses: BTreeMap::new(),
            lists: Vec::new(),
            health: Vec::new(),
            tokens: Vec::new(),
            pinned_calls: 0,
        };
        bench.step(Event::Frame(Frame::Announce(announcement)));
        bench.step(Event::Admitted(Ok(())));
        bench
    }

    fn step(&mut self, event: Event<()>) {
        for effect in self.state.step(self.now, event) {
            match effect {
                Effect::Send(HostFrame::ServerAssignments(frame)) => {
                    self.running.retain(|name, _| !frame.removed.contains(name));
                    for assignment in frame.changed {
                        self.sent.push(assignment.name.clone());
                        self.running.insert(assignment.name, assignment.revision);
                    }
                }
                Effect::Servers(ServerEffect::Read { wanted, .. }) => {
                    assert_eq!(self.reading.replace(wanted), None)
                }
                Effect::Servers(ServerEffect::Store { list, .. }) => self.lists.push(list),
                Effect::Servers(ServerEffect::Publish { name, status }) => {
                    self.statuses.remove(&name);
                    self.statuses.extend(status.map(|status| (name, status)));
                }
                Effect::Note(Note::Server(health)) => self.health.push(health),
                Effect::Send(HostFrame::ListServerTools(request)) => self.tokens.push(request.access_token),
                Effect::Send(HostFrame::Call(call)) => {
                    let token = call.enclosed.and_then(|enclosed| enclosed.token);
                    assert!(call.contract.is_some() || token.is_none());
                    self.pinned_calls += usize::from(call.contract.is_some());
                    self.tokens.extend(token.map(|token| token.access_token));
                }
                _ => {}
            }
        }
    }

    /// Changes the directory, without telling the connection.
    fn change(&self, change: impl FnOnce(&mut Inner)) {
        self.directory.change(|inner| {
            inner.revisions.tenant.0 += 1;
            change(inner);
        });
    }

    fn apply(&mut self, change: impl FnOnce(&mut Inner)) {
        self.change(change);
        self.step(Event::Recheck);
    }

    fn answer_read(&mut self) {
        let Some(wanted) = self.reading.take() else { return };
        let read = wanted.into_iter().map(|(name, revision)| ServerAssignment {
            name,
            revision,
            ..Default::default()
        });
        self.step(Event::Servers(ServerEvent::Read(Some(read.collect()))));
    }

    fn answer_reads(&mut self) {
        while self.reading.is_some() {
            self.answer_read();
        }
    }

    fn pass(&mut self, seconds: u64) {
        self.now += Duration::from_secs(seconds);
        self.step(Event::Tick);
    }

    fn report(&mut self, report: ServerReport) {
        self.step(Event::Frame(Frame::ServerReport(report)));
    }

    fn offer(&mut self, names: &[&str]) {
        self.step(Event::Frame(Frame::Fulfill(testing::fulfil(names))));
    }

    fn call_with_token(&mut self) {
        self.call(Some(UpstreamToken { access_token: "t".to_owned(), ..UpstreamToken::default() }));
    }

    /// Dispatches a call of the server `git`.
    fn call(&mut self, token: Option<UpstreamToken>) {
        let mut dispatch = testing::dispatch(1, 1);
        dispatch.revisions = self.directory.revisions(tenant(1)).unwrap();
        dispatch.enclosed.server = "git".to_owned();
        dispatch.enclosed.token = token.map(Box::new);
        self.step(Event::Dispatch(Box::new(dispatch), ()));
    }

    fn list(&mut self, revision: u64) {
        let request = ListServerTools { name: "git".to_owned(), revision, ..ListServerTools::default() };
        self.step(Event::Servers(ServerEvent::List { tenant: tenant(1), request }));
    }

    fn granted(&self) -> Vec<String> {
        let mut names: Vec<_> = self.state.offers().granted().keys().map(ToString::to_string).collect();
        names.sort();
        names
    }
}
