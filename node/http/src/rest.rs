//! The REST endpoint: serves the RPCs of `aesp.v1` as HTTP and JSON under `/v1`. [`aesp_rest`] derives the routes from the descriptors.

use std::{error::Error as _, pin::pin, sync::Arc, time::Duration};

use aesp_call::{Caller, Resend, unknown_if_begun};
use aesp_node_api::services::UNAUTHENTICATED_BYTES;
use aesp_node_tls::PeerInfo;
use aesp_proto::{Error, ErrorCode, Id, kind, stall, warning};
use aesp_rest::{Api, Asked, Dynamic, Found, Refusal};
use axum::{
    Extension, Router,
    body::{Body, Bytes, to_bytes},
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, Method, StatusCode, header, request::Parts},
    response::{
        IntoResponse, Response,
        sse::{Event, KeepAlive, Sse},
    },
    routing::{any, get},
};
use futures::{Stream, StreamExt, stream};
use http_body_util::LengthLimitError;
use prost_reflect::{DynamicMessage, MessageDescriptor};
use tonic::{Status, Streaming, client::Grpc};

use super::{
    Front, console,
    inside::AsClient,
    login::HttpCaller,
    problem::{described, problem, problem_as},
    unknown_route,
};

/// How long a client may take to send a request.
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// The document is that of the build, which may be another one after an upgrade.
const DOCUMENT_CACHE: &str = "public, max-age=300";
/// The RPCs that need no permission and still a caller, who may come with an API key as everywhere else.
const NEED_A_CALLER: [&str; 4] = ["/WhoAmI", "/GetNames", "/GetPermittedActions", "/GetClientConfigurations"];
const INVOKE: &str = "/aesp.v1.AgentService/Invoke";

/// Serves the RPCs, to requests of at most `message_bytes`.
pub(super) fn router(front: Front, message_bytes: usize) -> Router {
    Router::new().route("/v1/openapi.json", get(document)).route("/v1/{*path}", any(serve)).with_state(Rest {
        front,
        api: Arc::new(Api::load()),
        message_bytes,
    })
}

#[derive(Clone)]
struct Rest {
    front: Front,
    api: Arc<Api>,
    message_bytes: usize,
}

async fn document(State(rest): State<Rest>) -> Response {
    let headers = [(header::CONTENT_TYPE, "application/json"), (header::CACHE_CONTROL, DOCUMENT_CACHE)];
    (headers, rest.api.document()).into_response()
}

async fn serve(
    State(rest): State<Rest>,
    Extension(mut peer): Extension<PeerInfo>,
    request: Request,
) -> Response {
    let (mut parts, body) = request.into_parts();
    let found = match rest.api.find(&parts.method, parts.uri.path()) {
        Ok(found) => found,
        Err(refusal) => {
            if matches!(refusal, Refusal::Path) {
                unknown_route::record(&rest.front, &peer);
            }
            return refused(refusal, &parts.method);
        }
    };
    if let Err(error) = console::authorize(&rest.front, &mut parts.headers, &mut peer).await {
        return problem(&error);
    }
    // Unauthenticated clients get a smaller size limit.
    let needs_caller = NEED_A_CALLER.iter().any(|rpc| found.route.grpc_path().as_str().ends_with(rpc));
    let (caller, services, most) = if found.route.is_public() && !needs_caller {
        (None, rest.front.inside.as_client(&parts.headers, &peer), UNAUTHENTICATED_BYTES)
    } else {
        match rest.front.authenticate(&parts.headers, &peer).await {
            Ok(client) => (Some(client.caller), client.services, rest.message_bytes),
            Err(error) => return problem(&error),
        }
    };
    match read(body, most).await {
        Ok(body) => rest.answer(&found, &parts, caller, services, &body).await,
        Err(refused) => refused,
    }
}

/// Reads a body of at most `most` bytes, within a time limit.
pub(crate) async fn read(body: Body, most: usize) -> Result<Bytes, Response> {
    let reading = pin!(to_bytes(body, most));
    match stall::timeout(BODY_TIMEOUT, reading).await {
        Ok(Ok(bytes)) => Ok(bytes),
        Ok(Err(error)) if error.source().is_some_and(|source| source.is::<LengthLimitError>()) => {
            let error = Error::invalid(format!("the body is larger than {most} bytes"));
            Err(problem_as(StatusCode::PAYLOAD_TOO_LARGE, &error.remedy("send less at once")))
        }
        Ok(Err(_)) => Err(problem(&Error::invalid("the body broke off").remedy("send the request again"))),
        Err(_) => {
            let error = Error::new(ErrorCode::DeadlineExceeded, "the body took too long to arrive");
            Err(problem_as(StatusCode::REQUEST_TIMEOUT, &error.remedy("send the request again")))
        }
    }
}

/// A browser joins repeated headers with commas, so the console gets those within a warning escaped.
fn warning_header(text: &str, request: &HeaderMap) -> Option<HeaderValue> {
    let comma = if console::is_from_console(request) { r"\u{2c}" } else { "," };
    HeaderValue::from_str(&text.replace(',', comma)).ok()
}

