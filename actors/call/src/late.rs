use std::{collections::HashMap, sync::OnceLock, time::Duration};

use aesp_audit::Event;
use aesp_cost::Used;
use aesp_proto::{
    Action, DispatchId, Error, TenantId, actions,
    v1::{EventType, FunctionResult, Outcome as EventOutcome, ResultStatus, ToolResult},
};
use aesp_runtime::{LateResults, Settled as LateSettled};
use aesp_session::{Outcome, OutcomeRow, OutcomeState, Settled};
use async_trait::async_trait;
use bytes::Bytes;
use tokio::time::sleep;
use tracing::warn;

use crate::{
    Calls,
    attributed::attribute,
    calls::DispatchRow,
    ending::host_failure,
    interrupted::{is_cut_by_stop, warn_if_given_up},
    price::{Bill, is_same_attempt, post},
    screened::ToolOutput,
    timings::Timing,
};

/// How often, and after how long, a result or a withdrawal that could not be recorded is tried again: for about an hour.
pub(crate) const RECORD_ATTEMPTS: u32 = 1_800;
pub(crate) const RECORD_AFTER: Duration = Duration::from_secs(2);

/// Settles calls whose outcome is unknown from what Runtimes report after the fact. Made before the pipeline, which needs the
/// Runtimes, which need this.
#[derive(Debug, Default)]
pub struct Late(OnceLock<Calls>);

impl Late {
    /// Connects the pipeline.
    pub fn connect(&self, calls: Calls) {
        // Connected once, by the wiring.
        let _ = self.0.set(calls);
    }
}

#[async_trait]
impl LateResults for Late {
    async fn settle(&self, identity: &str, dispatch: DispatchId, result: ToolResult) -> LateSettled {
        let Some(calls) = self.0.get() else { return LateSettled::Later };
        if is_cut_by_stop(&result) {
            return LateSettled::Unwanted;
        }
        let answered = Some(calls.access().clock.now());
        calls.timings().note(dispatch, Timing { dispatched: None, answered });
        let reported = result.usage;
        let result = (!result.not_run).then(|| result.result.unwrap_or_default());
        settled(dispatch, Box::pin(calls.settle(identity, dispatch, result, reported)).await)
    }

    async fn never_received(&self, identity: &str, dispatch: DispatchId) -> LateSettled {
        let Some(calls) = self.0.get() else { return LateSettled::Later };
        settled(dispatch, Box::pin(calls.settle(identity, dispatch, None, HashMap::new())).await)
    }
}

fn settled(dispatch: DispatchId, settled: Result<LateSettled, Error>) -> LateSettled {
    settled.unwrap_or_else(|error| {
        warn!(%dispatch, %error, "failed to settle a runtime's late outcome");
        LateSettled::Later
    })
}

/// Returns the reason for a settlement's record. An error that isn't the tool's own gets a warning, so that nobody takes it for proof that
/// nothing happened. Such a call doesn't stay unknown, because it would keep its reservations until an operator resolved it.
fn explain(result: Option<&mut FunctionResult>) -> &'static str {
    let Some(result) = result else { return "the Runtime never ran the call" };
    if warn_if_given_up(result) {
        "the Runtime gave the call up; the tool may have had its effect"
    } else {
        "the Runtime delivered the result after the fact"
    }
}

impl Calls {
    /// Records a result once the store takes it, unless the session moves or the node stops first. Its Runtime keeps it for that case.
    pub(crate) fn settle_later(
        &self,
        identity: String,
        dispatch: DispatchId,
        result: FunctionResult,
        reported: HashMap<String, u64>,
    ) {
        let calls = self.clone();
        self.tasks().spawn(async move {
            for _ in 0..RECORD_ATTEMPTS {
                tokio::select! {
                    () = calls.drain().stopping() => return,
                    () = sleep(RECORD_AFTER) => {}
                }
                let settled =
                    Box::pin(calls.settle(&identity, dispatch, Some(result.clone()), reported.clone())).await;
                match settled {
                    Ok(LateSettled::Recorded | LateSettled::Unwanted) => {
                        calls.runtimes().acknowledge(&identity, dispatch);
                        return;
                    }
                    Ok(LateSettled::Elsewhere(_)) => return,
                    Ok(LateSettled::Later) | Err(_) => {}
                }
            }
            warn!(%dispatch, "gave up recording a result; the runtime keeps it");
        });
    }

