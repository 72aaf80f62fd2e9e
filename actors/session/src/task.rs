//! The calls of a session that an MCP client follows as tasks. A task's row holds no arguments and no results: it names the call whose
//! outcome has them.

use std::{collections::BTreeMap, time::Duration};

use aesp_proto::{RequestId, SessionId, TenantId, Timestamp};
use aesp_storage::{Kind, Row, Scan, Transaction, encode};
use serde::{Deserialize, Serialize};

use crate::{Error, Sessions};

/// How long a task counts as running after its node has last said so.
const LEASE: Duration = Duration::from_secs(60);

/// Names a task.
#[derive(Clone, Copy, Debug)]
pub struct TaskKey {
    /// The session's tenant.
    pub tenant: TenantId,
    /// The session that it belongs to.
    pub session: SessionId,
    /// Its id.
    pub id: RequestId,
}

/// A call that runs without a request that waits for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Task {
    /// Its id.
    pub id: RequestId,
    /// The tool that it calls.
    pub tool: String,
    /// The toolset that its call goes through.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub toolset: Option<String>,
    /// When it was created.
    pub created_at: Timestamp,
    /// When its state last changed.
    pub updated_at: Timestamp,
    /// How it stands.
    pub state: TaskState,
    leased_until: Timestamp,
}

/// How a task stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TaskState {
    /// Its call runs.
    Working,
    /// Its call has ended with questions.
    Asking {
        /// The call.
        invocation: String,
        /// The ids under which the answers are awaited, by the names of the questions.
        questions: BTreeMap<String, String>,
    },
    /// Its last call has an outcome.
    Answered {
        /// The call.
        invocation: String,
        /// The call's audit event.
        event: String,
        /// Whether the outcome is a failure.
        failed: bool,
    },
    /// The Host refused or ended its call, with this encoded `EnterpriseError`.
    Refused(Vec<u8>),
    /// Its client cancelled it.
    Cancelled,
    /// The node that ran it has stopped.
    Lost,
}

impl Row for Task {
    const KIND: Kind = Kind::MCP_TASK;
    type Key = (SessionId, RequestId);
}

impl TaskState {
    /// Returns whether the state can change no more.
    #[must_use]
    pub fn is_final(&self) -> bool {
        !matches!(self, Self::Working | Self::Asking { .. })
    }
}

/// What happens to a task.
#[derive(Clone, Debug)]
pub enum TaskEvent {
    /// Somebody reads it.
    Read,
    /// Its node still runs it.
    Renewed,
    /// It moves to another state.
    Moved(TaskState),
}

impl Task {
    fn new(id: RequestId, tool: String, now: Timestamp) -> Self {
        let state = TaskState::Working;
        Self {
            id,
            tool,
            toolset: None,
            created_at: now,
            updated_at: now,
            state,
            leased_until: now.plus(LEASE),
        }
    }

    /// Applies an event at `now`. Returns whether the task has changed.
    fn step(&mut self, now: Timestamp, event: TaskEvent) -> bool {
        if self.state.is_final() {
            return false;
        }
        self.state = match event {
            TaskEvent::Moved(state) => state,
            TaskEvent::Read if now > self.leased_until => TaskState::Lost,
            TaskEvent::Renewed if self.leased_until.since(now) < LEASE * 3 / 4 => {
                self.leased_until = now.plus(LEASE);
                return true;
            }
            TaskEvent::Read | TaskEvent::Renewed => return false,
        };
        self.updated_at = now;
        true
    }
}

impl Sessions {
    /// Stores a new task. The caller has checked whose session it is, as for every function on tasks.
    ///
    /// # Errors
    /// The store's.
    pub async fn create_task(
        &self,
        key: TaskKey,
        tool: String,
        toolset: Option<String>,
    ) -> Result<Task, Error> {
        let task = Task { toolset, ..Task::new(key.id, tool, self.now()) };
        let stored = self.0.context.store.run(move |tx| {
            let task = task.clone();
            Box::pin(async move {
                tx.put(key.tenant, &(key.session, key.id), &task).await?;
                Ok::<_, Error>(task)
            })
        });
        stored.await
    }

    /// Applies an event to a task, and returns the task as it is then. One that has ended stays as it is.
    ///
    /// # Errors
    /// The store's.
    pub async fn step_task(&self, key: TaskKey, event: TaskEvent) -> Result<Option<Task>, Error> {
        let now = self.now();
        let stepped = self.0.context.store.run(move |tx| {
            let event = event.clone();
            Box::pin(async move {
                let place = (key.session, key.id);
                let Some(mut task) = tx.get::<Task>(key.tenant, &place).await? else { return Ok(None) };
                if task.step(now, event) {
                    tx.put(key.tenant, &place, &task).await?;
                }
                Ok::<_, Error>(Some(task))
            })
        });
        stepped.await
    }

    /// Returns at most `limit` of a session's tasks whose ids come after `after`.
    ///
    /// # Errors
    /// The store's.
    pub async fn list_tasks(
        &self,
        tenant: TenantId,
        session: SessionId,
        after: Option<RequestId>,
        limit: usize,
    ) -> Result<Vec<Task>, Error> {
        let rows = self.0.context.store.run(move |tx| {
            let after = after.map(|id| encode(&(session, id)));
            let scan = Scan { prefix: encode(&session), after, limit, ..Scan::default() };
            Box::pin(async move { Ok::<_, Error>(tx.scan::<Task>(tenant, scan).await?) })
        });
        let mut tasks: Vec<_> = rows.await?.into_iter().map(|(_, task)| task).collect();
        for task in &mut tasks {
            task.step(self.now(), TaskEvent::Read);
        }
        Ok(tasks)
    }
}

/// Removes up to `limit` tasks of a session; returns whether there may be more.
pub(crate) async fn purge_tasks(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    limit: usize,
) -> Result<bool, Error> {
    let rows = tx.scan::<Task>(tenant, Scan { prefix: encode(&session), limit, ..Scan::default() }).await?;
    for (key, _) in &rows {
        tx.delete::<Task>(tenant, key).await?;
    }
    Ok(rows.len() == limit)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn event() -> impl Strategy<Value = TaskEvent> {
        let asking = TaskState::Asking { invocation: "i".into(), questions: BTreeMap::new() };
        let states = [TaskState::Working, asking, TaskState::Refused(Vec::new()), TaskState::Cancelled];
        let moved = proptest::sample::select(states.to_vec()).prop_map(TaskEvent::Moved);
        prop_oneof![4 => Just(TaskEvent::Read), 4 => Just(TaskEvent::Renewed), 1 => moved]
    }

    proptest! {
        #[test]
        fn an_ended_task_stays_and_only_a_silent_one_is_lost(
            events in proptest::collection::vec((0..40_u64, event()), 0..30),
        ) {
            let mut now = Timestamp(0);
            let mut renewed = now;
            let mut task = Task::new(RequestId::from_bytes([1; 16]), "tool".into(), now);
            for (seconds, event) in events {
                now = now.plus(Duration::from_secs(seconds));
                if matches!(event, TaskEvent::Renewed) {
                    renewed = now;
                }
                let before = task.clone();
                let is_read = matches!(event, TaskEvent::Read);
                let changed = task.step(now, event);
                prop_assert!(changed || task == before);
                if before.state.is_final() {
                    prop_assert!(!changed);
                } else if task.state == TaskState::Lost {
                    prop_assert!(now.since(renewed) > LEASE * 3 / 4);
                } else if is_read {
                    prop_assert!(now.since(renewed) <= LEASE);
                }
            }
        }
    }
}
