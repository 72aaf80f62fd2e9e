use std::sync::Arc;

use aesp_audit::{
    Event, TraceId,
    fields::{BETWEEN, PERMITTED_BY},
};
use aesp_proto::{
    Action, DecisionId, Entropy, PrincipalId, Revision, SessionId, TenantId,
    v1::{EventType, Outcome},
};

/// Who asks for a change, as the record of it says.
#[derive(Clone, Debug, Default)]
pub struct Origin {
    /// Who asks; nobody for the Host itself.
    pub principal: Option<PrincipalId>,
    /// The decision that permits it.
    pub decision: Option<DecisionId>,
    /// The tenant's revision that it was made at.
    pub revision: Revision,
    /// The roles and policies that permit it.
    pub policies: Vec<Arc<str>>,
    /// The client's address.
    pub source_ip: String,
    /// The client's program.
    pub user_agent: String,
    /// Names the request.
    pub correlation_id: String,
    /// The trace that the request is part of.
    pub trace: Option<TraceId>,
}

impl Origin {
    /// Makes the record of a change to a session.
    pub(crate) fn event(
        &self,
        entropy: &Entropy,
        tenant: TenantId,
        session: SessionId,
        kind: EventType,
        action: Action,
        reason: &str,
    ) -> Event {
        let mut event = Event::new(entropy, tenant, kind, action, Outcome::Success);
        event.session = Some(session);
        event.principal = self.principal;
        event.decision = self.decision;
        event.revision = self.revision;
        event.details.resource = session.to_string();
        event.details.reason = reason.to_owned();
        event.details.source_ip.clone_from(&self.source_ip);
        event.details.user_agent.clone_from(&self.user_agent);
        event.details.correlation_id.clone_from(&self.correlation_id);
        event.details.trace = self.trace;
        if !self.policies.is_empty() {
            event.details.fields.push((PERMITTED_BY.into(), self.policies.join(BETWEEN)));
        }
        event
    }
}
