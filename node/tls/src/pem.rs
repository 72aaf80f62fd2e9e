use std::path::Path;

use aesp_proto::without_bom;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer, pem::PemObject};

use super::Error;

pub(super) fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let expected = "certificate in PEM";
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&without_bom(&read(path)?)).collect();
    match found {
        Ok(certificates) if !certificates.is_empty() => Ok(certificates),
        _ => Err(Error::Content { path: path.into(), expected }),
    }
}

pub(super) fn key(path: &Path) -> Result<PrivateKeyDer<'static>, Error> {
    PrivateKeyDer::from_pem_slice(&without_bom(&read(path)?))
        .map_err(|_| Error::Content { path: path.into(), expected: "private key in PEM" })
}

/// Reads revocation lists: PEM, or one in DER, as many authorities publish them.
pub(super) fn revocation_lists(path: &Path) -> Result<Vec<CertificateRevocationListDer<'static>>, Error> {
    let bytes = read(path)?;
    if bytes.first() == Some(&0x30) {
        return Ok(vec![CertificateRevocationListDer::from(bytes)]);
    }
    let found: Result<Vec<_>, _> =
        CertificateRevocationListDer::pem_slice_iter(&without_bom(&bytes)).collect();
    match found {
        Ok(lists) if !lists.is_empty() => Ok(lists),
        _ => Err(Error::Content { path: path.into(), expected: "certificate revocation list" }),
    }
}

fn read(path: &Path) -> Result<Vec<u8>, Error> {
    std::fs::read(path).map_err(|source| Error::Unreadable { path: path.into(), source })
}
