use std::{sync::Arc, time::Duration};

use aesp_catalog::Compiled;
use aesp_policy::{Act, CallName};
use aesp_session::{Past, Recalled};
use serde_json::Value;
use tokio::time::Instant;

use crate::{
    Calls,
    admitted::{Admitted, Refusal},
    approval::Approved,
    past::Before,
    request::digest,
};

/// A call whose arguments satisfy the contract.
#[derive(Debug)]
pub(crate) struct Validated {
    pub(crate) admitted: Admitted,
    pub(crate) contract: Arc<Compiled>,
    pub(crate) arguments: Arc<Value>,
    /// Distinguishes a repeat from another call.
    pub(crate) digest: [u8; 32],
    pub(crate) deadline: Instant,
    /// What somebody has approved of it, where a policy wants that.
    pub(crate) approved: Option<Approved>,
    /// The names of the policies that want it approved, while that approval is asked for.
    pub(crate) held_by: Vec<String>,
    /// What a budget lacks for it, while that approval is asked for.
    pub(crate) shortfall: Option<String>,
    /// What its session did before, where a policy looks at that.
    pub(crate) before: Option<Before>,
}

impl Admitted {
    /// Checks the arguments against the Host's own schema.
    pub(crate) fn validate_against(self, contract: Arc<Compiled>) -> Result<Validated, Refusal> {
        match contract.check_arguments(&self.request.arguments) {
            Ok(arguments) => {
                // INVARIANT Q1: never longer than what it was admitted for, whatever the tool has become since.
                let timeout = self.lasts.min(contract.contract().timeout());
                let deadline = self.started + timeout.max(Duration::from_millis(1));
                let digest =
                    self.protection.as_ref().and_then(|protection| protection.digest).unwrap_or_else(|| {
                        digest(contract.contract(), &arguments, &self.request.arguments, &self.request.inputs)
                    });
                Ok(Validated {
                    admitted: self,
                    contract,
                    arguments: Arc::new(arguments),
                    digest,
                    deadline,
                    approved: None,
                    held_by: Vec::new(),
                    shortfall: None,
                    before: None,
                })
            }
            Err(error) => {
                let error = match &self.protection {
                    Some(protection) => protection.redact_error(error.into()),
                    None => error.into(),
                };
                Err(self.refused(error))
            }
        }
    }
}

impl Calls {
    /// Finds out what the session did before the call.
    pub(crate) async fn look_back(&self, mut validated: Validated) -> Result<Validated, Refusal> {
        let admitted = &validated.admitted;
        let tenant = admitted.caller.tenant();
        let session = admitted.session.id;
        match self.sessions().recall(tenant, session).await {
            Ok(Recalled { history, turn }) => {
                let name = CallName::new(admitted.request.invocation.as_str(), &validated.digest);
                let seen = history.version();
                let (history, act) = if history.knows(name) {
                    (Arc::new(history.without(name)), None)
                } else {
                    (history, Act::of(name, &validated.contract.resource(tenant)))
                };
                validated.before = Some(Before { history, past: Past { seen, act }, turn: Some(turn) });
                Ok(validated)
            }
            Err(error) => Err(validated.admitted.refused(error.into())),
        }
    }
}
