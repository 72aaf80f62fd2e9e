use std::{fmt, sync::Arc, time::Duration};

use aesp_proto::{Entropy, Incarnation, TenantId, Timestamp, TokenId};
use aesp_storage::Transaction;
use arc_swap::ArcSwap;
use aws_lc_rs::digest::{SHA256, digest};
use quick_cache::sync::Cache;
use serde::Serialize;
use serde_json::{Map, Value};
use tokio::sync::Mutex;
use zeroize::Zeroizing;

use crate::{
    Claims, ClientKey, Error, Grant, Principal, RefreshTerms, Refusal, Subject,
    claims::{Represented, WireClaims, issuer_of, whole_seconds},
    key_set::{KeySet, Purpose},
    keys,
    rows::{SigningKeyRow, SigningKeyState},
    voucher::Voucher,
};

/// The longest that an access token may live, whatever the configuration says: revocations are kept for as long.
pub(crate) const MAX_ACCESS_LIFETIME: Duration = Duration::from_secs(3600);

const MAX_TOKEN_BYTES: usize = 8 * 1024;

/// The issuer, audience and lifetimes of a Host's tokens, and the size of a node's cache of verified ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TokenOptions {
    /// The issuer (`iss`), the same on all nodes of the cluster.
    pub issuer: String,
    /// The Host's previous issuer, whose access tokens are still accepted.
    pub former_issuer: Option<String>,
    /// The audience (`aud`).
    pub audience: String,
    /// How long a token lives, in whole seconds, at most an hour.
    pub lifetime: Duration,
    /// How long an unused refresh token stays valid.
    pub refresh_lifetime: Duration,
    /// How many verified tokens are kept, at about 250 bytes each.
    pub remembered: usize,
}

impl Default for TokenOptions {
    fn default() -> Self {
        Self {
            issuer: "aesp".into(),
            former_issuer: None,
            audience: "aesp".into(),
            lifetime: Duration::from_secs(300),
            refresh_lifetime: RefreshTerms::default().idle,
            remembered: 50_000,
        }
    }
}

/// What access tokens are to be like: a tenant's settings, and what their client asked for.
#[derive(Clone, Debug, Default)]
pub struct TokenStyle {
    /// How long one lives, at most an hour; absent for the lifetime in [`TokenOptions`].
    pub lifetime: Option<Duration>,
    /// An upper bound on the lifetime.
    pub longest: Option<Duration>,
    /// Whether they are from an issuer of the tenant's own, see [`issuer_of`].
    pub own_issuer: bool,
    /// Extra claims about the subject. The Host itself trusts none of them.
    pub claims: Map<String, Value>,
    /// The only toolset that they are good for.
    pub toolset: Option<String>,
}

/// A token's payload: the Host's claims and the tenant's extra ones.
#[derive(Serialize)]
struct Styled<'a> {
    #[serde(flatten)]
    wire: WireClaims,
    #[serde(flatten)]
    claims: &'a Map<String, Value>,
}

/// A fresh access token.
#[derive(Clone)]
pub struct AccessToken {
    /// Its claims.
    pub claims: Arc<Claims>,
    text: Zeroizing<String>,
}

impl AccessToken {
    /// Returns the text, to be handed to its holder.
    #[must_use]
    pub fn reveal(&self) -> &str {
        &self.text
    }

    /// Returns how long the token lives.
    #[must_use]
    pub fn lifetime(&self) -> Duration {
        self.claims.expires_at.since(self.claims.issued_at)
    }
}

impl fmt::Debug for AccessToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "access token({:?}, redacted)", self.claims)
    }
}

/// Issues and verifies access tokens with the signing keys of the cluster.
///
/// Source: RFC 7519 (JWT), RFC 8037 (EdDSA), RFC 9068 (access tokens), RFC 8725 (best practices).
pub struct Tokens {
    options: TokenOptions,
    keys: ArcSwap<KeySet>,
    /// Held during a reload, so that an older load can't overwrite a newer one.
    reloading: Mutex<()>,
    verified: Cache<[u8; 32], Verified>,
}

/// A cached verification. It is valid only while `keys` is the current key set.
#[derive(Clone)]
struct Verified {
    claims: Arc<Claims>,
    keys: Arc<KeySet>,
}

impl Tokens {
    /// Loads the signing keys.
    ///
    /// # Errors
    /// [`Error::Cryptography`] if a stored key is malformed, or the store's error.
    pub async fn load(tx: &Transaction, options: TokenOptions) -> Result<Self, Error> {
        let keys = KeySet::new(keys::load(tx).await?)?;
        Ok(Self {
            verified: Cache::new(options.remembered),
            keys: ArcSwap::from_pointee(keys),
            reloading: Mutex::new(()),
            options: TokenOptions { lifetime: options.lifetime.min(MAX_ACCESS_LIFETIME), ..options },
        })
    }

