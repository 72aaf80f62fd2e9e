//! Roles and policies by the groups and attributes that other systems report.

use std::collections::HashMap;

use super::*;
use crate::{Authentication, GroupAssignment, Subject};

fn by_group(group: &str, role: &str, expires_at: Option<Timestamp>) -> GroupAssignment {
    GroupAssignment { group: group.into(), role: role.into(), expires_at, condition: None }
}

fn subject(groups: &[&str], attributes: &[(&str, &str)]) -> Subject {
    Subject {
        groups: groups.iter().map(|group| (*group).to_owned()).collect(),
        attributes: attributes.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect(),
    }
}

fn world(policies: Vec<StoredPolicy>) -> Snapshot {
    let parts = Parts {
        roles: vec![role("git", &["agent"], &[(&["tool.invoke"], &["tool:git_log"])])],
        by_group: vec![
            by_group("okta:eng", "git", None),
            by_group("okta:guests", "git", Some(NOW)),
            by_group("corp:eng", "auditor", None),
        ],
        subjects: HashMap::from([
            (principal(1), subject(&["okta:eng", "okta:all"], &[("department", "finance")])),
            (principal(2), subject(&["okta:guests", "okta:all"], &[])),
        ]),
        policies,
        ..Parts::default()
    };
    Snapshot::from_parts(tenant(), Revision(7), parts).expect("well-formed")
}

fn may(snapshot: &Snapshot, number: u8) -> bool {
    matches!(invoke(snapshot, number, "git_log", &PolicyArguments::new()), Decision::Permit(_))
}

#[test]
fn members_of_a_group_have_its_roles_and_nobody_else() {
    let snapshot = world(vec![]);
    assert!(may(&snapshot, 1));
    assert!(!may(&snapshot, 2), "the group's role has ended");
    assert!(!may(&snapshot, 3), "known to no other system");
    assert_eq!(
        snapshot.roles_of(principal(1), NOW),
        ["git", "agent"],
        "the group of another source is another"
    );
    let permission = &snapshot.effective(principal(1), NOW)[0];
    assert_eq!(permission.group, "okta:eng");
    let origins = snapshot.origins(principal(1), NOW);
    let reported: Vec<_> = origins.iter().map(|o| (&*o.role, &*o.inherited_by, &*o.group)).collect();
    assert_eq!(reported, [("agent", "git", "okta:eng"), ("git", "", "okta:eng")]);
}

#[test]
fn policies_name_groups_attributes_and_how_one_logged_in() {
    let forbidden = |text: &str| {
        let snapshot = world(vec![policy(1, text)]);
        !may(&snapshot, 1)
    };
    assert!(forbidden(r#"forbid(principal in AESP::Group::"okta:all", action, resource);"#));
    assert!(forbidden(
        r#"forbid(principal, action, resource) when { principal in AESP::Group::"okta:all" };"#
    ));
    assert!(!forbidden(r#"forbid(principal in AESP::Group::"okta:none", action, resource);"#));
    let tagged = |value: &str| {
        format!(
            "forbid(principal, action, resource) when {{ principal.hasTag(\"department\") && principal.getTag(\"department\") == {value:?} }};"
        )
    };
    assert!(forbidden(&tagged("finance")));
    assert!(!forbidden(&tagged("sales")));

    // A session's owner counts with its groups as well.
    let reads = world(vec![
        policy(1, r#"permit(principal, action == AESP::Action::"session.read", resource);"#),
        policy(
            2,
            r#"forbid(principal, action, resource) when { resource has owner && resource.owner in AESP::Group::"okta:guests" };"#,
        ),
    ]);
    for (owner, permitted) in [(1, true), (2, false)] {
        let decision = ask(&reads, &request(3, "session.read", session_of(owner)));
        assert_eq!(matches!(decision, Decision::Permit(_)), permitted, "{owner}");
    }
}

#[test]
fn a_policy_asks_for_a_second_factor_and_says_so() {
    let text = r#"
        @step_up("log in again with a one-time code")
        forbid(principal, action == AESP::Action::"tool.invoke", resource) unless {
            context has authentication && context.authentication.amr.contains("otp")
                && context.now.durationSince(context.authentication.at) < duration("1h")
        };"#;
    let snapshot = world(vec![policy(1, text)]);
    let asked = |amr: &[&str], at: i64| {
        let amr: Vec<String> = amr.iter().map(|method| (*method).to_owned()).collect();
        let mut request = request(1, "tool.invoke", tool("git_log", &[], &[]));
        request.context.authentication =
            Some(Authentication { at: Timestamp(NOW.0 - at), acr: Some("urn:x"), amr: &amr });
        ask(&snapshot, &request)
    };
    assert!(matches!(asked(&["pwd", "otp"], 1_000), Decision::Permit(_)));
    for (amr, at) in [(&["pwd"][..], 1_000), (&["pwd", "otp"], 3_600_000)] {
        let Decision::StepUp(step_up) = asked(amr, at) else { panic!("{amr:?}") };
        assert_eq!(&*step_up.requirement, "log in again with a one-time code");
    }
    assert!(matches!(
        ask(&snapshot, &request(1, "tool.invoke", tool("git_log", &[], &[]))),
        Decision::StepUp(_)
    ));
}
