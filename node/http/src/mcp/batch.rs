//! JSON-RPC batches, which MCP revision 2025-03-26 allows.
//!
//! Source: MCP 2025-03-26, Transports, "Sending Messages to the Server"; JSON-RPC 2.0 §6.

use std::sync::Arc;

use aesp_mcp::{Refusal, Revision};
use axum::{
    body::{Body, Bytes, to_bytes},
    http::StatusCode,
    response::{IntoResponse, Response},
};
use futures::{
    StreamExt,
    stream::{self, FuturesUnordered},
};

use super::{
    endpoint::{Endpoint, json},
    events::{as_events, is_events, streamed},
    outage,
    post::Post,
};
use crate::login::HttpCaller;

impl Endpoint {
    /// Serves the messages concurrently, each as if it had come alone. The answers are one array, unless one of them streams: then all are events.
    pub(super) async fn batch(
        self: &Arc<Self>,
        post: Post,
        client: HttpCaller,
        body: &[u8],
        all: Vec<Bytes>,
    ) -> Response {
        let headers = post.headers();
        let mut revision = match headers.revision() {
            Ok(revision) => revision,
            Err(why) => return self.malformed(&post, None, &why),
        };
        if let Some(session) = headers.session
            && revision.has_sessions()
        {
            match self.sessions.terms(&client, session).await {
                Ok(terms) => revision = terms.revision.unwrap_or(revision),
                Err(error) if self.is_outage(&error) => {
                    return outage::refuse(&post.parts.headers, body, &error);
                }
                Err(error) => return post.failed(&error),
            }
        }
        if revision != Revision::Batching {
            let why = format!("revision {} has no batches; send each message by itself", revision.as_str());
            return self.malformed(&post, None, &Refusal::invalid_request(why));
        }
        let post = Arc::new(Post { batched: true, ..post });
        let serve = |(place, message): (usize, Bytes)| {
            let endpoint = Arc::clone(self);
            let post = Arc::clone(&post);
            let client = client.clone();
            async move { (place, Box::pin(endpoint.message(&post, client, &message)).await) }
        };
        let mut running: FuturesUnordered<_> = all.into_iter().enumerate().map(serve).collect();
        let mut done = Vec::new();
        while let Some((place, response)) = running.next().await {
            let streams = is_events(&response);
            done.push((place, response));
            if streams {
                let answers = stream::iter(done).chain(running).then(|(_, response)| as_events(response));
                let events = answers.flat_map_unordered(None, |events| events.into_body().into_data_stream());
                return streamed(Body::from_stream(events));
            }
        }
        done.sort_by_key(|(place, _)| *place);
        let mut answers = Vec::new();
        for (_, response) in done {
            // Notifications and responses have no answer.
            let body = to_bytes(response.into_body(), usize::MAX).await.unwrap_or_default();
            answers.extend((!body.is_empty()).then_some(body));
        }
        if answers.is_empty() {
            return StatusCode::ACCEPTED.into_response();
        }
        json(200, [&b"["[..], &answers.join(&b","[..]), b"]"].concat())
    }
}
