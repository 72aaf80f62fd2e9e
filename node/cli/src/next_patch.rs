//! Stores a changed contract under its next free patch version, and activates that.

use aesp_catalog::Contract;
use aesp_proto::{Error, ErrorCode, v1};

use super::{context::Context, failure::Failure};

/// How many later patch versions may be taken already.
const MAX_TAKEN: u64 = 100;

/// Activates `draft`, which is the contract `before` with a change.
pub(crate) async fn activate(
    ctx: &Context,
    before: &v1::EnterpriseToolContract,
    mut draft: v1::ContractDraft,
) -> Result<(), Failure> {
    let mut catalog = ctx.client()?.catalog();
    let changed = Contract::from_draft(&draft, Default::default()).map_err(Error::from)?;
    let tenant_id = &before.owner_tenant_id;
    let from = changed.version();
    for step in 1..=MAX_TAKEN {
        draft.version = format!("{}.{}.{}", from.major, from.minor, from.patch.saturating_add(step));
        let request = v1::CreateContractRequest {
            tenant_id: tenant_id.clone(),
            draft: Some(draft.clone()),
            replace_draft: false,
        };
        // The same content again is no change, so the command can be repeated once it is approved.
        let stored = match catalog.create_contract(request).await {
            Ok(stored) if stored.get_ref().approval_status() != v1::ContractStatus::Retired => {
                stored.into_inner()
            }
            Err(status) if Error::from_status(&status).code() != ErrorCode::StateConflict => {
                return Err(status.into());
            }
            _ => continue,
        };
        let request = v1::ActivateContractRequest {
            tenant_id: tenant_id.clone(),
            name: stored.name,
            version: stored.contract_version,
            expected_digest: stored.digest,
            share_percent: 0,
        };
        let activated = catalog.activate_contract(request).await?;
        if before.approval_status() == v1::ContractStatus::Active {
            ctx.console.note(&format!(
                "{name} {from} stays active until you retire it, though a bridge may serve only the new one: \
                 aesp tool retire {name} {from} --reason replaced --tenant {tenant_id}",
                name = before.name
            ))?;
        }
        return ctx.show("EnterpriseToolContract", activated);
    }
    Err(Failure::local(
        format!("the {MAX_TAKEN} versions after {from} are taken"),
        "start from a later one: --contract",
    ))
}
