use std::{collections::BTreeSet, sync::Arc, time::Duration};

use aesp_mcp::{Refusal, Sought, empty};
use aesp_proto::{
    Error, ErrorCode, RequestId,
    v1::{ContractKind, InvokeRequest, McpOptions, mcp_session_ask::Said},
};
use axum::response::Response;
use quick_cache::sync::Cache;
use tokio::{
    sync::{mpsc, watch},
    task::JoinSet,
    time::sleep,
};

use super::{
    call::unadmitted,
    endpoint::{Endpoint, McpRequest, refused},
    notifications::Target,
    relay::RELAYED_BYTES,
    sessions::agent,
};
use crate::login::HttpCaller;

/// Sessions whose clients want to hear of resources.
const SESSIONS: usize = 10_000;
/// Resources that one client may hear of at a time.
const MOST: usize = 100;
/// How long it takes at least until a resource is listened to again: the Runtime may be gone.
const AGAIN: Duration = Duration::from_secs(2);

type Uris = BTreeSet<String>;

/// Of which resources the clients of sessions want to hear.
pub(super) struct Subscribed(Cache<String, Arc<watch::Sender<Uris>>>);

/// What is listened to for one client. Dropping it ends that.
pub(super) struct Updates {
    endpoint: Arc<Endpoint>,
    client: HttpCaller,
    session: Option<String>,
    listening: Uris,
    tasks: JoinSet<()>,
    updates_sender: mpsc::Sender<String>,
    updated: mpsc::Receiver<String>,
}

impl Subscribed {
    pub(super) fn new() -> Self {
        Self(Cache::new(SESSIONS))
    }

    /// Returns what a session's client wants to hear of, from now on.
    pub(super) fn of(&self, session: &str) -> watch::Receiver<Uris> {
        self.sender(session).subscribe()
    }

    /// Returns the same as it is now.
    pub(super) fn now(&self, session: &str) -> Vec<String> {
        self.0.get(session).map(|uris| uris.borrow().iter().cloned().collect()).unwrap_or_default()
    }

    pub(super) fn set(&self, session: &str, uri: &str, wanted: bool) {
        self.sender(session).send_if_modified(|uris| {
            if wanted { uris.len() < MOST && uris.insert(uri.to_owned()) } else { uris.remove(uri) }
        });
    }

    fn sender(&self, session: &str) -> Arc<watch::Sender<Uris>> {
        let made = self.0.get_or_insert_with(session, || Ok::<_, !>(Arc::default()));
        made.unwrap_or_default()
    }

    pub(super) fn forget(&self, session: &str) {
        self.0.remove(session);
    }
}

impl Endpoint {
    /// Notes whether a session's client wants to hear of a resource. It hears on the session's own stream.
    pub(super) async fn subscribe(
        &self,
        mcp_request: &McpRequest,
        uri: String,
        wanted: bool,
    ) -> Result<Response, Response> {
        let refuse = |why: &Refusal| refused(Some(&mcp_request.id), why);
        let Some(session) = &mcp_request.named else {
            return Err(refuse(&Refusal::invalid_params(
                "subscriptions need a session: begin one with initialize",
            )));
        };
        if uri.len() > RELAYED_BYTES {
            return Err(refuse(&Refusal::invalid_params(format!("a URI has at most {RELAYED_BYTES} bytes"))));
        }
        if wanted
            && !self
                .is_subscribable(&mcp_request.client, Some(session), &uri)
                .await
                .map_err(|error| mcp_request.failed(&error))?
        {
            return Err(refuse(&Refusal::unknown(Sought::Resource, &uri)));
        }
        self.recall(session).await;
        if wanted && self.front.conversations.subscribed.now(session).len() >= MOST {
            return Err(refuse(&Refusal::invalid_params(format!(
                "a session can subscribe to at most {MOST} resources"
            ))));
        }
        let said = if wanted { Said::Subscribe(uri) } else { Said::Unsubscribe(uri) };
        self.relay(session, said, None).await;
        Ok(mcp_request.reply(&empty()))
    }

    /// Returns whether the caller may use the resource, and the resource reports its changes.
    pub(super) async fn is_subscribable(
        &self,
        client: &HttpCaller,
        named: Option<&str>,
        uri: &str,
    ) -> Result<bool, Error> {
        let all = self.all(client, named, ContractKind::Resource).await?;
        let uris = |template: &str| template == uri || aesp_catalog::has_uri(template, uri);
        Ok(all
            .iter()
            .any(|one| one.supports_streaming && one.traits.as_ref().is_some_and(|traits| uris(&traits.uri))))
    }
}

impl Updates {
    pub(super) fn new(endpoint: Arc<Endpoint>, client: HttpCaller, session: Option<String>) -> Self {
        let (updates_sender, updated) = mpsc::channel(MOST);
        Self {
            endpoint,
            client,
            session,
            listening: Uris::new(),
            tasks: JoinSet::new(),
            updates_sender,
            updated,
        }
    }

    /// Listens to these resources, and to no others.
    pub(super) fn follow(&mut self, wanted: &Uris) {
        if *wanted == self.listening {
            return;
        }
        // This is rare, and a duplicate notification is harmless.
        self.tasks = JoinSet::new();
        for uri in wanted.iter().take(MOST).cloned() {
            let endpoint = Arc::clone(&self.endpoint);
            let client = self.client.clone();
            self.tasks.spawn(listen(
                endpoint,
                client,
                self.session.clone(),
                uri,
                self.updates_sender.clone(),
            ));
        }
        self.listening.clone_from(wanted);
    }

    /// Waits for the next resource that has changed.
    pub(super) async fn next(&mut self) -> String {
        match self.updated.recv().await {
            Some(uri) => uri,
            // We hold a sender ourselves.
            None => std::future::pending().await,
        }
    }
}

/// Listens for a resource's changes, by a call that is authorised, recorded and ended like any other. When the contract's timeout ends
/// the call, it is made again.
async fn listen(
    endpoint: Arc<Endpoint>,
    client: HttpCaller,
    session: Option<String>,
    uri: String,
    updates_sender: mpsc::Sender<String>,
) {
    loop {
        let mut target = Target::new(Sought::Resource, uri.clone());
        if endpoint.resolve(&client, &mut target).await.is_err() {
            sleep(AGAIN).await;
            continue;
        }
        let call = target.call("");
        let begun = endpoint.within(&client, session.as_deref(), unadmitted, |session_id| {
            let request = InvokeRequest {
                session_id,
                invocation_id: RequestId::random(&endpoint.front.handles.entropy).to_string(),
                call: Some(call.clone()),
                unnamed: true,
                mcp: Some(McpOptions::default()),
                ..InvokeRequest::default()
            };
            let mut agent = agent(&client);
            async move { agent.invoke_stream(request).await.map(tonic::Response::into_inner) }
        });
        let ended = match begun.await.flatten() {
            Ok(mut parts) => loop {
                match parts.message().await {
                    Ok(Some(part)) if part.result.is_none() => {
                        if updates_sender.send(uri.clone()).await.is_err() {
                            return;
                        }
                    }
                    Ok(_) => break None,
                    Err(status) => break Some(Error::from_status(&status)),
                }
            },
            Err(error) => Some(error),
        };
        let lasting = |error: &Error| {
            !error.is_retryable()
                && !matches!(error.code(), ErrorCode::DeadlineExceeded | ErrorCode::TransportError)
        };
        // INVARIANT R1: a caller who lost the permission gets no more notifications.
        if ended.as_ref().is_some_and(lasting) {
            return;
        }
        sleep(AGAIN).await;
    }
}
