use std::{sync::Arc, time::Duration};

use aesp_proto::ErrorCode;
use aesp_storage::{Mark, Store};

use super::*;
use crate::{
    Error, Policy, Proposal, Terms, Update, assign_role, create_policy, create_role, delete_policy,
    delete_role, list_assignments, list_policies, list_roles, revoke_role, set_roles,
};

/// Runs a transaction whose body is an expression over `tx` and clones of what is named in brackets.
macro_rules! in_tx {
    ($store:expr, |$tx:ident| $body:expr) => {
        in_tx!($store, [], |$tx| $body)
    };
    ($store:expr, [$($name:ident),*], |$tx:ident| $body:expr) => {{
        $(let $name = $name.clone();)*
        $store
            .run::<_, Error, _>(move |$tx| {
                $(let $name = $name.clone();)*
                Box::pin(async move { $body })
            })
            .await
    }};
}

pub(super) use in_tx;

pub(super) async fn store() -> Store {
    let store = Store::for_tests();
    in_tx!(store, |tx| tx.create_tenant_keys(tenant()).await.map_err(Error::from)).expect("keys are created");
    store
}

fn proposal(name: &str, text: &str) -> Proposal {
    Proposal { name: name.into(), text: text.into(), ..Proposal::default() }
}

async fn create(store: &Store, number: u8, text: &str) -> Result<Policy, Error> {
    let id = TokenId::from_bytes([number; 16]);
    let proposal = proposal(&format!("p{number}"), text);
    let tested = crate::Tested::run(text, "")?;
    in_tx!(store, [proposal, tested], |tx| {
        create_policy(tx, tenant(), id, &proposal, &tested, principal(9), NOW).await
    })
}

/// A snapshot, and how far it has followed the store.
pub(super) struct Loaded(Snapshot, Mark);

impl std::ops::Deref for Loaded {
    type Target = Snapshot;

    fn deref(&self) -> &Snapshot {
        &self.0
    }
}

pub(super) async fn load(store: &Store) -> Arc<Loaded> {
    follow(store, Snapshot::empty(tenant()), None).await
}

pub(super) async fn reload(store: &Store, last: &Loaded) -> Arc<Loaded> {
    follow(store, last.0.clone(), Some(last.1)).await
}

async fn follow(store: &Store, last: Snapshot, mark: Option<Mark>) -> Arc<Loaded> {
    let read = in_tx!(store, |tx| {
        let changes = tx.changes_since(tenant(), mark).await?;
        assert_eq!(changes.is_everything(), mark.is_none());
        Ok((Update::read(tx, &changes).await?, changes.mark()))
    });
    let (update, mark) = read.expect("is read");
    Arc::new(Loaded(last.updated(update, []).expect("is compiled"), mark))
}

#[tokio::test]
async fn permissions_survive_the_store_and_every_change_bumps_the_revision() {
    let store = store().await;
    let git = role("git", &["agent"], &[(&["tool.invoke"], &["tool:git_log"])]);
    let first = load(&store).await;
    in_tx!(store, [git], |tx| create_role(tx, tenant(), &git).await).expect("created");
    in_tx!(store, |tx| assign_role(tx, tenant(), principal(1), "git", Terms::default()).await)
        .expect("assigned");
    let granted = load(&store).await;
    assert_eq!(granted.revision().0, first.revision().0 + 2);
    let none = PolicyArguments::new();
    assert!(matches!(invoke(&granted, 1, "git_log", &none), Decision::Permit(_)));
    assert_eq!(granted.roles_of(principal(1), NOW), ["git", "agent"]);

    let text = r#"forbid(principal, action, resource) when { principal in AESP::Role::"git" };"#;
    create(&store, 1, text).await.expect("created");
    let forbidden = reload(&store, &granted).await;
    assert!(matches!(invoke(&forbidden, 1, "git_log", &none), Decision::Denied(_)));
    in_tx!(store, |tx| delete_policy(tx, tenant(), "p1").await).expect("deleted");
    let again = reload(&store, &forbidden).await;
    assert!(matches!(invoke(&again, 1, "git_log", &none), Decision::Permit(_)));

    assert!(in_tx!(store, |tx| revoke_role(tx, tenant(), principal(1), "git").await).expect("revoked"));
    assert!(
        !in_tx!(store, |tx| revoke_role(tx, tenant(), principal(1), "git").await)
            .expect("not there any more")
    );
    let revoked = reload(&store, &again).await;
    assert_eq!(revoked.revision().0, again.revision().0 + 1);
    assert!(matches!(invoke(&revoked, 1, "git_log", &none), Decision::Denied(_)));
}

