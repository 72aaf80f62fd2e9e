//! Checks a Runtime's result, and the parts of its stream, against the contract.

use std::{collections::VecDeque, sync::Arc};

use aesp_catalog::Effects;
use aesp_proto::{
    Error, ErrorCode,
    v1::{FunctionResult, ResultStatus, StreamChunk},
};
use bytes::Bytes;

use super::{Running, masked::Held};
use crate::{Resend, View, ending::Ending, interrupted::warn_if_given_up};

/// What a part of a stream leads to.
enum Next {
    PassOn(Vec<StreamChunk>),
    Ended(Ending),
}

impl Running<'_> {
    /// Ends the stream, if there is one, and then the call with the Runtime's result or question.
    pub(super) async fn end_with_result(
        &mut self,
        held: Option<&mut Held>,
        result: FunctionResult,
    ) -> Ending {
        self.sent = true;
        if let Some(held) = held
            && let Err(ending) = Box::pin(self.end_stream(held, None)).await
        {
            return ending;
        }
        match result.status() {
            ResultStatus::InputRequired => Box::pin(self.ask(result)).await,
            _ => self.check(result),
        }
    }

    /// Checks a part of a stream and queues what the reader may see. Returns the call's ending if the part ends it.
    pub(super) async fn queue_part(
        &mut self,
        held: &mut Option<Box<Held>>,
        waiting: &mut VecDeque<(StreamChunk, Arc<View>)>,
        chunk: StreamChunk,
    ) -> Option<Ending> {
        self.sent = true;
        match Box::pin(self.check_part(held.get_or_insert_with(Box::<Held>::default), chunk)).await {
            Next::Ended(ending) => Some(ending),
            Next::PassOn(chunks) => {
                let view = &self.permitted.validated.admitted.view;
                waiting.extend(chunks.into_iter().map(|chunk| (chunk, Arc::clone(view))));
                None
            }
        }
    }

    /// Checks a result against the contract. A Runtime that answers off schema has failed the call.
    fn check(&self, result: FunctionResult) -> Ending {
        let contract = &self.permitted.validated.contract;
        if result.status() == ResultStatus::Error || result.error.is_some() {
            let whole = result.error.is_some() && contract.is_error_result(&result.content_json);
            let content_json = if whole { result.content_json } else { Bytes::new() };
            return self.failed(FunctionResult { content_json, ..result });
        }
        let checked = contract.check_result(&result.content_json);
        self.conforms(checked.is_ok());
        match checked {
            Ok(_) => Ending::Answered(result),
            Err(error) => {
                let error = Error::new(
                    ErrorCode::SchemaViolation,
                    "the tool's result does not satisfy its contract; the tool has run",
                )
                .remedy("report it to the owner of the tool")
                .because(error);
                self.ended(error)
            }
        }
    }

    /// Ends the call with its Runtime's error, and with what its client must know before it tries again.
    fn failed(&self, mut result: FunctionResult) -> Ending {
        let validated = &self.permitted.validated;
        // The Runtime's timer may fire before the Host's.
        if validated.contract.contract().effects() != Effects::ReadOnly {
            warn_if_given_up(&mut result);
        }
        if Resend::of(&validated.admitted.request) == Resend::SameKey
            && let Some(error) = &mut result.error
            && error.r#type == "SERVICE_UNAVAILABLE"
            && error.message.ends_with("the tool did not run")
        {
            error
                .message
                .push_str(". Try again with a new aesp/idempotencyKey: this one repeats this answer");
        }
        Ending::Answered(result)
    }

    /// Checks a part of a stream. The last one ends the call, and waits for the record with it.
    async fn check_part(&mut self, held: &mut Held, chunk: StreamChunk) -> Next {
        let contract = &self.permitted.validated.contract;
        let name = contract.contract().name().to_owned();
        if let Some(error) = chunk.error {
            if let Err(ending) = self.end_stream(held, None).await {
                return Next::Ended(ending);
            }
            return Next::Ended(self.failed(FunctionResult {
                name,
                status: ResultStatus::Error.into(),
                error: Some(error),
                ..FunctionResult::default()
            }));
        }
        // The last one may be no more than the end.
        let empty_end = chunk.is_final && chunk.payload.is_empty();
        if !empty_end && let Err(error) = contract.check_chunk(&chunk.payload) {
            self.conforms(false);
            let error =
                Error::new(ErrorCode::SchemaViolation, "a part of the stream does not satisfy the contract")
                    .remedy("report it to the owner of the tool")
                    .because(error);
            return Next::Ended(self.ended(error));
        }
        if let Some(inspection) = &self.permitted.validated.admitted.inspection
            && let Err(error) = Box::pin(inspection.keep_part(&chunk.payload)).await
        {
            return Next::Ended(self.ended(error));
        }
        if chunk.is_final {
            self.conforms(true);
            let last = if empty_end { None } else { Some(chunk) };
            if let Err(ending) = self.end_stream(held, last).await {
                return Next::Ended(ending);
            }
            return Next::Ended(Ending::Answered(FunctionResult {
                name,
                status: ResultStatus::Success.into(),
                content_json: Bytes::from(format!("{{\"chunks\":{}}}", self.streamed.count())),
                ..FunctionResult::default()
            }));
        }
        // INVARIANT: the opening record is durable before the caller sees anything.
        if let Err(error) = self.open().await {
            return Next::Ended(self.ended(error));
        }
        if let Err(error) = self.recheck().await {
            return Next::Ended(self.ended(error));
        }
        self.mask_chunks(held, Some(chunk), false).await.map_or_else(Next::Ended, Next::PassOn)
    }

    /// Has the parts that are still held, and the last one, wait for the record.
    async fn end_stream(&mut self, held: &mut Held, last: Option<StreamChunk>) -> Result<(), Ending> {
        if last.is_some() || !held.is_empty() {
            self.mask_chunks(held, last, true).await?.into_iter().for_each(|chunk| self.streamed.end(chunk));
        }
        Ok(())
    }
}
