//! What a principal can do, asked without a request.

use std::collections::{BTreeSet, HashMap};

use proptest::prelude::*;

use super::*;
use crate::{Ability, Canary, History, Limits, StoredCanary, Subject, Version};

const PERMIT: &str = "permit(principal, action, resource);";
const FROM_OFFICE: &str = r#"context has sourceIp && context.sourceIp.isInRange(ip("10.0.0.0/8"))"#;

/// Principal 1 has no role, 2 may pay, 3 may pay from the office, and 4 is in a group and has a department.
fn parts(texts: &[String]) -> Parts {
    let conditional = Assignment { condition: Some(FROM_OFFICE.into()), ..assigned(3, "payer") };
    let attributes = [("department".to_owned(), "it".to_owned())].into();
    Parts {
        roles: vec![role("payer", &[], &[(&["tool.invoke"], &["tool:pay"])])],
        assignments: vec![assigned(2, "payer"), conditional],
        subjects: HashMap::from([(principal(4), Subject { groups: vec!["okta:it".into()], attributes })]),
        policies: texts.iter().zip(1..).map(|(text, number)| policy(number, text)).collect(),
        ..Parts::default()
    }
}

fn built(parts: Parts) -> Snapshot {
    Snapshot::from_parts(tenant(), Revision(7), parts).expect("well-formed")
}

fn pays(snapshot: &Snapshot, number: u8) -> Ability {
    snapshot.abilities(principal(number), "SERVICE_ACCOUNT", NOW).to("tool.invoke", &tool("pay", &[], &[]))
}

/// Returns whether each of the principals 1 to 4 can pay: `y`, `n`, or `?` if that depends.
fn who_pays(snapshot: &Snapshot) -> String {
    let letter = |number| match pays(snapshot, number) {
        Ability::No => 'n',
        Ability::Depends(_) => '?',
        Ability::Yes(_) => 'y',
    };
    (1..=4).map(letter).collect()
}

fn when(effect: &str, condition: &str) -> String {
    format!("{effect}(principal, action, resource) when {{ {condition} }};")
}

