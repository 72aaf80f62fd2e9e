//! Simulates a policy: evaluates recorded calls again under the current permissions, with and without it.

mod pages;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

use aesp_audit::{
    ERASED_AT, Filter, Query,
    fields::{self, ARGUMENTS_CONTENT, AUTHENTICATION, BEHALF_AUTHENTICATION, DEPTH, POLICY_ARGUMENTS},
};
use aesp_catalog::Compiled;
use aesp_governance::TenantView;
use aesp_identity::{Principal, Proof};
use aesp_policy::{
    Act, CallName, Decision, History, OwnedAuthentication, OwnedResource, Question, Request, Snapshot,
    Verdict, authorize, authorize_both,
};
use aesp_proto::{
    Action, Entropy, Error, ErrorCode, PrincipalId, SessionId, Timestamp, actions,
    v1::{AuditEvent, Outcome, PolicyDifference, SimulatePolicyRequest, SimulatePolicyResponse},
};
use serde_json::Value;

use crate::Analyser;

/// The operation that is decided again.
pub(super) const ACTION: Action = actions::TOOL_INVOKE;
/// Calls that are looked at if nothing is said, and at most.
const CALLS: u32 = 10_000;
const MOST_CALLS: u32 = 100_000;
/// Events that are read at once.
const PAGE: usize = 1_000;
/// Decisions after which others get their turn on the thread.
const TURN: u64 = 64;

/// A call as it was decided, as far as the record shows.
pub(super) struct Call {
    own: Question,
    /// The same for whom it was made, if that was another: both must be permitted.
    theirs: Option<Question>,
    tool: String,
    contract: Arc<Compiled>,
    /// All of its arguments, where a policy reads redacted ones.
    content: Option<Value>,
    at: Timestamp,
    event: String,
    /// Whether it was begun, as far as the record shows.
    begun: bool,
}

/// What came of the calls so far.
struct Compared<'a> {
    analyser: &'a Analyser,
    view: &'a TenantView,
    then: &'a Snapshot,
    changed: u64,
    lines: BTreeMap<(PrincipalId, String, &'static str, &'static str), PolicyDifference>,
}

/// What was looked at of a log.
#[derive(Debug, Default)]
pub(super) struct Scanned {
    /// Calls that could be decided again.
    pub(super) replayed: u64,
    /// Calls of which the record does not say all that it takes.
    pub(super) not_replayable: u64,
    /// The policies that read redacted arguments of such calls.
    pub(super) undecided: BTreeSet<Arc<str>>,
    /// Whether any of those were erased.
    pub(super) erased: bool,
    /// Whether there are older ones.
    pub(super) cut: bool,
    /// The time of the oldest.
    pub(super) oldest_ms: i64,
    /// The time of the newest.
    pub(super) newest_ms: i64,
}

/// Which calls are to be decided again.
#[derive(Clone, Copy, Debug)]
pub(super) struct Range {
    pub(super) start_ms: i64,
    pub(super) end_ms: i64,
    /// The newest so many; 0 for [`CALLS`].
    pub(super) limit: u32,
    /// Where policies look at what sessions did, the oldest call is decided first.
    pub(super) looks_back: bool,
}

/// Reads the calls in a range of time, and has each of them decided again: those whose records have all that `policies` read.
///
/// # Errors
/// `INVALID_REQUEST` for too many calls; the search's.
pub(super) async fn recorded(
    analyser: &Analyser,
    view: &TenantView,
    policies: &[&Snapshot],
    range: Range,
    mut decide: impl FnMut(Call) + Send,
) -> Result<Scanned, Error> {
    let limit = u64::from(if range.limit == 0 { CALLS } else { range.limit });
    if limit > MOST_CALLS.into() {
        return Err(Error::invalid("limit is at most 100000"));
    }
    let mut query = Query {
        start: moment(range.start_ms),
        end: moment(range.end_ms),
        filter: Filter { actions: vec![ACTION.into()], external: Some(false), ..Filter::default() },
        newest_first: true,
        limit: PAGE,
        ..Query::new(view.id)
    };
    let mut looked = Scanned::default();
    let mut waiting = Vec::new();
    'log: loop {
        let page = analyser.index.search(&query).await?.page;
        for event in page.events {
            let count = looked.replayed + looked.not_replayable;
            if count >= limit {
                looked.cut = true;
                break 'log;
            }
            if count % TURN == 0 {
                tokio::task::yield_now().await;
            }
            looked.oldest_ms = event.timestamp_ms;
            looked.newest_ms = looked.newest_ms.max(event.timestamp_ms);
            let call = Call::read(view, &event);
            let call = call.and_then(|call| call.with_redacted(policies, &event, &mut looked.undecided));
            let Some(call) = call else {
                looked.not_replayable += 1;
                looked.erased |= event.metadata.contains_key(ERASED_AT);
                continue;
            };
            looked.replayed += 1;
            if range.looks_back {
                waiting.push(call);
            } else {
                decide(call);
            }
        }
        if page.next_cursor.is_empty() {
            break;
        }
        query.cursor = page.next_cursor;
    }
    for (number, call) in waiting.into_iter().rev().enumerate() {
        if (number as u64).is_multiple_of(TURN) {
            tokio::task::yield_now().await;
        }
        decide(call);
    }
    Ok(looked)
}

