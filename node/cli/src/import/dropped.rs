//! Says what an import's new versions don't keep of the active ones.

use std::collections::HashMap;

use aesp_proto::v1;
use aesp_sdk::Client;

use crate::{context::Context, failure::Failure, page};

type Contract = v1::EnterpriseToolContract;

/// Prints a note for each draft that replaces or drops something of its name's highest active version.
pub(super) async fn note(
    ctx: &Context,
    client: &Client,
    tenant_id: &str,
    imported: &[Contract],
) -> Result<(), Failure> {
    // The drafts at the end of an abridged answer have no content to compare.
    let is_whole_draft =
        |one: &&Contract| one.approval_status() == v1::ContractStatus::Draft && !one.parameters.is_empty();
    let drafts: Vec<_> = imported.iter().filter(is_whole_draft).collect();
    if drafts.is_empty() {
        return Ok(());
    }
    let Ok(active) = active_by_name(client, tenant_id).await else {
        return ctx
            .console
            .note("the active contracts can't be listed, so the drafts were not compared with them");
    };
    for draft in drafts {
        let Some(earlier) = active.get(&draft.name) else { continue };
        let dropped = dropped(earlier, draft);
        if !dropped.is_empty() {
            ctx.console.note(&format!(
                "{} {} does not keep from {}: {}",
                draft.name,
                draft.contract_version,
                earlier.contract_version,
                dropped.join("; ")
            ))?;
        }
    }
    Ok(())
}

async fn active_by_name(client: &Client, tenant_id: &str) -> Result<HashMap<String, Contract>, Failure> {
    let contracts = page::all(async |page| {
        let request = v1::ListContractsRequest {
            tenant_id: tenant_id.into(),
            status: v1::ContractStatus::Active.into(),
            page,
            ..Default::default()
        };
        let listed = client.catalog().list_contracts(request).await?.into_inner();
        Ok((listed.contracts, listed.next_cursor))
    });
    Ok(contracts.await?.into_iter().map(|one| (one.name.clone(), one)).collect())
}

fn dropped(earlier: &Contract, draft: &Contract) -> Vec<String> {
    let mut dropped = Vec::new();
    if earlier.description != draft.description {
        dropped.push("the description".to_owned());
    }
    if earlier.parameters != draft.parameters {
        dropped.push("the schema of the arguments, with any limits that a reviewer added".to_owned());
    }
    if earlier.return_type != draft.return_type {
        dropped.push("the schema of the result".to_owned());
    }
    for argument in earlier.policy_visible.iter().filter(|one| !draft.policy_visible.contains(one)) {
        dropped.push(format!("the argument {:?} as a {} for policies", argument.path, argument.cedar_type));
    }
    if earlier.offered_to.iter().any(|tenant| !draft.offered_to.contains(tenant)) {
        dropped.push("the tenants that it is offered to (--offer-to)".to_owned());
    }
    let before = earlier.traits.clone().unwrap_or_default();
    let after = draft.traits.clone().unwrap_or_default();
    if !before.credential.is_empty() && before.credential != after.credential {
        dropped.push(format!("the caller's credential {:?} (credential_in, credential)", before.credential));
    }
    if before.may_ask != after.may_ask {
        dropped.push("what it may ask its caller (may_ask)".to_owned());
    }
    dropped
}
