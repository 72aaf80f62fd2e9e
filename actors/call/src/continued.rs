//! Answers an MCP client's repeat of a call that ended with a question by what has come of the answers since.
//!
//! To such a client, the question and the answers are part of one call. The id of the call that brings the answers follows from the id of
//! the call that asked, so the outcomes form a chain from the idempotency key.

use std::time::Duration;

use aesp_proto::{Error, ErrorCode};
use tokio::time::{Instant, sleep};

use crate::{
    Calls, Drain,
    answers::{answer_id, check_not_closed},
    ending::{Continuation, Reply},
    paused::is_question,
    permitted::Permitted,
};

/// How often a repeat checks whether the call with the answers has ended.
const POLL: Duration = Duration::from_millis(100);

impl Permitted {
    /// Returns whether a reply is an MCP client's earlier question, which may have been answered since.
    pub(crate) fn repeats_question(&self, reply: &Reply) -> bool {
        reply.replayed && self.validated.admitted.request.mcp.is_some() && is_question(&reply.result)
    }

    /// Returns the last outcome of the chain that begins with `reply`. That is a question only if it has no answer, and is not closed.
    pub(crate) async fn follow_answers(&self, calls: &Calls, mut reply: Reply) -> Result<Reply, Error> {
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let session = admitted.session.id;
        let mut next = answer_id(admitted.request.invocation.as_str());
        while is_question(&reply.result) {
            // In this order: a call's outcome is stored before it stops running.
            Box::pin(calls.wait_as_repeat(tenant, session, &next, self.wait_for_end(calls, &next))).await?;
            let Some(later) = self.recorded_answer(calls, &next).await? else { break };
            reply = later;
            next = answer_id(&next);
        }
        Ok(reply)
    }

    async fn wait_for_end(&self, calls: &Calls, invocation: &str) -> Result<(), Error> {
        let admitted = &self.validated.admitted;
        while calls.sessions().is_running(admitted.caller.tenant(), admitted.session.id, invocation).await? {
            if calls.drain().is_cut() {
                return Err(Drain::cut_error());
            }
            if Instant::now() >= self.validated.deadline {
                return Err(Error::new(ErrorCode::DeadlineExceeded, "the same call is still running"));
            }
            sleep(POLL).await;
        }
        Ok(())
    }

    async fn recorded_answer(&self, calls: &Calls, invocation: &str) -> Result<Option<Reply>, Error> {
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let session = admitted.session.id;
        let Some(mut row) = calls.recorded_outcome(tenant, session, invocation).await? else {
            return Ok(None);
        };
        // INVARIANT R1: the permit is for this tool, and a client can give any id to a call of another.
        if row.tool != self.validated.contract.contract().name() {
            return Ok(None);
        }
        check_not_closed(&row)?;
        let known = calls.unseal(tenant, session, &mut row).await?;
        let Some(reply) = self.reply_of(&row)? else { return Ok(None) };
        let continuation = Continuation { invocation: row.invocation, subjects: row.subjects, known };
        Ok(Some(Reply { continuation: Some(Box::new(continuation)), ..reply }))
    }
}
