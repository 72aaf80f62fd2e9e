use std::collections::HashMap;

use aesp_proto::{Timestamp, TokenId};
use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, ParsedPublicKey};
use data_encoding::{BASE64, BASE64URL_NOPAD};
use jsonwebtoken::{Algorithm, Header, decode_header, errors::ErrorKind};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::json;
use zeroize::Zeroizing;

use crate::{
    Error, Refusal, TokenOptions,
    claims::LEEWAY,
    rows::{SigningKeyRow, SigningKeyState},
};

/// What a token is for: its media type without "application/". One kind is never taken for another (RFC 8725 §3.11).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// An access token (RFC 9068 §2.1).
    Access,
    /// One node's word to another about a client's certificate.
    Voucher,
    /// Who makes a call, for another authorization server. The Host takes none.
    Subject,
}

impl Purpose {
    fn media_type(self) -> &'static str {
        match self {
            Self::Access => "at+jwt",
            Self::Subject => "aesp-subject+jwt",
            Self::Voucher => "aesp-voucher+jwt",
        }
    }
}

/// Claims that the Host takes. None can be read without `iss`, `aud`, `sub`, `nbf` and `exp`.
pub(crate) trait Addressed: DeserializeOwned {
    fn audience(&self) -> &str;
}

/// The signing keys as a node holds them between two reloads: parsed, which the library would do again for each token.
pub(crate) struct KeySet {
    active: Option<(TokenId, Ed25519KeyPair)>,
    verifying: HashMap<TokenId, Verifying>,
    jwks: String,
}

struct Verifying {
    key: ParsedPublicKey,
    until: Option<Timestamp>,
}

impl KeySet {
    /// Reads the rows of the store.
    pub(crate) fn new(rows: Vec<(TokenId, SigningKeyRow)>) -> Result<Self, Error> {
        let mut set = Self { active: None, verifying: HashMap::new(), jwks: String::new() };
        let mut published = Vec::new();
        for (id, row) in rows {
            let until = match row.state {
                SigningKeyState::Active => None,
                SigningKeyState::VerifyingUntil(until) => Some(until),
                SigningKeyState::Retired => continue,
            };
            let damaged = || Error::Cryptography("public key in the store");
            let public = decode(&row.public).map_err(|_| damaged())?;
            let key = ParsedPublicKey::new(&ED25519, public).map_err(|_| damaged())?;
            set.verifying.insert(id, Verifying { key, until });
            published.push(json!({
                "kty": "OKP", "crv": "Ed25519", "x": row.public, "kid": id, "alg": "EdDSA", "use": "sig",
            }));
            if row.state == SigningKeyState::Active {
                set.active = Some((id, signing_key(&row)?));
            }
        }
        set.jwks = json!({ "keys": published }).to_string();
        Ok(set)
    }

    pub(crate) fn jwks(&self) -> &str {
        &self.jwks
    }

    /// Returns the key that a token names, unless it is among these.
    pub(crate) fn lacks(&self, token: &str) -> Option<TokenId> {
        let id: TokenId = decode_header(token).ok()?.kid?.parse().ok()?;
        (!self.verifying.contains_key(&id)).then_some(id)
    }

    pub(crate) fn sign(&self, purpose: Purpose, claims: &impl Serialize) -> Result<Zeroizing<String>, Error> {
        let (id, key) = self.active.as_ref().ok_or(Error::NoSigningKey)?;
        let mut header = Header::new(Algorithm::EdDSA);
        header.typ = Some(purpose.media_type().into());
        header.kid = Some(id.to_string());
        // RFC 7515 §7.1.
        let mut token = format!("{}.{}", encode(&header)?, encode(claims)?);
        let signature = key.try_sign(token.as_bytes()).map_err(|_| Error::Cryptography("signature"))?;
        token.push('.');
        BASE64URL_NOPAD.encode_append(signature.as_ref(), &mut token);
        Ok(Zeroizing::new(token))
    }

    /// Verifies everything about a token but its issuer, its time and its revocation.
    pub(crate) fn verify<C: Addressed>(
        &self,
        purpose: Purpose,
        token: &str,
        options: &TokenOptions,
        now: Timestamp,
    ) -> Result<C, Refusal> {
        let header = decode_header(token).map_err(|error| match error.kind() {
            // The library names the algorithms that it knows; "none" and the like are not among them.
            ErrorKind::Json(json) if json.to_string().contains("variant") => Refusal::Algorithm,
            _ => Refusal::Malformed,
        })?;
        if header.alg != Algorithm::EdDSA {
            return Err(Refusal::Algorithm);
        }
        if !header.typ.as_deref().is_some_and(|typ| is_for(purpose, typ)) {
            return Err(Refusal::Type);
        }
        // Nothing critical is understood, and a key never comes from the token itself.
        if header.crit.is_some()
            || header.jwk.is_some()
            || header.jku.is_some()
            || header.x5u.is_some()
            || header.x5c.is_some()
        {
            return Err(Refusal::Malformed);
        }
        let id = header.kid.as_deref().and_then(|kid| kid.parse::<TokenId>().ok());
        let key = id.and_then(|id| self.verifying.get(&id)).ok_or(Refusal::UnknownKey)?;
        if key.until.is_some_and(|until| now >= until.plus(LEEWAY)) {
            return Err(Refusal::UnknownKey);
        }
        let (message, signature) = token.rsplit_once('.').ok_or(Refusal::Malformed)?;
        let (_, claims) = message.split_once('.').ok_or(Refusal::Malformed)?;
        key.key.verify_sig(message.as_bytes(), &decode(signature)?).map_err(|_| Refusal::Signature)?;
        let claims = decode(claims)?;
        // An array would be read as the fields in their order.
        if !claims.trim_ascii_start().starts_with(b"{") {
            return Err(Refusal::Malformed);
        }
        let claims: C = serde_json::from_slice(&claims).map_err(|_| Refusal::Malformed)?;
        if claims.audience() == options.audience { Ok(claims) } else { Err(Refusal::Audience) }
    }
}

fn encode(part: &impl Serialize) -> Result<String, Error> {
    let json = serde_json::to_vec(part).map_err(|_| Error::Cryptography("signature"))?;
    Ok(BASE64URL_NOPAD.encode(&json))
}

/// Takes the one canonical spelling only.
fn decode(part: &str) -> Result<Vec<u8>, Refusal> {
    BASE64URL_NOPAD.decode(part.as_bytes()).map_err(|_| Refusal::Malformed)
}

fn is_for(purpose: Purpose, typ: &str) -> bool {
    let short =
        typ.get(..12).filter(|head| head.eq_ignore_ascii_case("application/")).map_or(typ, |_| &typ[12..]);
    short.eq_ignore_ascii_case(purpose.media_type())
}

fn signing_key(row: &SigningKeyRow) -> Result<Ed25519KeyPair, Error> {
    let damaged = || Error::Cryptography("private key in the store");
    let private = row.private.as_ref().ok_or_else(damaged)?;
    let pkcs8 = Zeroizing::new(BASE64.decode(private.0.as_bytes()).map_err(|_| damaged())?);
    let pair = Ed25519KeyPair::from_pkcs8(&pkcs8).map_err(|_| damaged())?;
    if BASE64URL_NOPAD.encode(pair.public_key().as_ref()) != row.public {
        return Err(damaged());
    }
    Ok(pair)
}
