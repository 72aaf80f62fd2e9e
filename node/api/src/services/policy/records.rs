//! The fields of audit events about a policy's life cycle: policy id, version and canary.

use aesp_policy::{Canary, Version};
use aesp_proto::TokenId;
use serde_json::{Value, json};

use crate::services::base::Fields;

/// Names the policy as decisions do, the version concerned, and whom that is tried with.
pub(super) fn fields(id: TokenId, version: Option<&Version>, canary: Option<&Canary>) -> Fields {
    let mut fields = vec![("policy_id".to_owned(), id.to_string())];
    fields.extend(version.map(|version| ("version".to_owned(), version.to_string())));
    fields.extend(canary.map(|canary| ("canary".to_owned(), tried_with(canary).to_string())));
    fields
}

/// Says whom a version is tried with.
pub(super) fn tried_with(canary: &Canary) -> Value {
    json!({ "percent": canary.percent, "principals": canary.principals, "shadow": canary.shadow })
}
