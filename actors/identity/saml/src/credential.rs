use aws_lc_rs::{
    rand::SystemRandom,
    rsa::KeyPair,
    signature::{KeyPair as _, RSA_PKCS1_SHA256},
};
use data_encoding::BASE64;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject};

/// A key of the Host's own, with the certificate by which providers know it.
pub struct Credential {
    key: KeyPair,
    certificate: String,
}

impl Credential {
    /// Reads a PEM text with a private key and its certificate.
    ///
    /// # Errors
    /// What is wrong with it, without any of it.
    pub fn read(pem: &str) -> Result<Self, &'static str> {
        let pem = aesp_proto::without_bom(pem.as_bytes());
        let certificate = CertificateDer::from_pem_slice(&pem).map_err(|_| "it has no certificate")?;
        let key = PrivateKeyDer::from_pem_slice(&pem).map_err(|_| "it has no private key")?;
        let key = match &key {
            PrivateKeyDer::Pkcs8(der) => KeyPair::from_pkcs8(der.secret_pkcs8_der()),
            PrivateKeyDer::Pkcs1(der) => KeyPair::from_der(der.secret_pkcs1_der()),
            _ => return Err("its key is no RSA key"),
        };
        let key = key.map_err(|_| "its key is no RSA key of at least 2048 bits")?;
        // The certificate holds the public key as it is.
        let public = key.public_key().as_ref();
        if !certificate.windows(public.len()).any(|part| part == public) {
            return Err("its certificate is of another key");
        }
        Ok(Self { certificate: BASE64.encode(&certificate), key })
    }

    /// Returns the certificate, DER in base64.
    #[must_use]
    pub fn certificate(&self) -> &str {
        &self.certificate
    }

    /// Signs with RSA and SHA-256; returns base64.
    pub(crate) fn sign(&self, text: &str) -> String {
        let mut signature = vec![0; self.key.public_modulus_len()];
        let signed = self.key.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), text.as_bytes(), &mut signature);
        signed.expect("the signature has the length of the modulus");
        BASE64.encode(&signature)
    }
}
