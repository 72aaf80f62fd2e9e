//! Records when no bridge serves a server, and when that ends. The alert `server-failing` follows these events.
//!
//! A tenant's owner node judges. A new owner takes the outages that last from the firing alerts. It keeps reading those, because an
//! earlier owner's event can become an alert at any later time.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    time::Duration,
};

use aesp_audit::Event;
use aesp_call::View;
use aesp_cluster::Ownership;
use aesp_connections::Connections;
use aesp_node_api::services::{Base, Components};
use aesp_proto::{
    AlertId, Error, TenantId, actions,
    v1::{EventType, Outcome, ServerState, ServerStatus},
};
use aesp_runtime::{AbsentBridges, Runtimes};
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;
use tokio::time::Instant;

const SCHEDULE: Schedule = Schedule::new("server-outages", Duration::from_secs(3)).optional();
const RULE: &str = "server-failing";
/// How long a bridge may take to restart or to reach another node.
const RECONNECT: Duration = Duration::from_secs(10);
/// The longest backoff of a bridge that has been waiting for this node to start.
const BACKOFF: Duration = Duration::from_secs(10);
/// A failure counts when the next round sees it too.
const CONFIRM: Duration = Duration::from_secs(2);
/// How often the bridges of a tenant without known servers are asked.
const IDLE: Duration = Duration::from_secs(30);
/// How often the firing alerts are read again, for a tenant with servers and for one without.
const REREAD: Duration = Duration::from_secs(30);
const REREAD_IDLE: Duration = Duration::from_secs(600);
/// Of a cause and of the last lines. An alert's labels hold that much unchanged.
const TEXT_BYTES: usize = 190;
const ALERTS_PAGE: usize = 500;

pub(crate) fn start(components: &Components, jobs: &Jobs) {
    let judge = Judge {
        base: components.base.clone(),
        runtimes: components.calls.runtimes.clone(),
        connections: components.calls.calls.connections().clone(),
        ownership: components.node.cluster.ownership(),
        started: Instant::now(),
    };
    jobs.start(SCHEDULE, move || OutageJob { judge: judge.clone(), tenants: HashMap::new() });
}

/// The values that identify an outage's alert. The event that ends it repeats them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Outage {
    cause: String,
    last_lines: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Finding {
    Serving,
    /// It starts, or has neither a bridge nor a tool that anybody could miss.
    Undecided,
    Failing,
    NoBridge,
    Removed,
}

