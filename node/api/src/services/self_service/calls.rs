//! A caller's own calls: those in the audit log, and those that wait for a decision.

use aesp_audit::{Filter, Query, fields::DEPTH};
use aesp_call::{Granted, View};
use aesp_governance::{Approval, Sort, Status};
use aesp_proto::{
    ApprovalId, Error, ErrorCode, PrincipalId, TenantId, actions,
    v1::{self, AuditEvent, EventType, Outcome},
};
use aesp_storage::Transaction;
use aesp_threat::Mode;
use futures::future::try_join_all;

use super::Own;
use crate::services::{access::name_of, cursor, limit};

/// Failures whose message is the Host's own, as that of every denial is.
const EXPLAINED: [ErrorCode; 2] = [ErrorCode::ApprovalRequired, ErrorCode::QuotaExceeded];
/// The types of failure that Runtimes and bridges share. Any other type is a tool's own text.
const FAILURE_TYPES: [&str; 11] = [
    "CANCELLED",
    "DEADLINE_EXCEEDED",
    "INPUT_REQUIRED",
    "INTERNAL_ERROR",
    "RESULT_TOO_LARGE",
    "SCHEMA_VIOLATION",
    "SERVICE_UNAVAILABLE",
    "TOOL_NOT_FOUND",
    "TRANSPORT_ERROR",
    "UPSTREAM_FORBIDDEN",
    "UPSTREAM_UNAUTHORIZED",
];
/// What the message of a held call has before its request's id.
const AWAITS: &str = "must be approved first: ";

impl Own {
    pub(super) async fn past_calls(
        &self,
        granted: &Granted,
        asked: v1::ListOwnCallsRequest,
    ) -> Result<v1::ListOwnCallsResponse, Error> {
        let caller = granted.caller();
        let me = caller.principal_id();
        let page = asked.page.unwrap_or_default();
        let filter = Filter {
            kinds: vec![EventType::ToolInvocation],
            principals: vec![me],
            actions: vec![actions::TOOL_INVOKE.into()],
            outcomes: if asked.unsuccessful { vec![Outcome::Denied, Outcome::Failure] } else { Vec::new() },
            external: Some(false),
            ..Filter::default()
        };
        let query = Query {
            filter,
            newest_first: true,
            limit: limit(&page),
            cursor: page.cursor,
            ..Query::new(granted.tenant())
        };
        let found = self.index.search(&query).await?.page;
        self.base.was_read(granted, "own calls".into(), None).await?;
        let view = self.base.views.get(granted.tenant()).await?;
        let own_id = me.to_string();
        let mut calls = Vec::new();
        for event in found.events.iter().filter(|event| is_for(event, &own_id)) {
            let mut call = own_call(event);
            if let Ok(maker) = event.principal_id.parse::<PrincipalId>() {
                call.agent = agent(&view, maker, me);
            }
            let is_denied = event.outcome() == Outcome::Denied && awaited(&call).is_none();
            call.requestable = is_denied && self.calls.could_request(&view, caller, &call.tool);
            calls.push(call);
        }
        Box::pin(self.note_decisions(granted.tenant(), &mut calls)).await?;
        Ok(v1::ListOwnCallsResponse { calls, next_cursor: found.next_cursor })
    }

    /// Says what became of each held call. Its event says only that it had to wait.
    async fn note_decisions(&self, tenant: TenantId, calls: &mut [v1::OwnCall]) -> Result<(), Error> {
        let ids: Vec<ApprovalId> = calls.iter().filter_map(awaited).collect();
        if ids.is_empty() {
            return Ok(());
        }
        let read = self.base.store.run(move |tx| {
            let ids = ids.clone();
            Box::pin(async move {
                let reads: Vec<_> = ids.iter().map(|id| stored(tx, tenant, *id)).collect();
                try_join_all(reads).await
            })
        });
        let approvals: Vec<Option<Approval>> = read.await?;
        let now = self.base.clock.now();
        let held = calls.iter_mut().filter(|call| awaited(call).is_some());
        for (call, approval) in held.zip(approvals) {
            let fate = match approval.map(|approval| approval.status(now)) {
                Some(Status::Pending) => continue,
                Some(Status::Approved | Status::Used) => "was approved",
                Some(Status::Rejected) => "was refused",
                Some(Status::Withdrawn) => "was withdrawn",
                Some(Status::Expired) => "has expired",
                None => "is no longer kept",
            };
            call.reason =
                call.reason.replace(AWAITS, &format!("needed an approval, and the request {fate}: "));
        }
        Ok(())
    }

