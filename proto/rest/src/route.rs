use aesp_proto::{Access, Operation};
use http::{HeaderMap, Method, header, uri::PathAndQuery};
use prost_reflect::{DynamicMessage, MessageDescriptor, MethodDescriptor};
use serde_json::{Map, Value as Json};

use crate::{
    Invalid, Refusal,
    members::{Members, Way, place},
    query,
    shape::Shapes,
    template::Template,
};

/// The header that makes a call happen once. Its field in a request is `invocation_id`.
///
/// Source: draft-ietf-httpapi-idempotency-key-header.
pub(crate) const IDEMPOTENCY_KEY: &str = "Idempotency-Key";
/// The header by which a stream goes on behind the event that its client saw last. Its field in a request is `cursor`.
///
/// Source: the HTML standard, server-sent events.
pub(crate) const LAST_EVENT_ID: &str = "Last-Event-ID";

/// The field that a change names the version in that it was made of, and that of what is read.
const EXPECTED_VERSION: &str = "expected_version";
const VERSION: &str = "version";

/// An RPC as HTTP asks for it.
#[derive(Debug)]
pub struct Route {
    pub(crate) method: Method,
    pub(crate) template: Template,
    pub(crate) rpc: MethodDescriptor,
    pub(crate) operation: Operation,
    grpc: PathAndQuery,
    /// The fields in the path, in its order.
    pub(crate) bound: Vec<Way>,
    /// What stands in the body, or in the query of a method without one.
    pub(crate) members: Members,
    pub(crate) idempotency_key: Option<Way>,
    pub(crate) last_event_id: Option<Way>,
    /// Its answer has a version, which a change of the same may name.
    pub(crate) is_versioned: bool,
}

/// What a request brings beside its method and path.
#[derive(Clone, Copy, Debug)]
pub struct Asked<'a> {
    /// The query, as it came.
    pub query: Option<&'a str>,
    /// The headers.
    pub headers: &'a HeaderMap,
    /// The whole body.
    pub body: &'a [u8],
    /// Stands for an idempotency key where the client gives none, and is never the same again.
    pub fresh_key: &'a str,
}

impl Route {
    /// Reads what an RPC says of itself.
    ///
    /// # Panics
    /// If its method or path is none, or names a field that the request has not got: such a build must not serve.
    pub(crate) fn new(shapes: &Shapes, rpc: MethodDescriptor, operation: Operation, declared: &str) -> Self {
        let wrong = |what: &str| -> ! { panic!("{} declares `{declared}`: {what}", rpc.full_name()) };
        let Some((method, path)) = declared.split_once(' ') else { wrong("it is METHOD /PATH") };
        let Ok(method) = method.parse::<Method>() else { wrong("there is no such method") };
        let Some(template) = Template::parse(path) else { wrong("this is no path") };
        let input = rpc.input();
        let bound = template.fields().map(|names| way(shapes, &input, names));
        let Some(bound) = bound.collect::<Option<Vec<Way>>>() else { wrong("the request has no such field") };
        let in_query = !has_body(&method);
        let mut members = Members::of(shapes, &input, &template, in_query);
        let idempotency_key = if in_query { None } else { members.take("invocation_id") };
        let is_resumed = rpc.is_server_streaming() && members.0.contains_key("cursor");
        let last_event_id = is_resumed.then(|| members.0["cursor"].clone());
        let grpc = format!("/{}/{}", rpc.parent_service().full_name(), rpc.name());
        let Ok(grpc) = PathAndQuery::try_from(grpc) else { wrong("the RPC has no path of its own") };
        Self {
            method,
            template,
            rpc,
            operation,
            grpc,
            bound,
            members,
            idempotency_key,
            last_event_id,
            is_versioned: false,
        }
    }

    /// Returns whether it changes what `read` reads, and so may be given the version that it expects.
    pub(crate) fn changes(&self, read: &Self) -> bool {
        self.members.0.contains_key(EXPECTED_VERSION)
            && self.template == read.template
            && read.rpc.output().get_field_by_name(VERSION).is_some()
    }

    /// Returns where the RPC is for gRPC.
    #[must_use]
    pub fn grpc_path(&self) -> PathAndQuery {
        self.grpc.clone()
    }

    /// Returns the type of its answers.
    #[must_use]
    pub fn output(&self) -> MessageDescriptor {
        self.rpc.output()
    }

    /// Returns whether it answers with a stream of events.
    #[must_use]
    pub fn is_stream(&self) -> bool {
        self.rpc.is_server_streaming()
    }

    /// Returns whether it only reads, so that its answer may be compared with what the client has.
    #[must_use]
    pub fn is_read(&self) -> bool {
        self.method == Method::GET
    }

    /// Returns whether it comes before authentication.
    #[must_use]
    pub fn is_public(&self) -> bool {
        self.operation.access == Access::Public
    }

    pub(crate) fn has_body(&self) -> bool {
        has_body(&self.method)
    }

