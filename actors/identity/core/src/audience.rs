//! Binds a login's tokens to the toolset that their client asks for.
//!
//! Source: RFC 8707 §2.2.

use aesp_proto::Error;
use aesp_storage::Transaction;

use crate::{Grant, fingerprint::Fingerprint, refresh::authentic_family};

/// The detail of an error which says that a client asked for more than it was granted.
pub const BEYOND_GRANT: &str = "beyond_grant";

/// What a client wants its access token for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Audience {
    /// It doesn't say, and gets what it was granted.
    #[default]
    Granted,
    /// Every endpoint.
    Host,
    /// The MCP endpoint of one toolset.
    Toolset(String),
}

impl Audience {
    /// Returns the toolset that it names.
    #[must_use]
    pub fn toolset(&self) -> Option<&str> {
        match self {
            Self::Toolset(name) => Some(name),
            Self::Granted | Self::Host => None,
        }
    }

    /// Returns the toolset that a new token is bound to, where what the client has shown is bound to `granted`.
    ///
    /// # Errors
    /// `INVALID_REQUEST` with [`BEYOND_GRANT`] if the token would work where that doesn't.
    pub fn within(&self, granted: Option<&str>) -> Result<Option<String>, Error> {
        let Some(granted) = granted else { return Ok(self.toolset().map(str::to_owned)) };
        if *self == Self::Granted || self.toolset() == Some(granted) {
            return Ok(Some(granted.to_owned()));
        }
        Err(Error::invalid("the login is for one toolset, and the resource is another address")
            .remedy("log in again for this resource")
            .detail(BEYOND_GRANT, true))
    }
}

/// Binds a login to its grant's toolset, if that has one. No refresh of it gives a wider token afterwards.
///
/// # Errors
/// The store's.
pub async fn bind_login(tx: &Transaction, grant: &Grant) -> Result<(), crate::Error> {
    if grant.toolset.is_none() {
        return Ok(());
    }
    let tenant = grant.principal.tenant;
    let keys = tx.tenant_keys(tenant).await?;
    let mut row = authentic_family(tx, &grant.refresh_token).await?;
    row.family = Fingerprint::of_bound_family(&keys, &grant.refresh_token);
    row.toolset.clone_from(&grant.toolset);
    tx.put(tenant, &grant.family, &row).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_never_wider_than_what_it_is_issued_on() {
        let sales = Audience::Toolset("sales".into());
        for (audience, granted, expected) in [
            (&Audience::Granted, None, None),
            (&Audience::Host, None, None),
            (&sales, None, Some("sales")),
            (&Audience::Granted, Some("sales"), Some("sales")),
            (&sales, Some("sales"), Some("sales")),
        ] {
            assert_eq!(audience.within(granted).unwrap().as_deref(), expected, "{audience:?} {granted:?}");
        }
        for audience in [Audience::Host, sales] {
            assert!(audience.within(Some("support")).unwrap_err().told(BEYOND_GRANT).is_some());
        }
    }
}
