//! Lints policies and permissions, statically and against recorded decisions: finds policies that never affected a decision, and unused
//! permissions.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use aesp_audit::Filter;
use aesp_governance::TenantView;
use aesp_policy::{Finding, Flaw, History, Known, Policy, Role};
use aesp_proto::{
    Error, PrincipalId, TenantId, Timestamp,
    v1::{EventType, LintPoliciesRequest, LintPoliciesResponse, PolicyFinding},
};
use aesp_search::{GroupBy, Question};

use super::{
    simulation::{ACTION, Range, Scanned, moment, recorded},
    visibility,
};
use crate::Analyser;

/// Parts of a count that one answer adds up.
const PARTS: usize = 200;

/// Who called which tool.
type Used = HashSet<(PrincipalId, String)>;

impl Analyser {
    /// Decides recorded calls again, the newest first, and finds the policies without which each would have been decided as it was.
    pub async fn replay(
        &self,
        view: &TenantView,
        policies: &[Policy],
        asked: &LintPoliciesRequest,
    ) -> Result<LintPoliciesResponse, Error> {
        let looks_back = view.policy.looks_back();
        let range = Range { start_ms: asked.start_ms, end_ms: asked.end_ms, limit: asked.limit, looks_back };
        // Those that decided alone, and those that said the same as others.
        let mut alone = BTreeSet::<String>::new();
        let mut among = BTreeSet::<String>::new();
        let mut pasts = HashMap::new();
        let in_force = [&*view.policy];
        let looked = recorded(self, view, &in_force, range, |call| {
            let past = pasts.entry(call.session()).or_insert_with(|| looks_back.then(History::default));
            let decision = call.decision(&view.policy, past, &self.entropy);
            match decision.basis().policies.as_slice() {
                [one] => drop(alone.insert(one.to_string())),
                several => among.extend(several.iter().map(ToString::to_string)),
            }
            call.note(past, decision.verdict());
        });
        let Scanned { replayed, not_replayable, cut, oldest_ms, undecided, .. } = looked.await?;
        let idle = policies.iter().filter(|policy| {
            let id = policy.id.to_string();
            decides_calls(policy) && !alone.contains(&id) && !undecided.contains(id.as_str()) && replayed > 0
        });
        let found = idle.map(|policy| {
            let why = if among.contains(&policy.id.to_string()) {
                "whenever it applied, roles or other policies said the same"
            } else {
                "it decided none of the calls"
            };
            PolicyFinding {
                finding: "policy-never-mattered".into(),
                policy_id: policy.id.to_string(),
                policy_name: policy.name.clone(),
                text: format!(
                    "without the policy {:?} no call would have been decided otherwise: {why}",
                    policy.name
                ),
                since_ms: policy.created_at.0,
                ..PolicyFinding::default()
            }
        });
        Ok(LintPoliciesResponse { findings: found.collect(), replayed, not_replayable, cut, oldest_ms })
    }

    /// Finds roles whose holders didn't call the tools that they grant.
    pub async fn unused_permissions(
        &self,
        view: &TenantView,
        asked: &LintPoliciesRequest,
        now: Timestamp,
    ) -> Result<Vec<PolicyFinding>, Error> {
        Ok(unused_permissions(view, &self.used(view.id, asked).await?, now))
    }

    /// Counts who called which tool, over the whole range.
    async fn used(&self, tenant: TenantId, asked: &LintPoliciesRequest) -> Result<Used, Error> {
        let mut question = Question {
            tenant,
            start: moment(asked.start_ms),
            end: moment(asked.end_ms),
            filter: Filter {
                kinds: vec![EventType::ToolInvocation],
                actions: vec![ACTION.into()],
                ..Filter::default()
            },
            by: vec![GroupBy::Principal, GroupBy::Tool],
            cursor: String::new(),
        };
        let mut used = Used::new();
        for _ in 0..PARTS {
            let counted = self.index.statistics(&question).await?;
            let pairs = counted.groups.into_iter().filter_map(|group| Some((group.principal?, group.tool?)));
            used.extend(pairs);
            question.cursor = counted.next_cursor;
            if question.cursor.is_empty() {
                return Ok(used);
            }
        }
        Err(Error::invalid("the audit log has too many events to count in one request")
            .remedy("choose a shorter period with --start and --end"))
    }
}

