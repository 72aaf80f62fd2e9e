//! Servers of older revisions that ask their caller something while they work on its call.
//!
//! The call waits here until its caller has made another with the answer, which the Host has checked as it does any call. If the Host
//! says that no answer will come, or none comes in time, the call is dropped, and so cancelled at the server.

use std::{
    collections::HashMap,
    ops::ControlFlow,
    sync::{Arc, Mutex, MutexGuard, PoisonError, Weak},
    time::Duration,
};

use aesp_sdk::{CallContext, Chunks, Dialogue, ToolFailure};
use futures::future::BoxFuture;
use serde_json::{Value, json};
use tokio::{
    sync::{mpsc, oneshot},
    time::{sleep, timeout},
};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    convert,
    listeners::{Parts, relay},
    pass::Outcome,
};

/// How long a caller may take to answer a question.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(600);
/// How long the cancellation of a call goes ahead of the refusal of its question, which a server might take as leave to go on.
const CANCELLATION_LEAD: Duration = Duration::from_secs(1);
const GONE: &str = "the MCP server waits for this answer no longer, and the tool may have run in part. To start over, call the tool \
    again, with a new idempotency key if this call had one";
/// The name of the only question that there is at a time.
const ASKED: &str = "asked";

/// Routes the questions of one server to the calls that it works on. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct QuestionRouter(Arc<Mutex<Known>>);

#[derive(Default)]
struct Known {
    /// The calls that the server works on.
    working: Vec<Call>,
    /// Those that wait for answers, by the dispatch that ended with the question.
    waiting: HashMap<String, Waiting>,
}

#[derive(Clone)]
struct Call {
    caller: String,
    /// How it hears what the server asks.
    line: mpsc::Sender<Question>,
}

struct Question {
    request: Value,
    answer: oneshot::Sender<Value>,
}

/// A request that a server works on.
pub(crate) struct Begun {
    pub(crate) outcome: BoxFuture<'static, Outcome>,
    /// Present if its caller reads parts.
    pub(crate) parts: Option<Parts>,
}

struct Work {
    call: Call,
    begun: Begun,
    questions: mpsc::Receiver<Question>,
    /// From the start, because the server may ask at any time.
    _dialogue: Dialogue,
}

struct Waiting {
    work: Work,
    answer: oneshot::Sender<Value>,
    _expiry: AbortOnDropHandle<()>,
}

impl Known {
    /// Returns the call that a question goes to, unless it may be another caller's or belong to several that work.
    fn addressee(&mut self) -> Option<&Call> {
        self.working.retain(|call| !call.line.is_closed());
        let mut waiting = self.waiting.values().map(|waiting| &waiting.work.call);
        match self.working.as_slice() {
            // A client of 2026-07-28 leaves a question without a word, and that must not block its next.
            [call] => waiting.all(|other| other.caller == call.caller).then_some(call),
            [] if self.waiting.len() == 1 => waiting.next(),
            _ => None,
        }
    }
}

impl QuestionRouter {
    /// Waits until the server has done what `begin` asks of it, or asks something first. A call that brings the answer to the question with
    /// this `state` is not sent again: it continues where the one before had stopped.
    pub(crate) async fn attend(
        &self,
        context: &CallContext,
        state: Option<&str>,
        chunks: &mut Chunks,
        begin: impl FnOnce() -> Begun,
    ) -> Outcome {
        let mut work = match state {
            Some(state) => {
                let waiting = self.known().waiting.remove(state);
                let Some(Waiting { work, answer, .. }) = waiting else {
                    return Err(ToolFailure::of_type(ToolFailure::CANCELLED, GONE));
                };
                self.enter(&work.call);
                let given = context.answers.responses.get(ASKED).cloned().unwrap_or_default();
                // A server that has stopped waiting says what came of it.
                drop(answer.send(given));
                work
            }
            None => {
                let (line, questions) = mpsc::channel(1);
                let call = Call { caller: caller_of(context).to_owned(), line };
                self.enter(&call);
                Work { call, begun: begin(), questions, _dialogue: context.begin_dialogue() }
            }
        };
        let next = async {
            tokio::select! {
                outcome = &mut work.begun.outcome => ControlFlow::Break(outcome),
                Some(question) = work.questions.recv() => ControlFlow::Continue(question),
            }
        };
        let next = relay(work.begun.parts.as_mut(), chunks, next).await;
        match next {
            ControlFlow::Break(outcome) => outcome,
            ControlFlow::Continue(Question { request, answer }) => {
                let state = self.park(context, work, answer);
                Err(convert::question(&json!({ ASKED: request }), Some(&state)))
            }
        }
    }

    fn enter(&self, call: &Call) {
        let mut known = self.known();
        known.working.retain(|call| !call.line.is_closed());
        known.working.push(call.clone());
    }

    /// Keeps a call until its answer comes, and returns the state that names it.
    #[expect(clippy::disallowed_methods, reason = "one timer, which ends with the wait")]
    fn park(&self, context: &CallContext, work: Work, answer: oneshot::Sender<Value>) -> String {
        // By this state the Host knows that the call stays open here.
        let state = context.dispatch_id.to_string();
        let mut known = self.known();
        let expiry =
            tokio::spawn(expire(Arc::downgrade(&self.0), state.clone(), context.question_abandoned()));
        known.working.retain(|call| !call.line.same_channel(&work.call.line));
        known
            .waiting
            .insert(state.clone(), Waiting { work, answer, _expiry: AbortOnDropHandle::new(expiry) });
        state
    }

    /// Asks the caller of the call that the question belongs to. If that is uncertain, it asks nobody.
    pub(crate) async fn ask(&self, request: Value) -> Option<Value> {
        let line = self.known().addressee()?.line.clone();
        let (answer, waiting) = oneshot::channel();
        line.send(Question { request, answer }).await.ok()?;
        let answered = waiting.await.ok();
        if answered.is_none() {
            sleep(CANCELLATION_LEAD).await;
        }
        answered
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn caller_of(context: &CallContext) -> &str {
    let caller = context.mcp.as_ref().map(|mcp| &mcp.caller_key).or(context.instance_key.as_ref());
    caller.unwrap_or(&context.session_id)
}

/// Drops a waiting call once its question is abandoned or too old.
async fn expire(known: Weak<Mutex<Known>>, state: String, abandoned: impl Future<Output = ()>) {
    timeout(ANSWER_TIMEOUT, abandoned).await.unwrap_or_default();
    if let Some(router) = known.upgrade().map(QuestionRouter) {
        let gone = router.known().waiting.remove(&state);
        drop(gone);
    }
}
