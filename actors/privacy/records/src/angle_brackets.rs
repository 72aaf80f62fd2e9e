//! Tells a value in angle brackets from a placeholder.

use aesp_record_model::words::{is_among, is_particle};

/// These begin a placeholder: `<Your City>`.
const PROMPTS: [&str; 9] = ["your", "my", "enter", "insert", "the", "some", "value", "no", "not"];

/// Returns a name or a random text that stands in angle brackets, which may be escaped or left open. Other words there are a placeholder.
#[must_use]
pub fn in_angle_brackets(value: &str) -> Option<&str> {
    let rest = value.strip_prefix('<').or_else(|| value.strip_prefix("&lt;"))?;
    let inside = rest.strip_suffix('>').or_else(|| rest.strip_suffix("&gt;")).unwrap_or(rest);
    let is_word = |word: &str| {
        let is_capitalised = word.starts_with(char::is_uppercase) && word.contains(char::is_lowercase);
        let has_only_letters = word.chars().all(|sign| sign.is_alphabetic() || "-'’".contains(sign));
        (is_capitalised && has_only_letters && !is_among(&PROMPTS, word)) || is_particle(word)
    };
    let numbers = inside.split(|sign: char| !sign.is_ascii_digit()).filter(|run| !run.is_empty()).count();
    let is_random = numbers > 1
        && inside.contains(char::is_uppercase)
        && inside.contains(char::is_lowercase)
        && !inside.contains([' ', '_', '-', '<', '>', '@', ':', '/', '.']);
    (is_random || inside.split(' ').all(is_word)).then_some(inside)
}
