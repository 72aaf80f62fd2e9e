//! Who gets access, who agrees to it, and how it is taken back.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

mod abuse;

use std::{fs, io::Write as _, sync::Arc};

use aesp_proto::{Clock as _, SystemClock};
use aesp_sdk::{Client, Error, ErrorCode, Session, v1};
use aesp_tests::{Contract, HOUR, Host, Rest, Tenant, Trio, World, command::json_of, until};
use anyhow::{Context as _, ensure};
use serde_json::{Value, json};
use tokio::sync::Mutex;

use crate::support::{DENIALS, refused};

fn ok<T>(answer: Result<tonic::Response<T>, tonic::Status>) -> T {
    answer.map_err(|status| Error::from_status(&status)).unwrap().into_inner()
}

fn into_result<T>(answer: Result<tonic::Response<T>, tonic::Status>) -> Result<T, Error> {
    answer.map(tonic::Response::into_inner).map_err(|status| Error::from_status(&status))
}

async fn own(administrator: &Client, tenant: &Tenant, tool: &str, owner: &str) {
    let request = v1::SetOwnersRequest {
        tenant_id: tenant.id().into(),
        kind: "tool".into(),
        name: tool.into(),
        owners: vec![owner.into()],
    };
    ok(administrator.access().set_owners(request).await);
}

fn wanted(tool: &str) -> v1::RequestAccessRequest {
    v1::RequestAccessRequest {
        kind: "tool".into(),
        name: tool.into(),
        justification: "invoices of the quarter".into(),
        duration_seconds: 3_600,
        ..Default::default()
    }
}

async fn approve(by: &Client, approval_id: &str) -> Result<v1::Approval, Error> {
    let decision = v1::ApprovalDecision::Approve.into();
    let request =
        v1::AdjudicateApprovalRequest { approval_id: approval_id.into(), decision, ..Default::default() };
    into_result(by.governance().adjudicate_approval(request).await)
}

async fn pay(session: &Session) -> Result<(), Error> {
    session.call("pay", json!({ "text": "x" })).await.map(drop)
}

