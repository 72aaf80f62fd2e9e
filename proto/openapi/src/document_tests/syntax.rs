use super::*;

fn refusal(bytes: impl AsRef<[u8]>) -> String {
    let draft = Document::parse(bytes.as_ref()).and_then(|document| document.draft(&Selection::default()));
    draft.unwrap_err().to_string()
}

const YAML: &str = "
openapi: 3.0
info: {title: Pets, version: 1.5}
x-shared: &shared
  tags: [pets]
  summary: Shared
  responses:
    200: {content: {text/csv: {}, application/json: {}}}
    404: {content: {text/html: {}}}
paths:
  /pets:
    get:
      <<: *shared
      summary: List pets
      operationId: 7
      x-integration: !Sub 'arn:${Region}'
      parameters:
        - {name: country, in: query, schema: {type: string, enum: [NO, 1, true, 007], maximum: .inf}}
    post: !include post.yaml
";

#[test]
fn yaml_is_read_with_its_anchors_numbers_and_tags() {
    let draft = draft_of(YAML);
    let [list] = draft.operations.as_slice() else { panic!("{draft:?}") };
    assert_eq!([&list.name, &list.title, &list.tags[0]], ["_7", "List pets", "pets"]);
    assert_eq!(list.accepts, ["application/json", "text/csv"]);
    assert_eq!(
        list.input_schema["properties"]["country"],
        json!({"type": "string", "enum": ["NO", "1", "true", "007"]})
    );
    assert!(draft.skipped[0].reason.contains("\"!include\" leads outside the document"), "{draft:?}");
    assert_eq!(Document::parse(YAML.as_bytes()).unwrap().version, "1.5");
}

#[test]
fn byte_order_marks_and_utf_16_are_read() {
    let marked = format!("\u{feff}{}", YAML.replace('\n', "\r\n"));
    assert_eq!(draft_of(&marked), draft_of(YAML));
    let wide: Vec<_> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(Document::parse(&wide).unwrap().title, "Pets");
    assert_eq!(names(&draft_of("\u{feff}{\"swagger\": 2.0, \"paths\": {\"/a\": {\"get\": {}}}}")), ["get_a"]);
    assert_eq!(names(&draft_of("{swagger: '2.0', paths: {/a: {get: {}},}}")), ["get_a"]);
}

#[test]
fn what_is_no_document_is_refused_with_its_cause() {
    for (text, cause) in [
        ("", "no member openapi"),
        ("{\"tools\": []}", "no member openapi"),
        ("<!DOCTYPE html>", "is HTML"),
        ("swaggerVersion: '1.2'", "has the version \"1.2\""),
        ("openapi: 4.0.0", "has the version \"4.0.0\""),
        ("{\"openapi\":\n\"3.0.0\"", "as JSON: EOF while parsing an object at line 2"),
        ("openapi: 3.0.0\npaths: [", "as YAML"),
        ("openapi: 3.0.0\npaths: [1]", "paths that are no object"),
        ("openapi: 3.0.0\npaths: {$ref: paths.yaml}", "leads outside the document"),
        ("openapi: 3.0.0\npaths:\n  /a: {get: {}}\n  /a: {put: {}}", "the path \"/a\" appears twice"),
    ] {
        assert!(refusal(text).contains(cause), "{text}: {}", refusal(text));
    }
    assert!(refusal(b"openapi: \xE9").contains("not UTF-8 at byte 9"));
}

#[test]
fn aliases_and_nesting_are_bounded() {
    let mut laughs = format!("openapi: 3.0.0\na0: &a0 {}\n", "x".repeat(1_000));
    for level in 1..30 {
        laughs += &format!("a{level}: &a{level} [*a{0}, *a{0}, *a{0}]\n", level - 1);
    }
    assert!(refusal(laughs).contains("repe"));
    assert!(refusal("a: &a [*a]").contains("recursion limit"));
    assert!(refusal(format!("a: {}", "[".repeat(100_000))).contains("brackets"));
    assert!(refusal("{\"a\":".repeat(20_000)).contains("recursion limit"));
}

#[test]
fn a_small_document_cannot_describe_unbounded_work() {
    let long = json!({"enum": ["x".repeat(210 << 10)]});
    let paths: serde_json::Map<_, _> = (0..400)
        .map(|number| (format!("/{number}"), json!({"post": json_body(reference("Long"))})))
        .collect();
    let document = json!({"openapi": "3.0.0", "paths": paths, "components": {"schemas": {"Long": long}}});
    assert!(refusal(document.to_string()).ends_with("choose fewer operations"));
    let few = Selection { paths: vec!["/19*".into()], ..Selection::default() };
    assert_eq!(
        Document::parse(document.to_string().as_bytes()).unwrap().draft(&few).unwrap().skipped.len(),
        11
    );
}

