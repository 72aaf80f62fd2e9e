//! Reserves a call's greatest cost in its budgets. This comes after the invocation id, so that a repeat is answered without money.

use aesp_cost::{Held, Shortfall};
use aesp_policy::Demand;
use aesp_proto::Error;
use sha2::{Digest, Sha256};

use crate::{Calls, admitted::Refusal, permitted::Permitted, reserved::Reserved};

impl Reserved {
    pub(crate) async fn fund(self, calls: &Calls) -> Result<Self, Refusal> {
        let Self::Run(mut permitted, running) = self else { return Ok(self) };
        // A call with an intent has not looked for an earlier attempt, whose hold may be what its budget lacks. It reads only if its
        // budget needs the store anyway.
        if permitted.needs_intent() && !running.is_new() && permitted.earlier_hold.is_none() {
            if permitted.try_reserve_cost(calls) {
                return Ok(Self::Run(permitted, running));
            }
            match Box::pin(permitted.earlier(calls)).await {
                Ok(None) => {}
                Ok(Some(reply)) => {
                    running.never_ran().await;
                    return Ok(Self::Replay(permitted, Box::new(reply)));
                }
                Err(error) => {
                    running.never_ran().await;
                    return Err(permitted.refused(error));
                }
            }
        }
        match permitted.reserve_cost(calls).await {
            Ok(()) => Ok(Self::Run(permitted, running)),
            Err(error) => permitted.replay_or_refuse(calls, running, error).await,
        }
    }
}

impl Permitted {
    pub(crate) fn has_price(&self) -> bool {
        self.validated.admitted.priced.as_ref().is_some_and(|priced| priced.quote.is_some())
    }

    /// Returns whether the leases in this node's memory have covered the call.
    fn try_reserve_cost(&mut self, calls: &Calls) -> bool {
        let Some(priced) = &self.validated.admitted.priced else { return false };
        let Some(quote) = priced.quote.clone() else { return false };
        self.reservation = calls.costs().try_reserve(&priced.budgets, quote).map(Box::new);
        self.reservation.is_some()
    }

    async fn reserve_cost(&mut self, calls: &Calls) -> Result<(), Error> {
        let Some(priced) = &self.validated.admitted.priced else { return Ok(()) };
        let earlier = self.earlier_hold.as_deref().map(Held::read).transpose()?;
        let mut approved = Vec::new();
        while let Some(quote) = priced.quote.clone() {
            let reserved = match &earlier {
                Some(earlier) => {
                    calls.costs().reserve_again(&priced.budgets, quote, &approved, earlier).await
                }
                None => calls.costs().reserve(&priced.budgets, quote, &approved).await,
            };
            match reserved {
                Ok(reservation) => {
                    self.reservation = Some(Box::new(reservation));
                    break;
                }
                Err(Shortfall::NeedsApproval(budget, lack)) => {
                    self.validated.shortfall = Some(lack.message().to_owned());
                    let demand = Demand(Sha256::digest(budget.id.as_bytes()).into());
                    let approval =
                        Box::pin(calls.approval(&self.validated, vec![demand], vec![budget.requirement()]));
                    self.further_approvals
                        .push(approval.await.map_err(|error| error.detail("budget", &budget.name))?);
                    self.validated.shortfall = None;
                    approved.push(budget.id);
                }
                Err(Shortfall::Refused(error)) => return Err(error),
            }
        }
        Ok(())
    }
}
