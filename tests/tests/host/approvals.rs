//! Who must agree before something holds: contracts, roles and single calls.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::SeqCst},
    },
    time::Duration,
};

use aesp_sdk::{
    Client, Error, ErrorCode,
    v1::{self, Effects, EnterpriseToolContract},
};
use aesp_tests::{
    Contract, HOUR, Tenant, Trio, Worker, World, command::json_of, mcp::McpClient, object, platform, until,
};
use serde_json::{Value, json};

use crate::support::refused;

const CONTRACTS: &str = "name = \"contracts\"\nartifact_types = [\"contract\"]\n\
    [[stages]]\nname = \"security\"\napprovers = [\"role:security\"]\n";

async fn decide(client: &Client, tenant: &Tenant, id: &str, how: v1::ApprovalDecision) -> Result<(), Error> {
    let request = v1::AdjudicateApprovalRequest {
        tenant_id: tenant.id().into(),
        approval_id: id.into(),
        decision: how.into(),
        ..Default::default()
    };
    let decided = client.governance().adjudicate_approval(request).await;
    decided.map(drop).map_err(|status| Error::from_status(&status))
}

async fn activate(world: &World, name: &str) -> Result<EnterpriseToolContract, Error> {
    let request = v1::ActivateContractRequest {
        tenant_id: world.acme.id().into(),
        name: name.into(),
        version: "1.0.0".into(),
        ..Default::default()
    };
    let activated = world.administrator.catalog().activate_contract(request).await;
    activated.map(tonic::Response::into_inner).map_err(|status| Error::from_status(&status))
}

/// Returns the newest record of a success.
async fn last_done(world: &World, action: &str) -> v1::AuditEvent {
    let action = action.to_owned();
    let outcome = v1::Outcome::Success.into();
    let query = v1::QueryEventsRequest { action, outcome, ..Default::default() };
    world.acme.events(query).await.unwrap().remove(0)
}

/// Returns which request the refusal names.
fn asked<T: std::fmt::Debug>(outcome: Result<T, Error>) -> String {
    refused(outcome, &[ErrorCode::ApprovalRequired]).told("approval_id").unwrap().to_owned()
}

