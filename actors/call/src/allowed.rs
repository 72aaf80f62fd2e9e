//! Takes the flag off the targets that a call's person has allowed.

use aesp_proto::{ContainmentId, Error, PrincipalId};
use aesp_threat::{Allowance, Flag, Mode};

use crate::{Calls, admitted::Admitted};

/// The flags that allowances have taken from a call.
#[derive(Default)]
pub(crate) struct Allowed {
    pub(crate) flags: Vec<Flag>,
    pub(crate) by: Vec<ContainmentId>,
}

impl Admitted {
    /// Returns for whom the call is made.
    pub(crate) fn person(&self) -> PrincipalId {
        self.behalf.as_ref().unwrap_or(&self.caller).person()
    }
}

impl Calls {
    /// Removes the flags of allowed targets. Allowances count only while people may confirm calls.
    pub(crate) async fn remove_allowed(
        &self,
        admitted: &Admitted,
        flags: &mut Vec<Flag>,
    ) -> Result<Allowed, Error> {
        let has_target = flags.iter().any(|flag| flag.target().is_some());
        if !has_target || admitted.view.tenant.config().threat().mode != Mode::Confirm {
            return Ok(Allowed::default());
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
        let mut allowed = Allowed::default();
        for flag in std::mem::take(flags) {
            let key = flag.target().map(|target| Allowance::key_of(&keys, &target.value, &flag.planted));
            if let Some(allowance) = allowances.iter().find(|one| Some(&one.key) == key.as_ref()) {
                allowed.by.push(allowance.id);
                allowed.flags.push(flag);
            } else {
                flags.push(flag);
            }
        }
        Ok(allowed)
    }
}