#[tokio::test]
async fn malformed_roles_are_refused() {
    let store = store().await;
    let a = role("a", &[], &[]);
    in_tx!(store, [a], |tx| create_role(tx, tenant(), &a).await).expect("created");
    let cases = [
        (role("a", &[], &[]), ErrorCode::StateConflict),
        (role("agent", &[], &[]), ErrorCode::StateConflict),
        (role("b", &["b"], &[]), ErrorCode::StateConflict),
        (role("b", &["nobody"], &[]), ErrorCode::NotFound),
        (role("b", &["platform-admin"], &[]), ErrorCode::NotFound),
        (role("", &[], &[]), ErrorCode::InvalidRequest),
        (role("b\"]", &[], &[]), ErrorCode::InvalidRequest),
        (role("b", &[], &[(&["tool.invoek"], &["*"])]), ErrorCode::InvalidRequest),
        (role("b", &[], &[(&["session.read"], &["tool:x"])]), ErrorCode::InvalidRequest),
        (role("b", &[], &[(&["tool.invoke"], &["session:own"])]), ErrorCode::InvalidRequest),
        (role("b", &[], &[(&["tool.invoke"], &["tool:"])]), ErrorCode::InvalidRequest),
        (role("b", &[], &[(&["tool.invoke"], &["everything"])]), ErrorCode::InvalidRequest),
        (role("b", &[], &[(&[], &["*"])]), ErrorCode::InvalidRequest),
    ];
    for (wrong, code) in cases {
        let error =
            in_tx!(store, [wrong], |tx| create_role(tx, tenant(), &wrong).await).expect_err("refused");
        assert_eq!(error.code(), code, "{wrong:?}: {error}");
    }
    let roles = in_tx!(store, |tx| list_roles(tx, tenant()).await).expect("listed");
    assert_eq!(
        roles.iter().map(|r| r.name.as_str()).collect::<Vec<_>>(),
        [
            "tenant-admin",
            "auditor",
            "approver",
            "emergency",
            "operator",
            "provisioner",
            "enforcement-point",
            "agent",
            "a"
        ]
    );
}

#[tokio::test]
async fn roles_in_use_stay() {
    let store = store().await;
    for made in [role("base", &[], &[]), role("heir", &["base"], &[])] {
        in_tx!(store, [made], |tx| create_role(tx, tenant(), &made).await).expect("created");
    }
    let delete =
        async |name: &'static str, now| in_tx!(store, |tx| delete_role(tx, tenant(), name, now).await);
    assert!(matches!(delete("base", NOW).await, Err(Error::InUse { .. })));
    let end = Some(NOW.plus(Duration::from_secs(5)));
    in_tx!(store, |tx| assign_role(
        tx,
        tenant(),
        principal(1),
        "heir",
        Terms { expires_at: end, ..Terms::default() }
    )
    .await)
    .expect("assigned");
    assert!(matches!(delete("heir", NOW).await, Err(Error::InUse { .. })));
    delete("heir", NOW.plus(Duration::from_secs(5))).await.expect("the assignment has ended");
    delete("base", NOW).await.expect("nobody inherits any more");
    assert!(matches!(delete("base", NOW).await, Err(Error::NoSuchRole(_))));
    assert!(matches!(delete("agent", NOW).await, Err(Error::BuiltIn(_))));
    let held = in_tx!(store, |tx| list_assignments(tx, tenant(), principal(1)).await).expect("listed");
    assert_eq!(held, []);
}

#[tokio::test]
async fn setting_roles_replaces_and_keeps_ends() {
    let store = store().await;
    let end = Some(NOW.plus(Duration::from_secs(5)));
    in_tx!(store, |tx| assign_role(
        tx,
        tenant(),
        principal(1),
        "agent",
        Terms { expires_at: end, ..Terms::default() }
    )
    .await)
    .expect("assigned");
    in_tx!(store, |tx| assign_role(tx, tenant(), principal(1), "auditor", Terms::default()).await)
        .expect("assigned");
    let wanted = ["agent".to_owned(), "operator".to_owned()];
    in_tx!(store, [wanted], |tx| set_roles(tx, tenant(), principal(1), &wanted).await).expect("set");
    let held = in_tx!(store, |tx| list_assignments(tx, tenant(), principal(1)).await).expect("listed");
    assert_eq!(
        held.iter().map(|a| (a.role.as_str(), a.expires_at)).collect::<Vec<_>>(),
        [("agent", end), ("operator", None)]
    );
    let unknown =
        in_tx!(store, |tx| assign_role(tx, tenant(), principal(1), "nobody", Terms::default()).await);
    assert!(matches!(unknown, Err(Error::NoSuchRole(_))));
}

