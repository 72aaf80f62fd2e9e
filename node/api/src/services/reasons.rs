//! Redacts the typed reasons that outlive an erasure: those of holds, of erasures, and of closing a subject's request.

use aesp_proto::TenantId;
use aesp_retention::check_reason;

use super::Base;

/// Returns a reason as its row may hold it. One that is empty or too long stays so, and is refused.
pub(super) fn stored(base: &Base, tenant: TenantId, typed: &str) -> String {
    if check_reason(typed.trim()).is_err() {
        return typed.to_owned();
    }
    fitted(base.recorder.redact(tenant, typed))
}

/// Cuts a reason to its limit, because a mask may be longer than its value.
fn fitted(mut reason: String) -> String {
    while !reason.is_empty() && check_reason(&reason).is_err() {
        reason.pop();
    }
    reason
}

#[cfg(test)]
mod tests {
    use super::fitted;

    #[test]
    fn a_reason_that_its_masks_made_too_long_is_cut() {
        assert_eq!(fitted("é".repeat(510)), "é".repeat(500));
        assert_eq!(fitted("case 7".to_owned()), "case 7");
    }
}
