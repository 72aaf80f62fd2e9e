use std::{fmt, sync::Arc};

use aesp_audit::Recorder;
use aesp_cluster::{Lease, Ownership};
use aesp_connections::Connections;
use aesp_cost::Costs;
use aesp_intel::Intel;
use aesp_privacy::Privacy;
use aesp_proto::{DispatchId, Error, PrincipalId, SessionId, TenantId};
use aesp_runtime::Runtimes;
use aesp_session::{OutcomeRow, Sessions};
use aesp_storage::{Kind, Row, Store};
use aesp_tenant::Tenants;
use aesp_threat::memory::Memories;
use aesp_tool_index::ToolIndex;
use aesp_trace::Tracer;
use dashmap::DashMap;
use serde::{Deserialize, Serialize};
use tokio_util::task::TaskTracker;

use crate::{
    Access, Ask, Drain, Metrics, Views, abandoned::Abandoned, answered::Answered,
    authorization::Authorization, capacity::Capacity, drift::Drift, lent::Lent, throttle::Throttles,
    timings::Timings,
};

/// What calls are made of.
#[derive(Clone)]
pub struct Parts {
    /// Decides.
    pub access: Access,
    /// Bounds.
    pub tenants: Tenants,
    /// Orders the calls of a session.
    pub sessions: Sessions,
    /// Runs tools.
    pub runtimes: Runtimes,
    /// What this node owns.
    pub shards: Ownership,
    /// Remembers outcomes.
    pub store: Store,
    /// Calls at once on this node, over all tenants.
    pub calls_in_flight: usize,
    /// Without it nothing is dispatched or answered.
    pub lease: Lease,
    /// Asks the remote decision points that policies name.
    pub decision_points: Ask,
    /// Scans and masks personal data.
    pub privacy: Privacy,
    /// Keeps calls within their budgets.
    pub costs: Costs,
    /// Has the callers' access tokens for servers that use OAuth.
    pub connections: Connections,
    /// Knows bad sources and destinations.
    pub intel: Intel,
    /// Finds tools by a query.
    pub tool_index: ToolIndex,
    /// Counts and times calls.
    pub metrics: Arc<Metrics>,
    /// Makes the spans of sampled calls.
    pub tracer: Tracer,
}

/// Makes tool calls. Cheap to clone.
#[derive(Clone)]
pub struct Calls(Arc<Inner>);

struct Inner {
    parts: Parts,
    room: Capacity,
    /// What Runtimes work on at this moment.
    working: DashMap<DispatchId, Arc<Authorization>>,
    /// Calls that go on when their client has left, so that their end is recorded.
    tasks: TaskTracker,
    drain: Drain,
    /// Which Runtimes leave their contracts.
    drift: Drift,
    throttles: Throttles,
    lent: Lent,
    abandoned: Abandoned,
    answered: Answered,
    /// For commits that write only a call's own rows.
    independent: Recorder,
    timings: Timings,
    memories: Memories,
}

/// Calls as they ran when they were counted.
#[derive(Debug)]
pub struct RunningCalls(Vec<Arc<Authorization>>);

/// Where a dispatch belongs, for results that come late. Under the platform, because a Runtime names nothing but the dispatch.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct DispatchRow {
    pub(crate) tenant: TenantId,
    pub(crate) session: SessionId,
    pub(crate) invocation: String,
    /// The certificate identity of the Runtime that had it, once that is known: the intent comes before a Runtime is chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) runtime: Option<String>,
}

impl Row for DispatchRow {
    const KIND: Kind = Kind::DISPATCH;
    type Key = DispatchId;
}

impl Calls {
    /// Creates the pipeline.
    #[must_use]
    pub fn new(parts: Parts) -> Self {
        let room = Capacity::new(parts.calls_in_flight);
        parts.metrics.limit.set(i64::try_from(parts.calls_in_flight).unwrap_or(i64::MAX));
        let access = &parts.access;
        let memories = Memories::new(parts.store.clone(), Arc::clone(&access.clock), access.entropy.clone());
        let independent = access.recorder.independent();
        Self(Arc::new(Inner {
            parts,
            room,
            working: DashMap::new(),
            tasks: TaskTracker::new(),
            drain: Drain::default(),
            drift: Drift::default(),
            throttles: Throttles::default(),
            lent: Lent::default(),
            abandoned: Abandoned::default(),
            answered: Answered::default(),
            independent,
            timings: Timings::default(),
            memories,
        }))
    }

    /// Returns what counts calls.
    #[must_use]
    pub fn metrics(&self) -> &Metrics {
        &self.0.parts.metrics
    }

    /// Returns the node's tracer.
    #[must_use]
    pub fn tracer(&self) -> &Tracer {
        &self.0.parts.tracer
    }

    /// Returns what scans and masks calls.
    #[must_use]
    pub fn privacy(&self) -> &Privacy {
        &self.0.parts.privacy
    }

    /// Returns what reserves and reports costs.
    #[must_use]
    pub fn costs(&self) -> &Costs {
        &self.0.parts.costs
    }

