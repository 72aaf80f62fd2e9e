use std::{fmt, sync::Arc};

use aesp_proto::v1::ContractReference;
use futures::future::BoxFuture;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, value::RawValue};

use crate::{
    failure::ToolFailure,
    runtime::{chunks::Chunks, context::CallContext},
};

pub(crate) type Outcome = Result<Value, ToolFailure>;
/// A result as JSON text.
pub(crate) type Encoded = Result<Vec<u8>, ToolFailure>;
type Handler = dyn Fn(CallContext, &[u8], Chunks) -> BoxFuture<'static, Encoded> + Send + Sync;

/// A tool that a Runtime offers to fulfil, and what does it.
#[derive(Clone)]
pub struct Tool {
    name: String,
    source: Option<String>,
    shape: Option<String>,
    definition: Option<String>,
    handler: Arc<Handler>,
}

impl fmt::Debug for Tool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tool").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Tool {
    /// Creates a tool. `name` is the contract's name for its active version, or `name@version`.
    ///
    /// The handler is dropped where it waits when the call is cancelled or its time is over; a panic fails its call only.
    pub fn new<F, Fut>(name: impl Into<String>, handler: F) -> Self
    where
        F: Fn(CallContext, Value) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Outcome> + Send + 'static,
    {
        Self::typed(name.into(), move |context, args, _| handler(context, args))
    }

    /// Creates a tool that answers in chunks, and then with its result.
    pub fn streaming<F, Fut>(name: impl Into<String>, handler: F) -> Self
    where
        F: Fn(CallContext, Value, Chunks) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Outcome> + Send + 'static,
    {
        Self::typed(name.into(), handler)
    }

    /// As [`streaming`](Self::streaming), with arguments and result as JSON text: numbers of any size keep their digits.
    pub fn raw<F, Fut>(name: impl Into<String>, handler: F) -> Self
    where
        F: Fn(CallContext, Box<RawValue>, Chunks) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<Box<RawValue>, ToolFailure>> + Send + 'static,
    {
        Self::typed(name.into(), handler)
    }

    /// Returns the name by which one tool fulfils every contract that was imported from an MCP server. Only a Runtime with
    /// [`connections`](crate::RuntimeBuilder::connections) needs it.
    #[must_use]
    pub fn name_for_server(server: &str) -> String {
        format!("server:{server}")
    }

    fn typed<T, F, Fut>(name: String, handler: F) -> Self
    where
        T: Serialize + DeserializeOwned,
        F: Fn(CallContext, T, Chunks) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<T, ToolFailure>> + Send + 'static,
    {
        let handler = move |context, args: &[u8], chunks| -> BoxFuture<'static, Encoded> {
            let args = if args.is_empty() { b"{}" } else { args };
            let begun =
                serde_json::from_slice(args).map(|args| handler(context, args, chunks)).map_err(|_| {
                    ToolFailure::of_type(ToolFailure::SCHEMA_VIOLATION, "the arguments are not JSON")
                });
            Box::pin(async move { encode(&begun?.await?) })
        };
        Self { name, source: None, shape: None, definition: None, handler: Arc::new(handler) }
    }

    /// Says which tool of an MCP server is behind it, as its fingerprint: the Host refuses it where the contract was made of another.
    #[must_use]
    pub fn from_source(mut self, fingerprint: impl Into<String>) -> Self {
        self.source = Some(fingerprint.into());
        self
    }

    /// Adds to [`from_source`](Self::from_source) the fingerprint of the tool's shape, which the Host accepts as well, and the server's list entry
    /// (JSON), with which the Host says what differs when it refuses the tool.
    #[must_use]
    pub fn with_shape(mut self, shape: impl Into<String>, definition: impl Into<String>) -> Self {
        self.shape = Some(shape.into());
        self.definition = Some(definition.into());
        self
    }

    pub(crate) fn shape(&self) -> Option<&str> {
        self.shape.as_deref()
    }

    pub(crate) fn definition(&self) -> Option<&str> {
        self.definition.as_deref()
    }

    pub(crate) fn source(&self) -> Option<&str> {
        self.source.as_deref()
    }

    /// Returns false if both have fingerprints, and neither is the same.
    pub(crate) fn fits(&self, contract: &ContractReference) -> bool {
        let has_source = self.source().is_none_or(|source| source == contract.source);
        let has_shape = self.shape().is_some_and(|shape| shape == contract.source_shape);
        contract.source.is_empty() || has_source || has_shape
    }

    /// Returns the name it is offered by.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    pub(crate) async fn call(&self, context: CallContext, args: &[u8], chunks: Chunks) -> Encoded {
        (self.handler)(context, args, chunks).await
    }
}

pub(crate) fn encode(content: &(impl Serialize + ?Sized)) -> Encoded {
    serde_json::to_vec(content)
        .map_err(|error| ToolFailure::of_type(ToolFailure::INTERNAL, error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tool_fits_a_contract_by_either_fingerprint() {
        let plain = Tool::raw("order", |_, arguments, _| async move { Ok(arguments) });
        let pinned = plain.clone().from_source("source").with_shape("shape", "{}");
        let contract = |source: &str, shape: &str| ContractReference {
            source: source.to_owned(),
            source_shape: shape.to_owned(),
            ..ContractReference::default()
        };
        assert!(pinned.fits(&contract("source", "other")));
        assert!(pinned.fits(&contract("other", "shape")));
        assert!(pinned.fits(&contract("", "")));
        assert!(!pinned.fits(&contract("other", "other")));
        assert!(plain.fits(&contract("other", "other")));
    }
}
