//! The stage before validation: masks personal data in the arguments, and puts back the values behind tokens.

use aesp_catalog::{Compiled, MAX_ARGUMENTS_BYTES};
use aesp_proto::{Error, ErrorCode};
use aesp_tenant::Capture;

use crate::{
    Calls,
    admitted::{Admitted, Refusal},
    protection::Protection,
};

/// Who runs the tool.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RunBy {
    Runtime,
    /// The Host can't change what such a tool gets.
    Agent,
}

impl Calls {
    /// Returns the call with the arguments that its tool is to get. The later stages validate and authorise those.
    pub(crate) async fn protected(&self, mut admitted: Admitted, run_by: RunBy) -> Result<Admitted, Refusal> {
        // Validation refuses a call without a contract, and arguments that are too long.
        let Some(contract) = self.contract_of(&admitted) else { return Ok(admitted) };
        if admitted.request.arguments.len() > MAX_ARGUMENTS_BYTES {
            return Ok(admitted);
        }
        match self.protect(&mut admitted, &contract, run_by).await {
            Ok(()) => Ok(admitted),
            Err(error) => Err(admitted.refused(error)),
        }
    }

    async fn protect(
        &self,
        admitted: &mut Admitted,
        contract: &Compiled,
        run_by: RunBy,
    ) -> Result<(), Error> {
        let who = admitted.disclosure(self, contract);
        let mut request = admitted.request.clone();
        let mut protection = Protection::begin(who).await?;
        protection.captures_content = admitted.capture() == Capture::Content;
        let masked = protection.arguments(who, &mut request, run_by == RunBy::Runtime).await;
        // Whom it is about isn't known yet, so nobody could have it erased.
        if masked.is_err() && contract.contract().subject_pointers().next().is_some() {
            protection.captured = Default::default();
        }
        let linked = Box::pin(protection.link_captured_arguments(self)).await;
        admitted.protection = Some(protection);
        if let Err(error) = masked {
            // What is no JSON gets the answer that it gets without a scan.
            return Err(match contract.check_arguments(&admitted.request.arguments) {
                Err(malformed @ aesp_catalog::Error::Malformed { .. }) => malformed.into(),
                _ => error,
            });
        }
        linked?;
        if run_by == RunBy::Agent && request.arguments != admitted.request.arguments {
            return Err(Error::new(
                ErrorCode::PolicyViolation,
                "the arguments have data that must be masked, and the tool runs at the agent",
            )
            .remedy("leave such data out, or have a Runtime run the tool"));
        }
        admitted.request = request;
        Ok(())
    }
}
