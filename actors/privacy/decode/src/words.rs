//! Where words begin and end in text.

/// Returns whether a byte belongs to a word of an alphabet that is written with spaces: ASCII, or two bytes of UTF-8 from U+00C0 on.
#[inline]
pub fn is_letter_at(text: &[u8], at: usize) -> bool {
    match text.get(at) {
        Some(0x80..=0xbf) => matches!(text[..at].last(), Some(0xc3..=0xdf)),
        Some(byte) => byte.is_ascii_alphanumeric() || (0xc3..=0xdf).contains(byte),
        None => false,
    }
}

/// Returns how many bytes at an offset are the rest of an escape that text carries undecoded, such as `\n` or `%20`.
#[inline]
pub fn escape_rest(text: &[u8], at: usize) -> usize {
    match (text[..at].last(), &text[at..]) {
        (Some(b'\\'), [b'n' | b'r' | b't', ..]) => 1,
        (Some(b'\\'), [b'u', b'0', b'0', _, b'0'..=b'9' | b'a'..=b'f' | b'A'..=b'F', ..]) => 5,
        (Some(b'%'), [b'0' | b'2' | b'3' | b'5' | b'7', low, ..]) if low.is_ascii_hexdigit() => 2,
        _ => 0,
    }
}

/// Returns whether no word continues from before an offset.
#[inline]
pub fn begins_word(text: &[u8], at: usize) -> bool {
    at == 0
        || !is_letter_at(text, at - 1)
        || [1, 2, 5].iter().any(|length| at > *length && escape_rest(text, at - length) == *length)
}

/// Returns whether an identifier is not a part of a longer word, number, date or UUID.
#[inline]
pub fn stands_apart(text: &[u8], start: usize, end: usize) -> bool {
    let value = &text[start..end];
    let joins = |sign: u8| match sign {
        // Between dotted numbers a hyphen makes a range.
        b'-' => !value.contains(&b'.'),
        // Beside hyphenated groups a dot separates the parts of a file's name.
        b'.' => value.contains(&b'.') || value.iter().filter(|byte| **byte == b'-').count() < 2,
        _ => false,
    };
    begins_word(text, start)
        && !matches!(text[..start], [.., b'0'..=b'9', sign] if joins(sign))
        && !is_letter_at(text, end)
        && (!matches!(text[end..], [sign, b'0'..=b'9', ..] if joins(sign)) || is_float(value, &text[end..]))
}

/// Returns whether digits are followed by only the `.0` that a data frame adds.
fn is_float(value: &[u8], rest: &[u8]) -> bool {
    let Some(after) = rest.strip_prefix(b".0") else { return false };
    let after = &after[run_end(after, 0, |byte| byte == b'0')..];
    let goes_on = matches!(after, [b'.' | b'-', b'0'..=b'9', ..] | [b'_', ..])
        || after.first().is_some_and(u8::is_ascii_alphanumeric);
    !goes_on && value.iter().all(u8::is_ascii_digit)
}

/// Returns the digits of a whole number that is written as a float, and any other value as it is.
#[inline]
pub fn without_zero_fraction(value: &str) -> &str {
    let whole = value.trim_end_matches('0').strip_suffix('.').filter(|whole| whole.len() + 1 < value.len());
    whole
        .filter(|whole| !whole.is_empty() && whole.bytes().all(|byte| byte.is_ascii_digit()))
        .unwrap_or(value)
}

/// Returns where the bytes that satisfy a test end, from an offset on.
pub fn run_end(text: &[u8], from: usize, test: impl Fn(u8) -> bool) -> usize {
    from + text[from..].iter().take_while(|byte| test(**byte)).count()
}

/// Returns where the bytes that satisfy a test begin, of at most `limit` before an offset.
pub fn run_start(text: &[u8], to: usize, limit: usize, test: impl Fn(u8) -> bool) -> usize {
    to - text[..to].iter().rev().take(limit).take_while(|byte| test(**byte)).count()
}

/// Returns whether a byte is in the standard alphabet of base64, without its padding.
#[inline]
pub fn is_base64(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/')
}

/// Returns whether a byte is a letter or digit of ASCII. Hashes mix those at random, so it takes no branch that could be mispredicted.
#[inline]
pub fn is_alphanumeric(byte: u8) -> bool {
    const TABLE: [bool; 256] = {
        let mut table = [false; 256];
        let mut byte = 0;
        while byte < table.len() {
            table[byte] = (byte as u8).is_ascii_alphanumeric();
            byte += 1;
        }
        table
    };
    TABLE[usize::from(byte)]
}
