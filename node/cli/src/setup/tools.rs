//! Separates the tools that are new to a tenant from those that were in service before, which stay as its administrators left them.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use aesp_proto::v1;
use aesp_sdk::Client;

use crate::{failure::Failure, page};

/// The version that this command gives to what it imports.
pub(super) const VERSION: &str = "1.0.0";
/// Begins the tag that names a contract's server.
pub(super) const SERVER_TAG: &str = "server:";

pub(super) type Contract = v1::EnterpriseToolContract;

/// The tenant's contracts before the command ran.
pub(super) struct History {
    /// The versions of each name, the highest last.
    versions: BTreeMap<String, Vec<Contract>>,
}

impl History {
    pub(super) async fn read(client: &Client, tenant: &str) -> Result<Self, Failure> {
        let contracts = page::all(async |page| {
            let request = v1::ListContractsRequest { tenant_id: tenant.into(), page, ..Default::default() };
            let listed = client.catalog().list_contracts(request).await?.into_inner();
            Ok((listed.contracts, listed.next_cursor))
        });
        let mut versions = BTreeMap::<_, Vec<_>>::new();
        for contract in contracts.await? {
            versions.entry(contract.name.clone()).or_default().push(contract);
        }
        Ok(Self { versions })
    }

    /// Returns the versions that were in service or retired.
    pub(super) fn reviewed(&self) -> impl Iterator<Item = &Contract> {
        self.versions.values().flatten().filter(|one| !is_draft(one))
    }

    pub(super) fn has_server(&self, name: &str) -> bool {
        self.reviewed().any(|contract| is_of_server(contract, name))
    }

    /// Returns the servers that have a tool in service.
    pub(super) fn servers_in_service(&self) -> BTreeSet<&str> {
        let in_service = self.reviewed().filter(|one| one.approval_status() != v1::ContractStatus::Retired);
        let tags = in_service.flat_map(|one| &one.compliance_tags);
        tags.filter_map(|tag| tag.strip_prefix(SERVER_TAG)).collect()
    }

    /// Returns whether an import's refusal is that of a tool in service which its server has changed.
    pub(super) fn is_changed(&self, refusal: &v1::ImportRefusal, server: &str) -> bool {
        let Some((of, tool)) = refused_tool(refusal) else { return false };
        let versions = self.versions_of(tool);
        of == server
            && versions.iter().any(|one| is_of_server(one, server) && !is_draft(one))
            && reason_to_ignore_refusal(versions).is_none()
    }

    pub(super) fn has_tool(&self, name: &str) -> bool {
        self.versions_of(name).iter().any(|one| !is_draft(one))
    }

    /// Returns whether the highest active version of one of a server's tools names no caller's credential.
    pub(super) fn uses_shared_credential(&self, server: &str) -> bool {
        let is_active = |one: &&Contract| one.approval_status() == v1::ContractStatus::Active;
        let mut current = self.versions.values().filter_map(|versions| versions.iter().rfind(is_active));
        current.any(|one| {
            is_of_server(one, server) && one.traits.as_ref().is_none_or(|traits| traits.credential.is_empty())
        })
    }

    fn versions_of(&self, name: &str) -> &[Contract] {
        self.versions.get(name).map(Vec::as_slice).unwrap_or_default()
    }

    /// Takes out of an import what must not be activated, and the refusals that an administrator has dealt with. Returns why for each.
    pub(super) fn set_aside(&self, imported: &mut v1::ImportResponse) -> Vec<String> {
        for contract in &mut imported.drafts {
            // An upgrade has replaced it.
            if contract.approval_status() == v1::ContractStatus::Retired
                && let Some(active) = highest_active(self.versions_of(&contract.name))
            {
                contract.clone_from(active);
            }
        }
        let mut left: Vec<_> =
            imported.drafts.iter().filter_map(|contract| self.reason_to_leave(contract)).collect();
        imported.drafts.retain(|contract| self.reason_to_leave(contract).is_none());
        let mut names: HashSet<_> = imported.drafts.iter().map(|contract| contract.name.clone()).collect();
        for refusal in std::mem::take(&mut imported.refused) {
            let versions = refused_tool(&refusal).map(|(_, tool)| self.versions_of(tool)).unwrap_or_default();
            let Some(reason) = reason_to_ignore_refusal(versions) else {
                imported.refused.push(refusal);
                continue;
            };
            left.push(reason);
            // It still counts among the server's active tools.
            let active = highest_active(versions);
            imported.drafts.extend(active.filter(|one| names.insert(one.name.clone())).cloned());
        }
        left
    }

    fn reason_to_leave(&self, contract: &Contract) -> Option<String> {
        let name = &contract.name;
        let version = &contract.contract_version;
        match contract.approval_status() {
            v1::ContractStatus::Retired => Some(format!("the tool {name} {version} is retired")),
            // Activating it would bring a retired tool back, or replace a reviewed version as the default.
            v1::ContractStatus::Draft => {
                let other = &self.versions_of(name).iter().rfind(|one| !is_draft(one))?.contract_version;
                Some(format!("the tool {name} {version} stays a draft, because there is a version {other}"))
            }
            _ => None,
        }
    }
}

/// Returns why it doesn't matter that a tool with these versions differs from its stored [`VERSION`], if it doesn't.
fn reason_to_ignore_refusal(versions: &[Contract]) -> Option<String> {
    let stored = versions.iter().find(|one| one.contract_version == VERSION)?;
    let name = &stored.name;
    let Some(other) = versions.iter().rfind(|one| one.contract_version != VERSION) else {
        let is_retired = stored.approval_status() == v1::ContractStatus::Retired;
        return is_retired.then(|| format!("the tool {name} {VERSION} is retired"));
    };
    let version = &other.contract_version;
    if is_draft(other) {
        return Some(format!(
            "the tool {name} has a draft {version}; to use it: aesp tool activate {name} {version}"
        ));
    }
    Some(format!("the tool {name} has another version, {version}"))
}

/// Returns the server and the tool that a refusal is about, if it is about one tool.
pub(super) fn refused_tool(refusal: &v1::ImportRefusal) -> Option<(&str, &str)> {
    refusal.name.rsplit_once(": ")
}

pub(super) fn is_of_server(contract: &Contract, server: &str) -> bool {
    contract.compliance_tags.iter().any(|tag| tag.strip_prefix(SERVER_TAG) == Some(server))
}

fn highest_active(versions: &[Contract]) -> Option<&Contract> {
    versions.iter().rfind(|one| one.approval_status() == v1::ContractStatus::Active)
}

fn is_draft(contract: &Contract) -> bool {
    contract.approval_status() == v1::ContractStatus::Draft
}
