use std::{
    collections::{BTreeSet, VecDeque},
    sync::Arc,
    time::Duration,
};

use aesp_call::View;
use aesp_mcp::{Filter, Id, List, Listening, Revision, acknowledged, answer, list_changed, resource_updated};
use aesp_node_guard::Slot;
use aesp_proto::{Error, ErrorCode, Revision as Revisions, v1::ToolSummary};
use aws_lc_rs::digest::{SHA256, digest};
use axum::{
    extract::{Request, State},
    http::StatusCode,
    response::{IntoResponse, Response, sse::Event},
};
use futures::stream;
use prost::Message;
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

use super::{
    endpoint::{Endpoint, McpRequest, SESSION_HEADER, accept, kind, text},
    events::{event, events_response},
    metadata,
    subscribed::Updates,
};
use crate::{login::HttpCaller, problem::problem};

/// How often it is looked whether a silent client may still listen.
const LOOK: Duration = Duration::from_secs(15);
/// How long changes are gathered: an administrator seldom makes one alone.
const GATHER: Duration = Duration::from_millis(100);

/// The lists whose changes are notified.
const LISTS: [List; 3] = [List::Tools, List::Prompts, List::Resources];

type Fingerprint = [u8; 32];

/// Stands for the tools of a toolset in search mode, which no change of the catalogue or of permissions alters.
const WRAPPERS: Fingerprint = [1; 32];

/// A client that is notified when what it may use changes.
struct Listener {
    endpoint: Arc<Endpoint>,
    client: HttpCaller,
    /// The request that opened the subscription; sessions have one without a name.
    subscription: Option<Id>,
    wanted: Filter,
    revisions: watch::Receiver<Revisions>,
    /// The resources that a session's client wants to hear of.
    subscribed: Option<watch::Receiver<BTreeSet<String>>>,
    updates: Updates,
    /// The state of each list that the client last saw: the XOR of its entries' digests, so that one entry can be added or taken out.
    lists: [Fingerprint; 3],
    /// The view that `lists` are of, if that is known.
    view: Option<Arc<View>>,
    waiting: VecDeque<Event>,
    over: bool,
    _place: Slot,
}

/// Opens the stream of a session.
///
/// Source: MCP 2025-11-25, "Listening for Messages from the Server".
pub(super) async fn get(State(endpoint): State<Arc<Endpoint>>, request: Request) -> Response {
    let metadata = metadata::address(&request);
    let (parts, _) = request.into_parts();
    let client = match endpoint.enter(&parts, &metadata).await {
        Ok(client) => client,
        Err(refused) => return refused,
    };
    let session = text(&parts.headers, SESSION_HEADER);
    let session = match session {
        Some(session) if accept(&parts.headers).events => session,
        _ => return StatusCode::METHOD_NOT_ALLOWED.into_response(),
    };
    match endpoint.sessions.of(&client, Some(session)).await {
        Ok(_) => {}
        Err(error) if error.code() == ErrorCode::SessionInvalid => {
            return StatusCode::NOT_FOUND.into_response();
        }
        Err(error) => return problem(&error),
    }
    endpoint.recall(session).await;
    let everything = Filter {
        tools_list_changed: true,
        prompts_list_changed: true,
        resources_list_changed: true,
        resource_subscriptions: Vec::new(),
    };
    match Listener::begin(endpoint, client, Opened::Session(session.to_owned()), everything).await {
        Ok(listener) => listener.respond(),
        Err(error) => problem(&error),
    }
}

/// Opens a subscription.
///
/// Source: MCP 2026-07-28, "Subscriptions".
pub(super) async fn subscribe(
    endpoint: Arc<Endpoint>,
    mcp_request: McpRequest,
    mut filter: Filter,
) -> Response {
    // Resources that can't be subscribed to are left out of the acknowledgement.
    let mut accepted = Vec::new();
    for uri in std::mem::take(&mut filter.resource_subscriptions) {
        match endpoint.is_subscribable(&mcp_request.client, None, &uri).await {
            Ok(true) => accepted.push(uri),
            Ok(false) => {}
            Err(error) => return mcp_request.failed(&error),
        }
    }
    filter.resource_subscriptions = accepted;
    let begun = Listener::begin(
        endpoint,
        mcp_request.client.clone(),
        Opened::Request(mcp_request.id.clone()),
        filter.clone(),
    );
    match begun.await {
        Ok(mut listener) => {
            listener.waiting.push_back(event(acknowledged(&mcp_request.id, &filter).to_json().as_bytes()));
            listener.respond()
        }
        Err(error) => mcp_request.failed(&error),
    }
}

/// What a stream was opened for.
enum Opened {
    Session(String),
    Request(Id),
}

impl Listener {
    async fn begin(
        endpoint: Arc<Endpoint>,
        client: HttpCaller,
        opened: Opened,
        wanted: Filter,
    ) -> Result<Self, Error> {
        let tenant = client.caller.tenant();
        endpoint.front.handles.calls.drain().check_serving()?;
        let place = endpoint.listeners.take(tenant)?;
        let revisions = endpoint.front.handles.views.subscribe(tenant).await?;
        let (session, subscription) = match opened {
            Opened::Session(session) => (Some(session), None),
            Opened::Request(id) => (None, Some(id)),
        };
        let subscribed =
            session.as_deref().map(|session| endpoint.front.conversations.subscribed.of(session));
        let mut updates = Updates::new(Arc::clone(&endpoint), client.clone(), session);
        updates.follow(&wanted.resource_subscriptions.iter().cloned().collect());
        let waiting = VecDeque::new();
        let mut listener = Self {
            endpoint,
            client,
            subscription,
            wanted,
            revisions,
            subscribed,
            updates,
            lists: Default::default(),
            view: None,
            waiting,
            over: false,
            _place: place,
        };
        listener.follow();
        listener.compare().await?;
        listener.waiting.clear();
        Ok(listener)
    }