fn rules() -> Vec<(String, &'static str)> {
    let cel = r#"{"applies_to": ["*"], "rule": {"condition": "context.hour > 99", "effect": "ALLOW", "actions": ["tool.invoke"]}}"#;
    let in_it = r#"principal.hasTag("department") && principal.getTag("department") == "it""#;
    vec![
        (PERMIT.into(), "yyyy"),
        (r#"permit(principal in AESP::Group::"okta:it", action, resource is AESP::Tool);"#.into(), "ny?y"),
        (format!(r#"permit(principal == AESP::Principal::"{}", action, resource);"#, principal(1)), "yy?n"),
        (when("permit", in_it), "ny?y"),
        (when("permit", FROM_OFFICE), "?y??"),
        (when("permit", &format!("{FROM_OFFICE} && {in_it}")), "ny??"),
        (when("permit", "context.depth == 0"), "yyyy"),
        (when("permit", r#"context.environment == "STAGING""#), "ny?n"),
        (when("forbid", "context.depth > 0"), "ny?n"),
        (when("forbid", &format!("!({FROM_OFFICE})")), "n??n"),
        (r#"@step_up("a code") forbid(principal, action, resource);"#.into(), "ny?n"),
        (cel.into(), "?y??"),
    ]
}

#[test]
fn roles_and_policies_say_who_can_and_the_context_is_left_open() {
    assert_eq!(who_pays(&built(parts(&[]))), "ny?n");
    for (text, expected) in rules() {
        assert_eq!(who_pays(&built(parts(std::slice::from_ref(&text)))), expected, "{text}");
    }
    let forbidden = parts(&[PERMIT.into(), "forbid(principal, action, resource);".into()]);
    assert_eq!(who_pays(&built(forbidden)), "nnnn");
}

fn source_of_first_policy() -> BTreeSet<std::sync::Arc<str>> {
    BTreeSet::from([TokenId::from_bytes([1; 16]).to_string().into()])
}

#[test]
fn limits_name_the_role_or_policy_that_the_answer_depends_on() {
    let limits = |texts: &[String], number| {
        let snapshot = built(parts(texts));
        let abilities = snapshot.abilities(principal(number), "SERVICE_ACCOUNT", NOW);
        abilities.limits("tool.invoke", &tool("pay", &[], &[]))
    };
    assert_eq!(limits(&[], 1), None);
    assert_eq!(limits(&[], 2), Some(Limits::Conditions(BTreeSet::new())));
    assert_eq!(limits(&[], 3), Some(Limits::Conditions(BTreeSet::from(["role:payer".into()]))));
    let elsewhere = when("forbid", &format!("!({FROM_OFFICE})"));
    assert_eq!(limits(&[elsewhere], 2), Some(Limits::Conditions(source_of_first_policy())));
    let always = "forbid(principal, action, resource);".to_owned();
    assert_eq!(limits(&[always], 2), Some(Limits::Forbidden(source_of_first_policy())));
}

#[test]
fn a_condition_hides_no_approval() {
    let terms = |texts: &[String]| {
        let snapshot = built(parts(texts));
        let abilities = snapshot.abilities(principal(2), "SERVICE_ACCOUNT", NOW);
        let pay = tool("pay", &[], &[]);
        (abilities.limits("tool.invoke", &pay), abilities.always_needs_approval("tool.invoke", &pay))
    };
    let depends = Some(Limits::Conditions(source_of_first_policy()));
    let elsewhere = when("forbid", &format!("!({FROM_OFFICE})"));
    let sometimes = format!(r#"@approval("calls") {elsewhere}"#);
    let always = format!(r#"@approval("calls") {}"#, when("forbid", "true"));
    assert_eq!(terms(&[elsewhere, always]), (depends.clone(), true));
    assert_eq!(terms(&[sometimes]), (depends, false));
}

#[test]
fn a_roles_condition_hides_no_step_up() {
    let step_ups = |condition: &str| {
        let text = format!(r#"@step_up("enter a code") {}"#, when("forbid", condition));
        let snapshot = built(parts(&[text]));
        let abilities = snapshot.abilities(principal(3), "SERVICE_ACCOUNT", NOW);
        abilities.step_ups("tool.invoke", &tool("pay", &[], &[]))
    };
    assert_eq!(step_ups("!(context has authentication)"), BTreeSet::from(["enter a code".into()]));
    assert!(step_ups(r#"principal in AESP::Group::"okta:it""#).is_empty());
}

#[test]
fn a_policy_blocks_a_tool_only_if_nobody_gets_past_it() {
    let blocking = |text: &str| {
        let snapshot = built(parts(&[text.to_owned()]));
        snapshot.blocking("tool.invoke", &tool("pay", &[], &[]), NOW)
    };
    let of_pay =
        r#"forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"pay");"#;
    assert_eq!(blocking(of_pay), source_of_first_policy());
    for text in [
        of_pay.replace("pay", "mail"),
        format!(r#"@approval("calls") {of_pay}"#),
        when("forbid", &format!("!({FROM_OFFICE})")),
        when("forbid", r#"!(principal in AESP::Role::"payer")"#),
    ] {
        assert!(blocking(&text).is_empty(), "{text}");
    }
}

#[test]
fn a_canary_counts_for_whom_it_takes_and_a_shadow_for_nobody() {
    for (shadow, expected) in [(false, "yy?n"), (true, "ny?n")] {
        let canary =
            Canary { version: Version::new(1, 0, 0), percent: 0, principals: vec![principal(1)], shadow };
        let stored = StoredCanary {
            policy: TokenId::from_bytes([9; 16]),
            text: PERMIT.into(),
            schema: schema_fingerprint(),
            canary,
            strict: true,
        };
        assert_eq!(who_pays(&built(Parts { canaries: vec![stored], ..parts(&[]) })), expected);
    }
}

#[test]
fn a_role_is_asked_about_without_a_holder_and_a_tool_may_require_another() {
    let snapshot = built(parts(&[]));
    let payer = snapshot.abilities_of_role("payer", "USER", NOW);
    assert_eq!(payer.to("tool.invoke", &tool("pay", &[], &[])), Ability::Yes("role:payer".into()));
    assert_eq!(payer.to("tool.invoke", &tool("pay", &[], &["auditor".to_owned()])), Ability::No);
    assert_eq!(payer.to("role.assign", &Resource::Tenant(tenant())), Ability::No);
}

#[test]
fn many_principals_with_the_same_roles_are_one_class() {
    let principals = Vec::from_iter((1..=200).map(|number| (principal(number), "USER")));
    let classes = built(parts(&[PERMIT.into()])).classes(&principals, NOW);
    assert_eq!(BTreeSet::from_iter(classes.iter().map(Vec::len)), [1, 198].into());
}

proptest! {
    #[test]
    fn who_cannot_is_never_permitted_and_a_class_has_one_answer(
        chosen in prop::sample::subsequence(rules(), 0..4),
        is_in_office in any::<bool>(),
        depth in 0..2_u32,
    ) {
        let snapshot = built(parts(&Vec::from_iter(chosen.into_iter().map(|(text, _)| text))));
        let history = History::default();
        for number in 1..=5 {
            let mut request = request(number, "tool.invoke", tool("pay", &[], &[]));
            request.context.source_ip = is_in_office.then(|| [10, 0, 0, 1].into());
            request.context.depth = depth;
            request.context.history = Some(&history);
            let is_permitted = matches!(ask(&snapshot, &request), Decision::Permit(_));
            prop_assert!(!is_permitted || pays(&snapshot, number) != Ability::No);
        }
        let principals = Vec::from_iter((1..=5).map(|number| (principal(number), "SERVICE_ACCOUNT")));
        for class in snapshot.classes(&principals, NOW) {
            let answers = BTreeSet::from_iter(class.iter().map(|member| pays(&snapshot, member.as_bytes()[0])));
            prop_assert_eq!(answers.len(), 1);
        }
    }
}

#[test]
fn a_permit_is_free_unless_an_obligation_holds_for_every_request() {
    let obliging = |permit: &str| format!(r#"@obligation("mask:partial") {permit}"#);
    let at_the_office = when("permit", FROM_OFFICE);
    for (texts, is_free) in [
        (vec![], false),
        (vec![at_the_office.clone()], true),
        (vec![obliging(&at_the_office)], false),
        (vec![obliging(&at_the_office), PERMIT.to_owned()], true),
        (vec![obliging(PERMIT), at_the_office.clone()], false),
        (vec![PERMIT.to_owned(), "forbid(principal, action, resource);".to_owned()], false),
    ] {
        let snapshot = built(parts(&texts));
        let abilities = snapshot.abilities(principal(1), "SERVICE_ACCOUNT", NOW);
        let found =
            abilities.may_freely("tool.invoke", &tool("pay", &[], &[]), |text| text == "mask:partial");
        assert_eq!(found, is_free, "{texts:?}");
    }
}
