use std::{collections::HashSet, sync::Arc, time::Duration};

use aesp_catalog::{Compiled, Contract, Kind, Traits};
use aesp_policy::{Context, Deadline, Decision, Inquiries, Remote};
use aesp_proto::{Error, ErrorCode, SessionId, v1::ToolSummary};
use aesp_tenant::RuntimeMode;

use crate::{
    Caller, Calls, View,
    access::Granted,
    admitted::{Admitted, Refusal},
    validated::Validated,
};

/// Tools that are decided on before others get their turn on the thread, and the processor time that this may take.
const TURN: usize = 32;
const TURN_TIME: Duration = Duration::from_millis(200);

impl Calls {
    /// Checks the arguments against the contract; in DEVELOPMENT mode one that a Runtime registered for this session, if the
    /// catalogue has none of the name.
    pub(crate) fn validated(&self, admitted: Admitted) -> Result<Validated, Refusal> {
        let request = &admitted.request;
        let session = admitted.session.id;
        if admitted.view.catalog.find_for(session, &request.tool, request.version.as_deref()).is_none()
            && let Some(contract) = self.development_contract(&admitted)
        {
            return admitted.validate_against(contract);
        }
        admitted.validate()
    }

    fn development_contract(&self, admitted: &Admitted) -> Option<Arc<Compiled>> {
        if admitted.view.tenant.config().runtime_mode() != RuntimeMode::Development {
            return None;
        }
        let tools = self.runtimes().development_tools(admitted.caller.tenant(), admitted.session.id);
        let draft = tools.into_iter().find(|draft| draft.name == admitted.request.tool)?;
        let contract = Contract::development(&draft).ok()?;
        self.views().compiler().compile(&contract).ok()
    }

    /// Returns how long a tool may take that a Runtime registered for this session.
    pub(crate) fn development_timeout(
        &self,
        view: &View,
        session: SessionId,
        tool: &str,
    ) -> Option<Duration> {
        if view.tenant.config().runtime_mode() != RuntimeMode::Development {
            return None;
        }
        let tools = self.runtimes().development_tools(view.tenant.id(), session);
        let draft = tools.into_iter().find(|draft| draft.name == tool)?;
        Some(Duration::from_millis(draft.timeout_ms.into()))
    }

    /// Lists the tools, resources or prompts that the caller may call now, and no others.
    ///
    /// # Errors
    /// Those of the view.
    pub async fn tools(
        &self,
        granted: &Granted,
        session: SessionId,
        kind: Kind,
    ) -> Result<Vec<ToolSummary>, Error> {
        let caller = granted.caller();
        let view = self.views().get(caller.tenant()).await?;
        let offered: HashSet<_> = self.runtimes().fulfilled(caller.tenant()).into_iter().collect();
        let past = self.past_of(&view.policy, caller.tenant(), session).await?;
        let inquiries = Inquiries::default();
        let context = Context {
            history: past.as_deref(),
            remote: Remote::Asked(&inquiries),
            ..self.access().context(caller, Some(session))
        };
        let all: Vec<_> = view.catalog.all_for(session).collect();
        // What proposes values is called where these are wanted, and by no model.
        let helpers: HashSet<_> = all
            .iter()
            .filter_map(|one| one.contract().traits().map(|traits| traits.completed_by.as_str()))
            .collect();
        let wanted = |contract: &Contract| contract.kind() == kind && !helpers.contains(contract.name());
        let mut tools: Vec<Arc<Compiled>> = all.iter().map(|&compiled| Arc::clone(compiled)).collect();
        if view.tenant.config().runtime_mode() == RuntimeMode::Development {
            for draft in self.runtimes().development_tools(caller.tenant(), session) {
                let compiled =
                    Contract::development(&draft).and_then(|own| self.views().compiler().compile(&own));
                let Ok(compiled) = compiled else { continue };
                if view.catalog.find(&draft.name, None).is_none() {
                    tools.push(compiled);
                }
            }
        }
        tools.retain(|compiled| wanted(compiled.contract()));
        let mut listed = Vec::new();
        for some in tools.chunks(TURN) {
            let decide = || self.callable(&view, caller, &context, some);
            self.consult(&view.policy, &inquiries, || drop(decide())).await;
            listed.extend(decide()?);
            tokio::task::yield_now().await;
        }
        // INVARIANT R1: rights may have changed meanwhile.
        let current = self.views().get(caller.tenant()).await?;
        if !current.same_rights(&view) {
            listed = self.callable(&current, caller, &context, &listed)?;
        }
        Ok(listed.iter().map(|compiled| summary(compiled, &offered)).collect())
    }

    /// Returns those of the tools that the caller may call.
    fn callable(
        &self,
        view: &View,
        caller: &Caller,
        context: &Context<'_>,
        tools: &[Arc<Compiled>],
    ) -> Result<Vec<Arc<Compiled>>, Error> {
        let (deadline, mut callable) = (Deadline::after(TURN_TIME), Vec::new());
        for tool in tools {
            deadline.check().map_err(|why| {
                Error::new(ErrorCode::PolicyEvaluationFailed, why)
                    .remedy("ask an administrator of the tenant to check its policies")
            })?;
            if self.may_call(view, caller, context.clone(), tool) {
                callable.push(Arc::clone(tool));
            }
        }
        Ok(callable)
    }

    /// Asks what [`Calls::invoke`] would ask, but for the arguments.
    fn may_call(&self, view: &View, caller: &Caller, context: Context<'_>, compiled: &Compiled) -> bool {
        let resource = compiled.resource(caller.tenant());
        let decision = self.access().decision_in(view, caller, "tool.invoke", &resource, context);
        // What somebody must approve can be called: then it is asked for.
        matches!(decision, Ok(Decision::Permit(_) | Decision::Pending(_)))
    }
}

fn summary(compiled: &Compiled, offered: &HashSet<String>) -> ToolSummary {
    let contract = compiled.contract();
    let version = contract.version().to_string();
    ToolSummary {
        name: contract.name().to_owned(),
        description: contract.description().to_owned(),
        parameters_json: contract.parameters().to_string().into_bytes(),
        return_type_json: contract.result().to_string().into_bytes(),
        supports_streaming: contract.supports_streaming(),
        effects: contract.effects().as_str().to_owned(),
        risk: contract.risk().as_str().to_owned(),
        classification: contract.classification().as_str().to_owned(),
        development: contract.is_development(),
        // One for a session is there because a Runtime registered it a moment ago.
        available: contract.is_development() || offered.contains(&format!("{}@{version}", contract.name())),
        version,
        traits: contract.traits().map(Traits::to_wire),
    }
}
