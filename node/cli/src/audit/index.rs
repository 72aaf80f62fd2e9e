use aesp_proto::v1;
use clap::Subcommand;

use crate::{context::Context, failure::Failure};

#[derive(Subcommand, Debug)]
pub(crate) enum Index {
    /// Show the progress of the index. Events that are not indexed yet are read from the log.
    #[command(visible_alias = "show")]
    Status,
    /// Rebuild the index from the log, for example after a repair of the store.
    Rebuild,
}

impl Index {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let client = ctx.client()?;
        let tenant_id = ctx.tenant();
        match self {
            Self::Status => {
                let answer = client.audit().get_audit_index(v1::GetAuditIndexRequest { tenant_id }).await?;
                ctx.show("AuditIndex", answer)
            }
            Self::Rebuild => {
                let request = v1::RebuildAuditIndexRequest { tenant_id };
                let answer = client.audit().rebuild_audit_index(request).await?;
                ctx.show("RebuildAuditIndexResponse", answer)
            }
        }
    }
}
