use super::*;

const VALUES: [&str; 3] = [r#""blue""#, r#"["blue", "black", "brown"]"#, r#"{"R": 100, "G": 200, "B": 150}"#];

fn color(place: &str, style: &str, explode: bool) -> Operation {
    let path = if place == "path" { "/{color}" } else { "/" };
    get(path, json!([{"name": "color", "in": place, "style": style, "explode": explode}]))
}

fn with_color(value: &str) -> String {
    format!(r#"{{"color": {value} }}"#)
}

/// Source: OpenAPI 3.1.2, "Style Examples".
#[test]
fn paths_and_queries_are_written_as_the_specification_shows() {
    for (style, explode, expected) in [
        ("matrix", false, [";color=blue", ";color=blue,black,brown", ";color=R,100,G,200,B,150"]),
        ("matrix", true, [";color=blue", ";color=blue;color=black;color=brown", ";R=100;G=200;B=150"]),
        ("label", false, [".blue", ".blue,black,brown", ".R,100,G,200,B,150"]),
        ("label", true, [".blue", ".blue.black.brown", ".R=100.G=200.B=150"]),
        ("simple", false, ["blue", "blue,black,brown", "R,100,G,200,B,150"]),
        ("simple", true, ["blue", "blue,black,brown", "R=100,G=200,B=150"]),
        ("form", false, ["?color=blue", "?color=blue,black,brown", "?color=R,100,G,200,B,150"]),
        ("form", true, ["?color=blue", "?color=blue&color=black&color=brown", "?R=100&G=200&B=150"]),
        (
            "spaceDelimited",
            false,
            ["?color=blue", "?color=blue%20black%20brown", "?color=R%20100%20G%20200%20B%20150"],
        ),
        (
            "pipeDelimited",
            false,
            ["?color=blue", "?color=blue%7Cblack%7Cbrown", "?color=R%7C100%7CG%7C200%7CB%7C150"],
        ),
    ] {
        let operation = color(if expected[0].starts_with('?') { "query" } else { "path" }, style, explode);
        assert_eq!(VALUES.map(|value| target(&operation, with_color(value))[1..].to_owned()), expected);
    }
}

#[test]
fn headers_are_not_encoded_and_cookies_are() {
    for (place, name, explode, expected) in [
        ("header", "color", false, ["blue", "blue,black,brown", "R,100,G,200,B,150"]),
        ("header", "color", true, ["blue", "blue,black,brown", "R=100,G=200,B=150"]),
        ("cookie", "cookie", false, ["color=blue", "color=blue,black,brown", "color=R,100,G,200,B,150"]),
        (
            "cookie",
            "cookie",
            true,
            ["color=blue", "color=blue; color=black; color=brown", "R=100; G=200; B=150"],
        ),
    ] {
        let operation = color(place, "form", explode);
        assert_eq!(VALUES.map(|value| made(&operation, with_color(value)).headers[name].clone()), expected);
    }
    let value = json!({"color": "W/\"a, b\"; c"});
    assert_eq!(made(&color("header", "simple", false), &value).headers["color"], "W/\"a, b\"; c");
    assert_eq!(
        made(&color("cookie", "form", true), &value).headers["cookie"],
        "color=W%2F%22a%2C%20b%22%3B%20c"
    );
}

#[test]
fn a_deep_object_nests_to_any_depth() {
    let operation = color("query", "deepObject", true);
    assert_eq!(
        target(&operation, with_color(VALUES[2])),
        "/?color%5BR%5D=100&color%5BG%5D=200&color%5BB%5D=150"
    );
    let nested = target(&operation, with_color(r#"{"a": [{"b": true}, "c"], "d": null}"#));
    assert_eq!(nested.replace("%5B", "[").replace("%5D", "]"), "/?color[a][0][b]=true&color[a][1]=c");
}

#[test]
fn deeper_values_repeat_their_key_or_become_json_or_are_refused() {
    let exploded = color("query", "form", true);
    assert_eq!(
        target(&exploded, with_color(r#"{"page": 0, "sort": ["a,asc", "b"]}"#)),
        "/?page=0&sort=a%2Casc&sort=b"
    );
    assert_eq!(target(&exploded, with_color(r#"[{ "a": 1 }]"#)), "/?color=%7B%22a%22%3A1%7D");
    assert_refused(&color("query", "form", false), with_color("[[1]]"), "array or object inside");
}

#[test]
fn swaggers_collection_formats_are_written() {
    for (place, format, expected) in [
        ("query", "csv", "/x?a=1,2"),
        ("query", "ssv", "/x?a=1%202"),
        ("query", "tsv", "/x?a=1%092"),
        ("query", "pipes", "/x?a=1%7C2"),
        ("query", "multi", "/x?a=1&a=2"),
        ("path", "tsv", "/1%092"),
        ("path", "pipes", "/1%7C2"),
    ] {
        let parameters = json!([{"name": "a", "in": place, "type": "array", "collectionFormat": format}]);
        let path = if place == "path" { "/{a}" } else { "/x" };
        let operation =
            operations(json!({"swagger": "2.0", "paths": {path: {"get": {"parameters": parameters}}}}))
                .remove(0);
        assert_eq!(target(&operation, json!({"a": [1, 2]})), expected);
    }
}

#[test]
fn content_is_a_document_in_each_place() {
    let parameter = |name: &str, place: &str, media_type: &str| json!({"name": name, "in": place, "content": {media_type: {}}});
    let parameters = [("p", "path"), ("q", "query"), ("h", "header")]
        .map(|(name, place)| parameter(name, place, "application/json"));
    let operation = get(
        "/{p}",
        json!([parameters[0], parameters[1], parameters[2], parameter("c", "cookie", "text/plain")]),
    );
    let request =
        made(&operation, "{\"p\": [1.50], \"q\": \"a b\", \"h\": {\n\"path\": \"/é 😀\"}, \"c\": \"a/b==\"}");
    assert_eq!(request.url.as_str(), "https://api.example.com/%5B1.50%5D?q=%22a%20b%22");
    assert_eq!(request.headers["h"], r#"{"path":"/\u00e9 \ud83d\ude00"}"#);
    assert_eq!(request.headers["cookie"], "c=a/b==");
}

#[test]
fn allow_reserved_keeps_what_cannot_end_the_value() {
    let operation = get("/", json!([{"name": "a", "in": "query", "allowReserved": true}]));
    assert_eq!(target(&operation, json!({"a": "x/y:z,@?=&k=1#;+%41"})), "/?a=x/y:z,@?=%26k=1%23%3B%2B%2541");
}

#[test]
fn numbers_keep_their_digits_and_an_integer_has_no_fraction() {
    let operation = get(
        "/{id}",
        json!([{"name": "id", "in": "path", "schema": {"type": "integer"}}, {"name": "n", "in": "query"}]),
    );
    assert_eq!(
        target(&operation, r#"{"id": 100000000000000000001, "n": 1.0}"#),
        "/100000000000000000001?n=1.0"
    );
    assert_eq!(target(&operation, r#"{"id": 7.0, "n": 1e+3}"#), "/7?n=1e%2B3");
}

#[test]
fn null_is_left_out_and_empty_values_are_sent() {
    let mut operation = color("query", "form", true);
    for (value, expected) in
        [("null", "/"), (r#""""#, "/?color="), ("[]", "/"), ("[null, false]", "/?color=false")]
    {
        assert_eq!(target(&operation, with_color(value)), expected);
    }
    assert_eq!(target(&color("query", "form", false), with_color("[]")), "/?color=");
    operation.parameters[0].required = true;
    assert_eq!(target(&operation, with_color("null")), "/?color=");
    assert_refused(&operation, with_color("[]"), "nothing would be sent");
}

#[test]
fn an_item_cannot_become_two() {
    assert_eq!(target(&color("query", "form", false), with_color(r#"["a,b", "c"]"#)), "/?color=a%2Cb,c");
    assert_eq!(target(&color("path", "label", true), with_color("[1.5, 2]")), "/.1%2E5.2");
    assert_refused(&color("query", "pipeDelimited", false), with_color(r#"["a|b"]"#), "two items");
    assert_refused(&color("header", "simple", false), with_color(r#"["a,b"]"#), "two items");
}