    /// Uses the given keys instead of the store's.
    #[cfg(any(test, fuzzing))]
    pub(crate) fn with_keys(keys: KeySet, options: TokenOptions) -> Self {
        let verified = Cache::new(options.remembered);
        Self { verified, keys: ArcSwap::from_pointee(keys), reloading: Mutex::new(()), options }
    }

    /// Loads the signing keys again, after this or another node rotated them. Not in the transaction that rotates: its
    /// commit may fail.
    ///
    /// # Errors
    /// As [`Tokens::load`]; the keys stay as they were.
    pub async fn reload(&self, tx: &Transaction) -> Result<(), Error> {
        let _turn = self.reloading.lock().await;
        let keys = KeySet::new(keys::load(tx).await?)?;
        self.keys.store(Arc::new(keys));
        self.verified.clear();
        Ok(())
    }

    /// Returns whether a token names a current signing key that this node has not loaded yet.
    ///
    /// # Errors
    /// The store's.
    pub async fn is_behind(&self, tx: &Transaction, token: &str) -> Result<bool, Error> {
        let Some(id) = self.keys.load().lacks(token) else { return Ok(false) };
        let row = tx.get::<SigningKeyRow>(TenantId::PLATFORM, &id).await?;
        Ok(row.is_some_and(|row| row.state != SigningKeyState::Retired))
    }

    /// Issues an access token for a principal that has just proven who it is.
    ///
    /// # Errors
    /// [`Error::NoSigningKey`], [`Error::Cryptography`].
    pub fn issue(
        &self,
        principal: &Principal,
        family: Option<TokenId>,
        entropy: &Entropy,
        now: Timestamp,
    ) -> Result<AccessToken, Error> {
        let style = TokenStyle::default();
        self.sign(Claims { family, ..self.claims(principal, &style, entropy, now) }, &style)
    }

    /// Issues the access token that goes with a login or refresh, and does not outlive the login.
    ///
    /// # Errors
    /// As [`Tokens::issue`].
    pub fn issue_for(
        &self,
        grant: &Grant,
        style: &TokenStyle,
        entropy: &Entropy,
        now: Timestamp,
    ) -> Result<AccessToken, Error> {
        let family = Some(grant.family);
        let proof = grant.proof.clone();
        let key = grant.key;
        let claims = self.claims(&grant.principal, style, entropy, now);
        let expires_at = claims.expires_at.min(whole_seconds(grant.refresh_expires_at));
        let toolset = grant.toolset.clone().or_else(|| style.toolset.clone());
        self.sign(Claims { family, proof, key, expires_at, toolset, ..claims }, style)
    }

    /// Issues an access token by which `actor` acts for the subject of another one, no longer than that one lives. It ends with the
    /// permissions of either, and is bound to the key that the actor has shown and to the toolset of the subject's token.
    ///
    /// # Errors
    /// [`Error::Token`] if the subject's token is itself one by which somebody acts for another, or of another tenant; as [`Tokens::issue`].
    ///
    /// Source: RFC 8693 §1.1 (delegation).
    pub fn issue_delegated(
        &self,
        subject: &Claims,
        actor: &Principal,
        key: Option<ClientKey>,
        style: &TokenStyle,
        entropy: &Entropy,
        now: Timestamp,
    ) -> Result<AccessToken, Error> {
        if subject.on_behalf_of.is_some() {
            return Err(Error::Token(Refusal::Type));
        }
        if subject.tenant != actor.tenant {
            return Err(Error::Token(Refusal::Tenant));
        }
        let own = self.claims(actor, style, entropy, now);
        let claims = Claims {
            on_behalf_of: Some(Represented { principal: subject.principal, generation: subject.generation }),
            expires_at: own.expires_at.min(subject.expires_at),
            family: subject.family,
            proof: subject.proof.clone(),
            key,
            toolset: subject.toolset.clone().or_else(|| style.toolset.clone()),
            ..own
        };
        self.sign(claims, style)
    }

    fn claims(&self, principal: &Principal, style: &TokenStyle, entropy: &Entropy, now: Timestamp) -> Claims {
        let issued_at = whole_seconds(now);
        let lifetime = style.lifetime.unwrap_or(self.options.lifetime).min(MAX_ACCESS_LIFETIME);
        let lifetime = lifetime.min(style.longest.unwrap_or(lifetime));
        Claims {
            token: TokenId::random(entropy),
            principal: principal.id,
            on_behalf_of: None,
            tenant: principal.tenant,
            issued_at,
            not_before: issued_at,
            expires_at: whole_seconds(
                issued_at.plus(lifetime).min(principal.expires_at.unwrap_or(Timestamp(i64::MAX))),
            ),
            family: None,
            generation: principal.generation,
            proof: None,
            key: None,
            toolset: style.toolset.clone(),
        }
    }

