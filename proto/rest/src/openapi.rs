use std::collections::BTreeMap;

use prost_reflect::DescriptorPool;
use serde_json::{Map, Value as Json, json};

use crate::{
    Route,
    comments::Comments,
    members::Way,
    route::{IDEMPOTENCY_KEY, LAST_EVENT_ID},
    schema::Schemas,
    shape::Shapes,
};

const ABOUT: &str = "Agents call tools through the AESP Host, which decides, validates and records every call; administrators \
    look after everything else. Every operation is an RPC of `aesp.v1`; the two behave the same. Send `authorization: Bearer TOKEN` \
    with a token of `POST /v1/auth/token`, or connect with a bound client certificate.";

/// Describes every route in OpenAPI 3.1.
pub(crate) fn document(
    pool: &DescriptorPool,
    comments: &Comments,
    shapes: &Shapes,
    routes: &[Route],
) -> Json {
    let members = routes.iter().flat_map(|route| route.members.0.values());
    let mut schemas = Schemas::new(shapes, comments, members.filter_map(|way| way.last()));
    let mut paths: BTreeMap<String, Map<String, Json>> = BTreeMap::new();
    for route in routes {
        let path = paths.entry(route.template.documented()).or_default();
        path.insert(route.method.as_str().to_ascii_lowercase(), operation(route, comments, &mut schemas));
    }
    let mut schemas = schemas.finish();
    schemas.insert("Problem".into(), problem());
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "AESP Host",
            "version": env!("CARGO_PKG_VERSION"),
            "description": ABOUT,
            "license": { "name": "Apache-2.0", "identifier": "Apache-2.0" },
        },
        "servers": [{ "url": "/", "description": "The node that serves this document" }],
        "security": [{ "token": [] }, { "certificate": [] }],
        "tags": tags(pool, comments, routes),
        "paths": paths,
        "components": {
            "schemas": schemas,
            "responses": { "Problem": {
                "description": "The request was refused, or failed (RFC 9457)",
                "content": { "application/problem+json": { "schema": { "$ref": "#/components/schemas/Problem" } } },
            } },
            "securitySchemes": {
                "token": { "type": "http", "scheme": "bearer", "description": "An access token" },
                "certificate": { "type": "mutualTLS", "description": "A client certificate that is bound to an account" },
            },
        },
    })
}

fn tags(pool: &DescriptorPool, comments: &Comments, routes: &[Route]) -> Json {
    let served = pool.services().filter(|service| {
        routes.iter().any(|route| route.rpc.parent_service().full_name() == service.full_name())
    });
    let tag = |service: prost_reflect::ServiceDescriptor| {
        let file = service.parent_file();
        let about = comments.above(&file, service.path()).or_else(|| comments.of_file(&file));
        json!({ "name": subject(service.name()), "description": about.unwrap_or(service.name()) })
    };
    served.map(tag).collect()
}

fn operation(route: &Route, comments: &Comments, schemas: &mut Schemas<'_>) -> Json {
    let rpc = &route.rpc;
    let mut operation = json!({
        "operationId": rpc.name(),
        "tags": [subject(rpc.parent_service().name())],
        "summary": words(rpc.name()),
        "parameters": parameters(route, schemas),
        "responses": responses(route, schemas),
        "x-aesp-rpc": route.grpc_path().as_str(),
        "x-aesp-permission": route.operation.action,
    });
    if let Some(comment) = comments.above(&rpc.parent_file(), rpc.path()) {
        operation["description"] = comment.into();
    }
    if route.is_public() {
        operation["security"] = json!([]);
    }
    if route.has_body() && !route.members.0.is_empty() {
        let properties =
            route.members.0.iter().filter_map(|(name, way)| Some((name, schemas.field(way.last()?))));
        let properties: Map<String, Json> = properties.map(|(name, schema)| (name.clone(), schema)).collect();
        let schema = json!({ "type": "object", "properties": properties, "additionalProperties": false });
        operation["requestBody"] = json!({ "content": { "application/json": { "schema": schema } } });
    }
    operation
}