    pub(super) async fn held_calls(
        &self,
        granted: &Granted,
        page: &v1::Page,
    ) -> Result<v1::ListOwnHeldCallsResponse, Error> {
        let tenant = granted.tenant();
        let me = granted.caller().principal_id();
        let after = cursor::<ApprovalId>(page)?;
        let most = limit(page);
        let read = self.base.read(granted, "own held calls".into(), move |tx| {
            Box::pin(async move { Ok(aesp_governance::open_requests(tx, tenant, after, most).await?) })
        });
        let open: Vec<Approval> = read.await?;
        let last = if open.len() == most { open.last() } else { None };
        let view = self.base.views.get(tenant).await?;
        let may_confirm = view.tenant.config().threat().mode == Mode::Confirm;
        let now = self.base.clock.now();
        let waiting =
            open.iter().filter(|one| one.artifact.sort == Sort::Call && one.status(now) == Status::Pending);
        let own = waiting.filter(|one| one.requester == me || one.is_confirmable_by(me));
        let calls = own.map(|one| v1::OwnHeldCall {
            approval_id: one.id.to_string(),
            tool: one.artifact.name.clone(),
            agent: agent(&view, one.requester, me),
            held_at_ms: one.requested_at.0,
            expires_at_ms: one.expires_at.0,
            confirmable: may_confirm && one.is_confirmable_by(me),
        });
        let next_cursor = last.map(|last| last.id.to_string()).unwrap_or_default();
        Ok(v1::ListOwnHeldCallsResponse { calls: calls.collect(), next_cursor })
    }
}

/// Returns the request for which a call was held.
fn awaited(call: &v1::OwnCall) -> Option<ApprovalId> {
    if call.code != ErrorCode::ApprovalRequired.as_str_name() {
        return None;
    }
    call.reason.rsplit_once(AWAITS)?.1.parse().ok()
}

/// Returns a request, unless it has been deleted. The log outlasts it.
async fn stored(tx: &Transaction, tenant: TenantId, id: ApprovalId) -> Result<Option<Approval>, Error> {
    match aesp_governance::get(tx, tenant, id).await {
        Ok(approval) => Ok(Some(approval)),
        Err(aesp_governance::Error::Unknown(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// Names who made a call, if it was another.
fn agent(view: &View, maker: PrincipalId, me: PrincipalId) -> String {
    if maker == me { String::new() } else { name_of(view, maker) }
}

/// Returns whether a call is this principal's own. One that it made for a user is that user's, and a nested one is its server's.
fn is_for(event: &AuditEvent, principal: &str) -> bool {
    let person = if event.on_behalf_of.is_empty() { &event.principal_id } else { &event.on_behalf_of };
    person == principal && !event.metadata.contains_key(DEPTH)
}

fn own_call(event: &AuditEvent) -> v1::OwnCall {
    let named = event.resource.strip_prefix("tool:").unwrap_or_default();
    // A resource's URI has no version, and may have an at sign.
    let tool =
        if named.contains(':') { named } else { named.split_once('@').map_or(named, |(name, _)| name) };
    let (code, message) = event.reason.split_once(": ").unwrap_or_default();
    let code = ErrorCode::from_str_name(code);
    let is_explained =
        event.outcome() == Outcome::Denied || code.is_some_and(|code| EXPLAINED.contains(&code));
    let is_known_type = code == Some(ErrorCode::ToolFailed) && FAILURE_TYPES.contains(&message);
    v1::OwnCall {
        at_ms: event.timestamp_ms,
        tool: tool.to_owned(),
        outcome: event.outcome,
        code: code.map(|code| code.as_str_name().to_owned()).unwrap_or_default(),
        reason: if is_explained || is_known_type { message.to_owned() } else { String::new() },
        event_id: event.event_id.clone(),
        decision_id: event.decision_id.clone(),
        agent: String::new(),
        requestable: false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ended(resource: &str, outcome: Outcome, reason: &str) -> v1::OwnCall {
        own_call(&AuditEvent {
            resource: resource.into(),
            outcome: outcome.into(),
            reason: reason.into(),
            ..AuditEvent::default()
        })
    }

    #[test]
    fn a_denial_has_its_message_and_a_servers_failure_only_its_code() {
        let denied = ended("tool:pay", Outcome::Denied, "POLICY_VIOLATION: closed: try on Monday");
        assert_eq!(
            [denied.tool, denied.code, denied.reason],
            ["pay", "POLICY_VIOLATION", "closed: try on Monday"]
        );
        let failed =
            ended("tool:pay@1.0.0", Outcome::Failure, "TRANSPORT_ERROR: https://pay.internal.example");
        assert_eq!([failed.tool, failed.code, failed.reason], ["pay", "TRANSPORT_ERROR", ""]);
        let reason = |reason: &str| ended("tool:pay@1.0.0", Outcome::Failure, reason).reason;
        assert_eq!(reason("TOOL_FAILED: SERVICE_UNAVAILABLE"), "SERVICE_UNAVAILABLE");
        assert_eq!(reason("TOOL_FAILED: NO_MAILBOX_OF_ADA"), "");
        let read = ended("tool:mail://ada@example.org", Outcome::Success, "");
        assert_eq!([read.tool, read.code], ["mail://ada@example.org", ""]);
    }

    #[test]
    fn a_call_belongs_to_the_person_for_whom_it_was_made() {
        let mut event = AuditEvent { principal_id: "agent".into(), ..AuditEvent::default() };
        assert!(is_for(&event, "agent") && !is_for(&event, "ada"));
        event.on_behalf_of = "ada".into();
        assert!(is_for(&event, "ada") && !is_for(&event, "agent"));
        event.metadata.insert(DEPTH.into(), "1".into());
        assert!(!is_for(&event, "ada"));
    }
}
