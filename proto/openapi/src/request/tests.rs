mod bodies;
mod data;
mod styles;

use serde_json::{Value, json};

use super::*;
use crate::{Document, Selection};

fn operations(mut document: Value) -> Vec<Operation> {
    if document.get("swagger").is_none() {
        document["openapi"] = "3.1.0".into();
    }
    let draft =
        Document::parse(document.to_string().as_bytes()).unwrap().draft(&Selection::default()).unwrap();
    assert_eq!(draft.skipped, []);
    draft.operations
}

fn get(path: &str, parameters: Value) -> Operation {
    operations(json!({"paths": {path: {"get": {"parameters": parameters}}}})).remove(0)
}

fn base_url() -> Url {
    "https://api.example.com".parse().unwrap()
}

fn made(operation: &Operation, arguments: impl ToString) -> Request {
    operation.request(&base_url(), &[], &arguments.to_string()).unwrap()
}

/// Returns the path and the query.
fn target(operation: &Operation, arguments: impl ToString) -> String {
    made(operation, arguments).url[url::Position::BeforePath..].to_owned()
}

#[track_caller]
fn assert_refused(operation: &Operation, arguments: impl ToString, cause: &str) {
    let arguments = arguments.to_string();
    match operation.request(&base_url(), &[], &arguments) {
        Ok(request) => panic!("{arguments:.200} is sent to {}", request.url),
        Err(error) => assert!(error.to_string().contains(cause), "{arguments:.200}: {error}"),
    }
}

#[test]
fn the_path_follows_that_of_the_base_url_and_keeps_its_final_slash() {
    for (base, path, expected) in [
        ("https://a.example/v1", "/pets/", "https://a.example/v1/pets/"),
        ("https://a.example/v1/", "/pets", "https://a.example/v1/pets"),
        ("http://a.example:81", "/", "http://a.example:81/"),
        ("https://a.example/v1?t=1#x", "/?Action=List", "https://a.example/v1/?t=1&Action=List"),
        ("https://a.example/a%2Fb", "/é $x/%41:100%", "https://a.example/a%2Fb/%C3%A9%20$x/%41:100%25"),
    ] {
        assert_eq!(
            get(path, json!([])).request(&base.parse().unwrap(), &[], "").unwrap().url.as_str(),
            expected
        );
    }
    let mail = get("/", json!([])).request(&"mailto:a@example.com".parse().unwrap(), &[], "{}");
    assert!(matches!(mail, Err(RequestError::Definition(_))));
}

#[test]
fn supplied_values_are_added_and_cannot_be_repeated() {
    let parameters = json!([{"name": "key", "in": "query"}, {"name": "X_Key", "in": "header"}, {"name": "a", "in": "cookie"}]);
    let operation = get("/", parameters);
    let supplied = [
        Supplied { location: Location::Query, name: "key", value: "a+b=" },
        Supplied { location: Location::Header, name: "X-Key", value: "k" },
        Supplied { location: Location::Header, name: "Accept", value: "text/csv" },
        Supplied { location: Location::Header, name: "Cookie", value: "x=1; a=2" },
        Supplied { location: Location::Cookie, name: "s", value: "a+b=" },
    ];
    let request = operation.request(&base_url(), &supplied, "{}").unwrap();
    assert_eq!(request.url.query(), Some("key=a%2Bb%3D"));
    assert_eq!(request.headers["cookie"], "x=1; a=2; s=a+b=");
    assert_eq!(request.headers["accept"], "text/csv");
    assert!(request.headers["x-key"].is_sensitive() && request.headers["cookie"].is_sensitive());
    for name in ["key", "X_Key", "a"] {
        let error = operation.request(&base_url(), &supplied, &json!({name: "x"}).to_string()).err();
        assert_eq!(error, Some(refused(name, "is set by the server's definition: leave it out")));
    }
}

#[test]
fn a_request_asks_for_the_documents_types_and_the_codings_that_are_read() {
    let answers = json!({"200": {"content": {"application/xml": {}, "application/json": {}}}});
    let range = json!([{"name": "Range", "in": "header"}]);
    let operation =
        operations(json!({"paths": {"/": {"post": {"parameters": range, "responses": answers}}}})).remove(0);
    let headers = made(&operation, "{}").headers;
    assert_eq!(headers["accept"], "application/json, application/xml;q=0.9");
    assert_eq!(headers["accept-encoding"], "gzip, deflate");
    assert_eq!(headers["content-length"], "0");
    assert!(!headers.contains_key("content-type"));
    assert_eq!(made(&operation, json!({"Range": "bytes=0-9"})).headers["accept-encoding"], "identity");
}

#[test]
fn missing_and_unknown_arguments_are_refused() {
    let operation = get("/{id}", json!([{"name": "q", "in": "query", "required": true}]));
    assert_refused(&operation, json!({"id": 1}), "the argument \"q\" is missing");
    assert_refused(&operation, json!({"id": 1, "q": 1, "body": 1}), "\"body\" is not one of this tool");
    assert_refused(&operation, "[]", "no JSON object");
}
