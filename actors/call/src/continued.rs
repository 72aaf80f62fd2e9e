//! Answers an MCP client's repeat of a call that ended with a question by what has come of the answers since.
//!
//! To such a client, the question and the answers are part of one call. The id of the call that brings the answers follows from the id of
//! the call that asked, so the outcomes form a chain from the idempotency key.

use std::time::Duration;

use aesp_proto::{Error, ErrorCode};
use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use tokio::time::{Instant, sleep};

use crate::{
    Calls, Drain,
    ending::{Continuation, Reply},
    paused::{is_question, paused_as},
    permitted::Permitted,
};

/// How often a repeat checks whether the call with the answers has ended.
const POLL: Duration = Duration::from_millis(100);

/// Returns the invocation id of the call that answers the question of the call `asked_in`: 64 hexadecimal digits.
#[must_use]
pub fn answer_id(asked_in: &str) -> String {
    HEXLOWER.encode(&Sha256::new_with_prefix(b"answer to ").chain_update(asked_in).finalize())
}

impl Permitted {
    /// Returns whether a reply is an MCP client's earlier question, which may have been answered since.
    pub(crate) fn repeats_question(&self, reply: &Reply) -> bool {
        reply.replayed && self.validated.admitted.request.mcp.is_some() && is_question(&reply.result)
    }

    /// Returns the last outcome of the chain that begins with `reply`. That is a question only if it can still be answered.
    pub(crate) async fn follow_answers(&self, calls: &Calls, mut reply: Reply) -> Result<Reply, Error> {
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let session = admitted.session.id;
        let mut next = answer_id(admitted.request.invocation.as_str());
        while is_question(&reply.result) {
            // In this order: a call runs before it resumes the paused one, and its outcome is stored before it stops running.
            let paused = paused_as(&self.validated.contract, &reply.result);
            let is_gone = paused.is_some_and(|dispatch| !calls.drain().paused.contains(dispatch));
            if calls.sessions().is_running(tenant, session, &next).await? {
                self.wait(calls).await?;
                continue;
            }
            match self.recorded_answer(calls, &next).await? {
                Some(later) => reply = later,
                None if is_gone => return Err(gone()),
                None => break,
            }
            next = answer_id(&next);
        }
        Ok(reply)
    }

    async fn wait(&self, calls: &Calls) -> Result<(), Error> {
        if calls.drain().is_cut() {
            return Err(Drain::cut_error());
        }
        if Instant::now() >= self.validated.deadline {
            return Err(Error::new(ErrorCode::DeadlineExceeded, "the same call is still running"));
        }
        sleep(POLL).await;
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
        let known = calls.unseal(tenant, session, &mut row).await?;
        let Some(reply) = self.reply_of(&row)? else { return Ok(None) };
        let continuation = Continuation { invocation: row.invocation, subjects: row.subjects, known };
        Ok(Some(Reply { continuation: Some(Box::new(continuation)), ..reply }))
    }
}

fn gone() -> Error {
    Error::new(
        ErrorCode::Cancelled,
        "the call was interrupted after its tool had asked a question; the tool may have run in part",
    )
    .remedy("to start over, call it with a new idempotency key")
}
