//! The cache of conditions, held against snapshots that have it switched off.

use proptest::{prelude::*, sample::subsequence};

use super::*;
use crate::{Authentication, PolicyValue};

/// Each is turned by one of the facts of [`decide`].
const CONDITIONS: [&str; 20] = [
    r#"principal in AESP::Role::"mine""#,
    r#"principal in AESP::Role::"ending""#,
    r#"principal.kind == "USER""#,
    r#"resource.name == "t""#,
    r#"resource in AESP::Tag::"x""#,
    "context.depth > 0",
    "context has onBehalfOf",
    r#"context has onBehalfOf && context.onBehalfOf in AESP::Role::"ending""#,
    "context has session",
    r#"context has toolset && context.toolset == "support""#,
    "context has sourceIp && context.sourceIp.isLoopback()",
    "context has authentication.acr",
    r#"context.now > datetime("2030-01-01")"#,
    r#"context.arguments.strings.hasTag("/s") && context.arguments.strings.getTag("/s") == "true""#,
    r#"context.arguments.longs.hasTag("/l") && context.arguments.longs.getTag("/l") > 0"#,
    r#"context.arguments.booleans.hasTag("/b") && context.arguments.booleans.getTag("/b")"#,
    r#"context.arguments.decimals.hasTag("/d") && context.arguments.decimals.getTag("/d") == decimal("0.0")"#,
    r#"context.arguments.sets.hasTag("/t") && context.arguments.sets.getTag("/t").contains("true")"#,
    r#"AESP::Tool::"t".risk == "LOW""#,
    "(context.depth + 1) * 9223372036854775807 > 0",
];
const FACTS: u32 = 16;

/// Decides a call of which each bit turns one fact; returns all that is said of it.
fn decide(snapshot: &Snapshot, facts: u32) -> String {
    let is = |fact: u32| facts >> fact & 1 == 1;
    let tags = Vec::from_iter(is(0).then(|| "x".to_owned()));
    let arguments = PolicyArguments::from([
        ("/s".into(), PolicyValue::String(is(1).to_string())),
        ("/l".into(), PolicyValue::Long(is(2).into())),
        ("/b".into(), PolicyValue::Bool(is(3))),
        ("/d".into(), PolicyValue::Decimal(is(4).into())),
        ("/t".into(), PolicyValue::Set([is(5).to_string()].into())),
    ]);
    let mut call =
        request(1 + u8::from(is(6)), "tool.invoke", tool(if is(7) { "t" } else { "u" }, &tags, &[]));
    call.principal_kind = if is(8) { "USER" } else { "SERVICE_ACCOUNT" };
    call.on_behalf_of = is(9).then(|| principal(3));
    call.context = Context {
        arguments: Some(&arguments),
        depth: is(10).into(),
        session: is(11).then(|| SessionId::from_bytes([4; 16])),
        toolset: Some(if is(15) { "support" } else { "sales" }),
        source_ip: Some([126 + u8::from(is(12)), 0, 0, 1].into()),
        authentication: Some(Authentication { at: NOW, acr: is(13).then_some("gold"), amr: &[] }),
        ..Context::at(if is(14) { Timestamp(2 * NOW.0) } else { NOW })
    };
    format!("{:?}", ask(snapshot, &call))
}

/// Returns a snapshot with a policy for each head and condition.
fn snapshot_with<'a>(rules: impl IntoIterator<Item = (&'a str, &'a str)>) -> Snapshot {
    let policies = rules.into_iter().zip(1..).map(|((head, condition), number)| {
        let scope = r#"(principal, action == AESP::Action::"tool.invoke", resource)"#;
        policy(number, &format!("{head}{scope} when {{ {condition} }};"))
    });
    let ending = |who| Assignment { expires_at: Some(Timestamp(NOW.0 + 1)), ..assigned(who, "ending") };
    let roles = vec![role("mine", &[], &[]), role("ending", &[], &[])];
    snapshot(roles, vec![assigned(1, "mine"), ending(1), ending(3)], policies.collect())
}

#[test]
fn whatever_a_condition_looks_at_is_in_the_key() {
    for condition in CONDITIONS {
        let cached = snapshot_with([("permit", condition)]);
        let plain = cached.clone().without_cache();
        let mut permitted = std::collections::BTreeSet::new();
        for facts in [0, u32::MAX].into_iter().flat_map(|all| (0..=FACTS).map(move |fact| all ^ (1 << fact)))
        {
            let decided = decide(&cached, facts);
            assert_eq!(decided, decide(&plain, facts), "{condition}, {facts:b}");
            permitted.insert(decided.starts_with("Permit"));
        }
        assert_eq!(permitted.len(), 2, "no fact turns {condition}");
        assert_eq!(plain.cache.len(), 0);
    }
}

#[test]
fn what_no_condition_looks_at_is_not_in_the_key() {
    let cached = snapshot_with([("permit", "context.depth > 0")]);
    // All but on whose behalf it is, and the depth.
    (0..FACTS).filter(|fact| ![9, 10].contains(fact)).for_each(|fact| drop(decide(&cached, 1 << fact)));
    assert_eq!(cached.cache.len(), 1);
}

#[test]
fn long_arguments_are_not_taken_for_each_other() {
    let ends_well =
        r#"context.arguments.strings.hasTag("/s") && context.arguments.strings.getTag("/s") like "*y""#;
    let cached = snapshot_with([("permit", ends_well)]);
    for (length, end) in (400..600).flat_map(|length| [(length, "y"), (length, "n")]) {
        let arguments = PolicyArguments::from([("/s".into(), PolicyValue::String("x".repeat(length) + end))]);
        assert_eq!(
            matches!(invoke(&cached, 1, "t", &arguments), Decision::Permit(_)),
            end == "y",
            "{length}"
        );
    }
}

#[test]
fn another_budget_or_environment_is_another_question() {
    let cached =
        snapshot_with([("permit", r#"context.budget == "WITHIN" && context.environment == "PRODUCTION""#)]);
    assert!(decide(&cached, 0).starts_with("Permit"));
    let cached = cached.with_budget("EXCEEDED");
    assert!(decide(&cached, 0).starts_with("Denied"));
    assert!(decide(&cached.with_budget("WITHIN").in_environment("STAGING"), 0).starts_with("Denied"));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn the_cache_changes_nothing(
        conditions in subsequence(CONDITIONS.to_vec(), 1..5).prop_shuffle(),
        mut facts in any::<u32>(),
        turns in proptest::collection::vec(0..=FACTS, 40),
    ) {
        let heads = [r#"@obligation("mask") permit"#, r#"@approval("owner") forbid"#, "permit", "forbid"];
        let cached = snapshot_with(heads.into_iter().zip(conditions));
        let plain = cached.clone().without_cache();
        for turn in turns {
            facts ^= 1 << turn;
            prop_assert_eq!(decide(&cached, facts), decide(&plain, facts));
        }
    }
}
