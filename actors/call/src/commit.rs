//! The one commit that ends a call. Every control adds its rows to it, however the call ended and whether or not an outcome is kept.

use std::sync::Arc;

use aesp_audit::{Event, Receipt};
use aesp_cluster::Fence;
use aesp_cost::Posting;
use aesp_privacy::DataRows;
use aesp_proto::{ApprovalId, DispatchId, Error, ErrorCode, SessionId, TenantId, Timestamp};
use aesp_session::{Memory, OutcomeRow, check_call_fence, remember};
use aesp_storage::Transaction;
use aesp_threat::memory::News;
use futures::future::{join, join3};

use crate::{Calls, calls::DispatchRow, price::post};

/// The detail of the error for a call that its Runtime settled, with its cost, a moment before the commit.
pub(crate) const ALREADY_SETTLED: &str = "already_settled";

/// What a call writes at its end, beside its events.
#[derive(Clone)]
pub(crate) struct CallCommit {
    pub(crate) tenant: TenantId,
    pub(crate) session: SessionId,
    pub(crate) fence: Fence,
    pub(crate) outcome: OutcomeChange,
    /// The attempt that the intent names. No Runtime may settle it afterwards.
    pub(crate) intent: Option<DispatchId>,
    /// The session's history.
    pub(crate) memory: Option<Memory>,
    /// What it adds to what its principal has seen.
    pub(crate) news: Option<News>,
    /// The change in its budgets.
    pub(crate) posting: Option<Posting>,
    /// Tokens, subjects, placeholders and inventory entries.
    pub(crate) data: Option<DataRows>,
}

/// What becomes of the call's outcome row.
#[derive(Clone)]
pub(crate) enum OutcomeChange {
    /// The call ran, and nobody can ask for it again.
    NotKept,
    /// The call was refused or may be repeated, and had no intent.
    Refused,
    /// A repeat is answered from this row.
    Record(Box<OutcomeRow>),
    /// The call stays open until its Runtime or an operator settles it.
    Unknown(Box<OpenCall>),
    /// The call had no effect, so its intent must not stand for one that may have run.
    Withdraw(Withdrawal),
}

#[derive(Clone)]
pub(crate) struct OpenCall {
    pub(crate) row: OutcomeRow,
    pub(crate) dispatch: DispatchId,
    pub(crate) belongs: DispatchRow,
}

#[derive(Clone)]
pub(crate) struct Withdrawal {
    pub(crate) invocation: String,
    /// Approvals that the intent took for a call that no Runtime got.
    pub(crate) unused_approvals: Vec<ApprovalId>,
    pub(crate) at: Timestamp,
}

impl Calls {
    /// Commits a call's rows with its events. Returns the receipt of the last event.
    pub(crate) async fn commit(
        &self,
        commit: &Arc<CallCommit>,
        events: Vec<Event>,
    ) -> Result<Option<Receipt>, Error> {
        let shared = Arc::clone(commit);
        let recorded =
            self.recorder_for(commit.shares_rows()).record_with_receipt(commit.tenant, events, move |tx| {
                let commit = Arc::clone(&shared);
                Box::pin(async move { commit.apply(tx).await })
            });
        let ((), receipt) = recorded.await?;
        if let Some(data) = &commit.data {
            self.privacy().mark_written(data);
        }
        if let Some(news) = &commit.news {
            news.mark_written();
        }
        Ok(receipt)
    }
}

impl CallCommit {
    /// Returns whether it may write a row that other calls write too.
    fn shares_rows(&self) -> bool {
        self.memory.is_some()
            || self.posting.is_some()
            || self.data.is_some()
            || matches!(self.outcome, OutcomeChange::Withdraw(_))
    }

    async fn apply(&self, tx: &Transaction) -> Result<(), Error> {
        if let OutcomeChange::Withdraw(withdrawal) = &self.outcome {
            Box::pin(self.check_unsettled(tx, &withdrawal.invocation)).await?;
        }
        // Together, so that their reads come in one round.
        let (changed, remembered, posted) = join3(
            self.change_outcome(tx),
            remember(tx, self.tenant, self.session, self.memory.as_ref()),
            post(tx, self.posting.as_ref()),
        )
        .await;
        remembered?;
        changed?;
        posted?;
        if let Some(data) = &self.data {
            Box::pin(data.write(tx)).await?;
        }
        if let Some(news) = &self.news {
            Box::pin(news.write(tx)).await?;
        }
        let still_open = match &self.outcome {
            OutcomeChange::Unknown(open) => Some(open.dispatch),
            _ => None,
        };
        if let Some(intent) = self.intent.filter(|intent| Some(*intent) != still_open) {
            tx.delete_whole::<DispatchRow>(TenantId::PLATFORM, &intent)?;
        }
        Ok(())
    }

    async fn change_outcome(&self, tx: &Transaction) -> Result<(), Error> {
        match &self.outcome {
            // A former owner of the session may still say that it refused a call.
            OutcomeChange::Refused if self.memory.is_none() && self.posting.is_none() => Ok(()),
            OutcomeChange::NotKept | OutcomeChange::Refused => {
                // Together, so that the fence and the event's keys come in one round.
                let fenced = check_call_fence(tx, self.fence, self.tenant, self.session);
                let (fenced, keys) = join(fenced, tx.tenant_keys(self.tenant)).await;
                fenced?;
                keys?;
                Ok(())
            }
            OutcomeChange::Record(row) => {
                if self.write_first(tx, row).await? {
                    return Ok(());
                }
                Err(Error::new(ErrorCode::ServiceUnavailable, "another attempt of the call ended first")
                    .remedy("call again with the same invocation_id for its answer"))
            }
            OutcomeChange::Unknown(open) => Box::pin(self.leave_open(tx, open)).await,
            OutcomeChange::Withdraw(withdrawal) => Box::pin(self.withdraw(tx, withdrawal)).await,
        }
    }

    async fn write_first(&self, tx: &Transaction, row: &OutcomeRow) -> Result<bool, Error> {
        Ok(aesp_session::write_first_outcome(tx, self.fence, self.tenant, self.session, row).await?)
    }

    async fn leave_open(&self, tx: &Transaction, open: &OpenCall) -> Result<(), Error> {
        // Its Runtime may have settled it a moment ago. If not, only the Runtime that had the call may.
        if self.write_first(tx, &open.row).await? {
            tx.put_over_whole(TenantId::PLATFORM, &open.dispatch, &open.belongs).await?;
        }
        Ok(())
    }

    async fn withdraw(&self, tx: &Transaction, withdrawal: &Withdrawal) -> Result<(), Error> {
        aesp_session::withdraw_intent(tx, self.fence, self.tenant, self.session, &withdrawal.invocation)
            .await?;
        for approval in &withdrawal.unused_approvals {
            aesp_governance::give_back(tx, self.tenant, *approval, withdrawal.at).await?;
        }
        Ok(())
    }

    /// Refuses to settle a reservation a second time.
    async fn check_unsettled(&self, tx: &Transaction, invocation: &str) -> Result<(), Error> {
        if self.posting.is_none() {
            return Ok(());
        }
        let row = aesp_session::read_outcome(tx, self.tenant, self.session, invocation).await?;
        if row.is_some_and(|row| row.held.is_some()) {
            return Ok(());
        }
        Err(Error::new(ErrorCode::StateConflict, "the call was settled meanwhile")
            .detail(ALREADY_SETTLED, true))
    }
}
