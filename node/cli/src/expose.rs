//! `aesp tool expose`: activates a contract version that exposes its arguments to policies.

use aesp_catalog::{Contract, default_visible};
use aesp_node_as_code::contract::draft_of;
use aesp_proto::{Error, v1};
use clap::Args;

use super::{context::Context, failure::Failure, next_patch};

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
        next_patch::activate(ctx, &before, draft).await
    }
}