#[tokio::test]
async fn a_tool_goes_into_service_when_those_agreed_whom_the_workflow_names() {
    let world = World::new().await.unwrap();
    let tenant_id = world.acme.id().to_owned();
    let aesp = async |arguments: &[&str]| -> anyhow::Result<Value> {
        let mut command = world.host.command();
        command.env("AESP_API_KEY", world.host.administrator_key());
        command.args(["--tenant", &tenant_id, "approval"]).args(arguments);
        json_of(command).await
    };
    let file = world.host.folder().join("contracts.toml");
    fs::write(&file, CONTRACTS).unwrap();
    let file = file.display().to_string();
    assert_eq!(aesp(&["workflow", "apply", "-f", &file]).await.unwrap()["version"], 1);
    assert_eq!(aesp(&["workflow", "apply", "-f", &file]).await.unwrap()["version"], 2);

    let draft = Some(Contract::new("pay").0);
    let request = v1::CreateContractRequest { tenant_id: tenant_id.clone(), draft, replace_draft: false };
    world.administrator.catalog().create_contract(request).await.unwrap();
    let approval = asked(activate(&world, "pay").await);
    assert_eq!(asked(activate(&world, "pay").await), approval, "it is asked for once");
    let shown = aesp(&["show", &approval]).await.unwrap();
    assert_eq!(
        (&shown["artifact_json"]["name"], &shown["status"]),
        (&"pay".into(), &"APPROVAL_STATUS_PENDING".into())
    );

    world.acme.role("security", &[]).await.unwrap();
    let reviewer = world.acme.account("reviewer", &["approver", "security"]).await.unwrap();
    let other = world.acme.account("other", &["approver"]).await.unwrap();
    let reviewer = reviewer.client(&world.host).unwrap();
    let approve = v1::ApprovalDecision::Approve;
    let by_requester = decide(&world.administrator, &world.acme, &approval, approve).await;
    refused(by_requester, &[ErrorCode::AuthorizationDenied]);
    let by_another = decide(&other.client(&world.host).unwrap(), &world.acme, &approval, approve).await;
    refused(by_another, &[ErrorCode::AuthorizationDenied]);
    asked(activate(&world, "pay").await);
    decide(&reviewer, &world.acme, &approval, approve).await.unwrap();
    assert_eq!(activate(&world, "pay").await.unwrap().approval_status(), v1::ContractStatus::Active);
    activate(&world, "pay").await.expect("what is in service needs no approval");
    let history = aesp(&["history", "--type", "contract"]).await.unwrap();
    assert_eq!(history["approvals"][0]["status"], "APPROVAL_STATUS_USED", "{history}");

    // Roles, however they are given.
    let workflow = v1::ApprovalWorkflow {
        name: "administrators".into(),
        artifact_types: vec!["role".into()],
        when: Some(v1::ApprovalCondition { names: vec!["tenant-*".into()], ..Default::default() }),
        stages: vec![v1::ApprovalStage::default()],
        ..Default::default()
    };
    let request = v1::CreateApprovalWorkflowRequest { tenant_id, workflow: Some(workflow) };
    world.administrator.governance().create_approval_workflow(request).await.unwrap();
    world.acme.account("small", &["agent"]).await.expect("this role needs nothing");
    let error = world.acme.account("great", &["tenant-admin", "agent"]).await.unwrap_err();
    let approval = asked::<()>(Err(error.downcast::<Error>().unwrap()));
    decide(&reviewer, &world.acme, &approval, approve).await.unwrap();
    world.acme.account("great", &["tenant-admin", "agent"]).await.unwrap();

    let boss = v1::Role { name: "boss".into(), inherits: vec!["tenant-admin".into()], ..Default::default() };
    let tenant_id = world.acme.id().to_owned();
    let administrator = &world.administrator;
    let request = v1::CreateRoleRequest { tenant_id: tenant_id.clone(), role: Some(boss) };
    administrator.authorization().create_role(request).await.unwrap();
    let principal_id = "small".to_owned();
    let role = "boss".to_owned();
    let request =
        v1::AssignRoleRequest { tenant_id: tenant_id.clone(), principal_id, role, ..Default::default() };
    asked(
        administrator
            .authorization()
            .assign_role(request)
            .await
            .map_err(|status| Error::from_status(&status)),
    );
    let group = "okta:everybody".to_owned();
    let role = "tenant-admin".to_owned();
    let request =
        v1::AssignGroupRoleRequest { tenant_id: tenant_id.clone(), group, role, ..Default::default() };
    let given = administrator.authorization().assign_group_role(request).await;
    asked(given.map_err(|status| Error::from_status(&status)));
    let request = v1::RotateApiKeyRequest { tenant_id, principal_id: "great".into(), ..Default::default() };
    let key = administrator.identity().rotate_api_key(request).await;
    asked(key.map_err(|status| Error::from_status(&status)));

    let inherit = async |before: &str, after: &str| {
        let [expected, role] = [before, after].map(|parent| {
            Some(v1::Role { name: "security".into(), inherits: vec![parent.into()], ..Default::default() })
        });
        let request = v1::UpdateRoleRequest {
            tenant_id: world.acme.id().into(),
            role,
            expected,
            even_if_locked_out: false,
        };
        let updated = administrator.authorization().update_role(request).await;
        updated.map(drop).map_err(|status| Error::from_status(&status))
    };
    inherit("agent", "auditor").await.expect("these roles need nothing");
    let approval = asked(inherit("auditor", "boss").await);
    decide(&reviewer, &world.acme, &approval, approve).await.unwrap();
    assert_ne!(asked(inherit("auditor", "tenant-admin").await), approval, "it is another change");
    inherit("auditor", "boss").await.unwrap();
    let edited = last_done(&world, "role.update").await.metadata;
    assert_eq!(edited["approval_id"], approval);
    assert_eq!([edited["added"].as_str(), edited["removed"].as_str()], ["role:boss", "role:auditor"]);
}

