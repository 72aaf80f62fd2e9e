use tokio::task::block_in_place;

use super::{Field, Kind};
use crate::orders::{Orders, StoreFault};

/// Slow enough to be felt, and fast enough for a node to start on.
const SLOW: StoreFault = StoreFault::Slow { read_ms: 5, commit_ms: 40 };

/// Faults that last while another one is played, one at least. They take no time of their own.
pub(super) struct Overlap {
    slow_node: Option<usize>,
    cut: bool,
    dead_worker: Option<usize>,
}

impl Overlap {
    /// Breaks some of what `played` does not break and mend by itself.
    pub(super) async fn begin(field: &mut Field<'_>, played: Kind) -> anyhow::Result<Self> {
        let gives_orders = matches!(
            played,
            Kind::StoreUnavailable | Kind::StoreSlow | Kind::CommitUnknown | Kind::ActorCrashes
        );
        let hits_links = matches!(played, Kind::PartitionOne | Kind::PartitionOneWay | Kind::BadLinks);
        let hits_workers = matches!(played, Kind::KillRuntime | Kind::FreezeRuntime);
        let nodes = field.topology.nodes.len();
        let workers = field.topology.workers.len();
        let slow = field.topology.shape().faulty && !gives_orders && (hits_workers || field.pick(2) == 0);
        let cut = field.topology.shape().network && !hits_links && field.pick(2) == 0;
        let kill = !hits_workers && (!(slow || cut) || field.pick(2) == 0);

        let slow_node = slow.then(|| field.pick(nodes));
        if let Some(node) = slow_node {
            field.note(format!("the store of {} is slow", field.name(node)));
            field.topology.nodes[node].order(&Orders { store: SLOW, ..Orders::default() })?;
        }
        let from = field.pick(nodes);
        if cut && let Some(network) = &mut field.topology.network {
            let to = (from + 1) % nodes;
            block_in_place(|| network.cut(from, to))?;
            field.note(format!("what {} sends to {} is lost", field.name(from), field.name(to)));
        }
        let dead_worker = kill.then(|| field.pick(workers));
        if let Some(worker) = dead_worker {
            field.note(format!("kill -9 {}", field.topology.workers[worker].id()));
            field.topology.workers[worker].kill().await?;
        }
        Ok(Self { slow_node, cut, dead_worker })
    }

    /// Mends it.
    pub(super) async fn end(self, field: &mut Field<'_>) -> anyhow::Result<()> {
        if let Some(node) = self.slow_node {
            field.topology.nodes[node].order(&Orders::default())?;
        }
        if self.cut
            && let Some(network) = &mut field.topology.network
        {
            block_in_place(|| network.mend())?;
        }
        if let Some(worker) = self.dead_worker {
            field.topology.workers[worker].start()?;
        }
        // One that was declared dead meanwhile has ended; its supervisor starts it again.
        for node in 0..field.topology.nodes.len() {
            field.topology.raise(node).await?;
        }
        field.note("everything is mended");
        Ok(())
    }
}
