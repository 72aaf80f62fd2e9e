//! Answers a client's requests about its tasks, on any node. A task's questions and result are read as its calls' recorded outcomes.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_call::{Drain, Tracked, Work, session_id};
use aesp_mcp::{Id, Refusal, Revision, Sought, TaskMethod, TaskStatus, empty, of_task, refusal, request};
use aesp_proto::{
    Error, ErrorCode,
    v1::{ContractKind, EnterpriseError, GetInvocationRequest, InvokeResponse},
};
use aesp_session::{Task, TaskEvent, TaskKey, TaskState};
use axum::response::Response;
use futures::{StreamExt, stream};
use prost::Message as _;
use serde_json::{Map, Value, json};
use tokio::time::sleep;

use super::{
    endpoint::{Endpoint, McpRequest, json},
    events::{event, events_response},
    notifications::Target,
    sessions::agent,
};

/// How many tasks a page lists.
const PAGE: usize = 1_000;
/// How often a request that waits for a task reads it.
const POLL: Duration = Duration::from_millis(250);

/// Returns a task as its client sees it.
pub(super) fn shown(revision: Revision, task: &Task) -> aesp_mcp::Task {
    let status = match task.state {
        TaskState::Working => TaskStatus::Working,
        TaskState::Asking { .. } => TaskStatus::InputRequired,
        TaskState::Answered { failed: false, .. } => TaskStatus::Completed,
        TaskState::Answered { failed: true, .. } | TaskState::Refused(_) | TaskState::Lost => {
            TaskStatus::Failed
        }
        TaskState::Cancelled => TaskStatus::Cancelled,
    };
    aesp_mcp::Task::new(revision, &task.id.to_string(), status, task.created_at, task.updated_at)
}

fn unknown_task() -> Error {
    Error::new(ErrorCode::NotFound, "this session has no such task")
}

/// Says what to try again: the task's tool may have run.
fn about_task(error: Error) -> Error {
    if error.code() != ErrorCode::ServiceUnavailable {
        return error;
    }
    error.remedy("ask about the task again; a new call could run its tool twice")
}

/// A request about the tasks of its client's own session.
struct Inquiry {
    endpoint: Arc<Endpoint>,
    mcp_request: McpRequest,
    session: String,
}

/// A request that waits for a task's result.
struct Waiter {
    inquiry: Inquiry,
    id: String,
    /// The call whose questions it has sent.
    asked: Option<String>,
    over: bool,
    _tracked: Tracked,
}

impl Endpoint {
    pub(super) async fn serve_task(
        self: &Arc<Self>,
        mcp_request: McpRequest,
        method: TaskMethod,
    ) -> Response {
        let served = async {
            let session = self.sessions.of(&mcp_request.client, mcp_request.named.as_deref()).await?;
            let inquiry = Inquiry { endpoint: Arc::clone(self), mcp_request: mcp_request.clone(), session };
            match method {
                TaskMethod::Get(id) => Box::pin(inquiry.get(&id)).await,
                TaskMethod::Result(id) => Box::pin(inquiry.result(id)).await,
                TaskMethod::Cancel(id) => inquiry.cancel(&id).await,
                TaskMethod::List(cursor) => inquiry.list(&cursor).await,
                TaskMethod::Update { id, responses } => Box::pin(inquiry.update(&id, responses)).await,
            }
        };
        served.await.unwrap_or_else(|error| mcp_request.failed(&about_task(error)))
    }
}

impl Inquiry {
    async fn get(&self, id: &str) -> Result<Response, Error> {
        let task = self.step(id, TaskEvent::Read).await?;
        let revision = self.mcp_request.revision;
        let brief = shown(revision, &task);
        let shown = match &task.state {
            _ if revision.has_sessions() => brief,
            TaskState::Working | TaskState::Cancelled => brief,
            TaskState::Asking { invocation, questions } => {
                brief.asking(&self.requests(&task, invocation, questions).await?)
            }
            _ => brief.ended(&self.ending(&task).await?),
        };
        Ok(self.mcp_request.reply(&shown))
    }

