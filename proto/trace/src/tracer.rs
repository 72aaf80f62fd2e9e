use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aesp_proto::{Clock, Entropy};
use opentelemetry_proto::tonic::{
    collector::trace::v1::ExportTraceServiceRequest,
    common::v1::InstrumentationScope,
    resource::v1::Resource,
    trace::v1::{self as otlp, ResourceSpans, ScopeSpans},
};
use prost::Message;
use tokio::time::Instant;

use crate::{
    Span, SpanKind, TraceContext, TraceId,
    span::{Epoch, attribute},
};

/// How many ended spans wait for export. More are dropped.
const MAX_WAITING: usize = 16_384;
const SPANS_IN_A_BATCH: usize = 2_048;
/// The steps in which a sampling ratio counts.
const RATIO_STEPS: u32 = 1_000_000_000;

/// Starts spans and collects those that have ended. The default one is off. Cheap to clone.
#[derive(Clone, Default)]
pub struct Tracer(Option<Arc<Collector>>);

pub(crate) struct Collector {
    resource: Resource,
    ratio: f64,
    pub(crate) entropy: Entropy,
    clock: Arc<dyn Clock>,
    waiting: Mutex<Waiting>,
}

#[derive(Default)]
struct Waiting {
    spans: Vec<otlp::Span>,
    dropped: u64,
}

/// One request to an OTLP collector.
#[derive(Debug)]
pub struct Batch {
    /// An `ExportTraceServiceRequest`, in protobuf.
    pub body: Vec<u8>,
    /// How many spans it has.
    pub spans: u64,
}

impl Tracer {
    /// Creates a tracer that samples `ratio` of the requests which bring no trace.
    #[must_use]
    pub fn new(service: &str, instance: &str, ratio: f64, entropy: Entropy, clock: Arc<dyn Clock>) -> Self {
        let attributes = vec![
            attribute("service.name", service),
            attribute("service.version", env!("CARGO_PKG_VERSION")),
            attribute("service.instance.id", instance),
        ];
        let resource = Resource { attributes, ..Resource::default() };
        Self(Some(Arc::new(Collector { resource, ratio, entropy, clock, waiting: Mutex::default() })))
    }

    /// Begins a trace, if this request is sampled.
    #[must_use]
    pub fn sample(&self) -> Option<TraceContext> {
        let collector = self.0.as_ref()?;
        let drawn = u32::try_from(collector.entropy.below(RATIO_STEPS.into())).ok()?;
        (f64::from(drawn) < collector.ratio * f64::from(RATIO_STEPS)).then(|| TraceContext {
            id: TraceId(collector.entropy.bytes()),
            span: None,
            is_sampled: true,
        })
    }

    /// Starts a span below a sampled parent. It ends when it is dropped.
    #[must_use]
    pub fn span(&self, parent: Option<TraceContext>, kind: SpanKind, name: &str) -> Option<Span> {
        let collector = self.0.as_ref()?;
        let parent = parent.filter(|parent| parent.is_sampled)?;
        let now = u64::try_from(collector.clock.now().0).unwrap_or(0).saturating_mul(1_000_000);
        let epoch = Epoch { instant: Instant::now(), unix_nanos: now };
        Some(Span::start(Arc::clone(collector), parent, kind, name, epoch))
    }

    /// Takes the spans that have ended. Also returns how many were dropped since the last time.
    #[must_use]
    pub fn take(&self) -> (Vec<Batch>, u64) {
        let Some(collector) = &self.0 else { return (Vec::new(), 0) };
        let Waiting { mut spans, dropped } = std::mem::take(&mut *collector.waiting());
        let mut batches = Vec::new();
        while !spans.is_empty() {
            let spans = spans.split_off(spans.len().saturating_sub(SPANS_IN_A_BATCH));
            let count = spans.len() as u64;
            let scope = Some(InstrumentationScope { name: "aesp".into(), ..InstrumentationScope::default() });
            let scope_spans = vec![ScopeSpans { scope, spans, ..ScopeSpans::default() }];
            let resource = Some(collector.resource.clone());
            let resource_spans = vec![ResourceSpans { resource, scope_spans, ..ResourceSpans::default() }];
            batches.push(Batch {
                body: ExportTraceServiceRequest { resource_spans }.encode_to_vec(),
                spans: count,
            });
        }
        (batches, dropped)
    }
}

impl Collector {
    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn collect(&self, span: otlp::Span) {
        let mut waiting = self.waiting();
        if waiting.spans.len() < MAX_WAITING { waiting.spans.push(span) } else { waiting.dropped += 1 }
    }
}

impl std::fmt::Debug for Tracer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.0.is_some() { "Tracer(on)" } else { "Tracer(off)" })
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::SystemClock;

    use super::*;

    fn tracer(ratio: f64) -> Tracer {
        Tracer::new("aesp", "n1", ratio, Entropy::from_seed(1), Arc::new(SystemClock))
    }

    #[test]
    fn the_ratio_decides_for_new_traces_and_the_parent_for_others() {
        for (ratio, expected) in [(0.0, 0..1), (0.1, 900..1_100), (1.0, 10_000..10_001)] {
            let tracer = tracer(ratio);
            let sampled = (0..10_000).filter_map(|_| tracer.sample()).count();
            assert!(expected.contains(&sampled), "{ratio}");
        }
        let parent = |flags: &str| TraceContext::parse(&format!("00-{:032}-{:016}-{flags}", 1, 1));
        assert!(tracer(0.0).span(parent("01"), SpanKind::Server, "a").is_some());
        assert!(tracer(1.0).span(parent("00"), SpanKind::Server, "a").is_none());
        assert!(Tracer::default().span(parent("01"), SpanKind::Server, "a").is_none());
    }

    #[test]
    fn spans_that_nobody_takes_are_dropped_and_counted() {
        let tracer = tracer(1.0);
        (0..MAX_WAITING + 5).for_each(|_| drop(tracer.span(tracer.sample(), SpanKind::Server, "a")));
        let (batches, dropped) = tracer.take();
        assert_eq!((batches.iter().map(|batch| batch.spans).sum::<u64>(), dropped), (MAX_WAITING as u64, 5));
        assert!(tracer.take().0.is_empty());
    }
}
