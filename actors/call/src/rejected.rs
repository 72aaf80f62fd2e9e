//! Refuses a call that an approver has rejected, in whatever session it comes again.

use aesp_proto::{ApprovalId, Error, ErrorCode, Timestamp};
use sha2::{Digest, Sha256};

use crate::{approval::APPROVAL_ID, validated::Validated};

impl Validated {
    /// Returns the digest of who makes the call, of its tool and of its real arguments. Tokens differ by session; their values don't.
    pub(crate) fn digest_in_any_session(&self) -> [u8; 32] {
        let origin = self.admitted.behalf.as_ref().unwrap_or(&self.admitted.caller);
        let call =
            (origin.principal_id(), origin.on_behalf_of(), self.contract.contract().name(), &*self.arguments);
        let mut hash = Sha256::new_with_prefix(serde_jcs::to_vec(&call).expect("a JSON value serialises"));
        // The canonical form is the same for 2^53 and 2^53 + 1, which may name two accounts.
        if aesp_catalog::has_wide_number(&self.admitted.request.arguments) {
            hash.update(self.arguments.to_string());
        }
        hash.update(self.admitted.caller.principal_id().as_bytes());
        hash.finalize().into()
    }

    /// Refuses the call if a rejection of it still holds.
    pub(crate) fn check_rejections(&self) -> Result<(), Error> {
        let requester = self.admitted.caller.principal_id();
        match self.admitted.view.rejections.find(requester, || self.digest_in_any_session()) {
            Some(rejection) => self.check_rejection(rejection.approval, rejection.at),
            None => Ok(()),
        }
    }

    /// Refuses the call unless its rejection `at` that time is over.
    pub(crate) fn check_rejection(&self, approval: ApprovalId, at: Timestamp) -> Result<(), Error> {
        let until = at.plus(self.admitted.view.tenant.config().rejection_time());
        if until <= self.admitted.at {
            return Ok(());
        }
        let remedy = format!(
            "don't repeat it: it is refused until {}. Tell your user. Unless they refused it themselves, they can ask an approver \
             why {approval} was rejected",
            until.rfc3339().unwrap_or_default()
        );
        Err(not_approved(approval).detail("rejected_until_ms", until.0).remedy(remedy))
    }
}

pub(crate) fn not_approved(approval: ApprovalId) -> Error {
    Error::new(ErrorCode::AuthorizationDenied, "the call was not approved").detail(APPROVAL_ID, approval)
}
