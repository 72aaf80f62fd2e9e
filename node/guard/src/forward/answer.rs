use std::{sync::Arc, time::Duration};

use aesp_call::{Caller, Tracked, View};
use aesp_cluster::peer::{Answer, PeerError};
use aesp_proto::{
    Error, ErrorCode, SessionId, actions,
    v1::{ForwardedHead, forwarded_part::Part},
};
use axum::{body::Body, response::Response};
use bytes::Bytes;
use futures::{
    StreamExt,
    stream::{self, BoxStream},
};
use http::{HeaderMap, HeaderValue, StatusCode, header};
use http_body::Frame;
use http_body_util::{BodyStream, StreamBody};
use tonic::{Code, Status};

use super::{REPEATED_HEADER, about::call, gateway::Gateway, wire};

/// The whole answer of another node to a request that has one message as its answer.
pub(super) struct Gathered {
    head: ForwardedHead,
    frames: Vec<Frame<Bytes>>,
    ended: bool,
}

impl Gathered {
    pub(super) fn new(head: ForwardedHead) -> Self {
        Self { head, frames: Vec::new(), ended: false }
    }

    pub(super) fn add(&mut self, part: Part) {
        match part {
            Part::Data(data) => self.frames.push(Frame::data(data)),
            Part::Trailers(trailers) => {
                self.ended = true;
                self.frames.push(Frame::trailers(wire::headers_from_wire(Some(trailers))));
            }
            // They come first and alone; what comes of a peer that does otherwise is no whole answer.
            Part::Head(_) | Part::Elsewhere(_) => self.frames.clear(),
        }
    }

    /// Returns whether the response is complete: it ends in trailers, or its head carries the status.
    pub(super) fn is_whole(&self) -> bool {
        let names = |header: &aesp_proto::v1::ForwardedHeader| header.name == wire::STATUS_HEADER;
        let in_head = || self.head.headers.iter().flat_map(|headers| &headers.headers).any(names);
        self.ended || in_head()
    }

    /// Returns whether the response says only that the call's outcome is unknown.
    pub(super) fn is_outcome_unknown(&self) -> bool {
        let status = Status::from_header_map(&wire::headers_from_wire(self.head.headers.clone()));
        self.frames.is_empty()
            && status.is_some_and(|status| Error::from_status(&status).code() == ErrorCode::OutcomeUnknown)
    }

    /// Returns how long the owner worked.
    pub(super) fn served(&self) -> Duration {
        Duration::from_micros(self.head.served_us)
    }

    pub(super) fn response(self) -> Response {
        let frames = self.frames.into_iter().map(Ok::<_, !>);
        with_head(self.head, Body::new(StreamBody::new(stream::iter(frames))))
    }
}

/// An answer in parts on its way from the owner to the client.
pub(super) struct Passing {
    pub(super) gateway: Arc<Gateway>,
    pub(super) caller: Caller,
    pub(super) session: SessionId,
    /// The request.
    pub(super) body: Bytes,
    /// The permissions under which parts were last passed on.
    pub(super) checked_view: Option<Arc<View>>,
    pub(super) parts: Answer,
    pub(super) ended: bool,
    /// Lasts as long as the stream.
    pub(super) _span: Option<aesp_trace::Span>,
    pub(super) _tracked: Tracked,
}

impl Passing {
    pub(super) fn response(self, head: ForwardedHead) -> Response {
        let frames = stream::unfold(self, |mut passing| async move {
            let frame = passing.next().await?;
            Some((Ok::<_, !>(frame), passing))
        });
        with_head(head, Body::new(StreamBody::new(frames)))
    }

    async fn next(&mut self) -> Option<Frame<Bytes>> {
        if self.ended {
            return None;
        }
        let next = tokio::select! {
            next = self.parts.next() => next,
            cut = self.gateway.handles.calls.drain().cut() => Some(Err(PeerError::Refused(cut))),
        };
        let part = match next {
            Some(Ok(payload)) => wire::decode(payload),
            Some(Err(PeerError::Refused(error))) => Err(error),
            Some(Err(_)) => Err(lost()),
            // Trailers-only answers have their end in the head.
            None => {
                self.ended = true;
                return None;
            }
        };
        let permitted = match part {
            Ok(Part::Data(data)) => self.permitted().await.map(|()| Frame::data(data)),
            Ok(Part::Trailers(trailers)) => {
                self.ended = true;
                return Some(Frame::trailers(wire::headers_from_wire(Some(trailers))));
            }
            Ok(Part::Head(_) | Part::Elsewhere(_)) => Err(lost()),
            Err(error) => Err(error),
        };
        Some(permitted.unwrap_or_else(|error| {
            self.ended = true;
            let error = match call(&self.body) {
                Some(request) => self.gateway.handles.calls.unfinished(&self.caller, request, error),
                None => error,
            };
            Frame::trailers(end(error.correlated(&self.caller.source().correlation_id)))
        }))
    }

