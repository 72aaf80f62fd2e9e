//! Handles a running call's output: meters it, opens streams, screens results, and counts results that violate the contract.

use aesp_proto::{
    Error, actions,
    v1::{EventType, Outcome},
};
use aesp_runtime::Update;
use tokio::time::Instant;
use tracing::warn;

use super::Running;
use crate::{ending::Ending, screened::ToolOutput};

impl Running<'_> {
    /// Counts what a result or a part has used, before anything can end the call. Takes the usage out: it is not for the caller.
    pub(super) fn meter(&mut self, update: &mut Update) {
        match update {
            Update::Result(result) if !result.not_run => {
                self.answered_at = Some(Instant::now());
                self.used.report(std::mem::take(&mut result.usage));
                self.used.result_bytes +=
                    result.result.as_ref().map_or(0, |result| result.content_json.len() as u64);
            }
            Update::Chunk(chunk) => {
                self.answered_at = chunk.is_final.then(Instant::now);
                self.used.report(std::mem::take(&mut chunk.usage));
                self.used.result_bytes += chunk.payload.len() as u64;
            }
            _ => {}
        }
    }

    /// Makes the opening of the stream durable, once: without the closing record beside it, the log says that the stream broke off.
    pub(crate) async fn open(&mut self) -> Result<(), Error> {
        if self.streamed.opened {
            return Ok(());
        }
        let event = self.calls.event(
            self.permitted,
            EventType::ToolInvocation,
            actions::TOOL_STREAM,
            Outcome::Success,
        );
        self.calls.append_past(event, self.fence, self.memory.as_ref()).await?;
        self.streamed.opened = true;
        Ok(())
    }

    /// Returns how the call ends, if what its tool said may not be passed on.
    pub(crate) async fn screen(&mut self, said: ToolOutput) -> Option<Ending> {
        let calls = self.calls;
        let permitted = &*self.permitted;
        let contract = permitted.validated.contract.contract();
        let screened = calls
            .screen(contract, said, |kind, action, outcome| calls.event(permitted, kind, action, outcome));
        let withheld = screened.await.transpose()?;
        self.sent = true;
        Some(withheld.map_or_else(|unrecorded| self.ended(unrecorded), Ending::Failed))
    }

    /// Notes whether what the Runtime answered to this call, all in all, satisfies the contract.
    pub(crate) fn conforms(&self, conforms: bool) {
        // Almost always there is nothing to forget.
        if conforms && self.calls.drift().is_empty() {
            return;
        }
        let Some(identity) = self.holder.as_ref().and_then(|holder| holder.identity()) else { return };
        let validated = &self.permitted.validated;
        let tenant = validated.admitted.caller.tenant();
        let contract = validated.contract.contract();
        if self.calls.drift().note(&identity, (tenant, *contract.digest().as_bytes()), conforms) {
            let calls = self.calls.clone();
            let tool = contract.name().to_owned();
            self.calls.tasks().spawn(async move {
                if let Err(error) = calls.quarantine(&identity, tenant, &tool).await {
                    warn!(runtime = &*identity, tool, %error, "failed to quarantine a runtime that violated its contract");
                }
            });
        }
    }
}
