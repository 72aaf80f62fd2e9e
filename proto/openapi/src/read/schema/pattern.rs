//! Tells which patterns the Host can check. Documents have those of their servers' languages, and one that doesn't compile would cost its tool.

use regex_syntax::ast::parse::Parser;

pub(super) const MAX_BYTES: usize = 4 << 10;
/// Larger counts, such as `.{1,65535}`, compile to more than the catalogue allows. A Unicode class is large by itself.
const MAX_COUNT: u64 = 1_024;
const MAX_UNICODE_COUNT: u64 = 255;
/// What the catalogue reads and the parser here doesn't, with what stands in for it.
const STAND_INS: [[&str; 2]; 9] = [
    [r"\\", "_"],
    ["(?=", "(?:"],
    ["(?!", "(?:"],
    ["(?<=", "(?:"],
    ["(?<!", "(?:"],
    [r"\Z", r"\z"],
    [r"\w-", r"\w\-"],
    [r"\d-", r"\d\-"],
    [r"\s-", r"\s\-"],
];

pub(super) fn is_usable(pattern: &str) -> bool {
    // With the slashes of a literal, it would match nothing.
    if pattern.len() > MAX_BYTES || pattern.starts_with("/^") {
        return false;
    }
    let plain = STAND_INS
        .iter()
        .fold(pattern.to_owned(), |plain, [written, stand_in]| plain.replace(written, stand_in));
    let classes: Vec<_> = plain.split('\\').filter(|escape| escape.starts_with(['p', 'P'])).collect();
    let most = if classes.is_empty() { MAX_COUNT } else { MAX_UNICODE_COUNT };
    let counts =
        plain.split('{').skip(1).flat_map(|rest| rest.split('}').next().unwrap_or_default().split(','));
    counts.filter_map(|count| count.parse::<u64>().ok()).all(|count| count <= most)
        && Parser::new().parse(&plain).is_ok()
        && classes.into_iter().all(is_known_class)
}

/// Takes `p{Name}` and what follows it.
fn is_known_class(escape: &str) -> bool {
    let class = escape.split_inclusive('}').next().filter(|class| class[1..].starts_with('{'));
    class.is_some_and(|class| regex_syntax::parse(&format!("\\{class}")).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_compiles_and_can_match_is_kept() {
        for kept in [r"^[\w-.]+$", r"^(?!-)[a-z]{1,63}(?<!-)$", r"^\p{L}{1,255}$", r"\A\d+\Z", r"^\/a\\p"] {
            assert!(is_usable(kept), "{kept}");
        }
        for dropped in
            ["(", "*.txt", "[z-a]", r"^\p{InBasicLatin}+$", "/^a$/i", "^.{1,65535}$", r"\p{L}{1,1000}"]
        {
            assert!(!is_usable(dropped), "{dropped}");
        }
    }
}
