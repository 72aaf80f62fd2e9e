use std::sync::Arc;

use aesp_outbound::{Cause, Failure, Http, credential, cut};
use aesp_proto::v1::AuditEvent;
use async_trait::async_trait;
use bytes::Bytes;
use opentelemetry_proto::tonic::{
    collector::logs::v1::{ExportLogsServiceRequest, ExportLogsServiceResponse},
    common::v1::{AnyValue, InstrumentationScope, KeyValue, any_value::Value},
    logs::v1::{LogRecord, ResourceLogs, ScopeLogs},
    resource::v1::Resource,
};
use prost::Message;
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue};

use super::{Means, Transport};
use crate::{Config, Severity, delivery::Receipt, format, parcel::Parcel};

/// OpenTelemetry logs: OTLP/HTTP with protobuf bodies, at `/v1/logs` below the target.
///
/// Source: OpenTelemetry protocol specification 1.x, "OTLP/HTTP"; opentelemetry-proto, logs.
pub(super) struct Otlp {
    http: Http,
    means: Means,
}

fn text(text: impl Into<String>) -> AnyValue {
    AnyValue { value: Some(Value::StringValue(text.into())) }
}

fn attribute(key: &str, value: impl Into<String>) -> KeyValue {
    KeyValue { key: key.to_owned(), value: Some(text(value)), ..KeyValue::default() }
}

impl Otlp {
    pub(super) fn new(config: &Config, means: Means) -> Result<Self, String> {
        Ok(Self { http: Http::new(&config.endpoint())?, means })
    }

    async fn headers(&self) -> Result<HeaderMap, Failure> {
        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/x-protobuf"));
        if let Some(token) = self.means.secret.newest().await? {
            headers.insert(AUTHORIZATION, credential("Bearer", token.expose())?);
        }
        Ok(headers)
    }

    fn request(&self, parcels: &[Arc<Parcel>]) -> Result<ExportLogsServiceRequest, Failure> {
        let records = parcels.iter().map(|parcel| LogRecord::decode(parcel.bytes.as_ref()));
        let records = records.collect::<Result<Vec<_>, _>>();
        let records = records.map_err(|error| Failure::new(Cause::Content, error.to_string()))?;
        let resource = Resource {
            attributes: vec![
                attribute("service.name", "aesp"),
                attribute("service.version", env!("CARGO_PKG_VERSION")),
                attribute("service.instance.id", self.means.node.as_str()),
            ],
            ..Resource::default()
        };
        let scope = InstrumentationScope { name: "aesp.audit".into(), ..InstrumentationScope::default() };
        let scope_logs = vec![ScopeLogs { scope: Some(scope), log_records: records, ..ScopeLogs::default() }];
        let logs = ResourceLogs { resource: Some(resource), scope_logs, ..ResourceLogs::default() };
        Ok(ExportLogsServiceRequest { resource_logs: vec![logs] })
    }
}

fn record(event: &AuditEvent) -> LogRecord {
    let nanos = u64::try_from(event.timestamp_ms).unwrap_or(0).saturating_mul(1_000_000);
    let severity = Severity::of(event);
    let mut attributes: Vec<_> = format::texts(event)
        .into_iter()
        .map(|(name, value)| attribute(&format!("aesp.{name}"), value))
        .collect();
    attributes.push(attribute("aesp.event_id", event.event_id.as_str()));
    LogRecord {
        time_unix_nano: nanos,
        observed_time_unix_nano: nanos,
        severity_number: severity.otel(),
        severity_text: severity.name().to_owned(),
        body: Some(text(format::value(event).to_string())),
        attributes,
        event_name: event.action.clone(),
        ..LogRecord::default()
    }
}

#[async_trait]
impl Transport for Otlp {
    fn encode(&self, event: &AuditEvent) -> Bytes {
        record(event).encode_to_vec().into()
    }

    async fn deliver(&self, parcels: &[Arc<Parcel>]) -> Result<Receipt, Failure> {
        let url = self.http.below("v1/logs").map_err(|why| Failure::new(Cause::Refused, why))?;
        let body = self.request(parcels)?.encode_to_vec();
        let answer = self.http.post(url, self.headers().await?, body.into()).await?.success()?;
        let answer = ExportLogsServiceResponse::decode(answer.as_slice()).map_err(|error| {
            Failure::new(Cause::Garbled, format!("its answer is not that of an export: {error}"))
        })?;
        match answer.partial_success {
            // The specification forbids sending it again, and the answer does not say which are missing: all become dead letters.
            Some(partial) if partial.rejected_log_records > 0 => {
                let rejected = partial.rejected_log_records;
                let sent = parcels.len();
                let why = cut(format!(
                    "{rejected} of {sent} records in its batch were rejected: {}",
                    partial.error_message
                ));
                let refused = (0..sent).map(|at| (at, why.clone())).collect();
                Ok(Receipt { settled: sent, refused, rest: None, never_again: true })
            }
            _ => Ok(Receipt::all(parcels.len())),
        }
    }
}
