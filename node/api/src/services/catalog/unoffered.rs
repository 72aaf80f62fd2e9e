//! Warns of versions that their MCP server doesn't offer. Activating one is allowed, because the server may be about to change.

use std::collections::{BTreeMap, BTreeSet};

use aesp_catalog::{Plan, Unoffered};
use aesp_proto::TenantId;

use super::Catalog;

impl Catalog {
    /// Returns a warning for each of the `activated` versions (`NAME@VERSION`) that its server's last list lacks.
    pub(super) async fn unoffered_warnings(
        &self,
        tenant: TenantId,
        activated: &BTreeSet<String>,
    ) -> Vec<String> {
        let mut warnings = Vec::new();
        for (server, versions) in self.by_server(tenant, activated).await {
            let statuses = self.runtimes.statuses_of_server(tenant, &server).await;
            let compared = Box::pin(self.base.server_tools.unserved(tenant, &server, &statuses)).await;
            // Nothing is known before a bridge has reported, or while bridges disagree.
            let Ok(unserved) = compared else { continue };
            for version in versions.intersection(&unserved) {
                warnings.push(format!(
                    "calls of {version} fail until the server {server} offers that version, which its last list of tools lacks; \
                     to return to what it offers, run aesp server upgrade {server}"
                ));
            }
        }
        warnings
    }

    /// Groups those of the versions that are in service and belong to a server.
    async fn by_server(
        &self,
        tenant: TenantId,
        versions: &BTreeSet<String>,
    ) -> BTreeMap<String, BTreeSet<String>> {
        let mut grouped = BTreeMap::<String, BTreeSet<String>>::new();
        // A change that was made isn't reported as failed for want of its warnings.
        let Ok(view) = self.base.views.get(tenant).await else { return grouped };
        for tool in view.catalog.all() {
            let contract = tool.contract();
            let Some(server) = aesp_servers::names_in(contract.tags()).next() else { continue };
            let version = format!("{}@{}", contract.name(), contract.version());
            if versions.contains(&version) {
                grouped.entry(server.to_owned()).or_default().insert(version);
            }
        }
        grouped
    }
}

/// Returns a warning for each draft that an upgrade leaves although the server doesn't offer it.
pub(super) fn kept_draft_warnings(plan: &Plan) -> Vec<String> {
    let warning = |Unoffered { name, version, .. }: &Unoffered| {
        format!(
            "the draft {name}@{version} stays because it was imported or edited, but the server doesn't offer it; \
             unless the server soon will, reject it: aesp tool retire {name} {version} --reason outdated"
        )
    };
    plan.unoffered.iter().filter(|one| one.is_kept_draft).map(warning).collect()
}
