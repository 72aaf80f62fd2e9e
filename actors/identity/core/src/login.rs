use std::{sync::Arc, time::Duration};

use aesp_proto::{Entropy, TenantId, Timestamp, TokenId};
use aesp_storage::{TenantKeys, Transaction};

use crate::{
    ApiKey, ClientKey, Error, Principal, Proof, ProviderLogin, RefreshToken, Refusal, Secret,
    certificate_principal,
    fingerprint::Fingerprint,
    grace::Grace,
    rows::{ApiKeyRow, PrincipalRow, RefreshFamilyRow},
};

/// How exactly it is known when a key was last used: each login would write it otherwise.
const REMEMBERED: Duration = Duration::from_secs(3_600);

/// How long refresh tokens live, and who may use them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RefreshTerms {
    /// Of one token, unless it is refreshed.
    pub idle: Duration,
    /// Of the whole family, however often it is refreshed.
    pub total: Duration,
    /// The key that the client has shown. Nobody uses its tokens without it.
    pub key: Option<ClientKey>,
}

impl Default for RefreshTerms {
    fn default() -> Self {
        Self { idle: Duration::from_secs(24 * 3600), total: Duration::from_secs(30 * 24 * 3600), key: None }
    }
}

/// A successful login or refresh. The access token follows from it through [`Tokens::issue`](crate::Tokens::issue).
#[derive(Clone, Debug)]
pub struct Grant {
    /// Who logged in.
    pub principal: Principal,
    /// The refresh tokens that descend from this login.
    pub family: TokenId,
    /// The next refresh replaces it.
    pub refresh_token: RefreshToken,
    /// When the refresh token ends.
    pub refresh_expires_at: Timestamp,
    /// How long the login had gone without a refresh.
    pub idle: Duration,
    /// How the login was proven, where another system says so.
    pub proof: Option<Proof>,
    /// The key that its tokens are bound to.
    pub key: Option<ClientKey>,
    /// The only toolset that its access token is good for.
    pub toolset: Option<String>,
}

/// Logs a principal in with its API key.
///
/// # Errors
/// [`Error::Credentials`], the same to the client for an unknown tenant or key, a wrong secret and a revoked principal;
/// [`Error::CodeNeeded`], see [`login_with_code`](crate::login_with_code); the store's.
pub async fn login_api_key(
    tx: &Transaction,
    key: &ApiKey,
    entropy: &Entropy,
    now: Timestamp,
    lifetime: RefreshTerms,
) -> Result<Grant, Error> {
    let principal = holder(tx, key, now).await?;
    if crate::has_codes(tx, principal.tenant, principal.id).await? {
        return Err(Error::CodeNeeded);
    }
    begin_family(tx, principal, None, entropy, now, lifetime).await
}

/// Returns whose key it is, and remembers that it was used.
pub(crate) async fn holder(tx: &Transaction, key: &ApiKey, now: Timestamp) -> Result<Principal, Error> {
    let tenant = key.tenant();
    let keys = keys_or_decoy(tx, tenant).await?;
    let presented = Fingerprint::of(&keys, key);
    let row = find_row(tx.get::<ApiKeyRow>(tenant, &key.id()).await)?;
    let matches = row.as_ref().map_or(&Fingerprint::absent(), |row| &row.fingerprint).matches(&presented);
    let mut row = row.ok_or(Error::Credentials(Refusal::Unknown))?;
    if !matches {
        return Err(Error::Credentials(Refusal::WrongSecret));
    }
    if row.expires_at.is_some_and(|end| now >= end) {
        return Err(Error::Credentials(Refusal::Expired));
    }
    if row.last_used_at.is_none_or(|last| now.since(last) >= REMEMBERED) {
        row.last_used_at = Some(now);
        tx.put(tenant, &key.id(), &row).await?;
    }
    let principal = tx.get::<PrincipalRow>(tenant, &row.principal).await?;
    let principal = principal.ok_or(Error::Credentials(Refusal::Unknown))?;
    Ok(Principal::from_row(tenant, row.principal, principal))
}

