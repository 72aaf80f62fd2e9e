//! Tells the tools that are new to a tenant from those that were in service before, which stay as its administrators left them.

use std::collections::{HashMap, HashSet};

use aesp_proto::v1;
use aesp_sdk::Client;

use crate::{failure::Failure, page};

/// The versions that were in service or retired before the command ran.
pub(super) struct History {
    /// The highest version of each name.
    versions: HashMap<String, String>,
    tags: HashSet<String>,
}

impl History {
    pub(super) async fn read(client: &Client, tenant: &str) -> Result<Self, Failure> {
        let contracts = page::all(async |page| {
            let request = v1::ListContractsRequest { tenant_id: tenant.into(), page, ..Default::default() };
            let listed = client.catalog().list_contracts(request).await?.into_inner();
            Ok((listed.contracts, listed.next_cursor))
        });
        let mut history = Self { versions: HashMap::new(), tags: HashSet::new() };
        for contract in contracts.await? {
            if contract.approval_status() != v1::ContractStatus::Draft {
                history.versions.insert(contract.name, contract.contract_version);
                history.tags.extend(contract.compliance_tags);
            }
        }
        Ok(history)
    }

    pub(super) fn has_server(&self, name: &str) -> bool {
        self.tags.contains(&format!("server:{name}"))
    }

    /// Takes out of an import what must not be activated, and returns why for each.
    pub(super) fn set_aside(&self, imported: &mut v1::ImportResponse) -> Vec<String> {
        let left = imported.drafts.iter().filter_map(|contract| self.reason_to_leave(contract)).collect();
        imported.drafts.retain(|contract| self.reason_to_leave(contract).is_none());
        left
    }

    fn reason_to_leave(&self, contract: &v1::EnterpriseToolContract) -> Option<String> {
        let name = &contract.name;
        let version = &contract.contract_version;
        match contract.approval_status() {
            v1::ContractStatus::Retired => Some(format!("the tool {name} {version} is retired")),
            // Activating it would bring a retired tool back, or replace a reviewed version as the default.
            v1::ContractStatus::Draft => self.versions.get(name).map(|other| {
                format!("the tool {name} {version} stays a draft, because there is a version {other}")
            }),
            _ => None,
        }
    }
}
