use x509_parser::{
    certification_request::X509CertificationRequest, extensions::ParsedExtension, prelude::FromDer,
};

use crate::Name;

/// The longest request that is looked at.
const LONGEST_BYTES: usize = 16 << 10;

/// A certificate request whose signature shows that its sender has the key.
#[derive(Clone, Debug)]
pub struct Request {
    der: Vec<u8>,
    key: Vec<u8>,
    names: Vec<Name>,
}

/// A certificate request is no such thing, or its sender does not have the key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the certificate request can't be used: {0}")]
pub struct BadRequest(&'static str);

impl Request {
    /// Reads PKCS#10 in DER.
    ///
    /// # Errors
    /// [`BadRequest`].
    pub fn read(der: &[u8]) -> Result<Self, BadRequest> {
        if der.is_empty() || der.len() > LONGEST_BYTES {
            return Err(BadRequest("it is empty, or longer than 16 kB"));
        }
        let (rest, request) =
            X509CertificationRequest::from_der(der).map_err(|_| BadRequest("it is not PKCS#10 in DER"))?;
        if !rest.is_empty() {
            return Err(BadRequest("something comes after it"));
        }
        request.verify_signature().map_err(|_| BadRequest("it is not signed with its own key"))?;
        let asked = request.requested_extensions().into_iter().flatten();
        let names = asked.filter_map(|extension| match extension {
            ParsedExtension::SubjectAlternativeName(names) => Some(names.general_names.iter().map(Name::of)),
            _ => None,
        });
        let names = names.flatten().collect();
        Ok(Self {
            names,
            key: request.certification_request_info.subject_pki.raw.to_vec(),
            der: der.to_vec(),
        })
    }

    /// Returns the request, DER.
    #[must_use]
    pub fn der(&self) -> &[u8] {
        &self.der
    }

    /// Returns the public key, SubjectPublicKeyInfo in DER.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        &self.key
    }

    /// Refuses one that asks for names of its own: some issuers trust the request rather than who hands it in.
    ///
    /// # Errors
    /// [`BadRequest`].
    pub fn nameless(self) -> Result<Self, BadRequest> {
        if self.names.is_empty() {
            return Ok(self);
        }
        Err(BadRequest("it asks for names; leave them out, the Host knows whom the certificate is to name"))
    }
}
