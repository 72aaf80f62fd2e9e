//! Warns of settings that can have no effect, because what they name doesn't exist. They are stored all the same: it may come later.

mod held_calls;

use std::collections::BTreeSet;

use aesp_call::View;
use aesp_catalog::Filter;
use aesp_governance::{Approver, Sort, Workflow};
use aesp_policy::{NameKind, Reference, Role};
use aesp_proto::{Error, PrincipalId, TenantId, nearest, v1::ContractStatus};
use aesp_threat::RuleAlerts;
use tracing::warn;

use super::Base;

/// How many missing names of one setting are looked into: each is compared with every name of its kind.
pub const MAX_MISSING: usize = 20;
/// How many drafts of a tool are searched for a version.
const MAX_DRAFTS: usize = 100;

impl Base {
    /// Returns a warning for each reference of `subject` that names nothing.
    pub async fn unknown_names(
        &self,
        tenant: TenantId,
        subject: &str,
        references: &BTreeSet<Reference>,
    ) -> Vec<String> {
        if references.is_empty() {
            return Vec::new();
        }
        best_effort(Box::pin(self.find_unknown(tenant, subject, references)).await)
    }

    async fn find_unknown(
        &self,
        tenant: TenantId,
        subject: &str,
        references: &BTreeSet<Reference>,
    ) -> Result<Vec<String>, Error> {
        let view = self.views.get(tenant).await?;
        let doubtful: Vec<&Reference> =
            references.iter().filter(|reference| !is_in_view(&view, reference)).collect();
        let by_kind: Vec<&[&Reference]> = doubtful.chunk_by(|a, b| a.kind == b.kind).collect();
        let mut warnings = Vec::new();
        for same_kind in by_kind {
            let names = self.names_of(tenant, &view, same_kind[0].kind).await?;
            let known: Vec<&str> = names.iter().map(String::as_str).collect();
            let missing: Vec<&Reference> =
                same_kind.iter().copied().filter(|one| is_missing(one, &known)).take(MAX_MISSING).collect();
            for reference in missing {
                if reference.kind == NameKind::Principal {
                    warnings.push(principal_warning(&view, subject, reference));
                } else if let Some(warning) = rule_off_warning(subject, reference) {
                    warnings.push(warning);
                } else if !self.has_draft(tenant, reference).await? {
                    warnings.push(reference.warning(subject, &known));
                }
            }
        }
        Ok(warnings)
    }

    async fn names_of(
        &self,
        tenant: TenantId,
        view: &View,
        kind: NameKind,
    ) -> Result<BTreeSet<String>, Error> {
        Ok(match kind {
            NameKind::Tool => view.catalog.all().map(|tool| tool.contract().name().to_owned()).collect(),
            NameKind::Tag => view.catalog.all().flat_map(|tool| tool.contract().tags()).cloned().collect(),
            NameKind::Role => view.policy.roles().iter().map(|role| role.name.clone()).collect(),
            NameKind::Toolset => view.toolsets.names(&view.catalog, &view.servers),
            NameKind::Workflow => {
                let listed = self.store.run(move |tx| {
                    Box::pin(
                        async move { Ok::<_, Error>(aesp_governance::list_workflows(tx, tenant).await?) },
                    )
                });
                let stored = listed.await?.into_iter().map(|(_, workflow)| workflow.name);
                stored.chain([aesp_governance::THREAT_WORKFLOW.to_owned()]).collect()
            }
            NameKind::AlertRule => {
                let listed = self.store.run(move |tx| {
                    Box::pin(async move { Ok::<_, Error>(aesp_alerts::rules(tx, tenant).await?.1) })
                });
                listed.await?.into_iter().map(|rule| rule.form.name).collect()
            }
            NameKind::ToolVersion => {
                let contracts = view.catalog.all().map(|tool| tool.contract());
                contracts.map(|contract| format!("{}@{}", contract.name(), contract.version())).collect()
            }
            NameKind::Provider => self.provider_names(tenant).await?,
            NameKind::DataType => {
                let rules = view.tenant.config().privacy().rules()?;
                rules.detector().types().map(|data| data.name.clone()).collect()
            }
            NameKind::Label => {
                let rules = view.tenant.config().privacy().rules()?;
                rules.detector().types().flat_map(|data| data.labels.clone()).collect()
            }
            // `setting_warnings` and `is_in_view` look these up.
            NameKind::Receiver | NameKind::Principal => BTreeSet::new(),
        })
    }

    async fn provider_names(&self, tenant: TenantId) -> Result<BTreeSet<String>, Error> {
        let listed = self.store.run(move |tx| {
            Box::pin(async move {
                let providers = aesp_federation::list_providers(tx, tenant).await?;
                let directories = aesp_directory::list(tx, tenant).await?;
                let mut names: BTreeSet<String> = providers.iter().map(|one| one.name.to_string()).collect();
                names.insert(aesp_directory::scim::SOURCE.to_owned());
                names.extend(directories.iter().map(|one| one.name.to_string()));
                Ok::<_, Error>(names)
            })
        });
        listed.await
    }