fn parameters(route: &Route, schemas: &mut Schemas<'_>) -> Json {
    let mut parameter = |name: &str, place: &str, way: &Way| {
        let mut schema = way.last().map(|field| schemas.field(field)).unwrap_or_default();
        let description = schema.as_object_mut().and_then(|schema| schema.remove("description"));
        if place == "path" && schema["type"] == "string" {
            schema["minLength"] = 1.into();
        }
        let mut parameter = json!({ "name": name, "in": place, "schema": schema });
        if let Some(description) = description {
            parameter["description"] = description;
        }
        if place == "path" {
            parameter["required"] = true.into();
        }
        parameter
    };
    let mut parameters = Vec::new();
    for way in &route.bound {
        let name = way.last().map_or("", |field| field.name.as_str());
        parameters.push(parameter(name, "path", way));
    }
    if !route.has_body() {
        parameters.extend(route.members.0.iter().map(|(name, way)| parameter(name, "query", way)));
    }
    for (name, way) in [(IDEMPOTENCY_KEY, &route.idempotency_key), (LAST_EVENT_ID, &route.last_event_id)] {
        parameters.extend(way.iter().map(|way| parameter(name, "header", way)));
    }
    parameters.into()
}

fn responses(route: &Route, schemas: &mut Schemas<'_>) -> Json {
    let answer = schemas.message(&route.output());
    let content = if route.is_stream() {
        // The last event is empty, or an error.
        let end = json!({ "type": "object", "maxProperties": 0 });
        let event_schema = json!({ "anyOf": [answer, end, { "$ref": "#/components/schemas/Problem" }] });
        let data = json!({ "type": "string", "contentMediaType": "application/json", "contentSchema": event_schema });
        let text = json!({ "type": "string" });
        let event = json!({
            "type": "object",
            "required": ["data"],
            "properties": { "event": text, "id": text, "data": data },
        });
        json!({ "text/event-stream": { "schema": event } })
    } else {
        json!({ "application/json": { "schema": answer } })
    };
    let about = if route.is_stream() { "Events, of which each has data like this" } else { "Done" };
    let problem = json!({ "$ref": "#/components/responses/Problem" });
    json!({ "200": { "description": about, "content": content }, "4XX": problem, "5XX": problem })
}

/// What an error looks like; the node writes it.
///
/// Source: RFC 9457.
fn problem() -> Json {
    json!({
        "type": "object",
        "required": ["type", "title", "status", "detail", "code", "correlation_id"],
        "properties": {
            "type": { "type": "string" },
            "title": { "type": "string" },
            "status": { "type": "integer" },
            "detail": { "type": "string", "description": "What happened" },
            "code": { "type": "string", "description": "Stable, the same as over gRPC" },
            "correlation_id": { "type": "string", "description": "Names the request in the Host's log" },
            "next": { "type": "string", "description": "What to do" },
            "decision_id": { "type": "string", "description": "Names the decision that refused" },
            "details": { "type": "object", "additionalProperties": { "type": "string" }, "description": "Values for programs, such as approval_id" },
            "retry_after_ms": { "type": "integer", "description": "When the same request may succeed" },
        },
    })
}

/// What a service is about: `EnterpriseAuditService` is about audits.
fn subject(service: &str) -> String {
    let name = service.strip_suffix("Service").unwrap_or(service);
    words(name.strip_prefix("Enterprise").unwrap_or(name))
}

/// Returns `CreateSession` as `Create session`.
fn words(name: &str) -> String {
    let mut text = String::new();
    for (place, letter) in name.char_indices() {
        if place > 0 && letter.is_uppercase() {
            text.push(' ');
            text.extend(letter.to_lowercase());
        } else {
            text.push(letter);
        }
    }
    text
}
