use std::sync::Arc;

use aesp_proto::v1::McpAnswer;
use dashmap::DashMap;
use serde_json::Value;
use tokio::sync::oneshot;

/// What clients of sessions were asked and have not answered. Known at the node that asked. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct Answers(Arc<DashMap<(String, String), oneshot::Sender<Value>>>);

impl Answers {
    /// Returns where the answer to a request comes. Where nobody waits any more, it is forgotten.
    pub(super) fn expect(&self, session: &str, id: &str) -> oneshot::Receiver<Value> {
        self.0.retain(|_, waiting| !waiting.is_closed());
        let (answer, waiting) = oneshot::channel();
        self.0.insert((session.to_owned(), id.to_owned()), answer);
        waiting
    }

    /// Takes an answer, and returns whether it was awaited. An answer without a result is a refusal: the waiter learns that none will come.
    pub(super) fn take(&self, session: &str, answer: &McpAnswer) -> bool {
        let Some((_, waiting)) = self.0.remove(&(session.to_owned(), answer.id.clone())) else {
            return false;
        };
        serde_json::from_str(&answer.result_json).is_ok_and(|result| waiting.send(result).is_ok())
    }
}
