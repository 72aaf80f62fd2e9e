//! A denial names what has to change.

use aesp_proto::ErrorCode;

use super::*;
use crate::{Data, Denied, obstacles, run_tests};

const LIFTABLE: [&str; 2] = [
    r#"@approval("calls") @reason("ask first") forbid(principal, action, resource) when { context.depth == 0 };"#,
    r#"@step_up("otp") @reason("ask first") forbid(principal, action, resource) when { context.depth == 0 };"#,
];

fn denial(snapshot: &Snapshot, request: &Request<'_>) -> Denied {
    let Decision::Denied(denied) = ask(snapshot, request) else { panic!("not denied") };
    denied
}

#[test]
fn a_missing_role_is_not_blamed_on_a_forbid_that_can_be_lifted() {
    for text in LIFTABLE {
        let snapshot = snapshot(vec![], vec![], vec![policy(1, text)]);
        let denied = denial(&snapshot, &request(1, "tool.invoke", tool("mail", &[], &[])));
        assert_eq!(denied.code, ErrorCode::InsufficientPermissions, "{text}");
        assert_eq!(denied.reason, "nothing grants tool.invoke here");
        assert!(denied.policies().is_empty(), "{denied:?}");
    }
}

#[test]
fn only_the_forbid_that_nothing_lifts_is_named() {
    let closed = r#"@reason("closed") forbid(principal, action, resource) when { context.depth == 0 };"#;
    let closed_id = TokenId::from_bytes([2; 16]).to_string();
    let call = request(1, "tool.invoke", tool("mail", &[], &[]));
    for text in LIFTABLE {
        for assignments in [vec![], vec![assigned(1, "caller")]] {
            let roles = vec![role("caller", &[], &[(&["tool.invoke"], &["*"])])];
            let snapshot = snapshot(roles, assignments, vec![policy(1, text), policy(2, closed)]);
            let denied = denial(&snapshot, &call);
            assert_eq!(denied.reason, "a policy forbids it: closed");
            assert_eq!(denied.policies().join(" "), closed_id);
            let quoted = obstacles(&snapshot, &call, &Decision::Denied(denied));
            assert_eq!(quoted.len(), 1, "{quoted:?}");
            assert!(quoted[0].contains(&closed_id), "{quoted:?}");
        }
    }
}

#[test]
fn a_forbid_of_data_counts_without_a_permit() {
    let text = r#"@approval("calls") forbid(principal, action == AESP::Action::"data.disclose", resource);"#;
    let snapshot = snapshot(vec![], vec![], vec![policy(1, text)]);
    let data = Data { classification: "INTERNAL".into(), ..Data::default() };
    let disclosure = request(1, "data.disclose", Resource::Data { tenant: tenant(), data: &data });
    assert_eq!(denial(&snapshot, &disclosure).code, ErrorCode::PolicyViolation);
}

#[test]
fn a_policys_own_tests_see_a_forbid_that_can_be_lifted() {
    let table = "[[test]]\nname = \"it holds the call\"\nexpect = \"forbid\"";
    for text in LIFTABLE {
        assert_eq!(run_tests(text, table).expect("the table is well-formed"), Vec::<String>::new());
    }
}
