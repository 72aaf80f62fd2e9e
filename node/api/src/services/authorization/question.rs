//! Evaluates and explains what the Host would decide for a principal.

use std::collections::HashMap;

use aesp_call::{Granted, View};
use aesp_identity::Principal;
use aesp_policy::{
    Context as Circumstances, Data, Decision, History, Inquiries, Remote, Request as Question, Resource,
    Snapshot,
};
use aesp_proto::{
    Error, ErrorCode, SessionId, TenantId, Timestamp, actions,
    v1::{AuthorizeActionRequest, AuthorizeActionResponse},
};

use super::Authorization;
use crate::services::{explanation, parse};

impl Authorization {
    /// Decides for a principal as the Host would decide, by `policy`. Nothing is done under the decision.
    pub(crate) async fn decide(
        &self,
        policy: &Snapshot,
        view: &View,
        principal: &Principal,
        asked: &AuthorizeActionRequest,
    ) -> Result<Decision, Error> {
        Ok(self.examine(policy, view, principal, asked, false).await?.0)
    }

    /// As [`Authorization::decide`]; if it `quotes`, with the rules whose conditions stand in the way.
    async fn examine(
        &self,
        policy: &Snapshot,
        view: &View,
        principal: &Principal,
        asked: &AuthorizeActionRequest,
        quotes: bool,
    ) -> Result<(Decision, Vec<String>), Error> {
        let tenant = principal.tenant;
        let action = asked.action.as_str();
        let resource = asked.resource.as_str();
        let tool = resource.strip_prefix("tool:").map(|named| named.split_once('@').unwrap_or((named, "")));
        let contract = tool
            .and_then(|(name, version)| view.catalog.find(name, (!version.is_empty()).then_some(version)));
        let data = resource.strip_prefix("data:").map(|class| data(class, &asked.args_json)).transpose()?;
        let given = match (contract, asked.args_json.is_empty() || data.is_some()) {
            (_, true) => None,
            (Some(compiled), false) => Some((compiled, compiled.check_arguments(&asked.args_json)?)),
            (None, false) => return Err(Error::invalid("args_json goes with a tool or data only")),
        };
        let arguments = given.as_ref().map(|(compiled, json)| compiled.policy_arguments(json)).transpose()?;
        let now = self.base.clock.now();
        let flags = threat_flags(&asked.context, contract.is_some())?;
        let risk_score = view.threats.risk(principal.id, now);
        let toolset = asked.context.get("toolset").map(String::as_str);
        let current = Circumstances { threat_flags: &flags, risk_score, toolset, ..Circumstances::at(now) };
        let circumstances = circumstances(&asked.context, current)?;
        let resource = match (resource.split_once(':'), contract) {
            (Some(("tool", _)), Some(compiled)) => compiled.resource(tenant),
            (Some(("tool", _)), None) => {
                return Err(Error::new(ErrorCode::ToolNotFound, "there is no such tool"));
            }
            (Some(("session", id)), _) => {
                let id = aesp_call::session_id(id)?;
                let info = self.sessions.find(tenant, id).await?.ok_or(aesp_session::Error::Invalid)?;
                Resource::Session { id, owner: info.principal, tenant }
            }
            _ if let Some(data) = &data => Resource::Data { tenant, data },
            (Some(("tenant", id)), _) => Resource::Tenant(parse(id)?),
            _ if resource.is_empty() => Resource::Tenant(tenant),
            _ => {
                return Err(Error::invalid(
                    "resource must be tool:NAME, data:CLASS, session:ID or tenant:ID",
                ));
            }
        };
        let past = match circumstances.session {
            Some(session) if policy.looks_back() => self.past(tenant, session).await?,
            _ => History::default(),
        };
        let inquiries = Inquiries::default();
        let question = Question {
            principal: principal.id,
            principal_kind: principal.kind.as_str_name(),
            tenant,
            on_behalf_of: None,
            action,
            resource,
            context: Circumstances {
                arguments: arguments.as_ref(),
                call: given.as_ref().map(|(compiled, json)| compiled.call_arguments(json)),
                history: Some(&past),
                remote: Remote::Asked(&inquiries),
                ..circumstances
            },
        };
        let decide = || aesp_policy::authorize(policy, &self.base.entropy, &question);
        self.calls.consult(policy, &inquiries, || drop(decide())).await;
        let decision = decide();
        let rules = if quotes { aesp_policy::obstacles(policy, &question, &decision) } else { Vec::new() };
        Ok((decision, rules))
    }

    /// Reads what a session did, as far as it is stored.
    async fn past(&self, tenant: TenantId, session: SessionId) -> Result<History, Error> {
        let read = self.base.store.run(move |tx| {
            Box::pin(async move { Ok::<_, Error>(tx.get::<History>(tenant, &session).await?) })
        });
        Ok(read.await?.unwrap_or_default())
    }