    /// Settles the call of a dispatch by its late result, or by the report that it was never received, if this node owns its
    /// session. No connection has the dispatch any more, so it is decided here whether the Runtime with this certificate
    /// identity may.
    async fn settle(
        &self,
        identity: &str,
        dispatch: DispatchId,
        mut result: Option<FunctionResult>,
        reported: HashMap<String, u64>,
    ) -> Result<LateSettled, Error> {
        let Some(belongs) = self.dispatch_row(dispatch).await? else { return Ok(LateSettled::Unwanted) };
        let tenant = belongs.tenant;
        let session = belongs.session;
        // Asked first: only the owner knows what is about to be recorded.
        let fence = match self.shards().fence(session.as_bytes()) {
            Ok(fence) => fence,
            Err(aesp_cluster::Error::NotOwner { owner: Some(owner), .. }) if owner != self.shards().own() => {
                return Ok(LateSettled::Elsewhere(owner));
            }
            // Nobody's yet, or about to leave this node.
            Err(aesp_cluster::Error::NotOwner { .. }) => return Ok(LateSettled::Later),
        };
        let Some(mut row) = self.recorded_outcome(tenant, session, &belongs.invocation).await? else {
            return Ok(LateSettled::Unwanted);
        };
        let open = matches!(row.state, OutcomeState::Intended | OutcomeState::Unknown);
        if !open || row.dispatch != Some(dispatch) {
            return Ok(LateSettled::Unwanted);
        }
        // A former owner may be about to record it.
        if Box::pin(self.sessions().runs_at_former_owner(tenant, session, &belongs.invocation)).await? {
            return Ok(LateSettled::Later);
        }
        // After a crash nobody knows which Runtime had it; then it must be one that may run the tool for the tenant.
        let may = match &belongs.runtime {
            Some(runtime) => runtime == identity,
            None => self.views().registrations().may_fulfil(identity, tenant, &row.tool),
        };
        if !may {
            warn!(%dispatch, runtime = identity, "a Runtime tried to settle a call that was not its own");
            // The denial is not the caller's, and must not count against it.
            row.called_by = None;
            let event = self.settlement(&belongs, &row, EventOutcome::Denied, "another Runtime had the call");
            self.recorder().append(vec![event]).await?;
            return Ok(LateSettled::Unwanted);
        }
        row.called_by = Box::pin(self.called_by(tenant, session, &row)).await?.map(Box::new);
        let reason = explain(result.as_mut());
        let (settled, kept, digest) = match &result {
            Some(result) => self.checked(&belongs, &row, result).await?,
            None => (Settled::Cancelled, FunctionResult::default(), None),
        };
        let ended = if settled == Settled::Failed { EventOutcome::Failure } else { EventOutcome::Success };
        let mut event = self.settlement(&belongs, &row, ended, reason);
        event.details.result = digest;
        let view = self.views().get(tenant).await?;
        let payload = Box::pin(self.reported(&view, session, &row, &kept, &mut event)).await?;
        let outcome = Outcome { settled, payload, event: Some(event.id) };
        let now = self.access().clock.now();
        let result_bytes = result.map_or(0, |result| result.content_json.len() as u64);
        let time = self.timings().ran(dispatch, row.written_at, now);
        let used = Used { time, result_bytes, reported, is_cut_short: false };
        let bill = Bill::late(self, &row, settled, &used, &mut event)?;
        let posting = bill.posting.clone();
        let recorded = self
            .recorder()
            .record_for(tenant, move |tx| {
                let belongs = belongs.clone();
                let outcome = outcome.clone();
                let event = event.clone();
                let held = row.held.clone();
                let posting = posting.clone();
                Box::pin(async move {
                    let row =
                        aesp_session::resolve(tx, fence, tenant, session, &belongs.invocation, outcome, now)
                            .await?;
                    is_same_attempt(&row, held.as_ref())?;
                    post(tx, posting.as_ref()).await?;
                    tx.delete::<DispatchRow>(TenantId::PLATFORM, &dispatch).await?;
                    Ok::<_, Error>((LateSettled::Recorded, vec![event]))
                })
            })
            .await?;
        bill.mark_committed(self);
        Ok(recorded)
    }