/// Asks for a tool, has its owner agree, and has a review take it back, whose tenant's owner node dies meanwhile.
#[tokio::test]
async fn what_nobody_confirmed_is_taken_back_once_though_the_owner_node_dies() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    trio.offer(Contract::new("pay")).await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("pay", async |_, args| Ok(args))).await.unwrap();
    let finance = trio.acme.account("finance", &["approver"]).await.unwrap();
    own(&trio.administrator, &trio.acme, "pay", "principal:finance").await;
    let asker = trio.acme.account("asker", &["agent"]).await.unwrap();

    let owner_node = trio.owner_node().await.unwrap();
    let first = (owner_node + 1) % 3;
    let second = (owner_node + 2) % 3;
    let asking = asker.client(&trio.nodes[first]).unwrap();
    let deciding = finance.client(&trio.nodes[second]).unwrap();
    let session = asking.session(HOUR).await.unwrap();
    refused(pay(&session).await, &DENIALS);
    let asked = ok(asking.access().request_access(wanted("pay")).await);
    assert_eq!((asked.status.as_str(), asked.role.as_str()), ("PENDING", "use.pay"));
    refused(pay(&session).await, &DENIALS);
    refused(approve(&asking, &asked.request_id).await, &DENIALS);
    approve(&deciding, &asked.request_id).await.unwrap();
    // Given in the same step, on every node, and it says why.
    pay(&session).await.unwrap();
    let request_id = asked.request_id.clone();
    let asked = ok(asking
        .access()
        .get_access_request(v1::GetAccessRequestRequest { request_id, ..Default::default() })
        .await);
    assert!(asked.status == "GRANTED" && asked.ends_at_ms > asked.granted_at_ms, "{asked:?}");
    let me = ok(asking.authentication().who_am_i(v1::WhoAmIRequest {}).await);
    let origin = me.roles.iter().find(|one| one.role == "use.pay").expect("it has the role");
    assert_eq!(origin.access_request, asked.request_id);

    let begin = v1::BeginReviewRequest {
        tenant_id: trio.acme.id().into(),
        kind: "tool".into(),
        name: "pay".into(),
        due_at_ms: SystemClock.now().0 + 6_000,
        ..Default::default()
    };
    let review = ok(trio.administrator.access_reviews().begin_review(begin).await);
    assert_eq!(review.open, 2, "the asker, and who may call everything: {review:?}");
    trio.nodes[owner_node].process().kill().await.unwrap();
    let request = v1::GetReviewRequest { review_id: review.review_id.clone(), ..Default::default() };
    let ended = until("another owner node ends the review", async || {
        let found = deciding.access_reviews().get_review(request.clone()).await?.into_inner();
        ensure!(found.review.as_ref().is_some_and(|review| review.status == "ENDED"), "{found:?}");
        Ok(found)
    });
    let ended = ended.await.unwrap();
    let fate = |role: &str| ended.items.iter().find(|item| item.role == role).unwrap().status.clone();
    assert_eq!((fate("use.pay").as_str(), fate("caller").as_str()), ("LAPSED", "REPORTED"), "{ended:?}");
    let session = until("its session is elsewhere", async || {
        Ok(asker.client(&trio.nodes[second])?.resume(session.id()).await?)
    });
    let session = session.await.unwrap();
    refused(pay(&session).await, &DENIALS);
    let lapses = v1::QueryEventsRequest { action: "review.lapse".into(), ..Default::default() };
    let lapses = trio.acme.events(lapses).await.unwrap();
    let taken = lapses.iter().filter(|event| event.metadata.get("fate").is_some_and(|fate| fate == "LAPSED"));
    assert_eq!(taken.count(), 1, "{lapses:?}");

    let request = v1::GetReviewReportRequest {
        format: "csv".into(),
        review_id: review.review_id,
        ..Default::default()
    };
    let report = ok(deciding.access_reviews().get_review_report(request).await);
    let text = String::from_utf8(report.content).unwrap();
    let line = text.lines().find(|line| line.contains("\"asker\"")).expect("who it was about");
    assert!(line.contains("\"LAPSED\"") && line.contains(&asked.request_id), "{text}");
}

/// Starts a webhook receiver; returns its address and the notifications that it receives.
async fn notifications() -> (String, Arc<Mutex<Vec<Value>>>) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}/", listener.local_addr().unwrap());
    let notifications = Arc::<Mutex<Vec<Value>>>::default();
    let taken = Arc::clone(&notifications);
    let taking = axum::Router::new().fallback(move |body: String| {
        let taken = Arc::clone(&taken);
        async move { taken.lock().await.push(serde_json::from_str(&body).unwrap()) }
    });
    tokio::spawn(async move { axum::serve(listener, taking).await.unwrap() });
    (address, notifications)
}

/// Adds a section to the configuration of a Host, which restarts.
pub(crate) async fn configure(host: &mut Host, section: &str) {
    let mut config = fs::OpenOptions::new().append(true).open(host.site().config()).unwrap();
    config.write_all(section.as_bytes()).unwrap();
    host.process().stop().await.unwrap();
    host.restart().await.unwrap();
}

/// Makes a Host with the tool `pay`, whose notifications go to a webhook.
async fn writing_to(hook: &str, timeout_ms: u32) -> World {
    let mut world = World::new().await.unwrap();
    let secret = world.host.folder().join("hook.secret");
    fs::write(&secret, "s").unwrap();
    let config = fs::read_to_string(world.host.site().config()).unwrap();
    fs::write(world.host.site().config(), config.replace("receiver = \"\"", "receiver = \"post\"")).unwrap();
    let section = format!(
        "\n[[alerts.receivers]]\nname = \"post\"\nkind = \"webhook\"\ntarget = \"{hook}\"\ntimeout_ms = {timeout_ms}\nsecret = \"file:{}\"\n",
        secret.display()
    );
    configure(&mut world.host, &section).await;
    world.acme.offer(Contract::new("pay")).await.unwrap();
    world
}

