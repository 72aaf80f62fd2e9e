use std::sync::Arc;

use aesp_catalog::{Compiled, Contract};
use aesp_policy::{
    CallName, Context, Decision, Demand, History, Inquiries, Pending, Permit, PolicyArguments, Remote,
};
use aesp_proto::{Error, ErrorCode, SessionId, v1::InvokeRequest};
use serde_json::Value;
use sha2::{Digest, Sha256};
use tokio::time::Instant;

use crate::{
    Caller, Calls, View,
    admitted::{Admitted, session_invalid},
    approved::Approved,
    past::Before,
    request::CallRequest,
};

/// A call whose arguments satisfy the contract.
#[derive(Debug)]
pub(crate) struct Validated {
    pub(crate) admitted: Admitted,
    pub(crate) contract: Arc<Compiled>,
    pub(crate) arguments: Arc<Value>,
    /// Tells a repeat from another call.
    pub(crate) digest: [u8; 32],
    pub(crate) deadline: Instant,
    /// What somebody has approved of it, where a policy wants that.
    pub(crate) approved: Option<Approved>,
    /// What its session did before, where a policy looks at that.
    pub(crate) before: Option<Before>,
}

/// A call that policy permits to be started, by the view of `admitted`.
#[derive(Debug)]
pub(crate) struct Permitted {
    pub(crate) validated: Validated,
    pub(crate) permit: Permit,
    pub(crate) standing: Arc<Standing>,
}

/// What the right to a call depends on: enough to decide it anew, wherever the call is at that moment.
#[derive(Debug)]
pub(crate) struct Standing {
    pub(crate) caller: Caller,
    /// The caller for whom a Runtime acts.
    pub(crate) behalf: Option<Caller>,
    pub(crate) session: SessionId,
    pub(crate) depth: u32,
    pub(crate) contract: Arc<Compiled>,
    /// The visible arguments that are recorded.
    pub(crate) visible: PolicyArguments,
    /// All of them: a policy that comes while the call runs may read others.
    arguments: Arc<Value>,
    /// What somebody has approved of it.
    approved: Vec<Demand>,
    /// What the session did before.
    before: Option<Arc<History>>,
    /// What remote decision points have said of it.
    inquiries: Inquiries,
}

/// Why there is no permit.
#[derive(Debug)]
pub(crate) enum Refused {
    Denied(Error),
    /// Somebody must approve the call first.
    Pending(Box<Pending>),
}

impl From<Error> for Refused {
    fn from(error: Error) -> Self {
        Self::Denied(error)
    }
}

impl From<Refused> for Error {
    fn from(refused: Refused) -> Self {
        match refused {
            Refused::Denied(error) => error,
            Refused::Pending(wanted) => wanted.into_denied().into(),
        }
    }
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