    fn sign(&self, claims: Claims, style: &TokenStyle) -> Result<AccessToken, Error> {
        let TokenOptions { issuer, audience, .. } = &self.options;
        let own_issuer = style.own_issuer.then(|| issuer_of(issuer, claims.tenant));
        let wire = WireClaims::new(own_issuer.as_ref().unwrap_or(issuer), audience, &claims);
        let text = self.keys.load().sign(Purpose::Access, &Styled { wire, claims: &style.claims })?;
        if text.len() > MAX_TOKEN_BYTES {
            return Err(Error::ClaimsTooLarge);
        }
        Ok(AccessToken { text, claims: Arc::new(claims) })
    }

    /// Verifies a token at `now`: its signature, algorithm, type, issuer, audience and time. Whether it was revoked is
    /// for [`Snapshot::check`](crate::Snapshot::check). A token that was verified before costs a hash and a look-up.
    ///
    /// # Errors
    /// [`Error::Token`].
    pub fn verify(&self, token: &str, now: Timestamp) -> Result<Arc<Claims>, Error> {
        self.verify_inner(token, now).map_err(Error::Token)
    }

    fn verify_inner(&self, token: &str, now: Timestamp) -> Result<Arc<Claims>, Refusal> {
        if token.len() > MAX_TOKEN_BYTES {
            return Err(Refusal::TooLarge);
        }
        let keys = self.keys.load();
        let hash: [u8; 32] =
            digest(&SHA256, token.as_bytes()).as_ref().try_into().expect("SHA-256 has 32 bytes");
        if let Some(verified) = self.verified.get(&hash)
            && Arc::ptr_eq(&verified.keys, &keys)
        {
            if let Err(refusal) = verified.claims.check_time(now) {
                self.verified.remove(&hash);
                return Err(refusal);
            }
            return Ok(verified.claims);
        }
        let wire = keys.verify::<WireClaims>(Purpose::Access, token, &self.options, now)?;
        let TokenOptions { issuer, former_issuer, .. } = &self.options;
        let claims =
            if wire.is_from(issuer) || former_issuer.as_ref().is_some_and(|former| wire.is_from(former)) {
                wire.into_claims()
            } else {
                return Err(Refusal::Issuer);
            };
        claims.check_time(now)?;
        let claims = Arc::new(claims);
        self.verified.insert(hash, Verified { claims: Arc::clone(&claims), keys: Arc::clone(&keys) });
        Ok(claims)
    }

    /// Issues a token that identifies the caller to another authorization server, for ten minutes at most.
    ///
    /// # Errors
    /// [`Error::Token`] if the audience is empty, or that of access tokens; as [`Tokens::issue`].
    pub fn issue_subject(
        &self,
        subject: Subject,
        audience: &str,
        now: Timestamp,
    ) -> Result<Zeroizing<String>, Error> {
        if audience.is_empty() || audience == self.options.audience {
            return Err(Error::Token(Refusal::Audience));
        }
        self.keys.load().sign(Purpose::Subject, &subject.claims(&self.options.issuer, audience, now))
    }

    /// Vouches to another node, for a minute, that a client connected to `gateway` showed this certificate.
    ///
    /// # Errors
    /// [`Error::NoSigningKey`], [`Error::Cryptography`].
    pub fn vouch(
        &self,
        certificate: &str,
        gateway: Incarnation,
        now: Timestamp,
    ) -> Result<Zeroizing<String>, Error> {
        let voucher = Voucher::new(&self.options, certificate, gateway, now);
        self.keys.load().sign(Purpose::Voucher, &voucher)
    }

    /// Returns the certificate identity that a node vouches for, if it is the node that the request came from.
    ///
    /// # Errors
    /// [`Error::Token`].
    pub fn vouched(&self, voucher: &str, gateway: Incarnation, now: Timestamp) -> Result<String, Error> {
        let keys = self.keys.load();
        let read = keys.verify::<Voucher>(Purpose::Voucher, voucher, &self.options, now);
        let read = read.and_then(|voucher| {
            if voucher.is_from(&self.options.issuer) {
                voucher.certificate(gateway, now)
            } else {
                Err(Refusal::Issuer)
            }
        });
        read.map_err(Error::Token)
    }

    /// Returns the tokens' issuer: the address of the Host's HTTPS listeners.
    #[must_use]
    pub fn issuer(&self) -> &str {
        &self.options.issuer
    }

    /// Returns the terms of refresh tokens for a client that has shown `key`.
    #[must_use]
    pub fn refresh_terms(&self, key: Option<ClientKey>) -> RefreshTerms {
        RefreshTerms { idle: self.options.refresh_lifetime, key, ..RefreshTerms::default() }
    }

    /// Returns the public keys as a JSON Web Key Set.
    ///
    /// Source: RFC 7517 §5, RFC 8037 §2.
    #[must_use]
    pub fn jwks(&self) -> String {
        self.keys.load().jwks().to_owned()
    }
}

impl fmt::Debug for Tokens {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tokens").field("options", &self.options).finish_non_exhaustive()
    }
}
