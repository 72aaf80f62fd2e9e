//! The Ed25519 key pair that signs the audit log.
//!
//! Source: OASIS PKCS #11 3.0, `CKM_EDDSA`.

use aesp_storage::Error;
use cryptoki::{
    mechanism::{
        Mechanism,
        eddsa::{EddsaParams, EddsaSignatureScheme},
    },
    object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle},
};

use super::{Token, to_error};

/// What stands before the point where a module gives it as a DER octet string.
const OCTET_STRING: [u8; 2] = [0x04, 32];

struct Pair {
    version: u64,
    public: [u8; 32],
    private: ObjectHandle,
}

impl Token {
    /// Returns the public half of the newest version, which must not be able to leave the token.
    pub(in crate::pkcs11) fn log_key(&self, label: &str) -> Result<[u8; 32], Error> {
        let newest = self.pairs(label)?.into_iter().next().ok_or_else(|| {
            Error::KeyProvider(format!(
                "the token has no Ed25519 key pair with the label {label} and a number as CKA_ID; make it: pkcs11-tool \
                 --keypairgen --key-type EC:edwards25519 --label {label} --id 01"
            ))
        })?;
        self.ensure_not_extractable(label, newest.version, newest.private)?;
        Ok(newest.public)
    }

    pub(in crate::pkcs11) fn sign(
        &self,
        label: &str,
        public: &[u8; 32],
        text: &[u8],
    ) -> Result<Vec<u8>, Error> {
        let pair = self.pairs(label)?.into_iter().find(|pair| pair.public == *public);
        let pair =
            pair.ok_or_else(|| Error::KeyProvider(format!("no version of the key {label} is the log key")))?;
        let pure = Mechanism::Eddsa(EddsaParams::new(EddsaSignatureScheme::Pure));
        self.session.sign(&pure, pair.private, text).map_err(|error| to_error(error, "signing"))
    }

    /// Returns the versions of which both halves are there, the newest first.
    fn pairs(&self, label: &str) -> Result<Vec<Pair>, Error> {
        let halves = |class| self.versions_of(class, KeyType::EC_EDWARDS, label);
        let privates = halves(ObjectClass::PRIVATE_KEY)?;
        let mut pairs = Vec::new();
        for (version, handle) in halves(ObjectClass::PUBLIC_KEY)? {
            let attributes = self.session.get_attributes(handle, &[AttributeType::EcPoint]);
            let attributes = attributes.map_err(|error| to_error(error, "a key can't be read"))?;
            if let [Attribute::EcPoint(point)] = attributes.as_slice()
                && let Some((before, &public)) = point.split_last_chunk::<32>()
                && (before.is_empty() || before == OCTET_STRING)
                && let Some(&(_, private)) = privates.iter().find(|(number, _)| *number == version)
            {
                pairs.push(Pair { version, public, private });
            }
        }
        Ok(pairs)
    }
}
