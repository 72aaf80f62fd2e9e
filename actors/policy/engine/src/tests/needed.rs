//! A condition is given only what it reads, and must not notice.

use aesp_proto::SessionId;

use super::*;
use crate::{Authentication, History, PolicyArguments, PolicyValue};

/// Each holds for the call below, by another way to the facts.
const OF_A_CALL: [&str; 24] = [
    r#"resource.name == "t""#,
    r#"resource.version like "1.*""#,
    r#"resource.effects != """#,
    r#"{it: resource}.it.risk != """#,
    r#"AESP::Tool::"t".classification == "INTERNAL""#,
    r#"resource.tags.contains("x")"#,
    "!resource.development",
    r#"resource in AESP::Tag::"x""#,
    r#"AESP::Tool::"t" in principal.tenant"#,
    r#"action in AESP::Action::"tool.*""#,
    r#"principal in AESP::Role::"mine""#,
    r#"context has onBehalfOf && context.onBehalfOf in AESP::Role::"theirs""#,
    "context has session",
    "context has sourceIp && context.sourceIp.isLoopback()",
    "context has authentication.acr",
    r#"context.now > datetime("2001-01-01")"#,
    r#"context.environment != "" && context.budget != """#,
    r#"context.arguments.strings.hasTag("/s")"#,
    r#"{it: context.arguments}.it.longs.hasTag("/l")"#,
    r#"{it: context}.it.arguments.booleans.hasTag("/b")"#,
    r#"context.arguments.decimals.hasTag("/d")"#,
    r#"context.arguments.sets.hasTag("/t")"#,
    r#"AESP::Longs::"".hasTag("/l")"#,
    "context.history.tools.isEmpty()",
];

/// Asserts that a policy with this condition alone permits the request.
fn holds(condition: &str, asked: &Request<'_>) {
    let action = asked.action;
    let text =
        format!(r#"permit(principal, action == AESP::Action::"{action}", resource) when {{ {condition} }};"#);
    let roles = vec![role("mine", &[], &[]), role("theirs", &[], &[])];
    let snapshot = snapshot(roles, vec![assigned(1, "mine"), assigned(2, "theirs")], vec![policy(1, &text)]);
    let decision = ask(&snapshot, asked);
    assert!(matches!(decision, Decision::Permit(_)), "{condition}: {decision:?}");
}

#[test]
fn a_condition_alone_finds_whatever_it_reads() {
    let arguments = PolicyArguments::from([
        ("/s".into(), PolicyValue::String("x".into())),
        ("/l".into(), PolicyValue::Long(-1)),
        ("/b".into(), PolicyValue::Bool(true)),
        ("/d".into(), PolicyValue::Decimal(-5)),
        ("/t".into(), PolicyValue::Set([].into())),
    ]);
    let tags = ["x".to_owned()];
    let history = History::default();
    let mut call = request(1, "tool.invoke", tool("t", &tags, &[]));
    call.on_behalf_of = Some(principal(2));
    call.context.source_ip = Some([127, 0, 0, 1].into());
    call.context.session = Some(SessionId::from_bytes([4; 16]));
    call.context.arguments = Some(&arguments);
    call.context.history = Some(&history);
    call.context.authentication = Some(Authentication { at: NOW, acr: Some("gold"), amr: &[] });
    OF_A_CALL.iter().for_each(|condition| holds(condition, &call));
    holds(&format!(r#"AESP::Principal::"{}" in AESP::Role::"theirs""#, principal(2)), &call);
    holds(r#"resource.owner in AESP::Role::"theirs""#, &request(1, "session.read", session_of(2)));
}