    /// Makes the request's message of `values`, which stand in the path, and of what was asked.
    pub(crate) fn message(
        &self,
        shapes: &Shapes,
        values: &[String],
        asked: &Asked<'_>,
    ) -> Result<DynamicMessage, Refusal> {
        let given = self.given(asked)?;
        let mut message = DynamicMessage::new(self.rpc.input());
        self.members.set(shapes, &mut message, given)?;
        for (way, text) in self.bound.iter().zip(values) {
            let Some(field) = way.last() else { continue };
            let json = query::from_text(&field.descriptor, text);
            place(shapes, &mut message, way, json).map_err(|invalid| invalid.inside(&field.name))?;
        }
        let key = self.header(asked, IDEMPOTENCY_KEY)?;
        match &self.idempotency_key {
            Some(way) => place(shapes, &mut message, way, key.unwrap_or(asked.fresh_key).into())?,
            // If the key were ignored, the client would assume that the request is safe to repeat.
            None if key.is_some() && !self.is_read() => {
                return Err(Invalid::new("an idempotency key holds for calls of tools only").into());
            }
            None => {}
        }
        if let Some(tag) = self.header(asked, header::IF_MATCH.as_str())? {
            self.expect(shapes, &mut message, tag).map_err(|invalid| invalid.inside("If-Match"))?;
        }
        if let Some(last) = self.header(asked, LAST_EVENT_ID)?
            && let Some(way) = &self.last_event_id
        {
            place(shapes, &mut message, way, last.into())?;
        }
        Ok(message)
    }

    /// Has a change refused unless the version is still that of `tag`, an `ETag` of what it changes.
    fn expect(&self, shapes: &Shapes, message: &mut DynamicMessage, tag: &str) -> Result<(), Invalid> {
        let Some(way) = self.members.0.get(EXPECTED_VERSION) else {
            return Err(Invalid::new("versions are not supported"));
        };
        match tag.split_once('-').and_then(|(version, _)| version.parse::<u32>().ok()) {
            None => Err(Invalid::expected("an ETag of what is changed")),
            // To these fields 0 says that any version will do.
            Some(0) if !way.iter().all(|field| field.descriptor.supports_presence()) => {
                Err(Invalid::new("this was never changed, so there is no version to compare"))
            }
            Some(version) => place(shapes, message, way, version.into()),
        }
    }

    /// Returns the members that the body or the query has.
    fn given(&self, asked: &Asked<'_>) -> Result<Map<String, Json>, Refusal> {
        let query = asked.query.unwrap_or_default();
        if !self.has_body() {
            if !asked.body.is_empty() {
                return Err(Invalid::new("this takes no body, but a query").into());
            }
            return Ok(query::parse(query, &self.members)?);
        }
        if !query.is_empty() {
            return Err(Invalid::new("this takes no query, but a body").into());
        }
        if asked.body.is_empty() {
            return Ok(Map::new());
        }
        if !asked.headers.get(header::CONTENT_TYPE).is_some_and(|value| is_json(value.as_bytes())) {
            return Err(Refusal::MediaType);
        }
        // With the bound on nesting that serde_json has by itself.
        match serde_json::from_slice(asked.body) {
            Ok(Json::Object(members)) => Ok(members),
            Ok(_) => Err(Invalid::expected("an object").into()),
            Err(error) => Err(Invalid::new(format!("the body is no JSON: {error}")).into()),
        }
    }

    fn header<'a>(&self, asked: &Asked<'a>, name: &str) -> Result<Option<&'a str>, Invalid> {
        let Some(value) = asked.headers.get(name) else { return Ok(None) };
        let text = value.to_str().map_err(|_| Invalid::expected("visible ASCII characters").inside(name))?;
        // Some write it as the string of a structured field.
        let bare = text.strip_prefix('"').and_then(|text| text.strip_suffix('"'));
        Ok(Some(bare.unwrap_or(text)))
    }
}

fn has_body(method: &Method) -> bool {
    matches!(*method, Method::POST | Method::PUT | Method::PATCH)
}

fn way(shapes: &Shapes, message: &MessageDescriptor, names: &[String]) -> Option<Way> {
    let (first, rest) = names.split_first()?;
    let field = shapes.of(message).iter().find(|field| field.descriptor.name() == first)?;
    let mut way = vec![field.clone()];
    if !rest.is_empty() {
        way.extend(self::way(shapes, field.descriptor.kind().as_message()?, rest)?);
    }
    Some(way)
}

/// Returns whether a content type is JSON, in whatever dialect and with whatever parameters.
fn is_json(content_type: &[u8]) -> bool {
    let essence = content_type.split(|byte| *byte == b';').next().unwrap_or_default().trim_ascii();
    let essence = essence.to_ascii_lowercase();
    essence == b"application/json" || (essence.starts_with(b"application/") && essence.ends_with(b"+json"))
}
