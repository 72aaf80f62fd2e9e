use aesp_proto::Timestamp;
use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::{BASE64, HEXLOWER};
use rustls_pki_types::{CertificateDer, pem::PemObject};
use x509_parser::{
    prelude::{FromDer, X509Certificate},
    time::ASN1Time,
};

use crate::Name;

/// What a certificate says, for reports and renewals. Nothing of it is verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    /// The subject, as text.
    pub subject: String,
    /// The subject alternative names.
    pub names: Vec<Name>,
    /// The issuer, as text.
    pub issuer: String,
    /// The serial number in lower-case hexadecimal, without leading zeros.
    pub serial: String,
    /// From when it holds.
    pub not_before: Timestamp,
    /// Until when.
    pub not_after: Timestamp,
    /// The public key, SubjectPublicKeyInfo in DER.
    pub key: Vec<u8>,
    /// Whether it is signed in its own name.
    pub is_root: bool,
}

impl Certificate {
    /// Reads a certificate in DER; nothing if it is none, or its names can't be read.
    #[must_use]
    pub fn read(der: &[u8]) -> Option<Self> {
        let (rest, certificate) = X509Certificate::from_der(der).ok()?;
        if !rest.is_empty() {
            return None;
        }
        let names = certificate.subject_alternative_name().ok()?;
        let names = names.map(|names| names.value.general_names.iter().map(Name::of).collect());
        Some(Self {
            subject: certificate.subject().to_string(),
            names: names.unwrap_or_default(),
            issuer: certificate.issuer().to_string(),
            serial: serial_text(certificate.raw_serial()),
            not_before: timestamp(certificate.validity().not_before),
            not_after: timestamp(certificate.validity().not_after),
            key: certificate.public_key().raw.to_vec(),
            is_root: certificate.subject().as_raw() == certificate.issuer().as_raw(),
        })
    }

    /// Returns what pins name.
    #[must_use]
    pub fn key_pin(&self) -> String {
        key_pin(&self.key)
    }
}

/// Returns what pins name: SHA-256 over a public key (SubjectPublicKeyInfo in DER), base64.
///
/// Source: RFC 7469 §2.4.
#[must_use]
pub fn key_pin(key: &[u8]) -> String {
    BASE64.encode(digest(&SHA256, key).as_ref())
}

/// Reads the certificates of a PEM text; nothing if one of them is damaged.
#[must_use]
pub fn chain(pem: &[u8]) -> Option<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_slice_iter(&aesp_proto::without_bom(pem)).collect::<Result<_, _>>().ok()
}

/// Returns a serial number as people write it: hexadecimal without leading zeros.
#[must_use]
pub fn serial_text(bytes: &[u8]) -> String {
    let text = HEXLOWER.encode(bytes);
    let digits = text.trim_start_matches('0');
    if digits.is_empty() { "0".into() } else { digits.into() }
}

pub(crate) fn timestamp(time: ASN1Time) -> Timestamp {
    Timestamp(time.timestamp().saturating_mul(1_000))
}
