//! Approvals, when a workflow covers only part, came too late, or can be passed alone.

use aesp_tests::{Contract, World};

use crate::{compliance::Operator, people::own::code};

const REQUIRED: &str = "APPROVAL_REQUIRED";
const INTERESTED: &str = "is in force on the word of its beneficiary or author";
const QUIET: &str =
    r#"forbid(principal, action == AESP::Action::"tool.invoke", resource) when { context.depth > 5 };"#;

impl Operator<'_> {
    /// Writes a workflow for one type of artifact to `workflow.toml`, with further lines for the workflow and for its stage.
    fn write_workflow(&self, artifact: &str, own: &str, of_stage: &str) {
        let text = format!(
            "name = '{artifact}'\nartifact_types = ['{artifact}']\n{own}\n[[stages]]\nname = 'one'\n{of_stage}"
        );
        self.write("workflow.toml", &text);
    }

    async fn apply_workflow(&self, artifact: &str, own: &str, of_stage: &str) {
        self.write_workflow(artifact, own, of_stage);
        self.run("approval workflow apply --file workflow.toml").await;
    }

    /// Makes the account a person's by enrolling one-time codes. Its key alone then no longer logs in.
    pub(super) async fn become_person(&self) {
        let secret = self.run("account enroll-codes").await["secret"].as_str().unwrap().to_owned();
        self.run(&format!("account enroll-codes {}", code(&secret, 0))).await;
    }

    /// Asks for a change, and has the approver agree. It isn't made until the command is repeated.
    async fn get_approved(&self, line: &str, approver: &Operator<'_>) {
        let refusal = self.is_refused(line, REQUIRED).await;
        approver.run(&format!("approval approve {}", refusal.rsplit(' ').next().unwrap())).await;
    }

    /// Sees the check fail for a gap in its workflow, and closes the gap by the printed remedy.
    async fn complete_workflow(&self, id: &str, artifact: &str, gap: &str) {
        let remedy = self.failing(id, &format!("no workflow covers {gap}")).await;
        self.write_workflow(artifact, "", "");
        self.run(&remedy.command(0, &[("FILE", "workflow.toml")])).await;
    }
}

/// Creates a person's account, and makes it the owner of another.
pub(super) async fn give_person(world: &World, operator: &Operator<'_>, account: &str, name: &str) {
    let person = world.acme.account(name, &["agent"]).await.unwrap();
    operator.with_key(&person.api_key).become_person().await;
    operator.run(&format!("account update {account} --owner {name}")).await;
}

#[tokio::test]
async fn tools_and_policies_are_in_force_only_with_a_second_person_s_approval() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let eve = world.acme.account("eve", &["approver"]).await.unwrap();
    let ann = operator.with_key(&ann.api_key);
    let eve = operator.with_key(&eve.api_key);

    operator.apply_workflow("contract", "when = { min_risk = 'HIGH' }", "").await;
    world.acme.offer(Contract::new("notes")).await.expect("its author calls it harmless");
    operator.run("tool retire notes 1.0.0 --reason unapproved").await;
    operator.complete_workflow("tool-approval", "contract", "every tool").await;
    assert!(world.acme.offer(Contract::new("more_notes")).await.is_err());
    let remedy = operator.failing("tool-approval", "echo@1.0.0: is in force without an approval").await;
    let request =
        ann.run(&remedy.command(0, &[("NAME", "echo"), ("VERSION", "1.0.0"), ("REASON", "used")])).await;
    eve.run(&remedy.command(1, &[("APPROVAL", request["approval_id"].as_str().unwrap())])).await;
    // Whoever made ann and eve may hold both keys.
    let remedy = operator.showing("tool-approval", "not_assessed", "behind its approver eve").await;
    let eva = world.acme.account("eva", &["agent"]).await.unwrap();
    operator.with_key(&eva.api_key).become_person().await;
    operator.run(&remedy.command(0, &[("ACCOUNT", "eve"), ("OWNER", "eva")])).await;
    operator.showing("tool-approval", "not_assessed", "behind its approver eve").await;
    let again = [("NAME", "echo"), ("VERSION", "1.0.0"), ("REASON", "used")];
    // No activation has used the first approval, so only a request with a further stage is a new one.
    let request = ann.run(&format!("{} --approver role:approver", remedy.command(1, &again))).await;
    let approve = remedy.command(2, &[("APPROVAL", request["approval_id"].as_str().unwrap())]);
    eve.run(&approve).await;
    eve.run(&approve).await;
    let named = format!("echo@1.0.0: approved by eve in {}", request["approval_id"].as_str().unwrap());
    operator.showing("tool-approval", "pass", &named).await;

    ann.run("account create helper --role approver").await;
    let remedy = operator.failing("tool-approval", "ann: can approve alone, as the owner of helper").await;
    operator.run(&remedy.command(0, &[("ACCOUNT", "helper"), ("OWNER", "eve")])).await;
    operator.passing("tool-approval").await;

    operator.apply_workflow("policy", "", "when = { names = ['other'] }").await;
    world.acme.policy("quiet", QUIET).await.expect("the only stage is skipped");
    operator.complete_workflow("policy-approval", "policy", "every policy").await;
    assert!(world.acme.policy("quieter", QUIET).await.is_err());
    let remedy = operator.failing("policy-approval", "quiet 1.0.0: is in force without an approval").await;
    let refusal =
        ann.is_refused(&remedy.command(0, &[("POLICY", "quiet"), ("VERSION", "1.0.0")]), REQUIRED).await;
    eve.run(&remedy.command(1, &[("APPROVAL", refusal.rsplit(' ').next().unwrap())])).await;
    operator.showing("policy-approval", "pass", "quiet 1.0.0: approved by eve in ").await;

    give_person(&world, &operator, "ann", "anna").await;
    operator.apply_workflow("role", "", "").await;
    for (role, account, approver) in
        [("tenant-admin", "ann", &eve), ("approver", "eve", &ann), ("approver", "helper", &ann)]
    {
        let held = format!("the role {role} of {account}: is in force without an approval");
        let remedy = operator.failing("role-approval", &held).await;
        let assign = remedy.command(0, &[("ROLE", role), ("ACCOUNT", account)]);
        let refusal = operator.is_refused(&assign, REQUIRED).await;
        approver.run(&remedy.command(1, &[("APPROVAL", refusal.rsplit(' ').next().unwrap())])).await;
    }
    operator.showing("role-approval", "pass", "the role tenant-admin of ann: approved by eve in ").await;
}

