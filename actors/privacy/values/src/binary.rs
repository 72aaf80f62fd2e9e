//! Recognises a binary file that a tool has read as text, such as a database of SQLite. Nothing parts the values in it.

use memchr::memmem;

/// Returns whether a text has a run of NULs before its end, and control characters that no terminal or log has.
pub fn is_binary(text: &str) -> bool {
    let is_foreign = |byte: u8| matches!(byte, 0x01..=0x06 | 0x0e..=0x19);
    let content = text.trim_end_matches('\0');
    memmem::find(content.as_bytes(), b"\0\0\0\0").is_some() && content.bytes().any(is_foreign)
}
