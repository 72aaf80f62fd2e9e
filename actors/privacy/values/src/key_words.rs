//! Divides a key into its words.

/// Returns the words of a key in snake, kebab or camel case.
#[inline]
pub fn words(key: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(next_word(key), |(_, rest)| next_word(rest)).map(|(word, _)| word)
}

/// Returns the first word, and what follows it.
#[inline]
pub fn next_word(text: &str) -> Option<(&str, &str)> {
    // Most keys are in snake case, which needs no decoding.
    let text = text.strip_prefix('_').unwrap_or(text);
    let length = text.bytes().take_while(u8::is_ascii_lowercase).count();
    if length > 0 && text.as_bytes().get(length).is_none_or(u8::is_ascii) {
        return Some(text.split_at(length));
    }
    let text = text.trim_start_matches(|letter: char| !letter.is_alphabetic());
    let mut is_after_lower = false;
    let end = text.find(|letter: char| {
        let is_end = !letter.is_alphabetic() || (is_after_lower && letter.is_uppercase());
        is_after_lower = letter.is_lowercase();
        is_end
    });
    (!text.is_empty()).then(|| text.split_at(end.unwrap_or(text.len())))
}
