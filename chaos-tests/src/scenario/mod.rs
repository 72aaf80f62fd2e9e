//! What is broken, when, and on which topology.

mod audit;
mod budget;
mod catalogue;
mod database;
mod field;
mod inside;
mod long_calls;
pub(crate) mod lost_commits;
mod overlap;
mod plays;
mod soak;
mod spike;
pub(crate) mod upgrade;

use std::time::Duration;

use aesp_tests::StoreKind;

pub(crate) use self::{
    catalogue::{ALL, Kind, Nodes, SOAK, Scenario, UPGRADE, find},
    field::{Fault, Field},
    plays::play,
};
use crate::{
    tools::LONG_CALL_LIMIT,
    topology::{self, Replication, Shape},
    workload::Load,
};

/// The nodes' lease.
pub(crate) const LEASE: Duration = Duration::from_secs(2);
/// Where no node dies, a long lease delays nothing, and a busy machine costs no node its lease.
const LONG_LEASE: Duration = Duration::from_secs(10);
/// How long a stopping node waits for calls, where they take milliseconds.
const DRAIN: Duration = Duration::from_secs(5);
const SESSIONS: usize = 12;
const CALLERS: usize = 2;
const PACE: Duration = Duration::from_millis(40);
/// Room for the store as it is made, and for some seconds of calls.
const DISK_MIB: u32 = 64;

impl Scenario {
    /// Returns whether it is among those that are played on so many nodes when none is named.
    pub(crate) fn is_chosen(&self, nodes: usize, only_short: bool) -> bool {
        if nodes == 3 {
            return self.short || !only_short;
        }
        let is_short = self.short && !self.kind.breaks_database();
        self.nodes == Nodes::Any && (is_short || !only_short)
    }

    /// Returns the store that it is played on, unless `AESP_TEST_STORE` asks for another.
    pub(crate) fn store(&self, nodes: usize, only_short: bool) -> StoreKind {
        if self.kind.breaks_database() || (only_short && nodes == 3) {
            StoreKind::Postgres
        } else {
            StoreKind::Lmdb
        }
    }

    /// Returns why it can't be played here, if so.
    pub(crate) fn unmet(&self, nodes: usize, store: StoreKind) -> Option<String> {
        if self.nodes == Nodes::Three && nodes < 3 {
            return Some("it needs three nodes: --nodes 3".into());
        }
        self.wrong_store(store).or_else(|| self.missing_tool())
    }

    fn wrong_store(&self, store: StoreKind) -> Option<String> {
        let breaks_disk = matches!(self.kind, Kind::DiskFull | Kind::DiskErrors);
        let why = match store {
            StoreKind::Postgres | StoreKind::FoundationDb if breaks_disk => "it breaks the disk of LMDB",
            StoreKind::Postgres => return topology::no_postgres(),
            _ if self.kind.breaks_database() => "it breaks PostgreSQL",
            StoreKind::FoundationDb if self.cuts_links() => "its nodes have a network of their own",
            _ => return None,
        };
        Some(format!("{why}, and AESP_TEST_STORE asks for {store}"))
    }

    fn cuts_links(&self) -> bool {
        matches!(
            self.kind,
            Kind::PartitionOne
                | Kind::PartitionAll
                | Kind::PartitionOneWay
                | Kind::PartitionDatabase
                | Kind::BadLinks
                | Kind::Budget
        )
    }

    fn missing_tool(&self) -> Option<String> {
        match self.kind {
            Kind::ClockSteps | Kind::ClockSkew => topology::no_clocks(),
            Kind::DiskFull => topology::no_disk(),
            Kind::DiskErrors => topology::no_failing_syncs(),
            Kind::BadLinks => topology::no_namespaces().or_else(topology::no_filters),
            _ if self.cuts_links() => topology::no_namespaces(),
            Kind::StoreUnavailable | Kind::StoreSlow | Kind::CommitUnknown | Kind::ActorCrashes => {
                topology::no_orders()
            }
            _ => None,
        }
    }

    /// Returns whether each node gets a network namespace of its own.
    fn has_network(&self, nodes: usize, store: StoreKind) -> bool {
        let is_wanted = match store {
            StoreKind::Lmdb => self.kind == Kind::Mixture,
            // The sinks listen on loopback, which a namespace does not share.
            StoreKind::Postgres => self.kind != Kind::SinkBlocked,
            StoreKind::FoundationDb => false,
        };
        self.cuts_links() || (is_wanted && nodes > 1 && topology::no_namespaces().is_none())
    }

