//! Quick checks that rule out most texts before a pattern is tried.

use wide::u8x16;

use crate::classes::Classes;

/// How many bytes are compared at once.
pub const BLOCK_BYTES: usize = 16;
/// A longer text is always searched for literals.
const MAX_SHORT_BYTES: usize = 256;

/// Returns a bit for each byte of a block that lies in a range.
#[inline]
fn within(block: &[u8; BLOCK_BYTES], first: u8, last: u8) -> u32 {
    (u8x16::from_array(*block) - u8x16::splat(first)).simd_le(u8x16::splat(last - first)).to_bitmask()
}

/// Returns the offset of the first byte from `0` to `@`, or `[`, which include all digits and signs.
#[inline]
pub fn next_sign(bytes: &[u8]) -> Option<usize> {
    let Some(last) = bytes.last_chunk() else {
        return bytes.iter().position(|byte| matches!(byte, b'0'..=b'@' | b'['));
    };
    // The last block overlaps the one before it.
    let blocks = (0..).step_by(BLOCK_BYTES).zip(bytes.as_chunks().0);
    blocks.chain([(bytes.len() - BLOCK_BYTES, last)]).find_map(|(start, block)| {
        let signs = within(block, b'0', b'@') | within(block, b'[', b'[');
        (signs != 0).then(|| start + signs.trailing_zeros() as usize)
    })
}

/// Returns a bit for each byte of a block that is no letter or digit of ASCII.
#[inline]
pub fn outside_words(block: &[u8; BLOCK_BYTES]) -> u32 {
    let inside = within(block, b'0', b'9') | within(block, b'A', b'Z') | within(block, b'a', b'z');
    !inside & u32::from(u16::MAX)
}

/// Checks quickly whether a text can hold a credential or a number. Most URLs and names of things cannot.
#[inline(always)]
pub fn may_have_literal(text: &[u8], classes: Classes) -> bool {
    text.len() > MAX_SHORT_BYTES
        || (classes.has(Classes::DIGIT.and(Classes::SPACE)) && !text.iter().all(u8::is_ascii_digit))
        || (classes.has(Classes::CAPITAL) && has_random_capitals(text))
}

fn has_random_capitals(text: &[u8]) -> bool {
    let Some(url) = text.strip_prefix(b"https://") else {
        return text.iter().map(|byte| u16::from(byte.is_ascii_uppercase())).sum::<u16>() >= 3;
    };
    // A path joins several capitalised names, so the first letters of words don't count.
    let mut inner = 0;
    let mut start = text.len() - url.len();
    while start < text.len() {
        // The last block overlaps the one before it.
        let end = text.len().min(start + BLOCK_BYTES);
        let (Some(block), Some(before)) = (text[..end].last_chunk(), text[..end - 1].last_chunk()) else {
            return true;
        };
        let capitals = within(block, b'A', b'Z') & within(before, b'A', u8::MAX);
        if capitals != 0 {
            inner += (capitals >> (start + BLOCK_BYTES - end)).count_ones();
        }
        start = end;
    }
    inner >= 2
}

/// Returns whether a text is a link of words alone, in which nothing can be found: `https://example.org/Acme/web-app/issues{/number}`.
///
/// Most strings of some APIs are such, and this takes one pass where the other checks take three.
#[inline]
pub fn is_link_of_words(text: &[u8]) -> bool {
    const SCHEME: &[u8] = b"https://";
    if !text.starts_with(SCHEME) || !(SCHEME.len() + BLOCK_BYTES..=MAX_SHORT_BYTES).contains(&text.len()) {
        return false;
    }
    // The last block overlaps the one before it.
    let last = text.len() - BLOCK_BYTES;
    let starts = (SCHEME.len()..last).step_by(BLOCK_BYTES);
    starts.chain([last]).all(|start| text[start - 1..].first_chunk().is_some_and(has_only_words))
}

/// Returns whether the bytes after the first are those of a path, with capitals only where words begin.
#[inline]
fn has_only_words(bytes: &[u8; BLOCK_BYTES + 1]) -> bool {
    let [before @ .., _] = bytes;
    let [_, block @ ..] = bytes;
    let initials = within(block, b'A', b'Z') & within(before, b'-', b'/');
    let others = within(block, b'-', b'/') | within(block, b'_', b'{') | within(block, b'}', b'}');
    initials | others == u32::from(u16::MAX)
}

/// Returns whether a text is only a time as RFC 3339 writes it.
#[inline]
pub fn is_timestamp(text: &[u8]) -> bool {
    matches!(text, [_, _, _, _, b'-', _, _, b'-', _, _, b'T', _, _, b':', _, _, b':', ..])
        && text.len() <= "2025-03-03T10:00:00.000+01:00".len()
        && text
            .iter()
            .all(|byte| byte.is_ascii_digit() || matches!(byte, b'-' | b'+' | b':' | b'.' | b'T' | b'Z'))
}

/// Checks quickly whether an identifier can begin with a word of this length: a short word must have more groups behind it.
#[inline]
pub fn may_identify(rest: &[u8], word: usize) -> bool {
    match &rest[word..] {
        _ if word >= 8 => true,
        [b'-', b'0' | b'1', _, b'-', _, _, b'T' | b' ', ..] | [b'-', b'0' | b'1', _, b'-', _, _]
            if word == 4 =>
        {
            false
        }
        [b' ' | b'-' | b'.' | b'/' | b'+', b'0'..=b'9' | b'A'..=b'Z' | b'(', ..] | [b')' | b'(', ..] => true,
        [b' ', b' ', b'0'..=b'9' | b'A'..=b'Z', ..] => word == 4 && rest[0].is_ascii_uppercase(),
        [b' ', b'-', b' ', b'0'..=b'9', ..] => word == 4,
        // An IBAN in lower case.
        [b' ', b'a'..=b'z', ..] => word == 4 && rest[0].is_ascii_lowercase() && rest[1].is_ascii_lowercase(),
        _ => false,
    }
}

/// Returns whether a word begins with three letters and has a small one that is no hexadecimal digit: `avatars0`, `MDQ6VXNl`. No pattern matches it.
#[inline]
pub fn is_lettered(word: &[u8]) -> bool {
    word.first_chunk::<3>().is_some_and(|first| first.iter().all(u8::is_ascii_alphabetic))
        && word.iter().any(|byte| matches!(byte, b'g'..=b'z'))
}

/// Returns whether a text is a number as long as most ids are, and too short for a card.
#[inline]
pub fn is_short_number(text: &[u8]) -> bool {
    (8..13).contains(&text.len()) && text.iter().all(u8::is_ascii_digit)
}

/// Returns whether a word is as long as a commit's hash, or a number too short for a card. No pattern matches these common words.
#[inline]
pub fn is_id_or_commit(word: &[u8], following: Option<&u8>) -> bool {
    (is_short_number(word) || word.len() == 40) && matches!(following, None | Some(b'/' | b'?'))
}
