//! Creates a session under a grant, and decides again if permissions change before its commit.

use std::time::Duration;

use aesp_proto::{Error, stall::TimeLimit};
use aesp_session::{NewSession, SessionInfo};

use crate::{Calls, Granted};

/// For how long a creation is repeated whose commit each time comes after another change.
const REPEAT_TIMEOUT: Duration = Duration::from_secs(10);

impl Calls {
    /// Creates a session of the grant's tenant. With `is_default`, it becomes its principal's default session, unless there is one.
    ///
    /// # Errors
    /// The refusal if the permission is gone, or those of [`aesp_session::Sessions::create`].
    pub async fn create_session(
        &self,
        granted: &Granted,
        new: NewSession,
        is_default: bool,
    ) -> Result<SessionInfo, Error> {
        let sessions = self.sessions();
        let mut limit = TimeLimit::start(REPEAT_TIMEOUT);
        let mut granted = granted.clone();
        let session = loop {
            // INVARIANT R1: the commit checks the revision of the very view that permitted it.
            let tenant = &granted.view().tenant;
            let created = if is_default {
                Box::pin(sessions.create_standing(tenant, new.clone(), granted.origin())).await
            } else {
                Box::pin(sessions.create(tenant, new.clone(), granted.origin())).await
            };
            match created {
                Err(aesp_session::Error::RightsChanged) if !limit.is_over() => {}
                created => break created?,
            }
            granted = Box::pin(self.access().renew(&granted)).await?;
        };
        self.access().still(&granted).await?;
        Ok(session)
    }
}
