//! The escape sequences of HL7 version 2.

/// In a string of source code the backslashes are doubled.
const SIGNS: [&str; 2] = ["\\", "\\\\"];

/// Returns a value's characters, if it has a sequence. What isn't UTF-8 is read as Latin-1.
pub(super) fn decode(value: &str) -> Option<String> {
    if !value.match_indices('\\').any(|(at, _)| escape(&value[at..]).is_some()) {
        return None;
    }
    let text = String::from_utf8(bytes(value))
        .unwrap_or_else(|error| error.into_bytes().into_iter().map(char::from).collect());
    Some(text.replace(char::is_control, " "))
}

/// A backslash becomes a space, because a name with one would read as code.
fn bytes(value: &str) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut rest = value;
    while let Some(at) = rest.find('\\') {
        bytes.extend(rest[..at].bytes());
        let (decoded, after) = escape(&rest[at..]).unwrap_or_else(|| (vec![b' '], &rest[at + 1..]));
        bytes.extend(decoded);
        rest = after;
    }
    bytes.extend(rest.bytes());
    bytes
}

/// Reads the sequence that a text begins with. Returns its bytes, and the text after it.
fn escape(text: &str) -> Option<(Vec<u8>, &str)> {
    SIGNS.into_iter().find_map(|sign| {
        let rest = text.strip_prefix(sign)?;
        let (code, after) = rest.split_at(rest.find('\\')?);
        Some((meaning(code)?, after.strip_prefix(sign)?))
    })
}

fn meaning(code: &str) -> Option<Vec<u8>> {
    match code.as_bytes() {
        b"F" => Some(vec![b'|']),
        b"S" => Some(vec![b'^']),
        b"T" => Some(vec![b'&']),
        b"R" => Some(vec![b'~']),
        b"P" => Some(vec![b'#']),
        b"E" | [b'.', b'a'..=b'z', ..] => Some(vec![b' ']),
        // Highlighting, and what sender and receiver have agreed on.
        b"H" | b"N" | [b'Z', ..] => Some(Vec::new()),
        // A change of character set.
        [b'C' | b'M', digits @ ..] => hexadecimal(digits).map(|_| Vec::new()),
        [b'X', digits @ ..] => hexadecimal(digits),
        _ => None,
    }
}

/// Leaves out NULs, with which some senders write `\X00FC\`.
fn hexadecimal(digits: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    for pair in digits.chunks(2) {
        bytes.push(u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok()?);
    }
    bytes.retain(|byte| *byte != 0);
    (!digits.is_empty()).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use super::decode;

    #[test]
    fn sequences_are_decoded_and_other_backslashes_are_left() {
        assert_eq!(decode(r"M\XFC\LLER\T\\H\SOHN\N\").unwrap(), "MüLLER&SOHN");
        assert_eq!(decode(r"M\XC3\\XBC\ller\.br\Jr").unwrap(), "Müller Jr");
        assert_eq!(decode(r"M\\X00FC\\ller").unwrap(), "Müller");
        assert_eq!(decode(r"M\u00fcll\u00e9"), None);
    }
}
