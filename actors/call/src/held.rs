//! Holds a suspect call for approval. This comes after the invocation id, so that the repeat of a call that has run is answered.

use aesp_policy::Demand;
use aesp_threat::{Action, Mode};
use sha2::{Digest, Sha256};

use crate::{Calls, admitted::Refusal, permitted::Permitted, reserved::Reserved};

/// The name of the workflow that says who approves, if the tenant has one.
const WORKFLOW: &str = "threat";

impl Permitted {
    /// Returns why the call needs an approval, if it does.
    pub(crate) fn suspicion(&self) -> Option<String> {
        let admitted = &self.validated.admitted;
        let reasons = admitted.inspection.as_ref().map_or(&[][..], |inspection| &inspection.reasons);
        if !reasons.is_empty() && admitted.view.tenant.config().threat().mode == Mode::Approve {
            return Some(reasons.join("; "));
        }
        let measure = admitted.under(Action::RequireApproval)?;
        Some(format!("its caller's calls need approval, by {}", measure.id))
    }
}

impl Reserved {
    pub(crate) async fn hold(self, calls: &Calls, suspicion: String) -> Result<Self, Refusal> {
        let Self::Run(mut permitted, running) = self else { return Ok(self) };
        let demand = Demand(Sha256::digest(WORKFLOW).into());
        // A call with an intent has not looked for an earlier attempt yet.
        let earlier = if permitted.needs_intent() { permitted.earlier(calls).await } else { Ok(None) };
        let error = match earlier {
            Ok(None) => match calls.approval(&permitted.validated, vec![demand], vec![WORKFLOW.into()]).await
            {
                Ok(approved) => {
                    permitted.further_approvals.push(approved);
                    return Ok(Self::Run(permitted, running));
                }
                Err(error) => error.detail("threat", suspicion),
            },
            Ok(Some(reply)) => {
                running.never_ran().await;
                return Ok(Self::Replay(permitted, Box::new(reply)));
            }
            Err(error) => error,
        };
        running.never_ran().await;
        Err(permitted.refused(error))
    }
}
