//! The cursor of an export with proofs.

use aesp_merkle::Hash;
use aesp_proto::Timestamp;
use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};

use crate::{Error, key::NodeKey, rows::Commit};

const SIGNED_PREFIX: &[u8] = b"aesp-audit-export-cursor-v1\n";

/// What makes the same export again, and how much of it was given out. It is signed, because the trailer will vouch for its time and end.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Resume {
    pub(crate) exported_at: Timestamp,
    pub(crate) end: Option<Commit>,
    /// The last checkpoint, which may not be kept any more: log epoch, size, time and note.
    pub(crate) sealed: Option<(u32, u64, Timestamp, String)>,
    pub(crate) parts: u64,
    /// Of these parts; they name the tenant and the time range.
    pub(crate) digest: Hash,
}

impl Resume {
    pub(crate) fn encode(&self, key: &NodeKey) -> String {
        let json = serde_json::to_vec(self).expect("numbers and texts are JSON");
        let signature = key.sign(&[SIGNED_PREFIX, json.as_slice()].concat());
        BASE64URL_NOPAD.encode(&[signature, json].concat())
    }

    pub(crate) fn decode(cursor: &str, key: &NodeKey) -> Result<Self, Error> {
        let bytes = BASE64URL_NOPAD.decode(cursor.as_bytes()).map_err(|_| Error::InvalidCursor)?;
        let (signature, json) = bytes.split_at_checked(64).ok_or(Error::InvalidCursor)?;
        if !key.public().verifies(&[SIGNED_PREFIX, json].concat(), signature) {
            return Err(Error::InvalidCursor);
        }
        serde_json::from_slice(json).map_err(|_| Error::InvalidCursor)
    }
}
