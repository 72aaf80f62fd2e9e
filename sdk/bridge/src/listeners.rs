//! Gives a server's progress and log messages to the calls that they belong to.
//!
//! Progress names its call, and so does a log message on the HTTP stream of a request. Any other log message could be about anyone who has
//! ever called this instance of the server, so it is passed on only if that is one caller.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use aesp_mcp::Level;
use aesp_sdk::Chunks;
use serde_json::value::RawValue;
use tokio::sync::mpsc;

/// How many parts wait for a slow caller; more are dropped.
const WAITING: usize = 256;
/// The longest log message, and the most that wait for the caller's next call.
const LOG_BYTES: usize = 64 << 10;

/// The calls of one connection that read parts. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Listeners(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    last_token: u64,
    by_token: BTreeMap<u64, Listener>,
    callers: Callers,
    /// The lowest level that any call has asked for.
    lowest: Option<Level>,
    /// What the server has logged between the calls of its only caller.
    backlog: VecDeque<LogMessage>,
    backlog_bytes: usize,
}

/// Who has called since the connection was opened.
#[derive(Default)]
enum Callers {
    #[default]
    None,
    One(String),
    Several,
}

struct Listener {
    parts: mpsc::Sender<Box<RawValue>>,
    level: Option<Level>,
}

pub(crate) struct LogMessage {
    pub(crate) level: Level,
    pub(crate) part: Box<RawValue>,
}

/// The parts of one call, as they come.
pub(crate) struct Parts {
    /// Names the call in the server's progress notifications.
    pub(crate) token: u64,
    receiver: mpsc::Receiver<Box<RawValue>>,
    listeners: Listeners,
}

impl Drop for Parts {
    fn drop(&mut self) {
        self.listeners.state().by_token.remove(&self.token);
    }
}

impl Listener {
    fn log(&self, message: LogMessage) {
        if self.level.is_some_and(|level| level <= message.level) && message.part.get().len() <= LOG_BYTES {
            drop(self.parts.try_send(message.part));
        }
    }
}

impl Listeners {
    /// Notes whose request the server is about to get.
    pub(crate) fn enter(&self, caller: &str) {
        let mut state = self.state();
        match &state.callers {
            Callers::None => state.callers = Callers::One(caller.to_owned()),
            Callers::One(only) if only != caller => {
                state.callers = Callers::Several;
                state.backlog = VecDeque::new();
            }
            Callers::One(_) | Callers::Several => {}
        }
    }

    /// Begins to gather the progress of a call that has entered, and its log messages from `level` on.
    pub(crate) fn listen(&self, level: Option<Level>) -> Parts {
        let (parts, receiver) = mpsc::channel(WAITING);
        let listener = Listener { parts, level };
        let mut state = self.state();
        if level.is_some() {
            state.backlog_bytes = 0;
            std::mem::take(&mut state.backlog).into_iter().for_each(|message| listener.log(message));
        }
        state.last_token += 1;
        let token = state.last_token;
        state.by_token.insert(token, listener);
        Parts { token, receiver, listeners: self.clone() }
    }

    /// Notes that a call wants log messages from `level` on. Returns whether none has wanted that many before.
    pub(crate) fn lower_level(&self, level: Level) -> bool {
        let mut state = self.state();
        let is_lower = state.lowest.is_none_or(|lowest| level < lowest);
        if is_lower {
            state.lowest = Some(level);
        }
        is_lower
    }

    pub(crate) fn progress(&self, token: u64, part: Box<RawValue>) {
        if let Some(listener) = self.state().by_token.get(&token) {
            drop(listener.parts.try_send(part));
        }
    }

    /// Passes on a log message that belongs to this call.
    pub(crate) fn log_of(&self, token: u64, message: LogMessage) {
        if let Some(listener) = self.state().by_token.get(&token) {
            listener.log(message);
        }
    }

    /// Passes on a log message that names no call.
    ///
    /// INVARIANT: no caller gets what a server logs about another.
    pub(crate) fn log(&self, message: LogMessage) {
        let mut state = self.state();
        if !matches!(state.callers, Callers::One(_))
            || state.lowest.is_none_or(|lowest| message.level < lowest)
        {
            return;
        }
        if let Some(listener) = state.by_token.values().rev().find(|listener| listener.level.is_some()) {
            return listener.log(message);
        }
        state.backlog_bytes += message.part.get().len();
        state.backlog.push_back(message);
        while (state.backlog_bytes > LOG_BYTES || state.backlog.len() > WAITING / 2)
            && let Some(oldest) = state.backlog.pop_front()
        {
            state.backlog_bytes -= oldest.part.get().len();
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Passes a call's parts on to its caller until `until` is done. A part that can't be sent is no reason to fail a call that runs.
pub(crate) async fn relay<T>(
    parts: Option<&mut Parts>,
    chunks: &mut Chunks,
    until: impl Future<Output = T>,
) -> T {
    let mut until = std::pin::pin!(until);
    let Some(Parts { receiver, .. }) = parts else { return until.await };
    let done = loop {
        tokio::select! {
            done = &mut until => break done,
            Some(part) = receiver.recv() => drop(chunks.send_raw(&part).await),
        }
    };
    // No more than are there: a server may go on logging.
    for _ in 0..receiver.len() {
        if let Ok(part) = receiver.try_recv() {
            drop(chunks.send_raw(&part).await);
        }
    }
    done
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(level: Level, number: u8) -> LogMessage {
        LogMessage { level, part: RawValue::from_string(number.to_string()).unwrap() }
    }

    fn heard(parts: &mut Parts) -> Vec<String> {
        std::iter::from_fn(|| parts.receiver.try_recv().ok()).map(|part| part.get().to_owned()).collect()
    }

    fn call(listeners: &Listeners, caller: &str) -> Parts {
        listeners.enter(caller);
        listeners.lower_level(Level::Info);
        listeners.listen(Some(Level::Info))
    }

    #[test]
    fn an_only_caller_hears_what_is_logged_during_and_between_its_calls() {
        let listeners = Listeners::default();
        listeners.log(message(Level::Error, 0));
        let mut first = call(&listeners, "ada");
        listeners.log(message(Level::Debug, 1));
        listeners.log(message(Level::Info, 2));
        assert_eq!(heard(&mut first), ["2"]);
        drop(first);
        listeners.log(message(Level::Info, 3));
        assert_eq!(heard(&mut call(&listeners, "ada")), ["3"]);
    }

    #[test]
    fn after_a_second_caller_only_messages_that_name_their_call_pass() {
        let listeners = Listeners::default();
        drop(call(&listeners, "ada"));
        listeners.log(message(Level::Info, 1));
        let mut second = call(&listeners, "grace");
        listeners.log(message(Level::Info, 2));
        listeners.log_of(second.token, message(Level::Info, 3));
        assert_eq!(heard(&mut second), ["3"]);
    }
}
