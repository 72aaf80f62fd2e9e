//! What the record of a call keeps of its payloads and of its decision.
#![expect(clippy::unwrap_used, reason = "a test fails by panicking, also outside of its function")]

use std::time::Duration;

use aesp_audit::{Filter, Query, query, words};
use aesp_proto::{Timestamp, v1::AuditEvent};
use aesp_storage::Store;
use futures::StreamExt;

use crate::harness::{Pipeline, TENANT};

const ARGUMENTS: &str = r#"{"iban":"canary","amount":7}"#;

async fn choosing(capture: &'static str) -> Pipeline {
    let pipeline = Pipeline::start(Store::for_tests()).await;
    let note = aesp_tenant::ChangeNote { by: pipeline.agent, at: Timestamp(1), comment: "" };
    let set = pipeline
        .store
        .run(move |tx| Box::pin(aesp_tenant::config_set(tx, TENANT, "audit.capture", capture, 0, note)));
    set.await.unwrap();
    pipeline.views.refresh(TENANT).await.unwrap();
    pipeline
}

async fn found(pipeline: &Pipeline, filter: Filter) -> Vec<AuditEvent> {
    query(&pipeline.store, &Query { filter, ..Query::new(TENANT) }).await.unwrap().events
}

async fn last(pipeline: &Pipeline, invocation: &str) -> AuditEvent {
    found(pipeline, Filter { invocation_ids: vec![invocation.into()], ..Filter::default() })
        .await
        .pop()
        .unwrap()
}

#[tokio::test]
async fn no_value_is_kept_unless_the_tenant_chose_it() {
    let pipeline = choosing(r#"{"write": "DIGEST", "count": "CONTENT"}"#).await;
    for tool in ["read", "write"] {
        pipeline.call(tool, tool.into(), ARGUMENTS.as_bytes()).await.unwrap();
    }
    assert!(!format!("{:?}", found(&pipeline, Filter::default()).await).contains("canary"));
    let read = last(&pipeline, "read").await;
    for field in ["arguments_summary", "result_summary"] {
        assert_eq!(read.metadata[field], r#"{iban:"*",amount:#} 28B"#);
    }
    assert_eq!(read.metadata["permitted_by"], "role:caller");
    assert_eq!((read.metadata["classification"].as_str(), read.risk_score), ("INTERNAL", 0.2));
    assert_eq!(found(&pipeline, Filter { words: words("iban"), ..Filter::default() }).await, [read]);
    assert!(last(&pipeline, "write").await.metadata.contains_key("arguments_digest"));
}

#[tokio::test]
async fn content_is_kept_of_every_sort_of_call_and_goes_with_the_keys() {
    let pipeline = choosing(r#"{"*": "CONTENT"}"#).await;
    pipeline.call("read", "answered".into(), ARGUMENTS.as_bytes()).await.unwrap();
    for field in ["arguments_content", "result_content"] {
        assert_eq!(last(&pipeline, "answered").await.metadata[field], ARGUMENTS);
    }

    let long = format!(r#"["{}"]"#, "ü".repeat(5_000)).leak();
    pipeline.call("read", "refused".into(), long.as_bytes()).await.unwrap_err();
    let refused = last(&pipeline, "refused").await.metadata;
    assert_eq!(refused["arguments_content"], format!("{}…", &long[..4_092]));
    assert_eq!(refused["classification"], "INTERNAL");

    let local = pipeline.authorize("read").await.unwrap().invocation_id;
    pipeline.log(&local, Duration::ZERO).await.unwrap();
    assert_eq!(last(&pipeline, &local).await.metadata["result_content"], "{}");

    let mut parts = pipeline.stream("count", "streamed".into(), b"{}").await.boxed();
    for _ in 0..3 {
        parts.next().await.unwrap().unwrap();
    }
    pipeline.end_session().await;
    parts.count().await;
    assert_eq!(last(&pipeline, "streamed").await.metadata["stream_content"], "0\n0\n0\n");

    pipeline.store.run(|tx| Box::pin(tx.destroy_tenant_keys(TENANT))).await.unwrap();
    let left = found(&pipeline, Filter::default()).await;
    assert!(left.len() > 4 && !format!("{left:?}").contains("canary"));
}
