//! Encodes OCSP requests and reads their responses. No I/O.
//!
//! Source: RFC 6960.

use std::time::Duration;

use aesp_proto::Timestamp;
use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use der::{Decode, Encode, asn1::OctetString, oid::ObjectIdentifier};
use x509_cert::{serial_number::SerialNumber, spki::AlgorithmIdentifierOwned};
use x509_ocsp::{
    BasicOcspResponse, CertId, CertStatus, OcspGeneralizedTime, OcspRequest, OcspResponse,
    OcspResponseStatus, Request, TbsRequest,
};
use x509_parser::{
    asn1_rs::BitString,
    extensions::{GeneralName, ParsedExtension},
    prelude::{FromDer, X509Certificate},
    verify::verify_signature,
    x509::AlgorithmIdentifier,
};

/// Names the issuer in questions; nothing is secured by it. Many responders know no other (RFC 5019 §2.1.1).
const SHA1: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.14.3.2.26");
/// Access descriptions of responders.
const RESPONDER: &str = "1.3.6.1.5.5.7.48.1";
/// Clocks of machines that talk differ by less. An answer that says nothing of a next one holds for so long.
const SLACK: Duration = Duration::from_secs(300);

/// A question about one certificate.
pub(crate) struct Question {
    /// Whom to ask, as the certificate says.
    pub(crate) responder: String,
    /// What is sent.
    pub(crate) bytes: Vec<u8>,
    id: CertId,
    issuer: Vec<u8>,
}

/// What a responder said of a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Word {
    Good,
    Revoked,
    /// It knows no such certificate.
    Unknown,
}

/// A responder's word, and until when it holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Said {
    pub(crate) word: Word,
    pub(crate) until: Timestamp,
}

/// Returns whom a certificate names as its responder; nothing if it names none.
pub(crate) fn responder(certificate: &X509Certificate<'_>) -> Option<String> {
    let access = certificate.extensions().iter().filter_map(|extension| match extension.parsed_extension() {
        ParsedExtension::AuthorityInfoAccess(access) => Some(access.iter()),
        _ => None,
    });
    access.flatten().find_map(|one| match &one.access_location {
        GeneralName::URI(uri) if one.access_method.to_id_string() == RESPONDER => Some((*uri).to_owned()),
        _ => None,
    })
}

impl Question {
    /// Asks about a certificate of this issuer; nothing if it names no responder.
    pub(crate) fn about(certificate: &X509Certificate<'_>, issuer: &[u8]) -> Option<Self> {
        let responder = responder(certificate)?;
        let (_, authority) = X509Certificate::from_der(issuer).ok()?;
        let hash = |bytes: &[u8]| OctetString::new(digest(&SHA1_FOR_LEGACY_USE_ONLY, bytes).as_ref()).ok();
        let id = CertId {
            hash_algorithm: AlgorithmIdentifierOwned { oid: SHA1, parameters: Some(der::asn1::Null.into()) },
            issuer_name_hash: hash(authority.subject().as_raw())?,
            issuer_key_hash: hash(&authority.public_key().subject_public_key.data)?,
            serial_number: SerialNumber::new(certificate.raw_serial()).ok()?,
        };
        let asked = Request { req_cert: id.clone(), single_request_extensions: None };
        let request = OcspRequest {
            tbs_request: TbsRequest { request_list: vec![asked], ..TbsRequest::default() },
            optional_signature: None,
        };
        Some(Self { responder, bytes: request.to_der().ok()?, id, issuer: issuer.to_vec() })
    }

