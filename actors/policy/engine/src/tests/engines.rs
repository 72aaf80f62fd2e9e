//! Cedar, CEL and remote decision points together: deny overrides, and whatever fails denies.

use aesp_proto::ErrorCode;
use serde_json::{Value, json};

use super::*;
use crate::{Inquiries, PolicyValue, Remote, Verdict, run_tests, validate_policy};

const PERMIT: &str = "permit(principal, action, resource);";
const FORBID: &str = "forbid(principal, action, resource);";
const REMOTE: &str = r#"{"applies_to": ["*"], "rule": {"decision_point": "central", "effect": "DENY", "actions": ["tool.invoke"]}}"#;

fn cel(effect: &str, condition: &str) -> String {
    let rule = json!({ "condition": condition, "effect": effect, "actions": ["tool.invoke"] });
    json!({ "applies_to": ["tool:pay"], "rule": rule }).to_string()
}

fn of(texts: &[&str]) -> Snapshot {
    snapshot(vec![], vec![], texts.iter().zip(1..).map(|(text, number)| policy(number, text)).collect())
}

fn pays(texts: &[&str], value: PolicyValue) -> Decision {
    invoke(&of(texts), 1, "pay", &[("/it".to_owned(), value)].into())
}

#[track_caller]
fn failure(decision: Decision) -> String {
    let denied = decision.into_permit().unwrap_err();
    assert_eq!(denied.code, ErrorCode::PolicyEvaluationFailed);
    denied.basis.errors.concat()
}

#[test]
fn a_denial_of_either_language_overrides_a_permit_of_the_other() {
    let [allow, deny, audit] =
        ["ALLOW", "DENY", "AUDIT"].map(|effect| cel(effect, "context.arguments['/it'] + 1 > 100"));
    let may = |texts: &[&str]| {
        [5, 500].map(|amount| pays(texts, PolicyValue::Long(amount)).verdict() == Verdict::Permit)
    };
    assert_eq!(may(&[&allow]), [false, true]);
    assert_eq!(may(&[&allow, FORBID]), [false, false]);
    assert_eq!(may(&[PERMIT, &deny]), [true, false]);
    assert_eq!(may(&[&audit]), [false, false]);
    let noted = |amount| {
        pays(&[PERMIT, &audit], PolicyValue::Long(amount)).into_permit().unwrap().obligations().len()
    };
    assert_eq!([5, 500].map(noted), [0, 1]);
}

#[test]
fn a_rule_in_cel_is_tested_like_any_policy() {
    let text = cel(
        "DENY",
        r#"history.tools.exists(t, t.matches("^read_")) && !('clerk' in principal.roles) && context.hour < 9"#,
    );
    let tests = r#"test = [
        { name = "after reading", tool = "pay", history = [{ tool = "read_mail" }], expect = "forbid" },
        { name = "a clerk", tool = "pay", roles = ["clerk"], history = [{ tool = "read_mail" }], expect = "nothing" },
        { name = "at first", tool = "pay", expect = "nothing" },
        { name = "another tool", history = [{ tool = "read_mail" }], expect = "nothing" },
    ]"#;
    assert_eq!(run_tests(&text, tests).unwrap(), [""; 0]);
    assert!(of(&[&text]).looks_back());
}

#[test]
fn a_condition_that_fails_or_takes_too_long_denies() {
    let many = || PolicyValue::Set((0..2_000).map(|number| number.to_string()).collect());
    let endless = "IT.exists(a, IT.exists(b, IT.exists(c, a + b + c == 'x'))) && false"
        .replace("IT", "context.arguments['/it']");
    for (condition, why) in [
        ("context.arguments['/other'] > 1", "/other"),
        ("context.depth", "neither"),
        (&endless, "took more than"),
    ] {
        let said = failure(pays(&[PERMIT, &cel("DENY", condition)], many()));
        assert!(said.contains(why), "{said}");
    }
    let huge = PolicyValue::String("x".repeat(70_000));
    assert!(failure(pays(&[PERMIT, &cel("DENY", "false")], huge)).contains("bytes"));
}

