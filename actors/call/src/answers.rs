//! Names the call that answers an MCP client's question, and refuses it once the question is closed.
//!
//! A question is closed by an outcome under the id of its answer, so every later owner of the session knows. Without one it counts as open:
//! only its bridge could say otherwise, and does so when the answer comes.

use aesp_proto::{Error, ErrorCode, SessionId, TenantId};
use aesp_session::{Outcome, OutcomeRow, OutcomeState, Settled, write_first_outcome};
use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use crate::Calls;

/// The digest in the outcome that closes a question. No call has it.
const NO_ANSWER: [u8; 32] = [0; 32];

/// Returns the invocation id of the call that answers the question of the call `asked_in`: 64 hexadecimal digits.
#[must_use]
pub fn answer_id(asked_in: &str) -> String {
    HEXLOWER.encode(&Sha256::new_with_prefix(b"answer to ").chain_update(asked_in).finalize())
}

/// Fails if the row closes a question.
pub(crate) fn check_not_closed(row: &OutcomeRow) -> Result<(), Error> {
    if row.arguments_digest != NO_ANSWER {
        return Ok(());
    }
    Err(Error::new(
        ErrorCode::Cancelled,
        "the call was interrupted after its tool had asked a question; the tool may have run in part",
    )
    .remedy("to start over, call it with a new idempotency key"))
}

/// Returns the refusal of a second, different answer.
pub(crate) fn answered_otherwise() -> Error {
    Error::new(ErrorCode::StateConflict, "this question has had another answer")
        .remedy("for the outcome, resend the call with its idempotency key and no answers")
}

impl Calls {
    /// Closes the question that is the outcome `asked`, unless its answer has come.
    pub(crate) async fn close_question(
        &self,
        tenant: TenantId,
        session: SessionId,
        asked: OutcomeRow,
    ) -> Result<(), aesp_session::Error> {
        let invocation = answer_id(&asked.invocation);
        // An answer without an intent has no row while it runs.
        if matches!(self.sessions().is_running(tenant, session, &invocation).await, Ok(true)) {
            return Ok(());
        }
        let fence = self.shards().clone().ignoring_lapses().running_fence(session.as_bytes())?;
        let row = OutcomeRow {
            invocation,
            arguments_digest: NO_ANSWER,
            state: OutcomeState::Recorded(Outcome { settled: Settled::Cancelled, ..Outcome::default() }),
            dispatch: None,
            subjects: Vec::new(),
            tokens: Vec::new(),
            written_at: self.access().clock.now(),
            ..asked
        };
        // Any answer's row has another digest, and so stays.
        let write = self.store().run(move |tx| {
            let row = row.clone();
            Box::pin(async move { write_first_outcome(tx, fence, tenant, session, &row).await })
        });
        write.await?;
        Ok(())
    }
}