#[tokio::test]
async fn whoever_gets_a_role_is_not_its_second_person() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    operator.run("role create ops --inherits approver --grant role.list=*").await;
    let bob = world.acme.account("bob", &["approver"]).await.unwrap();
    let eve = world.acme.account("eve", &["approver"]).await.unwrap();
    let bob = operator.with_key(&bob.api_key);
    let eve = operator.with_key(&eve.api_key);
    give_person(&world, &operator, "bob", "robert").await;
    give_person(&world, &operator, "eve", "eva").await;
    operator.apply_workflow("role", "when = { names = ['tenant-admin', 'approver'] }", "").await;
    operator.get_approved("role assign approver --to eve", &bob).await;

    let own = "role assign approver --to bob";
    operator.get_approved(own, &bob).await;
    operator.run(own).await;
    operator
        .lapsed("role-approval", "bob: got the role approver with approval only by its beneficiary")
        .await;
    let remedy = operator.failing("role-approval", &format!("approver of bob: {INTERESTED}")).await;
    operator.get_approved(&remedy.command(0, &[("ROLE", "approver"), ("ACCOUNT", "bob")]), &eve).await;
    operator.showing("role-approval", "pass", "the role approver of bob: approved by eve in ").await;

    operator.get_approved("role assign ops --to bob", &bob).await;
    operator.run("role assign ops --to bob").await;
    operator.failing("role-approval", &format!("ops of bob: {INTERESTED}")).await;
    operator.run("role revoke ops --from bob").await;

    let create = "account create deploy --role tenant-admin --owner robert";
    operator.get_approved(create, &bob).await;
    operator.run(create).await;
    operator.showing("role-approval", "not_assessed", "of deploy: no second person is known").await;

    let administer = r#"permit(principal, action == AESP::Action::"config.write", resource);"#;
    world.acme.policy("wide", administer).await.unwrap();
    operator.failing("role-approval", "which makes an administrator: is in force without").await;
}

#[tokio::test]
async fn whoever_wrote_a_tool_or_policy_is_not_its_second_person() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let ann = operator.with_key(&ann.api_key);
    give_person(&world, &operator, "ann", "anna").await;
    world.acme.policy("quiet", QUIET).await.unwrap();
    ann.write("quiet.cedar", &QUIET.replace('5', "6"));
    ann.run("policy apply quiet.cedar").await;
    let mut contract = operator.run("tool show echo").await;
    contract["contract_version"] = "1.1.0".into();
    ann.write("echo.json", &contract.to_string());
    ann.run("tool create --file echo.json").await;

    for (id, artifact, activate) in [
        ("tool-approval", "contract", "tool activate echo 1.1.0"),
        ("policy-approval", "policy", "policy activate quiet"),
    ] {
        operator.apply_workflow(artifact, "", "").await;
        operator.get_approved(activate, &ann).await;
        operator.run(activate).await;
        operator.failing(id, INTERESTED).await;
    }
}

