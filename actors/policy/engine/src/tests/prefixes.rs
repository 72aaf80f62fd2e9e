//! Grants by prefix, and resources that can never match.

use aesp_storage::Store;

use super::{
    store::{in_tx, load, store},
    *,
};
use crate::{Error, Flaw, Known, RoleEdit, Verdict, create_role, roles::key_of};

fn granting(resources: &[&str]) -> Role {
    role("r", &[], &[(&["tool.invoke"], resources)])
}

fn callable(role: &Role) -> Vec<&'static str> {
    let snapshot = snapshot(vec![role.clone()], vec![assigned(1, "r")], vec![]);
    let may = |name: &&str| invoke(&snapshot, 1, name, &PolicyArguments::new()).verdict() == Verdict::Permit;
    ["git", "git_", "git_log", "github_pr", "my_git_log", "s_a"].into_iter().filter(may).collect()
}

/// Edits the role `r` as a client does: by way of the wire.
async fn edit(store: &Store, resources: &[&str]) -> Result<Role, Error> {
    let stored = load(store).await.role("r").cloned().expect("is stored");
    let before = stored.to_wire(tenant()).into();
    let after = granting(resources).to_wire(tenant()).into();
    let edit = RoleEdit { before, after }.keeping_inert(&stored);
    in_tx!(store, [edit], |tx| edit.apply(tx, tenant()).await)?;
    Ok(load(store).await.role("r").cloned().expect("is stored"))
}

#[test]
fn a_prefix_grants_the_tools_that_begin_with_it() {
    assert_eq!(callable(&granting(&["tool:git_*"]).with_prefixes()), ["git_", "git_log"]);
    assert_eq!(callable(&granting(&["tool:*"]).with_prefixes()).len(), 6);
}

#[tokio::test]
async fn a_resource_that_can_never_match_is_refused() {
    let store = store().await;
    let long = format!("tool:{}*", "x".repeat(65));
    #[rustfmt::skip]
    let never = [
        "tool:*_log", "tool:git_*_log", "tool:git_**", "tool:git.*", "tool:git_?", "tool:a b", "tool:9*", &long,
        "tool:git_*@1.*", "tool:@1.0.0", "tool:pay@", "tool:pay@1", "tool:pay@1.x", "tool:pay@^1.*", "tool:pay@v*",
        "tag:server:*", "tag:*", "classification:internal", "classification:*", "data:*",
    ];
    for resource in never {
        let role = role("r", &[], &[(&["*"], &[resource])]).with_prefixes();
        let refused = in_tx!(store, [role], |tx| create_role(tx, tenant(), &role).await).unwrap_err();
        assert!(refused.to_string().contains("can never match"), "{resource}: {refused}");
    }
    let fine = [
        "tool:git_*",
        "tool:*",
        "tool:pay@*",
        "tool:pay@1*",
        "tool:pay@1.2.*",
        "tool:pay@1.0.0-*",
        "tag:server:git",
    ];
    let role = granting(&fine).with_prefixes();
    in_tx!(store, [role], |tx| create_role(tx, tenant(), &role).await).unwrap();
    assert!(edit(&store, &["tool:*_log"]).await.unwrap_err().to_string().contains("can never match"));
}

#[tokio::test]
async fn a_pattern_that_was_stored_when_it_matched_nothing_still_matches_nothing() {
    let row = r#"{"name":"r","description":"","inherits":[],
        "grants":[{"actions":["tool.invoke"],"resources":["tool:s_*","tool:*_log"]}]}"#;
    let store = store().await;
    let old = serde_json::from_str::<Role>(row).unwrap();
    assert_eq!((callable(&old), old.permissions()), (vec![], vec![]));
    assert_eq!(old.to_wire(tenant()).inert_resources, ["tool:*_log", "tool:s_*"]);
    in_tx!(store, [old], |tx| Ok(tx.put(tenant(), &key_of(tx, tenant(), "r").await?, &old).await?)).unwrap();

    let edited = edit(&store, &["tool:s_*", "tool:*_log", "tool:git_*"]).await.unwrap();
    assert_eq!(callable(&edited), ["git_", "git_log"]);
    let known = Known { tools: ["gis", "giu"].into(), tags: [].into(), is_active: &|_| true };
    let flaws: Vec<_> = load(&store).await.findings(&known, NOW).into_iter().map(|one| one.flaw).collect();
    assert!(flaws.contains(&Flaw::Inert("tool:s_*".into())), "{flaws:?}");
    assert!(
        flaws.contains(&Flaw::NeverApplies(r#"no tool in service begins with "git_""#.into())),
        "{flaws:?}"
    );

    edit(&store, &["tool:git"]).await.unwrap();
    assert_eq!(callable(&edit(&store, &["tool:s_*"]).await.unwrap()), ["s_a"]);
}
