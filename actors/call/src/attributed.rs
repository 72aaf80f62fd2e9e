//! Names a call's caller in the events that are written after its request has ended, so that a search finds them with the call.

use aesp_audit::Event;
use aesp_proto::{Error, SessionId, TenantId};
use aesp_session::{CalledBy, OutcomeRow};

use crate::{Caller, Calls, admitted::Admitted};

impl Admitted {
    /// Returns the caller as the call's own events name it.
    pub(crate) fn called_by(&self) -> CalledBy {
        CalledBy {
            principal: self.caller.principal_id(),
            on_behalf_of: self.behalf.as_ref().map(Caller::principal_id).or(self.caller.on_behalf_of()),
            correlation_id: self.request.correlation_id.clone(),
        }
    }
}

impl Calls {
    /// Returns who made an open call. If its row doesn't say, as those of earlier releases, that is its session's owner.
    pub(crate) async fn called_by(
        &self,
        tenant: TenantId,
        session: SessionId,
        row: &OutcomeRow,
    ) -> Result<Option<CalledBy>, Error> {
        if let Some(called_by) = &row.called_by {
            return Ok(Some(CalledBy::clone(called_by)));
        }
        let info = self.sessions().find(tenant, session).await?;
        Ok(info.map(|info| CalledBy {
            principal: info.principal,
            on_behalf_of: info.on_behalf_of,
            correlation_id: String::new(),
        }))
    }
}

/// Names the caller in an event. If somebody else acts in it, that is on the caller's behalf. What has no place left becomes a field.
pub(crate) fn attribute(event: &mut Event, called_by: &CalledBy) {
    let fields = &mut event.details.fields;
    if *event.principal.get_or_insert(called_by.principal) == called_by.principal {
        event.on_behalf_of = event.on_behalf_of.or(called_by.on_behalf_of);
    } else {
        let own = event.on_behalf_of.replace(called_by.principal);
        fields.extend(own.map(|id| ("request_on_behalf_of".to_owned(), id.to_string())));
        fields.extend(called_by.on_behalf_of.map(|id| ("call_on_behalf_of".to_owned(), id.to_string())));
    }
    if called_by.correlation_id.is_empty() {
        return;
    }
    let own = std::mem::replace(&mut event.details.correlation_id, called_by.correlation_id.clone());
    if !own.is_empty() && own != called_by.correlation_id {
        fields.push(("request_correlation_id".to_owned(), own));
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::{
        Entropy, PrincipalId, actions,
        v1::{EventType, Outcome},
    };

    use super::*;

    #[test]
    fn a_settlement_names_the_caller_whoever_makes_it() {
        let [agent, user, operator] = [1, 2, 3].map(|byte| PrincipalId::from_bytes([byte; 16]));
        let called_by =
            CalledBy { principal: agent, on_behalf_of: Some(user), correlation_id: "call".into() };
        let entropy = Entropy::from_seed(1);
        let kind = EventType::ToolInvocation;
        let mut late = Event::new(&entropy, TenantId::PLATFORM, kind, actions::TOOL_SETTLE, Outcome::Success);
        let mut resolved = late.clone();
        attribute(&mut late, &called_by);
        assert_eq!((late.principal, late.on_behalf_of), (Some(agent), Some(user)));
        assert_eq!(late.details.correlation_id, "call");

        resolved.principal = Some(operator);
        resolved.details.correlation_id = "request".into();
        attribute(&mut resolved, &called_by);
        assert_eq!((resolved.principal, resolved.on_behalf_of), (Some(operator), Some(agent)));
        assert_eq!(resolved.details.correlation_id, "call");
        let values = Vec::from_iter(resolved.details.fields.into_iter().map(|(_, value)| value));
        assert_eq!(values, [user.to_string(), "request".to_owned()]);
    }
}