#[tokio::test]
async fn what_costs_money_is_approved_by_finance_or_in_its_place() {
    let world = World::new().await.unwrap();
    let tenant_id = || world.acme.id().to_owned();
    let administrator = &world.administrator;
    let workflow = Some(v1::ApprovalWorkflow {
        name: "money".into(),
        artifact_types: vec!["contract".into(), "budget".into()],
        when: Some(v1::ApprovalCondition { min_cost_micros: 100, ..Default::default() }),
        stages: vec![v1::ApprovalStage { approvers: vec!["role:finance".into()], ..Default::default() }],
        ..Default::default()
    });
    let request = v1::CreateApprovalWorkflowRequest { tenant_id: tenant_id(), workflow };
    administrator.governance().create_approval_workflow(request).await.unwrap();
    for (name, cost) in [("cheap", 99), ("dear", 100)] {
        let draft = Some(v1::ContractDraft { cost_micros: Some(cost), ..Contract::new(name).0 });
        let request = v1::CreateContractRequest { tenant_id: tenant_id(), draft, replace_draft: false };
        administrator.catalog().create_contract(request).await.unwrap();
    }
    activate(&world, "cheap").await.unwrap();
    let dear = asked(activate(&world, "dear").await);

    world.acme.role("finance", &[]).await.unwrap();
    let chief = world.acme.account("chief", &["approver", "finance"]).await.unwrap();
    let chief = chief.client(&world.host).unwrap();
    let deputy = world.acme.account("deputy", &["approver"]).await.unwrap().client(&world.host).unwrap();
    let show = async || {
        let request = v1::GetApprovalRequest { tenant_id: tenant_id(), approval_id: dear.clone() };
        administrator.governance().get_approval(request).await.unwrap().into_inner()
    };
    let until_ms = show().await.expires_at_ms;
    let delegate = async |to: &str| {
        let request =
            v1::DelegateApprovalsRequest { tenant_id: tenant_id(), delegate_id: to.into(), until_ms };
        chief.governance().delegate_approvals(request).await.unwrap().into_inner()
    };
    let approve = v1::ApprovalDecision::Approve;
    let delegation = delegate("deputy").await;
    decide(&deputy, &world.acme, &dear, approve).await.unwrap();
    activate(&world, "dear").await.unwrap();
    let approved = show().await;
    assert_eq!(approved.votes[0].in_place_of, delegation.principal_id);
    let request =
        v1::GetToolUsageRequest { tenant_id: tenant_id(), tool: "dear".into(), ..Default::default() };
    let usage = administrator.catalog().get_tool_usage(request).await.unwrap().into_inner();
    let took = approved.votes[0].at_ms.abs_diff(approved.requested_at_ms);
    assert_eq!(usage.tools[0].versions[0].time_to_approve_ms, Some(took));

    delegate("").await;
    let warn = async || {
        let key = "budget.state".into();
        let value = "WARNING".into();
        let request = v1::SetConfigValueRequest { tenant_id: tenant_id(), key, value, ..Default::default() };
        let set = administrator.configuration().set_config_value(request).await;
        set.map_err(|status| Error::from_status(&status))
    };
    let budget = asked(warn().await);
    refused(decide(&deputy, &world.acme, &budget, approve).await, &[ErrorCode::AuthorizationDenied]);
    decide(&chief, &world.acme, &budget, approve).await.unwrap();
    warn().await.unwrap();
}

