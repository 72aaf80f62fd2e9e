//! The character sets in which programs save text.
//!
//! Source: the WHATWG Encoding Standard, "index windows-1252".

use std::borrow::Cow;

/// What Windows-1252 has for the bytes from 0x80 on. Its other bytes are their own code points.
const WINDOWS: [char; 32] = [
    '€', '\u{81}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{8d}', 'Ž', '\u{8f}', '\u{90}',
    '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{9d}', 'ž', 'Ÿ',
];
/// So many bytes beyond ASCII in a row are a word of another script.
const FOREIGN_RUN: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Charset {
    Utf8,
    Utf16Le,
    Utf16Be,
    Windows1252,
}

impl Charset {
    /// Returns the likeliest. UTF-16 shows by its byte order mark, or by the NULs of two Latin letters.
    pub(crate) fn of(bytes: &[u8]) -> Self {
        match bytes {
            [0xff, 0xfe, ..] | [1..=0xff, 0, 1..=0xff, 0, ..] => Self::Utf16Le,
            [0xfe, 0xff, ..] | [0, 1..=0xff, 0, 1..=0xff, ..] => Self::Utf16Be,
            _ if str::from_utf8(bytes).is_ok() => Self::Utf8,
            _ => Self::Windows1252,
        }
    }

    /// Returns nothing if the bytes are no text in this character set.
    pub(crate) fn decode(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        let text: Cow<'_, str> = match self {
            Self::Utf8 => str::from_utf8(bytes).ok()?.into(),
            Self::Utf16Le => from_utf16(bytes, u16::from_le_bytes)?.into(),
            Self::Utf16Be => from_utf16(bytes, u16::from_be_bytes)?.into(),
            Self::Windows1252 => from_windows(bytes)?.into(),
        };
        (!text.contains('\0')).then_some(text)
    }

    /// A text with a character that Windows-1252 lacks is written as UTF-8, so that nothing is lost.
    pub(crate) fn encode(self, text: &str) -> Vec<u8> {
        match self {
            Self::Utf8 => text.into(),
            Self::Utf16Le => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            Self::Utf16Be => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            Self::Windows1252 => {
                text.chars().map(windows_byte).collect::<Option<_>>().unwrap_or_else(|| text.into())
            }
        }
    }
}

fn from_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Option<String> {
    let (pairs, []) = bytes.as_chunks::<2>() else { return None };
    char::decode_utf16(pairs.iter().copied().map(unit)).map(Result::ok).collect()
}

fn from_windows(bytes: &[u8]) -> Option<String> {
    let is_foreign = bytes.split(u8::is_ascii).any(|run| run.len() >= FOREIGN_RUN);
    let is_binary = bytes.iter().any(|byte| byte.is_ascii_control() && !byte.is_ascii_whitespace());
    let character =
        |byte: &u8| WINDOWS.get(usize::from(byte.wrapping_sub(0x80))).copied().unwrap_or(char::from(*byte));
    (!is_foreign && !is_binary).then(|| bytes.iter().map(character).collect())
}

/// Returns the byte that Windows-1252 has for a character.
pub fn windows_byte(character: char) -> Option<u8> {
    let own = u8::try_from(character).ok().filter(|byte| !(0x80..0xa0).contains(byte));
    own.or_else(|| (0x80..0xa0).zip(WINDOWS).find_map(|(byte, known)| (known == character).then_some(byte)))
}
