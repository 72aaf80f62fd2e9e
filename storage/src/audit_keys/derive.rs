use std::sync::Arc;

use aws_lc_rs::hkdf;
use zeroize::Zeroizing;

use super::names::{AuditKeyName, AuditPartition, AuditSubject, of_both};
use crate::{
    Error,
    seal::{KEY_BYTES, SealingKey},
};

pub(crate) type Secret = Zeroizing<[u8; KEY_BYTES]>;

/// What separates these keys from any other use of the same secrets.
const PURPOSE: &[u8] = b"aesp-audit-content-v1";
const JOINT_PURPOSE: &[u8] = b"aesp-joint-content-v1";

/// A key that seals sensitive parts of audit events, with the name that stands in them.
pub struct AuditKey {
    id: Vec<u8>,
    key: SealingKey,
    /// What [`AuditKey::joint`] derives from. The key of a tenant of an older release has none.
    secret: Option<Secret>,
}

impl AuditKey {
    /// The key that a tenant of an older release has, of no partition and no subject.
    pub(crate) fn of_tenant(id: [u8; 16], key: SealingKey) -> Self {
        Self { id: id.to_vec(), key, secret: None }
    }

    /// Returns HKDF-SHA256 (RFC 5869) of the partition's key followed by the subject's, with the purpose and both names as info.
    pub(super) fn derive(
        partition: AuditPartition,
        partition_secret: &Secret,
        subject: Option<(AuditSubject, &Secret)>,
    ) -> Result<Self, Error> {
        // With room for both: a copy left behind by growing would not be wiped.
        let mut both = Zeroizing::new(Vec::with_capacity(2 * KEY_BYTES));
        both.extend_from_slice(partition_secret.as_slice());
        if let Some((_, secret)) = subject {
            both.extend_from_slice(secret.as_slice());
        }
        Self::expand(&both, PURPOSE, of_both(partition, subject.map(|(name, _)| name)))
    }

    /// Returns the key of a subject alone, which no retention rule destroys.
    pub(super) fn of_subject(name: AuditSubject, secret: &Secret) -> Result<Self, Error> {
        Self::expand(secret.as_slice(), PURPOSE, AuditKeyName::Subject(name).to_bytes())
    }

    /// Returns a key that is lost as soon as one of `keys` is destroyed. It has no name, and depends on their order.
    ///
    /// # Errors
    /// [`Error::KeyProvider`] without a key, or for the key of a tenant of an older release.
    pub fn joint(keys: &[Arc<Self>]) -> Result<Self, Error> {
        let mut all = Zeroizing::new(Vec::with_capacity(keys.len() * KEY_BYTES));
        keys.iter().flat_map(|key| &key.secret).for_each(|secret| all.extend_from_slice(secret.as_slice()));
        if keys.is_empty() || all.len() != keys.len() * KEY_BYTES {
            return Err(underived());
        }
        Self::expand(&all, JOINT_PURPOSE, Vec::new())
    }

    fn expand(material: &[u8], purpose: &[u8], id: Vec<u8>) -> Result<Self, Error> {
        let mut key = Zeroizing::new([0; KEY_BYTES]);
        hkdf::Salt::new(hkdf::HKDF_SHA256, &[])
            .extract(material)
            .expand(&[purpose, &id], hkdf::HKDF_SHA256)
            .and_then(|okm| okm.fill(key.as_mut_slice()))
            .map_err(|_| underived())?;
        Ok(Self { id, key: SealingKey::new(&key), secret: Some(key) })
    }

    /// Returns its name: random, no secret, stands in the events.
    #[must_use]
    pub fn id(&self) -> &[u8] {
        &self.id
    }

    /// Seals a sensitive field of an audit event. `aad` must name what it is and where it lies.
    ///
    /// # Errors
    /// [`Error::KeyProvider`] if there is no randomness.
    pub fn seal(&self, aad: &[u8], plaintext: &[u8]) -> Result<Vec<u8>, Error> {
        self.key.seal(aad, plaintext)
    }

    /// Opens what [`seal`](Self::seal) sealed.
    ///
    /// # Errors
    /// [`Error::Damaged`] if it was sealed under another key or `aad`, or was changed.
    pub fn open(&self, aad: &[u8], sealed: &[u8]) -> Result<Vec<u8>, Error> {
        self.key.open(aad, sealed).ok_or_else(|| Error::damaged_row("a sealed audit field does not open"))
    }
}

fn underived() -> Error {
    Error::KeyProvider("an audit key can't be derived".into())
}

impl std::fmt::Debug for AuditKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("AuditKey")
    }
}
