use proptest::prelude::*;

use super::*;

fn call(name: &str, arguments: &str) -> Call {
    serde_json::from_str(&format!(r#"{{"name":"{name}","arguments":{arguments}}}"#)).unwrap()
}

/// Returns the name and the arguments inside a call of `call_tool`.
fn unwrapped(arguments: &str) -> [String; 2] {
    let mut call = call(CALL_TOOL, arguments);
    assert_eq!(call.unwrap_once().unwrap(), Unwrapped::Call(ToolWrapper::Any), "{arguments}");
    [call.name.clone(), call.arguments().to_owned()]
}

#[test]
fn inner_arguments_arrive_byte_for_byte_as_an_object_or_in_a_string() {
    let written = r#"{ "z": 9007199254740993, "a": 1.50, "text": "\u00e9\n\"{}\"" }"#;
    assert_eq!(unwrapped(&format!(r#"{{"arguments": {written}, "name": "pay"}}"#)), ["pay", written]);
    let quoted = json!({ "name": "pay", "arguments": format!("\n{written} ") });
    assert_eq!(unwrapped(&quoted.to_string()), ["pay", written]);
    assert_eq!(unwrapped(&json!(quoted.to_string()).to_string()), ["pay", written]);
}

#[test]
fn absent_arguments_are_an_empty_object() {
    assert_eq!(unwrapped(r#"{"name":"now"}"#), ["now", "{}"]);
    for none in ["null", "{}", r#""""#, r#"" ""#, r#""null""#, r#""{}""#] {
        assert_eq!(unwrapped(&format!(r#"{{"name":"now","arguments":{none}}}"#)), ["now", "{}"]);
    }
}

#[test]
fn what_could_be_read_in_two_ways_is_refused_with_its_cause() {
    for (arguments, cause) in [
        (r#"{"name":"read","name":"erase"}"#, r#""name" is given twice"#),
        (r#"{"name":"read","n\u0061me":"erase"}"#, r#""name" is given twice"#),
        (r#"{"name":"read","arguments":{"a":1},"arguments":null}"#, r#""arguments" is given twice"#),
        (r#"{"name":"read","Name":"erase"}"#, r#""Name" is unknown"#),
        (r#"{"name":"read","argument\u017f":{}}"#, "is unknown"),
        (r#"{"name":"erase","dry_run":true}"#, r#""dry_run" is unknown"#),
        (r#"{"tool":"read"}"#, r#""tool" is unknown"#),
        (r#"{"name":["read"]}"#, "name is missing"),
        ("null", "name is missing"),
        (r#"["read",{}]"#, "not a JSON object"),
        (r#"{"name":"read","arguments":[1]}"#, "not a JSON object"),
        (r#"{"name":"read","arguments":"\"{}\""}"#, "not a JSON object"),
        (r#"{"name":"read","arguments":"{'a': 1}"}"#, "not JSON"),
        (r#"{"name":"read","arguments":"{} {}"}"#, "not JSON"),
    ] {
        let error = call(CALL_READ_ONLY_TOOL, arguments).unwrap_once().unwrap_err();
        assert_eq!(error.code(), ErrorCode::InvalidRequest, "{arguments}");
        assert!(error.message().contains(cause), "{arguments}: {error}");
        assert_eq!(error.remediation(), Some(CALL_FORM));
    }
    for name in ["file:///etc/hosts".to_owned(), "x".repeat(65)] {
        let error = call(CALL_TOOL, &json!({ "name": name }).to_string()).unwrap_once().unwrap_err();
        assert_eq!(error.code(), ErrorCode::ToolNotFound);
    }
}

#[test]
fn only_the_outer_name_is_a_wrapper() {
    let mut nested = call(CALL_READ_ONLY_TOOL, r#"{"name":"call_tool","arguments":{"name":"erase"}}"#);
    assert_eq!(nested.unwrap_once().unwrap(), Unwrapped::Call(ToolWrapper::ReadOnly));
    assert_eq!([nested.name.as_str(), nested.arguments()], [CALL_TOOL, r#"{"name":"erase"}"#]);

    let mut prompt = call(CALL_TOOL, r#"{"name":"erase"}"#);
    prompt.sought = Sought::Prompt;
    for mut direct in [prompt, call("Call_Tool", r#"{"name":"erase"}"#)] {
        assert_eq!(direct.unwrap_once().unwrap(), Unwrapped::Call(ToolWrapper::Unspecified));
        assert_eq!(direct.arguments(), r#"{"name":"erase"}"#);
    }
}

#[test]
fn the_rest_of_a_request_belongs_to_the_inner_call() {
    let params = json!({
        "name": CALL_TOOL,
        "arguments": { "name": "ask" },
        "task": {},
        "inputResponses": { "who": 1 },
        "requestState": "sealed",
        "_meta": { "shop/till": 7 },
    });
    let mut call: Call = serde_json::from_str(&params.to_string()).unwrap();
    call.unwrap_once().unwrap();
    assert!(call.wants_task());
    assert_eq!(call.inputs(), r#"{"inputResponses":{"who":1},"requestState":"sealed"}"#);
    assert_eq!(call.own_meta(), r#"{"shop/till":7}"#);
}

#[test]
fn a_search_has_a_query_and_may_have_a_limit() {
    let search =
        |limit: &str| call(FIND_TOOLS, &format!(r#"{{"query":"mail","limit":{limit}}}"#)).unwrap_once();
    for (written, limit) in [("null", 0), ("3", 3), ("3.0", 3), (r#""3""#, 3)] {
        assert_eq!(search(written).unwrap(), Unwrapped::Search(Search { query: "mail".into(), limit }));
    }
    for written in ["-1", "2.5", "[3]", r#""all""#] {
        assert!(search(written).unwrap_err().message().contains("limit"), "{written}");
    }
    assert!(call(FIND_TOOLS, "{}").unwrap_once().unwrap_err().message().contains("query is missing"));
}

#[test]
fn the_list_is_short_and_only_the_general_caller_is_not_read_only() {
    for revision in Revision::ALL {
        let bytes = serde_json::to_vec(&Listing::of_wrappers(revision)).unwrap();
        assert!(bytes.len() < 2_000, "{}", bytes.len());
        let list: Value = serde_json::from_slice(&bytes).unwrap();
        let of_each = |pointer: &str| -> Vec<Value> {
            let tools = list["tools"].as_array().unwrap().iter();
            tools.filter_map(|tool| tool.pointer(pointer).cloned()).collect()
        };
        assert_eq!(of_each("/name"), [FIND_TOOLS, CALL_READ_ONLY_TOOL, CALL_TOOL]);
        if revision >= Revision::Batching {
            assert_eq!(of_each("/annotations/readOnlyHint"), [true, true, false]);
        }
        assert_eq!(of_each("/execution").len(), if revision == Revision::Handshake { 2 } else { 0 });
        assert!(of_each("/inputSchema").iter().all(|schema| jsonschema::validator_for(schema).is_ok()));
    }
}

proptest! {
    #[test]
    fn any_text_survives_both_forms(key in ".{0,8}", text in ".{0,20}") {
        let written = format!("{{{}: {}}}", json!(key), json!(text));
        for form in [written.clone(), json!(written).to_string()] {
            let [_, arguments] = unwrapped(&format!("{{\"name\":\"a\",\"arguments\":{form}}}"));
            prop_assert_eq!(&arguments, &written);
        }
    }
}
