//! Tools that don't exist yet, made up so that a role's grants by name, prefix, version or tag cover them. Pure.

use aesp_policy::{Resource, Role};
use aesp_proto::TenantId;

use super::privileges::CLASSIFICATIONS;

/// No tool has this name, so no rule about one tool applies to it.
pub(super) const UNNAMED: &str = "(any future tool)";
const EFFECTS: [&str; 3] = ["READ_ONLY", "IDEMPOTENT", "NON_IDEMPOTENT"];
const RISKS: [&str; 3] = ["LOW", "MEDIUM", "HIGH"];

#[derive(Debug, PartialEq, Eq)]
pub(super) struct FutureTool {
    name: String,
    version: String,
    tags: Vec<String>,
}

impl FutureTool {
    /// Returns one that only a grant without a name or tag covers.
    pub(super) fn unnamed() -> Self {
        Self { name: UNNAMED.to_owned(), version: "1.0.0".to_owned(), tags: Vec::new() }
    }

    /// Returns one for each name, prefix and tag in the role's own grants, whatever their actions.
    pub(super) fn named_by(role: &Role) -> Vec<Self> {
        let inert = role.inert();
        let resources = role.grants.iter().flat_map(|grant| &grant.resources);
        let matching = resources.map(String::as_str).filter(|resource| !inert.contains(resource));
        matching.filter_map(Self::within).collect()
    }

    fn within(resource: &str) -> Option<Self> {
        if let Some(tag) = resource.strip_prefix("tag:") {
            return Some(Self { tags: vec![tag.to_owned()], ..Self::unnamed() });
        }
        let tool = resource.strip_prefix("tool:")?;
        let (name, versions) = tool.split_once('@').unwrap_or((tool, "1.0.0"));
        Some(Self { name: name.replace('*', UNNAMED), version: version_like(versions), tags: Vec::new() })
    }

    /// Returns it with each classification, effect and risk, since a policy may forbid only some.
    pub(super) fn variants(&self, tenant: TenantId) -> Vec<Resource<'_>> {
        let mut variants = Vec::new();
        for classification in CLASSIFICATIONS {
            for effects in EFFECTS {
                variants.extend(RISKS.map(|risk| Resource::Tool {
                    tenant,
                    name: &self.name,
                    version: &self.version,
                    effects,
                    risk,
                    classification,
                    tags: &self.tags,
                    required_roles: &[],
                    development: false,
                }));
            }
        }
        variants
    }
}

/// Returns a version that a pattern such as `1.*` matches.
fn version_like(pattern: &str) -> String {
    let rest = match pattern.matches('.').count() {
        0 => "1.0.0",
        1 => "0.0",
        _ => "0",
    };
    pattern.replace('*', rest)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use aesp_policy::Grant;

    use super::*;

    #[test]
    fn each_grant_by_name_prefix_version_or_tag_has_a_tool_to_ask_about() {
        let resources =
            ["tool:pay_*", "tag:server:pay", "tool:refund", "tool:wire@2.*", "tool:send@2.3.*", "*"];
        let grant =
            Grant { actions: vec!["tool.invoke".into()], resources: resources.map(String::from).into() };
        let role = Role {
            name: "pay".into(),
            description: String::new(),
            inherits: Vec::new(),
            grants: vec![grant],
            prefixes: BTreeSet::new(),
            built_in: false,
        };
        let tools = FutureTool::named_by(&role.with_prefixes());
        let shown =
            tools.iter().map(|tool| format!("{}@{} [{}]", tool.name, tool.version, tool.tags.join(",")));
        let expected = [
            "pay_(any future tool)@1.0.0 []",
            "(any future tool)@1.0.0 [server:pay]",
            "refund@1.0.0 []",
            "wire@2.0.0 []",
            "send@2.3.0 []",
        ];
        assert_eq!(Vec::from_iter(shown), expected);
        assert_eq!(tools[0].variants(TenantId::PLATFORM).len(), 36);
    }
}