impl Finding {
    /// Returns the finding for a server that no bridge has. Its bridges may not have tried to connect since the node started.
    fn without_bridge(active_tools: bool, uptime: Duration) -> Self {
        if active_tools && uptime >= BACKOFF { Self::NoBridge } else { Self::Undecided }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Turn {
    Failed,
    Recovered,
    Removed,
}

/// What is remembered of one server.
#[derive(Debug, Default)]
struct Watched {
    down_since: Option<Instant>,
    outage: Option<Outage>,
    /// Those of the alerts that were found firing since it last served.
    firing: Vec<Outage>,
}

impl Watched {
    /// Returns the outages whose alerts a recovery or removal ends.
    fn open_outages(&self) -> Vec<Outage> {
        let others = self.firing.iter().filter(|firing| self.outage.as_ref() != Some(firing));
        self.outage.iter().chain(others).cloned().collect()
    }

    /// Returns what is to be recorded.
    fn step(&mut self, now: Instant, finding: Finding) -> Option<Turn> {
        let grace = if finding == Finding::Failing { CONFIRM } else { RECONNECT };
        if matches!(finding, Finding::Failing | Finding::NoBridge) {
            let since = *self.down_since.get_or_insert(now);
            return (self.outage.is_none() && now >= since + grace).then_some(Turn::Failed);
        }
        self.down_since = None;
        let is_open = self.outage.is_some() || !self.firing.is_empty();
        match finding {
            Finding::Serving if is_open => Some(Turn::Recovered),
            Finding::Removed if is_open => Some(Turn::Removed),
            _ => None,
        }
    }
}

struct Watch {
    servers: BTreeMap<String, Watched>,
    /// When the firing alerts are read next.
    read_at: Instant,
    /// Whether they have been read, before which nothing is recorded: the last owner may have recorded it.
    has_adopted: bool,
    /// The alerts of the last reading. Each is ended at most once, as a tenant's own rule may ignore that.
    known: HashSet<AlertId>,
    idle_until: Instant,
}

struct Firing {
    alert: AlertId,
    server: String,
    outage: Outage,
}

impl Watch {
    fn new(now: Instant) -> Self {
        Self {
            servers: BTreeMap::new(),
            read_at: now + RECONNECT,
            has_adopted: false,
            known: HashSet::new(),
            idle_until: now,
        }
    }

    /// Takes the outages of the firing alerts. Only the first reading keeps a failure from being recorded: a later one may show an alert
    /// that is about to end.
    fn take_firing(&mut self, now: Instant, firing: Vec<Firing>) {
        let known = std::mem::replace(&mut self.known, firing.iter().map(|one| one.alert).collect());
        for Firing { server, outage, .. } in firing.into_iter().filter(|one| !known.contains(&one.alert)) {
            let watched = self.servers.entry(server).or_default();
            if !self.has_adopted {
                watched.outage = Some(outage.clone());
            }
            watched.firing.push(outage);
        }
        self.has_adopted = true;
        self.read_at = now + if self.servers.is_empty() { REREAD_IDLE } else { REREAD };
    }
}

#[derive(Clone)]
struct Judge {
    base: Base,
    runtimes: Runtimes,
    connections: Connections,
    ownership: Ownership,
    started: Instant,
}

impl Judge {
    async fn look(&self, view: &View, watch: &mut Watch) -> Result<(), Error> {
        let tenant = view.tenant.id();
        let now = Instant::now();
        if watch.read_at <= now {
            watch.take_firing(now, self.firing(tenant).await?);
        }
        if view.servers.is_empty() && watch.servers.is_empty() && now < watch.idle_until {
            return Ok(());
        }
        watch.idle_until = now + IDLE;
        let mut reported = BTreeMap::<String, Vec<ServerStatus>>::new();
        for status in self.runtimes.server_states(tenant).await {
            reported.entry(status.name.clone()).or_default().push(status);
        }
        let mut names: BTreeSet<String> = view.servers.iter().map(|server| server.name.clone()).collect();
        names.extend(reported.keys().chain(watch.servers.keys()).cloned());
        let is_unreported = names.len() > reported.len();
        let offered = if is_unreported { super::offered(&self.runtimes, view) } else { BTreeSet::new() };
        let mut absent = None;
        for name in names {
            let statuses = reported.remove(&name).unwrap_or_default();
            let server = view.servers.get(&name).map(|server| &**server);
            let condition = aesp_servers::condition(tenant, &name, server, &statuses);
            let mut condition = Box::pin(self.connections.condition(tenant, server, condition)).await?;
            let is_silent = statuses.is_empty() && offered.contains(&name);
            let state = if is_silent { ServerState::Serving } else { condition.state };
            let finding = self.finding(view, &name, state).await?;
            let watched = watch.servers.entry(name.clone()).or_default();
            let turn = watched.step(now, finding);
            if !watch.has_adopted {
                continue;
            }
            if turn == Some(Turn::Failed)
                && finding == Finding::NoBridge
                && let Some(server) = server.filter(|server| !server.is_in_file())
            {
                if absent.is_none() {
                    absent = Some(self.absent_bridges(tenant).await);
                }
                if let Some(absent) = &absent {
                    let labels = server.labels().map(|(name, value)| (name.to_owned(), value.to_owned()));
                    condition.cause = absent.explain(&labels.collect(), &condition.cause);
                }
            }
            if let Some(turn) = turn {
                let mut outages = match turn {
                    Turn::Failed => vec![self.describe(tenant, &name, &condition.cause).await],
                    Turn::Recovered | Turn::Removed => watched.open_outages(),
                };
                let events = outages.iter().map(|outage| self.event(tenant, &name, turn, outage)).collect();
                self.base.recorder.append(events).await?;
                if turn == Turn::Failed {
                    watched.outage = outages.pop();
                } else {
                    *watched = Watched::default();
                }
            }
            if finding == Finding::Removed {
                watch.servers.remove(&name);
            }
        }
        Ok(())
    }

    async fn finding(&self, view: &View, name: &str, state: ServerState) -> Result<Finding, Error> {
        if state == ServerState::Serving {
            return Ok(Finding::Serving);
        }
        let tenant = view.tenant.id();
        let tools = &self.base.server_tools;
        let server = view.servers.get(name).map(|server| &**server);
        if server.is_none() && tools.contracts(tenant, name).await?.is_empty() {
            return Ok(Finding::Removed);
        }
        if state == ServerState::NoBridge {
            let counts = Box::pin(tools.counts(tenant, name, server, &[])).await?;
            return Ok(Finding::without_bridge(counts.active > 0, self.started.elapsed()));
        }
        Ok(if state == ServerState::Failing { Finding::Failing } else { Finding::Undecided })
    }

    async fn firing(&self, tenant: TenantId) -> Result<Vec<Firing>, Error> {
        let mut found = Vec::new();
        let now = self.base.clock.now();
        let mut before = None;
        loop {
            let page = self.base.store.run(move |tx| {
                Box::pin(async move {
                    let firing = aesp_alerts::Status::Firing;
                    Ok::<_, Error>(
                        aesp_alerts::list_alerts(tx, tenant, firing, before, ALERTS_PAGE, now).await?,
                    )
                })
            });
            let (alerts, next) = page.await?;
            for listed in alerts.iter().filter(|listed| listed.alert.rule == RULE) {
                let label = |name: &str| listed.alert.labels.get(name).cloned().unwrap_or_default();
                let resource = label("resource");
                let Some(name) = resource.strip_prefix(aesp_servers::TAG_PREFIX) else { continue };
                let outage = Outage { cause: label("cause"), last_lines: label("last_lines") };
                found.push(Firing { alert: listed.alert.id, server: name.to_owned(), outage });
            }
            before = next;
            if before.is_none() {
                return Ok(found);
            }
        }
    }

    async fn absent_bridges(&self, tenant: TenantId) -> AbsentBridges {
        let connected = self.runtimes.list_everywhere(Some(tenant)).await;
        AbsentBridges::new(tenant, &self.base.views.registrations(), &connected)
    }

    async fn describe(&self, tenant: TenantId, name: &str, cause: &str) -> Outage {
        let statuses = self.runtimes.statuses_of_server(tenant, name).await;
        let written = statuses.iter().find(|status| !status.log_lines.is_empty());
        let lines = written.map(|status| status.log_lines.join("\n")).unwrap_or_default();
        // Before they are cut: a part of a value wouldn't be found.
        let lines = self.base.recorder.redact(tenant, &lines).replace('\n', " | ");
        let cause = self.base.recorder.redact(tenant, cause);
        Outage {
            cause: cause[..cause.floor_char_boundary(TEXT_BYTES)].to_owned(),
            last_lines: lines[lines.ceil_char_boundary(lines.len().saturating_sub(TEXT_BYTES))..].to_owned(),
        }
    }

    fn event(&self, tenant: TenantId, name: &str, turn: Turn, outage: &Outage) -> Event {
        let (action, outcome, reason) = match turn {
            Turn::Failed => (actions::SERVER_FAILED.as_str(), Outcome::Failure, outage.cause.as_str()),
            Turn::Recovered => (actions::SERVER_RECOVERED.as_str(), Outcome::Success, "it serves again"),
            Turn::Removed => ("server.delete", Outcome::Success, "its removal has ended its outage"),
        };
        let mut event = Event::new(&self.base.entropy, tenant, EventType::SystemEvent, action, outcome);
        event.details.resource = aesp_servers::tag(name);
        event.details.reason = reason.to_owned();
        event.details.fields = vec![
            ("scope".to_owned(), "server".to_owned()),
            ("cause".to_owned(), outage.cause.clone()),
            ("last_lines".to_owned(), outage.last_lines.clone()),
        ];
        event
    }
}

struct OutageJob {
    judge: Judge,
    tenants: HashMap<TenantId, Watch>,
}

#[async_trait]
impl Job for OutageJob {
    async fn run(&mut self) -> Result<(), JobError> {
        // A node that stops has sent its bridges away itself.
        if self.judge.runtimes.is_leaving() {
            return Ok(());
        }
        let mut earlier = std::mem::take(&mut self.tenants);
        let mut failure = None;
        for view in self.judge.base.views.loaded() {
            let tenant = view.tenant.id();
            if self.judge.ownership.fence(tenant.as_bytes()).is_err() || view.tenant.refuses_calls().is_some()
            {
                continue;
            }
            let mut watch = earlier.remove(&tenant).unwrap_or_else(|| Watch::new(Instant::now()));
            if let Err(error) = Box::pin(self.judge.look(&view, &mut watch)).await {
                failure = Some(error);
            }
            self.tenants.insert(tenant, watch);
        }
        failure.map_or(Ok(()), |error| Err(error.into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alerts_that_fire_after_a_takeover_end_when_the_server_serves() {
        let now = Instant::now();
        let outage = |cause: &str| Outage { cause: cause.to_owned(), last_lines: String::new() };
        let mut watch = Watch::new(now);
        watch.servers.insert("wiki".to_owned(), Watched::default());
        watch.take_firing(now, Vec::new());
        assert_eq!(watch.read_at, now + REREAD);

        let firing = |id: u8, cause: &str| Firing {
            alert: AlertId::from_bytes([id; 16]),
            server: "wiki".to_owned(),
            outage: outage(cause),
        };
        for _ in 0..2 {
            watch.take_firing(now + REREAD, vec![firing(1, "a"), firing(2, "b")]);
        }
        let watched = watch.servers.get_mut("wiki").unwrap();
        assert_eq!(watched.step(now + REREAD, Finding::Serving), Some(Turn::Recovered));
        watched.outage = Some(outage("a"));
        assert_eq!(watched.open_outages(), [outage("a"), outage("b")], "each is ended once");
    }

    #[test]
    fn a_bridge_has_its_longest_backoff_and_ten_seconds_to_reach_a_node_that_starts() {
        let started = Instant::now();
        let mut watched = Watched::default();
        let fails_at = (0..60).find(|seconds| {
            let uptime = Duration::from_secs(*seconds);
            watched.step(started + uptime, Finding::without_bridge(true, uptime)) == Some(Turn::Failed)
        });
        assert_eq!(fails_at, Some(20));
    }

    #[test]
    fn a_quick_restart_is_no_outage_and_only_serving_or_removal_ends_one() {
        let began = Instant::now();
        let at = |seconds| began + Duration::from_secs(seconds);
        let mut watched = Watched::default();
        assert_eq!(watched.step(at(0), Finding::NoBridge), None);
        assert_eq!(watched.step(at(9), Finding::NoBridge), None);
        assert_eq!(watched.step(at(12), Finding::Serving), None);
        assert_eq!(watched.step(at(15), Finding::NoBridge), None);
        assert_eq!(watched.step(at(25), Finding::NoBridge), Some(Turn::Failed));
        watched.outage = Some(Outage::default());
        for finding in [Finding::NoBridge, Finding::Undecided, Finding::Failing] {
            assert_eq!(watched.step(at(60), finding), None);
        }
        assert_eq!(watched.step(at(63), Finding::Serving), Some(Turn::Recovered));
        assert_eq!(watched.step(at(63), Finding::Removed), Some(Turn::Removed));
    }
}
