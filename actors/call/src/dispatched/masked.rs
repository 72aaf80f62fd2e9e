//! Masks what a running call gives back: its result, and the chunks of its stream.

use std::{collections::VecDeque, sync::Arc};

use aesp_catalog::Effects;
use aesp_privacy::{Direction, Scanned, StreamScanner, redacted, unscanned};
use aesp_proto::{
    Error, ErrorCode, actions,
    v1::{EventType, FunctionResult, Outcome, StreamChunk},
};
use aesp_session::{check_call_fence, remember};

use super::Running;
use crate::{captured::CONTENT_BYTES, disclosure::masking_changed, ending::Ending, protection::Protection};

/// How much of a stream may wait for the model that finds names.
const MAX_BUFFERED_BYTES: usize = 8 << 20;

/// The chunks of one attempt that wait until the text around them is scanned.
#[derive(Default)]
pub(super) struct Held {
    scanner: Option<StreamScanner>,
    chunks: VecDeque<StreamChunk>,
    /// How many of them the scanner has.
    pushed: usize,
    bytes: usize,
    /// The scan has failed, and the mode lets chunks pass without it.
    unscanned: bool,
}

impl Running<'_> {
    /// Returns a result as the caller may see it; nothing if the call isn't scanned.
    pub(crate) async fn mask_result(
        &mut self,
        result: &FunctionResult,
    ) -> Result<Option<FunctionResult>, Ending> {
        let Some(mut protection) = self.permitted.validated.admitted.protection.take() else {
            return Ok(None);
        };
        let who = self.permitted.disclosure(self.calls);
        let masked = async {
            // The rules may have changed since the arguments were masked.
            protection.rules = who.rules()?;
            protection.enforced = who.view.masks();
            protection.data.detector = Arc::clone(protection.rules.detector());
            let masked = protection.result(who, result).await?;
            self.has_read(&protection).await?;
            Ok(Some(masked))
        };
        let masked = masked.await;
        self.permitted.validated.admitted.protection = Some(protection);
        masked.map_err(|error| self.withheld(error))
    }

    /// Takes the next chunk, if there is one, and returns those that may go out now, masked. At the stream's `end` that is all of them.
    pub(super) async fn mask_chunks(
        &mut self,
        held: &mut Held,
        chunk: Option<StreamChunk>,
        end: bool,
    ) -> Result<Vec<StreamChunk>, Ending> {
        let admitted = &mut self.permitted.validated.admitted;
        let masks = admitted.view.masks();
        let Some(mut protection) = admitted.protection.take() else {
            return if masks { Err(self.ended(masking_changed())) } else { Ok(Vec::from_iter(chunk)) };
        };
        held.bytes += chunk.as_ref().map_or(0, |chunk| chunk.payload.len());
        held.chunks.extend(chunk);
        let same_rules = admitted
            .view
            .tenant
            .config()
            .privacy()
            .rules()
            .is_ok_and(|now| Arc::ptr_eq(&now, &protection.rules));
        let released = if masks && !(protection.enforced && same_rules) {
            Err(masking_changed())
        } else {
            self.release(&mut protection, held, end).await
        };
        self.permitted.validated.admitted.protection = Some(protection);
        released.map_err(|error| self.withheld(error))
    }

    async fn release(
        &self,
        protection: &mut Protection,
        held: &mut Held,
        end: bool,
    ) -> Result<Vec<StreamChunk>, Error> {
        let who = self.permitted.disclosure(self.calls);
        protection.data.look_up.is_streamed = true;
        if protection.enforced {
            protection.recall(self.calls).await?;
        }
        let scanned = if held.unscanned { Ok(Vec::new()) } else { self.scan(protection, held, end).await };
        let scanned = scanned.or_else(|error| {
            held.unscanned = true;
            protection.tolerate(who, error).map(|()| Vec::new())
        })?;
        if held.unscanned {
            return Ok(held.chunks.drain(..).collect());
        }
        held.pushed -= scanned.len();
        let mut chunks: Vec<_> = held.chunks.drain(..scanned.len()).collect();
        let schema = self.permitted.validated.contract.contract().chunk();
        for (chunk, Scanned { json, mut findings }) in chunks.iter_mut().zip(scanned) {
            protection.data.drop_allowed(&protection.rules, &json, &mut findings);
            if protection.captured.stream.len() < CONTENT_BYTES {
                protection.captured.stream.extend(redacted(&json, &findings).iter().chain(b"\n"));
            }
            chunk.payload = protection.mask(who, &json, &findings, schema)?;
        }
        // INVARIANT: a token, a placeholder, a fingerprint and a label are durable before the caller sees the chunk.
        if protection.data.has_unsaved_rows() {
            let mut event = self.calls.event(
                self.permitted,
                EventType::ToolInvocation,
                actions::TOOL_STREAM,
                Outcome::Success,
            );
            protection.annotate(&mut event);
            self.calls.privacy().keep(&mut protection.data, &event, true).await?;
        }
        if self.has_read(protection).await? {
            let scope = &protection.data.scope;
            let fence = self.fence;
            let memory = self.memory.as_ref();
            let stored = self.calls.store().run_borrowing(|tx| {
                Box::pin(async move {
                    check_call_fence(tx, fence, scope.tenant, scope.session).await?;
                    Ok::<_, Error>(remember(tx, scope.tenant, scope.session, memory).await?)
                })
            });
            stored.await?;
        }
        Ok(chunks)
    }

    async fn scan(&self, protection: &Protection, held: &mut Held, end: bool) -> Result<Vec<Scanned>, Error> {
        let rules = &protection.rules;
        let contract = self.permitted.validated.contract.contract();
        // The model reads a text as a whole.
        if rules.finds_names(contract.name()) && !end {
            let too_long = || {
                Error::new(
                    ErrorCode::PolicyViolation,
                    "a stream of more than 8 MiB can't be scanned for names",
                )
            };
            return if held.bytes > MAX_BUFFERED_BYTES { Err(too_long()) } else { Ok(Vec::new()) };
        }
        let scanner = match &mut held.scanner {
            Some(scanner) => scanner,
            none => {
                let all: Vec<&[u8]> = held.chunks.iter().map(|chunk| chunk.payload.as_slice()).collect();
                let mut known = self.calls.privacy().names(rules, contract.name(), &all).await?;
                known.extend_from_slice(&protection.data.known);
                none.insert(StreamScanner::new(
                    protection.data.look_up.with_aliases(&protection.data.detector),
                    contract.chunk().cloned(),
                    known,
                ))
            }
        };
        let mut scanned = Vec::new();
        for chunk in held.chunks.range(held.pushed..) {
            scanned.extend(scanner.push(chunk.payload.clone()).map_err(|error| unscanned(&error))?);
        }
        held.pushed = held.chunks.len();
        if end {
            scanned.extend(scanner.finish().map_err(|error| unscanned(&error))?);
        }
        Ok(scanned)
    }

    /// Adds the labels of the results so far to the session's history, where a policy reads that. Returns whether one is new.
    async fn has_read(&self, protection: &Protection) -> Result<bool, Error> {
        let Some(memory) = &self.memory else { return Ok(false) };
        let who = self.permitted.disclosure(self.calls);
        let mut found = who.found(&protection.data.report, Some(Direction::Results));
        // Policies that only know contracts' classifications must not start to refuse because of a mode that only records.
        found.classification.take_if(|_| !who.view.masks() && !who.view.policy.reads_labels());
        Ok(memory.has_read(found).await?)
    }

    /// The tool has run. Where it must not run again, a repeat hears the same, and is not advised to retry.
    fn withheld(&self, error: Error) -> Ending {
        if self.permitted.validated.contract.contract().effects() != Effects::NonIdempotent {
            return Ending::Refused(error);
        }
        if error.code() == ErrorCode::PolicyViolation {
            return Ending::Failed(error);
        }
        let message = format!("the tool ran, but its answer is withheld: {}", error.message());
        Ending::Failed(Error::new(ErrorCode::PolicyViolation, message).because(error))
    }
}

impl Held {
    pub(super) fn is_empty(&self) -> bool {
        self.chunks.is_empty()
    }
}
