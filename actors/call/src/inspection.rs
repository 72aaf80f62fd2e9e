//! What threat detection knows of one call.

use aesp_audit::{Event, fields};
use aesp_proto::{ContainmentId, Error, EventId, v1::FunctionResult};
use aesp_session::Provenance;
use aesp_threat::{Arguments, DESTINATIONS, Output, Source};

use crate::{Calls, cause::Cause};

/// The most allowances that a call's event names.
const MAX_ALLOWANCES: usize = 20;

/// Something to put on record.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    /// Distinguishes it from others of the session.
    pub(crate) words: String,
    /// Whether its flag holds the call.
    pub(crate) holds: bool,
    /// Its reason doesn't say yet what became of the call.
    pub(crate) event: Event,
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
    /// The allowances that took the flag off its targets.
    pub(crate) allowed_by: Vec<ContainmentId>,
    /// Whether the request's `_meta` has something that would flag the call if it were among the arguments.
    pub(crate) has_suspect_meta: bool,
    /// Nothing if only indicators are looked for.
    pub(crate) provenance: Option<Provenance>,
    /// The call, if its results are untrusted.
    pub(crate) source: Option<Source>,
    /// Whether records may name its destinations.
    pub(crate) names_destinations: bool,
}

impl Inspection {
    pub(crate) fn flag(&mut self, cause: Cause) {
        if !self.flags.contains(&cause.flag) {
            self.flags.push(cause.flag);
        }
        self.causes.push(cause);
    }

    /// Learns a result, before the caller sees it. Returns the version that the next commit stores.
    pub(crate) fn learn(&self, result: &FunctionResult, event: Option<EventId>) -> u64 {
        match &result.error {
            Some(error) => self.learn_all(&[&result.content_json, error.message.as_bytes()], event),
            None => self.learn_all(&[&result.content_json], event),
        }
    }

    /// The same for any output, such as a part of a stream.
    pub(crate) fn learn_all(&self, outputs: &[&[u8]], event: Option<EventId>) -> u64 {
        let Some(provenance) = &self.provenance else { return 0 };
        let source = self.source.clone().map(|source| Source { event, ..source });
        let outputs = Vec::from_iter(outputs.iter().map(|json| Output::read(json)));
        provenance.with(|seen| {
            for output in &outputs {
                seen.learn(&self.arguments, output, source.as_ref());
            }
            seen.version()
        })
    }

    /// Passes on what was learned without a commit, if the session has moved to another node.
    pub(crate) async fn share(&self, calls: &Calls) -> Result<(), Error> {
        let Some(provenance) = &self.provenance else { return Ok(()) };
        Ok(Box::pin(calls.sessions().share(provenance)).await?)
    }

    pub(crate) fn annotate(&self, event: &mut Event) {
        let hosts = if self.names_destinations { self.arguments.hosts() } else { String::new() };
        let allowed_by = Vec::from_iter(self.allowed_by.iter().take(MAX_ALLOWANCES).map(ToString::to_string));
        let all = [
            (DESTINATIONS, hosts),
            (fields::THREAT_FLAGS, self.flags.join(fields::BETWEEN)),
            ("allowed_by", allowed_by.join(fields::BETWEEN)),
        ];
        let given = all.into_iter().filter(|(_, value)| !value.is_empty());
        event.details.fields.extend(given.map(|(name, value)| (name.to_owned(), value)));
    }
}
