//! What threat detection knows of one call.

use aesp_audit::{Event, fields};
use aesp_destination::{DESTINATIONS, INDIRECT_HOSTS};
use aesp_proto::{ContainmentId, Error, EventId, v1::FunctionResult};
use aesp_threat::{
    Arguments, Holds, Output, Source,
    memory::{Memory, News},
    observe,
};

use crate::cause::Cause;

/// The most allowances that a call's event names.
const MAX_ALLOWANCES: usize = 20;

/// Something to put on record.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    /// What was found.
    pub(crate) words: String,
    /// Within what it is recorded once: a session, a call, or a request for approval.
    pub(crate) scope: String,
    /// Whether its flag holds the call.
    pub(crate) holds: bool,
    /// Its reason doesn't say yet what became of the call.
    pub(crate) event: Event,
}

impl Finding {
    /// Returns what distinguishes it from others of its principal.
    pub(crate) fn key(&self) -> String {
        format!("{} {}", self.scope, self.words)
    }
}

/// A call's destinations and flags.
#[derive(Debug)]
pub(crate) struct Inspection {
    pub(crate) arguments: Arguments,
    /// What policies read as `context.threatFlags`.
    pub(crate) flags: Vec<&'static str>,
    /// Why. A flag may have several causes.
    pub(crate) causes: Vec<Cause>,
    /// The findings that hold the call. They are recorded with its refusal, because a repeat or an approved call is not held.
    pub(crate) holding: Vec<Finding>,
    /// What its principal's memory keeps if the call is held.
    pub(crate) holds: Holds,
    /// The allowances that took the flag off its targets.
    pub(crate) allowed_by: Vec<ContainmentId>,
    /// Whether the request's `_meta` has something that would flag the call if it were among the arguments.
    pub(crate) has_suspect_meta: bool,
    /// What its principal has seen. Nothing if only indicators are looked for.
    pub(crate) memory: Option<Memory>,
    /// The call, if its results are untrusted.
    pub(crate) source: Option<Source>,
    /// Whether its own event may name the hosts in its arguments.
    pub(crate) names_hosts: bool,
}

impl Inspection {
    pub(crate) fn flag(&mut self, cause: Cause) {
        if !self.flags.contains(&cause.flag) {
            self.flags.push(cause.flag);
        }
        self.causes.push(cause);
    }

    /// Returns what a result teaches, for the call's own commit.
    pub(crate) async fn learn_result(&self, result: &FunctionResult, event: EventId) -> Option<News> {
        let memory = self.memory.as_ref()?;
        let outputs = match &result.error {
            None => vec![Output::read(&result.content_json, &self.arguments)],
            Some(error) => vec![
                Output::read_failure(&result.content_json, &self.arguments),
                Output::read_failure(error.message.as_bytes(), &self.arguments),
            ],
        };
        let source = self.source.clone().map(|source| Source { event: Some(event), ..source });
        memory.learn(|seen| observe(seen, &self.arguments, &outputs, source.as_ref())).await
    }

    /// Commits what a replayed result teaches, if anything.
    pub(crate) async fn keep_result(&self, result: &FunctionResult, event: EventId) -> Result<(), Error> {
        let Some(news) = self.learn_result(result, event).await else { return Ok(()) };
        Ok(news.commit().await?)
    }

    /// Commits what a part of a stream teaches, if anything: every node must know it before the caller does.
    pub(crate) async fn keep_part(&self, payload: &[u8]) -> Result<(), Error> {
        let Some(memory) = &self.memory else { return Ok(()) };
        let outputs = [Output::read(payload, &self.arguments)];
        let news = memory.learn(|seen| observe(seen, &self.arguments, &outputs, self.source.as_ref())).await;
        let Some(news) = news else { return Ok(()) };
        Ok(news.commit().await?)
    }

    pub(crate) fn annotate(&self, event: &mut Event) {
        let hosts = if self.names_hosts { self.arguments.hosts() } else { String::new() };
        let indirect_hosts = if self.names_hosts { self.arguments.indirect_hosts() } else { String::new() };
        let allowed_by = Vec::from_iter(self.allowed_by.iter().take(MAX_ALLOWANCES).map(ToString::to_string));
        let all = [
            (DESTINATIONS, hosts),
            (INDIRECT_HOSTS, indirect_hosts),
            (fields::THREAT_FLAGS, self.flags.join(fields::BETWEEN)),
            ("allowed_by", allowed_by.join(fields::BETWEEN)),
        ];
        let given = all.into_iter().filter(|(_, value)| !value.is_empty());
        event.details.fields.extend(given.map(|(name, value)| (name.to_owned(), value)));
    }
}