    /// Reads the answer: it must be about the certificate, of now, and signed by its issuer or by whom that has appointed.
    ///
    /// # Errors
    /// What is wrong with it.
    pub(crate) fn read(&self, answer: &[u8], now: Timestamp) -> Result<Said, &'static str> {
        let response = OcspResponse::from_der(answer).map_err(|_| "it is no OCSP response")?;
        if response.response_status != OcspResponseStatus::Successful {
            return Err("the responder does not answer this question");
        }
        let bytes = response.response_bytes.ok_or("it is empty")?;
        let basic =
            BasicOcspResponse::from_der(bytes.response.as_bytes()).map_err(|_| "it is of an unknown kind")?;
        self.check_signature(&basic, now)?;
        let same = |id: &CertId| {
            id.hash_algorithm.oid == self.id.hash_algorithm.oid
                && id.issuer_name_hash == self.id.issuer_name_hash
                && id.issuer_key_hash == self.id.issuer_key_hash
                && id.serial_number == self.id.serial_number
        };
        let about = basic.tbs_response_data.responses.iter().find(|one| same(&one.cert_id));
        let about = about.ok_or("it is about another certificate")?;
        let until = holds(moment(&about.this_update), about.next_update.as_ref().map(moment), now);
        let until = until.ok_or("it is not of now")?;
        let word = match about.cert_status {
            CertStatus::Good(_) => Word::Good,
            CertStatus::Revoked(_) => Word::Revoked,
            CertStatus::Unknown(_) => Word::Unknown,
        };
        Ok(Said { word, until })
    }

    fn check_signature(&self, basic: &BasicOcspResponse, now: Timestamp) -> Result<(), &'static str> {
        const DAMAGED: &str = "its signature can't be read";
        let signed = basic.tbs_response_data.to_der().map_err(|_| DAMAGED)?;
        let algorithm = basic.signature_algorithm.to_der();
        let signature = basic.signature.to_der();
        let algorithm = algorithm.map_err(|_| DAMAGED)?;
        let signature = signature.map_err(|_| DAMAGED)?;
        let (_, algorithm) = AlgorithmIdentifier::from_der(&algorithm).map_err(|_| DAMAGED)?;
        let (_, signature) = BitString::from_der(&signature).map_err(|_| DAMAGED)?;
        let (_, issuer) = X509Certificate::from_der(&self.issuer).map_err(|_| DAMAGED)?;
        if verify_signature(issuer.public_key(), &algorithm, &signature, &signed).is_ok() {
            return Ok(());
        }
        let appointed = basic.certs.iter().flatten().filter_map(|one| one.to_der().ok()).any(|der| {
            X509Certificate::from_der(&der).is_ok_and(|(_, one)| {
                let purpose = one.extended_key_usage().ok().flatten();
                let from = one.validity().not_before;
                let until = one.validity().not_after;
                purpose.is_some_and(|purpose| purpose.value.ocsp_signing)
                    && one.issuer().as_raw() == issuer.subject().as_raw()
                    && one.verify_signature(Some(issuer.public_key())).is_ok()
                    && (from.timestamp()..=until.timestamp()).contains(&(now.0 / 1_000))
                    && verify_signature(one.public_key(), &algorithm, &signature, &signed).is_ok()
            })
        });
        if appointed { Ok(()) } else { Err("it is not signed by the certificate's issuer") }
    }
}

/// Returns until when an answer holds; nothing if it is not of now, for somebody may give again what was said before a revocation.
fn holds(from: Timestamp, next: Option<Timestamp>, now: Timestamp) -> Option<Timestamp> {
    let until = next.unwrap_or(from.plus(SLACK));
    (from <= now.plus(SLACK) && until > now).then_some(until)
}

fn moment(time: &OcspGeneralizedTime) -> Timestamp {
    Timestamp(0).plus(time.0.to_unix_duration())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_said_long_ago_does_not_hold_whatever_it_says_of_its_end() {
        let now = Timestamp(1_800_000_000_000);
        let hour = Duration::from_secs(3_600);
        let before = Timestamp(now.0 - 3_600_000);
        assert_eq!(holds(now, None, now), Some(now.plus(SLACK)));
        assert_eq!(holds(before, None, now), None);
        assert_eq!(holds(before, Some(now.plus(hour)), now), Some(now.plus(hour)));
        assert_eq!(holds(before, Some(now), now), None);
        assert_eq!(holds(now.plus(hour), Some(now.plus(hour * 2)), now), None, "it is of the future");
    }
}
