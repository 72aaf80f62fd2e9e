//! Steps over runs of bytes.

/// Returns where the bytes that satisfy a test end, from an offset on.
#[inline]
#[must_use]
pub fn run_end(bytes: &[u8], from: usize, test: impl Fn(u8) -> bool) -> usize {
    from + bytes[from..].iter().take_while(|byte| test(**byte)).count()
}

/// Returns the offset of the next line break, or the text's length.
#[inline]
#[must_use]
pub fn line_end(bytes: &[u8], from: usize) -> usize {
    memchr::memchr(b'\n', &bytes[from..]).map_or(bytes.len(), |length| from + length)
}

/// Returns the offset after the spaces and tabs at an offset.
#[inline]
#[must_use]
pub fn after_spaces(bytes: &[u8], from: usize) -> usize {
    run_end(bytes, from, |byte| matches!(byte, b' ' | b'\t'))
}

/// Returns the text up to `length` bytes after an offset, which bounds a look ahead.
#[inline]
#[must_use]
pub fn window(bytes: &[u8], from: usize, length: usize) -> &[u8] {
    &bytes[..bytes.len().min(from + length)]
}

/// Returns whether a byte can be part of an identifier.
#[inline]
#[must_use]
pub fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | 0x80..)
}

/// Returns the bracket that closes an opening one.
#[inline]
#[must_use]
pub fn closer_of(opener: u8) -> u8 {
    match opener {
        b'(' => b')',
        b'[' => b']',
        b'<' => b'>',
        _ => b'}',
    }
}
