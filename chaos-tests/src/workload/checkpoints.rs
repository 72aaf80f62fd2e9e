use std::time::Duration;

use aesp_sdk::{Client, v1::GetCheckpointRequest};
use tokio::time::{sleep, timeout};

use crate::history::Recorder;

/// A log is sealed once a second at most.
const PACE: Duration = Duration::from_millis(400);
const ANSWER: Duration = Duration::from_secs(2);

/// Keeps every checkpoint of the tenant's log that a node shows, as a monitor would. Never returns.
pub(super) async fn collect(node: Client, tenant_id: String, recorder: Recorder) {
    loop {
        let request = GetCheckpointRequest { tenant_id: tenant_id.clone() };
        // A node that is down shows none.
        if let Ok(Ok(answer)) = timeout(ANSWER, node.audit().get_checkpoint(request)).await {
            let checkpoint = answer.into_inner();
            recorder.checkpoint(checkpoint.size, checkpoint.root);
        }
        sleep(PACE).await;
    }
}
