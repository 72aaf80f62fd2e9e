//! The stage after policy has permitted a call.

use std::sync::Arc;

use aesp_connections::Token;
use aesp_cost::Reservation;
use aesp_policy::{Inquiries, Permit};
use aesp_proto::Error;
use arc_swap::ArcSwapOption;

use crate::{
    Calls,
    approval::Approved,
    authorization::{Authorization, Refused},
    disclosure::Disclosure,
    validated::Validated,
};

/// A call that policy permits to be started, by the view of `admitted`.
#[derive(Debug)]
pub(crate) struct Permitted {
    pub(crate) validated: Validated,
    pub(crate) permit: Permit,
    pub(crate) standing: Arc<Authorization>,
    /// Its greatest cost, once that is reserved.
    pub(crate) reservation: Option<Box<Reservation>>,
    /// The approvals of a suspect call, and to go beyond budgets.
    pub(crate) further_approvals: Vec<Approved>,
    /// The reservation that an earlier attempt was seen to hold. This one's intent takes it over.
    pub(crate) earlier_hold: Option<Arc<serde_json::Value>>,
    /// For a server that uses OAuth, once nothing holds the call.
    pub(crate) token: Option<Box<Token>>,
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
            Ok((standing, permit)) => Ok(Box::new(Permitted {
                validated: self,
                permit,
                standing,
                reservation: None,
                further_approvals: Vec::new(),
                earlier_hold: None,
                token: None,
            })),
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
            wrapper: admitted.request.wrapper(),
            visible: self.contract.policy_arguments(&self.arguments)?,
            arguments: Arc::clone(&self.arguments),
            approved: self.approved.as_ref().map(|approved| approved.demands.clone()).unwrap_or_default(),
            before: self.before.as_ref().map(|before| Arc::clone(&before.history)),
            inquiries: Inquiries::default(),
            flags: admitted
                .inspection
                .as_ref()
                .map(|inspection| inspection.flags.clone())
                .unwrap_or_default(),
            released: admitted.protection.as_ref().map(|protection| Arc::clone(&protection.released)),
            budget: admitted.priced.as_ref().and_then(|priced| priced.budgets.state),
            connection: ArcSwapOption::empty(),
        })
    }
}

impl Permitted {
    pub(crate) fn disclosure<'a>(&'a self, calls: &'a Calls) -> Disclosure<'a> {
        self.validated.admitted.disclosure(calls, &self.validated.contract)
    }

    /// Returns the approvals that its intent takes.
    pub(crate) fn approvals(&self) -> Vec<Approved> {
        self.validated.approved.iter().chain(&self.further_approvals).cloned().collect()
    }

    /// Decides again when permissions have changed since the permit; returns whether they had.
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
