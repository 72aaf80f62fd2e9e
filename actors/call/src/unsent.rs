//! Withdraws an intent that may be committed although its call was never dispatched. No Runtime would ever settle it.

use std::sync::Arc;

use aesp_audit::Event;
use aesp_cost::Held;
use aesp_proto::{
    ApprovalId, DispatchId, Error, SessionId, TenantId, actions,
    v1::{EventType, Outcome},
};
use aesp_session::OutcomeState;
use tokio::time::sleep;
use tracing::warn;

use crate::{
    Calls,
    calls::DispatchRow,
    late::{RECORD_AFTER, RECORD_ATTEMPTS},
    permitted::Permitted,
    price::post,
};

/// An attempt that no Runtime can have started.
struct Unsent {
    tenant: TenantId,
    session: SessionId,
    invocation: String,
    dispatch: DispatchId,
    /// Those that its intent took.
    approvals: Vec<ApprovalId>,
    /// The record of the withdrawal.
    event: Event,
}

impl Permitted {
    /// Withdraws the intent that names `dispatch`, if there is one, once the store takes that and unless the node stops first.
    ///
    /// INVARIANT I1: only for a call that no Runtime can have started.
    pub(crate) fn withdraw_later(&self, calls: &Calls, dispatch: DispatchId) {
        let admitted = &self.validated.admitted;
        let mut event = calls.event(self, EventType::ToolInvocation, actions::TOOL_SETTLE, Outcome::Success);
        "the Host never dispatched the call".clone_into(&mut event.details.reason);
        let unsent = Arc::new(Unsent {
            tenant: admitted.caller.tenant(),
            session: admitted.session.id,
            invocation: admitted.request.invocation.as_str().to_owned(),
            dispatch,
            approvals: self.approvals().iter().map(|approved| approved.id).collect(),
            event,
        });
        let owner = calls.clone();
        calls.tasks().spawn(async move {
            for _ in 0..RECORD_ATTEMPTS {
                tokio::select! {
                    () = owner.drain().stopping() => return,
                    () = sleep(RECORD_AFTER) => {}
                }
                if Box::pin(owner.withdraw_unsent(Arc::clone(&unsent))).await.is_ok() {
                    return;
                }
            }
            warn!(%dispatch, "gave up withdrawing the intent of a call that was never dispatched");
        });
    }
}

impl Calls {
    async fn withdraw_unsent(&self, unsent: Arc<Unsent>) -> Result<(), Error> {
        let tenant = unsent.tenant;
        let session = unsent.session;
        // Not the call's own fence: the node may have lost its lease in the outage, and taken the shard again.
        let fence = self.shards().fence(session.as_bytes()).map_err(aesp_session::Error::from)?;
        let now = self.access().clock.now();
        let recorded = self.recorder().record_for(tenant, move |tx| {
            let unsent = Arc::clone(&unsent);
            Box::pin(async move {
                let found = aesp_session::read_outcome(tx, tenant, session, &unsent.invocation).await?;
                let Some(row) = found else { return Ok(((), Vec::new())) };
                // INVARIANT I1: another attempt may have run.
                if row.dispatch != Some(unsent.dispatch) || !matches!(row.state, OutcomeState::Intended) {
                    return Ok(((), Vec::new()));
                }
                aesp_session::withdraw_intent(tx, fence, tenant, session, &unsent.invocation).await?;
                for approval in &unsent.approvals {
                    aesp_governance::give_back(tx, tenant, *approval, now).await?;
                }
                if let Some(held) = &row.held {
                    let release = Held::read(held)?.release();
                    post(tx, Some(&release)).await?;
                }
                tx.delete::<DispatchRow>(TenantId::PLATFORM, &unsent.dispatch).await?;
                Ok::<_, Error>(((), vec![unsent.event.clone()]))
            })
        });
        recorded.await
    }
}
