use jsonwebtoken::{
    Algorithm, AlgorithmFamily, DecodingKey,
    jwk::{Jwk, KeyAlgorithm, PublicKeyUse},
};
use serde::Deserialize;
use serde_json::Value;

use crate::Refusal;

/// How many keys of a provider are kept.
const MAX_KEYS: usize = 64;

/// The keys that a provider publishes for verifying its tokens.
#[derive(Clone, Debug, Default)]
pub struct KeySet(Vec<Key>);

#[derive(Clone, Debug)]
struct Key {
    id: Option<String>,
    algorithm: Option<KeyAlgorithm>,
    key: DecodingKey,
}

impl KeySet {
    /// Reads a JSON Web Key Set. Keys that are not for signatures, or of a kind that is not known here, are passed over; secrets are
    /// never taken for keys.
    ///
    /// # Errors
    /// What is wrong with the document, for the operator.
    ///
    /// Source: RFC 7517 §5.
    pub fn read(json: &[u8]) -> Result<Self, &'static str> {
        #[derive(Deserialize)]
        struct Document {
            keys: Vec<Value>,
        }
        let document: Document =
            serde_json::from_slice(json).map_err(|_| "the key set is not JSON with \"keys\"")?;
        if document.keys.len() > MAX_KEYS {
            return Err("the key set has more than 64 keys");
        }
        let keys: Vec<_> = document.keys.into_iter().filter_map(Key::read).collect();
        if keys.is_empty() { Err("the key set has no key for signatures") } else { Ok(Self(keys)) }
    }

    /// Returns how many there are.
    #[must_use]
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns the one key that a token with this header can be signed with. A token names its key unless there is only one of its sort.
    pub(crate) fn find(&self, id: Option<&str>, algorithm: Algorithm) -> Result<&DecodingKey, Refusal> {
        let mut fitting = self.0.iter().filter(|key| key.fits(algorithm));
        let found = match id {
            Some(id) => fitting.find(|key| key.id.as_deref() == Some(id)),
            None => {
                // Without an id, exactly one key must fit.
                let first = fitting.next();
                if fitting.next().is_none() { first } else { None }
            }
        };
        found.map(|key| &key.key).ok_or(Refusal::UnknownKey)
    }
}

impl Key {
    fn read(json: Value) -> Option<Self> {
        let jwk: Jwk = serde_json::from_value(json).ok()?;
        if jwk.common.public_key_use.as_ref().is_some_and(|purpose| *purpose != PublicKeyUse::Signature) {
            return None;
        }
        let key = DecodingKey::from_jwk(&jwk).ok().filter(|key| key.family() != AlgorithmFamily::Hmac)?;
        Some(Self { id: jwk.common.key_id, algorithm: jwk.common.key_algorithm, key })
    }

    fn fits(&self, algorithm: Algorithm) -> bool {
        let own = self.algorithm.is_none_or(|own| own == KeyAlgorithm::from(algorithm));
        own && self.key.family().algorithms().contains(&algorithm)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_public_keys_for_signatures_are_taken() {
        let good = json!({ "kty": "OKP", "crv": "Ed25519", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo", "kid": "a" });
        let with = |name: &str, value: &str| {
            let mut key = good.clone();
            key[name] = json!(value);
            key
        };
        let secret = json!({ "kty": "oct", "k": "c2VjcmV0", "kid": "b" });
        let read = |keys: Value| KeySet::read(json!({ "keys": keys }).to_string().as_bytes());
        let keys = read(json!([secret.clone(), good, { "kty": "new" }, 7])).unwrap();
        assert!(keys.find(Some("a"), Algorithm::EdDSA).is_ok());
        assert!(keys.find(None, Algorithm::EdDSA).is_ok(), "it can be no other");
        for (id, algorithm) in [
            (Some("b"), Algorithm::HS256),
            (Some("a"), Algorithm::HS256),
            (Some("a"), Algorithm::RS256),
            (Some("c"), Algorithm::EdDSA),
        ] {
            assert_eq!(keys.find(id, algorithm).err(), Some(Refusal::UnknownKey), "{id:?} {algorithm:?}");
        }
        let two = read(json!([with("kid", "a"), with("kid", "b")])).unwrap();
        assert_eq!(two.find(None, Algorithm::EdDSA).err(), Some(Refusal::UnknownKey));
        let other = read(json!([with("alg", "ES256")])).unwrap();
        assert_eq!(other.find(Some("a"), Algorithm::EdDSA).err(), Some(Refusal::UnknownKey));
        for useless in
            [json!([]), json!([secret]), json!([with("use", "enc")]), json!(vec![0; 65]), json!({})]
        {
            assert!(read(useless.clone()).is_err(), "{useless}");
        }
    }
}
