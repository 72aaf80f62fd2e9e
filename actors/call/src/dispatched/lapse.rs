//! Carries a running call across a lapse of the node's lease.

use std::time::Duration;

use aesp_catalog::Effects;
use aesp_proto::{Error, stall::TimeLimit};
use aesp_runtime::{Lost, LostReason};
use tokio::time::sleep_until;

use super::{Running, deadline_exceeded};

/// How long a call is offered again to Runtimes whose node holds no lease.
const LAST_HOP_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn last_hop_wait() -> TimeLimit {
    TimeLimit::start(LAST_HOP_TIMEOUT)
}

impl Running<'_> {
    /// Decides again if permissions have changed. While the lease is lapsed it waits, until the call's deadline or cancellation.
    pub(super) async fn recheck(&mut self) -> Result<(), Error> {
        if !self.calls.lease().is_held() {
            Box::pin(self.wait_for_lease()).await?;
        }
        self.permitted.recheck(self.calls).await?;
        Ok(())
    }

    async fn wait_for_lease(&mut self) -> Result<(), Error> {
        let deadline = self.permitted.validated.deadline;
        tokio::select! {
            biased;
            () = self.cancel.cancelled() => Err(self.calls.drain().cancelled(self.permitted)),
            resumed = self.calls.lease().resume() => resumed,
            () = sleep_until(deadline) => Err(deadline_exceeded()),
        }
    }

    /// Returns whether a call that can't run again waits for its Runtime to reconnect with the result. One that disconnects during a
    /// lapse has probably only given up on this node's silence.
    pub(super) fn expects_redelivery(&self, lost: Lost) -> bool {
        let contract = self.permitted.validated.contract.contract();
        // A Runtime stops a stream when its connection ends.
        let is_stream = self.parts.is_some() && self.permitted.streams_output();
        lost.sent
            && lost.reason == LostReason::Disconnected
            && contract.effects() == Effects::NonIdempotent
            && !is_stream
            && self.calls.lease().has_lapsed_lately()
    }
}
