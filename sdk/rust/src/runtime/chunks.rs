use std::sync::{Arc, PoisonError};

use aesp_proto::{
    DispatchId,
    v1::{RuntimeFrame, StreamChunk, runtime_frame::Frame},
};
use serde::Serialize;
use serde_json::{Value, value::RawValue};

use crate::{
    failure::ToolFailure,
    runtime::{context::Usage, shared::Shared, tool::encode},
};

/// Where a streaming tool puts its chunks, in order.
#[derive(Debug)]
pub struct Chunks {
    shared: Arc<Shared>,
    generation: u64,
    next: StreamChunk,
    wanted: bool,
    usage: Usage,
}

impl Chunks {
    pub(crate) fn new(
        shared: Arc<Shared>,
        generation: u64,
        dispatch_id: Vec<u8>,
        invocation_id: String,
        wanted: bool,
        usage: Usage,
    ) -> Self {
        let next = StreamChunk { dispatch_id, invocation_id, ..StreamChunk::default() };
        Self { shared, generation, next, wanted, usage }
    }

    /// Says that the chunks only report progress. The call then outlasts its connection, and its result goes over the next one; chunks
    /// can't be sent any more. The Host expects this only of tools that were imported from an MCP server.
    pub fn allow_loss(&self) {
        if let Ok(id) = DispatchId::from_slice(&self.next.dispatch_id) {
            self.shared.ledger().allow_loss(id);
        }
    }

    /// Sends one chunk; waits while the connection is busy. Does nothing when the caller reads no chunks.
    ///
    /// # Errors
    /// A failure to return from the handler: the chunk is too large, or the connection is gone.
    pub async fn send(&mut self, chunk: &Value) -> Result<(), ToolFailure> {
        self.send_any(chunk).await
    }

    /// As [`send`](Self::send), of JSON text.
    ///
    /// # Errors
    /// As [`send`](Self::send).
    pub async fn send_raw(&mut self, chunk: &RawValue) -> Result<(), ToolFailure> {
        self.send_any(chunk).await
    }

    async fn send_any(&mut self, chunk: &(impl Serialize + ?Sized)) -> Result<(), ToolFailure> {
        if !self.wanted {
            return Ok(());
        }
        let payload = encode(chunk)?;
        let limit = self.shared.max_result_bytes();
        if payload.len() > limit {
            return Err(too_large("chunk", payload.len(), limit));
        }
        // With each chunk, so that a stream that is cancelled pays for what it delivered.
        let usage = self.usage.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let chunk = StreamChunk { payload, usage, ..self.next.clone() };
        self.next.chunk_id += 1;
        let frame = RuntimeFrame { frame: Some(Frame::Chunk(chunk)) };
        // Another connection doesn't know the call, and would count its chunks as noise.
        let link = self.shared.exact_link(self.generation).ok_or_else(gone)?;
        link.send(frame).await.map_err(|_| gone())
    }
}

pub(crate) fn too_large(what: &str, bytes: usize, limit: usize) -> ToolFailure {
    ToolFailure::of_type(
        ToolFailure::RESULT_TOO_LARGE,
        format!(
            "the tool has run, but the {what} has {bytes} bytes; this Runtime sends at most {limit}: ask for less, or have an operator \
             raise the node's limits.message_bytes"
        ),
    )
}

fn gone() -> ToolFailure {
    ToolFailure::of_type(ToolFailure::TRANSPORT_ERROR, "the connection to the Host ended")
}
