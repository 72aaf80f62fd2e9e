use std::{collections::BTreeMap, sync::Mutex, time::Duration};

use aesp_proto::{Entropy, Incarnation, TenantId, Timestamp};
use aesp_storage::{Kind, Store, row_key};
use aesp_tenant::{NewTenant, Quotas, Snapshot};

use super::{machines::now, model::Model};

/// A second's burst, the 256 ms for which a start may be kept, and the tick by which machines are apart.
const RATE_SLACK: Duration = Duration::from_millis(1_000 + 256 + 10);

/// Q1: a tenant with small quotas, and what it really uses over all nodes.
pub(super) struct Limits {
    pub(super) tenant: Snapshot,
    model: Model,
    used: Mutex<Used>,
}

#[derive(Default)]
struct Used {
    /// When each call began.
    starts: Vec<Duration>,
    /// The deadlines of running calls. Those of a dead node run on at their Runtime.
    calls: BTreeMap<usize, Duration>,
    /// Where Runtimes are connected.
    runtimes: Vec<Incarnation>,
    /// The most calls, sessions and Runtimes that there were at once.
    peaks: [u64; 3],
}

impl Limits {
    pub(super) async fn create(store: &Store, model: Model, entropy: &Entropy) -> Self {
        let draw = |least: u32, more: u64| least + u32::try_from(entropy.below(more)).unwrap();
        let quotas = Quotas {
            sessions: draw(2, 6),
            calls_in_flight: draw(2, 5),
            calls_per_second: draw(8, 8),
            runtimes: draw(1, 3),
        };
        let id = TenantId::random(entropy);
        let created = store.run(move |tx| {
            let new = NewTenant {
                id,
                name: "crowd".into(),
                display_name: String::new(),
                quotas,
                metadata: BTreeMap::new(),
            };
            Box::pin(aesp_tenant::create(tx, new, Timestamp(0)))
        });
        created.await.unwrap();
        let tenant = store.run(move |tx| Box::pin(Snapshot::load(tx, id))).await.unwrap();
        Self { tenant, model, used: Mutex::default() }
    }

    /// A call is dispatched, now. Returns its number.
    pub(super) fn begin_call(&self, lasts: Duration) -> usize {
        let mut used = self.used.lock().unwrap();
        let call = used.starts.len();
        used.starts.push(now());
        used.calls.insert(call, now() + lasts);
        call
    }

    pub(super) fn end_call(&self, call: usize) {
        self.used.lock().unwrap().calls.remove(&call);
    }

    pub(super) fn connect(&self, node: Incarnation) {
        self.used.lock().unwrap().runtimes.push(node);
    }

    pub(super) fn disconnect(&self, node: Incarnation) {
        let runtimes = &mut self.used.lock().unwrap().runtimes;
        runtimes.remove(runtimes.iter().position(|at| *at == node).unwrap());
    }

    /// Holds what is used now against the quotas: after each thing that begins.
    pub(super) fn check(&self) {
        let now = now();
        let mut used = self.used.lock().unwrap();
        let levels = [
            used.calls.values().filter(|deadline| **deadline > now).count() as u64,
            self.model.number(&sessions()),
            used.runtimes.iter().filter(|node| self.model.lives(**node)).count() as u64,
        ];
        for (peak, level) in used.peaks.iter_mut().zip(levels) {
            *peak = level.max(*peak);
        }
        let rate = f64::from(self.tenant.quotas().calls_per_second);
        let windows = used.starts.iter().rev().map(|start| now.saturating_sub(*start));
        let crowded = (1..)
            .zip(windows)
            .find(|(calls, window)| f64::from(*calls) > rate * (*window + RATE_SLACK).as_secs_f64());
        drop(used);
        let quotas = self.quotas();
        let within = levels.iter().zip(quotas).all(|(level, quota)| *level <= quota);
        assert!(within, "Q1: {levels:?} calls, sessions and Runtimes, of {quotas:?}");
        assert_eq!(crowded, None, "Q1: so many calls began in so long, at {rate} a second");
    }

    pub(super) fn forget_peaks(&self) {
        self.used.lock().unwrap().peaks = [0; 3];
    }

    /// Returns whether each quota was used to its last place since the peaks were forgotten.
    pub(super) fn were_reached(&self) -> bool {
        self.used.lock().unwrap().peaks == self.quotas()
    }

    fn quotas(&self) -> [u64; 3] {
        let quotas = self.tenant.quotas();
        [quotas.calls_in_flight, quotas.sessions, quotas.runtimes].map(u64::from)
    }
}

/// Where the tenant's stored sessions are counted.
pub(super) fn sessions() -> Vec<u8> {
    row_key(TenantId::PLATFORM, Kind::CONFIG, b"sessions")
}