    async fn result(self, id: String) -> Result<Response, Error> {
        let is_final = self.step(&id, TaskEvent::Read).await?.state.is_final();
        let streams = self.mcp_request.streams;
        let slot = self.endpoint.listeners.take(self.mcp_request.client.caller.tenant())?;
        let tracked = self.endpoint.front.handles.calls.drain().track(Work::Wait);
        let mut waiter = Waiter { inquiry: self, id, asked: None, over: false, _tracked: tracked };
        if is_final || !streams {
            return Ok(json(200, Box::pin(waiter.next()).await.concat()));
        }
        let messages = stream::unfold((waiter, slot), |(mut waiter, slot)| async move {
            if waiter.over {
                return None;
            }
            let messages = Box::pin(waiter.next()).await;
            Some((stream::iter(messages), (waiter, slot)))
        });
        Ok(events_response(messages.flatten().map(|message| Ok(event(&message)))))
    }

    async fn cancel(&self, id: &str) -> Result<Response, Error> {
        let had_ended = self.step(id, TaskEvent::Read).await?.state.is_final();
        let task = self.step(id, TaskEvent::Moved(TaskState::Cancelled)).await?;
        let revision = self.mcp_request.revision;
        if revision == Revision::Stateless {
            return Ok(self.mcp_request.reply(&empty()));
        }
        if had_ended || task.state != TaskState::Cancelled {
            return Err(Error::invalid("the task has ended already"));
        }
        Ok(self.mcp_request.reply(&shown(revision, &task)))
    }

    async fn list(&self, cursor: &str) -> Result<Response, Error> {
        let after = (!cursor.is_empty()).then(|| cursor.parse()).transpose();
        let after = after.map_err(|_| Error::invalid("the cursor is not one that a list gave"))?;
        let tenant = self.mcp_request.client.caller.tenant();
        let sessions = &self.endpoint.front.handles.sessions;
        let tasks = sessions.list_tasks(tenant, session_id(&self.session)?, after, PAGE).await?;
        let own = tasks.iter().filter(|task| self.began_here(task));
        let all: Vec<_> = own.map(|task| shown(self.mcp_request.revision, task)).collect();
        let mut page = json!({ "tasks": all });
        if let Some(last) = tasks.get(PAGE - 1) {
            page["nextCursor"] = last.id.to_string().into();
        }
        Ok(self.mcp_request.reply(&page))
    }

    async fn update(&self, id: &str, responses: Map<String, Value>) -> Result<Response, Error> {
        if let TaskState::Asking { questions, .. } = self.step(id, TaskEvent::Read).await?.state {
            for question in questions.into_values() {
                let Some(response) = responses.get(&question).map(Value::to_string) else { continue };
                let question = Id::from(question.as_str());
                self.endpoint
                    .answered(&self.mcp_request.client, &self.session, question, Some(&response))
                    .await;
            }
        }
        Ok(self.mcp_request.reply(&empty()))
    }

    async fn step(&self, id: &str, event: TaskEvent) -> Result<Task, Error> {
        let key = TaskKey {
            tenant: self.mcp_request.client.caller.tenant(),
            session: session_id(&self.session)?,
            id: id.parse().map_err(|_| unknown_task())?,
        };
        let task = self.endpoint.front.handles.sessions.step_task(key, event).await?;
        task.filter(|task| self.began_here(task)).ok_or_else(unknown_task)
    }

    /// Returns whether a task began at this address. An account's default session has the tasks of all addresses.
    fn began_here(&self, task: &Task) -> bool {
        task.toolset.as_deref() == self.mcp_request.client.caller.toolset()
    }

    /// Returns what a task waits for, by the ids under which the answers are expected.
    async fn requests(
        &self,
        task: &Task,
        invocation: &str,
        questions: &BTreeMap<String, String>,
    ) -> Result<Map<String, Value>, Error> {
        let question = self.mcp_request.askable(&self.outcome(task, invocation).await?).unwrap_or_default();
        let by_id = |(name, request): (String, Value)| Some((questions.get(&name)?.clone(), request));
        Ok(question.requests.into_iter().filter_map(by_id).collect())
    }