    /// Lets a part out if its session lives and the right to it still holds at this moment.
    ///
    /// INVARIANT R1: the owner permitted it before it was on its way.
    async fn permitted(&mut self) -> Result<(), Error> {
        let handles = &self.gateway.handles;
        // Until no right has changed while it was decided.
        let refusal = loop {
            handles.cluster.lease().resume().await?;
            // Ending a session changes no revision, so this node can learn of it only from the store.
            let lives = handles.sessions.lives(self.caller.tenant(), self.session).await?;
            if !handles.cluster.lease().is_held() {
                continue;
            }
            if !lives {
                break Error::from(aesp_session::Error::Invalid);
            }
            if !self.gateway.changed(&self.caller, self.checked_view.as_ref()) {
                return Ok(());
            }
            let now = handles.views.peek(self.caller.tenant());
            let request = call(&self.body).ok_or_else(|| Error::invalid("the request can't be read"))?;
            match handles.calls.may_pass_on(&self.caller, request, self.checked_view.as_deref()).await {
                Ok(()) => self.checked_view = now,
                Err(error) => break error,
            }
        };
        self.gateway.metrics.forwarded.with_label_values(&["withheld"]).inc();
        Err(self.gateway.withhold(&self.caller, &actions::TOOL_INVOKE, refusal).await)
    }
}

/// The frames of an answer.
type Frames = BoxStream<'static, Result<Frame<Bytes>, axum::Error>>;

/// Returns the answer to a repeated request as the rest of the first one, whose head has been sent.
pub(super) fn continuation(response: Response) -> Frames {
    let (mut head, body) = response.into_parts();
    let frames: Frames = if head.headers.contains_key(wire::STATUS_HEADER) {
        head.headers.remove(header::CONTENT_TYPE);
        stream::iter([Ok(Frame::trailers(head.headers))]).boxed()
    } else {
        BodyStream::new(body).boxed()
    };
    let mark = |mut frame: Frame<Bytes>| {
        if let Some(trailers) = frame.trailers_mut() {
            trailers.insert(REPEATED_HEADER, HeaderValue::from_static("true"));
        }
        frame
    };
    frames.map(move |frame| frame.map(mark)).boxed()
}

/// Replaces the error in a stream's trailers. That is where a stream has its refusal, because its head doesn't wait.
pub(super) fn map_final_error(
    response: Response,
    replace: impl Fn(Error) -> Error + Send + 'static,
) -> Response {
    let map = move |frame: Frame<Bytes>| match frame.trailers_ref().and_then(Status::from_header_map) {
        Some(status) if status.code() != Code::Ok => {
            Frame::trailers(end(replace(Error::from_status(&status))))
        }
        _ => frame,
    };
    response.map(|body| Body::new(http_body_util::BodyExt::map_frame(body, map)))
}

fn with_head(head: ForwardedHead, body: Body) -> Response {
    let status = u16::try_from(head.status).ok().and_then(|status| StatusCode::from_u16(status).ok());
    let headers = wire::headers_from_wire(head.headers);
    // A status in the head counts only if the head ends the stream (gRPC over HTTP/2, "Trailers-Only").
    let mut response =
        Response::new(if headers.contains_key(wire::STATUS_HEADER) { Body::empty() } else { body });
    *response.status_mut() = status.unwrap_or(StatusCode::OK);
    *response.headers_mut() = headers;
    response
}

/// Returns the trailers that end an answer in an error.
fn end(error: Error) -> HeaderMap {
    let response: Response = Status::from(error).into_http();
    let mut trailers = response.headers().clone();
    trailers.remove(header::CONTENT_TYPE);
    trailers
}

fn lost() -> Error {
    Error::new(ErrorCode::ServiceUnavailable, "the session's owner node was lost during the call")
        .retry_after(Duration::from_millis(500))
        .remedy("call again with the same invocation_id: completed work is not repeated")
}

#[cfg(test)]
mod tests {
    use http_body::Body as _;

    use super::*;

    #[tokio::test]
    async fn the_refusal_of_a_repeated_stream_becomes_its_trailers() {
        let frames: Vec<_> = continuation(Status::from(lost()).into_http()).collect().await;
        let [Ok(frame)] = &frames[..] else { panic!("{frames:?}") };
        let status = Status::from_header_map(frame.trailers_ref().unwrap()).unwrap();
        assert_eq!(Error::from_status(&status).code(), ErrorCode::ServiceUnavailable);
        assert!(status.metadata().contains_key(REPEATED_HEADER));
    }

    #[tokio::test]
    async fn only_an_error_is_replaced_at_the_end_of_a_stream() {
        let mut done = HeaderMap::new();
        done.insert("grpc-status", HeaderValue::from_static("0"));
        for (trailers, expected) in [(end(lost()), Code::Unknown), (done, Code::Ok)] {
            let frames = [Frame::data(Bytes::from_static(b"part")), Frame::trailers(trailers)];
            let body = Body::new(StreamBody::new(stream::iter(frames.map(Ok::<_, !>))));
            let unknown = |_: Error| Error::new(ErrorCode::OutcomeUnknown, "it may have run");
            let mapped = map_final_error(Response::new(body), unknown).into_body();
            let all = http_body_util::BodyExt::collect(mapped).await.unwrap();
            assert_eq!(Status::from_header_map(all.trailers().unwrap()).unwrap().code(), expected);
            assert_eq!(&all.to_bytes()[..], b"part");
        }
    }

    #[test]
    fn a_refusal_of_the_owner_ends_with_its_head() {
        let Part::Head(head) = wire::head(StatusCode::OK, &end(lost()), Duration::ZERO) else {
            panic!("another part")
        };
        assert!(Gathered::new(head).response().body().is_end_stream());
    }
}