/// Reads a time of a request; 0 is none.
pub(super) fn moment(ms: i64) -> Option<Timestamp> {
    (ms != 0).then_some(Timestamp(ms))
}

impl Compared<'_> {
    /// Decides a call as it is decided now, and as it would be then: each by what its session would have done before.
    fn decide(&mut self, mut call: Call, pasts: &mut [Option<History>; 2]) {
        let policies = [&*self.view.policy, self.then];
        let [now, then] = [0, 1].map(|which| {
            let past = &mut pasts[which];
            let verdict = call.verdict(policies[which], past, &self.analyser.entropy);
            call.note(past, verdict);
            verdict.as_str()
        });
        if now == then {
            return;
        }
        self.changed += 1;
        let principal = call.own.principal;
        let tool = std::mem::take(&mut call.tool);
        let line = self.lines.entry((principal, tool, now, then));
        let line = line.or_insert_with_key(|(_, tool, ..)| PolicyDifference {
            principal_id: principal.to_string(),
            principal_name: self.view.name_of(principal),
            tool: tool.clone(),
            now: now.into(),
            then: then.into(),
            ..PolicyDifference::default()
        });
        line.count += 1;
        if call.at.0 > line.last_at_ms {
            line.last_at_ms = call.at.0;
            line.last_event_id = call.event;
        }
    }
}

/// Reads how somebody had logged in, if the record has this field.
fn login(event: &AuditEvent, field: &str) -> serde_json::Result<Option<OwnedAuthentication>> {
    let proof = event.metadata.get(field).map(|json| serde_json::from_str::<Proof>(json)).transpose()?;
    Ok(proof.map(|Proof { at, acr, amr }| OwnedAuthentication { at, acr, amr }))
}

impl Call {
    /// Nothing if the record does not say, or not any more, what policies would look at.
    pub(super) fn read(view: &TenantView, event: &AuditEvent) -> Option<Self> {
        let tenant = view.id;
        let named = event.resource.strip_prefix("tool:")?;
        let (name, version) =
            named.split_once('@').map_or((named, None), |(name, version)| (name, Some(version)));
        let compiled = view.catalog.find(name, version)?;
        let arguments = if compiled.contract().records_arguments() {
            Some(serde_json::from_str(event.metadata.get(POLICY_ARGUMENTS)?).ok()?)
        } else {
            None
        };
        let resource = OwnedResource::from(&compiled.resource(tenant));
        let depth: u32 = event.metadata.get(DEPTH).map_or(Ok(0), |depth| depth.parse()).ok()?;
        let own_login = login(event, AUTHENTICATION).ok()?;
        // An agent that acts for a person has one token for both; a Runtime and its caller each have their own.
        let their_login =
            login(event, if depth == 0 { AUTHENTICATION } else { BEHALF_AUTHENTICATION }).ok()?;
        let labels = event.metadata.get(fields::ARGUMENT_LABELS).map(|labels| labels.split(fields::BETWEEN));
        let found = aesp_policy::Found {
            labels: labels.into_iter().flatten().map(str::to_owned).collect(),
            classification: event.metadata.get(fields::ARGUMENT_CLASSIFICATION).cloned(),
        };
        let flags = event.metadata.get(fields::THREAT_FLAGS).map(|flags| flags.split(fields::BETWEEN));
        let flags = aesp_policy::threat_flags(flags.into_iter().flatten()).ok()?;
        let score: u8 =
            event.metadata.get(fields::PRINCIPAL_RISK).map_or(Ok(0), |score| score.parse()).ok()?;
        let by = |principal: &Principal, on_behalf_of, authentication| Question {
            principal: principal.id,
            principal_kind: principal.kind.as_str_name().to_owned(),
            tenant,
            on_behalf_of,
            action: ACTION.into(),
            resource: resource.clone(),
            now: Timestamp(event.timestamp_ms),
            source_ip: event.source_ip.parse().ok(),
            session: event.session_id.parse().ok(),
            toolset: event.metadata.get(fields::TOOLSET).cloned(),
            depth,
            arguments: arguments.clone(),
            history: None,
            found: found.clone(),
            threat_flags: flags.clone(),
            risk_score: 0,
            authentication,
        };
        let principal = view.identity.principal(event.principal_id.parse().ok()?)?;
        let (own, theirs) = match event.on_behalf_of.as_str() {
            "" => (by(principal, None, own_login), None),
            other => {
                let other = view.identity.principal(other.parse().ok()?)?;
                (by(principal, Some(other.id), own_login), Some(by(other, None, their_login)))
            }
        };
        Some(Self {
            // The record has only the caller's score.
            own: Question { risk_score: score, ..own },
            theirs,
            tool: name.to_owned(),
            contract: Arc::clone(compiled),
            content: None,
            at: Timestamp(event.timestamp_ms),
            event: event.event_id.clone(),
            begun: event.outcome() != Outcome::Denied,
        })
    }