#[tokio::test]
async fn policies_are_validated_and_paged() {
    let store = store().await;
    let wrong = create(&store, 1, "permit(nobody);").await;
    assert!(matches!(wrong, Err(Error::InvalidPolicy(_))));
    for number in 1..=3 {
        create(&store, number, "forbid(principal, action, resource);").await.expect("created");
    }
    let first = in_tx!(store, |tx| list_policies(tx, tenant(), None, 2).await).expect("listed");
    let after = first.last().map(|policy| policy.id);
    let rest = in_tx!(store, |tx| list_policies(tx, tenant(), after, 2).await).expect("listed");
    assert_eq!((first.len(), rest.len(), rest[0].id), (2, 1, TokenId::from_bytes([3; 16])));
}

#[test]
fn a_stored_policy_that_can_not_be_read_closes_the_tenant_but_for_its_repair() {
    let mut broken = policy(1, "forbid(principal, action, resource);");
    broken.text = "forbid(principal, action, resource) when { principal.shoe == 1 };".into();
    broken.schema = 0;
    let snapshot = snapshot(vec![], vec![assigned(1, "tenant-admin")], vec![broken]);
    let Decision::Denied(denied) = ask(&snapshot, &request(1, "role.list", Resource::Tenant(tenant())))
    else {
        panic!("permitted")
    };
    assert_eq!(denied.code, ErrorCode::PolicyEvaluationFailed);
    let repair = ask(&snapshot, &request(1, "policy.delete", Resource::Tenant(tenant())));
    assert!(matches!(repair, Decision::Permit(_)));
}

/// Prints the times: `cargo nextest run -E 'test(ten_thousand_roles)' --success-output final`.
#[tokio::test]
async fn ten_thousand_roles_load_and_one_more_is_soon_there() {
    let store = store().await;
    for part in 0..20_usize {
        let filled = store.run(move |tx| {
            Box::pin(async move {
                for number in part * 500..(part + 1) * 500 {
                    let name = format!("r{number}");
                    let tool = format!("tool:t{number}");
                    let inherits =
                        if number % 10 == 0 { "agent".to_owned() } else { format!("r{}", number - 1) };
                    let made = role(&name, &[inherits.as_str()], &[(&["tool.invoke"], &[tool.as_str()])]);
                    tx.put(tenant(), &crate::roles::key_of(tx, tenant(), &name).await?, &made).await?;
                }
                Ok::<_, Error>(())
            })
        });
        filled.await.expect("is filled");
    }
    let full = in_tx!(store, |tx| create_role(tx, tenant(), &role("more", &[], &[])).await);
    assert!(matches!(full, Err(Error::TooMany { .. })));
    in_tx!(store, |tx| delete_role(tx, tenant(), "r9999", NOW).await).expect("is deleted");

    let start = tokio::time::Instant::now();
    let last = load(&store).await;
    let loaded = start.elapsed();
    assert_eq!(last.roles_of(principal(1), NOW), Vec::<String>::new());
    let start = tokio::time::Instant::now();
    in_tx!(store, |tx| create_role(tx, tenant(), &role("more", &["r42"], &[])).await).expect("created");
    let created = start.elapsed();
    let start = tokio::time::Instant::now();
    let now = reload(&store, &last).await;
    println!(
        "10,000 roles loaded in {loaded:?}, another created in {created:?} and there after {:?}",
        start.elapsed()
    );
    in_tx!(store, |tx| assign_role(tx, tenant(), principal(1), "more", Terms::default()).await)
        .expect("assigned");
    let given = reload(&store, &now).await;
    assert!(matches!(invoke(&given, 1, "t40", &PolicyArguments::new()), Decision::Permit(_)));
    // Generous: a machine that is busy with other tests is slower.
    assert!(loaded < Duration::from_secs(20), "{loaded:?}");
}

