use std::sync::Arc;

use aesp_node_guard::forward;
use aesp_proto::v1::{McpSessionAsk, McpSessionFound, mcp_session_ask::Said};
use quick_cache::sync::Cache;
use serde_json::json;

use super::{answers::Answers, call::Running, subscribed::Subscribed, unanswered::OpenQuestions};

/// Sessions of which this node has heard everything.
const FOLLOWED: usize = 100_000;

/// What goes on between this node and the clients of sessions, beyond single requests. Cheap to clone.
#[derive(Clone)]
pub struct Conversations {
    pub(super) running: Running,
    pub(super) answers: Answers,
    pub(super) open_questions: OpenQuestions,
    pub(super) subscribed: Arc<Subscribed>,
    /// The sessions that began here, or that the other nodes were asked about.
    pub(super) followed: Arc<Cache<String, ()>>,
}

impl Default for Conversations {
    fn default() -> Self {
        Self {
            running: Running::new(),
            answers: Answers::default(),
            open_questions: OpenQuestions::default(),
            subscribed: Arc::new(Subscribed::new()),
            followed: Arc::new(Cache::new(FOLLOWED)),
        }
    }
}

impl Conversations {
    /// Takes over what another node knows of a session.
    pub(super) fn adopt(&self, session: &str, known: &McpSessionFound) {
        // What was heard meanwhile is newer.
        if self.running.level(session).is_none() {
            self.set_level(session, &known.level);
        }
        for uri in &known.subscribed {
            self.subscribed.set(session, uri, true);
        }
    }

    fn set_level(&self, session: &str, level: &str) {
        if let Ok(level) = serde_json::from_str(level) {
            self.running.set_level(session, level);
        }
    }
}

impl forward::Conversations for Conversations {
    fn hear(&self, ask: &McpSessionAsk) -> McpSessionFound {
        let session = ask.session_id.as_str();
        let mut known = McpSessionFound::default();
        match &ask.said {
            Some(Said::RequestId(id)) => {
                let call = serde_json::from_str(id).ok().and_then(|id| self.running.cancel(session, id));
                known.found = call.is_some();
                known.invocation_id = call.unwrap_or_default();
            }
            Some(Said::Answer(answer)) => known.found = self.answers.take(session, answer),
            Some(Said::Level(level)) => self.set_level(session, level),
            Some(Said::Subscribe(uri)) => self.subscribed.set(session, uri, true),
            Some(Said::Unsubscribe(uri)) => self.subscribed.set(session, uri, false),
            Some(Said::Recall(_)) => {
                let level = self.running.level(session);
                known.level = json!(level).to_string();
                known.subscribed = self.subscribed.now(session);
                known.found = self.followed.get(session).is_some();
            }
            None => {}
        }
        known
    }
}
