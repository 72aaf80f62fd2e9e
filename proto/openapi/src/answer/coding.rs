//! Decompresses a body, within a limit.
//!
//! Source: RFC 9110 §8.4.1.

use std::{borrow::Cow, io::Read};

use flate2::bufread::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use http::{HeaderMap, header::CONTENT_ENCODING};

/// The value of `Accept-Encoding`.
pub(crate) const CODINGS: &str = "gzip, deflate";
/// A proxy may compress what is compressed already.
const MAX_LAYERS: usize = 3;
/// What servers write when they mean no coding.
const NO_CODING: [&str; 5] = ["", "identity", "none", "binary", "utf-8"];
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

pub(super) enum Undecoded {
    TooLong,
    /// Why, continuing "the body".
    Unreadable(String),
}

pub(super) fn decode<'a>(
    headers: &HeaderMap,
    body: &'a [u8],
    max_bytes: usize,
) -> Result<Cow<'a, [u8]>, Undecoded> {
    let mut body = Cow::Borrowed(body);
    // The answer to HEAD names the coding of a body that it doesn't have.
    if body.is_empty() {
        return Ok(body);
    }
    let values =
        headers.get_all(CONTENT_ENCODING).iter().map(|value| String::from_utf8_lossy(value.as_bytes()));
    let named = values.collect::<Vec<_>>().join(",");
    let codings = named.split(',').map(str::trim);
    let codings: Vec<_> =
        codings.filter(|coding| !NO_CODING.contains(&&*coding.to_ascii_lowercase())).collect();
    if codings.len() > MAX_LAYERS {
        return Err(Undecoded::Unreadable(format!("is compressed more than {MAX_LAYERS} times")));
    }
    for coding in codings.into_iter().rev() {
        let expanded = match coding.to_ascii_lowercase().as_str() {
            // A proxy has decompressed it and kept the header.
            "gzip" | "x-gzip" if !body.starts_with(&GZIP_MAGIC) => continue,
            "gzip" | "x-gzip" => expand(MultiGzDecoder::new(&*body), max_bytes),
            "deflate" if has_zlib_header(&body) => expand(ZlibDecoder::new(&*body), max_bytes),
            // Some servers leave out zlib's wrapper.
            "deflate" => expand(DeflateDecoder::new(&*body), max_bytes),
            _ => Err(Undecoded::Unreadable(format!(
                "has the coding {coding:?}, and only {CODINGS} can be read"
            ))),
        };
        body = Cow::Owned(expanded?);
    }
    if body.len() > max_bytes { Err(Undecoded::TooLong) } else { Ok(body) }
}

/// Source: RFC 1950 §2.2.
fn has_zlib_header(body: &[u8]) -> bool {
    body.first_chunk()
        .is_some_and(|&header| header[0] & 0x0f == 8 && u16::from_be_bytes(header).is_multiple_of(31))
}

fn expand(decoder: impl Read, max_bytes: usize) -> Result<Vec<u8>, Undecoded> {
    let mut expanded = Vec::new();
    match decoder.take((max_bytes as u64).saturating_add(1)).read_to_end(&mut expanded) {
        Ok(bytes) if bytes > max_bytes => Err(Undecoded::TooLong),
        Ok(_) => Ok(expanded),
        Err(_) => Err(Undecoded::Unreadable("is damaged or cut short, and can't be decompressed".to_owned())),
    }
}
