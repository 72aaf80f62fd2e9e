use std::pin::Pin;

use aesp_audit::Receipt;
use aesp_proto::{
    Error,
    v1::{InvokeRequest, InvokeStreamResponse, StreamChunk},
};
use futures::{Stream, stream};
use tokio::sync::mpsc;

use crate::{Caller, Calls, Tracked, Work, ending::Reply, permitted::Permitted, streamed::Part};

/// How many parts wait for a slow reader before the Runtime is held back.
const PARTS: usize = 32;

/// What a call ended with: its ids and its answer.
type Ended = Result<(String, String, Reply), Error>;

/// A call and its parts, as they are read.
struct Flow<F> {
    calls: Calls,
    caller: Caller,
    request: InvokeRequest,
    invocation_id: String,
    correlation_id: String,
    parts: mpsc::Receiver<Part>,
    /// Drives the call; none once it has ended.
    call: Option<Pin<Box<F>>>,
    ended: Option<Ended>,
    over: bool,
    /// Its reader may come for the last parts after the call has ended.
    _tracked: Tracked,
}

impl Permitted {
    /// Returns whether the call's parts belong to its answer. An MCP server's progress and log messages don't: they may be lost or
    /// repeated.
    pub(crate) fn streams_output(&self) -> bool {
        let contract = &self.validated.contract;
        contract.contract().supports_streaming() && (contract.imported().is_none() || self.is_subscription())
    }
}

impl Calls {
    /// Makes a call whose answer comes in parts. The last parts come only when the record of the whole is durable.
    pub fn invoke_stream(
        &self,
        caller: Caller,
        request: InvokeRequest,
    ) -> impl Stream<Item = Result<InvokeStreamResponse, Error>> + Send + use<> {
        let (sender, parts) = mpsc::channel(PARTS);
        let invocation_id = request.invocation_id.clone();
        let correlation_id = request.correlation_id.clone();
        let calls = self.clone();
        let call = {
            let caller = caller.clone();
            let request = request.clone();
            async move { calls.start(caller, request, Some(sender)).await }
        };
        let calls = self.clone();
        let flow = Flow {
            calls,
            caller,
            request,
            invocation_id,
            correlation_id,
            parts,
            call: Some(Box::pin(call)),
            ended: None,
            over: false,
            _tracked: self.drain().track(Work::Request),
        };
        stream::unfold(flow, |mut flow| async move { flow.next().await.map(|part| (part, flow)) })
    }
}

impl<F: Future<Output = Ended>> Flow<F> {
    /// Returns what the reader sees next. The call runs while its parts are read; its end comes after all of them.
    async fn next(&mut self) -> Option<Result<InvokeStreamResponse, Error>> {
        if self.over {
            return None;
        }
        let part = loop {
            let Some(call) = &mut self.call else { break self.parts.recv().await };
            tokio::select! {
                biased;
                Some(part) = self.parts.recv() => break Some(part),
                ended = call => {
                    self.ended = Some(ended);
                    self.call = None;
                }
            }
        };
        match part {
            Some(part) => Some(self.permitted(part).await),
            None => self.end().await,
        }
    }

    /// Lets a part out if the right to it still holds at this moment; otherwise the stream ends here, and the call with it.
    ///
    /// INVARIANT R1: parts that waited for the reader were permitted when they were put there.
    async fn permitted(&mut self, part: Part) -> Result<InvokeStreamResponse, Error> {
        match part.standing.recheck_output(&self.calls, &part.view).await {
            Ok(()) => Ok(self.response(part.chunk)),
            Err(error) => {
                self.over = true;
                self.call = None;
                Err(self.withheld(error).correlated(&self.correlation_id))
            }
        }
    }

    /// Returns the part that waited for the record, and then the end.
    ///
    /// INVARIANT R1: a slow reader may come for them long after they were permitted.
    async fn end(&mut self) -> Option<Result<InvokeStreamResponse, Error>> {
        match self.ended.take()? {
            Ok((invocation_id, correlation_id, mut reply)) => {
                if let Some((view, standing)) = &reply.right
                    && let Err(error) = standing.recheck_output(&self.calls, view).await
                {
                    self.over = true;
                    return Some(Err(self.withheld(error).correlated(&correlation_id)));
                }
                if let Some(last) = reply.last.pop_front() {
                    self.ended = Some(Ok((invocation_id, correlation_id, reply)));
                    return Some(Ok(self.response(last)));
                }
                self.over = true;
                Some(Ok(InvokeStreamResponse {
                    invocation_id,
                    correlation_id,
                    is_final: true,
                    event_id: reply.event.to_string(),
                    receipt: reply.receipt.as_ref().map(Receipt::to_wire),
                    result: Some(reply.result),
                    ..InvokeStreamResponse::default()
                }))
            }
            Err(error) => {
                self.over = true;
                Some(Err(error))
            }
        }
    }

    fn withheld(&self, error: Error) -> Error {
        self.calls.unfinished(&self.caller, self.request.clone(), error)
    }

    fn response(&self, chunk: StreamChunk) -> InvokeStreamResponse {
        InvokeStreamResponse {
            invocation_id: self.invocation_id.clone(),
            correlation_id: self.correlation_id.clone(),
            chunk_id: chunk.chunk_id,
            payload_json: chunk.payload,
            ..InvokeStreamResponse::default()
        }
    }
}
