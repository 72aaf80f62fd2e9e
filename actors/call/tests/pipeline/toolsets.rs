//! Calls and lists that come through a toolset.
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use std::time::Duration;

use aesp_audit::{Event, Filter, Query, query};
use aesp_call::{Caller, Source};
use aesp_catalog::Kind;
use aesp_identity::TokenStyle;
use aesp_policy::Resource;
use aesp_proto::{
    Clock, Entropy, ErrorCode, Result, SystemClock, Timestamp, actions,
    v1::{self, EventType, InvokeResponse, Outcome},
};
use aesp_storage::Store;
use aesp_toolsets::Change;
use futures::future::join;
use tokio::time::timeout;

use crate::harness::{HELD, Pipeline, TENANT, load_tokens};

const SOON: Duration = Duration::from_secs(20);

/// Starts a node whose toolset `team` has only `read`, under the name of the tool `write`.
pub(crate) async fn start() -> Pipeline {
    let pipeline = Pipeline::start(Store::for_tests()).await;
    let definition = v1::ToolsetDefinition {
        tools: vec!["read".into()],
        names: [("read".into(), "write".into())].into(),
        descriptions: [("read".into(), "Reads.".into())].into(),
        ..Default::default()
    };
    let request =
        v1::CreateToolsetRequest { name: "team".into(), definition: Some(definition), ..Default::default() };
    store(&pipeline, &Change::try_from(request).unwrap()).await;
    pipeline
}

pub(crate) async fn leave_only(pipeline: &Pipeline, tool: &str) {
    let definition = Some(v1::ToolsetDefinition { tools: vec![tool.into()], ..Default::default() });
    let request = v1::UpdateToolsetRequest { name: "team".into(), definition, ..Default::default() };
    store(pipeline, &Change::try_from(request).unwrap()).await;
}

async fn store(pipeline: &Pipeline, change: &Change) {
    pipeline.store.run_borrowing(|tx| Box::pin(change.store(tx, TENANT, Timestamp(1)))).await.unwrap();
    pipeline.views.refresh(TENANT).await.unwrap();
}

fn naming(toolset: &str) -> Source {
    Source { toolset: Some(toolset.into()), ..Source::default() }
}

/// Returns the agent as it comes through a toolset.
pub(crate) async fn through(pipeline: &Pipeline, toolset: &str) -> Caller {
    let agent = pipeline.caller().await.unwrap();
    let tokens = load_tokens(&pipeline.store).await;
    let token = tokens.issue(agent.principal(), None, &Entropy::from_system(), SystemClock.now()).unwrap();
    pipeline.authenticator.by_token(token.reveal(), naming(toolset)).await.unwrap()
}

async fn call(pipeline: &Pipeline, caller: &Caller, tool: &str, id: &str) -> Result<InvokeResponse> {
    pipeline.calls.invoke(caller.clone(), pipeline.request(tool, id.into(), b"{}")).await
}

#[tokio::test]
async fn a_toolset_renames_and_narrows_and_policies_and_events_have_the_real_name() {
    let pipeline = Box::pin(start()).await;
    let team = through(&pipeline, "team").await;
    let session = Resource::Session { id: pipeline.session, owner: pipeline.agent, tenant: TENANT };
    let granted = pipeline.decisions.permit(&team, &actions::TOOL_LIST, TENANT, session).await.unwrap();
    let list =
        async || pipeline.calls.tools(&granted, pipeline.session, Kind::Tool, "", 10).await.unwrap().tools;
    let tools = list().await;
    let [listed] = &tools[..] else { panic!("the toolset has one tool") };
    assert_eq!([&listed.name, &listed.contract, &listed.description], ["write", "read", "Reads."]);

    call(&pipeline, &team, "write", "short").await.unwrap();
    let filter = Filter { invocation_ids: vec!["short".into()], ..Filter::default() };
    let events = query(&pipeline.store, &Query { filter, ..Query::new(TENANT) }).await.unwrap().events;
    assert_eq!([&events[0].resource, &events[0].metadata["toolset"]], ["tool:read@1.0.0", "team"]);
    assert!(call(&pipeline, &team, "read", "short").await.unwrap().replayed);

    let left_out = call(&pipeline, &team, "count", "a").await.unwrap_err();
    let unknown = call(&pipeline, &team, "nothing", "b").await.unwrap_err();
    assert_eq!((left_out.code(), left_out.message()), (ErrorCode::ToolNotFound, unknown.message()));
    let nowhere = through(&pipeline, "nowhere").await;
    assert_eq!(call(&pipeline, &nowhere, "read", "c").await.unwrap_err().code(), ErrorCode::NotFound);

    let policy = r#"forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"read")
        when { context has toolset && context.toolset == "team" };"#;
    pipeline.enforce(policy).await;
    for name in ["write", "read"] {
        assert_eq!(call(&pipeline, &team, name, name).await.unwrap_err().code(), ErrorCode::PolicyViolation);
    }
    assert!(list().await.is_empty());
    pipeline.call("read", "direct".into(), b"{}").await.unwrap();
}