#[tokio::test]
async fn an_owner_decides_by_a_link_that_asks_once_more_and_is_good_once() {
    let (hook, notifications) = notifications().await;
    let world = writing_to(&hook, 10_000).await;
    let tenant_id = world.acme.id().to_owned();
    let finance = world.acme.account("finance", &["approver"]).await.unwrap().principal.principal_id;
    let other = world.acme.account("other", &["approver"]).await.unwrap().principal.principal_id;
    for (principal_id, email) in [(&finance, "finance@example.com"), (&other, "other@example.com")] {
        let tenant_id = tenant_id.clone();
        let principal_id = principal_id.clone();
        let request = v1::SetContactRequest { tenant_id, principal_id, email: email.into() };
        ok(world.administrator.approval_links().set_contact(request).await);
    }
    own(&world.administrator, &world.acme, "pay", "principal:finance").await;
    let asker = world.acme.account("asker", &["agent"]).await.unwrap().client(&world.host).unwrap();
    let asked = ok(asker.access().request_access(wanted("pay")).await);

    let notification = until("the owner is notified", async || {
        notifications.lock().await.first().cloned().context("nobody was notified")
    });
    let notification = notification.await.unwrap()["letter"].clone();
    assert_eq!(notification["to"], "finance@example.com");
    let text = notification["text"].as_str().unwrap();
    assert!(text.contains("asker asks in acme") && text.contains("invoices of the quarter"), "{text}");
    let path = |which: &str| {
        let link = notification["about"][which].as_str().unwrap();
        link[link.find("/approvals/").unwrap()..].to_owned()
    };
    let approve = path("approve");
    let reject = path("reject");
    let browser = Rest::anonymous(&world.host).unwrap();
    let open = async |method: reqwest::Method, path: &str| {
        let answer = browser.request(method, path).body("comments=fine").send().await.unwrap();
        (answer.status().as_u16(), answer.text().await.unwrap())
    };
    let state = async || {
        let request =
            v1::GetAccessRequestRequest { request_id: asked.request_id.clone(), ..Default::default() };
        ok(asker.access().get_access_request(request).await).status
    };
    // Who looks through mail opens both, and decides nothing.
    for (path, button) in [(&reject, "Reject"), (&approve, "Approve")] {
        let (status, page) = open(reqwest::Method::GET, path).await;
        assert!(status == 200 && page.contains(&format!("<button>{button}</button>")), "{status} {page}");
    }
    assert_eq!(state().await, "PENDING");
    let forged = format!("{}{}", &approve[..approve.len() - 2], "AA");
    assert_eq!(open(reqwest::Method::POST, &forged).await.0, 403);
    let (status, page) = open(reqwest::Method::POST, &approve).await;
    assert!(status == 200 && page.contains("You have approved it"), "{status} {page}");
    assert_eq!(state().await, "GRANTED");
    for path in [&approve, &reject] {
        assert_eq!(open(reqwest::Method::POST, path).await.0, 409, "it is good once");
    }
    let decided = v1::QueryEventsRequest { action: "approval.decide".into(), ..Default::default() };
    let decided = world.acme.events(decided).await.unwrap();
    assert!(
        decided.iter().any(|event| event.principal_id == finance && event.outcome() == v1::Outcome::Success)
    );
    assert_eq!(notifications.lock().await.len(), 1, "nobody else is notified");
    let log = fs::read_to_string(world.host.folder().join("node.log")).unwrap();
    for path in [&approve, &reject, &forged] {
        assert!(!log.contains(path.rsplit('/').next().unwrap()), "who reads the log could have decided");
    }

    // The reviewer is notified as well; the links are for approvals alone.
    let begin = v1::BeginReviewRequest {
        tenant_id,
        kind: "tool".into(),
        name: "pay".into(),
        reviewers: vec!["principal:other".into()],
        due_at_ms: decided[0].timestamp_ms + 3_600_000,
        ..Default::default()
    };
    let review = ok(world.administrator.access_reviews().begin_review(begin).await);
    let notification = until("the reviewer is notified", async || {
        notifications.lock().await.get(1).cloned().context("not yet")
    });
    let notification = notification.await.unwrap()["letter"].clone();
    assert_eq!(
        (&notification["to"], &notification["about"]["review_id"]),
        (&json!("other@example.com"), &json!(review.review_id))
    );
}

