//! Why threat detection wants a call approved, and what that approval is bound to.

use aesp_governance::THREAT_WORKFLOW;
use aesp_policy::Demand;
use aesp_proto::{Error, ErrorCode, PrincipalId};
use aesp_threat::{Action, Arguments, CallKey, Flag, Holds, Seen, memory::Memory};
use sha2::{Digest, Sha256};

use crate::{
    admitted::Admitted,
    cause::{Cause, sentence},
    validated::Validated,
};

/// The detail of a held call's error that has the reason.
const REASON: &str = "threat";

/// Why a call needs an approval.
pub(crate) struct Suspicion {
    pub(crate) reason: String,
    pub(crate) demand: Demand,
    /// The person who may confirm it.
    pub(crate) confirmer: Option<PrincipalId>,
}

impl Admitted {
    /// Returns the flags that hold the call.
    pub(crate) fn holding_causes(&self) -> Vec<&Cause> {
        let mode = self.view.tenant.config().threat().mode;
        let causes = self.inspection.iter().flat_map(|inspection| &inspection.causes);
        causes.filter(|cause| mode.holds(cause.flag)).collect()
    }

    /// Returns why the call needs an approval, if it does, for the case that only an approver may give it.
    pub(crate) fn suspicion(&self) -> Option<Suspicion> {
        let causes = self.holding_causes();
        let reason = if causes.is_empty() {
            format!("its caller's calls need approval, by {}", self.under(Action::RequireApproval)?.id)
        } else {
            sentence(&causes)
        };
        Some(Suspicion { reason, demand: demand(&causes, false), confirmer: None })
    }
}

impl Validated {
    /// Returns what its principal's memory keeps if these flags hold the call.
    pub(crate) fn holds(&self, flags: &[Flag]) -> Holds {
        let mode = self.admitted.view.tenant.config().threat().mode;
        let is_held = flags.iter().any(|flag| mode.holds(flag.finding));
        if is_held { self.call_key().holds(flags) } else { Holds::default() }
    }

    /// Returns the flags that have held the call before, and that later results have taken from it.
    pub(crate) async fn lost_flags(
        &self,
        memory: &Memory,
        arguments: &Arguments,
        flags: &[Flag],
    ) -> Result<Vec<Flag>, Error> {
        let settings = self.admitted.view.tenant.config().threat();
        let lost = |seen: &Seen<'_>| {
            if !CallKey::may_exist(seen, settings) {
                return Vec::new();
            }
            self.call_key().lost_flags(seen, arguments, flags)
        };
        Ok(memory.decide(lost).await?)
    }

    fn call_key(&self) -> CallKey {
        let settings = self.admitted.view.tenant.config().threat();
        let version = self.contract.contract().version().to_string();
        CallKey::new(&self.digest_in_any_session(), &version, settings)
    }
}

/// Returns what an approval is bound to, beside the call.
///
/// INVARIANT: it releases no call with a further flag or target, and a person's yes none that needs an approver by now. The targets
/// count by their number, because their values could be guessed from the digest.
pub(crate) fn demand(causes: &[&Cause], is_confirmable: bool) -> Demand {
    let mut flags = Vec::from_iter(causes.iter().map(|cause| cause.flag));
    flags.sort_unstable();
    Demand(Sha256::digest(format!("{THREAT_WORKFLOW} {is_confirmable} {}", flags.join(" "))).into())
}

/// Adds the reason for a hold to its error. That of a call with a request has it in its message already.
pub(crate) fn with_reason(error: Error, reason: &str) -> Error {
    let error = match (error.code(), error.remediation()) {
        (code @ ErrorCode::QuotaExceeded, Some(remedy)) => {
            Error::new(code, format!("the call is held because {reason}, but {}", error.message()))
                .remedy(remedy)
        }
        _ => error,
    };
    error.detail(REASON, reason)
}

/// Returns whether a refusal is that of a held call, also one for which no request could be opened.
pub(crate) fn is_hold(refusal: &Error) -> bool {
    refusal.told(REASON).is_some()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn an_approval_is_for_its_flags_and_for_who_may_give_it() {
        let cause = |flag| Cause { flag, reason: String::new(), target: None };
        let target = cause("destination");
        let secret = cause("exfiltration");
        let demands = [
            demand(&[], false),
            demand(&[&target], true),
            demand(&[&target], false),
            demand(&[&target, &target], false),
            demand(&[&target, &secret], false),
        ];
        assert_eq!(BTreeSet::from_iter(demands.iter().map(|one| one.0)).len(), demands.len());
        assert_eq!(demand(&[&secret, &target], false).0, demands[4].0);
    }
}
