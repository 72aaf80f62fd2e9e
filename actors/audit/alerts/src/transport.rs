//! Transports that deliver alerts to receivers.

mod alertmanager;
mod chat;
mod email;
mod pagerduty;
mod webhook;

use std::sync::Arc;

use aesp_keys::Secrets;
use aesp_outbound::{Cause, Failure, LateSecret};
use aesp_proto::{Clock, Entropy, TenantId, Timestamp};
use async_trait::async_trait;
use serde_json::Value;

use self::chat::{Chat, Service};
use crate::{
    Alert, Error,
    config::{Kind, Receiver},
    note::Update,
};

/// A notification for a receiver.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) tenant: TenantId,
    pub(crate) group: String,
    pub(crate) alerts: Vec<(Alert, Update)>,
}

/// A message for one person, sent through a receiver's transport instead of to the receiver.
#[derive(Clone, Debug)]
pub struct DirectMessage {
    /// An address for e-mail.
    pub to: String,
    /// In one line.
    pub subject: String,
    /// For people.
    pub text: String,
    /// The same for programs: a webhook is given it.
    pub document: Value,
}

/// A way to a receiver.
#[async_trait]
pub(crate) trait Transport: Send + Sync + 'static {
    /// Sends the message and waits for the receiver's confirmation. In bounded time.
    ///
    /// Where a receiver has several recipients and only some were refused, returns which and why.
    async fn deliver(&self, message: &Message) -> Result<Option<Failure>, Failure>;

    /// Sends a direct message and waits until it is accepted. In bounded time. Not every transport supports this.
    async fn write(&self, _direct: &DirectMessage) -> Result<(), Failure> {
        Err(Failure::new(Cause::Refused, "receivers of this kind can't send direct messages"))
    }
}

/// What transports are made of, beside the configuration.
#[derive(Clone)]
pub(crate) struct Means {
    pub(crate) secrets: Secrets,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) entropy: Entropy,
    /// Names the node to receivers.
    pub(crate) node: String,
}

impl Means {
    fn secret(&self, receiver: &Receiver) -> LateSecret {
        LateSecret::new(self.secrets.clone(), receiver.secret.clone())
    }
}

/// Makes the way to a receiver.
///
/// # Errors
/// [`Error::Setup`] if a file of the configuration can't be used.
pub(crate) fn open(receiver: &Receiver, means: &Means) -> Result<Arc<dyn Transport>, Error> {
    let failed = |what: String| Error::Setup { receiver: receiver.name.clone(), what };
    Ok(match receiver.kind {
        Kind::Alertmanager => Arc::new(alertmanager::Alertmanager::new(receiver, means).map_err(failed)?),
        Kind::Pagerduty => Arc::new(pagerduty::Pagerduty::new(receiver, means).map_err(failed)?),
        Kind::Webhook => Arc::new(webhook::Webhook::new(receiver, means).map_err(failed)?),
        Kind::Email => Arc::new(email::Email::new(receiver, means).map_err(failed)?),
        Kind::Slack => Arc::new(Chat::new(Service::Slack, receiver, means).map_err(failed)?),
        Kind::Teams => Arc::new(Chat::new(Service::Teams, receiver, means).map_err(failed)?),
    })
}

/// Writes a time as RFC 3339 has it, in UTC.
pub(crate) fn rfc3339(at: Timestamp) -> String {
    at.rfc3339().unwrap_or_default()
}
