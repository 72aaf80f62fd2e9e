//! Text from outside: files as editors save them, and others' words on their way to a terminal or log.

use std::{borrow::Cow, fmt::Write};

const BOM: &[u8] = "\u{feff}".as_bytes();

/// Removes byte order marks at the start of lines. In PEM such a mark silently hides the block that it precedes, and a bundle of
/// concatenated files can have several.
#[must_use]
pub fn without_bom(text: &[u8]) -> Cow<'_, [u8]> {
    let lines = || text.split_inclusive(|byte| *byte == b'\n');
    if !lines().any(|line| line.starts_with(BOM)) {
        return text.into();
    }
    lines().flat_map(|line| line.strip_prefix(BOM).unwrap_or(line)).copied().collect()
}

/// Returns whether a character can move the cursor, change colours or reorder the text around it. Tabs and line feeds don't count.
#[must_use]
pub fn is_unprintable(c: char) -> bool {
    (c.is_control() && !matches!(c, '\t' | '\n'))
        || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Writes unprintable characters as JSON does, `\u001b`, so that a JSON text keeps its meaning. CRLF stays.
#[must_use]
pub fn printable(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        if is_unprintable(c) && (c, chars.peek()) != ('\r', Some(&'\n')) {
            // Writing into a string does not fail.
            let _ = write!(out, "\\u{:04x}", u32::from(c));
        } else {
            out.push(c);
        }
    }
    out
}

/// As [`printable`], and also escapes tabs and line ends.
#[must_use]
pub fn printable_line(text: &str) -> String {
    printable(text).replace('\r', "\\r").replace('\n', "\\n").replace('\t', "\\t")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_of_a_bundle_loses_its_mark() {
        assert_eq!(&*without_bom("\u{feff}a\r\n\u{feff}b\n".as_bytes()), b"a\r\nb\n");
        assert_eq!(&*without_bom("a\u{feff}".as_bytes()), "a\u{feff}".as_bytes());
    }

    #[test]
    fn control_characters_become_visible() {
        assert_eq!(printable("é\u{1b}[2J\u{9b}\u{202e}\r.\r\n\t"), "é\\u001b[2J\\u009b\\u202e\\u000d.\r\n\t");
        assert_eq!(printable_line("a\r\nb\tc"), "a\\r\\nb\\tc");
    }
}
