use std::collections::BTreeSet;

use aesp_node_command::failure::Failure;
use aesp_proto::{choice, v1};
use serde::{Deserialize, Serialize};

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "retention.toml";

pub(super) struct Retention;

/// How long audit events are kept. One without days and rules counts as none, so that only `--prune` shortens a retention to the default.
#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Policy {
    #[serde(skip_serializing_if = "Option::is_none")]
    standard_days: Option<u32>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rule: Vec<Rule>,
    #[serde(skip)]
    version: u64,
}

#[derive(Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Rule {
    name: String,
    days: u32,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    types: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    action: String,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    classifications: BTreeSet<String>,
}

impl Policy {
    fn unless_empty(self) -> Vec<Self> {
        if self.standard_days.is_none() && self.rule.is_empty() { Vec::new() } else { vec![self] }
    }
}

impl From<v1::RetentionRule> for Rule {
    fn from(rule: v1::RetentionRule) -> Self {
        Self {
            name: rule.name,
            days: rule.retain_days,
            types: rule.event_types.into_iter().collect(),
            action: rule.action_prefix,
            classifications: rule.classifications.into_iter().collect(),
        }
    }
}

impl From<Rule> for v1::RetentionRule {
    fn from(rule: Rule) -> Self {
        Self {
            name: rule.name,
            event_types: rule.types.into_iter().collect(),
            action_prefix: rule.action,
            classifications: rule.classifications.into_iter().collect(),
            retain_days: rule.days,
        }
    }
}

/// Returns the type's name as the Host stores it.
fn event_type(text: &str) -> Result<String, Failure> {
    let found = choice::wire::<v1::EventType>("EventType", text).ok_or_else(|| {
        let next = "docs/reference/audit-events.md lists the types";
        Failure::usage(format!("{text:?} is not a type of event"), next).about(FILE)
    })?;
    Ok(found.as_str_name().to_owned())
}

impl Kind for Retention {
    type Object = Policy;

    fn name(&self) -> &'static str {
        "retention"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Policy>, Failure> {
        let request = v1::GetRetentionPolicyRequest { tenant_id: tenant.id.clone(), version: 0 };
        let stored = tenant.client.retention().get_retention_policy(request).await?.into_inner();
        let policy = Policy {
            standard_days: stored.standard_days_set.then_some(stored.standard_days),
            rule: stored.rules.into_iter().map(Rule::from).collect(),
            version: stored.version,
        };
        Ok(policy.unless_empty())
    }

    async fn read(&self, _: &Tenant, folder: &Folder) -> Result<Vec<Policy>, Failure> {
        let mut policy: Policy = folder.toml(FILE)?;
        for rule in &mut policy.rule {
            rule.types = rule.types.iter().map(|text| event_type(text)).collect::<Result<_, _>>()?;
            rule.classifications = rule.classifications.iter().map(|name| name.to_uppercase()).collect();
        }
        Ok(policy.unless_empty())
    }

    fn key(&self, _: &Policy) -> String {
        String::new()
    }

    fn text(&self, policy: &Policy) -> String {
        to_toml(policy)
    }

    fn files(&self, policies: &[Policy]) -> Files {
        vec![(FILE.to_owned(), policies.first().map(to_toml).unwrap_or_default())]
    }

    async fn put(&self, tenant: &Tenant, wanted: Policy, held: Option<Policy>) -> Result<(), Failure> {
        let request = v1::SetRetentionPolicyRequest {
            tenant_id: tenant.id.clone(),
            rules: wanted.rule.into_iter().map(Into::into).collect(),
            standard_days: wanted.standard_days,
            expected_version: held.map_or(0, |held| held.version),
            former: Vec::new(),
        };
        tenant.client.retention().set_retention_policy(request).await?;
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Policy) -> Result<(), Failure> {
        self.put(tenant, Policy::default(), Some(held)).await
    }
}
