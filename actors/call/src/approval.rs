//! Consumes a call's approval in the transaction that records its intent.

use aesp_policy::Demand;
use aesp_proto::{ApprovalId, Error, ErrorCode, TenantId, Timestamp};
use aesp_storage::Transaction;

/// What clients find the request for approval by, in an error's details.
pub(crate) const APPROVAL_ID: &str = "approval_id";

/// The approval of one call, for the policies that want it.
#[derive(Clone, Debug)]
pub(crate) struct Approved {
    pub(crate) id: ApprovalId,
    /// Of the call, its caller and the demands.
    pub(crate) digest: [u8; 32],
    pub(crate) demands: Vec<Demand>,
    /// What threat detection demanded, if the policies' request was also for that.
    pub(crate) threat_demand: Option<Demand>,
}

impl Approved {
    /// Takes the approval for the call that is about to begin. `begun` says that an attempt at it was cut off.
    pub(crate) async fn take(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        begun: bool,
        now: Timestamp,
    ) -> Result<(), Error> {
        let taken = aesp_governance::take_call(tx, tenant, self.id, &self.digest, begun, now).await;
        taken.map_err(|error| match error {
            aesp_governance::Error::NotApproved => {
                Error::new(ErrorCode::StateConflict, "the approval of this call was used, or is too old")
                    .remedy("to request approval again, make the call again, with a new invocation_id or key if it had one")
            }
            error => error.into(),
        })
    }
}
