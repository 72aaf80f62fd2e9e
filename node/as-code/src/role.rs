//! Fetches roles, and reads their grants.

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

/// Returns a grant with the kinds of its resources in lower case, as the Host takes them: `TOOL:Search` becomes `tool:Search`.
#[must_use]
pub fn grant(actions: Vec<String>, mut resources: Vec<String>) -> v1::Grant {
    for resource in &mut resources {
        if let Some(colon) = resource.find(':') {
            resource[..colon].make_ascii_lowercase();
        }
    }
    v1::Grant { actions, resources }
}
