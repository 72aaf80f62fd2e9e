//! Decrypts encrypted SAML elements.
//!
//! Source: XML Encryption Syntax and Processing 1.1 §5.2, §5.5.

use aesp_saml_protocol::Refusal;
use data_encoding::BASE64;
use openssl::{
    encrypt::Decrypter,
    hash::MessageDigest,
    pkey::{PKey, Private},
    rsa::Padding,
    symm::{Cipher, Crypter, Mode, decrypt_aead},
};

use crate::xml::{ASSERTION, ENCRYPTION, Element, SIGNATURE};

const TAG: usize = 16;

/// Returns the text of an encrypted assertion.
///
/// Nobody who sees the ciphertext can change it, either because it can't be changed (GCM) or because the provider has signed what is
/// around it. Otherwise they would learn what is in it from whether it is refused, and how. Nor is there RSA with PKCS #1 v1.5, for the
/// same reason.
pub(crate) fn decrypt(encrypted: &Element, keys: &[String], is_signed: bool) -> Result<String, Refusal> {
    encrypted.expect(ASSERTION, "EncryptedAssertion")?;
    let data = encrypted.need(ENCRYPTION, "EncryptedData")?;
    let within = data.one(SIGNATURE, "KeyInfo")?.and_then(|info| info.all(ENCRYPTION, "EncryptedKey").next());
    let wrapped = within.or_else(|| encrypted.all(ENCRYPTION, "EncryptedKey").next());
    let wrapped = wrapped.ok_or(Refusal::Encryption)?;
    let algorithm = data.need(ENCRYPTION, "EncryptionMethod")?.need_attribute("Algorithm")?;
    let (cipher, chained) = match algorithm {
        "http://www.w3.org/2009/xmlenc11#aes128-gcm" => (Cipher::aes_128_gcm(), false),
        "http://www.w3.org/2009/xmlenc11#aes256-gcm" => (Cipher::aes_256_gcm(), false),
        "http://www.w3.org/2001/04/xmlenc#aes128-cbc" if is_signed => (Cipher::aes_128_cbc(), true),
        "http://www.w3.org/2001/04/xmlenc#aes256-cbc" if is_signed => (Cipher::aes_256_cbc(), true),
        _ => return Err(Refusal::Encryption),
    };
    let content = bytes(data)?;
    let wrapped_bytes = bytes(wrapped)?;
    let opened = keys.iter().find_map(|pem| {
        let key = PKey::private_key_from_pem(pem.as_bytes()).ok()?;
        let secret = unwrap(wrapped, &wrapped_bytes, &key)?;
        if secret.len() != cipher.key_len() {
            return None;
        }
        let (start, rest) = content.split_at_checked(cipher.iv_len()?)?;
        if chained {
            return unchain(cipher, &secret, start, rest);
        }
        let (sealed, tag) = rest.split_at_checked(rest.len().checked_sub(TAG)?)?;
        decrypt_aead(cipher, &secret, Some(start), &[], sealed, tag).ok()
    });
    String::from_utf8(opened.ok_or(Refusal::Encryption)?).map_err(|_| Refusal::Encryption)
}

fn bytes(encrypted: &Element) -> Result<Vec<u8>, Refusal> {
    let value = encrypted.need(ENCRYPTION, "CipherData")?.need(ENCRYPTION, "CipherValue")?.text()?;
    let one_line: String = value.split_ascii_whitespace().collect();
    BASE64.decode(one_line.as_bytes()).map_err(|_| Refusal::Encryption)
}

/// Decrypts the key of a message with that of the Host (RSA-OAEP).
fn unwrap(wrapped: &Element, bytes: &[u8], key: &PKey<Private>) -> Option<Vec<u8>> {
    let method = wrapped.need(ENCRYPTION, "EncryptionMethod").ok()?;
    let named = |name: &str| {
        method.children.iter().find(|child| child.is(SIGNATURE, name) || child.is(XMLENC11, name))
    };
    let digest = |element: Option<&Element>| match element.and_then(|one| one.attribute("Algorithm")) {
        None
        | Some("http://www.w3.org/2000/09/xmldsig#sha1" | "http://www.w3.org/2009/xmlenc11#mgf1sha1") => {
            Some(MessageDigest::sha1())
        }
        Some("http://www.w3.org/2001/04/xmlenc#sha256" | "http://www.w3.org/2009/xmlenc11#mgf1sha256") => {
            Some(MessageDigest::sha256())
        }
        Some(_) => None,
    };
    let mask = match method.attribute("Algorithm")? {
        "http://www.w3.org/2001/04/xmlenc#rsa-oaep-mgf1p" => MessageDigest::sha1(),
        "http://www.w3.org/2009/xmlenc11#rsa-oaep" => digest(named("MGF"))?,
        _ => return None,
    };
    let mut decrypter = Decrypter::new(key).ok()?;
    decrypter.set_rsa_padding(Padding::PKCS1_OAEP).ok()?;
    decrypter.set_rsa_oaep_md(digest(named("DigestMethod"))?).ok()?;
    decrypter.set_rsa_mgf1_md(mask).ok()?;
    let mut out = vec![0; decrypter.decrypt_len(bytes).ok()?];
    let length = decrypter.decrypt(bytes, &mut out).ok()?;
    out.truncate(length);
    Some(out)
}

const XMLENC11: &str = "http://www.w3.org/2009/xmlenc11#";

/// Decrypts what is chained (CBC). Only the last byte of its padding means anything: how much there is.
fn unchain(cipher: Cipher, secret: &[u8], start: &[u8], content: &[u8]) -> Option<Vec<u8>> {
    let mut crypter = Crypter::new(cipher, Mode::Decrypt, secret, Some(start)).ok()?;
    crypter.pad(false);
    let mut out = vec![0; content.len() + cipher.block_size()];
    let length = crypter.update(content, &mut out).ok()?;
    let length = length + crypter.finalize(&mut out[length..]).ok()?;
    out.truncate(length);
    let padding = usize::from(*out.last()?);
    let is_padding = (1..=cipher.block_size()).contains(&padding) && padding <= out.len();
    is_padding.then(|| {
        out.truncate(out.len() - padding);
        out
    })
}
