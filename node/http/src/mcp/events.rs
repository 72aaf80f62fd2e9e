//! Encodes responses as server-sent events.

use std::time::Duration;

use axum::{
    body::{Body, to_bytes},
    http::{HeaderName, StatusCode, header},
    response::{
        IntoResponse, Response,
        sse::{Event, KeepAlive, Sse},
    },
};
use futures::{Stream, stream};

const EVENTS: &str = "text/event-stream";
const SILENCE: Duration = Duration::from_secs(15);

/// Sends events as they come.
pub(super) fn events_response(events: impl Stream<Item = Result<Event, !>> + Send + 'static) -> Response {
    streamed(Sse::new(events).keep_alive(KeepAlive::new().interval(SILENCE)).into_response().into_body())
}

/// Sends a body that consists of events, through proxies that would gather them too.
pub(super) fn streamed(body: Body) -> Response {
    let buffering = HeaderName::from_static("x-accel-buffering");
    let headers = [(header::CONTENT_TYPE, EVENTS), (header::CACHE_CONTROL, "no-cache"), (buffering, "no")];
    (headers, body).into_response()
}

/// Makes an event of a message. Line breaks between its tokens, which a tool may have put there, would be more than one line.
pub(super) fn event(json: &[u8]) -> Event {
    let text = String::from_utf8_lossy(json).replace(['\r', '\n'], " ");
    Event::default().data(text)
}

pub(super) fn is_events(response: &Response) -> bool {
    response.headers().get(header::CONTENT_TYPE).is_some_and(|media| media == EVENTS)
}

/// Turns an answer of JSON into a stream of one event, with the same other headers. A stream, or no answer, stays as it is.
pub(super) async fn as_events(response: Response) -> Response {
    if is_events(&response) || response.status() == StatusCode::ACCEPTED {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let json = to_bytes(body, usize::MAX).await.unwrap_or_default();
    let mut events = events_response(stream::iter([Ok(event(&json))]));
    parts.headers.remove(header::CONTENT_TYPE);
    events.headers_mut().extend(parts.headers);
    events
}
