//! The commit before a call's dispatch: after a crash, its row says that the call may have run.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use aesp_catalog::Effects;
use aesp_cluster::Fence;
use aesp_cost::Posting;
use aesp_proto::{
    DispatchId, Error, ErrorCode, TenantId, actions,
    v1::{EventType, Outcome},
};
use aesp_session::{Memory, OutcomeRow, remember};
use aesp_storage::Transaction;
use futures::future::join4;

use crate::{
    Calls,
    abandoned::CallKey,
    answered,
    approval::Approved,
    calls::DispatchRow,
    ending::Reply,
    permitted::Permitted,
    price::{post, release_earlier},
};

/// What a call writes before its dispatch, beside its event.
struct Intent {
    fence: Fence,
    dispatch: DispatchId,
    belongs: DispatchRow,
    row: OutcomeRow,
    /// Whether it may follow an attempt whose end nobody knows.
    may_repeat: bool,
    memory: Option<Memory>,
    approvals: Vec<Approved>,
    /// Its reservation in its budgets, and that of an attempt which was cut off.
    hold: Option<Posting>,
    earlier_hold: Option<Arc<serde_json::Value>>,
    /// Other calls, whose outcomes it removes.
    answered: Vec<CallKey>,
    may_be_committed: AtomicBool,
}

impl Intent {
    fn takes_or_holds(&self) -> bool {
        !self.approvals.is_empty() || self.hold.is_some() || self.earlier_hold.is_some()
    }

    /// Writes it, unless an earlier attempt's row stands in the way. Then returns that.
    async fn write(&self, tx: &Transaction) -> Result<Option<OutcomeRow>, Error> {
        let DispatchRow { tenant, session, .. } = self.belongs;
        let row = &self.row;
        let mut cut_off = None;
        if self.takes_or_holds() {
            cut_off = aesp_session::read_outcome(tx, tenant, session, &row.invocation).await?;
        }
        // Together, so that their reads and the keys of both tenants come in one round.
        let (earlier, keys, remembered, removed) = join4(
            aesp_session::write_intent(tx, self.fence, tenant, session, row, self.may_repeat),
            tx.tenant_keys(TenantId::PLATFORM),
            remember(tx, tenant, session, self.memory.as_ref()),
            answered::remove(tx, tenant, &self.answered),
        )
        .await;
        keys?;
        remembered?;
        let earlier = earlier?;
        removed?;
        if earlier.is_some() {
            return Ok(earlier);
        }
        for approved in &self.approvals {
            approved.take(tx, tenant, cut_off.is_some(), row.written_at).await?;
        }
        release_earlier(tx, cut_off.and_then(|row| row.held), self.earlier_hold.as_deref()).await?;
        post(tx, self.hold.as_ref()).await?;
        tx.put_over_whole(TenantId::PLATFORM, &self.dispatch, &self.belongs).await?;
        self.may_be_committed.store(true, Ordering::Release);
        Ok(None)
    }
}

impl Permitted {
    /// Makes the intent durable. Returns the answer of an earlier attempt instead, if there is one.
    pub(crate) async fn intend(
        &mut self,
        calls: &Calls,
        running: &aesp_session::Running,
        dispatch: DispatchId,
    ) -> Result<Option<Reply>, Error> {
        let intent = Arc::new(self.intent(calls, running, dispatch));
        let event = calls.event(self, EventType::ToolInvocation, actions::TOOL_INTENT, Outcome::Success);
        let recorder = calls.recorder_for(intent.takes_or_holds() || intent.memory.is_some());
        let shared = Arc::clone(&intent);
        let recorded = recorder.record_unless(intent.belongs.tenant, vec![event], move |tx| {
            let intent = Arc::clone(&shared);
            Box::pin(async move { intent.write(tx).await })
        });
        let recorded = recorded.await;
        if recorded.is_err() && intent.may_be_committed.load(Ordering::Acquire) {
            self.withdraw_later(calls, dispatch);
        }
        let Some(earlier) = recorded? else {
            self.reservation.iter_mut().for_each(|reservation| reservation.mark_held());
            return Ok(None);
        };
        // Only what may not be repeated stands in the way of an intent.
        match Box::pin(self.settle(calls, earlier)).await? {
            Some(reply) => Ok(Some(reply)),
            None => Err(Error::internal("an unresolved outcome blocked the intent")),
        }
    }

    fn intent(&mut self, calls: &Calls, running: &aesp_session::Running, dispatch: DispatchId) -> Intent {
        // Before the row, which stores it.
        let hold = self.reservation.as_mut().map(|reservation| reservation.hold());
        let row = OutcomeRow { dispatch: Some(dispatch), ..self.open_row(calls) };
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let session = admitted.session.id;
        Intent {
            fence: running.fence(),
            dispatch,
            belongs: DispatchRow { tenant, session, invocation: row.invocation.clone(), runtime: None },
            row,
            may_repeat: self.validated.contract.contract().effects() != Effects::NonIdempotent,
            memory: running.memory(),
            approvals: self.approvals(),
            hold,
            earlier_hold: self.earlier_hold.clone(),
            answered: calls.answered().take_few(&admitted.view),
            may_be_committed: AtomicBool::new(false),
        }
    }

    /// Names another attempt in the intent; the one before was refused before it ran.
    pub(crate) async fn replace_intent(
        &self,
        calls: &Calls,
        fence: Fence,
        before: DispatchId,
        dispatch: DispatchId,
    ) -> Result<(), Error> {
        let row = OutcomeRow { dispatch: Some(dispatch), ..self.open_row(calls) };
        let event = calls.event(self, EventType::ToolInvocation, actions::TOOL_INTENT, Outcome::Success);
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let session = admitted.session.id;
        let belongs = DispatchRow { tenant, session, invocation: row.invocation.clone(), runtime: None };
        let row = Arc::new(row);
        let settled = calls
            .recorder()
            .record_for(tenant, move |tx| {
                let row = Arc::clone(&row);
                let belongs = belongs.clone();
                let event = event.clone();
                Box::pin(async move {
                    if aesp_session::write_intent(tx, fence, tenant, session, &row, true).await?.is_some() {
                        return Ok((true, Vec::new()));
                    }
                    tx.delete::<DispatchRow>(TenantId::PLATFORM, &before).await?;
                    tx.put(TenantId::PLATFORM, &dispatch, &belongs).await?;
                    Ok::<_, Error>((false, vec![event]))
                })
            })
            .await?;
        if settled {
            return Err(Error::new(ErrorCode::StateConflict, "the call was settled meanwhile"));
        }
        Ok(())
    }
}
