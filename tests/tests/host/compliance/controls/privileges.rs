//! Least privilege, when the permissions come from another role or from a policy.

use aesp_tests::World;

use crate::compliance::Operator;

const DENIED: &str = "INSUFFICIENT_PERMISSIONS";
const CALL: &str = r#"tool try echo --args {"text":"x"}"#;
const FROM_ELSEWHERE: &str = r#"permit(principal in AESP::Role::"tenant-admin", action == AESP::Action::"tool.invoke", resource == AESP::Tool::"echo")
    when { context has sourceIp && context.sourceIp.isInRange(ip("192.0.2.0/24")) };"#;

#[tokio::test]
async fn a_policy_that_permits_everything_fails_the_checks_of_least_privilege() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let ann = operator.with_key(&ann.api_key);
    let assistant = operator.with_key(&world.agent.api_key);
    let remedy = operator.failing("no-wildcard-grants", "every tool is granted by role caller").await;
    operator
        .run(&remedy.command(0, &[("ROLE", "caller"), ("ACTIONS=RESOURCES", "tool.invoke=tool:echo")]))
        .await;
    operator.run("compliance limit admin-count 1").await;
    let checks = ["no-wildcard-grants", "admin-count", "admins-call-no-tools"];
    for id in checks {
        operator.passing(id).await;
    }

    for (id, words) in checks.into_iter().zip([
        "every action is granted by policy all",
        "assistant by policy all",
        "ann: calls tools by policy all",
    ]) {
        world.acme.policy("all", "permit(principal, action, resource);").await.unwrap();
        ann.run(CALL).await;
        assistant.run("role list").await;
        let remedy = operator.failing(id, words).await;
        operator.run(&remedy.command(1, &[("POLICY", "all")])).await;
        ann.is_refused(CALL, DENIED).await;
        assistant.is_refused("role list", DENIED).await;
        operator.passing(id).await;
    }

    operator.run("role assign caller --to ann").await;
    ann.run(CALL).await;
    operator.run("role revoke caller --from ann").await;
    let remedy = operator.lapsed("admins-call-no-tools", "ann: has called tool:echo").await;
    operator.run(&remedy.command(0, &[])).await;
    operator.passing("admins-call-no-tools").await;

    world.acme.policy("elsewhere", FROM_ELSEWHERE).await.unwrap();
    operator.showing("admins-call-no-tools", "not_assessed", "ann: may call tools by policy elsewhere").await;
}

#[tokio::test]
async fn a_role_with_another_name_escapes_no_count_review_or_separation() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    // A review of nobody is complete at once.
    operator.run("access review begin --role tenant-admin").await;
    let only_operators = operator.becomes("admin-access-reviewed", "not_assessed").await;
    assert_eq!(only_operators["evidence"].as_array().unwrap().len(), 1, "{only_operators}");
    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let ann = operator.with_key(&ann.api_key);
    operator.failing("admin-access-reviewed", "last review of tenant-admin: never").await;

    operator.run("role create ops --inherits approver --grant role.*=*").await;
    let bob = world.acme.account("bob", &["ops"]).await.unwrap();
    let bob = operator.with_key(&bob.api_key);
    let review = operator.run("access review begin --role tenant-admin --reviewer role:ops").await;
    bob.run(&format!("access review confirm {} 0 --reason needed", review["review_id"].as_str().unwrap()))
        .await;
    let remedy = operator.failing("admin-access-reviewed", "last review of ops: never").await;
    let begin = remedy.command(0, &[("ROLE", "ops")]);
    assert!(begin.contains("--report-only"), "a remedy must not revoke administrators");
    let review = operator.run(&begin).await;
    let item = [("REVIEW", review["review_id"].as_str().unwrap()), ("ITEM", "0"), ("REASON", "needed")];
    assert_eq!(ann.run(&remedy.command(1, &item)).await["principal_name"], "bob");
    operator.passing("admin-access-reviewed").await;

    operator.run("compliance limit admin-count 1").await;
    bob.run("role assign auditor --to assistant").await;
    let remedy = operator.failing("admin-count", "bob by role ops").await;
    operator.run(&remedy.command(0, &[("ROLE", "ops"), ("ACCOUNT", "bob")])).await;
    bob.is_refused("role assign operator --to assistant", DENIED).await;
    operator.passing("admin-count").await;

    let remedy = operator.failing("separation-of-duty", "no separation").await;
    operator
        .run(&remedy.command(0, &[("NAME", "four-eyes"), ("ROLE", "caller"), ("OTHER", "approver")]))
        .await;
    operator.passing("separation-of-duty").await;
    operator.run("role create second --grant approval.decide=*").await;
    operator.run("role assign second --to assistant").await;
    let assistant = operator.with_key(&world.agent.api_key);
    let as_approver = "approval delegate --to ann --for 1d";
    assistant.run(as_approver).await;
    let remedy = operator.failing("separation-of-duty", "as approver by role second").await;
    operator.run(&remedy.command(0, &[("ROLE", "second"), ("ACCOUNT", "assistant")])).await;
    assistant.is_refused(as_approver, DENIED).await;
    operator.passing("separation-of-duty").await;

    let eve = world.acme.account("eve", &["approver"]).await.unwrap();
    let eve = operator.with_key(&eve.api_key);
    let lent = "as approver by a delegation from eve";
    eve.run("approval delegate --to assistant --for 1d").await;
    operator.failing("separation-of-duty", lent).await;
    // It lasts, so the next evaluation fails too.
    let remedy = operator.failing("separation-of-duty", lent).await;
    eve.run(&remedy.command(0, &[])).await;
    operator.passing("separation-of-duty").await;
    eve.run("approval delegate --to assistant --for 1d").await;
    eve.run("approval delegate --end").await;
    operator.lapsed("separation-of-duty", lent).await;

    operator.run("account update assistant --owner eve").await;
    let remedy = operator.failing("separation-of-duty", "as caller by its account assistant").await;
    operator.run(&remedy.command(0, &[("ACCOUNT", "assistant"), ("OWNER", "ann")])).await;
    operator.passing("separation-of-duty").await;
}

#[tokio::test]
async fn work_on_sessions_and_on_data_is_a_duty() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    world.acme.account("eve", &["approver"]).await.unwrap();
    for (duty, grant) in [
        ("settler", "tool.resolve=*"),
        ("own-settler", "tool.resolve=session:own"),
        ("reader", "data.disclose=data:RESTRICTED"),
    ] {
        operator.run(&format!("role create {duty} --grant {grant}")).await;
        operator.run(&format!("role separate {duty}-apart {duty} approver")).await;
        operator.run(&format!("role create like-{duty} --grant {grant}")).await;
        operator.passing("separation-of-duty").await;
        operator.run(&format!("role assign like-{duty} --to eve")).await;
        operator.failing("separation-of-duty", &format!("as {duty} by role like-{duty}")).await;
        operator.run(&format!("role revoke like-{duty} --from eve")).await;
    }
}