#[tokio::test]
async fn roles_and_workflows_change_only_with_a_second_person_s_approval() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    operator.apply_workflow("role", "when = { names = ['tenant-admin', 'approver'] }", "").await;
    operator.passing("role-approval").await;
    operator.run("role create ops --grant role.*=*").await;
    operator.run("role assign ops --to assistant").await;
    operator.run("role revoke ops --from assistant").await;
    operator.complete_workflow("role-approval", "role", "the role ops").await;
    operator.is_refused("role assign ops --to assistant", REQUIRED).await;
    operator.passing("role-approval").await;

    operator.apply_workflow("workflow", "when = { names = ['contract'] }", "").await;
    operator.run("approval workflow delete role").await;
    operator.run("role assign tenant-admin --to assistant").await;
    operator.apply_workflow("role", "", "").await;
    operator.lapsed("role-approval", "assistant: got the role tenant-admin without approval").await;
    let remedy = operator.failing("role-approval", "tenant-admin of assistant: is in force without").await;
    operator.run(&remedy.command(2, &[("ROLE", "tenant-admin"), ("ACCOUNT", "assistant")])).await;
    operator.with_key(&world.agent.api_key).is_refused("role list", "INSUFFICIENT_PERMISSIONS").await;
    operator.passing("role-approval").await;

    operator.complete_workflow("workflow-approval", "workflow", "every workflow").await;
    operator.is_refused("approval workflow delete role", REQUIRED).await;
    operator.passing("workflow-approval").await;
}

#[tokio::test]
async fn an_administrator_s_account_changes_hands_only_as_its_role_does() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    operator.run("role create helpdesk --grant principal.*=*").await;
    let help = world.acme.account("help", &["helpdesk"]).await.unwrap();
    let help = operator.with_key(&help.api_key);
    operator.run("account create deploy --role tenant-admin --owner assistant").await;
    let takeovers = [
        "account update deploy --owner help",
        "account successor assistant --to help",
        "account hand-over assistant --to help",
    ];
    for line in takeovers {
        help.is_refused(line, "INSUFFICIENT_PERMISSIONS").await;
    }

    operator.run("compliance limit admin-count 1").await;
    operator.passing("admin-count").await;
    operator.run(takeovers[0]).await;
    operator.failing("role-approval", "help: can take the key of deploy").await;
    let remedy = operator.failing("admin-count", "help by the key of deploy").await;
    operator.run(&remedy.command(0, &[("ACCOUNT", "deploy"), ("OWNER", "assistant")])).await;
    help.is_refused("account rotate-key deploy -y", "INSUFFICIENT_PERMISSIONS").await;
    operator.passing("admin-count").await;

    operator.apply_workflow("role", "", "").await;
    for line in takeovers {
        operator.is_refused(line, REQUIRED).await;
    }
}

#[tokio::test]
async fn a_decision_is_judged_by_the_owners_of_its_time_and_a_rollback_is_a_change() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let ann = operator.with_key(&ann.api_key);
    let bot = ann.run("account create bot --role approver").await;
    let bot = operator.with_key(bot["api_key"].as_str().unwrap());
    let review = async || {
        let begun =
            ann.run("access review begin --role tenant-admin --report-only --reviewer principal:bot").await;
        bot.run(&format!("access review confirm {} 0 --reason fine", begun["review_id"].as_str().unwrap()))
            .await;
    };
    world.acme.policy("quiet", QUIET).await.unwrap();
    operator.write("quiet.cedar", &QUIET.replace('5', "6"));
    operator.run("policy apply quiet.cedar").await;
    operator.run("policy activate quiet").await;
    operator.apply_workflow("contract", "", "").await;
    let request = ann.run("approval request echo 1.0.0 --justification used").await;
    bot.run(&format!("approval approve {}", request["approval_id"].as_str().unwrap())).await;
    review().await;

    operator.run("account update bot --owner assistant").await;
    operator.failing("tool-approval", "on the word of its requester's own accounts").await;
    operator.failing("admin-access-reviewed", "was confirmed by a holder's own account").await;
    review().await;
    operator.run("account update bot --owner ann").await;
    operator.passing("admin-access-reviewed").await;

    ann.run("policy rollback quiet").await;
    operator.lapsed("policy-approval", "was rolled back without approval").await;

    give_person(&world, &operator, "ann", "anna").await;
    operator.run("account update bot --owner anna").await;
    review().await;
    operator.showing("admin-access-reviewed", "not_assessed", "the person who answers for a holder").await;
}