    /// Returns the body that a plain call would have got for what an ended task came to.
    async fn ending(&self, task: &Task) -> Result<Vec<u8>, Error> {
        let mut target = Target::new(Sought::Tool, task.tool.clone());
        // In 2026-07-28 a task can't end in a question.
        if self.mcp_request.capabilities.url_elicitation && self.mcp_request.revision.has_sessions() {
            target.elicits_at = Some(self.endpoint.front.handles.clock.now());
            target.asks_to_confirm = true;
        }
        let error = match &task.state {
            TaskState::Answered { invocation, event, .. } => {
                let mut answer =
                    InvokeResponse { event_id: event.clone(), ..self.outcome(task, invocation).await? };
                self.endpoint.address(&self.mcp_request.client, &target, &mut answer).await;
                return Ok(self.mcp_request.outcome(&target, &answer).1);
            }
            TaskState::Refused(details) => {
                Error::from_details(EnterpriseError::decode(details.as_slice()).map_err(Error::internal)?)
            }
            TaskState::Cancelled => Error::new(ErrorCode::Cancelled, "the task was cancelled"),
            _ => Error::new(
                ErrorCode::TransportError,
                "the node that ran the task has stopped; the tool may have run",
            ),
        };
        Ok(self.mcp_request.uncallable(&target, &error))
    }

    /// Reads the recorded outcome of one of a task's calls.
    async fn outcome(&self, task: &Task, invocation: &str) -> Result<InvokeResponse, Error> {
        let client = &self.mcp_request.client;
        let asked =
            GetInvocationRequest { session_id: self.session.clone(), invocation_id: invocation.to_owned() };
        let found =
            agent(client).get_invocation(asked).await.map_err(|status| Error::from_status(&status))?;
        // INVARIANT R1: a caller who may no longer call the tool gets nothing of it.
        let tools = self.endpoint.all(client, self.mcp_request.named.as_deref(), ContractKind::Tool).await?;
        let result = found.into_inner().result;
        if result.is_none() || !tools.iter().any(|tool| tool.name == task.tool || tool.contract == task.tool)
        {
            return Err(Error::new(
                ErrorCode::AuthorizationDenied,
                "the tool ran, but you may no longer have its result",
            ));
        }
        Ok(InvokeResponse { invocation_id: invocation.to_owned(), result, ..InvokeResponse::default() })
    }
}

impl Waiter {
    /// Waits for what the client hears next: questions, or the answer.
    async fn next(&mut self) -> Vec<Vec<u8>> {
        match self.wait().await {
            Ok(messages) => messages.into_iter().map(|message| of_task(message, &self.id)).collect(),
            Err(error) => {
                self.over = true;
                vec![refusal(Some(&self.inquiry.mcp_request.id), &Refusal::of(&about_task(error)))]
            }
        }
    }

    async fn wait(&mut self) -> Result<Vec<Vec<u8>>, Error> {
        loop {
            let task = self.inquiry.step(&self.id, TaskEvent::Read).await?;
            if task.state.is_final() {
                self.over = true;
                return Ok(vec![Box::pin(self.inquiry.ending(&task)).await?]);
            }
            if let TaskState::Asking { invocation, questions } = &task.state
                && self.inquiry.mcp_request.streams
                && self.asked.as_ref() != Some(invocation)
            {
                self.asked = Some(invocation.clone());
                let requests = Box::pin(self.inquiry.requests(&task, invocation, questions)).await?;
                return Ok(requests.iter().map(|(id, asked)| request(id, asked).into_bytes()).collect());
            }
            if self.inquiry.endpoint.front.handles.calls.drain().is_cut() {
                return Err(Drain::cut_error());
            }
            sleep(POLL).await;
        }
    }
}