/// Logs a principal in by a certificate whose chain and revocation the TLS layer has checked.
///
/// # Errors
/// [`Error::Credentials`] if the identity is bound to nobody who is active; the store's.
pub async fn login_certificate(
    tx: &Transaction,
    identity: &str,
    entropy: &Entropy,
    now: Timestamp,
    lifetime: RefreshTerms,
) -> Result<Grant, Error> {
    let unbound = Error::Credentials(Refusal::CertificateUnbound);
    let Some((tenant, id)) = certificate_principal(tx, identity).await? else { return Err(unbound) };
    let Some(row) = find_row(tx.get::<PrincipalRow>(tenant, &id).await)? else { return Err(unbound) };
    let principal = Principal::from_row(tenant, id, row);
    if principal.is_active() && !principal.has_certificate(identity) {
        return Err(unbound);
    }
    begin_family(tx, principal, None, entropy, now, lifetime).await
}

/// Begins a login, with what another system said of it.
pub(crate) async fn begin_family(
    tx: &Transaction,
    principal: Principal,
    vouched: Option<(Proof, Option<ProviderLogin>)>,
    entropy: &Entropy,
    now: Timestamp,
    lifetime: RefreshTerms,
) -> Result<Grant, Error> {
    principal.check_active().map_err(Error::Credentials)?;
    if principal.has_ended(now) {
        return Err(Error::Credentials(Refusal::Expired));
    }
    let tenant = principal.tenant;
    let keys = tx.tenant_keys(tenant).await?;
    // By time, so that the logins of one commit share pages of the store. The id is no secret: access tokens show it.
    let token = RefreshToken::new(tenant, TokenId::timed(now, entropy), Secret::generate()?);
    let ends_at = now.plus(lifetime.total);
    let (proof, came_of) = vouched.unzip();
    let row = RefreshFamilyRow {
        principal: principal.id,
        principal_generation: principal.generation,
        family: Fingerprint::of_family(&keys, &token),
        current: Fingerprint::of(&keys, &token),
        grace: Grace::default(),
        client: None,
        generation: 0,
        created_at: now,
        refreshed_at: None,
        expires_at: now.plus(lifetime.idle).min(ends_at),
        ends_at,
        revoked: false,
        proof,
        came_of: came_of.flatten(),
        key: lifetime.key,
        toolset: None,
    };
    tx.put(tenant, &token.id(), &row).await?;
    let mut care = crate::care_of(tx, tenant, principal.id).await?;
    if care.seen_at.is_none_or(|last| now.since(last) >= REMEMBERED) {
        care.seen_at = Some(now);
        tx.put(tenant, &principal.id, &care).await?;
    }
    Ok(Grant {
        principal,
        family: token.id(),
        refresh_token: token,
        refresh_expires_at: row.expires_at,
        idle: Duration::ZERO,
        proof: row.proof,
        key: row.key,
        toolset: None,
    })
}

/// Returns the tenant's keys, or the platform's where there is no such tenant, so that an unauthenticated client that guesses tenants
/// sees the same work done.
pub(crate) async fn keys_or_decoy(tx: &Transaction, tenant: TenantId) -> Result<Arc<TenantKeys>, Error> {
    match tx.tenant_keys(tenant).await {
        Err(aesp_storage::Error::KeyDestroyed { .. }) => Ok(tx.tenant_keys(TenantId::PLATFORM).await?),
        other => Ok(other?),
    }
}

/// Takes a row that can't be read any more, because its tenant was erased, for a row that isn't there.
pub(crate) fn find_row<R>(row: Result<Option<R>, aesp_storage::Error>) -> Result<Option<R>, Error> {
    match row {
        Err(aesp_storage::Error::KeyDestroyed { .. }) => Ok(None),
        other => Ok(other?),
    }
}
