//! Checks that the subjects of a call have a legal basis for its contract's purposes.

use aesp_catalog::Contract;
use aesp_proto::{Error, ErrorCode, PrincipalId, TenantId};

use crate::Calls;

impl Calls {
    /// Returns the refusal if a basis is missing.
    pub(crate) async fn missing_basis(
        &self,
        tenant: TenantId,
        contract: &Contract,
        subjects: &[PrincipalId],
    ) -> Result<Option<Error>, Error> {
        let purposes = Vec::from_iter(contract.purposes());
        let now = self.access().clock.now();
        let refusal = |message| Error::new(ErrorCode::ComplianceViolation, message);
        if purposes.is_empty() {
            return Ok(None);
        }
        if subjects.is_empty() {
            let pointer = contract.subject_pointers().next().unwrap_or_default();
            let message = "the call names no data subject, so its legal basis can't be checked";
            return Ok(Some(refusal(message.to_owned()).remedy(format!("give the argument {pointer}"))));
        }
        let missing = self
            .store()
            .run_borrowing(|tx| Box::pin(aesp_privacy::missing_basis(tx, tenant, subjects, &purposes, now)));
        Ok(missing.await?.map(|purpose| {
            refusal(format!(
                "the data subject has no consent or other legal basis for the purpose {purpose:?}"
            ))
            .remedy("leave this person out, or have a basis recorded: aesp privacy consent give")
        }))
    }
}