#[tokio::test]
async fn accounts_are_handed_over_when_their_owner_leaves() {
    let world = World::new().await.unwrap();
    let administrator = world.acme.account("boss", &["tenant-admin"]).await.unwrap();
    let ada = world.acme.account("ada", &["tenant-admin"]).await.unwrap();
    let bob = world.acme.account("bob", &[]).await.unwrap();
    let by_ada = world.acme.through(ada.client(&world.host).unwrap());
    let bot = by_ada.account("bot", &[]).await.unwrap().principal;
    assert_eq!(bot.owner_principal_id, ada.principal.principal_id);
    let tenant_id = world.acme.id().to_owned();
    let owner = async || {
        let tenant_id = tenant_id.clone();
        let principal_id = bot.principal_id.clone();
        let request = v1::GetPrincipalDetailsRequest { tenant_id, principal_id };
        ok(world.administrator.identity().get_principal_details(request).await).owner_principal_id
    };
    let leave = async |name: &str| {
        let tenant_id = tenant_id.clone();
        let principal_id = name.to_owned();
        let request = v1::RevokeServiceAccountRequest { tenant_id, principal_id };
        ok(world.administrator.identity().revoke_service_account(request).await);
    };
    let request = v1::SetSuccessorRequest {
        tenant_id: tenant_id.clone(),
        principal_id: "ada".into(),
        successor: "bob".into(),
    };
    ok(world.administrator.account_lifecycle().set_successor(request).await);
    leave("ada").await;
    assert_eq!(owner().await, bob.principal.principal_id, "who was named");
    leave("bob").await;
    assert_eq!(owner().await, administrator.principal.principal_id, "or an administrator");
    let handed = v1::QueryEventsRequest { action: "principal.hand_over".into(), ..Default::default() };
    assert_eq!(world.acme.events(handed).await.unwrap().len(), 2);
}

#[tokio::test]
async fn lint_finds_policies_that_never_mattered_and_permissions_that_nobody_used() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    world.acme.offer(Contract::new("pay")).await.unwrap();
    world.acme.role("payers", &["tool:pay"]).await.unwrap();
    world.acme.account("idle", &["payers"]).await.unwrap();
    for (name, tool) in [("matters", "echo"), ("idles", "pay")] {
        let text = format!(
            r#"forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"{tool}") when {{ context.depth > {} }};"#,
            if tool == "echo" { -1 } else { 5 }
        );
        let tenant_id = world.acme.id().to_owned();
        let policy = v1::CreatePolicyRequest { tenant_id, name: name.into(), text, ..Default::default() };
        ok(world.administrator.policies().create_policy(policy).await);
    }
    let session = world.session().await.unwrap();
    session.call("echo", json!({ "text": "x" })).await.unwrap_err();
    let found = until("the call is on record", async || {
        let mut command = world.host.command();
        command.env("AESP_API_KEY", world.host.administrator_key());
        command.args(["--output", "json", "--tenant", world.acme.id(), "policy", "lint"]);
        let found = json_of(command).await?;
        ensure!(found["replayed"] == json!(1) || found["replayed"] == json!("1"), "{found}");
        Ok(found)
    });
    let found = found.await.unwrap();
    let names = |kind: &str, field: &str| {
        let all = found["findings"].as_array().unwrap().iter().filter(|one| one["finding"] == kind);
        all.map(|one| one[field].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(names("policy-never-mattered", "policy_name"), ["idles"], "{found}");
    assert!(names("role-never-used", "role").contains(&"payers".to_owned()), "{found}");
    assert_eq!(refused_code(&world).await, ErrorCode::InvalidRequest);
}

/// Asks for more than one answer decides again.
async fn refused_code(world: &World) -> ErrorCode {
    let request =
        v1::LintPoliciesRequest { tenant_id: world.acme.id().into(), limit: 1_000_000, ..Default::default() };
    into_result(world.administrator.policy_lint().lint_policies(request).await).unwrap_err().code()
}