#[test]
fn the_tests_of_a_slow_rule_are_broken_off() {
    let slow = "L.all(a, L.all(b, L.all(c, L.all(d, true))))".replace('L', &format!("{:?}", [1; 100]));
    let tests = "[[test]]\nname = 'slow'\ntool = 'pay'\nexpect = 'forbid'\n".repeat(100);
    assert!(run_tests(&cel("DENY", &slow), &tests).unwrap_err().to_string().contains("took more than"));
}

#[test]
fn cedar_is_stopped_at_the_time_limit_too() {
    let slow = r#"forbid(principal, action == AESP::Action::"tool.invoke", resource) when {
        context.arguments.strings.hasTag("/it") && context.arguments.strings.getTag("/it") like "*xxxxy*" };"#
        .repeat(100);
    let said = failure(pays(&[PERMIT, &slow, &slow, &slow], PolicyValue::String("x".repeat(1 << 20))));
    assert!(said.contains("took more than"), "{said}");
}

#[test]
fn what_names_nothing_or_could_explode_is_no_policy() {
    let cases = [
        ("user.name == 'x'", "no user"),
        ("resource.colour == 'red'", "no colour"),
        ("system('ls')", "no function"),
        ("resource.tags.map(t, t + t).size() > 0", "loops"),
        ("[action + action].all(a, a == '')", "loops"),
        ("action.matches(resource.name)", "literal"),
        ("action.matches('(a{1000}){1000}')", "size limit"),
        ("1 +", ""),
        (&format!("{}1{}", "(".repeat(999), ")".repeat(999)), ""),
        (&format!("1{}", "+1".repeat(999)), ""),
        (&format!("context.arguments{}", ".a".repeat(990)), ""),
        (&" ".repeat(2_001), "at most"),
    ];
    for (condition, why) in cases {
        let faults = validate_policy(&cel("DENY", condition));
        assert!(faults.iter().any(|fault| fault.contains(why)), "{condition}: {faults:?}");
    }
    for (good, bad) in
        [("DENY", "ALLOW"), ("tool.invoke", "*"), ("applies_to", "apply"), ("*", "session:own")]
    {
        assert!(!validate_policy(&REMOTE.replace(good, bad)).is_empty(), "{bad}");
    }
}

#[test]
fn a_decision_point_is_asked_last_and_nothing_is_permitted_without_its_yes() {
    let decide = |texts: &[&str], name, inquiries: &Inquiries| {
        let mut request = request(1, "tool.invoke", tool(name, &[], &[]));
        request.context.remote = Remote::Asked(inquiries);
        ask(&of(texts), &request)
    };
    let inquiries = Inquiries::default();
    for refused in [&[REMOTE][..], &[REMOTE, PERMIT, FORBID]] {
        assert_eq!(decide(refused, "pay", &inquiries).verdict(), Verdict::Deny);
        assert_eq!(inquiries.open(), []);
    }
    let both = [REMOTE, PERMIT];
    failure(pays(&both, PolicyValue::Long(1)));
    failure(decide(&both, "pay", &inquiries));
    let [inquiry] = inquiries.open().try_into().unwrap();
    let body: Value = serde_json::from_str(&inquiry.body).unwrap();
    assert_eq!([&body["action"]["name"], &body["resource"]["id"]], ["tool.invoke", "pay"]);
    for (answer, verdict) in
        [(Err("unavailable".into()), Verdict::Deny), (Ok(false), Verdict::Deny), (Ok(true), Verdict::Permit)]
    {
        inquiries.answer(inquiry.clone(), answer);
        assert_eq!(decide(&both, "pay", &inquiries).verdict(), verdict);
    }
    failure(decide(&both, "another", &inquiries));
}
