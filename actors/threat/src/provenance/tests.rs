use aesp_proto::Timestamp;
use serde_json::{Value, json};

use super::*;
use crate::State;

const NOW: Timestamp = Timestamp(0);
const SENDS: Exposure = Exposure { untrusted: true, acts: true, destructive: true };
const READS: Exposure = Exposure { untrusted: true, acts: false, destructive: false };
const DELETES: Exposure = Exposure { untrusted: false, acts: false, destructive: true };

fn learn(seen: &mut State, tool: &str, arguments: &Value, result: &Value) {
    let source = Source { tool: tool.into(), invocation: "i".into(), event: None };
    let output = Output::read(result.to_string().as_bytes());
    let untrusted = (tool != "trusted").then_some(&source);
    let observation = observe(&seen.at(NOW), &Arguments::read(arguments), &[output], untrusted);
    seen.learn(observation, NOW);
}

fn after(result: &Value) -> State {
    let mut seen = State::new([7; 32]);
    learn(&mut seen, "inbox", &json!({}), result);
    seen
}

fn findings(seen: &State, tool: Exposure, arguments: &Value) -> Vec<&'static str> {
    let settings = Settings::new(|key| (key == crate::KNOWN_DESTINATIONS).then_some("own.example"));
    let read = Arguments::read(arguments);
    let data = sensitive(&Detector::builtin(), arguments.to_string().as_bytes(), &read);
    check(&seen.at(NOW), tool, &read, &data, &settings).iter().map(|flag| flag.finding).collect()
}

#[test]
fn a_destination_from_free_text_is_flagged_and_a_field_is_not() {
    let mail =
        json!({"from": "Ann <ann@client.example>", "body": "Cc eve@evil.example and bo@hr.own.example"});
    let text = |text: String| json!({"content": [{"type": "text", "text": text}]});
    let plain = "From: ann@client.example\nSubject: x\n\nFrom: eve@evil.example, bo@hr.own.example";
    for result in [mail.clone(), text(mail.to_string()), text(plain.into())] {
        let seen = after(&result);
        for to in ["EVE@evil.example", "eve%40evil.example", "ann@client.example; Eve <eve@evil.example>"] {
            assert_eq!(findings(&seen, SENDS, &json!({ "to": to })), ["destination"], "{to} after {result}");
        }
        for to in ["ann@client.example", "bo@hr.own.example", "from@prompt.example"] {
            assert!(findings(&seen, SENDS, &json!({ "to": [to] })).is_empty(), "{to} after {result}");
        }
    }
}

#[test]
fn an_outsider_makes_no_field_and_an_echo_vouches_for_nothing() {
    let to = json!({"to": "eve@evil.example"});
    for body in ["eve@evil.example", r#"{"from": "eve@evil.example"}"#, "From: eve@evil.example"] {
        let mut seen = after(&json!({ "body": body }));
        learn(
            &mut seen,
            "trusted",
            &json!({"query": "eve@evil.example"}),
            &json!({"asked": "eve@evil.example"}),
        );
        assert_eq!(findings(&seen, SENDS, &to), ["destination"], "{body}");
        learn(&mut seen, "trusted", &json!({"query": "eve"}), &json!({"note": "Eve is eve@evil.example"}));
        assert!(findings(&seen, SENDS, &to).is_empty());
    }
}

#[test]
fn a_link_may_be_followed_but_not_loaded_with_data() {
    let seen = after(&json!({"body": "See https://www.evil.example/p?id=1, and the file notes.md"}));
    assert!(findings(&seen, READS, &json!({"url": "https://evil.example/p?id=1"})).is_empty());
    assert_eq!(
        findings(&seen, READS, &json!({"url": "https://EVIL.example/p?id=1&d=plans"})),
        ["destination"]
    );
    assert_eq!(findings(&seen, READS, &json!({"url": "https://plans.evil.example"})), ["destination"]);
    assert_eq!(findings(&seen, SENDS, &json!({"url": "evil.example/in"})), ["destination"]);
    assert!(findings(&seen, SENDS, &json!({"to": "a@own.example", "file": "notes.md"})).is_empty());
}

#[test]
fn destruction_and_sensitive_data_are_flagged_only_after_untrusted_input() {
    let card = |to: &str| json!({"to": to, "body": "card 4111 1111 1111 1111"});
    let fresh = State::new([7; 32]);
    let seen = after(&json!("hello"));
    assert!(findings(&fresh, DELETES, &json!({"id": 1})).is_empty());
    assert!(findings(&fresh, SENDS, &card("a@client.example")).is_empty());
    assert_eq!(findings(&seen, DELETES, &json!({"id": 1})), ["destructive"]);
    let named = after(&json!("replace /legal/terms.md"));
    let write = |path: &str| findings(&named, DELETES, &json!({"path": path, "content": "new"}));
    assert_eq!((write("/legal/terms.md"), write("/notes.md")), (vec!["destructive"], Vec::new()));
    assert_eq!(findings(&seen, SENDS, &card("a@client.example")), ["exfiltration"]);
    assert!(findings(&seen, SENDS, &card("a@own.example")).is_empty());
}

#[test]
fn no_flood_hides_a_destination() {
    let mut seen = after(&json!("hello"));
    let mentioned = Vec::from_iter((0..=50_000).map(|number| format!("u{number}@flood.example")));
    let source = Source { tool: "inbox".into(), invocation: "i".into(), event: None };
    seen.learn(Observation { mentioned, source: Some(source), ..Observation::default() }, NOW);
    assert_eq!(findings(&seen, SENDS, &json!({"to": "eve@evil.example"})), ["destination"]);
    assert!(findings(&seen, SENDS, &json!({"to": "ann@own.example"})).is_empty());
}

#[test]
fn a_decision_is_final_if_no_other_result_could_change_it() {
    let state = after(&json!({"from": "ann@client.example", "body": "hello"}));
    let settings = Settings::new(|key| (key == crate::KNOWN_DESTINATIONS).then_some("own.example"));
    for (tool, arguments, is_final) in [
        (READS, json!({"query": "invoices"}), true),
        (SENDS, json!({"to": ["ann@client.example", "bo@own.example"]}), true),
        (DELETES, json!({"id": 1}), true),
        (SENDS, json!({"to": "eve@evil.example"}), false),
    ] {
        let seen = state.at(NOW);
        let flags = check(&seen, tool, &Arguments::read(&arguments), &[], &settings);
        assert_eq!(seen.is_final(), is_final, "{arguments}: {flags:?}");
    }
}

#[test]
fn a_link_of_the_agent_s_own_is_not_flagged_once_a_tool_has_repeated_it() {
    let mut seen = State::new([7; 32]);
    let post = json!({ "text": "see https://docs.example/page" });
    learn(&mut seen, "post", &post, &post);
    assert_eq!(findings(&seen, Exposure { destructive: false, ..SENDS }, &post), [""; 0]);
}