    fn respond(self) -> Response {
        let events = stream::unfold(self, |mut listener| async move {
            let event = listener.next().await?;
            Some((Ok(event), listener))
        });
        events_response(events)
    }

    async fn next(&mut self) -> Option<Event> {
        loop {
            if let Some(event) = self.waiting.pop_front() {
                return Some(event);
            }
            if self.over {
                return None;
            }
            let calls = self.endpoint.front.handles.calls.clone();
            let moved = tokio::select! {
                () = calls.drain().stopping() => {
                    self.end();
                    continue;
                }
                moved = timeout(LOOK, self.revisions.changed()) => moved,
                uri = self.updates.next() => {
                    let notice = resource_updated(&uri, self.subscription.as_ref());
                    self.waiting.push_back(event(notice.to_json().as_bytes()));
                    continue;
                }
                () = other(&mut self.subscribed) => {
                    self.follow();
                    continue;
                }
            };
            if moved.is_ok() {
                sleep(GATHER).await;
                self.revisions.mark_unchanged();
            }
            let handles = &self.endpoint.front.handles;
            // INVARIANT R1: a caller who lost the permission gets no more notifications. A node that leaves sends its clients to others.
            let may = self.endpoint.front.guard.lease().resume().await.is_ok()
                && handles.authenticator.recheck(&self.client.caller).await.is_ok();
            if !may || !handles.ownership.holds_any() || matches!(moved, Ok(Err(_))) {
                self.end();
                continue;
            }
            if moved.is_ok()
                && let Err(error) = self.compare().await
            {
                // The toolset may also be deleted while a list is read.
                if error.code() == ErrorCode::NotFound {
                    self.withdraw();
                }
                self.end();
            }
        }
    }

    fn end(&mut self) {
        self.over = true;
        if let Some(id) = &self.subscription {
            self.waiting.push_back(event(&answer(Revision::Stateless, id, &Listening::over(id))));
        }
    }

    /// Notifies the client of a deleted toolset of the lists that had entries. It then asks for them, and learns why they are gone.
    fn withdraw(&mut self) {
        for (of, list) in LISTS.into_iter().zip(self.lists) {
            if list != Fingerprint::default() {
                let notice = list_changed(of, self.subscription.as_ref());
                self.waiting.push_back(event(notice.to_json().as_bytes()));
            }
        }
    }

    /// Listens to the resources that the session's client wants to hear of now.
    fn follow(&mut self) {
        if let Some(subscribed) = &mut self.subscribed {
            let wanted = subscribed.borrow_and_update().clone();
            self.updates.follow(&wanted);
        }
    }

    /// Compares what the caller may use with the last scan, and notifies it of the lists that changed. Lists that it didn't ask for are skipped.
    async fn compare(&mut self) -> Result<(), Error> {
        let wanted = [
            self.wanted.tools_list_changed,
            self.wanted.prompts_list_changed,
            self.wanted.resources_list_changed,
        ];
        if !wanted.contains(&true) {
            return Ok(());
        }
        let endpoint = Arc::clone(&self.endpoint);
        let handles = &endpoint.front.handles;
        let caller = &self.client.caller;
        let view = handles.views.get(caller.tenant()).await?;
        view.offer_to(caller)?;
        let changes = self.view.take().and_then(|before| handles.calls.list_changes(caller, &before, &view));
        for (number, of) in LISTS.into_iter().enumerate() {
            if !wanted[number] {
                continue;
            }
            let list = match &changes {
                _ if of == List::Tools && view.is_searched_by(caller) => WRAPPERS,
                Some(changes) => {
                    let of_kind = |one: &&ToolSummary| {
                        one.traits.as_ref().map(|traits| traits.kind()).unwrap_or_default() == kind(of)
                    };
                    changes.iter().filter(of_kind).cloned().fold(self.lists[number], toggle)
                }
                None => endpoint.all(&self.client, None, kind(of)).await?.into_iter().fold([0; 32], toggle),
            };
            if std::mem::replace(&mut self.lists[number], list) != list {
                let notice = list_changed(of, self.subscription.as_ref());
                self.waiting.push_back(event(notice.to_json().as_bytes()));
            }
        }
        // A list that was read during a change is of no one view.
        let steady = changes.is_some() || handles.views.get(caller.tenant()).await?.same_revisions(&view);
        self.view = steady.then_some(view);
        Ok(())
    }
}

/// Adds an entry to a list's fingerprint, or takes it out again.
fn toggle(mut list: Fingerprint, entry: ToolSummary) -> Fingerprint {
    // Runtimes come and go; the contract stays.
    let entry = digest(&SHA256, &ToolSummary { available: false, ..entry }.encode_to_vec());
    list.iter_mut().zip(entry.as_ref()).for_each(|(byte, other)| *byte ^= other);
    list
}

/// Waits until a session's client wants to hear of other resources.
async fn other(subscribed: &mut Option<watch::Receiver<BTreeSet<String>>>) {
    let changed = match subscribed {
        Some(subscribed) => subscribed.changed().await.is_ok(),
        None => false,
    };
    if !changed {
        std::future::pending().await
    }
}
