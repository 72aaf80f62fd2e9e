use aesp_proto::Timestamp;
use rustls_pki_types::{CertificateRevocationListDer, pem::PemObject};
use x509_parser::{
    prelude::{FromDer, X509Certificate},
    revocation_list::CertificateRevocationList,
};

use crate::certificate::timestamp;

/// What a revocation list says, for reports and to distinguish a newer one from an older.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct List {
    /// Whose certificates it is about, as text.
    pub issuer: String,
    /// When it was made.
    pub this_update: Timestamp,
    /// Until when it vouches for anybody.
    pub next_update: Option<Timestamp>,
    /// How many certificates are on it.
    pub revoked: usize,
}

/// Why a revocation list can't take the place of the one before.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unusable {
    /// It can't be read.
    #[error("it is no revocation list")]
    Damaged,
    /// No authority that the node trusts has signed it.
    #[error("{issuer} did not sign it, or is not one of tls.client_ca")]
    Unsigned {
        /// Who should have.
        issuer: String,
    },
    /// A file with several is trusted as a whole, and only one was looked at.
    #[error("it is more than one revocation list")]
    Several,
    /// Another authority's: with it, what is known of the one before would be forgotten, and an old one of that could come again.
    #[error("it is {issuer}'s, and that of {known} before it has not ended")]
    Foreign {
        /// Whose it is.
        issuer: String,
        /// Whose the one before is.
        known: String,
    },
    /// Somebody gives an old one again, on which a certificate may be missing.
    #[error("it is older than the one before")]
    Older,
    /// Its time is over.
    #[error("it has ended: whoever publishes it must make a new one")]
    Ended,
}

impl List {
    /// Reads a list in PEM or DER; the first of several.
    #[must_use]
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let der = der(bytes)?;
        let (_, list) = CertificateRevocationList::from_der(&der).ok()?;
        Some(Self::of(&list))
    }

    fn of(list: &CertificateRevocationList<'_>) -> Self {
        Self {
            issuer: list.issuer().to_string(),
            this_update: timestamp(list.last_update()),
            next_update: list.next_update().map(timestamp),
            revoked: list.iter_revoked_certificates().count(),
        }
    }

    /// Reads a list that was fetched, and checks that it may take the place of `known`: signed by one of the authorities (DER), of the same
    /// one as long as `known` holds, not older, and not ended.
    ///
    /// # Errors
    /// [`Unusable`].
    pub fn accept(
        bytes: &[u8],
        authorities: &[impl AsRef<[u8]>],
        known: Option<&Self>,
        now: Timestamp,
    ) -> Result<Self, Unusable> {
        let der = only(bytes)?;
        let (rest, list) = CertificateRevocationList::from_der(&der).map_err(|_| Unusable::Damaged)?;
        if !rest.is_empty() {
            return Err(Unusable::Damaged);
        }
        let signed = authorities.iter().filter_map(|der| X509Certificate::from_der(der.as_ref()).ok()).any(
            |(_, authority)| {
                authority.subject().as_raw() == list.issuer().as_raw()
                    && list.verify_signature(authority.public_key()).is_ok()
            },
        );
        let read = Self::of(&list);
        if !signed {
            return Err(Unusable::Unsigned { issuer: read.issuer });
        }
        match known {
            Some(known) if known.issuer != read.issuer && !known.has_ended(now) => {
                return Err(Unusable::Foreign { issuer: read.issuer, known: known.issuer.clone() });
            }
            Some(known) if known.issuer == read.issuer && known.this_update > read.this_update => {
                return Err(Unusable::Older);
            }
            _ => {}
        }
        if read.has_ended(now) {
            return Err(Unusable::Ended);
        }
        Ok(read)
    }

    /// Returns whether it vouches for nobody any more.
    #[must_use]
    pub fn has_ended(&self, now: Timestamp) -> bool {
        self.next_update.is_none_or(|next| next <= now)
    }
}

/// Returns the one list that there is.
fn only(bytes: &[u8]) -> Result<CertificateRevocationListDer<'_>, Unusable> {
    if bytes.first() != Some(&0x30)
        && CertificateRevocationListDer::pem_slice_iter(&aesp_proto::without_bom(bytes)).nth(1).is_some()
    {
        return Err(Unusable::Several);
    }
    der(bytes).ok_or(Unusable::Damaged)
}

fn der(bytes: &[u8]) -> Option<CertificateRevocationListDer<'_>> {
    if bytes.first() == Some(&0x30) {
        return Some(CertificateRevocationListDer::from(bytes));
    }
    CertificateRevocationListDer::from_pem_slice(&aesp_proto::without_bom(bytes)).ok()
}
