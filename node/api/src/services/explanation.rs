//! Explains what would have to change for a denied request to be permitted.

use aesp_policy::{Decision, Snapshot};
use aesp_proto::{ErrorCode, TokenId, v1::AuthorizeActionRequest};

/// Says what stands in the way of a denied request; nothing of any other.
pub(super) fn changes(decision: &Decision, asked: &AuthorizeActionRequest) -> Vec<String> {
    let Decision::Denied(denied) = decision else { return Vec::new() };
    let each = |what: &str| -> Vec<String> {
        denied.policies().iter().map(|policy| format!("the policy {policy} {what}")).collect()
    };
    match denied.code {
        ErrorCode::PolicyViolation => each("must not apply: change it, or the data it reads"),
        ErrorCode::PolicyEvaluationFailed if !denied.policies().is_empty() => {
            each("must evaluate without an error")
        }
        ErrorCode::InsufficientPermissions => {
            let resource = if asked.resource.is_empty() { "the tenant" } else { asked.resource.as_str() };
            vec![format!("a role or policy must grant {} on {resource}", asked.action)]
        }
        ErrorCode::RoleRequired => vec![format!("assign a role: {}", denied.reason)],
        ErrorCode::TenantAccessDenied => vec!["a principal of the tenant concerned must ask".to_owned()],
        _ => vec![format!("resolve this: {}", denied.reason)],
    }
}

/// Returns the permissions without the tenant's policies that forbade it, to find what else is missing behind them.
pub(super) fn without_forbids(decision: &Decision, snapshot: &Snapshot) -> Option<Snapshot> {
    let forbidden = matches!(decision, Decision::Denied(denied) if denied.code == ErrorCode::PolicyViolation);
    // Decision points do not hear of what is refused anyway.
    if !forbidden || snapshot.asks_others() {
        return None;
    }
    let mut then = snapshot.clone();
    for source in &decision.basis().policies {
        // A canary has its version after the id; a guard-rail is not the tenant's to remove.
        then = then.without_policy(source.split('@').next()?.parse::<TokenId>().ok()?);
    }
    Some(then)
}