#[tokio::test]
async fn a_tool_that_is_taken_out_is_not_answered_repeated_or_read() {
    let pipeline = Box::pin(start()).await;
    let team = through(&pipeline, "team").await;
    call(&pipeline, &team, "read", "earlier").await.unwrap();
    let outcome = async |caller: &Caller| {
        let entropy = Entropy::from_seed(1);
        let mut read = Event::new(&entropy, TENANT, EventType::DataAccess, "tool.outcome", Outcome::Success);
        Box::pin(pipeline.calls.outcome(caller, pipeline.session, "earlier", &mut read)).await
    };
    outcome(&team).await.unwrap();

    let running = pipeline.calls.invoke(team.clone(), pipeline.request("read", "held".into(), HELD));
    let change = async {
        pipeline.dispatched(2).await;
        leave_only(&pipeline, "count").await;
        pipeline.answers.add_permits(1);
    };
    let (answer, ()) = timeout(SOON, Box::pin(join(running, change))).await.unwrap();
    assert_eq!(answer.unwrap_err().code(), ErrorCode::ToolNotFound);
    assert_eq!(call(&pipeline, &team, "read", "earlier").await.unwrap_err().code(), ErrorCode::ToolNotFound);
    assert_eq!(outcome(&team).await.unwrap_err().code(), ErrorCode::NotFound);
    assert!(outcome(&pipeline.caller().await.unwrap()).await.unwrap().result.is_some());
}

#[tokio::test]
async fn a_gateway_passes_nothing_on_when_a_name_has_come_to_mean_another_tool() {
    let pipeline = Box::pin(start()).await;
    let team = through(&pipeline, "team").await;
    let then = pipeline.views.get(TENANT).await.unwrap();
    let request = pipeline.request("write", "forwarded".into(), b"{}");
    let pass_on = || Box::pin(pipeline.calls.may_pass_on(&team, request.clone(), Some(&*then)));
    pass_on().await.unwrap();
    leave_only(&pipeline, "write").await;
    assert_eq!(pass_on().await.unwrap_err().code(), ErrorCode::ServiceUnavailable);
}

#[tokio::test]
async fn a_token_of_one_toolset_authenticates_nowhere_else() {
    let pipeline = Box::pin(start()).await;
    let agent = pipeline.caller().await.unwrap();
    let entropy = Entropy::from_system();
    let now = SystemClock.now();
    let tokens = load_tokens(&pipeline.store).await;
    let plain = tokens.issue(agent.principal(), None, &entropy, now).unwrap();
    let subject = aesp_identity::Claims { toolset: Some("team".into()), ..(*plain.claims).clone() };
    let bound = tokens
        .issue_delegated(&subject, agent.principal(), None, &TokenStyle::default(), &entropy, now)
        .unwrap();
    for source in [Source::default(), naming("other"), naming("")] {
        let refusal = pipeline.authenticator.by_token(bound.reveal(), source).await.unwrap_err();
        assert_eq!(refusal.message(), "the access token is good for one toolset only");
    }
    let caller = pipeline.authenticator.by_token(bound.reveal(), naming("team")).await.unwrap();
    assert_eq!(caller.toolset(), Some("team"));
}

#[tokio::test]
async fn a_listener_compares_its_lists_only_if_its_offer_is_touched() {
    let pipeline = Box::pin(start()).await;
    let team = through(&pipeline, "team").await;
    let mut before = pipeline.views.get(TENANT).await.unwrap();
    for (retired, changes) in [("write", Some(Vec::new())), ("read", None)] {
        pipeline
            .store
            .run(|tx| Box::pin(aesp_catalog::retire(tx, TENANT, retired, "1.0.0", "")))
            .await
            .unwrap();
        pipeline.views.refresh(TENANT).await.unwrap();
        let after = pipeline.views.get(TENANT).await.unwrap();
        assert_eq!(pipeline.calls.list_changes(&team, &before, &after), changes, "{retired}");
        before = after;
    }
    leave_only(&pipeline, "count").await;
    assert_eq!(pipeline.calls.list_changes(&team, &before, &pipeline.views.get(TENANT).await.unwrap()), None);
}

#[tokio::test]
async fn a_late_settlement_names_the_toolset_and_the_failure() {
    use aesp_runtime::LateResults;

    let pipeline = Box::pin(start()).await;
    let definition = Some(v1::ToolsetDefinition { tools: vec!["write".into()], ..Default::default() });
    let writers = v1::CreateToolsetRequest { name: "writers".into(), definition, ..Default::default() };
    store(&pipeline, &Change::try_from(writers).unwrap()).await;
    let request = pipeline.request("write", "late".into(), crate::harness::UNANSWERED);
    pipeline.calls.invoke(through(&pipeline, "writers").await, request).await.unwrap_err();
    let dispatch = pipeline.dispatches.lock().unwrap()[0];
    pipeline.late.settle("spiffe://test/runtime", dispatch, v1::ToolResult::default()).await;
    let events = query(&pipeline.store, &Query::new(TENANT)).await.unwrap().events;
    let settlement = events.iter().find(|event| event.action == "tool.settle").unwrap();
    assert_eq!(settlement.metadata["toolset"], "writers");
    assert_eq!(settlement.outcome(), Outcome::Failure, "an empty result");
}