impl Rest {
    async fn answer(
        &self,
        found: &Found<'_>,
        parts: &Parts,
        caller: Option<Caller>,
        services: AsClient,
        body: &[u8],
    ) -> Response {
        let fresh_key = Id::<kind::Request>::random(&self.front.handles.entropy).to_string();
        let query = parts.uri.query();
        let headers = &parts.headers;
        let message = match self.api.message(found, &Asked { query, headers, body, fresh_key: &fresh_key }) {
            Ok(message) => message,
            Err(refusal) => return refused(refusal, &parts.method),
        };
        let path = found.route.grpc_path();
        let output = found.route.output();
        let answer = if let Some(caller) = caller
            && path == INVOKE
        {
            Box::pin(self.invoke(HttpCaller { caller, services }, &message, output))
                .await
                .map(tonic::Response::new)
        } else {
            // What the Host says is as long as it is.
            let mut services = Grpc::new(services).max_decoding_message_size(usize::MAX);
            let Ok(()) = services.ready().await;
            let request = tonic::Request::new(message);
            let codec = Dynamic(output);
            if found.route.is_stream() {
                return match services.server_streaming(request, path, codec).await {
                    Ok(answers) => self.events(answers.into_inner(), fresh_key),
                    Err(status) => problem(&for_client(&status, &fresh_key)),
                };
            }
            services.unary(request, path, codec).await
        };
        match answer {
            Ok(answer) => {
                let mut response = self.api.answer(found, &parts.uri, headers, answer.get_ref());
                for text in warning::of(&answer).filter_map(|text| warning_header(text, headers)) {
                    response.headers_mut().append(warning::HEADER, text);
                }
                response.map(Body::from)
            }
            Err(status) => {
                let error = for_client(&status, &fresh_key);
                if error.code() == ErrorCode::StateConflict && headers.contains_key(header::IF_MATCH) {
                    return problem_as(StatusCode::PRECONDITION_FAILED, &error);
                }
                problem(&error)
            }
        }
    }

    async fn invoke(
        &self,
        mut client: HttpCaller,
        message: &DynamicMessage,
        output: MessageDescriptor,
    ) -> Result<DynamicMessage, Status> {
        let trace = client.caller.source().trace.or_else(|| self.front.handles.calls.tracer().sample());
        if let Some(context) = trace {
            client.caller.join_trace(context);
        }
        client.services.trace(trace, None);
        let response = client.invoke(&self.front, message.transcode_to().map_err(Error::internal)?).await?;
        let mut answer = DynamicMessage::new(output);
        answer.transcode_from(&response.answer).map_err(Error::internal)?;
        Ok(answer)
    }

    /// Sends each part as an event; then one named `end`, or `error` with what a refusal would have said.
    fn events(&self, answers: Streaming<DynamicMessage>, fresh_key: String) -> Response {
        let api = Arc::clone(&self.api);
        let parts = answers.map(move |part| match part {
            Ok(message) => Ok(api.event(&message)),
            Err(status) => Err(Status::from(for_client(&status, &fresh_key))),
        });
        Sse::new(ended(parts)).keep_alive(KeepAlive::default()).into_response()
    }
}

/// Reads a refusal. A client that gave no `Idempotency-Key` would make a new call by retrying.
fn for_client(status: &Status, fresh_key: &str) -> Error {
    let error = Error::from_status(status);
    if error.told("invocation_id") == Some(fresh_key) {
        Resend::IdInHeader.advise(unknown_if_begun(error))
    } else {
        error
    }
}

type Part = Result<(String, Option<String>), Status>;

fn ended(parts: impl Stream<Item = Part> + Send) -> impl Stream<Item = Result<Event, !>> + Send {
    let parts = parts.map(Some).chain(stream::iter([None]));
    parts.scan(false, |is_over, part| {
        let event = match part {
            _ if *is_over => None,
            Some(Ok((data, None))) => Some(Event::default().data(data)),
            Some(Ok((data, Some(cursor)))) => Some(Event::default().data(data).id(cursor)),
            Some(Err(status)) => {
                *is_over = true;
                Some(
                    Event::default().event("error").data(described(&Error::from_status(&status)).to_string()),
                )
            }
            None => Some(Event::default().event("end").data("{}")),
        };
        std::future::ready(event.map(Ok))
    })
}

fn refused(refusal: Refusal, method: &Method) -> Response {
    let status = StatusCode::from_u16(refusal.status()).unwrap_or(StatusCode::BAD_REQUEST);
    let Refusal::Method(methods) = &refusal else { return problem_as(status, &refusal.into()) };
    let mut allowed: Vec<&str> = methods.iter().map(Method::as_str).collect();
    if allowed.contains(&"GET") {
        allowed.push("HEAD");
    }
    allowed.push("OPTIONS");
    let allowed = HeaderValue::from_str(&allowed.join(", ")).ok();
    let mut response = if *method == Method::OPTIONS {
        StatusCode::NO_CONTENT.into_response()
    } else {
        problem_as(status, &refusal.into())
    };
    response.headers_mut().extend(allowed.map(|allowed| (header::ALLOW, allowed)));
    response
}
