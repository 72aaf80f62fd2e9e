//! Parts a link from the next cell of a row, or from the next program of a command line.

use std::sync::LazyLock;

use regex::Regex;

/// Signs that may be a part of a link, or end it.
pub const JOINTS: [char; 4] = [',', ';', '|', '&'];

/// A link from its host or path on, with all that follows it without a space.
static LINKS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?:://|\.[a-zA-Z]{2,}(?::[0-9]+)?[/?])[^\x00-\x20<>"]*"#).expect("the pattern is valid")
});

/// Returns a text with a tab for each joint inside a link, if it has any. A space would make one number of two cells.
pub(super) fn parted(text: &str) -> Option<String> {
    let mut parted = String::new();
    let mut copied = 0;
    for link in LINKS.find_iter(text) {
        let inner = link.as_str().trim_end_matches(JOINTS);
        let mut in_query = false;
        for (at, sign) in inner.match_indices(|c| c == '?' || JOINTS.contains(&c)) {
            // In a query, a single `&` begins the next parameter.
            in_query = sign == "?" || (in_query && sign == "&" && !inner[at..].starts_with("&&"));
            if !in_query {
                parted.push_str(&text[copied..link.start() + at]);
                parted.push('\t');
                copied = link.start() + at + 1;
            }
        }
    }
    (copied > 0).then(|| parted + &text[copied..])
}
