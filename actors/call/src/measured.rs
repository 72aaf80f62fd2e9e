//! Times a call's stages, for metrics and for its trace.

use std::{sync::Arc, time::Duration};

use aesp_proto::{Error, ErrorCode};
use aesp_trace::{Span, SpanKind, TraceContext};
use tokio::time::Instant;

use crate::{
    Caller, Calls, View,
    ending::Reply,
    metrics::{STAGES, Series, Stage},
    request::CallRequest,
};

/// A call under way. It is counted when this is dropped, so also if its client leaves.
pub(crate) struct Measure {
    calls: Calls,
    series: Option<Arc<Series>>,
    began: Instant,
    stage: Stage,
    stage_began: Instant,
    /// The time that the Runtime took; none if the call didn't get that far.
    waited: Option<Duration>,
    error: Option<ErrorCode>,
    parent: Option<TraceContext>,
    /// Of the stage and of the call; the first ends first.
    spans: Option<(Span, Span)>,
}

impl Measure {
    /// Source of the span's name, kind and attributes: OpenTelemetry semantic conventions for generative AI, "execute tool span".
    pub(crate) fn begin(calls: &Calls, caller: &Caller, request: &CallRequest) -> Self {
        let parent = caller.source().trace;
        let spans = calls.tracer().span(parent, SpanKind::Internal, "execute_tool").map(|span| {
            span.set("gen_ai.operation.name", "execute_tool");
            span.set("gen_ai.tool.call.id", request.invocation.as_str());
            span.set("aesp.session.id", &request.session.to_string());
            span.set("aesp.principal.id", &caller.principal_id().to_string());
            (span.child(SpanKind::Internal, STAGES[0]), span)
        });
        let began = Instant::now();
        let error = Some(ErrorCode::Cancelled);
        calls.metrics().in_flight.inc();
        let calls = calls.clone();
        Self {
            calls,
            series: None,
            began,
            stage: Stage::Admit,
            stage_began: began,
            waited: None,
            error,
            parent,
            spans,
        }
    }

    /// Notes whose call it is, and of which tool.
    pub(crate) fn label(&mut self, view: &View, request: &CallRequest) {
        let known = view.catalog.find_for(request.session, &request.tool, request.version.as_deref());
        // Not what the call names: a resource's URI may hold personal data.
        let tenant = view.tenant.row().name.as_str();
        let tool = known.map(|known| known.contract().name());
        self.series = Some(self.calls.metrics().series(view.tenant.id(), tenant, tool));
        if let Some((_, span)) = &self.spans {
            span.set("aesp.tenant", tenant);
            span.set("gen_ai.tool.name", tool.or(request.tool.split(':').next()).unwrap_or_default());
            tool.into_iter().for_each(|tool| span.target(tool));
        }
    }

    /// Ends the stage before, and begins this one.
    pub(crate) fn enter(&mut self, stage: Stage) {
        self.stage_began = self.end_stage();
        self.stage = stage;
        if let Some((current, call)) = &mut self.spans {
            let kind = if stage == Stage::Run { SpanKind::Client } else { SpanKind::Internal };
            *current = call.child(kind, STAGES[stage as usize]);
        }
    }

    fn end_stage(&mut self) -> Instant {
        let now = Instant::now();
        let took = now - self.stage_began;
        self.calls.metrics().stages[self.stage as usize].observe(took.as_secs_f64());
        now
    }

    /// Notes how long Runtimes had the call. The rest of its time is the Host's.
    pub(crate) fn ran(&mut self, time: Duration) {
        self.waited = Some(time);
    }

    /// Returns the parent for the Runtime's spans: the current stage's, or else the client's.
    pub(crate) fn trace(&self) -> Option<TraceContext> {
        self.spans.as_ref().map(|(stage, _)| stage.context()).or(self.parent)
    }

    pub(crate) fn ended(&mut self, reply: &Result<Reply, Error>) {
        self.error = match reply {
            Ok(reply) => reply.result.error.as_ref().map(|_| ErrorCode::ToolFailed),
            Err(error) => Some(error.code()),
        };
        if let Some((_, span)) = &self.spans
            && let Ok(reply) = reply
        {
            span.set("aesp.audit.event_id", &reply.event.to_string());
        }
    }
}

impl Drop for Measure {
    fn drop(&mut self) {
        let took = self.end_stage() - self.began;
        let metrics = self.calls.metrics();
        let series = self.series.as_deref().unwrap_or_else(|| metrics.other());
        metrics.in_flight.dec();
        metrics.count(
            series,
            self.stage,
            if std::thread::panicking() { Some(ErrorCode::InternalError) } else { self.error },
        );
        series.duration.observe(took.as_secs_f64());
        if let Some(waited) = self.waited {
            metrics.added.observe(took.saturating_sub(waited).as_secs_f64());
        }
        if let Some((_, span)) = &self.spans
            && let Some(code) = self.error
        {
            span.fail(if code == ErrorCode::ToolFailed { "tool_error" } else { code.as_str_name() });
        }
    }
}
