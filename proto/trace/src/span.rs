use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

pub use opentelemetry_proto::tonic::trace::v1::span::SpanKind;
use opentelemetry_proto::tonic::{
    common::v1::{AnyValue, KeyValue, any_value::Value},
    trace::v1::{self as otlp, Status, status::StatusCode},
};
use tokio::time::Instant;

use crate::{TraceContext, tracer::Collector};

/// Names and attribute values come from clients, and are cut to this many characters.
const MAX_CHARS: usize = 256;

/// An operation in a trace. It ends when it is dropped.
pub struct Span(Box<Open>);

struct Open {
    collector: Arc<Collector>,
    context: TraceContext,
    /// A child shares its parent's, so that their times agree.
    epoch: Epoch,
    data: Mutex<otlp::Span>,
}

fn cut(text: &str) -> String {
    text.chars().take(MAX_CHARS).collect()
}

pub(crate) fn attribute(key: &str, value: &str) -> KeyValue {
    let value = Some(AnyValue { value: Some(Value::StringValue(cut(value))) });
    KeyValue { key: key.to_owned(), value, ..KeyValue::default() }
}

/// One moment, both on the monotonic clock and in nanoseconds since 1970.
#[derive(Clone, Copy)]
pub(crate) struct Epoch {
    pub(crate) instant: Instant,
    pub(crate) unix_nanos: u64,
}

/// Returns the current time in nanoseconds since 1970.
fn now(epoch: Epoch) -> u64 {
    epoch.unix_nanos.saturating_add(u64::try_from(epoch.instant.elapsed().as_nanos()).unwrap_or(u64::MAX))
}

impl Span {
    pub(crate) fn start(
        collector: Arc<Collector>,
        parent: TraceContext,
        kind: SpanKind,
        name: &str,
        epoch: Epoch,
    ) -> Self {
        let id = (collector.entropy.below(u64::MAX) + 1).to_be_bytes();
        let data = Mutex::new(otlp::Span {
            trace_id: parent.id.0.into(),
            span_id: id.into(),
            parent_span_id: parent.span.map(Vec::from).unwrap_or_default(),
            name: cut(name),
            kind: kind.into(),
            start_time_unix_nano: now(epoch),
            ..otlp::Span::default()
        });
        Self(Box::new(Open { collector, context: TraceContext { span: Some(id), ..parent }, epoch, data }))
    }

    /// Returns the context for spans below this one, here or in another process.
    #[must_use]
    pub fn context(&self) -> TraceContext {
        self.0.context
    }

    /// Starts a span below this one.
    #[must_use]
    pub fn child(&self, kind: SpanKind, name: &str) -> Self {
        Self::start(Arc::clone(&self.0.collector), self.0.context, kind, name, self.0.epoch)
    }

    /// Adds a word to its name, such as the tool that is called.
    pub fn target(&self, target: &str) {
        let mut data = self.data();
        data.name = cut(&format!("{} {target}", data.name));
    }

    /// Adds an attribute. It must hold no argument, result or secret.
    pub fn set(&self, key: &str, value: &str) {
        self.data().attributes.push(attribute(key, value));
    }

    /// Marks it as failed, with an error code as `error.type`.
    pub fn fail(&self, code: &str) {
        self.set("error.type", code);
        self.data().status = Some(Status { code: StatusCode::Error.into(), ..Status::default() });
    }

    fn data(&self) -> MutexGuard<'_, otlp::Span> {
        self.0.data.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Span {
    fn drop(&mut self) {
        let data = std::mem::take(&mut *self.data());
        self.0.collector.collect(otlp::Span { end_time_unix_nano: now(self.0.epoch), ..data });
    }
}
