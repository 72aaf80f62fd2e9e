//! `aesp tool tag`: activates a contract version with other tags, or another classification.

use aesp_node_as_code::contract::draft_of;
use aesp_proto::v1;
use clap::{ArgGroup, Args};

use super::{context::Context, failure::Failure, next_patch};

#[derive(Args, Debug)]
#[command(group(ArgGroup::new("change").required(true).multiple(true)))]
pub(crate) struct Tag {
    #[command(flatten)]
    contract: crate::named::Named,
    /// Add this tag; may be repeated.
    #[arg(long, value_name = "TAG", group = "change")]
    add: Vec<String>,
    /// Remove this tag, if the contract has it; may be repeated.
    #[arg(long, value_name = "TAG", group = "change")]
    remove: Vec<String>,
    /// Set the classification, such as CONFIDENTIAL.
    #[arg(long, group = "change")]
    classification: Option<String>,
}

impl Tag {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let (name, version) = self.contract.optional()?;
        let request = v1::GetContractRequest { tenant_id: ctx.tenant(), name, version, allow_draft: true };
        let before = ctx.client()?.catalog().get_contract(request).await?.into_inner();
        let mut draft = draft_of(&before);
        draft.tags.retain(|tag| !self.remove.contains(tag));
        for tag in self.add {
            if !draft.tags.contains(&tag) {
                draft.tags.push(tag);
            }
        }
        if let Some(classification) = self.classification {
            draft.security_classification = classification.to_uppercase();
        }
        if draft == draft_of(&before) {
            ctx.console.note(&format!("{} {} is unchanged", before.name, before.contract_version))?;
            return ctx.show("EnterpriseToolContract", tonic::Response::new(before));
        }
        next_patch::activate(ctx, &before, draft).await
    }
}
