//! Signed statements, such as erasure certificates: JSON that verifies offline with the key that signs the log's batches.

use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{PublicKey, key::NodeKey};

const SIGNED_PREFIX: &str = "aesp-statement-v1\n";

/// A statement of the Host with its signature, which covers the format and the canonical JSON (RFC 8785) of the statement.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Statement {
    /// What kind of statement it is, such as `aesp-erasure-certificate-v1`.
    pub format: String,
    /// What it says.
    pub statement: Value,
    key: String,
    signature: String,
}

impl Statement {
    pub(crate) fn sign(key: &NodeKey, format: &str, statement: Value) -> Self {
        let signature = HEXLOWER.encode(&key.sign(&signed(format, &statement)));
        Self { format: format.to_owned(), statement, key: HEXLOWER.encode(&key.public().0), signature }
    }

    /// Returns the key that signed, if the signature is valid. The caller decides whether to trust that key.
    #[must_use]
    pub fn signer(&self) -> Option<PublicKey> {
        let key = PublicKey(HEXLOWER.decode(self.key.as_bytes()).ok()?.try_into().ok()?);
        let signature = HEXLOWER.decode(self.signature.as_bytes()).ok()?;
        key.verifies(&signed(&self.format, &self.statement), &signature).then_some(key)
    }
}

fn signed(format: &str, statement: &Value) -> Vec<u8> {
    let canonical = serde_jcs::to_vec(statement).expect("a JSON value serialises");
    [SIGNED_PREFIX.as_bytes(), format.as_bytes(), b"\n", &canonical].concat()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_signature_survives_formatting_and_no_change() {
        let key = NodeKey::generate().unwrap();
        let signed = Statement::sign(&key, "test-v1", json!({"b": 1, "a": "x"}));
        let read: Statement = serde_json::from_str(&serde_json::to_string_pretty(&signed).unwrap()).unwrap();
        assert_eq!(read.signer(), Some(key.public()));
        assert_eq!(Statement { format: "test-v2".into(), ..read.clone() }.signer(), None);
        assert_eq!(Statement { statement: json!({"b": 2, "a": "x"}), ..read }.signer(), None);
    }
}
