use std::time::Duration;

use aesp_proto::{PrincipalId, TenantId, Timestamp, TokenId};
use aesp_storage::{TenantKeys, Transaction};

use crate::{
    ClientKey, Error, Grant, Principal, RefreshClient, RefreshTerms, RefreshToken, Refusal,
    fingerprint::Fingerprint,
    grace::Presented,
    login::{find_row, keys_or_decoy},
    revocation::end_family,
    rows::{PrincipalRow, RefreshFamilyRow},
};

/// What a tenant does about refresh tokens that come again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReuseRules {
    /// For how long after its replacement a token still gets the current one.
    pub grace: Duration,
    /// Whether any other reuse ends the login. That of a [link](RefreshClient::Link) or a [code](RefreshClient::Code) always does.
    pub ends_login: bool,
}

/// What presenting a refresh token led to. Each must be committed.
#[derive(Clone, Debug)]
#[must_use = "a reuse must be recorded as a security alert"]
pub enum Refresh {
    /// The token was exchanged for the next of its family.
    Granted(Box<Grant>),
    /// The token came again within its grace period, and got the family's current token.
    Repeated(Box<Grant>),
    /// The token came again too late or from another client, so two parties may hold the family.
    Reused(Reuse),
}

/// Whom a reused refresh token was issued to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reuse {
    /// The tenant.
    pub tenant: TenantId,
    /// The principal.
    pub principal: PrincipalId,
    /// The family.
    pub family: TokenId,
    /// Whether the family has ended, with its access tokens.
    pub ended: bool,
}

impl Reuse {
    /// Returns what the client gets to hear: what every failed login hears.
    #[must_use]
    pub fn refusal(&self) -> Error {
        Error::Credentials(Refusal::Reused)
    }
}

/// Exchanges a refresh token for the next one of its family, or a token in its grace period for the current one. Both count as use of the
/// login. A family that is bound to no key yet is bound to the one that is shown with its current token.
///
/// # Errors
/// [`Error::Credentials`], the same to the client for an unknown, wrong, expired and revoked token, and for another OAuth client's;
/// the store's.
///
/// Source: RFC 9700 §4.14.2 (refresh token rotation).
pub async fn refresh(
    tx: &Transaction,
    token: &RefreshToken,
    client: &RefreshClient,
    now: Timestamp,
    lifetime: RefreshTerms,
    rules: ReuseRules,
) -> Result<Refresh, Error> {
    let tenant = token.tenant();
    let family = token.id();
    let mut row = authentic_family(tx, token).await?;
    if row.revoked {
        return Err(Error::Credentials(Refusal::Revoked));
    }
    let keys = tx.tenant_keys(tenant).await?;
    let presented = Presented { token, client, period: rules.grace, now };
    let key = binding(&row, lifetime.key);
    let is_current = row.current.matches(&Fingerprint::of(&keys, token));
    let current = if is_current {
        bind_client(&mut row, &keys, client)?;
        row.generation += 1;
        row.grace.replace(&keys, &presented)?
    } else {
        match row.grace.catch_up(&keys, &presented) {
            // Another key is another client.
            Some(current) if key == row.key => current,
            _ => {
                let ended = rules.ends_login || client.is_single_use();
                let reuse = Reuse { tenant, principal: row.principal, family, ended };
                if ended {
                    end_family(tx, tenant, family, row, now).await?;
                }
                return Ok(Refresh::Reused(reuse));
            }
        }
    };
    let principal = live_principal(tx, tenant, &row, now).await?;
    if row.key.is_some() && row.key != key {
        return Err(Error::Credentials(Refusal::Bound));
    }
    row.key = key;
    row.current = Fingerprint::of(&keys, &current);
    let idle = now.since(row.refreshed_at.replace(now).unwrap_or(row.created_at));
    row.expires_at = now.plus(lifetime.idle).min(row.ends_at);
    tx.put(tenant, &family, &row).await?;
    let grant = Box::new(Grant {
        principal,
        family,
        refresh_token: current,
        refresh_expires_at: row.expires_at,
        idle,
        proof: row.proof,
        key,
        toolset: row.toolset,
    });
    Ok(if is_current { Refresh::Granted(grant) } else { Refresh::Repeated(grant) })
}

/// Binds a login to the first OAuth client that names itself, and refuses other clients from then on.
///
/// A caller that names no client passes: released programs may omit the id, and it is no secret.
///
/// Source: RFC 6749 §6.
fn bind_client(row: &mut RefreshFamilyRow, keys: &TenantKeys, client: &RefreshClient) -> Result<(), Error> {
    let is_allowed = match client {
        RefreshClient::Api => true,
        RefreshClient::Console | RefreshClient::Link => row.client.is_none(),
        RefreshClient::OAuth(id) | RefreshClient::Code(id) => {
            let named = Fingerprint::of_client(keys, id);
            row.client.get_or_insert_with(|| named.clone()).matches(&named)
        }
    };
    if is_allowed { Ok(()) } else { Err(Error::Credentials(Refusal::OtherClient)) }
}

/// Returns the key that a client which has shown `shown` wants the family's tokens bound to.
fn binding(row: &RefreshFamilyRow, shown: Option<ClientKey>) -> Option<ClientKey> {
    match shown {
        // Who merely connects with a certificate has not asked for tokens that end with it.
        Some(ClientKey::Certificate(_)) if row.key.is_none() => None,
        shown => shown,
    }
}

/// Returns the principal of a login that has neither expired nor been revoked.
async fn live_principal(
    tx: &Transaction,
    tenant: TenantId,
    row: &RefreshFamilyRow,
    now: Timestamp,
) -> Result<Principal, Error> {
    let principal = tx.get::<PrincipalRow>(tenant, &row.principal).await?;
    let principal = principal.ok_or(Error::Credentials(Refusal::Unknown))?;
    let principal = Principal::from_row(tenant, row.principal, principal);
    principal.check_active().map_err(Error::Credentials)?;
    if principal.has_ended(now) {
        return Err(Error::Credentials(Refusal::Expired));
    }
    if principal.generation != row.principal_generation {
        return Err(Error::Credentials(Refusal::Revoked));
    }
    if now >= row.expires_at {
        return Err(Error::Credentials(Refusal::Expired));
    }
    // A login by the API key alone must not outlast the enrolment of a second factor.
    let is_by_key_alone = row.proof.is_none() && principal.certificate_identities.is_empty();
    if is_by_key_alone && crate::has_codes(tx, tenant, principal.id).await? {
        return Err(Error::Credentials(Refusal::Revoked));
    }
    Ok(principal)
}

/// Returns the family of a token that is, or once was, its own. Knowing a family's id, which every access token shows,
/// does not suffice.
pub(crate) async fn authentic_family(
    tx: &Transaction,
    token: &RefreshToken,
) -> Result<RefreshFamilyRow, Error> {
    let keys = keys_or_decoy(tx, token.tenant()).await?;
    let row = find_row(tx.get::<RefreshFamilyRow>(token.tenant(), &token.id()).await)?;
    let presented = if row.as_ref().is_some_and(|row| row.toolset.is_some()) {
        Fingerprint::of_bound_family(&keys, token)
    } else {
        Fingerprint::of_family(&keys, token)
    };
    let matches = row.as_ref().map_or(&Fingerprint::absent(), |row| &row.family).matches(&presented);
    match row {
        Some(row) if matches => Ok(row),
        Some(_) => Err(Error::Credentials(Refusal::WrongSecret)),
        None => Err(Error::Credentials(Refusal::Unknown)),
    }
}