    /// Adds the redacted arguments if a policy reads any. Only a record with the whole content has them; otherwise the policies are
    /// noted as `undecided`.
    fn with_redacted(
        mut self,
        policies: &[&Snapshot],
        event: &AuditEvent,
        undecided: &mut BTreeSet<Arc<str>>,
    ) -> Option<Self> {
        let tool = self.contract.resource(self.own.tenant);
        let visible = self.contract.contract().policy_visible();
        let readers: Vec<_> =
            policies.iter().flat_map(|one| one.readers_of_redacted(&tool, visible)).collect();
        if readers.is_empty() {
            return Some(self);
        }
        self.content = event.metadata.get(ARGUMENTS_CONTENT).and_then(|json| serde_json::from_str(json).ok());
        if self.content.is_none() {
            undecided.extend(readers);
            return None;
        }
        Some(self)
    }

    fn request<'a>(&'a self, question: &'a Question, past: &'a Option<History>) -> Request<'a> {
        let mut request = question.as_request();
        request.context.history = past.as_ref();
        request.context.call = self.content.as_ref().map(|json| self.contract.call_arguments(json));
        request
    }

    fn verdict(&self, policy: &Snapshot, past: &Option<History>, entropy: &Entropy) -> Verdict {
        self.decision(policy, past, entropy).verdict()
    }

    /// Decides it again, after `past` of its session.
    pub(super) fn decision(&self, policy: &Snapshot, past: &Option<History>, entropy: &Entropy) -> Decision {
        let own = self.request(&self.own, past);
        match &self.theirs {
            None => authorize(policy, entropy, &own),
            Some(theirs) => authorize_both(entropy, policy, &own, policy, &self.request(theirs, past)),
        }
    }

    /// Adds it to what its session did, if it was made and would be again.
    pub(super) fn note(&self, past: &mut Option<History>, verdict: Verdict) {
        if !self.begun || verdict != Verdict::Permit {
            return;
        }
        let Some(history) = past.as_mut() else { return };
        let act = Act::of(CallName::new(&self.event, &[0; 32]), &self.own.as_request().resource);
        if let Some(next) = act.and_then(|act| history.with(&act, self.at).ok()) {
            *history = next;
        }
    }

    /// Returns the session that it was made in.
    pub(super) fn session(&self) -> Option<SessionId> {
        self.own.session
    }
}

impl Analyser {
    /// Decides the calls in a range of time again: by the permissions of `view`, and by `then`.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for too many calls; `STATE_CONFLICT` if erasure has left nothing to decide.
    pub async fn simulate(
        &self,
        view: &TenantView,
        then: &Snapshot,
        asked: &SimulatePolicyRequest,
    ) -> Result<SimulatePolicyResponse, Error> {
        let looks_back = view.policy.looks_back() || then.looks_back();
        let cursor = pages::Cursor::read(&asked.cursor)?;
        let end_ms = cursor.map_or(asked.end_ms, |cursor| cursor.end_ms);
        let range = Range { start_ms: asked.start_ms, end_ms, limit: asked.limit, looks_back };
        let mut compared = Compared { analyser: self, view, then, changed: 0, lines: BTreeMap::new() };
        let mut pasts = HashMap::new();
        let policies = [&*view.policy, then];
        let looked = recorded(self, view, &policies, range, |call| {
            let past = pasts.entry(call.own.session);
            compared
                .decide(call, past.or_insert_with(|| [(); 2].map(|()| looks_back.then(History::default))));
        });
        let Scanned { replayed, not_replayable, erased, cut, oldest_ms, newest_ms, .. } = looked.await?;
        // "Nothing would change" would be a false comfort.
        if erased && replayed == 0 {
            let error =
                Error::new(ErrorCode::StateConflict, "the records of the calls in this range were erased");
            return Err(error.remedy("choose a later range; aesp audit destructions lists what is gone"));
        }
        let Compared { changed, lines, .. } = compared;
        let page = pages::page(lines.into_values().collect(), cursor, newest_ms.saturating_add(1))?;
        Ok(SimulatePolicyResponse { replayed, changed, not_replayable, cut, oldest_ms, ..page })
    }
}
