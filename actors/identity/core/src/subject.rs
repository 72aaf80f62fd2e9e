use aesp_proto::{PrincipalId, TenantId, Timestamp};
use serde_json::{Value, json};

use crate::claims::issuer_of;

/// For so many seconds all nodes say the same of a subject, so that what it was exchanged for can be kept. It is good for as long again.
const PERIOD_SECONDS: i64 = 300;

/// Who makes a call, as stated to another authorization server.
///
/// Source: RFC 8693 §2.1 (`subject_token`), §4.1 (`act`).
#[derive(Clone, Copy, Debug)]
pub struct Subject {
    /// Its tenant.
    pub tenant: TenantId,
    /// For whom the call is made.
    pub principal: PrincipalId,
    /// The agent that makes it, if that is somebody else.
    pub actor: Option<PrincipalId>,
}

impl Subject {
    pub(crate) fn claims(self, issuer: &str, audience: &str, now: Timestamp) -> Value {
        let issued_at = now.0 / 1_000 / PERIOD_SECONDS * PERIOD_SECONDS;
        let mut claims = json!({
            // INVARIANT T1: any tenant can name any audience, so whoever trusts one tenant must not trust the others by that.
            "iss": issuer_of(issuer, self.tenant),
            "sub": self.principal.to_string(),
            "aud": audience,
            "iat": issued_at,
            "exp": issued_at + 2 * PERIOD_SECONDS,
        });
        if let Some(actor) = self.actor {
            claims["act"] = json!({ "sub": actor.to_string() });
        }
        claims
    }
}
