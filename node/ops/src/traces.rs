//! Sends spans to an OpenTelemetry collector.
//!
//! Source: OpenTelemetry protocol specification 1.x, "OTLP/HTTP".

use std::{sync::Arc, time::Duration};

use aesp_metrics::Register;
use aesp_outbound::{Cause, Endpoint, Failure, Http, LateSecret, credential};
use aesp_supervision::{Jobs, Schedule};
use aesp_trace::Tracer;
use anyhow::anyhow;
use http::{HeaderMap, HeaderValue, header};
use prometheus::{IntCounterVec, Registry};

const PERIOD: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(5);
const PATH: &str = "v1/traces";

/// Exports a tracer's spans. Those that the collector doesn't take are dropped, so that it never holds up calls.
pub struct Exporter {
    tracer: Tracer,
    http: Http,
    secret: LateSecret,
    spans: IntCounterVec,
}

impl Exporter {
    /// Starts the job that exports. `address` is the collector's, with or without `/v1/traces`.
    ///
    /// # Errors
    /// When the address or the CA can't be used.
    pub fn start(
        tracer: Tracer,
        address: &str,
        ca: Option<std::path::PathBuf>,
        secret: LateSecret,
        jobs: &Jobs,
        registry: &Registry,
    ) -> anyhow::Result<Arc<Self>> {
        let base = address.trim_end_matches('/').trim_end_matches(PATH);
        let http = Http::new(&Endpoint { ca, ..Endpoint::new("otlp", base, TIMEOUT) });
        let http = http.and_then(|http| http.below(PATH).map(|_| http));
        let http = http.map_err(|why| anyhow!("the OTLP collector can't be used: {why}"))?;
        let spans = registry.counter_vec("aesp_trace_spans_total", "Spans that have ended.", &["outcome"])?;
        let exporter = Arc::new(Self { tracer, http, secret, spans });
        let schedule = Schedule::new("trace-export", PERIOD).optional();
        jobs.every(schedule, Arc::clone(&exporter), |exporter| async move { exporter.export().await });
        Ok(exporter)
    }

    /// Sends the spans that have ended.
    ///
    /// # Errors
    /// Why the collector didn't take them.
    pub async fn export(&self) -> Result<(), Failure> {
        let (batches, mut dropped) = self.tracer.take();
        let mut sent = Ok(());
        for batch in batches {
            if sent.is_ok() {
                sent = self.post(batch.body).await;
            }
            match sent {
                Ok(()) => self.spans.with_label_values(&["exported"]).inc_by(batch.spans),
                Err(_) => dropped += batch.spans,
            }
        }
        self.spans.with_label_values(&["dropped"]).inc_by(dropped);
        sent
    }

    async fn post(&self, body: Vec<u8>) -> Result<(), Failure> {
        let mut headers = HeaderMap::new();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/x-protobuf"));
        if let Some(token) = self.secret.newest().await? {
            headers.insert(header::AUTHORIZATION, credential("Bearer", token.expose())?);
        }
        let url = self.http.below(PATH).map_err(|why| Failure::new(Cause::Refused, why))?;
        self.http.post(url, headers, body.into()).await?.success().map(drop)
    }
}
