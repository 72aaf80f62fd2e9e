//! Tells a credential of a known format from a placeholder, a word or a part of an encoded file.

use aesp_decode::words::is_base64;
use memchr::memmem;

/// What documentation writes in place of the random part.
const PLACEHOLDER_WORDS: [&str; 9] =
    ["example", "sample", "placeholder", "redacted", "dummy", "token", "secret", "your", "fake"];
/// So many equal or consecutive characters (`xxxxxx`, `123456`) were typed by someone.
const TYPED_RUN: usize = 6;
/// Presigned URLs name the id of their key in these parameters. They are made to be passed on, and the id opens nothing.
const PRESIGNED: [&[u8]; 4] = [b"credential=", b"credential%3d", b"accesskeyid=", b"accesskeyid%3d"];
/// A match with so much base64 beside it is part of an encoded file.
const ENCODED_BYTES: usize = 100;

/// Returns whether somebody typed a credential's random part.
pub fn is_placeholder(random: &[u8]) -> bool {
    let lower = random.to_ascii_lowercase();
    let steps_by = |run: &[u8], step: u8| run.windows(2).all(|pair| pair[1].wrapping_sub(pair[0]) == step);
    // A word in mixed case is there by chance.
    let is_typed =
        |word: &[u8]| word[1..].iter().all(u8::is_ascii_lowercase) || word.iter().all(u8::is_ascii_uppercase);
    let has = |word: &&str| memmem::find_iter(&lower, word).any(|at| is_typed(&random[at..at + word.len()]));
    PLACEHOLDER_WORDS.iter().any(has)
        || lower.windows(TYPED_RUN).any(|run| steps_by(run, 0) || steps_by(run, 1))
}

/// Returns whether a match lies amid base64.
pub fn is_in_encoded_file(text: &[u8], start: usize, end: usize) -> bool {
    let sides = [text.get(start.wrapping_sub(ENCODED_BYTES)..start), text.get(end..end + ENCODED_BYTES)];
    let is_encoded = |part: &[u8]| part.iter().copied().all(is_base64);
    is_encoded(&text[start..end]) && sides.into_iter().flatten().any(is_encoded)
}

/// An AWS key id is only capitals and digits, so it also takes its surroundings to recognise one.
pub fn is_aws_key(text: &[u8], start: usize, end: usize) -> bool {
    let before = text[start.saturating_sub(16)..start].to_ascii_lowercase();
    // ASIAPACIFICSALES2024 is a word. Real ids are base32, which has neither 0, 1, 8 nor 9.
    let mut digits = text[start..end].iter().filter(|byte| byte.is_ascii_digit()).peekable();
    let is_word = text[start..].starts_with(b"ASIA")
        && (digits.peek().is_none() || digits.any(|digit| b"0189".contains(digit)));
    !is_word && !PRESIGNED.iter().any(|parameter| before.ends_with(parameter))
}