#[tokio::test]
async fn what_was_approved_of_a_policy_is_what_decides() {
    let world = World::new().await.unwrap();
    let tenant_id = world.acme.id().to_owned();
    let administrator = &world.administrator;
    let workflow = v1::ApprovalWorkflow {
        name: "policies".into(),
        artifact_types: vec!["policy".into()],
        stages: vec![v1::ApprovalStage::default()],
        ..Default::default()
    };
    let request =
        v1::CreateApprovalWorkflowRequest { tenant_id: tenant_id.clone(), workflow: Some(workflow) };
    administrator.governance().create_approval_workflow(request).await.unwrap();
    let reviewer = world.acme.account("reviewer", &["approver"]).await.unwrap().client(&world.host).unwrap();

    let create = async |tool: &str| {
        let text = format!(
            r#"forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"{tool}");"#
        );
        let request = v1::CreatePolicyRequest {
            tenant_id: tenant_id.clone(),
            name: "quiet".into(),
            text,
            ..Default::default()
        };
        administrator.policies().create_policy(request).await.map_err(|status| Error::from_status(&status))
    };
    let approval = asked(create("shout").await);
    decide(&reviewer, &world.acme, &approval, v1::ApprovalDecision::Approve).await.unwrap();
    assert_ne!(asked(create("echo").await), approval, "another text is another policy");
    create("shout").await.unwrap();
    let request = v1::DeletePolicyRequest { tenant_id, policy_id: "quiet".into(), even_if_locked_out: false };
    let deleted = administrator.policies().delete_policy(request).await;
    asked(deleted.map_err(|status| Error::from_status(&status)));
}

#[tokio::test]
async fn a_tool_is_tested_where_it_does_no_harm_before_anybody_is_asked() {
    let mut world = World::new().await.unwrap();
    let scanner = r#"
        [[security_tests.scanners]]
        name = "own"
        program = "/bin/sh"
        arguments = ["-c", """grep -q '"sandbox":"sandbox"' && echo '{"findings":[{"severity":"note","what":"looked"}]}'"""]
    "#;
    crate::access::configure(&mut world.host, scanner).await;
    let sandbox = platform::create_tenant(&world.administrator, "sandbox").await.unwrap();
    sandbox.role("caller", &["*"]).await.unwrap();
    let reads = || {
        let parameters = object(&json!({ "path": { "type": "string", "maxLength": 100 } }));
        [Contract::new("honest").takes(&parameters), Contract::new("careless").takes(&parameters)]
    };
    let tenant_id = world.acme.id().to_owned();
    for contract in reads() {
        let request = v1::CreateContractRequest {
            tenant_id: tenant_id.clone(),
            draft: Some(contract.0),
            replace_draft: false,
        };
        world.administrator.catalog().create_contract(request).await.unwrap();
    }
    for contract in reads() {
        sandbox.offer(contract).await.unwrap();
    }
    let certificate = platform::register(&world.host, "sandboxed", &[&sandbox]).await.unwrap();
    let runtime = Worker::builder(&world.host, "sandboxed", &certificate).unwrap();
    let runtime =
        runtime.tool("honest", async |_, args| Ok(args)).tool("careless", async |_, args: Value| {
            let path = args["path"].as_str().unwrap_or_default();
            if path == "--help" {
                return Ok(json!({ "text": "x".repeat(5 << 20) }));
            }
            if let Some(port) = path.strip_prefix("http://127.0.0.1:") {
                tokio::net::TcpStream::connect(format!("127.0.0.1:{}", port.trim_end_matches('/')))
                    .await
                    .unwrap();
            }
            Ok(json!({ "text": if path.contains("passwd") { "root:x:0:0:root:/root:/bin/sh" } else { "" } }))
        });
    let _worker = Worker::start(runtime).await.unwrap();
    let workflow = v1::ApprovalWorkflow {
        name: "tested".into(),
        artifact_types: vec!["contract".into()],
        stages: vec![v1::ApprovalStage::default()],
        security_tests: true,
        ..Default::default()
    };
    let request =
        v1::CreateApprovalWorkflowRequest { tenant_id: tenant_id.clone(), workflow: Some(workflow) };
    world.administrator.governance().create_approval_workflow(request).await.unwrap();
    let untested = refused(activate(&world, "honest").await, &[ErrorCode::StateConflict]);
    assert!(untested.message().contains("security tests"), "{untested}");

    let tester = sandbox.account("tester", &["caller"]).await.unwrap();
    let check = async |name: &str| {
        let mut command = world.host.command();
        command.env("AESP_API_KEY", world.host.administrator_key()).env("AESP_SANDBOX_KEY", &tester.api_key);
        command.args(["--tenant", &tenant_id, "tool", "check", name, "1.0.0"]);
        let output = command.output().await.unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(output.status.success(), report["passed"] == true, "{report}");
        report
    };
    let careless = check("careless").await;
    assert_eq!(careless["findings"][0]["check"], "leaks", "{careless}");
    for (check, severity) in [("network", "failure"), ("size", "failure"), ("own", "note")] {
        let mut found = careless["findings"].as_array().unwrap().iter();
        assert!(found.any(|one| one["check"] == check && one["severity"] == severity), "{careless}");
    }
    refused(activate(&world, "careless").await, &[ErrorCode::StateConflict]);
    let honest = check("honest").await;
    assert_eq!(honest["passed"], true, "{honest}");
    let approval = asked(activate(&world, "honest").await);
    let request = v1::GetApprovalRequest { tenant_id: tenant_id.clone(), approval_id: approval };
    let shown = world.administrator.governance().get_approval(request).await.unwrap().into_inner();
    assert_eq!(serde_json::from_slice::<Value>(&shown.report_json).unwrap()["passed"], true);
}

