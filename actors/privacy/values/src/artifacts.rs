//! Recognises the names of packages, images and time zones, which configuration has as programs have identifiers.

const DOMAINS: [&str; 7] = ["com.", "org.", "net.", "io.", "dev.", "javax.", "jakarta."];
/// What stands before an image, an action or a package, on its line.
#[rustfmt::skip]
const LEADS: [&str; 12] = [
    "image:", "FROM", "uses:", "<artifactId>", "<groupId>", "docker pull", "pip install", "npm install", "apt install", "apt-get install",
    "cargo add", "brew install",
];
/// Source: the areas of IANA's time zone database.
const AREAS: [&str; 9] = [
    "Africa/",
    "America/",
    "Antarctica/",
    "Asia/",
    "Atlantic/",
    "Australia/",
    "Europe/",
    "Indian/",
    "Pacific/",
];

/// Returns whether a word is a part of such a name. `before` is its line up to it.
#[must_use]
pub fn has_word(before: &str, word: &str) -> bool {
    if word.starts_with(char::is_uppercase) {
        return AREAS.iter().any(|area| before.ends_with(area));
    }
    let lead = before.trim_end_matches(|sign: char| sign.is_ascii_alphanumeric() || "._-/:".contains(sign));
    let name = &before[lead.len()..];
    let lead = lead.trim_end_matches([' ', '"', '\'']);
    DOMAINS.iter().any(|domain| name.starts_with(domain)) || LEADS.iter().any(|known| lead.ends_with(known))
}
