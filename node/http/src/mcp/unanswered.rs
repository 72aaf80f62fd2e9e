//! Cancels a call whose question its client abandons or is never asked, because the tool's server may be waiting for the answer.

use std::sync::Arc;

use aesp_call::Work;
use aesp_proto::{
    Error,
    v1::{CancelInvocationRequest, InvokeResponse},
};
use tokio::runtime::Handle;
use tracing::debug;

use super::{
    endpoint::{Endpoint, McpRequest},
    sessions::agent,
};
use crate::login::HttpCaller;

/// A call that has ended with a question. Dropping this cancels the call.
pub(super) struct Unanswered(Option<Box<Cancellation>>);

struct Cancellation {
    endpoint: Arc<Endpoint>,
    client: HttpCaller,
    /// The session, unless it is the default one.
    named: Option<String>,
    invocation: String,
}

impl Unanswered {
    pub(super) fn new(endpoint: &Arc<Endpoint>, mcp_request: &McpRequest, invocation: &str) -> Self {
        Self(Some(Box::new(Cancellation {
            endpoint: Arc::clone(endpoint),
            client: mcp_request.client.clone(),
            named: mcp_request.named.clone(),
            invocation: invocation.to_owned(),
        })))
    }

    /// Leaves the call as it is.
    pub(super) fn keep(mut self) {
        self.0 = None;
    }
}

impl Drop for Unanswered {
    fn drop(&mut self) {
        if let Some(cancellation) = self.0.take()
            && let Ok(runtime) = Handle::try_current()
        {
            let tracked = cancellation.endpoint.front.handles.calls.drain().track(Work::Request);
            runtime.spawn(async move {
                let _tracked = tracked;
                if let Err(error) = Box::pin(cancellation.send()).await {
                    debug!(
                        code = error.code().as_str_name(),
                        "a call with an open question was not cancelled"
                    );
                }
            });
        }
    }
}

impl Cancellation {
    async fn send(&self) -> Result<(), Error> {
        let session_id = self.endpoint.sessions.of(&self.client, self.named.as_deref()).await?;
        let request = CancelInvocationRequest { session_id, invocation_id: self.invocation.clone() };
        agent(&self.client).cancel_invocation(request).await.map_err(|status| Error::from_status(&status))?;
        Ok(())
    }
}

impl Endpoint {
    /// Cancels a call if its last answer is a question that the client doesn't get.
    pub(super) fn cancel_unasked(self: &Arc<Self>, mcp_request: &McpRequest, answer: &InvokeResponse) {
        if mcp_request.withholds_question(answer) {
            drop(Unanswered::new(self, mcp_request, &answer.invocation_id));
        }
    }
}