    async fn dispatch_row(&self, dispatch: DispatchId) -> Result<Option<DispatchRow>, Error> {
        let found = self.store().run(move |tx| {
            Box::pin(
                async move { Ok::<_, Error>(tx.get::<DispatchRow>(TenantId::PLATFORM, &dispatch).await?) },
            )
        });
        found.await
    }

    /// Starts the record of a settlement.
    fn settlement(
        &self,
        belongs: &DispatchRow,
        row: &OutcomeRow,
        outcome: EventOutcome,
        reason: &str,
    ) -> Event {
        let mut event =
            self.late_event(belongs, row, EventType::ToolInvocation, actions::TOOL_SETTLE, outcome);
        reason.clone_into(&mut event.details.reason);
        event
    }

    fn late_event(
        &self,
        belongs: &DispatchRow,
        row: &OutcomeRow,
        kind: EventType,
        action: Action,
        outcome: EventOutcome,
    ) -> Event {
        let mut event = Event::new(&self.access().entropy, belongs.tenant, kind, action, outcome);
        event.session = Some(belongs.session);
        event.details.resource = format!("tool:{}@{}", row.tool, row.version);
        event.details.invocation_id.clone_from(&belongs.invocation);
        if let Some(called_by) = &row.called_by {
            attribute(&mut event, called_by);
        }
        event
    }

    /// Checks a late result as a timely one is checked; one off schema counts as a failure.
    async fn checked(
        &self,
        belongs: &DispatchRow,
        row: &OutcomeRow,
        result: &FunctionResult,
    ) -> Result<(Settled, FunctionResult, Option<Bytes>), Error> {
        let view = self.views().get(belongs.tenant).await?;
        let tool = row.tool.as_str();
        let contract = view.catalog.find(tool, Some(&row.version));
        if let Some(contract) = contract.map(|compiled| compiled.contract())
            && let Some(said) = ToolOutput::in_result(contract, result)
        {
            let screened = self.screen(contract, said, |kind, action, outcome| {
                self.late_event(belongs, row, kind, action, outcome)
            });
            if let Some(withheld) = screened.await? {
                return Ok((Settled::Failed, host_failure(&withheld), None));
            }
        }
        let succeeded = result.error.is_none()
            // Nobody is there to answer a question.
            && result.status() != ResultStatus::InputRequired
            && contract.is_some_and(|contract| contract.check_result(&result.content_json).is_ok());
        let failed_whole = result.error.is_some()
            && contract.is_some_and(|contract| contract.is_error_result(&result.content_json));
        let kept = if succeeded || failed_whole {
            FunctionResult { name: tool.to_owned(), ..result.clone() }
        } else {
            FunctionResult {
                name: tool.to_owned(),
                content_json: Bytes::new(),
                status: ResultStatus::Error.into(),
                error: result.error.clone().or_else(|| {
                    Some(aesp_proto::v1::ToolError {
                        message: "the late result does not satisfy the contract".into(),
                        r#type: "SCHEMA_VIOLATION".into(),
                    })
                }),
            }
        };
        let settled = if succeeded { Settled::Succeeded } else { Settled::Failed };
        Ok((settled, kept, Some(result.content_json.clone())))
    }
}