#[tokio::test]
async fn an_emergency_override_is_narrow_ends_and_must_be_reviewed() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    world.acme.offer(Contract::new("other")).await.unwrap();
    let tenant_id = world.acme.id().to_owned();
    let text = r#"forbid(principal, action == AESP::Action::"tool.invoke", resource);"#.into();
    let policy = v1::CreatePolicyRequest {
        tenant_id: tenant_id.clone(),
        name: "freeze".into(),
        text,
        ..Default::default()
    };
    world.administrator.policies().create_policy(policy).await.unwrap();
    let holder = world.acme.account("holder", &["caller", "emergency"]).await.unwrap();
    let second = world.acme.account("second", &["approver", "tenant-admin"]).await.unwrap();
    let holder = holder.client(&world.host).unwrap();
    let second = second.client(&world.host).unwrap();
    let session = holder.session(HOUR).await.unwrap();
    let echo = || session.call("echo", json!({ "text": "x" }));
    refused(echo().await, &[ErrorCode::PolicyViolation]);

    let request = v1::BeginOverrideRequest {
        tenant_id: tenant_id.clone(),
        actions: vec!["tool.invoke".into()],
        tools: vec!["echo".into()],
        reason: "the queue is stuck".into(),
        ticket: "INC-7".into(),
        minutes: 5,
    };
    let begin = async || {
        let begun = holder.governance().begin_override(request.clone()).await;
        begun.map(tonic::Response::into_inner).map_err(|status| Error::from_status(&status))
    };
    let approval = asked(begin().await);
    let approve = v1::ApprovalDecision::Approve;
    decide(&second, &world.acme, &approval, approve).await.unwrap();
    let begun = begin().await.unwrap();
    echo().await.unwrap();
    refused(session.call("other", json!({})).await, &[ErrorCode::PolicyViolation]);
    refused(
        world.session().await.unwrap().call("echo", json!({ "text": "x" })).await,
        &[ErrorCode::PolicyViolation],
    );
    let uses = v1::QueryEventsRequest { action: "override.use".into(), ..Default::default() };
    assert_eq!(world.acme.events(uses).await.unwrap().len(), 1, "each use is on record");
    until("it is an alert", async || {
        let request = v1::ListAlertsRequest { tenant_id: tenant_id.clone(), ..Default::default() };
        let alerts = second.alerts().list_alerts(request).await?.into_inner().alerts;
        anyhow::ensure!(alerts.iter().any(|alert| alert.rule == "break-glass"), "{alerts:?}");
        Ok(())
    })
    .await
    .unwrap();

    let override_id = begun.override_id;
    let over = v1::EndOverrideRequest { tenant_id: tenant_id.clone(), override_id: override_id.clone() };
    second.governance().end_override(over).await.unwrap();
    refused(echo().await, &[ErrorCode::PolicyViolation]);
    // The same again needs another approval, and first a review of the last one.
    decide(&second, &world.acme, &asked(begin().await), approve).await.unwrap();
    refused(begin().await, &[ErrorCode::StateConflict]);
    let review = v1::ReviewOverrideRequest { tenant_id, override_id, findings: "as agreed".into() };
    second.governance().review_override(review).await.unwrap();
    begin().await.unwrap();
}

