//! Widens the patterns whose meaning depends on the API's language. `\w` and `\d` are ASCII in JSON Schema, and Unicode in Python and .NET.
//!
//! INVARIANT: a class gains only characters beyond ASCII, so a pattern that keeps slashes out of a path still does.

use super::pattern::MAX_BYTES;

/// A widened class compiles to about 1 KiB, and the catalogue gives a pattern 1 MiB.
const MAX_REPETITIONS: u64 = 512;
const BEYOND_ASCII: &str = r"[^\x00-\x7F]";

/// Returns a usable pattern that leaves it to the API which other characters are letters or digits. One that would grow too large stays.
pub(super) fn widened(pattern: &str) -> String {
    let mut out = String::new();
    // For each open group, whether it is in a negative lookaround, where a wider class would refuse more.
    let mut groups = Vec::new();
    let mut rest = pattern;
    while !rest.is_empty() {
        let (token, after) = rest.split_at(token_bytes(rest));
        let is_negated = groups.last() == Some(&true);
        match token {
            "(" => groups.push(is_negated || after.starts_with("?!") || after.starts_with("?<!")),
            ")" => groups.truncate(groups.len().saturating_sub(1)),
            _ => {}
        }
        match token {
            _ if is_negated => out.push_str(token),
            r"\b" | r"\B" if !after.starts_with(['?', '*', '+', '{']) => {}
            _ if depends_on_language(token) => out.extend(["(?:", token, "|", BEYOND_ASCII, ")"]),
            _ => out.push_str(token),
        }
        rest = after;
    }
    if out.len() > MAX_BYTES || repetitions(pattern) > MAX_REPETITIONS { pattern.to_owned() } else { out }
}

/// Returns the length of the first class, escape or character.
fn token_bytes(text: &str) -> usize {
    if !text.starts_with('[') {
        return character_bytes(text);
    }
    let mut end = 1;
    while end < text.len() && !text[end..].starts_with(']') {
        end += posix_bytes(&text[end..]).unwrap_or_else(|| character_bytes(&text[end..]));
    }
    text.len().min(end + 1)
}

fn character_bytes(text: &str) -> usize {
    text.chars().take(if text.starts_with('\\') { 2 } else { 1 }).map(char::len_utf8).sum()
}

/// Returns the length of a first `[:alpha:]` or the like.
fn posix_bytes(text: &str) -> Option<usize> {
    let name = text.strip_prefix("[:")?;
    let after = name.trim_start_matches(|letter: char| letter.is_ascii_lowercase()).strip_prefix(":]")?;
    Some(text.len() - after.len())
}

fn depends_on_language(token: &str) -> bool {
    let token = token.replace(r"\\", "_");
    let sets: &[&str] = if token.starts_with("[^") {
        &[r"\W", r"\D"]
    } else {
        &[r"\w", r"\d", "[:alpha:]", "[:alnum:]", "[:upper:]", "[:lower:]", "[:word:]", "[:digit:]"]
    };
    sets.iter().any(|set| token.contains(set))
}

/// Returns at least how often counts repeat a class. The count of a group multiplies those inside it.
fn repetitions(pattern: &str) -> u64 {
    let mut sum = 0_u64;
    let mut factor = 1_u64;
    for (start, _) in pattern.match_indices('{') {
        let counts = pattern[start + 1..].split(['}', '{']).next().unwrap_or_default().split(',');
        let count = counts.filter_map(|count| count.parse::<u64>().ok()).max().unwrap_or(0);
        if pattern[..start].ends_with(')') {
            factor = factor.saturating_mul(count.max(1));
        } else {
            sum = sum.saturating_add(count);
        }
    }
    sum.max(1).saturating_mul(factor)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classes_of_letters_and_digits_gain_only_what_is_beyond_ascii() {
        for (written, expected) in [
            (r"^[\w.@+-]+$", r"^(?:[\w.@+-]|…)+$"),
            (r"^\d{4}é\w", r"^(?:\d|…){4}é(?:\w|…)"),
            (r"^[^\W\d]+[[:alpha:]\]]$", r"^(?:[^\W\d]|…)+(?:[[:alpha:]\]]|…)$"),
            (r"^(?!(\d))\w\b", r"^(?!(\d))(?:\w|…)"),
        ] {
            assert_eq!(widened(written), expected.replace('…', BEYOND_ASCII));
        }
        for kept in [r"^[a-z0-9]+$", r"^[^\w/]\W\\w[\\d]$", r"^(\w{1,63}\.){1,127}$", "[", "\\"] {
            assert_eq!(widened(kept), kept);
        }
    }
}
