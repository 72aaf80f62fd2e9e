//! Says what a caller may do, so that its client offers nothing else, and which roles it may give.

use aesp_call::Caller;
use aesp_policy::Resource;
use aesp_proto::{Error, ErrorCode, TenantId, Timestamp, actions, v1::GetPermittedActionsRequest};

use super::Base;

const MAX_ACTIONS: usize = 200;

impl Base {
    /// Returns the actions that are permitted, or would be after an approval or a second factor.
    pub async fn permitted(
        &self,
        caller: &Caller,
        asked: GetPermittedActionsRequest,
    ) -> Result<Vec<String>, Error> {
        if asked.actions.len() > MAX_ACTIONS {
            return Err(Error::invalid("actions has at most 200 entries"));
        }
        let tenant = match self.tenant(caller, &asked.tenant_id).await {
            Ok(tenant) => tenant,
            Err(error) if error.is_retryable() => return Err(error),
            // A tenant that doesn't exist looks like another's.
            Err(_) => return Ok(Vec::new()),
        };
        let mut permitted = Vec::new();
        for action in asked.actions {
            match self.access.would_permit(caller, &action, tenant, Resource::Tenant(tenant)).await {
                Err(error) if error.code() == ErrorCode::ServiceUnavailable => return Err(error),
                Err(error)
                    if ![ErrorCode::ApprovalRequired, ErrorCode::MfaRequired].contains(&error.code()) => {}
                _ => permitted.push(action),
            }
        }
        Ok(permitted)
    }

    /// Checks that somebody may let an account have these roles. To give more than one has oneself, and for ever, is a right of its own.
    pub async fn may_give(&self, caller: &Caller, tenant: TenantId, roles: &[String]) -> Result<(), Error> {
        let view = self.views.get(caller.tenant()).await?;
        let lasting = view.policy.roles_of(caller.principal_id(), Timestamp(i64::MAX));
        if caller.tenant() != tenant || !roles.iter().all(|role| lasting.contains(role)) {
            self.access.permit_tenant(caller, &actions::ROLE_ASSIGN, tenant).await?;
        }
        Ok(())
    }
}
