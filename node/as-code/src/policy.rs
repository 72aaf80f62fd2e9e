//! Stores policies from files, and fetches the active ones.

pub mod files;

use aesp_node_command::{failure::Failure, page};
use aesp_proto::{Error, ErrorCode, v1};
use aesp_sdk::Client;

use self::files::File;

/// Returns the policy of this name, if there is one.
pub async fn find(client: &Client, tenant_id: &str, name: &str) -> Result<Option<v1::Policy>, Failure> {
    let request = v1::GetPolicyRequest { tenant_id: tenant_id.into(), policy_id: name.into() };
    match client.policies().get_policy(request).await {
        Ok(found) => Ok(Some(found.into_inner())),
        Err(status) if Error::from_status(&status).code() == ErrorCode::PolicyNotFound => Ok(None),
        Err(status) => Err(status.into()),
    }
}

/// Stores a file as a version. Returns that and, unless it is active already, the request that activates it.
pub async fn propose(
    client: &Client,
    tenant_id: &str,
    file: File,
    comment: &str,
    guard_rail: bool,
) -> Result<(tonic::Response<v1::PolicyVersion>, Option<v1::ActivatePolicyRequest>), Failure> {
    let known = find(client, tenant_id, &file.name).await?;
    let request = v1::UpdatePolicyRequest {
        tenant_id: tenant_id.into(),
        version: file.version(),
        name: file.name,
        text: file.text,
        tests: file.tests,
        comment: comment.into(),
        expected_version: Some(known.as_ref().map_or(0, |known| known.version)),
        guard_rail,
        ..Default::default()
    };
    let proposed = client.policies().update_policy(request).await?;
    let v1::PolicyVersion { policy_id, version, policy_version, .. } = proposed.get_ref().clone();
    let is_active = known.is_some_and(|known| known.active_version == version);
    let activation = v1::ActivatePolicyRequest {
        tenant_id: tenant_id.into(),
        policy_id,
        version,
        expected_version: Some(policy_version),
        ..Default::default()
    };
    Ok((proposed, (!is_active).then_some(activation)))
}

/// Returns the active version of each of these policies, with its tests.
pub async fn active(
    client: &Client,
    tenant_id: &str,
    is_wanted: impl Fn(&v1::Policy) -> bool,
) -> Result<Vec<File>, Failure> {
    let tenant_id = tenant_id.to_owned();
    let mut files = Vec::new();
    let policies = page::all(async |page| {
        let request = v1::ListPoliciesRequest { tenant_id: tenant_id.clone(), page };
        let listed = client.policies().list_policies(request).await?.into_inner();
        Ok((listed.policies, listed.next_cursor))
    });
    for policy in policies.await?.into_iter().filter(|policy| policy.enabled && is_wanted(policy)) {
        let request = v1::ListPolicyVersionsRequest {
            tenant_id: tenant_id.clone(),
            policy_id: policy.policy_id.clone(),
        };
        let versions = client.policies().list_policy_versions(request).await?.into_inner().versions;
        let active = versions.into_iter().find(|version| version.version == policy.active_version);
        let tests = active.map(|version| version.tests).unwrap_or_default();
        files.push(File { name: policy.name, text: policy.text, tests });
    }
    Ok(files)
}
