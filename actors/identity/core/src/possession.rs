use std::{str::FromStr, time::Duration};

use aesp_proto::Timestamp;
use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::BASE64URL_NOPAD;
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header, jwk::ThumbprintHash};
use serde::Deserialize;
use serde_json::Value;

use crate::{ClientKey, Refusal, claims::from_seconds};

/// How old a proof may be, and how far the client's clock may be off.
const LIFE: Duration = Duration::from_secs(60);
const MAX_BYTES: usize = 8 * 1024;
const ALGORITHMS: [Algorithm; 6] = [
    Algorithm::ES256,
    Algorithm::ES384,
    Algorithm::EdDSA,
    Algorithm::RS256,
    Algorithm::PS256,
    Algorithm::PS384,
];

/// A client's proof that it has a key, for one request.
///
/// Source: RFC 9449 §4.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Possession {
    /// The key.
    pub key: ClientKey,
    /// Names the proof: it is good once.
    pub id: [u8; 32],
    /// After what time it is worth nothing by itself.
    pub until: Timestamp,
}

#[derive(Clone, Deserialize)]
struct Claims {
    jti: String,
    htm: String,
    htu: String,
    iat: u64,
    #[serde(default)]
    ath: Option<String>,
}

impl Possession {
    /// Reads a proof for a request by `method` to an address that `is_here` knows again, with the access token that came along.
    ///
    /// # Errors
    /// Why it proves nothing. Whether it was used before is for the caller to find out.
    pub fn read(
        text: &str,
        method: &str,
        is_here: impl Fn(&str) -> bool,
        token: Option<&str>,
        now: Timestamp,
    ) -> Result<Self, Refusal> {
        if text.len() > MAX_BYTES {
            return Err(Refusal::TooLarge);
        }
        let header = decode_header(text).map_err(|_| Refusal::Malformed)?;
        if header.typ.as_deref() != Some("dpop+jwt") {
            return Err(Refusal::Type);
        }
        if !ALGORITHMS.contains(&header.alg) {
            return Err(Refusal::Algorithm);
        }
        let jwk = header.jwk.ok_or(Refusal::Malformed)?;
        if header.crit.is_some() || shows_private(text) {
            return Err(Refusal::Malformed);
        }
        let key = DecodingKey::from_jwk(&jwk).map_err(|_| Refusal::Malformed)?;
        let mut validation = Validation::new(header.alg);
        // The time it would ask of the machine.
        validation.validate_exp = false;
        validation.validate_aud = false;
        validation.required_spec_claims.clear();
        let claims = decode::<Claims>(text, &key, &validation).map_err(|_| Refusal::Signature)?.claims;
        if claims.htm != method || !is_here(&claims.htu) {
            return Err(Refusal::Audience);
        }
        let at = from_seconds(claims.iat);
        let until = at.plus(LIFE);
        if now >= until {
            return Err(Refusal::Expired);
        }
        if now.plus(LIFE) < at {
            return Err(Refusal::NotYetValid);
        }
        let hash = |text: &str| digest(&SHA256, text.as_bytes());
        if token.is_some_and(|token| claims.ath != Some(BASE64URL_NOPAD.encode(hash(token).as_ref()))) {
            return Err(Refusal::Bound);
        }
        let thumbprint = jwk.thumbprint(ThumbprintHash::SHA256).map_err(|_| Refusal::Malformed)?;
        let key = ClientKey::from_str(&thumbprint).map_err(|_| Refusal::Malformed)?;
        // Another client may have thought of the same name.
        let id = hash(&format!("{key} {}", claims.jti)).as_ref().try_into().expect("SHA-256 has 32 bytes");
        Ok(Self { key, id, until })
    }
}

