//! Records why a login was refused, for the tenant's administrators. The client gets a less detailed error.

use std::error::Error as _;

use aesp_audit::Refused;
use aesp_call::Source;
use aesp_identity::Refusal;
use aesp_proto::{Error, TenantId, actions};

use super::authentication::Authentication;

impl Authentication {
    /// Passes on the outcome of a step of a login. The cause of a refusal goes into the tenant's audit log.
    pub(super) fn noting_cause<T>(
        &self,
        source: &Source,
        tenant: TenantId,
        outcome: Result<T, impl Into<Error>>,
    ) -> Result<T, Error> {
        let outcome = outcome.map_err(Into::into);
        if let Some(cause) = outcome.as_ref().err().and_then(cause) {
            let action = actions::AUTHENTICATION_LOGIN.into();
            let reason = cause.into();
            self.base.recorder.observe_cause(Refused {
                source_ip: source.ip,
                action,
                reason,
                tenant: Some(tenant),
            });
        }
        outcome
    }

    /// The same for a login by API key. The platform's own log has each of those already, and alerts count them there.
    pub(super) fn noting_key_cause<T>(
        &self,
        source: &Source,
        tenant: TenantId,
        outcome: Result<T, Error>,
    ) -> Result<T, Error> {
        if tenant == TenantId::PLATFORM { outcome } else { self.noting_cause(source, tenant, outcome) }
    }
}

/// Returns the name of a refusal's cause; nothing where the tenant may not even exist.
fn cause(error: &Error) -> Option<&'static str> {
    use aesp_directory::Error as Directory;
    use aesp_federation::Error as Federation;
    use aesp_identity::Error as Identity;

    let source = error.source()?;
    if source.is::<aesp_outbound::Failure>() {
        return Some("provider_unavailable");
    }
    Some(match (source.downcast_ref(), source.downcast_ref(), source.downcast_ref()) {
        (Some(Federation::Refused(refusal)), ..) => refusal.name(),
        (Some(Federation::Declined(_)), ..) => "declined",
        (_, Some(Directory::Refused(refusal)), _) => refusal.name(),
        (_, Some(Directory::Unavailable(_)), _) => "directory_unavailable",
        (.., Some(Identity::NameOfAnother)) => "name_taken",
        (.., Some(Identity::InvalidPerson(_))) => "beyond_limits",
        (.., Some(Identity::CodeNeeded)) => "code_needed",
        (.., Some(Identity::Credentials(refusal))) => match refusal {
            Refusal::PrincipalDisabled => "principal_disabled",
            Refusal::PrincipalRevoked => "principal_revoked",
            Refusal::Revoked => "revoked",
            Refusal::Superseded => "superseded",
            Refusal::WrongSecret => "wrong_secret",
            Refusal::Expired => "expired",
            _ => return None,
        },
        _ => return None,
    })
}

/// Gives a federated user who is refused advice that fits: it has no API key.
pub(super) fn for_federated_user(error: Error) -> Error {
    match cause(&error) {
        Some("principal_disabled" | "principal_revoked" | "expired") => error
            .remedy("ask an administrator: the account is disabled here, or in a system that provisions it"),
        Some("revoked" | "superseded") => error.remedy("get a new token from the identity provider"),
        _ => error,
    }
}
