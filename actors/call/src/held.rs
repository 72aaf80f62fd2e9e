//! Holds a suspect call for approval. This comes after the invocation id, so that the repeat of a call that has run is answered.

use aesp_governance::{Confirmation, HeldTarget, THREAT_WORKFLOW};
use aesp_proto::{ContainmentId, Error, PrincipalId, TenantId};
use aesp_threat::{Action, Allowance, Mode};

use crate::{
    Calls,
    admitted::Refusal,
    approved::{Standing, Wanted},
    cause::{Cause, MAX_TARGETS},
    permitted::Permitted,
    reserved::Reserved,
    suspicion::{Suspicion, demand, with_reason},
};

impl Permitted {
    /// Returns why the call needs an approval, if it does.
    pub(crate) fn suspicion(&self) -> Option<Suspicion> {
        let admitted = &self.validated.admitted;
        let reason = admitted.suspicion()?.reason;
        let causes = admitted.holding_causes();
        let is_contained = admitted.under(Action::RequireApproval).is_some();
        let confirmer = if is_contained { None } else { self.confirmer(&causes) };
        Some(Suspicion { reason, demand: demand(&causes, confirmer.is_some()), confirmer })
    }

    /// Returns the call's person, if the call is held for targets alone and they can log in through a provider or directory.
    fn confirmer(&self, causes: &[&Cause]) -> Option<PrincipalId> {
        let admitted = &self.validated.admitted;
        let is_for_targets = causes.len() <= MAX_TARGETS && causes.iter().all(|cause| cause.target.is_some());
        let needs_approver = !is_for_targets || self.validated.approved.is_some();
        if needs_approver || admitted.view.tenant.config().threat().mode != Mode::Confirm {
            return None;
        }
        let principal = admitted.view.identity.active(admitted.person())?;
        principal.persons.iter().any(|person| person.active && !person.machine).then_some(principal.id)
    }

    /// Notes what releases the call, or else returns the error that names its request.
    async fn release(&mut self, calls: &Calls, suspicion: &Suspicion) -> Result<(), Error> {
        let approved_with_policy =
            self.validated.approved.as_ref().and_then(|approved| approved.threat_demand);
        let mut allowances = Vec::new();
        if approved_with_policy != Some(suspicion.demand) {
            match Box::pin(self.own_request(calls, suspicion)).await? {
                Standing::Approved(approved) => self.further_approvals.push(approved),
                Standing::Allowed(ids) => allowances = ids,
                Standing::Pending(pending) => {
                    return Err(calls.required(&self.validated, &pending, Some(&suspicion.reason)));
                }
            }
        }
        if let Some(inspection) = &mut self.validated.admitted.inspection {
            inspection.allowed_by.extend(allowances);
            // They were recorded when the call was held.
            inspection.holding.clear();
            if let Some(memory) = &inspection.memory {
                Box::pin(memory.release(&inspection.holds)).await?;
            }
        }
        Ok(())
    }

    /// Returns how far the request has come that is about the suspicion alone.
    async fn own_request(&self, calls: &Calls, suspicion: &Suspicion) -> Result<Standing, Error> {
        let confirmation = match suspicion.confirmer {
            Some(person) => Some(self.confirmation(calls, person).await?),
            None => None,
        };
        let wanted = Wanted {
            demands: vec![suspicion.demand],
            requirements: vec![THREAT_WORKFLOW.to_owned()],
            confirmation,
            threat_demand: None,
            in_any_session: self.is_same_in_any_session(),
        };
        calls.standing(&self.validated, wanted).await
    }

    /// Returns whether another session can make this very call. An invocation id and a token mean nothing there.
    ///
    /// Suspicions are kept by principal, so a client that reconnects is released as one without sessions is.
    fn is_same_in_any_session(&self) -> bool {
        let admitted = &self.validated.admitted;
        let has_tokens = admitted.protection.as_ref().is_some_and(|protection| protection.digest.is_some());
        admitted.request.unnamed && !has_tokens
    }

    async fn confirmation(&self, calls: &Calls, person: PrincipalId) -> Result<Confirmation, Error> {
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let keys = calls.store().run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?;
        let mut targets = Vec::new();
        for target in admitted.holding_causes().into_iter().filter_map(|cause| cause.target.as_ref()) {
            let mut add = |planted: &[String], name: String| {
                let key = Allowance::key_of(&keys, &target.destination.value, planted);
                if targets.iter().all(|known: &HeldTarget| known.key != key) {
                    targets.push(HeldTarget { key, name: target.withheld.is_none().then_some(name) });
                }
            };
            if target.is_sent {
                add(&target.planted, format!("{}, to the recipients of one call", target.name()));
                continue;
            }
            add(&[], target.name());
            if !target.planted.is_empty() {
                add(&target.planted, format!("{}, with the links and programs of one edit", target.name()));
            }
        }
        Ok(Confirmation { person, targets })
    }
}

impl Calls {
    /// Returns the person's allowances for the targets, if every target has one.
    pub(crate) async fn allowances_for(
        &self,
        tenant: TenantId,
        confirmation: &Confirmation,
    ) -> Result<Option<Vec<ContainmentId>>, Error> {
        let person = confirmation.person;
        let now = self.access().clock.now();
        let read = self.store().run(move |tx| Box::pin(aesp_threat::allowances_of(tx, tenant, person, now)));
        let allowances = read.await?;
        let id_for =
            |target: &HeldTarget| allowances.iter().find(|one| one.key == target.key).map(|one| one.id);
        Ok(confirmation.targets.iter().map(id_for).collect())
    }
}

impl Reserved {
    pub(crate) async fn hold(self, calls: &Calls, suspicion: Suspicion) -> Result<Self, Refusal> {
        let Self::Run(mut permitted, running) = self else { return Ok(self) };
        // A call with an intent has not looked for an earlier attempt yet.
        let earlier = if permitted.needs_intent() { permitted.earlier(calls).await } else { Ok(None) };
        let error = match earlier {
            Ok(None) => match permitted.release(calls, &suspicion).await {
                Ok(()) => return Ok(Self::Run(permitted, running)),
                Err(error) => with_reason(error, &suspicion.reason),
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

#[cfg(test)]
mod tests {
    use aesp_proto::ErrorCode;

    use super::*;

    #[test]
    fn a_hold_beyond_the_open_requests_has_its_reason_and_needs_no_command() {
        let full = crate::approved::not_requested(aesp_governance::Error::TooMany(50));
        let error = with_reason(full, "a page chose its destination");
        assert_eq!(error.code(), ErrorCode::QuotaExceeded);
        assert!(error.message().starts_with("the call is held because a page chose its destination, but"));
        assert!(error.message().contains("50 requests are open"));
        assert!(error.remediation().unwrap().starts_with("ask an approver"));
    }
}
