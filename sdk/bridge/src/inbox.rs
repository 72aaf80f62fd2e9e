//! Sorts what a server sends: answers, progress and log messages to the requests that wait for them, the rest to whoever listens.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use aesp_mcp::{
    Level,
    upstream::{Frame, Incoming},
};
use aesp_proto::Redactor;
use serde::{Deserialize, Serialize};
use serde_json::{
    Value,
    value::{RawValue, to_raw_value},
};
use tokio::sync::{Notify, broadcast, mpsc, oneshot};
use tokio_util::sync::CancellationToken;

use crate::{
    fault::{Fault, redacted},
    listeners::{Listeners, LogMessage},
};

/// The longest message of a server: the most that a node can be configured to take.
pub(crate) const MESSAGE_BYTES: usize = 64 << 20;
/// How many changed resources, and how many requests of the server, wait to be read.
const WAITING: usize = 256;

pub(crate) type Answer = Result<Box<RawValue>, Fault>;

/// A request of the server: its id, and its method and parameters.
pub(crate) type Asked = (Value, Value);

pub(crate) struct Inbox {
    pending: Mutex<HashMap<u64, Pending>>,
    asked: mpsc::Sender<Asked>,
    pub(crate) listeners: Listeners,
    /// Notified when the server says that it has other tools, prompts or resources.
    pub(crate) changed: Notify,
    /// The URIs of resources that the server says have changed.
    pub(crate) updated: broadcast::Sender<String>,
    /// Cancelled when the connection takes no more requests.
    pub(crate) closed: CancellationToken,
    /// Knows the secrets that the server was given.
    pub(crate) redactor: Arc<Redactor>,
}

struct Pending {
    answer: oneshot::Sender<Answer>,
    /// The token of the call's [`Parts`](crate::listeners::Parts).
    listener: Option<u64>,
}

/// A log message, as a part of a call's stream.
#[derive(Deserialize, Serialize)]
struct Logged {
    level: Level,
    #[serde(skip_serializing_if = "Option::is_none")]
    logger: Option<String>,
    data: Box<RawValue>,
}

/// A progress notification; without its token, a part of the call's stream.
#[derive(Deserialize, Serialize)]
struct Progress {
    #[serde(rename = "progressToken", skip_serializing)]
    token: Value,
    progress: Box<RawValue>,
    #[serde(skip_serializing_if = "Option::is_none")]
    total: Option<Box<RawValue>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<String>,
}

impl Inbox {
    pub(crate) fn new(redactor: Arc<Redactor>) -> (Arc<Self>, mpsc::Receiver<Asked>) {
        let (asked, requests) = mpsc::channel(WAITING);
        let inbox = Self {
            pending: Mutex::default(),
            asked,
            listeners: Listeners::default(),
            changed: Notify::new(),
            updated: broadcast::Sender::new(WAITING),
            closed: CancellationToken::new(),
            redactor,
        };
        (Arc::new(inbox), requests)
    }

    pub(crate) fn expect(&self, id: u64, listener: Option<u64>) -> oneshot::Receiver<Answer> {
        let (answer, answered) = oneshot::channel();
        self.pending().insert(id, Pending { answer, listener });
        answered
    }

    pub(crate) fn expects(&self, id: u64) -> bool {
        self.pending().contains_key(&id)
    }

    /// Stops waiting for an answer, and returns whether it was still to come.
    pub(crate) fn forget(&self, id: u64) -> bool {
        self.pending().remove(&id).is_some()
    }

    /// Closes the connection, and fails the requests that wait: their answers can't arrive.
    pub(crate) fn end(&self) {
        self.closed.cancel();
        self.pending().clear();
    }

    pub(crate) fn deliver(&self, frame: &Frame) {
        self.deliver_for(frame, None);
    }

    /// As [`deliver`](Self::deliver), for what came on the HTTP stream of this request.
    pub(crate) fn deliver_for(&self, frame: &Frame, request: Option<u64>) {
        for message in frame.messages() {
            match message {
                Incoming::Response(id, outcome) => {
                    if let Some(pending) = self.pending().remove(&id) {
                        let answer = outcome.map_err(|failed| Fault::from(redacted(failed, &self.redactor)));
                        // The caller may have left just now.
                        drop(pending.answer.send(answer));
                    }
                }
                Incoming::Request { id, method, params } => {
                    self.hear(id, &method, params.as_deref().map_or("{}", RawValue::get), request);
                }
            }
        }
    }

    /// Drops what nobody listens to, and what comes faster than it is read.
    fn hear(&self, id: Option<Value>, method: &str, params: &str, request: Option<u64>) -> Option<()> {
        let parsed = || serde_json::from_str::<Value>(params).unwrap_or_default();
        if let Some(id) = id {
            let mut params = parsed();
            // The server's tasks are not those of the Host's clients.
            if let Some(Value::Object(meta)) = params.get_mut("_meta") {
                meta.retain(|key, _| !aesp_mcp::is_reserved(key));
            }
            return self.asked.try_send((id, serde_json::json!({ "method": method, "params": params }))).ok();
        }
        match method.strip_prefix("notifications/")? {
            "tools/list_changed" | "prompts/list_changed" | "resources/list_changed" => {
                self.changed.notify_one()
            }
            "resources/updated" => drop(self.updated.send(parsed()["uri"].as_str()?.to_owned())),
            "progress" => {
                let part: Progress = serde_json::from_str(params).ok()?;
                let token = part.token.as_u64().or_else(|| part.token.as_str()?.parse().ok())?;
                self.listeners.progress(token, to_raw_value(&part).ok()?);
            }
            "message" => {
                let logged: Logged = serde_json::from_str(&self.redactor.redact(params)).ok()?;
                let message = LogMessage { level: logged.level, part: to_raw_value(&logged).ok()? };
                match request {
                    Some(request) => {
                        let token = self.pending().get(&request)?.listener?;
                        self.listeners.log_of(token, message);
                    }
                    None => self.listeners.log(message),
                }
            }
            _ => {}
        }
        Some(())
    }

    fn pending(&self) -> MutexGuard<'_, HashMap<u64, Pending>> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
