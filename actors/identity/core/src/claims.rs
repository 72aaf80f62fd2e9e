use std::time::Duration;

use aesp_proto::{PrincipalId, TenantId, Timestamp, TokenId};
use serde::{Deserialize, Serialize};

use crate::{ClientKey, Principal, Proof, Refusal, client_key::Confirmation, key_set::Addressed};

/// How far the clocks of the node that issued a token and of the one that verifies it may differ.
pub(crate) const LEEWAY: Duration = Duration::from_secs(5);
/// Stands between the Host's audience and the name of a token's toolset. Whoever knows nothing of toolsets refuses such an audience.
const TOOLSET: &str = "#toolset=";

/// What a verified access token says. Whether its principal is still active, and the token not revoked, is for
/// [`Snapshot::check`](crate::Snapshot::check). It is serialised only between nodes; a token has another form.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claims {
    /// The token's own id (`jti`).
    pub token: TokenId,
    /// Who acts by it: `sub`, or `act.sub` where one acts for another.
    pub principal: PrincipalId,
    /// For whom the principal acts; nobody when it acts for itself.
    pub on_behalf_of: Option<Represented>,
    /// The principal's tenant (`tid`).
    pub tenant: TenantId,
    /// When it was issued (`iat`), in whole seconds.
    pub issued_at: Timestamp,
    /// When it becomes valid (`nbf`), in whole seconds.
    pub not_before: Timestamp,
    /// When it ends (`exp`), in whole seconds.
    pub expires_at: Timestamp,
    /// The family of refresh tokens that it came with (`fam`).
    pub family: Option<TokenId>,
    /// The principal's generation when it was issued (`gen`), see [`Principal`](crate::Principal).
    pub generation: u64,
    /// How the login that it descends from was proven (`auth_time`, `acr`, `amr`), where another system says so.
    pub proof: Option<Proof>,
    /// The key without which it is worth nothing (`cnf`). Whether it was shown is for whoever takes the token.
    pub key: Option<ClientKey>,
    /// The only toolset that it is good for (in `aud`). Whether a request names that is for whoever takes the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub toolset: Option<String>,
}

/// Somebody for whom another principal acts by a token of both.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Represented {
    /// Who (`sub`).
    pub principal: PrincipalId,
    /// Its generation when the token was issued (`gen`).
    pub generation: u64,
}

impl From<&Principal> for Represented {
    fn from(principal: &Principal) -> Self {
        Self { principal: principal.id, generation: principal.generation }
    }
}

impl Claims {
    /// Checks that `now` lies within the token's time, give or take five seconds.
    ///
    /// # Errors
    /// [`Refusal::Expired`], [`Refusal::NotYetValid`].
    pub fn check_time(&self, now: Timestamp) -> Result<(), Refusal> {
        if now >= self.expires_at.plus(LEEWAY) {
            return Err(Refusal::Expired);
        }
        if now.plus(LEEWAY) < self.not_before {
            return Err(Refusal::NotYetValid);
        }
        Ok(())
    }
}

/// The claims as they travel.
///
/// Source: RFC 7519 §4.1, RFC 8693 §4.1 (`act`), RFC 9068 §2.2.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct WireClaims {
    pub(crate) iss: String,
    pub(crate) aud: String,
    pub(crate) sub: PrincipalId,
    /// Who uses the token: the account itself, or whoever acts for it.
    pub(crate) client_id: PrincipalId,
    pub(crate) tid: TenantId,
    pub(crate) jti: TokenId,
    pub(crate) iat: u64,
    pub(crate) nbf: u64,
    pub(crate) exp: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) fam: Option<TokenId>,
    #[serde(rename = "gen")]
    pub(crate) generation: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) act: Option<Actor>,
    /// In seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) auth_time: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) acr: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) amr: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cnf: Option<Confirmation>,
}

/// Who acts for the subject of a token.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Actor {
    pub(crate) sub: PrincipalId,
    #[serde(rename = "gen")]
    pub(crate) generation: u64,
}

impl Addressed for WireClaims {
    fn audience(&self) -> &str {
        self.aud.split_once(TOOLSET).map_or(self.aud.as_str(), |(audience, _)| audience)
    }
}

impl WireClaims {
    pub(crate) fn new(issuer: &str, audience: &str, claims: &Claims) -> Self {
        let own = Represented { principal: claims.principal, generation: claims.generation };
        let subject = claims.on_behalf_of.unwrap_or(own);
        let acts = claims.on_behalf_of.is_some();
        let proof = claims.proof.as_ref();
        Self {
            iss: issuer.to_owned(),
            aud: match &claims.toolset {
                Some(toolset) => format!("{audience}{TOOLSET}{toolset}"),
                None => audience.to_owned(),
            },
            sub: subject.principal,
            client_id: claims.principal,
            tid: claims.tenant,
            jti: claims.token,
            iat: to_seconds(claims.issued_at),
            nbf: to_seconds(claims.not_before),
            exp: to_seconds(claims.expires_at),
            fam: claims.family,
            generation: subject.generation,
            act: acts.then_some(Actor { sub: own.principal, generation: own.generation }),
            auth_time: proof.map(|proof| to_seconds(proof.at)),
            acr: proof.and_then(|proof| proof.acr.clone()),
            amr: proof.map(|proof| proof.amr.clone()).unwrap_or_default(),
            cnf: claims.key.map(Confirmation),
        }
    }

    /// Returns whether the token is from the Host of this name, or from the issuer that it has for the token's tenant.
    pub(crate) fn is_from(&self, issuer: &str) -> bool {
        self.iss == issuer || self.iss == issuer_of(issuer, self.tid)
    }

    pub(crate) fn into_claims(self) -> Claims {
        let subject = Represented { principal: self.sub, generation: self.generation };
        let (principal, generation, on_behalf_of) = match self.act {
            Some(actor) => (actor.sub, actor.generation, Some(subject)),
            None => (subject.principal, subject.generation, None),
        };
        let acr = self.acr;
        let amr = self.amr;
        Claims {
            token: self.jti,
            principal,
            on_behalf_of,
            tenant: self.tid,
            issued_at: from_seconds(self.iat),
            not_before: from_seconds(self.nbf),
            expires_at: from_seconds(self.exp),
            family: self.fam,
            generation,
            proof: self.auth_time.map(|at| Proof { at: from_seconds(at), acr, amr }),
            key: self.cnf.map(|confirmation| confirmation.0),
            toolset: self.aud.split_once(TOOLSET).map(|(_, toolset)| toolset.to_owned()),
        }
    }
}

/// Returns what a Host's tokens for a tenant say that they are from, where the tenant has an issuer of its own.
#[must_use]
pub fn issuer_of(issuer: &str, tenant: TenantId) -> String {
    format!("{}/tenants/{tenant}", issuer.trim_end_matches('/'))
}

/// Rounds down to the second, which is what a token can say.
pub(crate) fn whole_seconds(at: Timestamp) -> Timestamp {
    from_seconds(to_seconds(at))
}

pub(crate) fn to_seconds(at: Timestamp) -> u64 {
    at.since(Timestamp(0)).as_secs()
}

pub(crate) fn from_seconds(seconds: u64) -> Timestamp {
    Timestamp(0).plus(Duration::from_secs(seconds))
}
