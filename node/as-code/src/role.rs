//! Fetches roles.

use aesp_node_command::{failure::Failure, page};
use aesp_proto::v1;

/// Returns all of a tenant's roles.
pub async fn all(client: &aesp_sdk::Client, tenant_id: &str) -> Result<Vec<v1::Role>, Failure> {
    page::all(async |page| {
        let request = v1::ListRolesRequest { tenant_id: tenant_id.into(), page };
        let listed = client.authorization().list_roles(request).await?.into_inner();
        Ok((listed.roles, listed.next_cursor))
    })
    .await
}
