//! What an operator learns of a call before resolving it: its status, and never its result.

use aesp_audit::Event;
use aesp_policy::Resource;
use aesp_proto::{Error, ErrorCode, SessionId, TenantId, actions, v1::Invocation};

use crate::{Caller, Calls, outcomes::not_recorded, request::session_id};

impl Calls {
    /// Returns whether the caller may resolve the calls of a session, but not read their outcomes. It permits nothing.
    ///
    /// # Errors
    /// The store's.
    pub async fn only_resolves(&self, caller: &Caller, session: &str) -> Result<bool, Error> {
        let Ok(id) = session_id(session) else { return Ok(false) };
        let tenant = caller.tenant();
        let own = caller.principal_id();
        let owner = self.sessions().find(tenant, id).await?.map_or(own, |info| info.principal);
        let view = self.views().get(tenant).await?;
        let access = self.access();
        let may = |action: &str, owner| {
            let resource = Resource::Session { id, owner, tenant };
            access.decide_in(&view, caller, action, &resource, access.context(caller, None)).is_ok()
        };
        if may(actions::TOOL_OUTCOME.as_str(), owner) {
            return Ok(false);
        }
        // Also for a session of its own, so that another's is refused like one that doesn't exist.
        Ok([owner, own].into_iter().any(|owner| may(actions::TOOL_RESOLVE.as_str(), owner)))
    }

    /// Returns what is known of a call, without its result. `event` is the record of this read.
    ///
    /// # Errors
    /// `NOT_FOUND`; the store's.
    pub async fn outcome_without_result(
        &self,
        tenant: TenantId,
        session: SessionId,
        invocation: &str,
        event: &mut Event,
    ) -> Result<Invocation, Error> {
        event.action = actions::TOOL_OUTCOME.into();
        event.details.reason = "without the result, by tool.resolve".into();
        let row = self.recorded_outcome(tenant, session, invocation).await?.ok_or_else(not_recorded)?;
        Ok(Invocation { result: None, ..Box::pin(self.describe_now(tenant, session, &row)).await })
    }
}

/// Replaces the advice to create a session, for whoever asks about a call. It is the same whether or not the session exists.
#[must_use]
pub fn name_who_resolves(error: Error) -> Error {
    if error.code() != ErrorCode::SessionInvalid {
        return error;
    }
    error.remedy(
        "check the session id; for another's call, use an account of the session's own tenant that has tool.resolve (role operator or \
         tenant-admin); a platform account can't see or resolve a tenant's calls",
    )
}
