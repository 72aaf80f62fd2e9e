use super::*;

fn input_schema(body: Value, schemas: Value) -> Value {
    only(json!({"paths": {"/a": {"post": json_body(body)}}, "components": {"schemas": schemas}})).input_schema
}

fn defined(name: &str) -> Value {
    json!({ "$ref": format!("#/$defs/{name}") })
}

#[test]
fn older_and_careless_keywords_become_valid_ones() {
    let cases = [
        (
            json!({"type": "string", "nullable": true, "enum": ["a"]}),
            json!({"type": ["string", "null"], "enum": ["a", null]}),
        ),
        (
            json!({"type": "Integer", "x-nullable": true, "enum": ["1"]}),
            json!({"type": ["integer", "null"], "enum": [1, null]}),
        ),
        (
            json!({"minimum": 0, "exclusiveMinimum": true, "maximum": "9", "exclusiveMaximum": false}),
            json!({"exclusiveMinimum": 0, "maximum": 9}),
        ),
        (
            json!({"exclusiveMaximum": 1.5, "minimum": i64::MIN, "multipleOf": 0.01}),
            json!({"exclusiveMaximum": 1.5}),
        ),
        (
            json!({"type": "int", "required": true, "minLength": -1, "maxLength": 5.0, "allOf": [], "pattern": "("}),
            json!({"maxLength": 5}),
        ),
        (
            json!({"type": "array", "example": [], "examples": [], "x-a": 1, "xml": {}, "$id": "a"}),
            json!({"type": "array", "items": {}}),
        ),
        (json!({"items": [{}], "additionalItems": false}), json!({"prefixItems": [{}], "items": false})),
        (json!({"oneOf": [true], "anyOf": [false]}), json!({"anyOf": [false], "allOf": [{"anyOf": [true]}]})),
        (json!({"not": {"pattern": "("}, "required": ["a", "a", 1]}), json!({"required": ["a"]})),
        (
            json!({"properties": {"example": {"const": {"$ref": "a"}}, "$ref": {"title": "A"}}}),
            json!({"properties": {"example": {"const": {"$ref": "a"}}, "$ref": {"description": "A"}}}),
        ),
    ];
    for (written, expected) in cases {
        assert_eq!(input_schema(written, json!({}))["properties"]["body"], expected);
    }
}

#[test]
fn only_reachable_definitions_are_copied_and_cycles_stay() {
    let mut parent = reference("Node");
    parent["nullable"] = true.into();
    parent["description"] = "Its parent".into();
    let node = json!({"properties": {"parent": parent, "label": reference("a~1b%20c")}});
    let schema = input_schema(
        reference("Node"),
        json!({"Node": node, "a/b c": {"type": "string"}, "Unused": {"$ref": "other.json"}}),
    );
    let parent = json!({"anyOf": [defined("Node"), {"type": "null"}], "description": "Its parent"});
    let node = json!({"properties": {"parent": parent, "label": defined("a_1b_20c")}});
    assert_eq!(schema["properties"]["body"], node);
    assert_eq!(schema["$defs"], json!({"Node": node, "a_1b_20c": {"type": "string"}}));
}

#[test]
fn a_cycle_of_inheritance_is_cut() {
    let pet = json!({"required": ["kind"], "oneOf": [reference("Cat")]});
    let cat = json!({"allOf": [reference("Pet"), {"required": ["lives"]}]});
    let schema = input_schema(json!({"items": reference("Pet")}), json!({"Pet": pet, "Cat": cat}));
    let pet = json!({"required": ["kind"], "anyOf": [defined("Cat")]});
    assert_eq!(schema["$defs"], json!({"Pet": pet, "Cat": {"allOf": [{}, {"required": ["lives"]}]}}));
}

#[test]
fn what_only_answers_have_is_neither_offered_nor_required() {
    let base = json!({"properties": {"id": reference("Id"), "at": {"readOnly": true}, "name": {}}, "required": ["at", "name"]});
    let pet = json!({"allOf": [reference("Base"), {"required": ["id", "age"]}]});
    let schema = input_schema(pet, json!({"Base": base, "Id": {"readOnly": true}}));
    assert_eq!(schema["properties"]["body"]["allOf"][1], json!({"required": ["age"]}));
    assert_eq!(schema["$defs"], json!({"Base": {"properties": {"name": {}}, "required": ["name"]}}));
}

#[test]
fn ids_anchors_and_pasted_definitions_are_followed() {
    let with_own = |kind: &str| json!({"items": {"$ref": "#/$defs/Item"}, "$defs": {"Item": {"type": kind}}});
    let mut named = with_own("integer");
    named["$id"] = "https://example.com/named".into();
    let all = json!([reference("Pasted"), {"$ref": "https://example.com/named"}, {"$ref": "#flag"}]);
    let schemas =
        json!({"Pasted": with_own("string"), "Named": named, "Flag": {"$anchor": "flag", "type": "boolean"}});
    let schema = input_schema(json!({ "prefixItems": all }), schemas);
    let follow = |holder: &Value| schema.pointer(&holder["$ref"].as_str().unwrap()[1..]).unwrap();
    let items = &schema["properties"]["body"]["prefixItems"];
    assert_eq!(follow(&follow(&items[0])["items"])["type"], "string");
    assert_eq!(follow(&follow(&items[1])["items"])["type"], "integer");
    assert_eq!(follow(&items[2])["type"], "boolean");
}

#[test]
fn the_farthest_definitions_of_a_huge_schema_accept_anything() {
    let link = |number: usize| {
        let next = reference(&format!("S{}", number + 1));
        (
            format!("S{number}"),
            json!({"description": "x".repeat(1_000), "properties": {"a": next, "b": next}}),
        )
    };
    let schema = input_schema(reference("S0"), Value::Object((0..1_000).map(link).collect()));
    let count = schema["$defs"].as_object().unwrap().len();
    assert!((150..200).contains(&count), "{count}");
    assert_eq!(schema["$defs"]["S1"]["properties"]["a"], defined("S2"));
    assert_eq!(schema["$defs"][format!("S{count}")], json!({}));
}
