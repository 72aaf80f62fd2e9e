use std::fmt;

use aesp_storage::TenantKeys;
use aws_lc_rs::aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey};
use data_encoding::BASE64URL_NOPAD;
use serde::{Serialize, de::DeserializeOwned};

/// The longest sealed text that is looked at.
const MAX_TEXT_BYTES: usize = 16 * 1024;

/// Seals what the server hands out and takes back, under a key that follows from the platform's own. AES-256-GCM with random nonces.
pub struct Seal(RandomizedNonceKey);

impl fmt::Debug for Seal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Seal")
    }
}

impl Seal {
    /// Takes the platform's keys.
    ///
    /// # Panics
    /// Never: the key has the algorithm's length.
    #[must_use]
    pub fn new(keys: &TenantKeys) -> Self {
        let key = keys.digest(b"aesp authorisation server");
        Self(RandomizedNonceKey::new(&AES_256_GCM, &key).expect("32 bytes"))
    }

    /// Seals a value for one purpose.
    ///
    /// # Panics
    /// If the value is not plain data that serialises as JSON.
    #[must_use]
    pub fn seal(&self, purpose: &str, value: &impl Serialize) -> String {
        let mut text = serde_json::to_vec(value).expect("plain data serialises");
        let nonce = self.0.seal_in_place_append_tag(Aad::from(purpose.as_bytes()), &mut text);
        let nonce = nonce.expect("far below the limits of the algorithm");
        BASE64URL_NOPAD.encode(&[&nonce.as_ref()[..], &text].concat())
    }

    /// Opens what was sealed for this purpose; anything else is nothing.
    #[must_use]
    pub fn open<T: DeserializeOwned>(&self, purpose: &str, text: &str) -> Option<T> {
        if text.len() > MAX_TEXT_BYTES {
            return None;
        }
        let mut bytes = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
        let nonce = *bytes.first_chunk::<NONCE_LEN>()?;
        let sealed = &mut bytes[NONCE_LEN..];
        let nonce = Nonce::assume_unique_for_key(nonce);
        let opened = self.0.open_in_place(nonce, Aad::from(purpose.as_bytes()), sealed).ok()?;
        serde_json::from_slice(opened).ok()
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use aesp_proto::TenantId;
    use aesp_storage::{Error, Store};

    use super::*;

    pub(crate) async fn seal() -> Seal {
        let store = Store::for_tests();
        let keys = store.run::<_, Error, _>(|tx| Box::pin(tx.tenant_keys(TenantId::PLATFORM))).await.unwrap();
        Seal::new(&keys)
    }

    #[tokio::test]
    async fn a_sealed_value_opens_unchanged_or_not_at_all() {
        let other = seal().await;
        let seal = seal().await;
        let text = seal.seal("a", &7);
        assert_eq!(seal.open("a", &text), Some(7));
        assert_ne!(seal.seal("a", &7), text);
        assert_eq!(seal.open::<i32>("b", &text), None, "for another purpose");
        assert_eq!(other.open::<i32>("a", &text), None, "of another Host");
        for wrong in ["", "AAAA", &text[1..], &text[..text.len() - 2], &"A".repeat(MAX_TEXT_BYTES + 1)] {
            assert_eq!(seal.open::<i32>("a", wrong), None);
        }
    }
}
