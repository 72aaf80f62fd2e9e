//! Gzip, which makes the largest documents fit a message and a transaction.

use std::io::{self, Read as _, Write as _};

use flate2::{Compression, read::MultiGzDecoder, write::GzEncoder};

/// Source: RFC 1952 §2.3.1.
pub(crate) fn is_compressed(bytes: &[u8]) -> bool {
    bytes.starts_with(&[0x1f, 0x8b])
}

pub(crate) fn compress(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).and_then(|()| encoder.finish()).expect("a vector takes all bytes")
}

/// Fails once the result passes `max_bytes`.
pub(crate) fn decompress(bytes: &[u8], max_bytes: usize) -> io::Result<Vec<u8>> {
    let mut plain = Vec::new();
    MultiGzDecoder::new(bytes).take(max_bytes as u64 + 1).read_to_end(&mut plain)?;
    if plain.len() > max_bytes {
        return Err(io::Error::other(format!("it is longer than {} MiB", max_bytes >> 20)));
    }
    Ok(plain)
}
