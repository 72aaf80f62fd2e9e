//! Shows names in tables in place of the ids of principals and tenants.

use std::{collections::BTreeSet, time::Duration};

use aesp_proto::{PrincipalId, TenantId, v1};
use aesp_sdk::Client;
use serde_json::Value;

use super::cell::is_document;

/// How long a table waits for names. Without them it shows the ids.
const TIMEOUT: Duration = Duration::from_secs(3);
const IDS_IN_A_REQUEST: usize = 1_000;

/// Replaces the ids in an answer with the names that the caller may read.
pub fn insert(client: &Client, tenant_id: &str, answer: &mut Value) {
    let mut ids = BTreeSet::new();
    each_id(answer, &mut |id| {
        ids.insert(id.clone());
    });
    if ids.is_empty() {
        return;
    }
    let request = v1::GetNamesRequest {
        tenant_id: tenant_id.into(),
        ids: ids.into_iter().take(IDS_IN_A_REQUEST).collect(),
    };
    let asked = async { tokio::time::timeout(TIMEOUT, client.authentication().get_names(request)).await };
    let answered = tokio::task::block_in_place(|| tokio::runtime::Handle::current().block_on(asked));
    let Ok(Ok(found)) = answered else { return };
    each_id(answer, &mut |id| {
        if let Some(name) = found.get_ref().names.get(id) {
            id.clone_from(name);
        }
    });
}

/// Visits every id but that of the object itself, whose name stands beside it.
fn each_id(value: &mut Value, visit: &mut dyn FnMut(&mut String)) {
    match value {
        Value::String(text) if text.parse::<PrincipalId>().is_ok() || text.parse::<TenantId>().is_ok() => {
            visit(text);
        }
        Value::Array(items) => items.iter_mut().for_each(|item| each_id(item, visit)),
        Value::Object(fields) => {
            let has = |name: &str| fields.contains_key(name);
            let own = match (has("name") || has("principal_name"), has("principal_id"), has("quotas")) {
                (true, true, _) => "principal_id",
                (true, false, true) => "tenant_id",
                _ => "",
            };
            for (name, field) in fields {
                if name != own && !is_document(name) {
                    each_id(field, visit);
                }
            }
        }
        _ => {}
    }
}
