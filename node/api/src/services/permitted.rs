//! Returns what a caller may do, so that its client offers nothing else.

use aesp_call::Caller;
use aesp_policy::Resource;
use aesp_proto::{Error, ErrorCode, v1::GetPermittedActionsRequest};

use super::Base;

const MAX_ACTIONS: usize = 200;

impl Base {
    /// Returns the actions that are permitted, or would be after an approval or a second factor.
    pub(super) async fn permitted(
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
}
