use aesp_identity::{ClientKey, TokenKind};
use aesp_proto::Timestamp;
use jsonwebtoken::{Algorithm, Header, Validation, decode, decode_header, errors::ErrorKind};

use crate::{KeySet, Provider, Refusal, claims::Claims};

const MAX_TOKEN_BYTES: usize = 32 * 1024;
/// What says that a token is a logout.
const LOGOUT: &str = "http://schemas.openid.net/event/backchannel-logout";
/// How long ago a logout may have happened that is heard of now.
const LOGOUT_LIFE_SECONDS: i64 = 600;
// INVARIANT: a logout is remembered for as long as it is accepted, with the greatest leeway.
const _: () = assert!(LOGOUT_LIFE_SECONDS.unsigned_abs() + 300 <= aesp_saml::KEPT.as_secs());

/// What a token is presented for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose<'a> {
    /// To become tokens of the Host: an id token for the client, or an access token for one of the audiences. `bound` is what whoever
    /// presents it has shown; `access_issuer` is what the provider's metadata names as the issuer of its access tokens.
    Login { bound: Option<ClientKey>, access_issuer: Option<&'a str> },
    /// The answer to a login that was begun here, with its nonce if it had one.
    Answer { nonce: Option<&'a str> },
    /// To end the sessions of somebody who logged out at the provider.
    Logout,
}

/// Returns the issuer that a token names, to find its provider by. Nothing is known of it yet.
pub(crate) fn issuer_of(token: &str) -> Result<String, Refusal> {
    unverified(token)?.text("iss").map(str::to_owned).ok_or(Refusal::Malformed)
}

/// Returns what a token says, whoever has made it.
pub(crate) fn unverified(token: &str) -> Result<Claims, Refusal> {
    if token.len() > MAX_TOKEN_BYTES {
        return Err(Refusal::TooLarge);
    }
    jsonwebtoken::dangerous::insecure_decode_claims(token).map_err(|_| Refusal::Malformed)
}

/// Verifies everything about a token of a provider: algorithm, key, signature, type, issuer, audience and time.
///
/// Source: OpenID Connect Core §3.1.3.7, RFC 9068 §4, RFC 8725, OpenID Connect Back-Channel Logout §2.6.
pub(crate) fn verify(
    token: &str,
    provider: &Provider,
    keys: &KeySet,
    purpose: Purpose<'_>,
    now: Timestamp,
) -> Result<Claims, Refusal> {
    let claims = check_signature(token, provider, keys, purpose)?;
    check_issuer(&claims, provider, purpose)?;
    check_time(&claims, provider, purpose, now)?;
    check_purpose(&claims, provider, purpose)?;
    Ok(claims)
}

pub(crate) fn check_signature(
    token: &str,
    provider: &Provider,
    keys: &KeySet,
    purpose: Purpose<'_>,
) -> Result<Claims, Refusal> {
    if token.len() > MAX_TOKEN_BYTES {
        return Err(Refusal::TooLarge);
    }
    let header = decode_header(token).map_err(|error| match error.kind() {
        // The library names the algorithms that it knows; "none" and the like are not among them.
        ErrorKind::Json(json) if json.to_string().contains("variant") => Refusal::Algorithm,
        _ => Refusal::Malformed,
    })?;
    check_header(&header, provider, purpose)?;
    let key = match (&header.kid, &header.x5t) {
        // AD FS names a key by its thumbprint alone, which is also its id.
        (None, Some(thumbprint)) => {
            keys.find(Some(thumbprint), header.alg).or_else(|_| keys.find(None, header.alg))
        }
        (id, _) => keys.find(id.as_deref(), header.alg),
    }?;
    let claims =
        decode::<Claims>(token, key, &signature_only(header.alg)).map_err(|error| match error.kind() {
            ErrorKind::InvalidSignature => Refusal::Signature,
            ErrorKind::InvalidAlgorithm => Refusal::Algorithm,
            _ => Refusal::Malformed,
        })?;
    Ok(claims.claims)
}

pub(crate) fn check_issuer(
    claims: &Claims,
    provider: &Provider,
    purpose: Purpose<'_>,
) -> Result<(), Refusal> {
    let issuer = claims.text("iss").ok_or(Refusal::Issuer)?;
    let of_access_tokens =
        matches!(purpose, Purpose::Login { access_issuer: Some(other), .. } if other == issuer);
    if provider.is_issuer(issuer) || of_access_tokens { Ok(()) } else { Err(Refusal::Issuer) }
}

/// The library checks the signature alone; what the claims say is checked here, by the node's clock and the provider's settings.
fn signature_only(algorithm: Algorithm) -> Validation {
    let mut validation = Validation::new(algorithm);
    validation.validate_exp = false;
    validation.validate_nbf = false;
    validation.validate_aud = false;
    validation.required_spec_claims.clear();
    validation
}

fn check_header(header: &Header, provider: &Provider, purpose: Purpose<'_>) -> Result<(), Refusal> {
    if !provider.algorithms.contains(&header.alg) {
        return Err(Refusal::Algorithm);
    }
    // Nothing critical is understood, and a key never comes from the token itself.
    let brings_a_key =
        header.jwk.is_some() || header.jku.is_some() || header.x5u.is_some() || header.x5c.is_some();
    if header.crit.is_some() || brings_a_key {
        return Err(Refusal::Malformed);
    }
    let typ = header.typ.as_deref().unwrap_or("JWT").to_ascii_lowercase();
    let typ = typ.strip_prefix("application/").unwrap_or(&typ);
    let fits = match purpose {
        Purpose::Login { .. } => ["jwt", "at+jwt"].contains(&typ),
        Purpose::Answer { .. } => typ == "jwt",
        Purpose::Logout => ["jwt", "logout+jwt"].contains(&typ),
    };
    if fits { Ok(()) } else { Err(Refusal::Type) }
}

pub(crate) fn check_time(
    claims: &Claims,
    provider: &Provider,
    purpose: Purpose<'_>,
    now: Timestamp,
) -> Result<(), Refusal> {
    let at = |seconds: i64| seconds.saturating_mul(1_000);
    let leeway = provider.leeway_ms();
    let issued = claims.seconds("iat")?;
    let ends = match (claims.seconds("exp")?, purpose) {
        // Older ones have no end of their own.
        (ends, Purpose::Logout) => {
            let latest = issued.ok_or(Refusal::Malformed)?.saturating_add(LOGOUT_LIFE_SECONDS);
            ends.unwrap_or(latest).min(latest)
        }
        (Some(ends), _) => ends,
        (None, _) => return Err(Refusal::Malformed),
    };
    if now.0 >= at(ends).saturating_add(leeway) {
        return Err(Refusal::Expired);
    }
    let begins = claims.seconds("nbf")?.into_iter().chain(issued).max();
    if begins.is_some_and(|begins| at(begins) > now.0.saturating_add(leeway)) {
        return Err(Refusal::NotYetValid);
    }
    Ok(())
}

pub(crate) fn check_purpose(
    claims: &Claims,
    provider: &Provider,
    purpose: Purpose<'_>,
) -> Result<(), Refusal> {
    let audiences = claims.audiences();
    // An id token for several parties says to which of them it was given.
    let party = claims
        .text("azp")
        .map_or(audiences.len() == 1 || purpose == Purpose::Logout, |party| party == provider.client_id);
    let for_client = audiences.contains(&provider.client_id) && party;
    let is_logout = claims.get("events").is_some();
    match purpose {
        Purpose::Logout => {
            let event = claims.get("events").and_then(|events| events.get(LOGOUT));
            if !event.is_some_and(serde_json::Value::is_object) || claims.get("nonce").is_some() {
                return Err(Refusal::Type);
            }
            if for_client { Ok(()) } else { Err(Refusal::Audience) }
        }
        _ if is_logout => Err(Refusal::Type),
        Purpose::Answer { nonce } => {
            if claims.text("nonce") != nonce {
                return Err(Refusal::Nonce);
            }
            if for_client { Ok(()) } else { Err(Refusal::Audience) }
        }
        Purpose::Login { bound, .. } => {
            // Cognito's access tokens have no audience, and name the client that they were given to.
            let is_of_cognito = audiences.is_empty() && claims.text("token_use") == Some("access");
            let client = if is_of_cognito { claims.text("client_id") } else { None };
            let for_audience =
                provider.audiences.iter().any(|own| audiences.contains(own) || client == Some(own));
            if !for_client && !for_audience {
                return Err(Refusal::Audience);
            }
            check_binding(claims, bound)
        }
    }
}

/// Returns the kind of a token that was accepted for a login. Only access tokens have scopes, or are for another than the client.
pub(crate) fn kind(claims: &Claims, provider: &Provider) -> TokenKind {
    let has_scopes = ["scope", "scp"].iter().any(|name| claims.get(name).is_some());
    if has_scopes || !claims.audiences().contains(&provider.client_id) {
        TokenKind::Access
    } else {
        TokenKind::Id
    }
}

/// Checks that whoever presents a token that is bound to a certificate or key has shown that one.
///
/// Source: RFC 8705 §3, RFC 9449 §6.
pub(crate) fn check_binding(claims: &Claims, shown: Option<ClientKey>) -> Result<(), Refusal> {
    let Some(confirmation) = claims.get("cnf") else { return Ok(()) };
    let (member, thumbprint) = shown.ok_or(Refusal::Bound)?.confirmation();
    let wanted = confirmation.get(member).and_then(serde_json::Value::as_str);
    if wanted == Some(thumbprint.as_str()) { Ok(()) } else { Err(Refusal::Bound) }
}

#[cfg(test)]
mod tests;
