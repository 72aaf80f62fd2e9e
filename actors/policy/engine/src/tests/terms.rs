//! Roles that count under conditions, and roles that nobody may have together.

use super::*;
use crate::{GroupAssignment, Separation, Subject};

const FROM_OWN_NETWORK: &str = r#"context has sourceIp && context.sourceIp.isInRange(ip("192.0.2.0/24"))"#;

fn separation(roles: &[&str]) -> Separation {
    let roles = roles.iter().map(|&role| role.to_owned()).collect();
    Separation { name: "s".into(), description: "four eyes".into(), roles }
}

fn calls(name: &str) -> Role {
    role(name, &[], &[(&["tool.invoke"], &["*"])])
}

#[test]
fn a_role_counts_only_where_its_condition_holds() {
    let given = Assignment { condition: Some(FROM_OWN_NETWORK.into()), ..assigned(1, "caller") };
    let heir = role("heir", &["caller"], &[]);
    let snapshot = snapshot(vec![calls("caller"), heir], vec![given], vec![]);
    let mut asked = request(1, "tool.invoke", tool("t", &[], &[]));
    let permitted = |asked: &Request<'_>| matches!(ask(&snapshot, asked), Decision::Permit(_));
    assert!(!permitted(&asked), "nobody knows where it comes from");
    asked.context.source_ip = Some([192, 0, 2, 7].into());
    assert!(permitted(&asked));
    asked.context.source_ip = Some([198, 51, 100, 7].into());
    assert!(!permitted(&asked));
    // It is shown with its condition, and gives nothing that can be handed on.
    assert_eq!(snapshot.roles_of(principal(1), NOW), Vec::<String>::new());
    assert_eq!(snapshot.possible_roles_of(principal(1), NOW), ["caller"]);
    assert_eq!(snapshot.effective(principal(1), NOW)[0].condition, FROM_OWN_NETWORK);
}

#[test]
fn a_condition_is_one_expression_that_every_operation_can_answer() {
    let check = crate::condition::check;
    assert!(check(FROM_OWN_NETWORK).is_ok());
    assert!(check(r#"context has authentication && context.authentication.amr.contains("otp")"#).is_ok());
    for wrong in [
        "",
        "context.mfa",
        "context.arguments.longs.hasTag(\"/n\")",
        "true }; permit(principal, action, resource) when { true",
        "true // ",
    ] {
        let checked = check(wrong);
        assert_eq!(checked.is_ok(), wrong == "true // ", "{wrong}: {checked:?}");
    }
}

#[test]
fn roles_that_must_not_be_together_count_for_nothing_while_they_are() {
    let roles = vec![
        calls("pays"),
        role("approves", &[], &[(&["approval.decide"], &["*"])]),
        role("heir", &["approves"], &[]),
        calls("other"),
    ];
    let by_group = vec![GroupAssignment {
        group: "idp:boss".into(),
        role: "heir".into(),
        expires_at: None,
        condition: None,
    }];
    let with = |groups: &[&str], extra: &str| {
        let groups = groups.iter().map(|&group| group.to_owned()).collect();
        let subjects = [(principal(1), Subject { groups, ..Subject::default() })].into();
        let parts = Parts {
            roles: roles.clone(),
            assignments: vec![assigned(1, "pays"), assigned(1, extra)],
            by_group: by_group.clone(),
            subjects,
            separations: vec![separation(&["pays", "approves"])],
            ..Parts::default()
        };
        Snapshot::from_parts(tenant(), Revision(7), parts).expect("well-formed")
    };
    let calls = |snapshot: &Snapshot| {
        matches!(invoke(snapshot, 1, "t", &PolicyArguments::new()), Decision::Permit(_))
    };
    let apart = with(&[], "agent");
    assert!(calls(&apart));
    assert!(apart.conflict_with(principal(1), "heir", NOW).is_some(), "what it inherits counts");
    assert!(apart.conflict_with(principal(1), "other", NOW).is_none());

    let both = with(&["idp:boss"], "agent");
    let found: Vec<_> = both.conflicts(principal(1), both.separations(), NOW).collect();
    assert_eq!(found[0].roles, ["approves", "pays"]);
    assert!(!calls(&both));
    assert_eq!(both.roles_of(principal(1), NOW), ["agent"], "the others stay");
    assert!(calls(&with(&["idp:boss"], "other")));
}
