//! Relays a client's messages to the node that holds its stream, whichever node receives them.
//!
//! Calls go to the session's owner node, but a stream stays on the node that its client is connected to: only that node can withhold a part
//! at the last moment, or continue with a new owner. Cancellations, answers, log levels and subscriptions must therefore reach it.

use std::time::Duration;

use aesp_cluster::peer::Topic;
use aesp_mcp::Id;
use aesp_node_guard::forward::Conversations as _;
use aesp_proto::{
    Error, Incarnation, RequestId,
    v1::{
        CancelInvocationRequest, McpAnswer, McpSessionAsk, McpSessionFound, PeerAsk, mcp_session_ask::Said,
        peer_ask::Ask,
    },
};
use bytes::Bytes;
use futures::{StreamExt, stream::FuturesUnordered};
use prost::Message;
use tokio::time::timeout;
use tracing::debug;

use super::{endpoint::Endpoint, sessions::agent};
use crate::login::HttpCaller;

/// How long another node may take to say that it has heard.
const HEARD_WITHIN: Duration = Duration::from_secs(2);
/// The longest id or URI that goes to all nodes, so that no client fills the links between them.
pub(super) const RELAYED_BYTES: usize = 4_096;

impl Endpoint {
    /// Draws the id of a question to a client. It names this node, where the answer is waited for.
    pub(super) fn question_id(&self) -> String {
        let handles = &self.front.handles;
        format!("aesp-{}-{}", handles.ownership.own().0, RequestId::random(&handles.entropy))
    }

    /// Takes an answer: only a client that has the session can answer what it was asked there.
    pub(super) async fn answered(&self, client: &HttpCaller, session: &str, id: Id, result: Option<&str>) {
        let Some(id) = id.text() else { return };
        let Some(node) = id.split('-').nth(1).and_then(|node| node.parse().ok()) else { return };
        if self.sessions.of(client, Some(session)).await.is_ok() {
            let answer = McpAnswer { id, result_json: result.unwrap_or_default().to_owned() };
            self.relay(session, Said::Answer(answer), Some(Incarnation(node))).await;
        }
    }

    /// Cancels a request, whether its call runs or has yet to begin.
    pub(super) async fn cancel(&self, client: &HttpCaller, session: &str, id: Id) {
        let id = id.as_json().to_owned();
        if id.len() > RELAYED_BYTES || self.sessions.of(client, Some(session)).await.is_err() {
            return;
        }
        let Some(call) = self.relay(session, Said::RequestId(id), None).await else { return };
        // The request ends without a call.
        if call.invocation_id.is_empty() {
            return;
        }
        let request =
            CancelInvocationRequest { session_id: session.to_owned(), invocation_id: call.invocation_id };
        if let Err(status) = agent(client).cancel_invocation(request).await {
            debug!(code = Error::from_status(&status).code().as_str_name(), "a call was not cancelled");
        }
    }

    /// Asks once for what a session's client has said before: this node may not have been there then.
    pub(super) async fn recall(&self, session: &str) {
        let conversations = &self.front.conversations;
        // A node that has just started asks when it has links.
        let linked =
            self.front.handles.others.peers().is_some_and(|peers| !peers.connected().borrow().is_empty());
        if !linked || conversations.followed.get(session).is_some() {
            return;
        }
        if let Some(known) = Box::pin(self.relay(session, Said::Recall(true), None)).await {
            conversations.adopt(session, &known);
        }
        conversations.followed.insert(session.to_owned(), ());
    }

    /// Notifies this node and then the others, or `only` one, until one has what is sought.
    ///
    /// INVARIANT: the caller has checked whose session it is. The other nodes take its word.
    pub(super) async fn relay(
        &self,
        session: &str,
        said: Said,
        only: Option<Incarnation>,
    ) -> Option<McpSessionFound> {
        let ask = McpSessionAsk { session_id: session.to_owned(), said: Some(said) };
        let here = self.front.conversations.hear(&ask);
        if here.found {
            return Some(here);
        }
        let peers = self.front.handles.others.peers()?;
        let payload = Bytes::from(PeerAsk { ask: Some(Ask::McpSession(ask)) }.encode_to_vec());
        let mut nodes = peers.connected().borrow().to_vec();
        nodes.retain(|node| only.is_none_or(|only| only == *node));
        let mut answers = FuturesUnordered::new();
        for node in nodes {
            let answer = peers.request(node, Topic::Forward, payload.clone());
            answers.push(async move {
                let heard = timeout(HEARD_WITHIN, answer.ok()?.one()).await.ok()?.ok()?;
                McpSessionFound::decode(heard).ok()
            });
        }
        while let Some(answer) = answers.next().await {
            match answer {
                Some(known) if known.found => return Some(known),
                Some(_) => {}
                None => debug!("failed to relay an mcp client message to a node"),
            }
        }
        None
    }
}
