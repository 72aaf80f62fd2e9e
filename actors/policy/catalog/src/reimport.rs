//! Imports a tool whose version may be stored already.

use aesp_proto::TenantId;
use aesp_storage::Transaction;
use serde_json::json;

use crate::{
    Contract, Error, Origin, Status, StoredContract, WITHHOLD_TAG,
    contract::{SHAPE_TAG, SOURCE_TAG, server_in},
    create_draft, difference,
    inherit::inherit,
    read::{predecessor, versions},
    upgrade::next_version,
};

/// Stores an imported draft, with the tags and other settings of the tool's current version.
///
/// If its version is stored for the same tool of the server, returns that instead: a reviewer may have edited it, an
/// earlier release may have made it, or the server's defaults may differ at each start.
///
/// # Errors
/// [`Error::ToolChanged`]; [`Error::NoCredential`]; [`Error::VersionTaken`] if the stored contract lacks a tag, tenant, question or given timeout of this one; as
/// [`create_draft`].
pub async fn import_draft(
    tx: &Transaction,
    owner: TenantId,
    contract: &Contract,
    origin: Origin,
    timeout_given: bool,
) -> Result<StoredContract, Error> {
    let Some(row) = predecessor(tx, owner, contract).await? else {
        return create_draft(tx, owner, contract, origin).await;
    };
    let stored = row.contract();
    // A contract without a fingerprint is the stored one only if it has the same content, with what it inherited.
    if stored.version() != contract.version() || contract.source().is_none() {
        return create_draft(tx, owner, &inherit(contract, &stored, timeout_given)?, origin).await;
    }
    let name = contract.name().to_owned();
    let version = contract.version().to_string();
    if stored.source() != contract.source()
        && stored.shape().is_none_or(|shape| Some(shape) != contract.shape())
    {
        let output = &contract.result()["properties"]["structuredContent"];
        let entry = json!({
            "description": contract.description(),
            "inputSchema": contract.parameters(),
            "outputSchema": contract.result()["required"].get(1).map(|_| output),
        });
        return Err(match difference(&stored, &entry.to_string()) {
            Some(differences) if contract.shape().is_some() => {
                Error::ToolChanged { name, version, differences, advice: advice(tx, owner, contract).await? }
            }
            _ => Error::VersionTaken { name, version },
        });
    }
    // A reviewer may have named another credential.
    if names_credential(contract) && !names_credential(&stored) && row.status != Status::Retired {
        return Err(Error::NoCredential { name, version, advice: advice(tx, owner, contract).await? });
    }
    let proposed = |tag: &&String| {
        ["mcp", WITHHOLD_TAG].contains(&tag.as_str())
            || tag.starts_with(SOURCE_TAG)
            || tag.starts_with(SHAPE_TAG)
    };
    let may_ask =
        |contract: &Contract| contract.traits().map(|traits| traits.may_ask.clone()).unwrap_or_default();
    let has_all_asked_for =
        contract.tags().iter().filter(|tag| !proposed(tag)).all(|tag| stored.tags().contains(tag))
            && stored.offered_to() == contract.offered_to()
            && may_ask(&stored) == may_ask(contract)
            && (!timeout_given || stored.timeout() == contract.timeout());
    if has_all_asked_for { Ok(row) } else { Err(Error::VersionTaken { name, version }) }
}

/// Says how the imported tool gets a version that the rules of compatibility accept.
async fn advice(tx: &Transaction, owner: TenantId, contract: &Contract) -> Result<String, Error> {
    let next = next_version(&versions(tx, owner, contract.name()).await?, contract);
    let import = format!("import it with --contract {next}");
    Ok(match server_in(contract.tags()) {
        Some(server) => format!("run `aesp server upgrade {server}` while its bridge runs, or {import}"),
        None => import,
    })
}

fn names_credential(contract: &Contract) -> bool {
    contract.traits().is_some_and(|traits| !traits.credential.is_empty())
}
