//! Signs messages for the HTTP POST binding, which embeds the signature in the XML.
//!
//! Source: SAML Bindings §3.5.4.

use aesp_saml_protocol::Refusal;
use openssl::pkey::PKey;
use samael::crypto::{Crypto, CryptoProvider as _};

use crate::xml;

/// Fills in the empty signature of a message.
pub(crate) fn sign(text: &str, key: &str) -> Result<String, Refusal> {
    let key = PKey::private_key_from_pem(key.as_bytes()).and_then(|key| key.private_key_to_der());
    let signed = Crypto::sign_xml(text, &key.map_err(|_| Refusal::Encryption)?);
    let signed = signed.map_err(|_| Refusal::Signature)?;
    xml::plain(&signed).map(|text| text.trim().to_owned())
}
