//! Calls that run as tasks, in the forms of 2025-11-25 and of the extension for 2026-07-28.
//!
//! Source: MCP 2025-11-25, "Tasks", and SEP-2663.

use aesp_proto::Timestamp;
use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::{
    Id, Revision, answer,
    answer::of_kind,
    extension,
    json::{Object, raw},
};

/// How often clients are advised to ask.
const POLL_MS: u64 = 1_000;

/// What a client asks about its tasks.
#[derive(Debug)]
pub enum TaskMethod {
    /// How a task stands.
    Get(String),
    /// To wait for its result. Only in 2025-11-25.
    Result(String),
    /// To cancel it.
    Cancel(String),
    /// Which there are, after this cursor. Only in 2025-11-25.
    List(String),
    /// To take the answers to its questions. Only in 2026-07-28.
    Update {
        /// The task.
        id: String,
        /// The answers, by the names of the questions.
        responses: Map<String, Value>,
    },
}

/// How a task stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum TaskStatus {
    /// It runs.
    Working,
    /// It waits for its client's answers.
    InputRequired,
    /// It has a result.
    Completed,
    /// It has an error.
    Failed,
    /// Its client has cancelled it.
    Cancelled,
}

/// A task as its client sees it.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub struct Task(Object);

impl Task {
    /// Describes a task. It has no time to live of its own, since it lasts as long as its session.
    #[must_use]
    pub fn new(
        revision: Revision,
        id: &str,
        status: TaskStatus,
        created: Timestamp,
        updated: Timestamp,
    ) -> Self {
        let (ttl, poll) = if revision == Revision::Stateless {
            ("ttlMs", "pollIntervalMs")
        } else {
            ("ttl", "pollInterval")
        };
        let task = Object::default()
            .with("taskId", id)
            .with("status", status)
            .with("createdAt", created.rfc3339_millis())
            .with("lastUpdatedAt", updated.rfc3339_millis())
            .with(ttl, Value::Null)
            .with(poll, POLL_MS);
        Self(task)
    }

    /// Returns the body of the answer to the call that has created it.
    #[must_use]
    pub fn created(&self, revision: Revision, id: &Id) -> Vec<u8> {
        if revision == Revision::Stateless {
            return of_kind("task", id, self);
        }
        answer(revision, id, &Object::default().with("task", self))
    }

    /// Adds what it waits for, in 2026-07-28.
    #[must_use]
    pub fn asking(self, requests: &Map<String, Value>) -> Self {
        Self(self.0.with("inputRequests", requests))
    }

    /// Adds the result or error in `body`, the answer that a plain call would have got. In 2026-07-28 only an error fails a task.
    #[must_use]
    pub fn ended(self, body: &[u8]) -> Self {
        let body: Object = serde_json::from_slice(body).unwrap_or_default();
        match body.get("result") {
            Some(result) => Self(self.0.with("status", TaskStatus::Completed).with("result", result)),
            None => Self(self.0.with("status", TaskStatus::Failed).with("error", body.get("error"))),
        }
    }
}

/// Returns a result, or a request to the client, that names the task which it belongs to.
#[must_use]
pub fn of_task(message: Vec<u8>, task: &str) -> Vec<u8> {
    let Ok(mut object) = serde_json::from_slice::<Object>(&message) else { return message };
    if object.get("method").is_some() && object.get("params").is_none() {
        object.set("params", Object::default());
    }
    for member in ["result", "params"] {
        object.edit(member, |inner| {
            let meta = inner.read::<Object>("_meta").unwrap_or_default();
            inner.set("_meta", meta.with(extension::RELATED_TASK, json!({ "taskId": task })));
        });
    }
    raw(&object).get().as_bytes().to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn task(revision: Revision) -> Task {
        Task::new(revision, "t", TaskStatus::Working, Timestamp(0), Timestamp(1_500))
    }

    #[test]
    fn each_revision_has_its_form_of_a_new_task() {
        let created = |revision| {
            serde_json::from_slice::<Value>(&task(revision).created(revision, &Id::from(1))).unwrap()["result"].take()
        };
        let expected = json!({
            "taskId": "t", "status": "working", "ttl": null, "pollInterval": 1_000,
            "createdAt": "1970-01-01T00:00:00.000Z", "lastUpdatedAt": "1970-01-01T00:00:01.500Z",
        });
        assert_eq!(created(Revision::Handshake), json!({ "task": expected }));
        let newest = created(Revision::Stateless);
        assert_eq!((&newest["resultType"], newest.get("ttlMs")), (&json!("task"), Some(&Value::Null)));
    }

    #[test]
    fn only_an_error_fails_a_task_of_the_extension() {
        let ended =
            |body: &str| serde_json::to_value(task(Revision::Stateless).ended(body.as_bytes())).unwrap();
        assert_eq!(ended(r#"{"result":{"isError":true}}"#)["status"], "completed");
        let failed = ended(r#"{"error":{"code":-32602}}"#);
        assert_eq!((&failed["status"], &failed["error"]["code"]), (&json!("failed"), &json!(-32_602)));
    }

    #[test]
    fn results_and_questions_name_their_task() {
        let named = |message: &str| serde_json::from_slice::<Value>(&of_task(message.into(), "t")).unwrap();
        let meta = json!({ "a": 1, extension::RELATED_TASK: {"taskId": "t"} });
        assert_eq!(named(r#"{"result":{"_meta":{"a":1}}}"#)["result"]["_meta"], meta);
        assert_eq!(
            named(r#"{"method":"roots/list"}"#)["params"]["_meta"][extension::RELATED_TASK]["taskId"],
            "t"
        );
        assert_eq!(named(r#"{"error":{}}"#), json!({"error": {}}));
    }
}
