//! Names a call's caller in the events that are written after its request has ended, so that a search finds them with the call.

use aesp_audit::{Event, fields};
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
            toolset: self.caller.toolset().map(str::to_owned),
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
            toolset: None,
        }))
    }
}

/// Names the caller in the event of a call's result.
pub(crate) fn attribute(event: &mut Event, called_by: &CalledBy) {
    event.principal = event.principal.or(Some(called_by.principal));
    event.on_behalf_of = event.on_behalf_of.or(called_by.on_behalf_of);
    if !called_by.correlation_id.is_empty() {
        event.details.correlation_id.clone_from(&called_by.correlation_id);
    }
    name_toolset(event, called_by);
}

/// Names the call's toolset in an event that has none.
pub(crate) fn name_toolset(event: &mut Event, called_by: &CalledBy) {
    if let Some(toolset) = &called_by.toolset
        && !event.details.fields.iter().any(|(name, _)| name == fields::TOOLSET)
    {
        event.details.fields.push((fields::TOOLSET.into(), toolset.clone()));
    }
}