    pub(super) async fn asked(
        &self,
        granted: &Granted,
        asked: &AuthorizeActionRequest,
    ) -> Result<AuthorizeActionResponse, Error> {
        let (principal, view) = self.base.principal(granted, &asked.principal_id).await?;
        let caller = granted.caller();
        let tenant = granted.tenant();
        let quotes = self
            .base
            .access
            .would_permit(caller, &actions::POLICY_READ, tenant, Resource::Tenant(tenant))
            .await
            .is_ok();
        let (decision, rules) = self.examine(&view.policy, &view, &principal, asked, quotes).await?;
        let mut changes = explanation::changes(&decision, asked);
        changes.extend(rules);
        if let Some(then) = explanation::without_forbids(&decision, &view.policy) {
            let behind = explanation::changes(&self.decide(&then, &view, &principal, asked).await?, asked);
            changes.extend(behind.iter().map(|change| format!("without these policies, {change}")));
        }
        self.base.access.still(granted).await?;
        let mut answer = describe(decision);
        answer.conditions.extend(changes);
        Ok(answer)
    }
}

/// Reads what is to become of data of a classification.
fn data(classification: &str, json: &[u8]) -> Result<Data, Error> {
    let said = if json.is_empty() { Ok(Data::default()) } else { serde_json::from_slice(json) };
    let said = said.map_err(|_| {
        Error::invalid("the arguments of data are days, toTenant, region, tool and recipient")
    })?;
    Ok(Data { classification: classification.to_owned(), ..said })
}

/// Reads the context's `threatFlags`, which are separated by commas.
fn threat_flags(context: &HashMap<String, String>, is_tool: bool) -> Result<Vec<&'static str>, Error> {
    match context.get("threatFlags").filter(|names| !names.is_empty()) {
        None => Ok(Vec::new()),
        Some(names) if is_tool => aesp_policy::threat_flags(names.split(',')).map_err(Error::invalid),
        Some(_) => Err(Error::invalid("context threatFlags goes with a tool that is in service")),
    }
}

/// Reads the circumstances that a question is asked under: those that policies know, by the names of the published schema.
fn circumstances<'a>(
    context: &HashMap<String, String>,
    mut known: Circumstances<'a>,
) -> Result<Circumstances<'a>, Error> {
    let malformed = |name: &str, form: &str| Error::invalid(format!("context {name} must be {form}"));
    for (name, value) in context {
        match name.as_str() {
            "now" => {
                let millis = value.parse().map_err(|_| malformed(name, "milliseconds since 1970"))?;
                known.now = Timestamp(millis);
            }
            "sourceIp" => {
                known.source_ip = Some(value.parse().map_err(|_| malformed(name, "an IP address"))?);
            }
            "session" => known.session = Some(value.parse().map_err(|_| malformed(name, "a session id"))?),
            "depth" => known.depth = value.parse().map_err(|_| malformed(name, "a number from 0"))?,
            "riskScore" => {
                let score = value.parse().ok().and_then(aesp_policy::risk_score);
                known.risk_score = score.ok_or_else(|| malformed(name, "a number from 0 to 100"))?;
            }
            // `known` borrows them.
            "threatFlags" | "toolset" => {}
            // A circumstance that nobody looks at would make the answer a wrong one.
            _ => {
                let name: String = name.chars().take(64).collect();
                return Err(Error::invalid(format!("unknown policy context key {name:?}"))
                    .remedy("give now, sourceIp, session, toolset, depth, threatFlags or riskScore"));
            }
        }
    }
    Ok(known)
}

pub(crate) fn describe(decision: Decision) -> AuthorizeActionResponse {
    let basis = decision.basis().clone();
    let conditions = match &decision {
        Decision::Permit(permit) => permit.obligations().iter().map(|one| one.text.to_string()).collect(),
        Decision::StepUp(step_up) => vec![format!("authenticate more strongly: {}", step_up.requirement)],
        Decision::Pending(pending) => {
            pending.requirements.iter().map(|one| format!("have it approved: {one}")).collect()
        }
        Decision::Denied(_) => Vec::new(),
    };
    let (authorized, reason) = match decision.into_permit() {
        Ok(_) => (true, String::new()),
        Err(denied) => (false, Error::from(denied).message().to_owned()),
    };
    AuthorizeActionResponse {
        authorized,
        decision_reason: reason,
        applied_policies: basis.policies.iter().map(ToString::to_string).collect(),
        conditions,
        decision_id: basis.decision.to_string(),
        revision: basis.revision.0,
        ..AuthorizeActionResponse::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(name: &str, value: &str) -> Result<Circumstances<'static>, Error> {
        circumstances(&HashMap::from([(name.to_owned(), value.to_owned())]), Circumstances::at(Timestamp(7)))
    }

    #[test]
    fn circumstances_are_what_policies_know() {
        assert_eq!(of("depth", "2").unwrap().depth, 2);
        assert_eq!(of("depth", "2").unwrap().now, Timestamp(7));
        assert_eq!(of("now", "5").unwrap().now, Timestamp(5));
        assert_eq!(of("sourceIp", "192.0.2.1").unwrap().source_ip.unwrap().to_string(), "192.0.2.1");
        assert_eq!(of("riskScore", "80").unwrap().risk_score, 80);
        assert!(of("riskScore", "101").is_err());
        let flagged = HashMap::from([("threatFlags".to_owned(), "indicator, Destination".to_owned())]);
        assert_eq!(threat_flags(&flagged, true).unwrap(), ["indicator", "destination"]);
        assert!(threat_flags(&flagged, false).is_err());
        for (name, value) in
            [("source_ip", "192.0.2.1"), ("sourceIp", "x"), ("depth", "-1"), ("session", "s")]
        {
            assert!(of(name, value).is_err(), "{name}={value}");
        }
    }
}
