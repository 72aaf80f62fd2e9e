//! Text from outside: files as editors save them, and others' words on their way to a terminal or log.

use std::{borrow::Cow, fmt::Write};

use crate::invisible::{emoji_at_start, is_invisible};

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

/// Writes unprintable and invisible characters as JSON does, `\u001b`, so that a JSON text keeps its meaning. CRLF and emoji stay.
#[must_use]
pub fn printable(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        let whole = if rest.starts_with("\r\n") { Some("\r\n") } else { emoji_at_start(rest) };
        if let Some(whole) = whole {
            out.push_str(whole);
            rest = &rest[whole.len()..];
            continue;
        }
        if is_unprintable(c) || is_invisible(c) {
            let mut units = [0; 2];
            for unit in c.encode_utf16(&mut units) {
                // Writing into a string does not fail.
                let _ = write!(out, "\\u{unit:04x}");
            }
        } else {
            out.push(c);
        }
        rest = &rest[c.len_utf8()..];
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

    #[test]
    fn invisible_characters_become_visible() {
        assert_eq!(printable("a\u{3164}\u{fe01}\u{34f}\u{2800}"), r"a\u3164\ufe01\u034f\u2800");
        assert_eq!(printable("a\u{e0101}"), r"a\udb40\udd01");
        assert_eq!(printable("1\u{fe0f}a\u{200d}b"), r"1\ufe0fa\u200db");
    }

    #[test]
    fn emoji_stay_and_hide_nothing() {
        let scotland = "🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}";
        for emoji in ["⚠\u{fe0f}", "1\u{fe0f}\u{20e3}", "👩🏽\u{200d}💻", "🏳\u{fe0f}\u{200d}🌈", scotland]
        {
            assert_eq!(printable(emoji), emoji);
        }
        assert_eq!(printable("⚠\u{fe0f}\u{fe0f}"), "⚠\u{fe0f}\\ufe0f");
        assert_eq!(printable("👩\u{200d}a"), r"👩\u200da");
        assert_eq!(printable("🏴\u{e0067}\u{e007f}"), r"🏴\udb40\udc67\udb40\udc7f");
    }
}