#[test]
fn allocations_grow_no_faster_than_the_document() {
    let allocated = |operations: usize| {
        let mut document = json!({"openapi": "3.0.0"});
        for number in 0..operations {
            let name = format!("S{number}");
            let mut operation = json_body(reference(&name));
            operation["operationId"] = "same".into();
            document["paths"][format!("/{number}/{{id}}")] = json!({ "post": operation });
            document["components"]["schemas"][&name] = json!({"properties": {"next": reference(&name)}});
        }
        let text = document.to_string();
        let read = || Document::parse(text.as_bytes()).unwrap().draft(&Selection::default()).unwrap();
        allocation_counter::measure(|| assert_eq!(read().operations.len(), operations))
    };
    let small = allocated(100);
    let large = allocated(800);
    assert!(large.bytes_total < 9 * small.bytes_total, "{small:?} {large:?}");
    assert!(large.bytes_max < 9 * small.bytes_max, "{small:?} {large:?}");
}

#[test]
fn an_operation_that_cannot_be_served_loses_only_itself() {
    let parameter = |parameter: Value| json!({"get": {"parameters": [parameter]}});
    let cases = [
        ("/a", json!({"$ref": "https://example.com/a.json"}), "leads outside"),
        ("/b", json!({"post": json_body(json!({"items": {"$ref": "file:///b.json"}}))}), "leads outside"),
        ("/c", json!({"post": json_body(reference("Missing"))}), "leads to nothing"),
        ("/d", json!({"post": json_body(reference("Circle"))}), "in a circle"),
        ("/e", json!({"trace": {}}), "TRACE is not served"),
        ("/f/%2E./g", json!({"get": {}}), "segment . or .."),
        ("/g/{id", json!({"get": {}}), "enclose no name"),
        ("/h", parameter(json!({"name": "a\r\nb", "in": "header"})), "no usable name"),
        ("/i", parameter(json!({"name": "a b", "in": "header"})), "can't be the name of a header"),
        ("/j", parameter(json!({"name": "a", "in": "query", "style": "matrix"})), "has the style \"matrix\""),
        (
            "/k",
            parameter(json!({"name": "X-HTTP-Method", "in": "header", "required": true})),
            "another operation",
        ),
        (
            "/l",
            json!({"get": {"servers": [{"url": "https://{tenant}.example.com"}]}}),
            "default for each variable",
        ),
        ("/m", json!({"post": json_body(json!({"enum": ["x".repeat(300 << 10)]}))}), "longer than 200 KiB"),
        ("https://example.com/n", json!({"get": {}}), "names a host"),
    ];
    let mut paths = json!({"/good": {"get": {"responses": {"200": {"$ref": "answers.json"}}}}, "x-note": 1});
    cases.iter().for_each(|(path, item, _)| paths[*path] = item.clone());
    let draft = draft(json!({"paths": paths, "components": {"schemas": {"Circle": reference("Circle")}}}));
    assert_eq!(names(&draft), ["get_good"]);
    assert_eq!(draft.skipped.len(), cases.len());
    for (skipped, (path, _, reason)) in draft.skipped.iter().zip(&cases) {
        assert!(skipped.path == *path && skipped.reason.contains(reason), "{skipped:?}");
    }
}

/// Each value of the corpus in turn is replaced with one of every other kind.
#[test]
fn no_wrong_value_breaks_a_promise() {
    fn pointers(value: &Value, at: &str, all: &mut Vec<String>) {
        all.push(at.to_owned());
        for (key, member) in value.as_object().into_iter().flatten() {
            pointers(member, &format!("{at}/{}", key.replace('/', "~1")), all);
        }
        for (index, item) in value.as_array().into_iter().flatten().enumerate() {
            pointers(item, &format!("{at}/{index}"), all);
        }
    }
    for name in ["openapi", "swagger"] {
        let text =
            std::fs::read(format!("{}/tests/fuzz/corpus/openapi/{name}", env!("AESP_REPOSITORY"))).unwrap();
        let document = crate::read::parse(&text).unwrap();
        assert_eq!(draft(document.clone()).skipped, []);
        let mut all = Vec::new();
        pointers(&document, "", &mut all);
        for pointer in all {
            for wrong in [
                json!(false),
                json!("é{\n"),
                json!([-1]),
                json!({"$ref": format!("#{pointer}")}),
                json!({"$ref": "#"}),
            ] {
                let mut changed = document.clone();
                *changed.pointer_mut(&pointer).unwrap() = wrong;
                fuzzing::document(changed.to_string().as_bytes());
            }
        }
    }
}
