//! A Runtime forgets a result when it is acknowledged, so the record must be durable first.

use std::sync::Arc;

use aesp_audit::Event;
use aesp_proto::{
    Entropy, SystemClock,
    v1::{EventType, FunctionResult, InvocationStatus, Outcome, ResultStatus, ToolResult},
};
use aesp_runtime::{LateResults, Settled};
use futures::{future::join, poll};

use crate::harness::{HELD, Pipeline, TENANT, staged::Staged};

#[tokio::test]
async fn a_result_that_a_full_audit_queue_refuses_is_not_acknowledged() {
    let folder = tempfile::tempdir().unwrap();
    let (staged, store, _) = Staged::store(&folder);
    let options = aesp_audit::Options { tenant_units: 1, ..Default::default() };
    let pipeline = Pipeline::start_with(store, Arc::new(SystemClock), options).await;
    let entropy = Entropy::from_seed(1);
    let append = || {
        let event = Event::new(&entropy, TENANT, EventType::SystemEvent, "test.fill", Outcome::Success);
        Box::pin(pipeline.recorder.append(vec![event]))
    };

    let fill_queue = async {
        pipeline.dispatched(1).await;
        staged.commits.hold_next();
        let mut committing = append();
        assert!(poll!(&mut committing).is_pending());
        staged.commits.holds_one().await;
        let mut waiting = append();
        assert!(poll!(&mut waiting).is_pending());
        pipeline.answers.add_permits(1);
        (committing, waiting)
    };
    let (answer, (committing, waiting)) =
        join(pipeline.call("write", "first".into(), HELD), fill_queue).await;
    answer.expect_err("no answer without a record");
    staged.commits.release();
    committing.await.unwrap();
    waiting.await.unwrap();

    // Acknowledgements come in order, so the next call's shows that the first has none.
    pipeline.call("write", "second".into(), b"{}").await.unwrap();
    let dispatches = pipeline.dispatches.lock().unwrap().clone();
    let mut acknowledged = pipeline.acknowledged.clone();
    let acknowledged = acknowledged.wait_for(|all| all.contains(&dispatches[1])).await.unwrap().clone();
    if acknowledged != [dispatches[1]] {
        // On a slow machine the Host has recorded its own copy by now.
        assert_eq!(pipeline.status("first").await, InvocationStatus::InvocationSucceeded);
    }

    let result = FunctionResult {
        status: ResultStatus::Success.into(),
        content_json: HELD.into(),
        ..Default::default()
    };
    let again = ToolResult { result: Some(result), ..Default::default() };
    // The Host may have recorded its own copy by now.
    let settled = pipeline.late.settle("spiffe://test/runtime", dispatches[0], again).await;
    assert!(matches!(settled, Settled::Recorded | Settled::Unwanted), "{settled:?}");
    assert_eq!(pipeline.status("first").await, InvocationStatus::InvocationSucceeded);
}