    /// Returns whether a draft has the name, version or tag: controls are often set up before a tool is activated.
    async fn has_draft(&self, tenant: TenantId, reference: &Reference) -> Result<bool, Error> {
        let mut filter = Filter { status: ContractStatus::Draft, ..Filter::default() };
        match (reference.kind, reference.name.strip_suffix('*')) {
            (NameKind::Tool, Some(prefix)) => prefix.clone_into(&mut filter.name_prefix),
            (NameKind::Tool, None) => filter.names = Some(BTreeSet::from([reference.name.clone()])),
            (NameKind::Tag, _) => filter.tag.clone_from(&reference.name),
            (NameKind::ToolVersion, _) => {
                filter.names = Some(BTreeSet::from([tool_of(reference).to_owned()]));
                let page = self.listings.page(&self.store, tenant, filter, None, MAX_DRAFTS).await?;
                let mut drafts =
                    page.contracts.iter().map(|draft| format!("{}@{}", draft.name, draft.contract_version));
                return Ok(drafts.any(|draft| reference.matches(&draft)));
            }
            _ => return Ok(false),
        }
        let page = self.listings.page(&self.store, tenant, filter, None, 1).await?;
        Ok(!page.contracts.is_empty())
    }

    /// Returns the warnings about what a role names.
    pub async fn role_warnings(&self, tenant: TenantId, role: &Role) -> Vec<String> {
        self.unknown_names(tenant, &format!("the role {:?}", role.name), &role.references()).await
    }

    /// Returns the warnings about owners or reviewers.
    pub async fn approver_warnings(
        &self,
        tenant: TenantId,
        subject: &str,
        approvers: &BTreeSet<Approver>,
    ) -> Vec<String> {
        let references: BTreeSet<Reference> = approvers.iter().filter_map(approver_reference).collect();
        self.unknown_names(tenant, subject, &references).await
    }

    /// Returns the warnings about a group's provider.
    pub async fn group_warnings(&self, tenant: TenantId, group: &str) -> Vec<String> {
        let references = BTreeSet::from([Reference::to_provider_of(group)]);
        self.unknown_names(tenant, &format!("the group {group:?}"), &references).await
    }

    /// Returns the warnings about what a workflow names, and about the calls that it holds.
    pub async fn workflow_warnings(&self, tenant: TenantId, workflow: &Workflow) -> Vec<String> {
        // Its names are those of every tenant.
        if workflow.everywhere {
            return Vec::new();
        }
        let Ok(view) = self.views.get(tenant).await else { return Vec::new() };
        let mut references = condition_references(&view, workflow);
        for stage in &workflow.stages {
            let escalated = stage.escalation.iter().flat_map(|(_, approvers)| approvers);
            references.extend(stage.approvers.iter().chain(escalated).filter_map(approver_reference));
        }
        let subject = format!("the workflow {:?}", workflow.name);
        let mut warnings = best_effort(Box::pin(self.unused_for_calls(&view, workflow)).await);
        warnings.extend(self.unknown_names(tenant, &subject, &references).await);
        warnings
    }

    /// Returns the warnings for the value that a key has now. `receivers` are those that the tenant may name.
    pub async fn setting_warnings(&self, tenant: TenantId, key: &str, receivers: &[&str]) -> Vec<String> {
        let Ok(view) = self.views.get(tenant).await else { return Vec::new() };
        let config = view.tenant.config();
        if key == aesp_threat::PROVENANCE {
            return best_effort(Box::pin(self.without_approver(tenant, &view)).await);
        }
        if key == aesp_threat::KNOWN_DESTINATIONS {
            return config.threat().list_warnings();
        }
        if key != aesp_threat::PLAYBOOKS {
            let references = of_kind(NameKind::Tool, &config.named_tools(key));
            return self.unknown_names(tenant, &format!("the setting {key}"), &references).await;
        }
        let playbooks: Vec<_> = config.threat().playbook_names().collect();
        let mut warnings = Vec::new();
        for names in playbooks {
            let subject = format!("the playbook {:?}", names.playbook);
            let (patterns, rules): (Vec<String>, Vec<String>) =
                names.rules.iter().cloned().partition(|name| name.contains('*'));
            warnings
                .extend(self.unknown_names(tenant, &subject, &of_kind(NameKind::AlertRule, &rules)).await);
            for pattern in patterns {
                warnings.push(format!(
                    "{subject} has {pattern:?} in its rules, which take no patterns; name each rule"
                ));
            }
            for receiver in names.receivers {
                if !receivers.contains(&receiver) {
                    warnings.push(Reference::new(NameKind::Receiver, receiver).warning(&subject, receivers));
                }
            }
        }
        let rules = Box::pin(self.rule_alerts(tenant)).await;
        warnings.extend(best_effort(rules.map(|rules| config.threat().playbook_warnings(&rules))));
        warnings
    }

