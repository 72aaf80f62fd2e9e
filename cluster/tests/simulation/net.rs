use std::{
    collections::{BTreeMap, BTreeSet},
    mem::take,
    sync::{Arc, Mutex},
    time::Duration,
};

use aesp_proto::Incarnation;

use super::machines::{LATENCY, Machines};

/// The network between the machines: who listens where, and which links are slow, or cut in one direction or both.
#[derive(Clone)]
pub(super) struct Net {
    machines: Machines,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    /// From whom nothing comes to whom.
    cut: BTreeSet<(&'static str, &'static str)>,
    slow: BTreeSet<(&'static str, &'static str)>,
    listening: BTreeMap<Incarnation, String>,
}

impl Net {
    pub(super) fn new(machines: Machines) -> Self {
        Self { machines, state: Arc::default() }
    }

    pub(super) fn listen(&self, name: &str, node: Incarnation) {
        self.state.lock().unwrap().listening.insert(node, name.to_owned());
    }

    pub(super) fn close(&self, name: &str) {
        self.state.lock().unwrap().listening.retain(|_, machine| machine != name);
    }

    /// Returns the machine of each node that listens.
    pub(super) fn listening(&self) -> BTreeMap<Incarnation, String> {
        self.state.lock().unwrap().listening.clone()
    }

    pub(super) fn cut(&self, from: &'static str, to: &'static str) {
        self.state.lock().unwrap().cut.insert((from, to));
        self.machines.order(move |sim| sim.partition_oneway(from, to));
    }

    /// Lets messages between two machines take up to so long, and so overtake each other.
    pub(super) fn slow(&self, one: &'static str, other: &'static str, most: Duration) {
        self.state.lock().unwrap().slow.insert((one, other));
        self.machines.order(move |sim| sim.set_link_max_message_latency(one, other, most));
    }

    pub(super) fn heal(&self) {
        let mut state = self.state.lock().unwrap();
        for (from, to) in take(&mut state.cut) {
            self.machines.order(move |sim| sim.repair_oneway(from, to));
        }
        for (one, other) in take(&mut state.slow) {
            self.machines.order(move |sim| sim.set_link_max_message_latency(one, other, LATENCY));
        }
    }

    pub(super) fn links(&self, one: &str, other: &str) -> bool {
        !self.state.lock().unwrap().cut.iter().any(|cut| *cut == (one, other) || *cut == (other, one))
    }
}