#[tokio::test]
async fn a_call_that_two_policies_want_approved_needs_the_approvers_of_both() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let mut approvers = Vec::new();
    for name in ["finance", "security"] {
        world.acme.role(name, &[]).await.unwrap();
        let approver = world.acme.account(name, &["approver", name]).await.unwrap();
        approvers.push(approver.client(&world.host).unwrap());
        let workflow = Some(v1::ApprovalWorkflow {
            name: name.into(),
            artifact_types: vec!["call".into()],
            stages: vec![v1::ApprovalStage { approvers: vec![format!("role:{name}")], ..Default::default() }],
            ..Default::default()
        });
        let tenant_id = world.acme.id().to_owned();
        let request = v1::CreateApprovalWorkflowRequest { tenant_id: tenant_id.clone(), workflow };
        world.administrator.governance().create_approval_workflow(request).await.unwrap();
        let text = PAYMENTS.replace("payments", name).replace("pay", "echo");
        let request = v1::CreatePolicyRequest { tenant_id, name: name.into(), text, ..Default::default() };
        world.administrator.policies().create_policy(request).await.unwrap();
    }
    let session = world.session().await.unwrap();
    let echo = || session.call("echo", json!({ "text": "x" })).with_invocation_id("one");
    for approver in &approvers {
        decide(approver, &world.acme, &asked(echo().await), v1::ApprovalDecision::Approve).await.unwrap();
    }
    echo().await.unwrap();

    // A gateway repeats a call without a key under the same id. Asking for approval then would have its client send it again.
    let unnamed = async |id: &str| {
        let call = v1::FunctionCall {
            name: "echo".into(),
            args_json: r#"{"text":"y"}"#.into(),
            ..Default::default()
        };
        let request = v1::InvokeRequest {
            session_id: session.id().into(),
            invocation_id: id.into(),
            call: Some(call),
            unnamed: true,
            ..Default::default()
        };
        let answer = session.client().agent().invoke(request).await;
        answer.map(|answer| answer.into_inner().replayed).map_err(|status| Error::from_status(&status))
    };
    for approver in &approvers {
        decide(approver, &world.acme, &asked(unnamed("two").await), v1::ApprovalDecision::Approve)
            .await
            .unwrap();
    }
    assert!(!unnamed("three").await.unwrap());
    assert!(unnamed("three").await.unwrap(), "its repeat is answered from the record");
    asked(unnamed("four").await);
}

const PAYMENTS: &str = r#"@approval("payments") forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"pay");"#;

