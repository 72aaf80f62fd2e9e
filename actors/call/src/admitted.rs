use std::{sync::Arc, time::Duration};

use aesp_audit::{
    Event,
    fields::{AUTHENTICATION, BEHALF_AUTHENTICATION, CREDENTIAL, DEPTH, PRINCIPAL_RISK},
};
use aesp_catalog::{Compiled, Role};
use aesp_cost::{Covered, Quote};
use aesp_proto::{
    Action, Error, ErrorCode, PrincipalId, Timestamp,
    v1::{EventType, Outcome},
};
use aesp_session::SessionInfo;
use aesp_tenant::CallSlot;
use tokio::{sync::OwnedSemaphorePermit, time::Instant};

use crate::{
    Caller, Calls, View, access::event_of, caller::Means, disclosure::Disclosure, inspection::Inspection,
    protection::Protection, request::CallRequest,
};

/// How deep Runtimes may call on behalf of a caller.
const MAX_DEPTH: u32 = 4;

/// The detail of a refusal that says that the call was not let into its session: this attempt did nothing. The same code comes
/// without it when the session ends under a call that runs.
pub const UNADMITTED: &str = "unadmitted";

/// A call whose session is live and the caller's own, within the tenant's limits. Holds the tenant's call slot.
#[derive(Debug)]
pub(crate) struct Admitted {
    pub(crate) caller: Caller,
    pub(crate) request: CallRequest,
    pub(crate) session: SessionInfo,
    pub(crate) view: Arc<View>,
    pub(crate) depth: u32,
    /// The caller for whom a Runtime acts.
    pub(crate) behalf: Option<Caller>,
    pub(crate) started: Instant,
    /// The same by the wall clock.
    pub(crate) at: Timestamp,
    /// How long it may take from then on. The tenant's limits count on it: what may run on a node that died ends within it.
    pub(crate) lasts: Duration,
    /// Its personal data, once it is scanned.
    pub(crate) protection: Option<Box<Protection>>,
    /// Whether it is to be scanned. Until then nothing of its arguments may be recorded.
    pub(crate) scanned: bool,
    /// Its prices and budgets, once they are known, if it has any.
    pub(crate) priced: Option<Box<Priced>>,
    /// What threat detection knows of it, once it has looked.
    pub(crate) inspection: Option<Box<Inspection>>,
    /// The place within the tenant's limits, free again when the call is over.
    pub(crate) _slot: CallSlot,
    /// The place within the node's limit.
    pub(crate) _place: OwnedSemaphorePermit,
}

/// A call that has a price, or a budget.
#[derive(Debug)]
pub(crate) struct Priced {
    /// Nothing if the tool is free.
    pub(crate) quote: Option<Quote>,
    pub(crate) budgets: Covered,
}

impl Calls {
    /// Admits a call: its session is the caller's (or, for a Runtime, that of the call it works on) and lives, and the
    /// tenant and the node have room for it.
    pub(crate) async fn admit(
        &self,
        mut caller: Caller,
        mut request: CallRequest,
    ) -> Result<Admitted, Error> {
        let started = Instant::now();
        let (behalf, depth) = self.behalf(&caller, &request).await?;
        if let Some(origin) = &behalf {
            caller.join_toolset_of(origin);
        }
        let owner = behalf.as_ref().unwrap_or(&caller).clone();
        let view = self.views().get(caller.tenant()).await?;
        if let Some(refusal) = view.tenant.refuses_calls() {
            return Err(refusal.into());
        }
        let session = self.session_of(&caller, request.session, &owner).await;
        let session = session.map_err(|error| error.detail(UNADMITTED, true))?;
        view.resolve(&caller, &mut request)?;
        let contract = view.contract_for(&caller, &request);
        let scanned = view.scans(contract.map(Arc::as_ref));
        let lasts = self.lasts(&view, contract, &session, &request);
        let now = self.access().clock.now();
        let parties = parties(&caller, &session);
        self.throttles()
            .admit(&view.threats.on_parties(aesp_threat::Action::Throttle, &parties, now), now)?;
        let slot = self.tenants().admit_call(&view.tenant, lasts).await?;
        let place = self.room().take()?;
        if let Some(reader) = contract.filter(|contract| contract.role() == Role::Links) {
            Box::pin(self.check_link(&view, &owner, reader, &request.arguments)).await?;
        }
        Ok(Admitted {
            caller,
            request,
            session,
            view,
            depth,
            behalf,
            started,
            at: now,
            lasts,
            protection: None,
            scanned,
            priced: None,
            inspection: None,
            _slot: slot,
            _place: place,
        })
    }

    /// Returns how long a call may take: the client's own time, or that of the tool's contract.
    fn lasts(
        &self,
        view: &View,
        contract: Option<&Arc<Compiled>>,
        session: &SessionInfo,
        request: &CallRequest,
    ) -> Duration {
        let limit = match contract {
            Some(contract) => contract.contract().timeout(),
            // A tool that there is not is refused in its turn.
            None => self.development_timeout(view, session.id, &request.tool).unwrap_or_default(),
        };
        request.timeout.map_or(limit, |asked| asked.min(limit))
    }