/// Returns whether somebody has shown its private key, which is nobody's alone any more.
fn shows_private(text: &str) -> bool {
    let header = text.split('.').next().and_then(|part| BASE64URL_NOPAD.decode(part.as_bytes()).ok());
    let header = header.and_then(|json| serde_json::from_slice::<Value>(&json).ok());
    header.is_none_or(|header| header.pointer("/jwk/d").is_some())
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
    use serde_json::json;

    use super::*;

    const NOW: Timestamp = Timestamp(1_800_000_000_000);
    const HERE: &str = "https://host.example/oauth/token";

    fn signed(header: &Value, claims: &Value) -> String {
        let key = Ed25519KeyPair::from_seed_unchecked(&[5; 32]).unwrap();
        let part = |part: &Value| BASE64URL_NOPAD.encode(part.to_string().as_bytes());
        let message = format!("{}.{}", part(header), part(claims));
        format!("{message}.{}", BASE64URL_NOPAD.encode(key.sign(message.as_bytes()).as_ref()))
    }

    fn good() -> (Value, Value) {
        let key = Ed25519KeyPair::from_seed_unchecked(&[5; 32]).unwrap();
        let x = BASE64URL_NOPAD.encode(key.public_key().as_ref());
        let jwk = json!({ "kty": "OKP", "crv": "Ed25519", "x": x });
        let claims = json!({ "jti": "1", "htm": "POST", "htu": HERE, "iat": NOW.0 / 1_000 });
        (json!({ "typ": "dpop+jwt", "alg": "EdDSA", "jwk": jwk }), claims)
    }

    fn read(text: &str, token: Option<&str>) -> Result<Possession, Refusal> {
        Possession::read(text, "POST", |address| address == HERE, token, NOW)
    }

    #[test]
    fn a_proof_is_for_one_request_of_one_key() {
        let (header, mut claims) = good();
        let proof = read(&signed(&header, &claims), None).unwrap();
        assert_eq!(proof.until, NOW.plus(LIFE));
        // RFC 7638 §3: the members in this order, without spaces.
        let canonical = format!("{{\"crv\":\"Ed25519\",\"kty\":\"OKP\",\"x\":{}}}", header["jwk"]["x"]);
        let expected = BASE64URL_NOPAD.encode(digest(&SHA256, canonical.as_bytes()).as_ref());
        assert_eq!(proof.key.to_string(), expected);

        assert_eq!(read(&signed(&header, &claims), Some("token")), Err(Refusal::Bound));
        claims["ath"] = BASE64URL_NOPAD.encode(digest(&SHA256, b"token").as_ref()).into();
        read(&signed(&header, &claims), Some("token")).unwrap();
        assert_eq!(read(&signed(&header, &claims), Some("another")), Err(Refusal::Bound));
    }

    #[test]
    fn what_proves_nothing_is_refused() {
        let seconds = NOW.0 / 1_000;
        let spoils = [
            ("/0/typ", json!("at+jwt"), Refusal::Type),
            ("/0/alg", json!("HS256"), Refusal::Algorithm),
            ("/0/alg", json!("none"), Refusal::Malformed),
            ("/0/jwk", Value::Null, Refusal::Malformed),
            ("/0/jwk/d", json!("secret"), Refusal::Malformed),
            ("/0/jwk/x", json!("11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"), Refusal::Signature),
            ("/1/htm", json!("GET"), Refusal::Audience),
            ("/1/htu", json!("https://evil.example/oauth/token"), Refusal::Audience),
            ("/1/iat", json!(seconds - 60), Refusal::Expired),
            ("/1/iat", json!(seconds + 61), Refusal::NotYetValid),
            ("/1/jti", Value::Null, Refusal::Signature),
        ];
        for (place, value, refusal) in spoils {
            let (header, claims) = good();
            let mut both = json!([header, claims]);
            let (parent, name) = place.rsplit_once('/').unwrap();
            both.pointer_mut(parent).unwrap()[name] = value;
            assert_eq!(read(&signed(&both[0], &both[1]), None), Err(refusal), "{place}");
        }
        assert_eq!(read("", None), Err(Refusal::Malformed));
        assert_eq!(read(&"x".repeat(MAX_BYTES + 1), None), Err(Refusal::TooLarge));
    }
}
