//! The tenant that is exported or changed.

use aesp_node_command::{context::Context, failure::Failure};
use aesp_proto::v1;
use aesp_sdk::Client;

/// The tenant that the files describe.
pub(crate) struct Tenant {
    pub(crate) client: Client,
    pub(crate) id: String,
    pub(crate) quotas: v1::Quotas,
}

impl Tenant {
    pub(crate) async fn find(ctx: &Context) -> Result<Self, Failure> {
        let client = ctx.client()?;
        let request = v1::GetTenantRequest { tenant_id: ctx.tenant() };
        let found = client.tenants().get_tenant(request).await?.into_inner();
        Ok(Self { client, id: found.tenant_id, quotas: found.quotas.unwrap_or_default() })
    }

    /// Returns the name of a principal or tenant, or the text itself if it isn't an id that the caller may read.
    pub(crate) async fn name(&self, id: &str) -> Result<String, Failure> {
        let request = v1::GetNamesRequest { tenant_id: self.id.clone(), ids: vec![id.to_owned()] };
        let mut names = self.client.authentication().get_names(request).await?.into_inner().names;
        Ok(names.remove(id).unwrap_or_else(|| id.to_owned()))
    }
}
