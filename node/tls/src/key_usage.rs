//! Checks the key usage extension, which the rustls verifier ignores.

use std::sync::Arc;

use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme,
    client::danger::HandshakeSignatureValid,
    pki_types::{CertificateDer, UnixTime},
    server::danger::{ClientCertVerified, ClientCertVerifier},
};
use x509_parser::prelude::{FromDer, KeyUsage, X509Certificate};

/// Adds to a verifier that a client's key may sign (RFC 8446 §4.4.2.2, §4.4.2.3), and that of an intermediate authority may sign
/// certificates (RFC 5280 §6.1.4 n).
#[derive(Debug)]
pub(super) struct KeyUsageVerifier(pub(super) Arc<dyn ClientCertVerifier>);

/// A certificate without the extension allows every use.
fn allows(certificate: &CertificateDer<'_>, usage: fn(&KeyUsage) -> bool) -> bool {
    let Ok((_, certificate)) = X509Certificate::from_der(certificate) else { return false };
    certificate.key_usage().is_ok_and(|stated| stated.is_none_or(|stated| usage(stated.value)))
}

impl ClientCertVerifier for KeyUsageVerifier {
    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        // Clients send certificates that their path does not need, so these are left out and not refused.
        let issuers = intermediates.iter().filter(|issuer| allows(issuer, KeyUsage::key_cert_sign));
        let verified = self.0.verify_client_cert(end_entity, &issuers.cloned().collect::<Vec<_>>(), now)?;
        if allows(end_entity, KeyUsage::digital_signature) {
            Ok(verified)
        } else {
            Err(CertificateError::InvalidPurpose.into())
        }
    }

    fn client_auth_mandatory(&self) -> bool {
        self.0.client_auth_mandatory()
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.0.root_hint_subjects()
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
