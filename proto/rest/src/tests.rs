use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::{Access, Operations};
use http::{HeaderMap, HeaderName, Method, header};
use proptest::prelude::*;
use prost::Message;
use prost_reflect::{DynamicMessage, Kind, MapKey, MessageDescriptor, Value};
use serde_json::{Value as Json, json};

use crate::{Api, Asked, Refusal, shape::Shapes};

/// Asks as a client would, and returns the RPC with what it is asked with.
fn ask(
    method: Method,
    target: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> Result<(String, DynamicMessage), Refusal> {
    let api = Api::load();
    let (path, query) = target.split_once('?').map_or((target, None), |(path, query)| (path, Some(query)));
    let found = api.find(&method, path)?;
    let mut all = HeaderMap::new();
    if !body.is_empty() {
        all.insert(header::CONTENT_TYPE, "application/json; charset=utf-8".parse().unwrap());
    }
    for (name, value) in headers {
        all.insert(name.parse::<HeaderName>().unwrap(), value.parse().unwrap());
    }
    let asked = Asked { query, headers: &all, body: body.as_bytes(), fresh_key: "fresh" };
    Ok((found.route.rpc.name().to_owned(), api.message(&found, &asked)?))
}

#[test]
fn a_call_reads_as_one_would_write_it() {
    let body = r#"{"args":{"text":"hi","n":[1,2.5]},"timeout_ms":500}"#;
    let (rpc, message) =
        ask(Method::POST, "/v1/sessions/s-1/tools/echo:call", &[("idempotency-key", "\"k1\"")], body)
            .unwrap();
    assert_eq!(rpc, "Invoke");
    let request: aesp_proto::v1::InvokeRequest = message.transcode_to().unwrap();
    assert_eq!((request.session_id.as_str(), request.invocation_id.as_str()), ("s-1", "k1"));
    assert_eq!(request.timeout_ms, 500);
    let call = request.call.unwrap();
    assert_eq!(call.name, "echo");
    assert_eq!(
        serde_json::from_slice::<Json>(&call.args_json).unwrap(),
        json!({"text": "hi", "n": [1, 2.5]})
    );
    // Without a key the call has one that nobody else has.
    let (_, message) = ask(Method::POST, "/v1/sessions/s-1/tools/echo:call", &[], "").unwrap();
    assert_eq!(message.get_field_by_name("invocation_id").unwrap().as_str(), Some("fresh"));
}

#[test]
fn a_query_says_what_a_body_would() {
    let target = "/v1/audit/events?limit=5&filter.event_types=AUTHENTICATION&filter.event_types=DATA_ACCESS\
        &filter.external=true&start_ms=-3&filter.text=a%20b%2Fc";
    let (rpc, message) = ask(Method::GET, target, &[], "").unwrap();
    assert_eq!(rpc, "QueryEvents");
    let request: aesp_proto::v1::QueryEventsRequest = message.transcode_to().unwrap();
    let filter = request.filter.unwrap();
    assert_eq!((request.page.unwrap().limit, request.start_ms), (5, -3));
    assert_eq!(
        (filter.event_types, filter.external, filter.text.as_str()),
        (vec![1, 8], Some(true), "a b/c")
    );
}

#[test]
fn a_change_names_the_version_that_it_was_made_of() {
    let change = |tag: &str, path: &str| ask(Method::PUT, path, &[("if-match", tag)], r#"{"value":"1"}"#);
    let (_, message) = change("\"7-abc\"", "/v1/config/k").unwrap();
    assert_eq!(message.get_field_by_name("expected_version").unwrap().as_u32(), Some(7));
    for (tag, path) in
        [("\"0-abc\"", "/v1/config/k"), ("*", "/v1/config/k"), ("\"7-abc\"", "/v1/tenants/t/quotas")]
    {
        assert!(change(tag, path).is_err(), "{tag} for {path}");
    }
}

#[test]
fn a_value_in_a_path_may_have_any_letters() {
    let (rpc, message) = ask(Method::GET, "/v1/config/a%3Ab%2Fc%20%C3%A9", &[], "").unwrap();
    assert_eq!(rpc, "GetConfigValue");
    assert_eq!(message.get_field_by_name("key").unwrap().as_str(), Some("a:b/c é"));
}

#[test]
fn what_is_wrong_is_said_with_its_place() {
    let say = |method, target: &str, body: &str| ask(method, target, &[], body).unwrap_err().to_string();
    let contract = r#"{"draft":{"policy_visible":[{"path":"/a"},{"path":7}]}}"#;
    assert_eq!(say(Method::POST, "/v1/contracts", contract), "draft/policy_visible/1/path: expected a text");
    let risk = say(Method::POST, "/v1/contracts", r#"{"draft":{"risk":"HUGE"}}"#);
    assert_eq!(risk, "draft/risk: expected one of RISK_UNSPECIFIED, LOW, MEDIUM, HIGH");
    let ttl = say(Method::POST, "/v1/sessions", r#"{"ttl_seconds":-1}"#);
    assert_eq!(ttl, "ttl_seconds: expected a whole number from 0 to 4294967295");
    assert!(
        say(Method::POST, "/v1/sessions", r#"{"ttl":1}"#).starts_with("`ttl` is unknown here; this takes ")
    );
    assert!(say(Method::POST, "/v1/sessions", "[]").contains("an object"));
    assert!(say(Method::POST, "/v1/sessions", "{").contains("no JSON"));
    assert!(say(Method::POST, "/v1/sessions?ttl_seconds=1", "").contains("no query"));
    assert!(say(Method::GET, "/v1/sessions", "{}").contains("no body"));
    assert!(say(Method::GET, "/v1/sessions?limit=1&limit=2", "").contains("twice"));
    assert!(say(Method::GET, "/v1/sessions?limit=many", "").contains("a whole number"));
    let both = r#"{"saml_token":"a","oauth_token":"b"}"#;
    assert!(say(Method::POST, "/v1/auth/login", both).contains("can't be given beside"));
    let deep = format!(r#"{{"args":{}{}}}"#, "[".repeat(200), "]".repeat(200));
    assert!(say(Method::POST, "/v1/sessions/s/tools/t:call", &deep).contains("recursion limit"));
    let key = ask(Method::POST, "/v1/sessions", &[("idempotency-key", "k")], "").unwrap_err();
    assert!(key.to_string().contains("calls of tools only"), "{key}");
    let text = ask(Method::POST, "/v1/sessions", &[("content-type", "text/plain")], "{}").unwrap_err();
    assert_eq!(text.status(), 415);
}

#[test]
fn an_unknown_path_is_distinguished_from_a_wrong_method() {
    let api = Api::load();
    let not_found =
        ["/v1", "/v1/", "/v1/sessions/", "/v1/sessions//tools", "/v1/sessions/a/b/c/d", "/v1/sessions/a:b"];
    for path in not_found {
        assert_eq!(api.find(&Method::GET, path).unwrap_err(), Refusal::Path, "{path}");
    }
    let Refusal::Method(mut allowed) = api.find(&Method::PATCH, "/v1/sessions").unwrap_err() else {
        panic!()
    };
    allowed.sort_by_key(ToString::to_string);
    assert_eq!(allowed, [Method::GET, Method::POST]);
    assert_eq!(api.find(&Method::HEAD, "/v1/sessions").unwrap().route.rpc.name(), "ListSessions");
}

#[test]
fn every_rpc_of_clients_is_in_the_document_once_and_reachable() {
    let api = Api::load();
    let document: Json = serde_json::from_slice(&api.document()).unwrap();
    let mut described = BTreeMap::new();
    let mut names = BTreeSet::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let name = operation["operationId"].as_str().unwrap();
            assert!(names.insert(name), "two operations are called {name}");
            let rpc = operation["x-aesp-rpc"].as_str().unwrap();
            assert!(described.insert(rpc, (method, path)).is_none(), "{rpc} is there twice");
            // What is written like this leads there.
            let method = method.to_ascii_uppercase().parse().unwrap();
            let found = api.find(&method, &path.replace(['{', '}'], "")).unwrap();
            assert_eq!(found.route.grpc_path().as_str(), rpc, "{path}");
        }
    }
    let operations = Operations::load();
    let streams = ["/aesp.v1.RuntimeService/Connect", "/aesp.v1.PeerService/Link"];
    let public = operations
        .iter()
        .filter(|(_, operation)| matches!(operation.access, Access::Authorized | Access::Public));
    let public: BTreeSet<_> = public.map(|(path, _)| path).filter(|path| !streams.contains(path)).collect();
    assert_eq!(public, described.keys().copied().collect());
    let permission = &document["paths"]["/v1/sessions"]["post"]["x-aesp-permission"];
    assert_eq!(permission, "session.create");
}

#[test]
fn what_stands_in_a_query_or_path_is_a_text_or_a_number() {
    for route in Api::load().routes {
        let in_query = if route.has_body() { Vec::new() } else { route.members.0.into_values().collect() };
        for way in in_query.iter().chain(&route.bound) {
            let field = &way.last().unwrap().descriptor;
            let fits = !field.is_map() && !matches!(field.kind(), Kind::Message(_));
            assert!(fits, "{} has {} outside of a body", route.rpc.full_name(), field.full_name());
        }
    }
}

/// Makes a message of numbers that look random.
fn any_message(
    shapes: &Shapes,
    message: &MessageDescriptor,
    next: &mut dyn FnMut() -> u64,
    depth: u8,
) -> DynamicMessage {
    let mut made = DynamicMessage::new(message.clone());
    for field in shapes.of(message) {
        if next().is_multiple_of(3) || (depth == 0 && matches!(field.descriptor.kind(), Kind::Message(_))) {
            continue;
        }
        let mut single = |kind: &Kind| match kind {
            _ if field.is_document => {
                let text = json!({ "a": [next(), null, "é\n"] }).to_string();
                if *kind == Kind::String { Value::String(text) } else { Value::Bytes(text.into()) }
            }
            Kind::Message(inner) => Value::Message(any_message(shapes, inner, next, depth - 1)),
            Kind::Enum(names) => {
                let values: Vec<_> = names.values().map(|value| value.number()).collect();
                Value::EnumNumber(values[next() as usize % values.len()])
            }
            Kind::String => Value::String(format!("{:x}\u{0}\"ü", next())),
            Kind::Bytes => Value::Bytes(next().to_be_bytes().to_vec().into()),
            Kind::Bool => Value::Bool(next().is_multiple_of(2)),
            Kind::Double => Value::F64(next() as f64 / 7.0),
            Kind::Int64 => Value::I64(next() as i64),
            Kind::Uint32 => Value::U32(next() as u32),
            Kind::Uint64 => Value::U64(next()),
            other => panic!("no field has been {other:?} so far"),
        };
        let kind = field.descriptor.kind();
        let value = match &kind {
            Kind::Message(entry) if field.descriptor.is_map() => {
                let value = single(&entry.map_entry_value_field().kind());
                Value::Map([(MapKey::String("k".into()), value)].into())
            }
            kind if field.descriptor.is_list() => Value::List(vec![single(kind), single(kind)]),
            kind => single(kind),
        };
        made.set_field(&field.descriptor, value);
    }
    made
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]
    /// Of every message of the interface.
    #[test]
    fn a_message_survives_json(seed: u64) {
        let api = Api::load();
        let mut state = seed;
        // SplitMix64.
        let mut next = || {
            state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
            let mixed = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
            (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb)
        };
        for route in &api.routes {
            for message in [route.rpc.input(), route.rpc.output()] {
                let made = any_message(&api.shapes, &message, &mut next, 4);
                let read = api.shapes.read(&message, api.shapes.write(&made)).unwrap();
                let made = made.encode_to_vec();
                let read = read.encode_to_vec();
                let decode = |bytes: &[u8]| DynamicMessage::decode(message.clone(), bytes).unwrap();
                prop_assert_eq!(decode(&made), decode(&read));
            }
        }
    }
}
