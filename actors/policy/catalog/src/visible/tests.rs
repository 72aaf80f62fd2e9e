use serde_json::{Map, json};

use super::*;

fn shown(parameters: &Value) -> Vec<(String, &'static str)> {
    let visible = read(&[default_visible()], parameters).unwrap();
    assert!(visible.iter().all(|one| one.redacted));
    // What `tool show` prints is accepted again, and means the same.
    let listed: Vec<_> = visible.iter().map(|one| entry(&one.path, one.cedar_type.as_str(), true)).collect();
    assert_eq!(read(&listed, parameters).unwrap(), visible);
    visible.into_iter().map(|one| (one.path, one.cedar_type.as_str())).collect()
}

fn entry(path: &str, cedar_type: &str, redacted: bool) -> v1::PolicyVisible {
    v1::PolicyVisible { path: path.into(), cedar_type: cedar_type.into(), redacted }
}

#[test]
fn scalars_and_lists_of_strings_are_shown_however_they_are_declared() {
    for (schema, expected) in [
        (json!({"type": "string"}), Some("String")),
        (json!({"type": ["string", "null"]}), Some("String")),
        (json!({"anyOf": [{"type": "integer"}, {"type": "null"}]}), Some("Long")),
        (json!({"oneOf": [{"type": "integer"}, {"type": "number"}]}), Some("Decimal")),
        (json!({"allOf": [{"$ref": "#/$defs/a%20flag"}]}), Some("Boolean")),
        (json!({"$ref": "#mode"}), Some("String")),
        (json!({"$ref": "urn:count"}), Some("Long")),
        (json!({"enum": ["a", null]}), Some("String")),
        (json!({"enum": [1, 2.5]}), Some("Decimal")),
        (json!({"const": 3}), Some("Long")),
        (json!({"type": "array", "items": {"$ref": "#/$defs/mode"}}), Some("Set<String>")),
        (
            json!({"anyOf": [{"type": "array", "items": {"type": "string"}}, {"type": "null"}]}),
            Some("Set<String>"),
        ),
        (json!({"type": "array", "items": {"type": "integer"}}), None),
        (json!({"type": "object"}), None),
        (json!({"$ref": "#/properties/a"}), None),
        (json!(true), None),
    ] {
        let definitions = json!({
            "a flag": {"type": "boolean"},
            "mode": {"$anchor": "mode", "enum": ["x"]},
            "count": {"$id": "urn:count", "type": "integer"},
        });
        let found = shown(&json!({"type": "object", "properties": {"a": schema}, "$defs": definitions}));
        assert_eq!(found, Vec::from_iter(expected.map(|name| ("/a".to_owned(), name))), "{schema}");
    }
}

#[test]
fn nested_objects_are_entered_and_recursive_ones_once() {
    let node = json!({"properties": {"a/b~": {"type": "string"}, "next": {"$ref": "#/$defs/node"}}});
    let nullable = json!({"anyOf": [{"$ref": "#/$defs/node"}, {"type": "null"}]});
    let parameters =
        json!({"properties": {"list": nullable, "type": {"type": "integer"}}, "$defs": {"node": node}});
    assert_eq!(shown(&parameters), [("/type".to_owned(), "Long"), ("/list/a~1b~0".to_owned(), "String")]);
    let declared = |pointer| Parameters(&parameters).declared(pointer);
    assert_eq!(declared("/list/next/next/a~1b~0"), Declared::As(CedarType::String));
    assert_eq!(declared("/lost"), Declared::Not);
}

#[test]
fn the_default_is_bounded() {
    let wide =
        |count| (0..count).map(|n| (format!("p{n}"), json!({"type": "string"}))).collect::<Map<_, _>>();
    assert_eq!(shown(&json!({"properties": wide(300)})).len(), 300);
    assert_eq!(shown(&json!({"properties": wide(1_200)})).len(), MAX_VISIBLE);
    let level = |n: usize| {
        let next = json!({"$ref": format!("#/$defs/{}", n + 1)});
        (n.to_string(), json!({"properties": {"a": next, "b": next, "c": {"type": "string"}}}))
    };
    let doubling = json!({"$ref": "#/$defs/0", "$defs": (0..60).map(level).collect::<Map<_, _>>()});
    assert_eq!(shown(&doubling)[..2], [("/c".to_owned(), "String"), ("/a/c".to_owned(), "String")]);
}

#[test]
fn a_listed_argument_goes_before_the_default_and_keeps_its_stored_form() {
    let parameters = json!({"properties": {"n": {"type": "integer"}, "s": {"type": "string"}}});
    let visible = read(&[default_visible(), entry("/n", "Decimal", false)], &parameters).unwrap();
    let stored = json!([{"path": "/n", "cedar_type": "Decimal"}, {"path": "/s", "cedar_type": "String", "redacted": true}]);
    assert_eq!(json!(visible), stored);
    assert!(read(&[entry("*", "String", false)], &parameters).unwrap_err().contains("takes no cedar_type"));
}
