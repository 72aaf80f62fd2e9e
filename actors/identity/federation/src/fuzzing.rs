//! Fuzz targets for providers' documents and tokens (`make fuzz`).

use std::sync::{Arc, OnceLock};

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::{Store, TenantKeys};
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use data_encoding::BASE64URL_NOPAD;
use serde_json::json;

use crate::{
    KeySet, Metadata, Provider,
    mapping::proof,
    saml,
    verify::{Purpose, issuer_of, verify},
};

pub(crate) const NOW: Timestamp = Timestamp(1_800_000_000_000);
pub(crate) const ISSUER: &str = "https://idp.example";

/// Verifies the text as a token as it is, and, as a header and claims with a line feed between them, under a true signature, so that what
/// lies behind the signature is reached. Reads it as the documents that a provider publishes, too.
///
/// # Panics
/// If a token of no true signature, or one that should have been refused, is accepted.
pub fn provider(bytes: &[u8]) {
    drop(KeySet::read(bytes));
    drop(Metadata::read(bytes, ISSUER));
    let Ok(text) = str::from_utf8(bytes) else { return };
    drop(issuer_of(text));
    let (provider, keys, key) = world();
    let purposes = [
        Purpose::Login { bound: None, access_issuer: None },
        Purpose::Answer { nonce: Some("n") },
        Purpose::Logout,
    ];
    for purpose in purposes {
        if verify(text, provider, keys, purpose, NOW).is_ok() {
            let (message, signature) = text.rsplit_once('.').expect("three parts");
            let signature = BASE64URL_NOPAD.decode(signature.as_bytes()).expect("canonical");
            assert_eq!(key.sign(message.as_bytes()).as_ref(), signature, "nobody else signs");
        }
    }
    let Some((header, claims)) = text.split_once('\n') else { return };
    let token = signed(key, header, claims);
    let accepted = purposes.map(|purpose| verify(&token, provider, keys, purpose, NOW));
    let [login, answer, logout] = &accepted;
    assert!(logout.is_err() || (login.is_err() && answer.is_err()), "who logs out does not log in: {text}");
    for claims in accepted.into_iter().flatten() {
        assert_eq!(claims.text("iss"), Some(ISSUER));
        drop(proof(&claims, NOW));
        if let Ok(person) = provider.mapping.person(&provider.name, &claims) {
            assert!(!person.external_id.is_empty() && person.active);
        }
    }
}

/// Reads the text as what a browser brings back from a SAML provider: the relayed state, and the code of whoever came from there. What the
/// provider itself says is read in another process.
///
/// # Panics
/// If somebody makes up a login that nobody has begun.
pub fn saml(bytes: &[u8]) {
    static KEYS: OnceLock<Arc<TenantKeys>> = OnceLock::new();
    let keys = KEYS.get_or_init(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let store = Store::for_tests();
        let keys = store.run::<_, aesp_storage::Error, _>(|tx| Box::pin(tx.tenant_keys(TenantId::PLATFORM)));
        runtime.block_on(keys).expect("a store in memory")
    });
    let Ok(text) = str::from_utf8(bytes) else { return };
    let provider = &world().0;
    assert!(saml::Attempt::returned(keys, provider, ISSUER, text, NOW).is_err(), "{text}");
    assert!(saml::Attempt::resume(keys, provider, text, text, text, NOW).is_err(), "{text}");
    if let Ok(code) = text.parse::<saml::Code>() {
        assert_eq!(code.to_string(), text.trim(), "one code has one name");
    }
}

/// Signs a header and claims as they are.
pub(crate) fn signed(key: &Ed25519KeyPair, header: &str, claims: &str) -> String {
    let part = |json: &str| BASE64URL_NOPAD.encode(json.as_bytes());
    let message = format!("{}.{}", part(header), part(claims));
    let signature = BASE64URL_NOPAD.encode(key.sign(message.as_bytes()).as_ref());
    format!("{message}.{signature}")
}

/// A provider under a key that never changes, so that the corpus can hold a true token.
pub(crate) fn world() -> &'static (Provider, KeySet, Ed25519KeyPair) {
    static WORLD: OnceLock<(Provider, KeySet, Ed25519KeyPair)> = OnceLock::new();
    WORLD.get_or_init(|| {
        let key = Ed25519KeyPair::from_seed_unchecked(&[9; 32]).expect("32 bytes");
        let public = BASE64URL_NOPAD.encode(key.public_key().as_ref());
        let document = json!({ "keys": [{ "kty": "OKP", "crv": "Ed25519", "x": public, "kid": "k" }] });
        let keys = KeySet::read(document.to_string().as_bytes()).expect("a good key");
        let mut provider = Provider::new("okta".parse().expect("a name"), ISSUER.into(), "aesp".into());
        provider.audiences.insert("urn:aesp".into());
        (provider, keys, key)
    })
}

#[cfg(test)]
mod tests {
    /// The committed inputs, and everything that ever broke.
    #[test]
    fn the_corpus_does_no_harm() {
        let corpus =
            std::fs::read_dir(concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/provider")).unwrap();
        let inputs: Vec<_> = corpus.map(|entry| std::fs::read(entry.unwrap().path()).unwrap()).collect();
        assert!(!inputs.is_empty());
        inputs.iter().for_each(|input| super::provider(input));
        let corpus = std::fs::read_dir(concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/saml")).unwrap();
        let inputs: Vec<_> = corpus.map(|entry| std::fs::read(entry.unwrap().path()).unwrap()).collect();
        assert!(!inputs.is_empty());
        inputs.iter().for_each(|input| super::saml(input));
    }
}
