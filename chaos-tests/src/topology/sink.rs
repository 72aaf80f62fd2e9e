#![expect(clippy::disallowed_methods, reason = "tasks end with the run")]

use std::{
    collections::HashSet,
    fs,
    net::Ipv4Addr,
    path::Path,
    sync::{Arc, Mutex, PoisonError},
};

use axum::{
    Router,
    extract::{DefaultBodyLimit, State},
    http::StatusCode,
    routing::post,
};
use serde_json::Value;
use tokio::{net::TcpListener, sync::watch};
use tokio_util::sync::{CancellationToken, DropGuard};
use toml::Table;

/// A webhook that takes audit events, unless it is blocked. Cheap to clone; it ends with its last clone.
#[derive(Clone)]
pub(crate) struct Sink {
    pub(crate) name: &'static str,
    inside: Arc<Inside>,
    _serving: Arc<DropGuard>,
}

#[derive(Default)]
struct Inside {
    blocked: watch::Sender<bool>,
    events: Mutex<HashSet<String>>,
}

impl Sink {
    /// Starts it on the loopback; returns it with its entry for the nodes' `audit.sinks`.
    ///
    /// # Errors
    /// When it can't listen, or its secret can't be written into `folder`.
    pub(super) async fn start(name: &'static str, folder: &Path) -> anyhow::Result<(Self, Table)> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let file = folder.join(format!("sink-{name}.secret"));
        fs::write(&file, "nobody checks this signature")?;
        let target = format!("http://{}/", listener.local_addr()?);
        let secret = format!("file:{}", file.display());
        // The nodes wait for an answer longer than any check does: whatever waits behind a blocked batch is found.
        let entry = toml::toml! {
            name = name
            kind = "webhook"
            target = target
            secret = secret
            start = "beginning"
            batch_ms = 100
            timeout_ms = 300_000
        };
        let inside = Arc::<Inside>::default();
        let stop = CancellationToken::new();
        let routes = Router::new().route("/", post(take)).layer(DefaultBodyLimit::disable());
        let serving = axum::serve(listener, routes.with_state(Arc::clone(&inside)));
        tokio::spawn(stop.clone().run_until_cancelled_owned(serving.into_future()));
        Ok((Self { name, inside, _serving: Arc::new(stop.drop_guard()) }, entry))
    }

    pub(crate) fn block(&self, blocked: bool) {
        self.inside.blocked.send_replace(blocked);
    }

    /// Returns whether a batch waits for its answer.
    pub(crate) fn holds(&self) -> bool {
        self.inside.blocked.receiver_count() > 0
    }

    pub(crate) fn has(&self, event: &str) -> bool {
        self.inside.events.lock().unwrap_or_else(PoisonError::into_inner).contains(event)
    }
}

async fn take(State(inside): State<Arc<Inside>>, body: String) -> StatusCode {
    if *inside.blocked.borrow() {
        // What hung is lost in the end, and has to be sent again.
        drop(inside.blocked.subscribe().wait_for(|blocked| !blocked).await);
        return StatusCode::SERVICE_UNAVAILABLE;
    }
    let Ok(batch) = serde_json::from_str::<Value>(&body) else { return StatusCode::BAD_REQUEST };
    let ids = batch["events"].as_array().into_iter().flatten().filter_map(|event| event["event_id"].as_str());
    inside.events.lock().unwrap_or_else(PoisonError::into_inner).extend(ids.map(str::to_owned));
    StatusCode::OK
}
