use std::{
    collections::{BTreeSet, VecDeque},
    sync::Arc,
    time::Duration,
};

use aesp_call::View;
use aesp_mcp::{Filter, Id, List, Listening, Revision, acknowledged, answer, list_changed, resource_updated};
use aesp_node_api::Slot;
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

/// The lists whose changes are told.
const LISTS: [List; 3] = [List::Tools, List::Prompts, List::Resources];

type Fingerprint = [u8; 32];

/// A client that is told when what it may use changes.
struct Listener {
    door: Arc<Endpoint>,
    visitor: HttpCaller,
    /// The request that opened the subscription; sessions have one without a name.
    subscription: Option<Id>,
    wanted: Filter,
    rights: watch::Receiver<Revisions>,
    /// The resources that a session's client wants to hear of.
    subscribed: Option<watch::Receiver<BTreeSet<String>>>,
    updates: Updates,
    /// What the client was last told of each list: the XOR of its entries' digests, so that one entry can be added or taken out.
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
pub(super) async fn get(State(door): State<Arc<Endpoint>>, request: Request) -> Response {
    let metadata = metadata::address(&request);
    let (parts, _) = request.into_parts();
    let visitor = match door.enter(&parts, &metadata).await {
        Ok(visitor) => visitor,
        Err(refused) => return refused,
    };
    let session = text(&parts.headers, SESSION_HEADER);
    let (Some(session), true) = (session, accept(&parts.headers).events) else {
        return StatusCode::METHOD_NOT_ALLOWED.into_response();
    };
    match door.sessions.of(&visitor, Some(session)).await {
        Ok(_) => {}
        Err(error) if error.code() == ErrorCode::SessionInvalid => {
            return StatusCode::NOT_FOUND.into_response();
        }
        Err(error) => return problem(&error),
    }
    door.recall(session).await;
    let everything = Filter {
        tools_list_changed: true,
        prompts_list_changed: true,
        resources_list_changed: true,
        resource_subscriptions: Vec::new(),
    };
    match Listener::begin(door, visitor, Opened::Session(session.to_owned()), everything).await {
        Ok(listener) => listener.respond(),
        Err(error) => problem(&error),
    }
}

/// Opens a subscription.
///
/// Source: MCP 2026-07-28, "Subscriptions".
pub(super) async fn subscribe(door: Arc<Endpoint>, visit: McpRequest, mut filter: Filter) -> Response {
    // What can't be told is left out of what is acknowledged.
    let mut told = Vec::new();
    for uri in std::mem::take(&mut filter.resource_subscriptions) {
        match door.tells(&visit.visitor, None, &uri).await {
            Ok(true) => told.push(uri),
            Ok(false) => {}
            Err(error) => return visit.failed(&error),
        }
    }
    filter.resource_subscriptions = told;
    let begun =
        Listener::begin(door, visit.visitor.clone(), Opened::Request(visit.id.clone()), filter.clone());
    match begun.await {
        Ok(mut listener) => {
            listener.waiting.push_back(event(acknowledged(&visit.id, &filter).to_json().as_bytes()));
            listener.respond()
        }
        Err(error) => visit.failed(&error),
    }
}

/// What a stream was opened for.
enum Opened {
    Session(String),
    Request(Id),
}

impl Listener {
    async fn begin(
        door: Arc<Endpoint>,
        visitor: HttpCaller,
        opened: Opened,
        wanted: Filter,
    ) -> Result<Self, Error> {
        let tenant = visitor.caller.tenant();
        let place = door.listeners.take(tenant)?;
        let rights = door.front.handles.views.subscribe(tenant).await?;
        let (session, subscription) = match opened {
            Opened::Session(session) => (Some(session), None),
            Opened::Request(id) => (None, Some(id)),
        };
        let subscribed = session.as_deref().map(|session| door.front.conversations.subscribed.of(session));
        let mut updates = Updates::new(Arc::clone(&door), visitor.clone(), session);
        updates.follow(&wanted.resource_subscriptions.iter().cloned().collect());
        let waiting = VecDeque::new();
        let mut listener = Self {
            door,
            visitor,
            subscription,
            wanted,
            rights,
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
            let moved = tokio::select! {
                moved = timeout(LOOK, self.rights.changed()) => moved,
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
                self.rights.mark_unchanged();
            }
            let handles = &self.door.front.handles;
            // INVARIANT R1: whoever lost the right to ask is told nothing more. A node that leaves sends its clients to others.
            let may = handles.authenticator.recheck(&self.visitor.caller).await.is_ok();
            if !may || !handles.ownership.holds_any() || matches!(moved, Ok(Err(_))) {
                self.end();
                continue;
            }
            if moved.is_ok() && self.compare().await.is_err() {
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

    /// Listens to the resources that the session's client wants to hear of now.
    fn follow(&mut self) {
        if let Some(subscribed) = &mut self.subscribed {
            let wanted = subscribed.borrow_and_update().clone();
            self.updates.follow(&wanted);
        }
    }

    /// Compares what the caller may use with the last look, and tells of the lists that are others now. What nobody wants to know costs nothing.
    async fn compare(&mut self) -> Result<(), Error> {
        let wanted = [
            self.wanted.tools_list_changed,
            self.wanted.prompts_list_changed,
            self.wanted.resources_list_changed,
        ];
        if !wanted.contains(&true) {
            return Ok(());
        }
        let door = Arc::clone(&self.door);
        let handles = &door.front.handles;
        let caller = &self.visitor.caller;
        let view = handles.views.get(caller.tenant()).await?;
        let changes = self.view.take().and_then(|before| handles.calls.list_changes(caller, &before, &view));
        for (number, of) in LISTS.into_iter().enumerate() {
            if !wanted[number] {
                continue;
            }
            let list = match &changes {
                Some(changes) => {
                    let of_kind = |one: &&ToolSummary| {
                        one.traits.as_ref().map(|traits| traits.kind()).unwrap_or_default() == kind(of)
                    };
                    changes.iter().filter(of_kind).cloned().fold(self.lists[number], toggle)
                }
                None => door.all(&self.visitor, None, kind(of)).await?.into_iter().fold([0; 32], toggle),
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
