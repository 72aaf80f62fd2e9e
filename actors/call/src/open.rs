//! Lists the calls that have an intent and no outcome. A client that gave no key never learns the id of a call that a crash cut off.

use aesp_proto::{
    DispatchId, Error, SessionId, TenantId,
    v1::{Invocation, InvocationStatus},
};
use aesp_session::{OutcomeRow, OutcomeState};
use aesp_storage::{Scan, encode};

use crate::{Calls, View, calls::DispatchRow, outcomes::describe};

const ROWS_AT_ONCE: usize = 500;

impl Calls {
    /// Returns a tenant's open calls, the oldest first.
    ///
    /// # Errors
    /// The store's, and those of the view.
    pub async fn open_calls(&self, tenant: TenantId) -> Result<Vec<Invocation>, Error> {
        let view = self.views().get(tenant).await?;
        let mut open = Vec::new();
        let mut dispatches = self.dispatches_after(None).await?;
        while let Some((last, _)) = dispatches.last() {
            // INVARIANT T1: all tenants' dispatches lie under the platform.
            for (_, call) in dispatches.iter().filter(|(_, call)| call.tenant == tenant) {
                let row = self.recorded_outcome(tenant, call.session, &call.invocation).await?;
                open.extend(row.and_then(|row| self.describe_open(&view, call.session, &row)));
            }
            dispatches = self.dispatches_after(Some(*last)).await?;
        }
        open.sort_by_cached_key(|call| {
            (call.recorded_at_ms, call.session_id.clone(), call.invocation_id.clone())
        });
        // Each attempt has a dispatch.
        open.dedup();
        Ok(open)
    }

    /// Returns whether a node still waits for the call's result. Only the session's owner knows.
    pub(crate) async fn still_runs(&self, tenant: TenantId, session: SessionId, row: &OutcomeRow) -> bool {
        row.state == OutcomeState::Intended
            && matches!(self.sessions().is_running(tenant, session, &row.invocation).await, Ok(true))
    }

    /// Describes a call, and tells one that runs from one that was cut off.
    pub(crate) async fn describe_now(
        &self,
        tenant: TenantId,
        session: SessionId,
        row: &OutcomeRow,
    ) -> Invocation {
        let mut described = describe(session, row);
        if self.still_runs(tenant, session, row).await {
            described.set_status(InvocationStatus::InvocationRunning);
        }
        described
    }

    async fn dispatches_after(
        &self,
        after: Option<DispatchId>,
    ) -> Result<Vec<(DispatchId, DispatchRow)>, Error> {
        let read = self.store().run(move |tx| {
            let scan = Scan { after: after.as_ref().map(encode), limit: ROWS_AT_ONCE, ..Scan::default() };
            Box::pin(async move { Ok::<_, Error>(tx.scan::<DispatchRow>(TenantId::PLATFORM, scan).await?) })
        });
        read.await
    }

    fn describe_open(&self, view: &View, session: SessionId, row: &OutcomeRow) -> Option<Invocation> {
        let age = self.access().clock.now().since(row.written_at);
        let called = view.catalog.find(&row.tool, Some(&row.version));
        let may_run = called.is_some_and(|compiled| age <= compiled.contract().timeout());
        let status = match row.state {
            OutcomeState::Intended if may_run => InvocationStatus::InvocationRunning,
            OutcomeState::Intended | OutcomeState::Unknown => InvocationStatus::InvocationOutcomeUnknown,
            OutcomeState::Recorded(_) | OutcomeState::Resolved(_) => return None,
        };
        Some(Invocation { status: status.into(), ..describe(session, row) })
    }
}
