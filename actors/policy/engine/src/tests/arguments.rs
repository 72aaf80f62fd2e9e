//! What policies get of redacted and hidden arguments.

use serde_json::{Value, json};

use super::*;
use crate::{CallArguments, CedarType, Inquiries, OwnedResource, Remote, Visible, run_tests_against};

fn visible() -> Vec<Visible> {
    let types = [
        ("/s", CedarType::String),
        ("/n", CedarType::Long),
        ("/d", CedarType::Decimal),
        ("/l", CedarType::StringSet),
    ];
    types.map(|(path, cedar_type)| Visible { path: path.into(), cedar_type, redacted: true }).into()
}

fn forbid(resource: &str, condition: &str) -> String {
    let condition = condition.replace('$', "context.arguments.");
    format!(
        r#"forbid(principal, action == AESP::Action::"tool.invoke", resource{resource}) when {{ {condition} }};"#
    )
}

fn cel(condition: &str) -> String {
    let rule = json!({"actions": ["tool.invoke"], "effect": "DENY", "condition": condition.replace('$', "context.arguments")});
    json!({"applies_to": ["*"], "rule": rule}).to_string()
}

fn with(policies: Vec<StoredPolicy>) -> Snapshot {
    snapshot(vec![role("all", &[], &[(&["tool.invoke"], &["*"])])], vec![assigned(1, "all")], policies)
}

fn decide(snapshot: &Snapshot, json: &Value, remote: Remote<'_>) -> Decision {
    let visible = visible();
    let mut request = request(1, "tool.invoke", tool("t", &[], &[]));
    request.context.call = Some(CallArguments { json, visible: &visible });
    request.context.remote = remote;
    ask(snapshot, &request)
}

fn outcome(snapshot: &Snapshot, json: &Value) -> &'static str {
    match decide(snapshot, json, Remote::Unasked) {
        Decision::Denied(denied) => denied.code.as_str_name(),
        _ => "PERMIT",
    }
}

const FAILED: &str = "POLICY_EVALUATION_FAILED";
const FORBIDDEN: &str = "POLICY_VIOLATION";