#[tokio::test]
async fn an_approved_call_runs_once_though_its_node_dies_before() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    trio.offer(Contract::new("pay").effects(Effects::NonIdempotent)).await.unwrap();
    let runs = Arc::<AtomicUsize>::default();
    let counted = Arc::clone(&runs);
    let workers = trio.workers(move |runtime| {
        let runs = Arc::clone(&counted);
        runtime.tool("pay", move |_, args| {
            runs.fetch_add(1, SeqCst);
            async move { Ok(args) }
        })
    });
    let _workers = workers.await.unwrap();
    let policy = v1::CreatePolicyRequest {
        tenant_id: trio.acme.id().into(),
        name: "payments".into(),
        text: PAYMENTS.into(),
        ..Default::default()
    };
    trio.administrator.policies().create_policy(policy).await.unwrap();
    let owner = trio.acme.account("owner", &["approver"]).await.unwrap();
    let approve = v1::ApprovalDecision::Approve;

    let session = trio.session(0).await.unwrap();
    let tools = session.list_tools().await.unwrap();
    assert!(tools.iter().any(|tool| tool.name == "pay"), "what can be approved is offered");
    let pay = |amount: u32| session.call("pay", json!({ "amount": amount })).with_invocation_id("one");
    let approval = asked(pay(5).await);
    assert_eq!(asked(pay(5).await), approval);
    // An operator of the platform neither sees a call nor decides on it.
    let outside = decide(&trio.administrator, &trio.acme, &approval, approve).await;
    refused(outside, &[ErrorCode::TenantAccessDenied]);
    let at_second = owner.client(&trio.nodes[1]).unwrap();
    decide(&at_second, &trio.acme, &approval, approve).await.unwrap();
    trio.nodes[0].process().kill().await.unwrap();

    let elsewhere = until("another node has the session", async || Ok(trio.through(1, &session).await?));
    let session = elsewhere.await.unwrap();
    let pay = |amount: u32| session.call("pay", json!({ "amount": amount })).with_invocation_id("one");
    assert_ne!(asked(pay(500).await), approval, "the approval is for other arguments");
    let paid = until("the call is made", async || Ok(pay(5).await?)).await.unwrap();
    assert!(pay(5).await.unwrap().replayed && !paid.replayed);
    assert_eq!(runs.load(SeqCst), 1);

    // Another call waits for its own approval.
    let waiting = session.call("pay", json!({ "amount": 5 })).with_invocation_id("two");
    let waiting = tokio::spawn(waiting.wait_for_approval(Duration::from_secs(60)).send());
    let pending = until("the approval is asked for", async || {
        let request =
            v1::ListPendingApprovalsRequest { tenant_id: trio.acme.id().into(), ..Default::default() };
        let listed = at_second.governance().list_pending_approvals(request).await?.into_inner().approvals;
        let two = listed.into_iter().find(|one| one.artifact_id.ends_with("/two"));
        two.ok_or_else(|| anyhow::anyhow!("not yet"))
    });
    decide(&at_second, &trio.acme, &pending.await.unwrap().approval_id, approve).await.unwrap();
    waiting.await.unwrap().unwrap();
    assert_eq!(runs.load(SeqCst), 2);

    // And so does a tool at the agent.
    let ask = async || {
        let call = v1::FunctionCall { name: "pay".into(), args_json: "{}".into(), ..Default::default() };
        let session_id = session.id().to_owned();
        let request = v1::AuthorizeToolCallRequest { session_id, call: Some(call), ..Default::default() };
        let client = trio.agent.client(&trio.nodes[1]).unwrap();
        client.agent().authorize_tool_call(request).await.unwrap().into_inner()
    };
    let answer = ask().await;
    assert_eq!(answer.status(), v1::AuthorizationStatus::Pending);
    decide(&at_second, &trio.acme, &answer.execution_context["approval_id"], approve).await.unwrap();
    assert_eq!(ask().await.status(), v1::AuthorizationStatus::Approved);
    assert_eq!(ask().await.status(), v1::AuthorizationStatus::Pending, "once");

    // A client that can't name its calls makes the same call again.
    let client = McpClient::new(&trio.nodes[1], Some(&trio.agent.api_key), None).unwrap();
    let pay = async || client.call("pay", json!({ "amount": 7 }), json!({})).await.unwrap();
    let pending = pay().await;
    let approval = pending["_meta"]["aesp/error"]["approvalId"].as_str().expect("it says which");
    decide(&at_second, &trio.acme, approval, approve).await.unwrap();
    assert_eq!(pay().await["isError"], false);
    assert_eq!(pay().await["isError"], true, "once");
    assert_eq!(runs.load(SeqCst), 3);
    assert!(trio.agent.client(&trio.nodes[1]).unwrap().session(HOUR).await.is_ok());
}
