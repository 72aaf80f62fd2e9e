//! The character sets in which programs save text.

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, WINDOWS_1252};

/// How much of a text decides its character set, from its first word beyond ASCII on.
const SAMPLE_BYTES: usize = 16 << 10;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Charset {
    Utf8,
    Utf16Le,
    Utf16Be,
    /// One from before Unicode, such as Windows-1252 or Shift JIS.
    Legacy(&'static Encoding),
}

impl Charset {
    /// Returns the likeliest. UTF-16 shows by its byte order mark, or by the NULs of two Latin letters.
    pub(crate) fn of(bytes: &[u8]) -> Self {
        match bytes {
            [0xff, 0xfe, ..] | [1..=0xff, 0, 1..=0xff, 0, ..] => Self::Utf16Le,
            [0xfe, 0xff, ..] | [0, 1..=0xff, 0, 1..=0xff, ..] => Self::Utf16Be,
            _ if str::from_utf8(bytes).is_ok() || is_binary(bytes) => Self::Utf8,
            _ => Self::Legacy(guess(bytes)),
        }
    }

    /// Returns nothing if the bytes are no text in this character set, or if that text would be written back with other bytes.
    pub(crate) fn decode(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        let text: Cow<'_, str> = match self {
            Self::Utf8 => str::from_utf8(bytes).ok()?.into(),
            Self::Utf16Le => from_utf16(bytes, u16::from_le_bytes)?.into(),
            Self::Utf16Be => from_utf16(bytes, u16::from_be_bytes)?.into(),
            Self::Legacy(encoding) => {
                let text = encoding.decode_without_bom_handling_and_without_replacement(bytes)?;
                (self.encode(&text) == bytes).then_some(text)?
            }
        };
        // UTF-32 has a NUL for every other character at least, and a damaged or padded file only some.
        let unpadded = text.trim_end_matches('\0');
        let nuls = unpadded.matches('\0').count();
        let is_text = unpadded.len() == text.len() && nuls == 0;
        (is_text || nuls < unpadded.chars().count() / 8).then_some(text)
    }

    /// A text with a character that the set lacks is written as UTF-8, so that nothing is lost.
    pub(crate) fn encode(self, text: &str) -> Vec<u8> {
        match self {
            Self::Utf8 => text.into(),
            Self::Utf16Le => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            Self::Utf16Be => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            Self::Legacy(encoding) => to_legacy(text, encoding).unwrap_or_else(|| text.into()),
        }
    }
}

fn from_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Option<String> {
    let (pairs, []) = bytes.as_chunks::<2>() else { return None };
    char::decode_utf16(pairs.iter().copied().map(unit)).map(Result::ok).collect()
}

fn is_binary(bytes: &[u8]) -> bool {
    bytes.iter().any(|byte| byte.is_ascii_control() && !byte.is_ascii_whitespace())
}

fn guess(bytes: &[u8]) -> &'static Encoding {
    let end = bytes.len().min(Encoding::ascii_valid_up_to(bytes) + SAMPLE_BYTES);
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&bytes[..end], end == bytes.len());
    detector.guess(None, Utf8Detection::Deny)
}

fn to_legacy(text: &str, encoding: &'static Encoding) -> Option<Vec<u8>> {
    let (bytes, _, lacks_character) = encoding.encode(text);
    (!lacks_character).then(|| bytes.into_owned())
}

/// Returns a text in Windows-1252, if that has all its characters.
pub fn windows_bytes(text: &str) -> Option<Vec<u8>> {
    to_legacy(text, WINDOWS_1252)
}

/// Returns what a text becomes if its UTF-8 is read as Windows-1252: `JosÃ©`.
pub fn misread(text: &str) -> String {
    WINDOWS_1252.decode_without_bom_handling(text.as_bytes()).0.into_owned()
}
