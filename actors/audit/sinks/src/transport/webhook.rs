use std::sync::Arc;

use aesp_outbound::{Cause, Failure, Http, sign_webhook};
use aesp_proto::v1::AuditEvent;
use async_trait::async_trait;
use bytes::Bytes;
use data_encoding::HEXLOWER;
use reqwest::header::{CONTENT_TYPE, HeaderValue};

use super::{Means, Transport};
use crate::{Config, Kind, delivery::Receipt, format, parcel::Parcel};

/// POSTs `{"events":[…]}`, or a batch of CloudEvents. With a secret it is signed as the Standard Webhooks specification has it. The id is
/// made of the events, so that it is the same when the same batch is sent again.
pub(super) struct Webhook {
    http: Http,
    config: Config,
    means: Means,
}

impl Webhook {
    pub(super) fn new(config: &Config, means: Means) -> Result<Self, String> {
        Ok(Self { http: Http::new(&config.endpoint())?, config: config.clone(), means })
    }
}

#[async_trait]
impl Transport for Webhook {
    fn encode(&self, event: &AuditEvent) -> Bytes {
        if self.config.kind == Kind::Cloudevents { format::cloud_event(event) } else { format::json(event) }
    }

    async fn deliver(&self, parcels: &[Arc<Parcel>]) -> Result<Receipt, Failure> {
        let parts: Vec<&[u8]> = parcels.iter().map(|parcel| parcel.bytes.as_ref()).collect();
        let (open, close, media) = match self.config.kind {
            Kind::Cloudevents => ("[", "]", "application/cloudevents-batch+json"),
            _ => ("{\"events\":[", "]}", "application/json"),
        };
        let body = [open.as_bytes(), &parts.join(&b","[..]), close.as_bytes()].concat();
        let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, &body);
        let id = format!("aesp_{}", HEXLOWER.encode(&digest.as_ref()[..16]));
        let seconds = self.means.clock.now().0.div_euclid(1_000);
        let mut headers = self.means.headers.current().await?;
        if let Some(secret) = self.means.secret.newest().await? {
            headers.extend(sign_webhook(secret.expose(), &id, seconds, &body)?);
        }
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(media));
        let url = self
            .config
            .url()
            .ok_or_else(|| Failure::new(Cause::Refused, "target is not a permitted address"))?;
        self.http.post(url, headers, body.into()).await?.success()?;
        Ok(Receipt::all(parcels.len()))
    }
}
