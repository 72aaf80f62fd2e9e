//! Roles that nobody may have together, and roles that count only under conditions.

use aesp_sdk::{Error, ErrorCode, v1};
use aesp_tests::{HOUR, World, command::json_of};
use serde_json::{Value, json};

use crate::support::{DENIALS, aesp, aesp_for, fails, refused};

#[tokio::test]
async fn who_pays_does_not_sign_whichever_way_the_roles_come() {
    let world = World::new().await.unwrap();
    for role in ["pays", "signs"] {
        world.acme.role(role, &["*"]).await.unwrap();
    }
    let run = async |arguments: &[&str]| json_of(aesp_for(&world, arguments)).await.unwrap();
    let failure_of = async |arguments: &[&str]| fails(aesp_for(&world, arguments)).await;
    run(&["role", "create", "heir", "--inherits", "signs"]).await;
    let ann = world.acme.account("ann", &["pays"]).await.unwrap();
    run(&["role", "separate", "four-eyes", "pays", "signs", "--description", "two people move money"]).await;

    for role in ["signs", "heir"] {
        let said = failure_of(&["role", "assign", role, "--to", "ann"]).await;
        assert!(said.contains("two people move money"), "{said}");
        let asked = aesp(&world.host, &ann, &["access", "request", "--role", role, "--justification", "x"]);
        assert!(fails(asked).await.contains("two people move money"));
    }
    failure_of(&["role", "create", "everything", "--inherits", "pays", "--inherits", "signs"]).await;
    failure_of(&["account", "create", "both", "--role", "pays", "--role", "heir"]).await;
    // Nor by changing a role: the one itself, one that an heir of it inherits, one that its holder has.
    for role in ["base", "held"] {
        world.acme.role(role, &[]).await.unwrap();
    }
    run(&["role", "create", "cashier", "--inherits", "pays", "--inherits", "base"]).await;
    run(&["role", "assign", "held", "--to", "ann"]).await;
    for role in ["pays", "base", "held"] {
        let said = failure_of(&["role", "update", role, "--inherits", "heir"]).await;
        assert!(said.contains("two people move money"), "{role}: {said}");
    }
    // Who may not give roles gives none this way.
    let edited = run(&["role", "update", "held", "--grant", "role.list,role.update,role.create=*"]).await;
    assert_eq!(edited["inherits"], json!(["agent"]), "{edited}");
    let widen = || aesp(&world.host, &ann, &["role", "update", "held", "--inherits", "auditor"]);
    fails(widen()).await;
    run(&["role", "update", "held", "--grant", "role.*=*"]).await;
    json_of(widen()).await.unwrap();
    let locked_out = fails(aesp(&world.host, &ann, &["role", "update", "held", "--no-grants"])).await;
    assert!(locked_out.contains("lock you out of undoing it"), "{locked_out}");
    // Nor by giving it up, unless another role leaves the way back.
    let give_up = |role: &str| aesp(&world.host, &ann, &["role", "revoke", role, "--from", "ann"]);
    let locked_out = fails(give_up("held")).await;
    assert!(locked_out.contains("lock you out of undoing it"), "{locked_out}");
    run(&["role", "create", "deputy", "--inherits", "held"]).await;
    run(&["role", "assign", "deputy", "--to", "ann"]).await;
    json_of(give_up("held")).await.unwrap();
    let warned = ["role", "revoke", "deputy", "--from", "ann", "--even-if-locked-out"];
    json_of(aesp(&world.host, &ann, &warned)).await.unwrap();
    world.acme.role("use.echo", &["tool:echo"]).await.unwrap();
    assert!(failure_of(&["role", "update", "use.echo", "--no-grants"]).await.contains("gives that tool"));
    let listed = run(&["role", "separations"]).await;
    assert_eq!(listed["separations"][0]["roles"], json!(["pays", "signs"]), "{listed}");
    assert!(listed["conflicts"].as_array().is_none_or(Vec::is_empty), "{listed}");

    // It can't be said of roles that somebody has together; the refusal names who.
    run(&["role", "unseparate", "four-eyes"]).await;
    run(&["role", "assign", "signs", "--to", "ann"]).await;
    assert!(failure_of(&["role", "separate", "four-eyes", "pays", "signs"]).await.contains("ann"));
    run(&["role", "revoke", "pays", "--from", "ann"]).await;
    run(&["role", "separate", "four-eyes", "pays", "signs"]).await;
}

#[tokio::test]
async fn who_replaces_their_own_roles_keeps_the_way_back() {
    let world = World::new().await.unwrap();
    let ann = world.acme.account("ann", &["tenant-admin", "auditor"]).await.unwrap();
    world.acme.account("bob", &["tenant-admin"]).await.unwrap();
    let client = ann.client(&world.host).unwrap();
    let leave = async |named: &str, role: &str| {
        let request = v1::UpdatePrincipalRolesRequest {
            tenant_id: world.acme.id().into(),
            principal_id: named.into(),
            roles: vec![role.into()],
        };
        let replaced = client.identity().update_principal_roles(request).await;
        replaced.map(drop).map_err(|status| Error::from_status(&status))
    };
    for named in ["ann", ann.principal.principal_id.as_str()] {
        let warning = refused(leave(named, "auditor").await, &[ErrorCode::StateConflict]);
        assert!(warning.remediation().unwrap().contains("aesp role revoke"), "{warning:?}");
    }
    leave("bob", "auditor").await.expect("another's roles are not her way back");
    leave("ann", "tenant-admin").await.expect("she keeps it");
}

#[tokio::test]
async fn a_role_counts_where_its_condition_holds_and_says_so() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let guest = world.acme.account("guest", &["agent"]).await.unwrap();
    let session = guest.client(&world.host).unwrap().session(HOUR).await.unwrap();
    let calls = async || session.call("echo", json!({ "text": "x" })).await;
    let assign = |condition: &str| {
        aesp_for(&world, &["role", "assign", "caller", "--to", "guest", "--when", condition])
    };
    refused(calls().await, &DENIALS);
    json_of(assign("context has sourceIp && context.sourceIp.isLoopback()")).await.unwrap();
    calls().await.unwrap();
    let elsewhere = r#"context has sourceIp && context.sourceIp.isInRange(ip("192.0.2.0/24"))"#;
    json_of(assign(elsewhere)).await.unwrap();
    refused(calls().await, &[ErrorCode::InsufficientPermissions, ErrorCode::AuthorizationDenied]);

    let shown = json_of(aesp_for(&world, &["account", "permissions", "guest"])).await.unwrap();
    let permissions = shown["permissions"].as_array().unwrap();
    let of = |role: &str| -> Vec<&Value> { permissions.iter().filter(|one| one["role"] == role).collect() };
    assert!(
        of("caller").iter().all(|one| one["condition"] == elsewhere) && !of("caller").is_empty(),
        "{shown}"
    );
    assert!(of("agent").iter().any(|one| one["condition"].as_str().is_none_or(str::is_empty)), "{shown}");
    for wrong in [
        "context.mfa",
        "context.history.tools.contains(\"echo\")",
        "true }; permit(principal, action, resource) when { true",
    ] {
        fails(assign(wrong)).await;
    }
}
