//! `aesp tool expose`: activates a contract version that exposes its arguments to policies.

use aesp_catalog::{Contract, default_visible};
use aesp_node_as_code::contract::draft_of;
use aesp_proto::{Error, ErrorCode, v1};
use clap::Args;

use super::{context::Context, failure::Failure};

/// How many later patch versions may be taken already.
const MAX_TAKEN: u64 = 100;

#[derive(Args, Debug)]
pub(crate) struct Expose {
    #[command(flatten)]
    contract: crate::named::Named,
    /// Also expose this argument, as String, Long, Boolean, Decimal or `Set<String>`; may be repeated.
    #[arg(long, value_name = "POINTER=TYPE", value_parser = argument)]
    argument: Vec<v1::PolicyVisible>,
}

fn argument(text: &str) -> Result<v1::PolicyVisible, String> {
    let (path, cedar_type) = text.rsplit_once('=').ok_or("write POINTER=TYPE, for example /path=String")?;
    Ok(v1::PolicyVisible { path: path.into(), cedar_type: cedar_type.into(), redacted: true })
}

impl Expose {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut catalog = ctx.client()?.catalog();
        let (name, version) = self.contract.optional()?;
        let argument = self.argument;
        let request = v1::GetContractRequest { tenant_id: ctx.tenant(), name, version, allow_draft: true };
        let before = catalog.get_contract(request).await?.into_inner();
        let mut draft = draft_of(&before);
        draft.policy_visible.retain(|shown| argument.iter().all(|named| named.path != shown.path));
        draft.policy_visible.extend(argument.into_iter().chain([default_visible()]));
        let exposed = Contract::from_draft(&draft, Default::default()).map_err(Error::from)?;
        if exposed.to_wire().policy_visible == before.policy_visible {
            return Err(Failure::local(
                format!("{} {} shows these arguments already", before.name, before.contract_version),
                "name another with --argument POINTER=TYPE",
            ));
        }
        let tenant_id = &before.owner_tenant_id;
        let from = exposed.version();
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
                    "{} {from} stays in service until you retire it: aesp tool retire",
                    before.name
                ))?;
            }
            return ctx.show("EnterpriseToolContract", activated);
        }
        Err(Failure::local(
            format!("the {MAX_TAKEN} versions after {from} are taken"),
            "start from a later one: --contract",
        ))
    }
}
