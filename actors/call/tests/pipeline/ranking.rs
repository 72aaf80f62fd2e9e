//! Searches for tools: whom they show what, how the index follows changes, and what the embeddings endpoint gets.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering::SeqCst},
    },
    time::Duration,
};

use aesp_call::{Caller, Source, ToolQuery};
use aesp_outbound::ServiceHealth;
use aesp_policy::{Role, Terms};
use aesp_privacy::Rules;
use aesp_proto::{Clock, Entropy, SystemClock, v1::ContractDraft};
use aesp_storage::Store;
use aesp_supervision::Jobs;
use aesp_tool_index::{Embeddings, Metrics, Model, ToolIndex, Viewer};
use axum::{Json, Router, extract::State, http::StatusCode, routing::post};
use serde_json::{Value, json};
use tokio::{
    net::TcpListener,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{
    catalog_budget::{draft, offer, retire},
    harness::{Pipeline, TENANT, load_tokens},
    toolsets,
};

fn described(name: &str, description: &str) -> ContractDraft {
    ContractDraft { description: description.into(), ..draft(name) }
}

async fn found(pipeline: &Pipeline, caller: &Caller, text: &str) -> Vec<String> {
    let granted = pipeline.decisions.permit_tenant(caller, "session.create", TENANT).await.unwrap();
    let query = ToolQuery { text, limit: 2, may_request: None };
    let found = Box::pin(pipeline.calls.search_tools(&granted, pipeline.session, query)).await.unwrap();
    found.callable.into_iter().map(|tool| tool.name).collect()
}

async fn assign_new_role(pipeline: &Pipeline, name: &str) {
    let role = &Role {
        name: name.into(),
        description: String::new(),
        inherits: vec!["agent".into()],
        grants: Vec::new(),
        prefixes: Default::default(),
        built_in: false,
    };
    let assigned = pipeline.store.run_borrowing(|tx| {
        Box::pin(async move {
            aesp_policy::create_role(tx, TENANT, role).await?;
            aesp_policy::assign_role(tx, TENANT, pipeline.agent, name, Terms::default()).await
        })
    });
    assigned.await.unwrap();
    pipeline.views.refresh(TENANT).await.unwrap();
}

#[tokio::test]
async fn forbidden_tools_take_no_place_and_the_next_search_sees_every_change() {
    let pipeline = Box::pin(Pipeline::start(Store::for_tests())).await;
    let caller = pipeline.caller().await.unwrap();
    let forbidden = |number| ContractDraft {
        required_roles: vec!["finance".into()],
        ..draft(&format!("payroll_{number}"))
    };
    offer(
        &pipeline,
        (10..50).map(forbidden).chain([described("export", "Exports many things, also payrolls.")]),
    )
    .await;
    for _ in 0..2 {
        assert_eq!(found(&pipeline, &caller, "payroll").await, ["export"]);
    }
    assign_new_role(&pipeline, "finance").await;
    assert_eq!(found(&pipeline, &caller, "payroll").await, ["payroll_10", "payroll_11"]);
    retire(&pipeline, "payroll_10").await;
    offer(&pipeline, [draft("payroll_09")]).await;
    assert_eq!(found(&pipeline, &caller, "payroll").await, ["payroll_09", "payroll_11"]);

    // A denial that depends on the request is not remembered.
    let policy = r#"forbid(principal, action == AESP::Action::"tool.invoke", resource) unless { context has sourceIp };"#;
    pipeline.enforce(policy).await;
    let tokens = load_tokens(&pipeline.store).await;
    let token = tokens.issue(caller.principal(), None, &Entropy::from_system(), SystemClock.now()).unwrap();
    let nowhere = pipeline.authenticator.by_token(token.reveal(), Source::default()).await.unwrap();
    assert!(found(&pipeline, &nowhere, "exporting").await.is_empty());
    assert_eq!(found(&pipeline, &caller, "exporting").await, ["export"]);
}

#[tokio::test]
async fn a_toolsets_words_find_a_tool_only_through_that_toolset() {
    let pipeline = Box::pin(toolsets::start()).await;
    let team = toolsets::through(&pipeline, "team").await;
    let direct = pipeline.caller().await.unwrap();
    // The toolset has only `read`, under the name `write`.
    assert_eq!(found(&pipeline, &team, "writing").await, ["write"]);
    assert_eq!(found(&pipeline, &team, "reading").await, ["write"]);
    assert!(found(&pipeline, &team, "counting").await.is_empty());
    assert_eq!(found(&pipeline, &direct, "writing").await, ["write"]);
    toolsets::leave_only(&pipeline, "read").await;
    assert!(found(&pipeline, &team, "writing").await.is_empty());
}

/// A model that knows that umbrellas have to do with rain, and refuses one word.
#[derive(Default)]
struct Stub {
    inputs: Mutex<Vec<String>>,
    is_down: AtomicBool,
}

impl Stub {
    fn take_inputs(&self) -> Vec<String> {
        let mut inputs = std::mem::take(&mut *self.inputs.lock().unwrap());
        inputs.retain(|input| input != "probe");
        inputs
    }
}

async fn embed(State(stub): State<Arc<Stub>>, Json(asked): Json<Value>) -> Result<Json<Value>, StatusCode> {
    let inputs: Vec<String> = serde_json::from_value(asked["input"].clone()).unwrap();
    stub.inputs.lock().unwrap().extend_from_slice(&inputs);
    if stub.is_down.load(SeqCst) {
        return Err(StatusCode::INTERNAL_SERVER_ERROR);
    }
    if asked["model"] != "stub" || inputs.iter().any(|input| input.contains("unreadable")) {
        return Err(StatusCode::BAD_REQUEST);
    }
    let mut data = Vec::new();
    for (index, input) in inputs.iter().enumerate() {
        let is_wet = input.contains("rain") || input.contains("umbrella");
        data.push(json!({ "index": index, "embedding": [u8::from(is_wet), u8::from(!is_wet)] }));
    }
    Ok(Json(json!({ "data": data })))
}

async fn embeddings(stub: &Arc<Stub>, metrics: &Metrics) -> Embeddings {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/v1", listener.local_addr().unwrap());
    let router = Router::new().route("/v1/embeddings", post(embed)).with_state(Arc::clone(stub));
    tokio::spawn(axum::serve(listener, router).into_future());
    let model = Model {
        url,
        name: "stub".into(),
        dimensions: None,
        secret: None,
        ca: None,
        timeout: Duration::from_secs(10),
    };
    Embeddings::new(model, metrics).unwrap()
}

/// Returns the best match for a tenant that masks by these rules.
async fn best(pipeline: &Pipeline, index: &ToolIndex, rules: &Arc<Rules>, text: &str) -> Option<String> {
    let view = pipeline.views.get(TENANT).await.unwrap();
    let source = aesp_tool_index::Source {
        tenant: TENANT,
        revision: view.revision.0,
        catalog: Arc::clone(&view.catalog),
        toolsets: view.toolsets.clone(),
        masking: Some(Arc::clone(rules)),
    };
    let viewer = Viewer { principal: pipeline.agent, on_behalf_of: None, toolset: None };
    let matches = index.search(&source, viewer, text).await.unwrap();
    matches.all().next().map(|hit| hit.key.contract.clone())
}

#[tokio::test]
async fn the_model_gets_each_masked_text_once_and_no_search_waits_for_it_in_an_outage() {
    let pipeline = Box::pin(Pipeline::start(Store::for_tests())).await;
    offer(&pipeline, [described("forecast", "Predicts rain. Ask ada@example.org."), draft("unreadable")])
        .await;
    let stub = Arc::new(Stub::default());
    let metrics = Metrics::new(&prometheus::Registry::new()).unwrap();
    let embeddings = embeddings(&stub, &metrics).await;
    let health = embeddings.health();
    let index = ToolIndex::new(Some(embeddings), metrics);
    let jobs = Jobs::standalone(CancellationToken::new()).await.unwrap();
    index.start(&jobs);
    let rules = Rules::read("{}").unwrap();
    let search = async |text: &str| best(&pipeline, &index, &rules, text).await;

    assert_eq!(search("an umbrella for grace@example.org").await.unwrap(), "forecast");
    let inputs = stub.take_inputs();
    assert_eq!(inputs.last().unwrap(), "an umbrella for [EMAIL_ADDRESS]");
    assert!(!inputs.concat().contains('@'), "{inputs:?}");
    offer(&pipeline, [draft("more")]).await;
    assert_eq!(search("unreadables").await.unwrap(), "unreadable", "a refused text is found by its words");
    assert_eq!(stub.take_inputs(), ["more", "unreadables"]);

    stub.is_down.store(true, SeqCst);
    assert_eq!(search("predictions").await.unwrap(), "forecast");
    assert_eq!(search("umbrella").await, None);
    assert_eq!(stub.take_inputs(), ["predictions"]);

    stub.is_down.store(false, SeqCst);
    let recovered = async {
        while ServiceHealth::check([&health]).is_err() {
            jobs.run_now("tool-index");
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(Duration::from_secs(20), recovered).await.unwrap();
    assert_eq!(search("umbrella").await.unwrap(), "forecast");
}