#[test]
fn only_what_a_policy_reads_can_fail_a_call() {
    let of_s = [
        forbid("", r#"$strings.hasTag("/s") && $strings.getTag("/s") == "x""#),
        cel("'/s' in $ && $['/s'] == 'x'"),
    ];
    for text in of_s {
        let snapshot = with(vec![policy(1, &text)]);
        let odd =
            |s: Value| json!({"s": s, "n": u64::MAX, "d": 0.123_456, "l": [1], "other": "y".repeat(100_000)});
        for (s, expected) in
            [(json!("x"), FORBIDDEN), (json!("y"), "PERMIT"), (Value::Null, "PERMIT"), (json!(["x"]), FAILED)]
        {
            assert_eq!(outcome(&snapshot, &odd(s.clone())), expected, "{text} {s}");
        }
    }
}

#[test]
fn a_number_that_an_engine_can_not_hold_fails_closed() {
    let large = r#"$decimals.hasTag("/d") && $decimals.getTag("/d").greaterThan(decimal("0.1234"))"#;
    for (text, arguments, expected) in [
        (forbid("", large), json!({"d": 1}), FORBIDDEN),
        (forbid("", large), json!({"d": 0.1234}), "PERMIT"),
        (forbid("", large), json!({"d": 0.123_41}), FAILED),
        (forbid("", large), json!({"d": 1e300}), FAILED),
        (forbid("", &format!(r#"{large} && resource.name == "other""#)), json!({"d": 0.123_41}), "PERMIT"),
        (forbid("", r#"$longs.hasTag("/n")"#), json!({"n": u64::MAX}), FAILED),
        (cel("$['/d'] > 0.1234"), json!({"d": 0.123_41}), FORBIDDEN),
        (cel("$['/d'] > 0.1234"), json!({"d": 0.123_39}), "PERMIT"),
        (cel("$['/n'] < 0"), json!({"n": u64::MAX}), FAILED),
    ] {
        assert_eq!(outcome(&with(vec![policy(1, &text)]), &arguments), expected, "{text} {arguments}");
    }
}

#[test]
fn a_policy_that_computes_its_pointers_gets_every_argument() {
    let by_name = forbid("", r#"$strings.hasTag(if resource.name == "t" then "/s" else "/r")"#);
    for text in [by_name, cel("$.exists(key, key == '/s')")] {
        let snapshot = with(vec![policy(1, &text)]);
        assert_eq!(
            (outcome(&snapshot, &json!({"s": ""})), outcome(&snapshot, &json!({"n": 1}))),
            (FORBIDDEN, "PERMIT")
        );
        assert!(snapshot.unchecked_reads([].into_iter()).iter().any(|one| one.contains("without naming")));
    }
}

#[test]
fn a_hidden_argument_refuses_the_call_unless_the_policy_is_of_an_earlier_release() {
    for condition in [r#"$strings.hasTag("/hidden")"#, r#"$strings.hasTag("/n")"#] {
        let new = policy(1, &forbid("", condition));
        let mut row = json!(new);
        row.as_object_mut().unwrap().remove("strict");
        let new = with(vec![new]);
        let old = with(vec![serde_json::from_value(row).unwrap()]);
        let arguments = json!({"hidden": "x", "n": 1});
        assert_eq!((outcome(&new, &arguments), outcome(&old, &arguments)), (FAILED, "PERMIT"));
        assert_eq!(outcome(&new, &json!({})), "PERMIT");
    }
}

#[test]
fn the_error_of_a_condition_quotes_no_redacted_value() {
    let overflows = forbid("", r#"$longs.hasTag("/n") && $longs.getTag("/n") * 9000000000000000 > 0"#);
    for text in [overflows, cel("int($['/s']) > 0")] {
        let decision =
            decide(&with(vec![policy(1, &text)]), &json!({"n": 471_100, "s": "x471100"}), Remote::Unasked);
        let errors = decision.basis().errors.concat();
        assert!(errors.contains("condition failed") && !errors.contains("471100"), "{errors}");
    }
}

#[test]
fn a_decision_point_gets_the_arguments_that_its_rule_lists_or_all_visible_ones() {
    for (listed, expected) in
        [(Value::Null, json!({"/d": 0.123_456, "/s": "x"})), (json!(["/s"]), json!({"/s": "x"}))]
    {
        let rule =
            json!({"actions": ["tool.invoke"], "effect": "DENY", "decision_point": "p", "arguments": listed});
        let snapshot = with(vec![policy(1, &json!({"applies_to": ["*"], "rule": rule}).to_string())]);
        let inquiries = Inquiries::default();
        drop(decide(&snapshot, &json!({"s": "x", "d": 0.123_456, "hidden": 1}), Remote::Asked(&inquiries)));
        let body: Value = serde_json::from_str(&inquiries.open()[0].body).unwrap();
        assert_eq!(body["resource"]["properties"]["visibleArguments"], expected);
    }
}

#[test]
fn blind_spots_are_what_a_policy_reads_of_this_tool_and_can_not_see() {
    let hidden = r#"$strings.hasTag("/h")"#;
    for (text, expected) in [
        (forbid("", r#"$strings.hasTag("/s") && $sets.hasTag("/l")"#), vec![]),
        (forbid("", hidden), vec!["/h"]),
        (forbid(r#" == AESP::Tool::"other""#, hidden), vec![]),
        (forbid(r#" in AESP::Tag::"mail""#, hidden), vec![]),
        (forbid("", &format!(r#"resource == AESP::Tool::"t" && {hidden}"#)), vec!["/h"]),
        (forbid("", &format!(r#"!(resource.version like "1.*") && {hidden}"#)), vec![]),
        (forbid("", &format!(r#"resource.name == "t" || {hidden}"#)), vec![]),
        (forbid("", &format!(r#"principal in AESP::Role::"r" && {hidden}"#)), vec!["/h"]),
        (forbid("", r#"$longs.hasTag("/d")"#), vec!["/d"]),
        (forbid("", r#"$longs.hasTag("/d")"#) + &forbid("", r#"$decimals.hasTag("/d")"#), vec![]),
        (cel("$['/d'] > 1 && 'a' in $['/l'] && $['/s'] in ['a'] && context.hour > 1"), vec![]),
        (cel("'/n' in $ && $['/n'] == '5'"), vec!["/n"]),
        (cel("context['arguments']['/l'] == 'a' || has($.s)"), vec!["/l", "s"]),
        (cel("resource.name != 't' && '/h' in $"), vec![]),
    ] {
        let snapshot = with(vec![policy(1, &text)]);
        let spots = snapshot.blind_spots(&tool("t", &[], &[]), &visible());
        assert_eq!(spots.iter().map(|spot| spot.pointer.as_str()).collect::<Vec<_>>(), expected, "{text}");
        assert!(!snapshot.without_policy(TokenId::from_bytes([1; 16])).reads_arguments());
    }
}

#[test]
fn tests_of_a_tool_in_service_are_decided_by_its_contract() {
    let tags = ["mail".to_owned()];
    let OwnedResource::Tool(real) = OwnedResource::from(&tool("t", &tags, &[])) else { unreachable!() };
    let text = forbid(r#" in AESP::Tag::"mail""#, r#"$decimals.hasTag("/d") || $strings.hasTag("/h")"#);
    let tests = r#"test = [
        { name = "an integer for a number", tool = "t", arguments = { "/d" = 5 }, expect = "forbid" },
        { name = "made up", tool = "u", tags = ["mail"], arguments = { "/h" = "x" }, expect = "forbid" },
        { name = "hidden", tool = "t", arguments = { "/h" = "x" }, expect = "forbid" },
        { name = "risk", tool = "t", risk = "HIGH", expect = "nothing" },
        { name = "tag", tool = "t", tags = ["x"], expect = "nothing" },
        { name = "pointer", tool = "t", arguments = { d = 5 }, expect = "nothing" },
    ]"#;
    let failed =
        run_tests_against(&text, tests, &|name, _| (name == "t").then(|| (real.clone(), visible()))).unwrap();
    let names: Vec<_> = failed.iter().filter_map(|one| one.split(':').next()).collect();
    assert_eq!(names, ["hidden", "risk", "tag", "pointer"], "{failed:?}");
}

#[test]
fn the_manual_opens_with_a_policy_whose_tests_hold() {
    let blocks: Vec<_> = include_str!("../../../../../docs/guides/policies.md").split("```").collect();
    let text = blocks[1];
    let tests = blocks[3].trim_start_matches("toml");
    assert!(tests.contains("arguments"));
    assert_eq!(crate::run_tests(text, tests).unwrap(), [""; 0]);
    assert!(with(vec![policy(1, text)]).reads_arguments());
}