#[test]
fn of_policies_that_are_compiled_side_by_side_none_is_lost_nor_a_broken_one_overlooked() {
    let id = |number: u128| TokenId::from_bytes(number.to_be_bytes());
    let text = |number: u128| format!(r#"permit(principal, action, resource == AESP::Tool::"t{number}");"#);
    let first = StoredPolicy::new(id(0), "p", text(0), principal(9), NOW).expect("valid");
    let mut policies: Vec<_> =
        (0..301).map(|number| StoredPolicy { id: id(number), text: text(number), ..first.clone() }).collect();
    policies[300].text = "broken".into();
    let all =
        Snapshot::from_parts(tenant(), Revision(1), Parts { policies, ..Parts::default() }).expect("made");
    assert_eq!(all.unusable().count(), 1);
    let mended = all.without_policy(id(300));
    for number in 0..300 {
        let decision = invoke(&mended, 1, &format!("t{number}"), &PolicyArguments::new());
        assert!(matches!(decision, Decision::Permit(_)), "{number}");
    }
}

#[tokio::test]
async fn roles_and_policies_together_have_at_most_so_many_rules() {
    let store = store().await;
    for number in 0..100 {
        let last = if number == 0 { 498 } else { 500 };
        let grant = |count: usize| Grant {
            actions: vec!["tool.invoke".into()],
            resources: vec!["*".to_owned(); count],
        };
        let wide = Role { grants: vec![grant(500), grant(last)], ..role(&format!("r{number}"), &[], &[]) };
        in_tx!(store, [wide], |tx| create_role(tx, tenant(), &wide).await).expect("created");
    }
    let rule = r#"forbid(principal, action, resource == AESP::Tool::"mail");"#;
    let linked = r#"@link_a("role:r0") @link_b("role:r1") @link_c("role:r2") permit(principal in ?principal, action, resource);"#;
    let defined = r#"{"applies_to": ["tool:a", "tool:b", "tool:c"], "rule": {"condition": "'r2' in principal.roles", "effect": "ALLOW", "actions": ["tool.invoke"]}}"#;
    for three in [rule.repeat(3).as_str(), linked, defined] {
        let refused = create(&store, 1, three).await;
        assert!(matches!(refused, Err(Error::TooMany { limit: 100_000, .. })), "{refused:?}");
    }
    create(&store, 1, &rule.repeat(2)).await.expect("two fit");
    let more = role("more", &[], &[(&["tool.invoke"], &["*"])]);
    let refused = in_tx!(store, [more], |tx| create_role(tx, tenant(), &more).await);
    assert!(matches!(refused, Err(Error::TooMany { .. })), "{refused:?}");
    in_tx!(store, |tx| delete_policy(tx, tenant(), "p1").await).expect("deleted");
    in_tx!(store, [more], |tx| create_role(tx, tenant(), &more).await).expect("there is room again");
    in_tx!(store, |tx| delete_role(tx, tenant(), "r7", NOW).await).expect("deleted");
    create(&store, 1, linked).await.expect("there is room again");
}

#[tokio::test]
async fn an_edited_role_reaches_its_heirs_unless_another_was_first_or_a_circle_closes() {
    let store = store().await;
    let before = role("base", &[], &[(&["tool.invoke"], &["tool:old"])]);
    let after = role("base", &["other"], &[(&["tool.invoke"], &["tool:new"])]);
    let other = role("other", &[], &[(&["tool.invoke"], &["tool:inherited"])]);
    for made in [before.clone(), other, role("child", &["base"], &[]), role("heir", &["child"], &[])] {
        in_tx!(store, [made], |tx| create_role(tx, tenant(), &made).await).expect("created");
    }
    in_tx!(store, |tx| assign_role(tx, tenant(), principal(1), "heir", Terms::default()).await)
        .expect("assigned");
    let last = load(&store).await;
    let to = |after: Role| crate::RoleEdit { before: before.clone(), after };
    let apply = async |edit: crate::RoleEdit| in_tx!(store, [edit], |tx| edit.apply(tx, tenant()).await);
    for parent in ["base", "heir"] {
        assert!(matches!(apply(to(role("base", &[parent], &[]))).await, Err(Error::Cycle(_))));
    }
    assert!(matches!(apply(to(role("base", &["none"], &[]))).await, Err(Error::NoSuchRole(_))));
    assert!(matches!(apply(to(role("agent", &[], &[]))).await, Err(Error::BuiltIn(_))));

    let edit = to(after);
    let concerned = in_tx!(store, [edit], |tx| edit.concerns(tx, tenant()).await);
    assert_eq!(concerned.expect("read"), ["base", "other", "child", "heir"]);
    apply(edit).await.expect("changed");
    assert!(matches!(apply(to(role("base", &[], &[]))).await, Err(Error::RoleChanged(_))));
    let next = reload(&store, &last).await;
    let may = |name| matches!(invoke(&next, 1, name, &PolicyArguments::new()), Decision::Permit(_));
    assert_eq!(["old", "new", "inherited"].map(may), [false, true, true]);
}