    fn standing(&self) -> Result<Standing, Error> {
        let admitted = &self.admitted;
        Ok(Standing {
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

/// Returns the digest that tells a repeat from another call: SHA-256 over tool, version and canonical arguments, then what the caller answers, if it
/// was asked something. `written` is the text of `arguments`.
pub(crate) fn digest(contract: &Contract, arguments: &Value, written: &[u8], inputs: &[u8]) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in [contract.name().as_bytes(), contract.version().to_string().as_bytes()] {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    // RFC 8785, so that the order of keys and the spelling of numbers make no difference.
    hash.update(serde_jcs::to_vec(arguments).expect("a JSON value serialises"));
    // The canonical form is the same for 2^53 and 2^53 + 1, which may name two accounts.
    if aesp_catalog::has_wide_number(written) {
        hash.update(written);
    }
    hash.update(inputs);
    hash.finalize().into()
}

impl Calls {
    /// Tells whether this node, by its own view of the rights, may hand the caller a part of a call that another node makes for
    /// it. Tools that exist for one session only, and calls on behalf of others, are known to that node alone.
    ///
    /// # Errors
    /// The refusal; `SERVICE_UNAVAILABLE` when only the other node could tell.
    pub async fn may_pass_on(&self, caller: &Caller, request: InvokeRequest) -> Result<(), Error> {
        self.check_lease()?;
        self.access().authenticator.recheck(caller).await?;
        let request = CallRequest::parse(request, &caller.source().correlation_id)?;
        let view = self.views().get(caller.tenant()).await?;
        let found = view.catalog.find_for(request.session, &request.tool, request.version.as_deref());
        let unknown = || {
            Error::new(ErrorCode::ServiceUnavailable, "rights changed while the call ran")
                .remedy("call again with the same invocation_id")
        };
        let contract = found.filter(|_| request.on_behalf_of.is_none()).ok_or_else(unknown)?;
        let arguments = contract.check_arguments(&request.arguments)?;
        let before = if view.policy.looks_back() {
            let name = CallName::new(
                request.invocation.as_str(),
                &digest(contract.contract(), &arguments, &request.arguments, &request.inputs),
            );
            Some(self.stored_past(caller.tenant(), request.session, name).await?)
        } else {
            None
        };
        let standing = Standing {
            caller: caller.clone(),
            behalf: None,
            session: request.session,
            depth: 0,
            contract: Arc::clone(contract),
            visible: contract.policy_arguments(&arguments)?,
            arguments: Arc::new(arguments),
            approved: Vec::new(),
            before,
            inquiries: Inquiries::default(),
        };
        match standing.decide(self, &view, standing.before.as_deref()).await {
            // INVARIANT R1: a decision point may have taken its time.
            Ok(_)
                if view.policy.asks_others()
                    && !self.views().get(caller.tenant()).await?.same_rights(&view) =>
            {
                Err(unknown())
            }
            Ok(_) => self.check_lease(),
            // What was approved of it, the other node knows.
            Err(Refused::Pending(_)) => Err(unknown()),
            Err(Refused::Denied(error)) => Err(error),
        }
    }
}

impl Standing {
    /// Decides again if rights have changed since `view`; returns the new permit with the view that it was decided by.
    pub(crate) async fn recheck(
        &self,
        calls: &Calls,
        view: &View,
    ) -> Result<Option<(Permit, Arc<View>)>, Error> {
        let mut renewed: Option<(Permit, Arc<View>)> = None;
        // Until nothing has changed while it was decided: that may wait for the store, and for decision points.
        loop {
            // INVARIANT S1, R1: a node without a lease neither knows whose the session is nor which rights are in force.
            calls.check_lease()?;
            // INVARIANT R1: nothing of a session goes out when its end has returned.
            if !calls.sessions().lives(self.caller.tenant(), self.session).await? {
                return Err(session_invalid());
            }
            let current = calls.views().get(self.caller.tenant()).await?;
            if current.same_rights(renewed.as_ref().map_or(view, |(_, by)| by)) {
                return Ok(renewed);
            }
            renewed = Some((Box::pin(self.renew(calls, &current)).await?, current));
        }
    }

    /// Decides by `view`, of which nothing is known to be as it was.
    pub(crate) async fn renew(&self, calls: &Calls, view: &View) -> Result<Permit, Error> {
        calls.access().authenticator.recheck(&self.caller).await?;
        if let Some(behalf) = &self.behalf {
            calls.access().authenticator.recheck(behalf).await?;
        }
        let contract = self.contract.contract();
        let offered = view.catalog.find(contract.name(), Some(&contract.version().to_string()));
        if !self.contract.is_development()
            && offered.is_none_or(|offered| offered.contract().digest() != contract.digest())
        {
            let error =
                Error::new(ErrorCode::ToolNotFound, "the tool's contract was retired while the call ran");
            return Err(error);
        }
        // Who takes a credential back, takes back what is done with it.
        self.credential(calls).await?;
        let (tenant, session) = (self.caller.tenant(), self.session);
        // When it began, no policy may have looked at what the session did.
        let now =
            if self.before.is_none() { calls.past_of(&view.policy, tenant, session).await? } else { None };
        Ok(self.decide(calls, view, self.before.as_deref().or(now.as_deref())).await?)
    }

    /// Decides `tool.invoke` by `view`.
    async fn decide(&self, calls: &Calls, view: &View, before: Option<&History>) -> Result<Permit, Refused> {
        calls.consult(&view.policy, &self.inquiries, || drop(self.decide_now(calls, view, before))).await;
        self.decide_now(calls, view, before)
    }

    /// Decides by what remote decision points have said so far.
    fn decide_now(&self, calls: &Calls, view: &View, before: Option<&History>) -> Result<Permit, Refused> {
        let resource = self.contract.resource(self.caller.tenant());
        let ask = |caller: &Caller| {
            let context = Context {
                arguments: Some(&self.visible),
                call: Some(self.contract.call_arguments(&self.arguments)),
                history: before,
                depth: self.depth,
                approved: &self.approved,
                remote: Remote::Asked(&self.inquiries),
                ..calls.access().context(caller, Some(self.session))
            };
            match calls.access().decision_in(view, caller, "tool.invoke", &resource, context)? {
                Decision::Pending(pending) => Err(Refused::Pending(Box::new(pending))),
                decision => Ok(decision.into_permit().map_err(Error::from)?),
            }
        };
        let Some(behalf) = &self.behalf else { return ask(&self.caller) };
        match (ask(behalf), ask(&self.caller)) {
            (Err(Refused::Pending(wanted)), Err(Refused::Pending(other))) => {
                Err(Refused::Pending(Box::new(wanted.and(*other))))
            }
            (Err(Refused::Pending(_)), Err(denied)) => Err(denied),
            (Err(refused), _) => Err(refused),
            // Of a permit that an emergency override gives, whoever's it is, the use is put on record.
            (Ok(granted), Ok(own)) if own.emergency().is_none() && granted.emergency().is_some() => {
                Ok(granted)
            }
            (Ok(_), own) => own,
        }
    }
}