    /// Returns people's connections to servers.
    #[must_use]
    pub fn connections(&self) -> &Connections {
        &self.0.parts.connections
    }

    /// Returns the indicators of this node's feeds.
    #[must_use]
    pub fn intel(&self) -> &Intel {
        &self.0.parts.intel
    }

    /// Returns what principals have seen.
    #[must_use]
    pub fn memories(&self) -> &Memories {
        &self.0.memories
    }

    pub(crate) fn tool_index(&self) -> &ToolIndex {
        &self.0.parts.tool_index
    }

    pub(crate) fn throttles(&self) -> &Throttles {
        &self.0.throttles
    }

    pub(crate) fn timings(&self) -> &Timings {
        &self.0.timings
    }

    pub(crate) fn lent(&self) -> &Lent {
        &self.0.lent
    }

    pub(crate) fn room(&self) -> &Capacity {
        &self.0.room
    }

    pub(crate) fn access(&self) -> &Access {
        &self.0.parts.access
    }

    pub(crate) fn decision_points(&self) -> &Ask {
        &self.0.parts.decision_points
    }

    pub(crate) fn views(&self) -> &Views {
        &self.0.parts.access.views
    }

    pub(crate) fn recorder(&self) -> &Recorder {
        &self.0.parts.access.recorder
    }

    /// Returns the recorder for a call's commit. Calls that write the same rows, such as a budget's lease, take turns.
    pub(crate) fn recorder_for(&self, shares_rows: bool) -> &Recorder {
        if shares_rows { self.recorder() } else { &self.0.independent }
    }

    pub(crate) fn answered(&self) -> &Answered {
        &self.0.answered
    }

    pub(crate) fn tenants(&self) -> &Tenants {
        &self.0.parts.tenants
    }

    pub(crate) fn sessions(&self) -> &Sessions {
        &self.0.parts.sessions
    }

    pub(crate) fn runtimes(&self) -> &Runtimes {
        &self.0.parts.runtimes
    }

    pub(crate) fn shards(&self) -> &Ownership {
        &self.0.parts.shards
    }

    pub(crate) fn store(&self) -> &Store {
        &self.0.parts.store
    }

    pub(crate) fn tasks(&self) -> &TaskTracker {
        &self.0.tasks
    }

    pub(crate) fn drift(&self) -> &Drift {
        &self.0.drift
    }

    /// Returns how many calls run.
    #[must_use]
    pub fn in_flight(&self) -> usize {
        self.0.tasks.len()
    }

    pub(crate) fn lease(&self) -> &Lease {
        &self.0.parts.lease
    }

    pub(crate) fn abandoned(&self) -> &Abandoned {
        &self.0.abandoned
    }

    /// Returns the work that a stopping node waits for.
    #[must_use]
    pub fn drain(&self) -> &Drain {
        &self.0.drain
    }

    pub(crate) fn working(&self, dispatch: DispatchId, standing: Arc<Authorization>) {
        self.0.working.insert(dispatch, standing);
    }

    pub(crate) fn worked(&self, dispatch: DispatchId) {
        self.0.working.remove(&dispatch);
    }

    /// Returns the call that a Runtime works on under this dispatch id.
    pub(crate) fn working_on(&self, dispatch: DispatchId) -> Option<Arc<Authorization>> {
        self.0.working.get(&dispatch).map(|standing| Arc::clone(&standing))
    }

    /// Returns the tenant's calls that run at this moment. Taken before a change, it has also those that end as they hear of it.
    #[must_use]
    pub fn running(&self, tenant: TenantId) -> RunningCalls {
        let own = |standing: &Authorization| standing.caller.tenant() == tenant;
        let running = self.0.working.iter().filter(|standing| own(standing));
        RunningCalls(running.map(|standing| Arc::clone(&standing)).collect())
    }

    /// Counts the principal's calls that the current permissions forbid. Each ends by itself when it sees the change.
    pub async fn lost(&self, running: RunningCalls, principal: PrincipalId) -> usize {
        let mut lost = 0;
        for standing in running.0 {
            let mut callers = std::iter::once(&standing.caller).chain(&standing.behalf);
            if !callers.any(|caller| caller.principal_id() == principal) {
                continue;
            }
            let stands = match self.views().get(standing.caller.tenant()).await {
                Ok(view) => standing.renew(self, &view).await.is_ok(),
                Err(_) => false,
            };
            lost += usize::from(!stands);
        }
        lost
    }

    /// Reads what is known of a call.
    pub(crate) async fn recorded_outcome(
        &self,
        tenant: TenantId,
        session: SessionId,
        invocation: &str,
    ) -> Result<Option<OutcomeRow>, Error> {
        let invocation = invocation.to_owned();
        let read = self.store().run(move |tx| {
            let invocation = invocation.clone();
            Box::pin(async move { aesp_session::read_outcome(tx, tenant, session, &invocation).await })
        });
        Ok(read.await?)
    }
}

impl fmt::Debug for Calls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Calls").field("running", &self.0.tasks.len()).finish_non_exhaustive()
    }
}
