//! The stage after policy has permitted a call.

use std::sync::Arc;

use aesp_policy::{Inquiries, Permit};
use aesp_proto::Error;

use crate::{
    Calls,
    authorization::{Authorization, Refused},
    validated::Validated,
};

/// A call that policy permits to be started, by the view of `admitted`.
#[derive(Debug)]
pub(crate) struct Permitted {
    pub(crate) validated: Validated,
    pub(crate) permit: Permit,
    pub(crate) standing: Arc<Authorization>,
}

impl Validated {
    /// Asks for the permit: for the caller and, when a Runtime acts on somebody's behalf, for both.
    pub(crate) async fn permit(self, calls: &Calls) -> Result<Box<Permitted>, Box<(Self, Refused)>> {
        let decided = match self.standing().map(Arc::new) {
            Ok(standing) => {
                let permit = standing.decide(calls, &self.admitted.view, standing.before.as_deref()).await;
                permit.map(|permit| (standing, permit))
            }
            Err(error) => Err(error.into()),
        };
        match decided {
            // In a box: it goes through every stage that waits.
            Ok((standing, permit)) => Ok(Box::new(Permitted { validated: self, permit, standing })),
            Err(refused) => Err(Box::new((self, refused))),
        }
    }

    fn standing(&self) -> Result<Authorization, Error> {
        let admitted = &self.admitted;
        Ok(Authorization {
            caller: admitted.caller.clone(),
            behalf: admitted.behalf.clone(),
            session: admitted.session.id,
            depth: admitted.depth,
            contract: Arc::clone(&self.contract),
            visible: self.contract.policy_arguments(&self.arguments)?,
            arguments: Arc::clone(&self.arguments),
            approved: self.approved.as_ref().map(|approved| approved.demands.clone()).unwrap_or_default(),
            before: self.before.as_ref().map(|before| Arc::clone(&before.history)),
            inquiries: Inquiries::default(),
        })
    }
}

impl Permitted {
    /// Decides again when rights have changed since the permit; returns whether they had.
    ///
    /// INVARIANT R1: called before anything starts on the permit: a dispatch, a stream part, an answer.
    pub(crate) async fn recheck(&mut self, calls: &Calls) -> Result<bool, Error> {
        match self.standing.recheck(calls, &self.validated.admitted.view).await? {
            None => Ok(false),
            Some((permit, view)) => {
                self.permit = permit;
                self.validated.admitted.view = view;
                Ok(true)
            }
        }
    }
}
