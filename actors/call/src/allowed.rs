//! Takes the flag off the targets that a call's person has allowed.

use aesp_proto::{ContainmentId, Error, PrincipalId};
use aesp_threat::{Allowance, Flag, Mode};

use crate::{Calls, admitted::Admitted, cause::target_of};

impl Admitted {
    /// Returns for whom the call is made.
    pub(crate) fn person(&self) -> PrincipalId {
        self.behalf.as_ref().unwrap_or(&self.caller).person()
    }
}

impl Calls {
    /// Removes the flags of allowed targets, and returns the allowances. They count only while people may confirm calls.
    pub(crate) async fn remove_allowed(
        &self,
        admitted: &Admitted,
        flags: &mut Vec<Flag>,
    ) -> Result<Vec<ContainmentId>, Error> {
        let has_target = flags.iter().any(|flag| target_of(flag).is_some());
        if !has_target || admitted.view.tenant.config().threat().mode != Mode::Confirm {
            return Ok(Vec::new());
        }
        let tenant = admitted.caller.tenant();
        let person = admitted.person();
        let now = admitted.at;
        let read = self.store().run(move |tx| {
            Box::pin(async move {
                let allowances = aesp_threat::allowances_of(tx, tenant, person, now).await?;
                Ok::<_, Error>((allowances, tx.tenant_keys(tenant).await?))
            })
        });
        let (allowances, keys) = read.await?;
        let mut used = Vec::new();
        flags.retain(|flag| {
            let Some(target) = target_of(flag) else { return true };
            let key = Allowance::key_of(&keys, target, &flag.planted);
            let allowance = allowances.iter().find(|one| one.key == key);
            used.extend(allowance.map(|one| one.id));
            allowance.is_none()
        });
        Ok(used)
    }
}
