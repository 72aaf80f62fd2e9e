//! Records that are named by an identifier, such as an e-mail address. The name says whose the record is, so it is a part of it.

/// A longer name is a sentence.
const TITLE_BYTES: usize = 128;
/// A date has fewer.
const MIN_DIGITS: usize = 9;
/// How many bytes of quotes, signs and spaces stand between a key and its record at most.
const GAP_BYTES: usize = 32;

/// Returns whether a key or a heading has an e-mail address, or a number as long as a phone's or an account's.
#[must_use]
pub fn has_identifier(name: &str) -> bool {
    if !("a@b.cc".len()..=TITLE_BYTES).contains(&name.len()) {
        return false;
    }
    let Some((_, rest)) = name.split_once('@') else {
        return name.bytes().filter(u8::is_ascii_digit).count() >= MIN_DIGITS && !name.contains([':', '/']);
    };
    // `lodash@4.17.21` is a package.
    let domain = rest.split(|sign: char| !sign.is_alphanumeric() && !matches!(sign, '.' | '-')).next();
    let top = domain.and_then(|domain| domain.rsplit_once('.'));
    top.is_some_and(|(_, top)| top.len() >= 2 && top.chars().all(char::is_alphabetic))
}

/// Returns where a key begins, with its quote, if it is written right before the container that begins at `start`.
pub(crate) fn key_start(text: &str, key: &str, start: usize) -> Option<usize> {
    let from = text.ceil_char_boundary(start.saturating_sub(key.len() + GAP_BYTES));
    let before = text.get(from..start)?;
    let before = before.trim_end_matches(|sign: char| sign.is_ascii_whitespace() || "\"':=>".contains(sign));
    let before = before.strip_suffix(key)?;
    Some(from + before.strip_suffix(['"', '\'']).unwrap_or(before).len())
}

/// Returns the level and the text of a Markdown heading.
#[must_use]
pub fn heading(line: &str) -> Option<(usize, &str)> {
    let rest = line.trim_start_matches('#');
    let text = rest.strip_prefix(' ')?;
    Some((line.len() - rest.len(), text.trim()))
}

/// Returns whether a heading names somebody. With one `#` it may be a comment, so it must have no other word.
#[must_use]
pub fn is_title(level: usize, text: &str) -> bool {
    has_identifier(text) && text.split(' ').count() <= if level == 1 { 1 } else { 6 }
}

/// Splits `ada@example.org: …` and `"+44 20 7946 0958" = …` into the key and the rest.
#[must_use]
pub fn entry(line: &str) -> Option<(&str, &str)> {
    let sign = memchr::memchr2(b':', b'=', &line.as_bytes()[..line.len().min(TITLE_BYTES)])?;
    let rest = line[sign + 1..].trim_start();
    if !rest.is_empty() && !rest.starts_with(['{', '#']) {
        return None;
    }
    let key = line[..sign].trim_end().trim_matches(['"', '\'']);
    let is_sentence = key.contains(' ') && key.contains(char::is_lowercase);
    (!is_sentence && has_identifier(key)).then_some((key, rest))
}
