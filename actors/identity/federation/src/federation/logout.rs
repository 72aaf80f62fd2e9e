//! Handles logouts that a provider reports.

use aesp_identity::SourceName;
use aesp_proto::{TenantId, Timestamp};

use super::{Federation, arrival::time};
use crate::{Error, Refusal, verify::Purpose};

/// Who has logged out at a provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoggedOut {
    /// The provider.
    pub source: SourceName,
    /// What it calls the person.
    pub external_id: String,
    /// The message that says so, and when it was made. It counts once.
    pub(crate) message: (String, Timestamp),
}

impl Federation {
    /// Finds out who has logged out at a provider, by its own word.
    ///
    /// # Errors
    /// As [`Federation::token`].
    ///
    /// Source: OpenID Connect Back-Channel Logout §2.6.
    pub async fn logout(
        &self,
        tenant: TenantId,
        named: &SourceName,
        token: &str,
    ) -> Result<LoggedOut, Error> {
        let (client, _) = self.choose(tenant, Some(named)).await?;
        let claims = self.verified(&client, token, Purpose::Logout).await?;
        let external_id = claims.text("sub").ok_or(Refusal::Nobody)?.to_owned();
        let id = claims.text("jti").ok_or(Refusal::Malformed)?.to_owned();
        let issued = time(&claims, "iat")?.ok_or(Refusal::Malformed)?;
        Ok(LoggedOut { source: named.clone(), external_id, message: (id, issued) })
    }
}