    /// Returns what it is played on.
    pub(crate) fn shape(&self, nodes: usize, store: StoreKind, storm: usize) -> Shape {
        let others = move |node: usize| {
            (0..nodes.max(2)).map(move |n| n % nodes).filter(move |n| nodes == 1 || *n != node)
        };
        let mixed = self.kind == Kind::Mixture;
        let network = self.has_network(nodes, store);
        Shape {
            nodes,
            store,
            standby: match self.kind {
                Kind::PromoteSynchronous => Some(Replication::Synchronous),
                Kind::PromoteAsynchronous => Some(Replication::Asynchronous),
                _ => None,
            },
            workers: match self.kind {
                Kind::KillRuntimesNode => vec![0, 0],
                Kind::KillOwner | Kind::KillGateway => others(0).collect(),
                _ => (0..nodes.max(2)).map(|n| n % nodes).collect(),
            },
            storm: if self.kind == Kind::RuntimeStorm { storm } else { 0 },
            clocks: matches!(self.kind, Kind::ClockSteps | Kind::ClockSkew)
                || mixed && topology::no_clocks().is_none(),
            disk_mib: (self.kind == Kind::DiskFull).then_some(DISK_MIB),
            faulty: matches!(
                self.kind,
                Kind::StoreUnavailable | Kind::StoreSlow | Kind::CommitUnknown | Kind::ActorCrashes
            ) || mixed && topology::no_orders().is_none(),
            failing_syncs: self.kind == Kind::DiskErrors
                || mixed && store == StoreKind::Lmdb && topology::no_failing_syncs().is_none(),
            network,
            filters: network && (self.kind == Kind::BadLinks || mixed && topology::no_filters().is_none()),
            sinks: self.kind == Kind::SinkBlocked,
            lease: if matches!(self.kind, Kind::LongCalls | Kind::Upgrade) { LONG_LEASE } else { LEASE },
            drain: match self.kind {
                Kind::LongCalls | Kind::Soak | Kind::Upgrade => LONG_CALL_LIMIT,
                _ => DRAIN,
            },
            calls_in_flight: (self.kind == Kind::Spike).then_some(spike::CALLS_IN_FLIGHT),
            release: None,
        }
    }

    /// Returns what goes on meanwhile.
    pub(crate) fn load(&self, nodes: usize) -> Load {
        let all: Vec<usize> = (0..nodes).collect();
        let but_first: Vec<usize> = if nodes == 1 { vec![0] } else { (1..nodes).collect() };
        let next: Vec<usize> = (0..nodes).map(|node| (node + 1) % nodes).collect();
        let (born, called) = match self.kind {
            Kind::KillOwner => (vec![0], but_first),
            Kind::KillGateway => (but_first, vec![0]),
            Kind::KillRuntimesNode => (but_first.clone(), but_first),
            Kind::PartitionOne | Kind::PartitionAll | Kind::PartitionOneWay | Kind::BadLinks => (all, next),
            // Half of the calls come in at the node that owns their session, half at another.
            _ => (all.clone(), [next, all].concat()),
        };
        match self.kind {
            // These bring their own traffic.
            Kind::Spike | Kind::LongCalls | Kind::Soak | Kind::Upgrade => {
                Load { sessions: 3, callers: 1, pace: PACE * 3, born, called }
            }
            _ => Load { sessions: SESSIONS, callers: CALLERS, pace: PACE, born, called },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_short_set_has_one_node_on_lmdb_and_three_on_postgres() {
        for (nodes, store) in [(1, StoreKind::Lmdb), (3, StoreKind::Postgres)] {
            let short = Vec::from_iter(ALL.iter().filter(|scenario| scenario.is_chosen(nodes, true)));
            assert!(short.len() >= 5, "{short:?}");
            assert!(short.iter().all(|scenario| scenario.store(nodes, true) == store), "{short:?}");
        }
    }

    #[test]
    fn a_scenario_is_skipped_on_a_store_that_it_can_not_break() {
        let why = |name: &str, store| find(name).unwrap().wrong_store(store);
        assert!(why("disk-full", StoreKind::Postgres).unwrap().contains("LMDB"));
        assert!(why("kill-database", StoreKind::Lmdb).unwrap().contains("PostgreSQL"));
        assert!(why("partition-one", StoreKind::FoundationDb).is_some());
        assert_eq!(why("partition-one", StoreKind::Lmdb), None);
    }
}
