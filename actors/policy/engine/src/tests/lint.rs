//! What is found in roles and policies before anybody asks.

use super::*;
use crate::{Flaw, Known};

fn found(snapshot: &Snapshot) -> Vec<(String, Flaw)> {
    let known = Known {
        tools: ["pay", "read"].into(),
        tags: ["finance"].into(),
        is_active: &|who| who != principal(9),
    };
    snapshot.findings(&known, NOW).into_iter().map(|one| (one.source.to_string(), one.flaw)).collect()
}

fn flaws(text: &str) -> Vec<&'static str> {
    let roles = vec![role("user", &[], &[(&["tool.invoke"], &["tool:read"])])];
    let permissions = snapshot(roles, vec![assigned(1, "user")], vec![policy(1, text)]);
    let id = TokenId::from_bytes([1; 16]).to_string();
    found(&permissions)
        .into_iter()
        .filter(|(source, _)| *source == id)
        .map(|(_, flaw)| flaw.as_str())
        .collect()
}

#[test]
fn roles_that_nobody_has_are_found_and_those_that_somebody_inherits_are_not() {
    let roles = vec![
        role("unheld", &[], &[(&["tool.invoke"], &["tool:pay"])]),
        role("left", &[], &[(&["tool.invoke"], &["tool:pay"])]),
        role("heir", &["parent"], &[]),
        role("parent", &[], &[(&["tool.invoke"], &["tool:read"])]),
    ];
    let permissions = snapshot(roles, vec![assigned(1, "heir"), assigned(9, "left")], vec![]);
    let expected = ["role:left", "role:unheld"].map(|name| (name.to_owned(), Flaw::NobodyHasIt));
    assert_eq!(found(&permissions), expected);
}

#[test]
fn a_rule_about_what_is_not_there_is_found() {
    for text in [
        r#"permit (principal in AESP::Role::"user", action, resource == AESP::Tool::"gone");"#,
        r#"permit (principal in AESP::Role::"user", action, resource in AESP::Tag::"gone");"#,
        r#"forbid (principal in AESP::Role::"nobody", action, resource == AESP::Tool::"pay");"#,
    ] {
        assert_eq!(flaws(text), ["never-applies"], "{text}");
    }
    let there = r#"permit (principal in AESP::Role::"user", action, resource in AESP::Tag::"finance");"#;
    assert_eq!(flaws(there), [""; 0]);
}

#[test]
fn a_permit_that_is_always_forbidden_is_found_with_what_forbids_it() {
    let roles = vec![
        role("payer", &[], &[(&["tool.invoke"], &["tool:pay"])]),
        role("reader", &[], &[(&["tool.invoke"], &["tool:read"])]),
    ];
    let given = vec![assigned(1, "payer"), assigned(2, "reader")];
    let with = |text: &str| found(&snapshot(roles.clone(), given.clone(), vec![policy(1, text)]));
    let forbid =
        r#"forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"pay")"#;
    let by = TokenId::from_bytes([1; 16]).to_string();
    assert_eq!(with(&format!("{forbid};")), [("role:payer".to_owned(), Flaw::Overruled(by.as_str().into()))]);
    // What is forbidden sometimes, or until somebody agrees, is permitted sometimes.
    assert!(with(&format!("{forbid} when {{ context.depth > 1 }};")).is_empty());
    assert!(with(&format!("@approval(\"payments\")\n{forbid};")).is_empty());
}

#[test]
fn what_gives_more_than_it_says_is_found() {
    assert_eq!(flaws("permit (principal, action, resource);"), ["gives-everybody"]);
    assert_eq!(flaws(r#"permit (principal in AESP::Role::"user", action, resource);"#), ["gives-every-tool"]);
    let narrow = r#"permit (principal, action, resource) when { resource == AESP::Tool::"pay" };"#;
    assert_eq!(flaws(narrow), [""; 0]);
    let permissions =
        snapshot(vec![role("all", &[], &[(&["tool.*"], &["*"])])], vec![assigned(1, "all")], vec![]);
    assert_eq!(found(&permissions), [("role:all".to_owned(), Flaw::EveryTool)]);
}
