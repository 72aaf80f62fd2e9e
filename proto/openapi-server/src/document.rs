//! A document as it is sent and stored.

use aesp_openapi::MAX_DOCUMENT_BYTES;
use aesp_proto::Error;
use data_encoding::HEXLOWER;
use sha2::{Digest as _, Sha256};

use crate::compression::{compress, decompress, is_compressed};

/// It fits a message of the default size, and one transaction together with its operations. GitHub's 13 MB need a third of this.
const MAX_COMPRESSED_BYTES: usize = 3 << 20;

/// Compresses a document. Not for an async thread.
///
/// # Errors
/// `INVALID_REQUEST` if it is still too long to be stored.
pub fn compress_document(text: &str) -> Result<Vec<u8>, Error> {
    let compressed = compress(text.as_bytes());
    if compressed.len() > MAX_COMPRESSED_BYTES {
        let message =
            format!("the OpenAPI document is longer than {} MiB after gzip", MAX_COMPRESSED_BYTES >> 20);
        return Err(Error::invalid(message).remedy("take out its examples or some of its paths"));
    }
    Ok(compressed)
}

/// Returns the text of a document that may be compressed with gzip. Not for an async thread.
///
/// # Errors
/// `INVALID_REQUEST` if it is damaged, too long, or not UTF-8.
pub fn document_text(bytes: &[u8]) -> Result<String, Error> {
    let plain = if is_compressed(bytes) { decompress(bytes, MAX_DOCUMENT_BYTES) } else { Ok(bytes.to_vec()) };
    let plain = plain
        .map_err(|error| Error::invalid(format!("the OpenAPI document can't be decompressed: {error}")))?;
    let mut text = String::from_utf8(plain)
        .map_err(|_| Error::invalid("the OpenAPI document is not UTF-8").remedy("convert it to UTF-8"))?;
    if text.starts_with('\u{feff}') {
        text.remove(0);
    }
    Ok(text)
}

/// Returns the SHA-256 of a document's text, in hexadecimal.
#[must_use]
pub fn document_digest(text: &str) -> String {
    HEXLOWER.encode(&Sha256::digest(text))
}
