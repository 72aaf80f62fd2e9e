//! Keeps a call running while a repeat waits for it, here or at a former owner of its session.

use std::time::Duration;

use aesp_cluster::peer::Topic;
use aesp_proto::{Error, SessionId, TenantId};
use tokio::time::sleep;
use tracing::debug;

use crate::{
    Calls,
    abandoned::{CallKey, GRACE, RENEWAL},
    admitted::Admitted,
};

impl Calls {
    /// Returns how much running time a client that leaves now has to repeat its call: none, unless this node has stalled.
    #[must_use]
    pub fn repeat_grace(&self) -> Duration {
        if self.lease().has_lapsed_lately() { GRACE } else { Duration::ZERO }
    }

    /// Returns whether a call may be the one that has used its approval. A gateway repeats an unnamed call too, under the same id.
    pub(crate) async fn may_be_repeat(&self, admitted: &Admitted) -> Result<bool, Error> {
        let request = &admitted.request;
        if !request.unnamed {
            return Ok(true);
        }
        let tenant = admitted.caller.tenant();
        let earlier = self.recorded_outcome(tenant, admitted.session.id, request.invocation.as_str());
        Ok(Box::pin(earlier).await?.is_some())
    }

    /// Waits for `ended`. Meanwhile the call with this id runs on if its other clients leave.
    pub(crate) async fn wait_as_repeat<T>(
        &self,
        tenant: TenantId,
        session: SessionId,
        invocation: &str,
        ended: impl Future<Output = T>,
    ) -> T {
        let key = CallKey { session, invocation: invocation.to_owned() };
        let repeat = self.abandoned().join(self.lease(), key.clone());
        tokio::pin!(ended);
        loop {
            let renewal = async {
                if let Err(error) = Box::pin(self.claim_at_former_owners(tenant, &key)).await {
                    debug!(code = error.code().as_str_name(), "failed to report a repeat to a former owner");
                }
                sleep(RENEWAL).await;
            };
            tokio::select! {
                output = &mut ended => {
                    repeat.answered();
                    return output;
                }
                () = renewal => {}
            }
        }
    }

    async fn claim_at_former_owners(&self, tenant: TenantId, key: &CallKey) -> Result<(), Error> {
        let payload = serde_json::to_vec(key).map_err(Error::internal)?;
        self.sessions().ask_former_owners(tenant, key.session, Topic::Callers, payload.into()).await?;
        Ok(())
    }
}
