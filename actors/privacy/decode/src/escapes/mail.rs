//! Decodes the encodings of mail, contacts and calendars.

use aesp_records::Encoding;

/// Returns the text that a value stands for. What isn't UTF-8 is read as Latin-1, and line breaks become spaces.
pub(super) fn decode(encoding: Encoding, value: &str) -> String {
    let bytes = match encoding {
        Encoding::Folded => unfolded(value).into_bytes(),
        Encoding::QuotedPrintable => quoted_printable(&joined(value)),
        Encoding::Words => words(value),
    };
    let text = String::from_utf8(bytes)
        .unwrap_or_else(|error| error.into_bytes().into_iter().map(char::from).collect());
    text.replace(char::is_control, " ")
}

/// Returns a line that continues a value without the sign of a diff, and the space or the indentation after it.
fn continuation(line: &str) -> &str {
    let line = line.strip_prefix(['+', '-']).unwrap_or(line);
    let line = line.strip_prefix([' ', '\t']).unwrap_or(line);
    if line.starts_with("  ") { line.trim_start() } else { line }
}

fn unfolded(value: &str) -> String {
    let mut lines = value.split(['\r', '\n']);
    let mut text = String::from(lines.next().unwrap_or_default());
    text.extend(lines.map(continuation));
    text.replace("\\n", " ").replace("\\N", " ").replace('\\', "")
}

/// Removes soft line breaks.
fn joined(value: &str) -> String {
    let lines = value.split(['\r', '\n']).map(|line| line.strip_suffix('=').unwrap_or(line));
    lines.collect()
}

fn quoted_printable(text: &str) -> Vec<u8> {
    let mut parts = text.split('=');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        // An escape that was cut off is dropped.
        bytes.extend(part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok()));
        bytes.extend(part.get(2..).unwrap_or_default().bytes());
    }
    bytes
}

fn base64(text: &str) -> Vec<u8> {
    const ALPHABET: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let mut bytes = Vec::new();
    let mut bits = 0_usize;
    let mut count = 0;
    for digit in text.bytes().filter_map(|byte| ALPHABET.iter().position(|digit| *digit == byte)) {
        bits = (bits << 6) | digit;
        count += 6;
        if count >= 8 {
            count -= 8;
            bytes.push((bits >> count).to_le_bytes()[0]);
        }
    }
    bytes
}

fn words(value: &str) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut follows_encoded = false;
    for word in value.split_whitespace() {
        let decoded = encoded_word(word);
        // The space between two encoded words only separates them.
        let continues = follows_encoded && decoded.is_some();
        if !bytes.is_empty() && !continues {
            bytes.push(b' ');
        }
        follows_encoded = decoded.is_some();
        bytes.extend(decoded.unwrap_or_else(|| word.into()));
    }
    bytes
}

fn encoded_word(word: &str) -> Option<Vec<u8>> {
    let mut parts = word.strip_prefix("=?")?.split('?').skip(1);
    match parts.next()? {
        "B" | "b" => Some(base64(parts.next()?)),
        "Q" | "q" => Some(quoted_printable(&parts.next()?.replace('_', " "))),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_decoded() {
        for (encoding, value, expected) in [
            (Encoding::Folded, "Tobias\r\n  Ren\r\n ner\\, Jr.", "Tobias Renner, Jr."),
            (Encoding::Folded, "tobias@po\n+ st.example", "tobias@post.example"),
            (Encoding::QuotedPrintable, "M=C3=\r\n=BCller", "Müller"),
            (Encoding::QuotedPrintable, "M=FCller=C", "Müller"),
            (Encoding::Words, "=?UTF-8?Q?J=C3=BCrgen_M?= =?utf-8?B?w7xsbGVy?=", "Jürgen Müller"),
            (Encoding::Words, "Dr. =?ISO-8859-1?q?J=FCrgen?= Renner", "Dr. Jürgen Renner"),
        ] {
            assert_eq!(decode(encoding, value), expected);
        }
    }
}
