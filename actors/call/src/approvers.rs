//! Explains to the platform's operators who decides on a tenant's held calls, since they can't.

use aesp_proto::{Error, ErrorCode, TenantId, Timestamp};

use crate::View;

/// Returns the refusal for an operator of the platform who asks about a tenant's held call.
#[must_use]
pub fn held_call_is_the_tenants(tenant: TenantId) -> Error {
    let message = "only the tenant's own accounts can see its held calls and decide on them";
    Error::new(ErrorCode::TenantAccessDenied, message).remedy(remedy(tenant))
}

/// Returns the warning for an operator of the platform whose list of requests lacks a tenant's held calls.
#[must_use]
pub fn held_calls_are_hidden(tenant: TenantId) -> String {
    format!("held calls are listed only for the tenant's own accounts; {}", remedy(tenant))
}

/// Returns a warning if threat detection holds calls, and the tenant has no administrator to decide on them.
#[must_use]
pub fn no_administrator_decides(view: &View, now: Timestamp) -> Option<String> {
    let holds = view.tenant.config().threat().mode.holds("destination");
    if !holds || view.identity.principals().any(|one| one.is_active() && view.is_administrator(one.id, now)) {
        return None;
    }
    let remedy = remedy(view.tenant.row().id);
    Some(format!(
        "nobody can approve a held call, because the tenant has no administrator of its own; {remedy}"
    ))
}

fn remedy(tenant: TenantId) -> String {
    format!(
        "decide with the key of an account that has the role tenant-admin (--token KEY); if the tenant has none, run: \
         aesp -t {tenant} account create call-approver --role tenant-admin"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_operator_learns_how_to_create_an_approver_in_that_tenant() {
        let tenant = TenantId::from_bytes([1; 16]);
        let command = format!("aesp -t {tenant} account create call-approver --role tenant-admin");
        assert!(held_calls_are_hidden(tenant).ends_with(&command));
        assert_eq!(held_call_is_the_tenants(tenant).code(), ErrorCode::TenantAccessDenied);
    }
}
