//! What a catalogue costs the store, counted in rows at the engine: a change costs the same at any size, and a page what it shows.
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use std::{collections::BTreeSet, sync::atomic::Ordering::SeqCst};

use aesp_catalog::{Contract, Error, Filter, Kind, Listings, MAX_PAGE_BYTES, Origin};
use aesp_proto::{
    Timestamp,
    v1::{ContractDraft, ContractKind, ContractTraits, Effects, Risk},
};
use prost::Message as _;

use crate::{
    harness::{Pipeline, TENANT},
    store_budget::counted,
};

pub(crate) fn draft(name: &str) -> ContractDraft {
    ContractDraft {
        name: name.into(),
        version: "1.0.0".into(),
        parameters_json: br#"{"type":"object","properties":{"uri":{"type":"string"}}}"#.to_vec(),
        effects: Effects::ReadOnly.into(),
        risk: Risk::Low.into(),
        timeout_ms: 30_000,
        security_classification: "INTERNAL".into(),
        ..ContractDraft::default()
    }
}

fn resource(name: &str) -> ContractDraft {
    let traits = ContractTraits {
        kind: ContractKind::Resource.into(),
        uri: format!("x://{name}"),
        ..Default::default()
    };
    ContractDraft { traits: Some(traits), ..draft(name) }
}

/// Creates and activates contracts, and refreshes the view.
pub(crate) async fn offer(pipeline: &Pipeline, drafts: impl IntoIterator<Item = ContractDraft>) {
    for draft in drafts {
        let contract = &Contract::from_draft(&draft, BTreeSet::new()).unwrap();
        let offered = pipeline.store.run_borrowing(|tx| {
            Box::pin(async move {
                aesp_catalog::create_draft(tx, TENANT, contract, Origin::Administrator).await?;
                let activation = aesp_catalog::Activation {
                    name: contract.name(),
                    version: "1.0.0",
                    digest: None,
                    by: pipeline.agent,
                    at: Timestamp(1),
                };
                aesp_catalog::activate(tx, TENANT, activation).await?;
                Ok::<_, Error>(())
            })
        });
        offered.await.unwrap();
    }
    pipeline.views.refresh(TENANT).await.unwrap();
}

pub(crate) async fn retire(pipeline: &Pipeline, name: &'static str) {
    pipeline.store.run(|tx| Box::pin(aesp_catalog::retire(tx, TENANT, name, "1.0.0", ""))).await.unwrap();
    pipeline.views.refresh(TENANT).await.unwrap();
}

/// Lets the task that follows the tenant's revision finish its own refresh.
async fn settle() {
    for _ in 0..1_000 {
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn a_change_and_a_page_read_no_more_rows_in_a_large_catalogue() {
    let (pipeline, counts, _folder) = counted().await;
    offer(&pipeline, (0..1_000).map(|number| resource(&format!("r{number}")))).await;
    let listings = Listings::default();
    let page =
        async |after| listings.page(&pipeline.store, TENANT, Filter::default(), after, 100).await.unwrap();
    page(None).await;
    settle().await;
    let rows = || counts.rows.swap(0, SeqCst);
    rows();

    // The bounds leave room for the second refresh, by the task that follows the revision.
    offer(&pipeline, [resource("more")]).await;
    let offered = rows();
    retire(&pipeline, "more").await;
    let retired = rows();
    assert!(offered < 100 && retired < 100, "{offered} rows to create and activate, {retired} to retire");

    settle().await;
    rows();
    let mut listed = 0;
    let mut after = None;
    loop {
        let page = page(after).await;
        listed += page.contracts.len();
        let Ok(next) = page.next_cursor.parse() else { break };
        after = Some(next);
    }
    let read = rows();
    assert!(listed == 1_004 && read < 1_200, "{read} rows for {listed} contracts");
}

#[tokio::test]
async fn an_agent_gets_every_tool_once_in_pages_that_fit_a_message() {
    let (pipeline, _, _folder) = counted().await;
    let large = |number| ContractDraft { description: "x".repeat(16_000), ..draft(&format!("t{number:03}")) };
    offer(&pipeline, (0..200).map(large).chain([resource("t100_page")])).await;
    let caller = pipeline.caller().await.unwrap();
    let granted = pipeline.decisions.permit_tenant(&caller, "session.create", TENANT).await.unwrap();
    for (limit, pages) in [(1_000, 2), (29, 7)] {
        let mut tools = Vec::new();
        let mut after = String::new();
        for number in 1..=pages {
            let page =
                pipeline.calls.tools(&granted, pipeline.session, Kind::Tool, &after, limit).await.unwrap();
            assert!(page.encoded_len() < MAX_PAGE_BYTES + 10_000);
            assert_eq!(page.next_cursor.is_empty(), number == pages);
            tools.extend(page.tools);
            after = page.next_cursor;
        }
        assert!(tools.len() == 203 && tools.is_sorted_by(|a, b| a.name < b.name));
        let available: Vec<_> =
            tools.iter().filter(|tool| tool.available).map(|tool| tool.name.as_str()).collect();
        assert_eq!(available, ["count", "read", "write"]);
    }
}

#[tokio::test]
async fn a_listener_looks_at_changed_contracts_only_unless_permissions_changed() {
    let (pipeline, _, _folder) = counted().await;
    let caller = pipeline.caller().await.unwrap();
    let mut last = pipeline.views.get(TENANT).await.unwrap();
    let mut changes = || {
        let now = pipeline.views.peek(TENANT).unwrap();
        let before = std::mem::replace(&mut last, now.clone());
        let changes = pipeline.calls.list_changes(&caller, &before, &now)?;
        Some(changes.into_iter().map(|tool| tool.name).collect::<Vec<_>>())
    };
    pipeline
        .enforce(
            r#"forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"secret");"#,
        )
        .await;
    assert_eq!(changes(), None);
    offer(&pipeline, [draft("secret")]).await;
    assert_eq!(changes(), Some(vec![]), "the caller may not know of it");
    offer(&pipeline, [draft("more")]).await;
    retire(&pipeline, "read").await;
    assert_eq!(changes(), Some(vec!["read".into(), "more".into()]), "what left, then what joined");
}
