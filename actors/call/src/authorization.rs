//! Authorises a running call again whenever permissions change.

use std::sync::Arc;

use aesp_catalog::Compiled;
use aesp_identity::Subject;
use aesp_policy::{
    CallName, Context, Decision, Demand, History, Inquiries, Pending, Permit, PolicyArguments, Remote,
    Spending,
};
use aesp_privacy::Direction;
use aesp_proto::{
    Error, ErrorCode, OauthConnectionId, PrincipalId, SessionId, actions,
    v1::{InvokeRequest, ToolWrapper},
};
use arc_swap::ArcSwapOption;
use serde_json::Value;

use crate::{
    Caller, Calls, View,
    admitted::session_invalid,
    disclosure::{Disclosure, masking_changed},
    protection::{Protection, Released},
    request::{CallRequest, digest},
    toolset::no_such_tool,
};

/// What a call's permission depends on: enough to decide it again, wherever the call is at that moment.
#[derive(Debug)]
pub(crate) struct Authorization {
    pub(crate) caller: Caller,
    /// The caller for whom a Runtime acts.
    pub(crate) behalf: Option<Caller>,
    pub(crate) session: SessionId,
    pub(crate) depth: u32,
    pub(crate) contract: Arc<Compiled>,
    /// What it was called through, in a toolset in search mode.
    pub(crate) wrapper: ToolWrapper,
    /// The visible arguments that are recorded.
    pub(crate) visible: PolicyArguments,
    /// All of them: a policy that comes while the call runs may read others.
    pub(crate) arguments: Arc<Value>,
    /// What somebody has approved of it.
    pub(crate) approved: Vec<Demand>,
    /// What the session did before.
    pub(crate) before: Option<Arc<History>>,
    /// What remote decision points have said of it.
    pub(crate) inquiries: Inquiries,
    /// The personal data in its arguments, if it is scanned.
    pub(crate) released: Option<Arc<Released>>,
    /// How its budgets stood when it began: its own cost doesn't end it.
    pub(crate) budget: Option<&'static str>,
    /// What threat detection flagged it for when it began.
    pub(crate) flags: Vec<&'static str>,
    /// Where its access token is from, once it has one.
    pub(crate) connection: ArcSwapOption<OauthConnectionId>,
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

impl Calls {
    /// Returns whether this node, by its own view of the permissions, may hand the caller a part of a call that another node makes for
    /// it. Tools that exist for one session only, and calls on behalf of others, are known to that node alone. `then` is this node's view from
    /// when it last permitted the call. The caller checks the lease and the view's revisions afterwards.
    ///
    /// # Errors
    /// The refusal; `SERVICE_UNAVAILABLE` when only the other node could decide.
    pub async fn may_pass_on(
        &self,
        caller: &Caller,
        request: InvokeRequest,
        then: Option<&View>,
    ) -> Result<(), Error> {
        self.lease().resume().await?;
        self.access().authenticator.recheck(caller).await?;
        let mut request = CallRequest::parse(request, &caller.source().correlation_id)?;
        let view = self.views().get(caller.tenant()).await?;
        let earlier = then.and_then(|then| then.contract_meant(caller, request.clone()));
        view.resolve(caller, &mut request)?;
        let found = view.contract_for(caller, &request);
        if request.on_behalf_of.is_some() {
            return Err(permissions_changed());
        }
        let contract = found.ok_or_else(permissions_changed)?;
        // INVARIANT R1: in a toolset, the name may now mean another tool than the one that runs.
        let is_same = earlier.is_some_and(|earlier| earlier.contract().name() == contract.contract().name());
        if caller.toolset().is_some() && !is_same {
            return Err(permissions_changed());
        }
        let mut released = None;
        let mut as_sent = None;
        if view.scans(Some(contract)) {
            let tool = contract.contract().name();
            let session = request.session;
            let who = Disclosure {
                calls: self,
                view: &view,
                caller,
                behalf: None,
                session,
                tool,
                contract: Some(contract),
            };
            if view.masks() && !then.is_some_and(|then| who.accepts_masking_of(then)) {
                return Err(masking_changed());
            }
            let mut protection = Protection::begin(who).await?;
            Box::pin(protection.arguments(who, &mut request, true)).await?;
            released = Some(protection.released);
            as_sent = protection.digest;
        }
        let arguments = contract.check_arguments(&request.arguments)?;
        let before = if view.policy.looks_back() {
            let name = CallName::new(
                request.invocation.as_str(),
                &as_sent.unwrap_or_else(|| {
                    digest(contract.contract(), &arguments, &request.arguments, &request.inputs)
                }),
            );
            Some(self.stored_past(caller.tenant(), request.session, name).await?)
        } else {
            None
        };
        let standing = Authorization {
            caller: caller.clone(),
            behalf: None,
            session: request.session,
            depth: 0,
            contract: Arc::clone(contract),
            wrapper: request.wrapper(),
            visible: contract.policy_arguments(&arguments)?,
            arguments: Arc::new(arguments),
            approved: Vec::new(),
            before,
            inquiries: Inquiries::default(),
            released,
            budget: None,
            flags: Vec::new(),
            connection: ArcSwapOption::empty(),
        };
        Box::pin(self.check_any_connection(&view, contract.contract(), caller)).await?;
        standing.check_data(self, &view).await?;
        match standing.decide(self, &view, standing.before.as_deref()).await {
            Ok(_) => Ok(()),
            // What was approved of it, the other node knows.
            Err(Refused::Pending(_)) => Err(permissions_changed()),
            Err(Refused::Denied(error)) => Err(error),
        }
    }
}

impl Authorization {
    /// Decides again if permissions have changed since `view`; returns the new permit with the view that it was decided by.
    pub(crate) async fn recheck(
        &self,
        calls: &Calls,
        view: &View,
    ) -> Result<Option<(Permit, Arc<View>)>, Error> {
        let mut renewed: Option<(Permit, Arc<View>)> = None;
        // Until nothing has changed while it was decided: that may wait for the store, and for decision points.
        loop {
            // INVARIANT S1, R1: a node without a lease neither knows whose the session is nor which permissions are in force.
            calls.lease().resume().await?;
            // INVARIANT R1: nothing of a session goes out when its end has returned.
            if !calls.sessions().lives(self.caller.tenant(), self.session).await? {
                return Err(session_invalid());
            }
            let current = calls.views().get(self.caller.tenant()).await?;
            if current.same_revisions(renewed.as_ref().map_or(view, |(_, by)| by)) {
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
        if let Some(connection) = self.connection.load_full() {
            Box::pin(calls.check_connection(view, contract, self.person(), *connection)).await?;
        }
        self.check_data(calls, view).await?;
        let tenant = self.caller.tenant();
        let session = self.session;
        // When it began, no policy may have looked at what the session did.
        let now =
            if self.before.is_none() { calls.past_of(&view.policy, tenant, session).await? } else { None };
        Ok(self.decide(calls, view, self.before.as_deref().or(now.as_deref())).await?)
    }

    /// Decides `tool.invoke` by `view`.
    pub(crate) async fn decide(
        &self,
        calls: &Calls,
        view: &View,
        before: Option<&History>,
    ) -> Result<Permit, Refused> {
        calls.consult(&view.policy, &self.inquiries, || drop(self.decide_now(calls, view, before))).await;
        self.decide_now(calls, view, before)
    }

    /// Decides by what remote decision points have said so far.
    fn decide_now(&self, calls: &Calls, view: &View, before: Option<&History>) -> Result<Permit, Refused> {
        // INVARIANT R1: what is taken out of a toolset is revoked for the calls that came through it.
        if view.offer_to(&self.caller)?.is_some_and(|offer| !offer.allows(&self.contract, &self.arguments)) {
            return Err(no_such_tool().into());
        }
        view.check_wrapper(self.wrapper, &self.contract)?;
        let resource = self.contract.resource(self.caller.tenant());
        let ask = |caller: &Caller| {
            let context = Context {
                arguments: Some(&self.visible),
                call: Some(self.contract.call_arguments(&self.arguments)),
                history: before,
                found: self.released.as_ref().map(|released| &released.found),
                spending: Spending { budget: self.budget, ..Spending::default() },
                depth: self.depth,
                approved: &self.approved,
                threat_flags: &self.flags,
                remote: Remote::Asked(&self.inquiries),
                ..calls.access().context(caller, Some(self.session))
            };
            match calls.access().decision_in(view, caller, &actions::TOOL_INVOKE, &resource, context)? {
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

impl Authorization {
    fn disclosure<'a>(&'a self, calls: &'a Calls, view: &'a View) -> Disclosure<'a> {
        Disclosure {
            calls,
            view,
            caller: &self.caller,
            behalf: self.behalf.as_ref(),
            session: self.session,
            tool: self.contract.contract().name(),
            contract: Some(&self.contract),
        }
    }

    /// As [`Authorization::recheck`], for output that was masked under `view`.
    pub(crate) async fn recheck_output(&self, calls: &Calls, view: &View) -> Result<(), Error> {
        match self.recheck(calls, view).await? {
            Some((_, now)) if !self.disclosure(calls, &now).accepts_masking_of(view) => {
                Err(masking_changed())
            }
            _ => Ok(()),
        }
    }

    /// Checks that the tool may still have the personal data in the arguments, and that its subjects have a legal basis.
    async fn check_data(&self, calls: &Calls, view: &View) -> Result<(), Error> {
        let Some(released) = &self.released else { return Ok(()) };
        if view.masks() {
            let who = self.disclosure(calls, view);
            let now = who.actions(released.written.iter().map(|(data, _)| data), Direction::Arguments)?;
            let mut holds = released
                .written
                .iter()
                .all(|(data, done)| now[&data.name].passes() || now[&data.name] <= *done);
            for data in &released.restored {
                holds &= who.restores(data)?;
            }
            if !holds {
                return Err(Error::new(
                    ErrorCode::AuthorizationDenied,
                    "the tool may no longer get the personal data in the arguments",
                ));
            }
        }
        self.missing_basis(calls).await?.map_or(Ok(()), Err)
    }

    /// Returns the refusal if a subject of the call lacks a legal basis for one of the contract's purposes.
    pub(crate) async fn missing_basis(&self, calls: &Calls) -> Result<Option<Error>, Error> {
        let subjects = self.released.as_ref().map_or(&[][..], |released| &released.subjects);
        calls.missing_basis(self.caller.tenant(), self.contract.contract(), subjects).await
    }
}

/// Begins the name of a credential that is not stored: the Host says who calls, to whoever the rest of it names.
const AUDIENCE: &str = "audience:";

impl Authorization {
    /// Returns the person for whom the call is made. A nested call is made for that of the outermost one.
    pub(crate) fn person(&self) -> PrincipalId {
        self.behalf.as_ref().unwrap_or(&self.caller).person()
    }

    /// Returns the name of the credential that the contract wants to go with each call.
    pub(crate) fn wants_credential(&self) -> Option<&str> {
        let traits = self.contract.contract().traits()?;
        Some(traits.credential.as_str()).filter(|name| !name.is_empty())
    }

    /// Returns the caller's own credential, if the contract wants one: of an agent that acts for a person, the person's.
    pub(crate) async fn credential(&self, calls: &Calls) -> Result<Option<Arc<str>>, Error> {
        let Some(name) = self.wants_credential() else { return Ok(None) };
        let caller = self.behalf.as_ref().unwrap_or(&self.caller);
        let owner = caller.person();
        let tenant = caller.tenant();
        let now = calls.access().clock.now();
        let wanted = name.to_owned();
        if let Some(audience) = name.strip_prefix(AUDIENCE) {
            let actor = caller.on_behalf_of().map(|_| caller.principal_id());
            let subject = Subject { tenant, principal: owner, actor };
            let token = calls.access().authenticator.tokens.issue_subject(subject, audience, now).map_err(
                |error| {
                    Error::new(
                        ErrorCode::ConfigurationError,
                        "no token can be made for the audience of the tool",
                    )
                    .remedy("have its contract name an audience that is not the Host's own")
                    .because(error)
                },
            )?;
            return Ok(Some(token.as_str().into()));
        }
        let found = calls.store().run(move |tx| {
            let wanted = wanted.clone();
            Box::pin(async move { aesp_identity::use_credential(tx, tenant, owner, &wanted, now).await })
        });
        let missing = || {
            Error::new(
                ErrorCode::AuthorizationDenied,
                format!("the tool needs a credential of yours, {name:?}"),
            )
            .remedy(format!("give the Host one that is valid: aesp credential set {name}"))
        };
        Ok(Some(found.await?.ok_or_else(missing)?))
    }
}

/// The error when this node can't decide on a call that another node runs.
fn permissions_changed() -> Error {
    Error::new(ErrorCode::ServiceUnavailable, "permissions changed while the call ran")
        .remedy("call again with the same invocation_id")
}
