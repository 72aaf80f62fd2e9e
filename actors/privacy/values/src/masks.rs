//! Recognises what the Host itself put in place of a value.

use aesp_decode::words::run_end;

const HASH_DIGITS: usize = 16;
const MAX_NAME_BYTES: usize = 48;

/// Returns whether a text can be a data type's name.
pub fn is_type_name(name: &[u8]) -> bool {
    name.len() <= MAX_NAME_BYTES
        && name.first().is_some_and(u8::is_ascii_uppercase)
        && name.iter().all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'_'))
}

/// Returns the length of `<TYPE_hash>` or `[TYPE:hash]` at the start of a text.
pub fn hashed_length(text: &[u8]) -> Option<usize> {
    let (separator, close) = if text[0] == b'<' { (b'_', b'>') } else { (b':', b']') };
    let text = &text[..text.len().min(MAX_NAME_BYTES + HASH_DIGITS + 3)];
    let end = run_end(text, 1, |byte| byte.is_ascii_alphanumeric() || byte == b'_' || byte == separator);
    let (name, hash) = text[1..end].split_last_chunk::<HASH_DIGITS>()?;
    let is_hash = hash.iter().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    (is_hash && text.get(end) == Some(&close) && is_type_name(name.strip_suffix(&[separator])?))
        .then_some(end + 1)
}

/// Returns whether a value is only masks: `[TYPE]`, `************1111`, `a***@example.org`.
#[inline]
pub fn is_masked(value: &str) -> bool {
    let is_mask = |word: &str| {
        let name = word.strip_prefix('[').and_then(|word| word.strip_suffix(']'));
        let local = word.split_once('@').map_or(word, |(local, _)| local);
        name.is_some_and(|name| is_type_name(name.as_bytes()))
            || (local.contains("**")
                && local.chars().filter(|character| character.is_alphanumeric()).count() <= 4)
    };
    let is_partial =
        || value.starts_with("***") && value.bytes().filter(u8::is_ascii_alphanumeric).count() <= 4;
    value.bytes().any(|byte| matches!(byte, b'[' | b'*'))
        && (is_partial() || value.split([' ', ',']).filter(|word| !word.is_empty()).all(is_mask))
}
