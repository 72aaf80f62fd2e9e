//! Cancels a call whose question its client abandons or is never asked, because the tool's server may be waiting for the answer.
//!
//! A repeat of the call is asked the same question. So a client that merely leaves cancels it only if no other waits at this node.

use std::{future::ready, sync::Arc, time::Duration};

use aesp_call::Work;
use aesp_proto::{
    Error, stall,
    v1::{CancelInvocationRequest, InvokeResponse},
};
use dashmap::{DashMap, mapref::entry::Entry};
use tokio::runtime::Handle;
use tracing::debug;

use super::{
    endpoint::{Endpoint, McpRequest},
    sessions::agent,
};
use crate::login::HttpCaller;

/// A session, and the call in it that has asked.
type QuestionKey = (String, String);

/// How many requests at this node wait for the answer to each question. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct OpenQuestions(Arc<DashMap<QuestionKey, usize>>);

impl OpenQuestions {
    fn enter(&self, key: QuestionKey) {
        *self.0.entry(key).or_default() += 1;
    }

    /// Returns whether the question is still open, and nobody else waits for its answer.
    fn leave(&self, key: QuestionKey) -> bool {
        let Entry::Occupied(mut requests) = self.0.entry(key) else { return false };
        *requests.get_mut() -= 1;
        let is_last = *requests.get() == 0;
        if is_last {
            requests.remove();
        }
        is_last
    }

    fn close(&self, key: &QuestionKey) {
        self.0.remove(key);
    }
}

/// A request whose call has ended with a question. Dropping the last one cancels the call.
pub(super) struct Unanswered(Option<Box<Waiting>>);

struct Waiting {
    open: OpenQuestions,
    key: QuestionKey,
    can_repeat: bool,
    cancellation: Cancellation,
}

struct Cancellation {
    endpoint: Arc<Endpoint>,
    client: HttpCaller,
    /// The session, unless it is the default one.
    named: Option<String>,
    invocation: String,
}

impl Unanswered {
    pub(super) fn new(
        endpoint: &Arc<Endpoint>,
        mcp_request: &McpRequest,
        session: &str,
        invocation: &str,
        can_repeat: bool,
    ) -> Self {
        let open = endpoint.front.conversations.open_questions.clone();
        let key = (session.to_owned(), invocation.to_owned());
        open.enter(key.clone());
        let cancellation = Cancellation::new(endpoint, mcp_request, invocation);
        Self(Some(Box::new(Waiting { open, key, can_repeat, cancellation })))
    }

    /// Leaves the call as it is, also when its other requests end.
    pub(super) fn keep(mut self) {
        self.close();
    }

    /// Cancels the call, whoever else waits.
    pub(super) fn cancel(mut self) {
        if let Some(cancellation) = self.close() {
            cancellation.send_if(ready(true));
        }
    }

    fn close(&mut self) -> Option<Cancellation> {
        let Waiting { open, key, cancellation, .. } = *self.0.take()?;
        open.close(&key);
        Some(cancellation)
    }
}

impl Drop for Unanswered {
    fn drop(&mut self) {
        let Some(waiting) = self.0.take() else { return };
        let Waiting { open, key, can_repeat, cancellation } = *waiting;
        let calls = &cancellation.endpoint.front.handles.calls;
        let grace = if can_repeat { calls.repeat_grace() } else { Duration::ZERO };
        cancellation.send_if(async move {
            stall::sleep(grace).await;
            open.leave(key)
        });
    }
}

impl Cancellation {
    fn new(endpoint: &Arc<Endpoint>, mcp_request: &McpRequest, invocation: &str) -> Self {
        Self {
            endpoint: Arc::clone(endpoint),
            client: mcp_request.client.clone(),
            named: mcp_request.named.clone(),
            invocation: invocation.to_owned(),
        }
    }

    /// Sends it in the background, if `is_due` comes to say so.
    fn send_if(self, is_due: impl Future<Output = bool> + Send + 'static) {
        let Ok(runtime) = Handle::try_current() else { return };
        let tracked = self.endpoint.front.handles.calls.drain().track(Work::Request);
        runtime.spawn(async move {
            let _tracked = tracked;
            if !is_due.await {
                return;
            }
            if let Err(error) = Box::pin(self.send()).await {
                debug!(code = error.code().as_str_name(), "a call with an open question was not cancelled");
            }
        });
    }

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
            Cancellation::new(self, mcp_request, &answer.invocation_id).send_if(ready(true));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_request_to_leave_an_open_question_cancels_it() {
        let open = OpenQuestions::default();
        let key = |call: &str| ("session".to_owned(), call.to_owned());
        for call in ["left", "left", "answered", "answered"] {
            open.enter(key(call));
        }
        open.close(&key("answered"));
        assert_eq!(["left", "left", "answered"].map(|call| open.leave(key(call))), [false, true, false]);
        assert!(open.0.is_empty());
    }
}
