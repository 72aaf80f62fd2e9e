//! Keeps an import's `--activate` from bringing a retired tool back under a new version.

use std::collections::HashSet;

use aesp_proto::v1;
use aesp_sdk::Client;

use crate::{context::Context, failure::Failure, page};

type Contract = v1::EnterpriseToolContract;

/// Takes out and returns the drafts of tools that have a retired version and none in service. Prints a note for each.
pub(super) async fn set_aside(
    ctx: &Context,
    client: &Client,
    tenant_id: &str,
    imported: &mut Vec<Contract>,
) -> Result<Vec<Contract>, Failure> {
    let retired = retired_tools(client, tenant_id).await?;
    let is_held =
        |one: &Contract| one.approval_status() == v1::ContractStatus::Draft && retired.contains(&one.name);
    let held: Vec<_> = imported.iter().filter(|one| is_held(one)).cloned().collect();
    imported.retain(|one| !is_held(one));
    let tenant = if tenant_id.is_empty() { String::new() } else { format!(" -t {tenant_id}") };
    for Contract { name, contract_version: version, .. } in &held {
        ctx.console.note(&format!(
            "{name} {version} stays a draft, because the tool was retired; to bring it back: aesp tool activate {name} {version}{tenant}"
        ))?;
    }
    Ok(held)
}

async fn retired_tools(client: &Client, tenant_id: &str) -> Result<HashSet<String>, Failure> {
    let contracts = page::all(async |page| {
        let request = v1::ListContractsRequest { tenant_id: tenant_id.into(), page, ..Default::default() };
        let listed = client.catalog().list_contracts(request).await?.into_inner();
        Ok((listed.contracts, listed.next_cursor))
    });
    let mut retired = HashSet::new();
    let mut in_service = HashSet::new();
    for contract in contracts.await? {
        match contract.approval_status() {
            v1::ContractStatus::Retired => retired.insert(contract.name),
            v1::ContractStatus::Active | v1::ContractStatus::Deprecated => in_service.insert(contract.name),
            _ => continue,
        };
    }
    Ok(&retired - &in_service)
}