    async fn rule_alerts(&self, tenant: TenantId) -> Result<Vec<RuleAlerts>, Error> {
        let listed = self
            .store
            .run(move |tx| Box::pin(async move { Ok::<_, Error>(aesp_alerts::rules(tx, tenant).await?.1) }));
        let forms = listed.await?.into_iter().map(|rule| rule.form);
        let alerts = forms.map(|form| RuleAlerts {
            labels: form.alert_labels(),
            severity: form.severity.unwrap_or_default(),
            rule: form.name,
        });
        Ok(alerts.collect())
    }
}

/// A change that was made isn't reported as failed for want of its warnings.
fn best_effort(warnings: Result<Vec<String>, Error>) -> Vec<String> {
    warnings.unwrap_or_else(|error| {
        warn!(%error, "failed to check the names in a setting");
        Vec::new()
    })
}

fn of_kind(kind: NameKind, names: &[String]) -> BTreeSet<Reference> {
    names.iter().map(|name| Reference::new(kind, name)).collect()
}

/// Finds the usual case without listing all names.
fn is_in_view(view: &View, reference: &Reference) -> bool {
    match reference.kind {
        _ if reference.name == "*" => true,
        NameKind::Tool => view.catalog.find(&reference.name, None).is_some(),
        NameKind::Role => view.policy.role(&reference.name).is_some(),
        // A tool that doesn't exist needs no second warning.
        NameKind::ToolVersion => view.catalog.find(tool_of(reference), None).is_none(),
        NameKind::Principal => {
            reference.name.parse::<PrincipalId>().is_ok_and(|id| view.identity.active(id).is_some())
        }
        _ => false,
    }
}

/// Returns the tool of a reference to its versions.
fn tool_of(reference: &Reference) -> &str {
    reference.name.split_once('@').map_or(reference.name.as_str(), |(tool, _)| tool)
}

fn approver_reference(approver: &Approver) -> Option<Reference> {
    match approver {
        Approver::Role(role) => Some(Reference::new(NameKind::Role, role)),
        Approver::Group(group) => Some(Reference::to_provider_of(group)),
        Approver::Principal(_) | Approver::Platform(_) | Approver::Owners => None,
    }
}

/// Suggests the id of the principal whose name is nearest.
fn principal_warning(view: &View, subject: &str, reference: &Reference) -> String {
    let active = view.identity.principals().filter(|one| one.is_active());
    let names: Vec<&str> = active.map(|one| one.name.as_str()).collect();
    let given = &reference.name;
    match nearest(given, &names).and_then(|name| view.identity.by_name(name)) {
        Some(meant) => format!(
            "{subject} names the principal {given:?}, but policies name principals by id; did you mean \"{}\", the id of {}?",
            meant.id, meant.name
        ),
        None => reference.warning(subject, &[]),
    }
}

/// Says how to turn on a built-in alert rule that is off by default.
fn rule_off_warning(subject: &str, reference: &Reference) -> Option<String> {
    let name = reference.name.as_str();
    let is_off = reference.kind == NameKind::AlertRule && aesp_alerts::OFF_BY_DEFAULT.contains(&name);
    let remedy = format!("turn it on with [builtin.{name}] in the rule document");
    is_off.then(|| format!("{subject} names the alert rule {name:?}, but that is off; {remedy}"))
}

/// `known` is sorted.
fn is_missing(reference: &Reference, known: &[&str]) -> bool {
    let first = known.partition_point(|name| *name < reference.name.trim_end_matches('*'));
    known.get(first).is_none_or(|name| !reference.matches(name))
}

/// Returns the names in a workflow's conditions, if they can only be those of tools or roles.
fn condition_references(view: &View, workflow: &Workflow) -> BTreeSet<Reference> {
    let is_for = |sorts: &[Sort]| sorts.iter().any(|sort| workflow.sorts.contains(sort));
    if is_for(&[
        Sort::Policy,
        Sort::Configuration,
        Sort::Budget,
        Sort::Workflow,
        Sort::Override,
        Sort::Server,
        Sort::Toolset,
    ]) {
        return BTreeSet::new();
    }
    let of_tools = is_for(&[Sort::Contract, Sort::Call, Sort::Access]);
    let roles = if is_for(&[Sort::Role, Sort::Access]) { view.policy.roles() } else { Vec::new() };
    let kind = if of_tools { NameKind::Tool } else { NameKind::Role };
    let conditions = workflow.stages.iter().map(|stage| &stage.when).chain([&workflow.when]);
    let references = conditions.flat_map(|when| &when.names).map(|name| Reference::new(kind, name));
    references.filter(|reference| !roles.iter().any(|role| reference.matches(&role.name))).collect()
}
