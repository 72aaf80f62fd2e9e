//! Base64 as programs write it: wrapped in lines, in either alphabet, with or without padding.
//!
//! Source: RFC 4648 §4 and §5.

use std::borrow::Cow;

use data_encoding::{BASE64, BASE64_NOPAD, BASE64URL, BASE64URL_NOPAD};

use crate::charset::Charset;

const BYTE_ORDER_MARK: &str = "\u{feff}";

/// What a masked blob keeps of the way in which it was written.
#[derive(Clone, Copy)]
pub struct Dialect {
    is_url_safe: bool,
    lacks_padding: bool,
    has_byte_order_mark: bool,
    charset: Charset,
}

/// Returns the bytes that a text encodes, if it is base64.
pub fn decode(text: &str) -> Option<(Vec<u8>, Dialect)> {
    let joined: String = text.split(['\r', '\n']).map(str::trim_ascii).collect();
    let digits = joined.trim_end_matches('=');
    // A card number is valid base64.
    if digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let is_url_safe = digits.contains(['-', '_']);
    let encoding = if is_url_safe { &BASE64URL_NOPAD } else { &BASE64_NOPAD };
    let bytes = encoding.decode(digits.as_bytes()).ok()?;
    let lacks_padding = !joined.len().is_multiple_of(4);
    let charset = Charset::of(&bytes);
    let has_byte_order_mark =
        !matches!(charset, Charset::Legacy(_)) && bytes.starts_with(&charset.encode(BYTE_ORDER_MARK));
    Some((bytes, Dialect { is_url_safe, lacks_padding, has_byte_order_mark, charset }))
}

impl Dialect {
    /// Returns the text after the byte order mark, if the bytes are text.
    pub fn text(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        let mark = if self.has_byte_order_mark { self.charset.encode(BYTE_ORDER_MARK).len() } else { 0 };
        self.charset.decode(&bytes[mark..])
    }

    /// Encodes a text on one line. The standard alphabet is always padded, because many of its decoders demand that.
    pub fn encode(self, text: &str) -> String {
        let mark = if self.has_byte_order_mark { BYTE_ORDER_MARK } else { "" };
        let encoding = match (self.is_url_safe, self.lacks_padding) {
            (false, _) => &BASE64,
            (true, false) => &BASE64URL,
            (true, true) => &BASE64URL_NOPAD,
        };
        encoding.encode(&self.charset.encode(&[mark, text].concat()))
    }
}