    /// Returns the session if it is this owner's, who acts in it for whom it was created for; another's session looks like none.
    pub(crate) async fn session_of(
        &self,
        caller: &Caller,
        session: aesp_proto::SessionId,
        owner: &Caller,
    ) -> Result<SessionInfo, Error> {
        let info = self.sessions().get(caller.tenant(), session).await?;
        let owned = info.principal == owner.principal_id() && info.on_behalf_of == owner.on_behalf_of();
        if info.tenant != caller.tenant() || !owned {
            return Err(session_invalid());
        }
        Ok(info)
    }

    /// Finds the caller on whose behalf a Runtime calls, by the dispatch that it is working on at this moment.
    async fn behalf(&self, caller: &Caller, request: &CallRequest) -> Result<(Option<Caller>, u32), Error> {
        let Some(dispatch) = request.on_behalf_of else { return Ok((None, 0)) };
        let outer = Box::pin(self.outer_call(caller, request.session, dispatch)).await?.ok_or_else(|| {
            Error::new(ErrorCode::AuthorizationDenied, "this Runtime is not working on that dispatch")
                .remedy("call on behalf of a dispatch only while it runs, with the Runtime's own certificate")
        })?;
        if outer.session != request.session {
            return Err(session_invalid());
        }
        let depth = outer.depth + 1;
        if depth > MAX_DEPTH {
            return Err(Error::new(
                ErrorCode::QuotaExceeded,
                format!("calls are nested deeper than {MAX_DEPTH}"),
            )
            .remedy("return to the caller instead of calling further"));
        }
        Ok((Some(outer.origin), depth))
    }
}

impl Admitted {
    pub(crate) fn disclosure<'a>(&'a self, calls: &'a Calls, contract: &'a Compiled) -> Disclosure<'a> {
        Disclosure {
            calls,
            view: &self.view,
            caller: &self.caller,
            behalf: self.behalf.as_ref(),
            session: self.session.id,
            tool: contract.contract().name(),
            contract: Some(contract),
        }
    }

    /// Returns the action against a threat that one of its parties is under, if there is one.
    pub(crate) fn under(&self, action: aesp_threat::Action) -> Option<&aesp_threat::Measure> {
        let parties = parties(&self.caller, &self.session);
        self.view.threats.on_parties(action, &parties, self.at).first().copied()
    }
}

/// Returns who makes a call and for whom: the caller, which may be a Runtime, the session's owner, and the person whom that acts for.
fn parties(caller: &Caller, session: &SessionInfo) -> [Option<PrincipalId>; 3] {
    [Some(caller.principal_id()), Some(session.principal), session.on_behalf_of]
}

/// A call that was refused, with what its record needs.
#[derive(Debug)]
pub(crate) struct RefusedCall {
    pub(crate) admitted: Admitted,
    pub(crate) error: Error,
}

/// The error of a stage; boxed, because it is large.
pub(crate) type Refusal = Box<RefusedCall>;

impl Admitted {
    /// Ends the call with an error.
    pub(crate) fn refused(self, error: Error) -> Refusal {
        Box::new(RefusedCall { admitted: self, error })
    }
}

/// The one answer for a session that does not exist, has ended, or is another's.
pub(crate) fn session_invalid() -> Error {
    aesp_session::Error::Invalid.into()
}

impl Calls {
    pub(crate) fn event_of(
        &self,
        admitted: &Admitted,
        kind: EventType,
        action: Action,
        outcome: Outcome,
    ) -> Event {
        let caller = &admitted.caller;
        let mut event = event_of(&self.access().entropy, caller, caller.tenant(), kind, &action, outcome);
        event.session = Some(admitted.session.id);
        event.on_behalf_of = admitted.behalf.as_ref().map(Caller::principal_id).or(event.on_behalf_of);
        event.revision = admitted.view.revision;
        event.details.resource = format!("tool:{}", admitted.request.tool);
        event.details.correlation_id.clone_from(&admitted.request.correlation_id);
        event.details.invocation_id = admitted.request.invocation.as_str().to_owned();
        on_circumstances(&mut event, admitted);
        event
    }
}

/// Says what policies could read of the circumstances, and the record has nowhere else.
fn on_circumstances(event: &mut Event, admitted: &Admitted) {
    if admitted.depth > 0 {
        event.details.fields.push((DEPTH.into(), admitted.depth.to_string()));
    }
    if let Means::Token(claims) = admitted.caller.means() {
        event.details.fields.push((CREDENTIAL.into(), claims.token.to_string()));
    }
    if let Some(inspection) = &admitted.inspection {
        inspection.annotate(event);
    }
    let threats = &admitted.view.threats;
    let principal = admitted.caller.principal_id();
    if let score @ 1.. = threats.risk(principal, admitted.at) {
        event.details.risk_score = f64::from(score) / 100.0;
        event.details.fields.push((PRINCIPAL_RISK.into(), score.to_string()));
        event
            .details
            .fields
            .push(("risk_reasons".into(), threats.reasons(principal, admitted.at).join(", ")));
    }
    let behalf = admitted.behalf.as_ref().and_then(Caller::proof);
    for (name, proof) in [(AUTHENTICATION, admitted.caller.proof()), (BEHALF_AUTHENTICATION, behalf)] {
        if let Some(Ok(proof)) = proof.map(serde_json::to_string) {
            event.details.fields.push((name.into(), proof));
        }
    }
}