/// Finds what roles and policies say about themselves.
#[must_use]
pub fn flaws(view: &TenantView, policies: &[Policy], now: Timestamp) -> Vec<PolicyFinding> {
    let contracts: Vec<_> = view.catalog.defaults().map(|compiled| compiled.contract()).collect();
    let known = Known {
        tools: contracts.iter().map(|contract| contract.name()).collect(),
        tags: contracts.iter().flat_map(|contract| contract.tags()).map(String::as_str).collect(),
        is_active: &|who| view.identity.active(who).is_some(),
    };
    let policies: HashMap<_, _> = policies.iter().map(|policy| (policy.id.to_string(), policy)).collect();
    let findings = view.policy.findings(&known, now).into_iter().map(|Finding { source, mut flaw }| {
        if let Flaw::Overruled(by) = &mut flaw
            && let Some(policy) = policies.get(&**by)
        {
            *by = format!("the policy {:?}", policy.name).into();
        }
        let finding = PolicyFinding {
            finding: flaw.as_str().into(),
            text: flaw.to_string(),
            ..PolicyFinding::default()
        };
        match (source.strip_prefix("role:"), policies.get(&*source)) {
            (Some(role), _) => PolicyFinding { role: role.to_owned(), ..finding },
            (None, policy) => PolicyFinding {
                policy_id: source.to_string(),
                policy_name: policy.map(|policy| policy.name.clone()).unwrap_or_default(),
                since_ms: policy.map_or(0, |policy| policy.created_at.0),
                ..finding
            },
        }
    });
    let hidden = visibility::in_service(&view.policy, view).into_iter().map(|hidden| {
        let policy = policies.get(&hidden.policy);
        let calls =
            if hidden.strict { "calls with it are refused" } else { "it decides as if calls had none" };
        PolicyFinding {
            finding: "hidden-argument".into(),
            text: format!("{}, so {calls}; {}", hidden.describe("it"), hidden.remedy),
            policy_name: policy.map(|policy| policy.name.clone()).unwrap_or_default(),
            since_ms: policy.map_or(0, |policy| policy.created_at.0),
            policy_id: hidden.policy,
            tool: hidden.tool,
            argument: hidden.pointer,
            ..PolicyFinding::default()
        }
    });
    hidden.chain(findings).collect()
}

/// Returns whether a policy is about calls of tools, perhaps among others. Only calls are on record with all that is needed to decide again.
fn decides_calls(policy: &Policy) -> bool {
    policy.active.is_some() && (policy.text.contains("\"tool.") || !policy.text.contains("AESP::Action"))
}

/// Finds roles whose holders don't use the tools that it gives them.
fn unused_permissions(view: &TenantView, used: &Used, now: Timestamp) -> Vec<PolicyFinding> {
    let mut holders = BTreeMap::<String, Vec<PrincipalId>>::new();
    for principal in view.identity.principals().filter(|one| one.is_active()) {
        for role in view.policy.roles_of(principal.id, now) {
            holders.entry(role).or_default().push(principal.id);
        }
    }
    let mut found = Vec::new();
    for role in view.policy.roles() {
        let Some(holders) = holders.get(&role.name) else { continue };
        let given = view.catalog.defaults().map(|compiled| compiled.contract());
        let given = given.filter(|contract| aesp_governance::grants_tool(role, contract));
        let given: Vec<_> = given.map(|contract| contract.name().to_owned()).collect();
        if !given.is_empty() {
            found.extend(unused_of(view, role, holders, &given, used));
        }
    }
    found
}

fn unused_of(
    view: &TenantView,
    role: &Role,
    holders: &[PrincipalId],
    given: &[String],
    used: &Used,
) -> Vec<PolicyFinding> {
    let calls = |who: &PrincipalId, tool: &String| used.contains(&(*who, tool.clone()));
    let finding = |finding: &str, text: String| PolicyFinding {
        finding: finding.into(),
        role: role.name.clone(),
        text,
        ..PolicyFinding::default()
    };
    let uses = |who: &&PrincipalId| given.iter().any(|tool| calls(who, tool));
    if !holders.iter().any(|who| uses(&who)) {
        let text = format!(
            "none of the {} who have the role {} called a tool that it gives",
            holders.len(),
            role.name
        );
        return vec![finding("role-never-used", text)];
    }
    let tools = given.iter().filter(|tool| !holders.iter().any(|who| calls(who, tool))).map(|tool| {
        let text = format!("the role {} gives {tool}, and nobody who has it called that", role.name);
        PolicyFinding { tool: tool.clone(), ..finding("tool-never-used", text) }
    });
    let idle = holders.iter().filter(|who| !uses(who)).map(|who| {
        let name = view.name_of(*who);
        let text = format!("{name} has the role {}, and called no tool that it gives", role.name);
        let principal_id = who.to_string();
        PolicyFinding { principal_id, principal_name: name, ..finding("holder-never-used", text) }
    });
    tools.chain(idle).collect()
}
