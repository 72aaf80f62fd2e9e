//! The marks with which a search highlights a word, and so splits a name: `<em>Ada</em> Byron`, `**Ada** Byron`.

use super::Fold;

const TAGS: [&str; 8] = ["em", "b", "i", "u", "mark", "strong", "span", "match"];
/// With its attributes.
const MAX_TAG_BYTES: usize = 64;

/// Reads the mark that a text begins with.
pub(super) fn fold(text: &[u8]) -> Option<Fold> {
    let inside = match text {
        [b'*', b'*', ..] => return Some(Fold::removal(2)),
        [b'<', b'/', inside @ ..] | [b'<', inside @ ..] => inside,
        _ => return None,
    };
    let end = inside.iter().take(MAX_TAG_BYTES).position(|byte| *byte == b'>')?;
    let name = inside[..end].split(|byte| *byte == b' ').next()?;
    let is_highlight = TAGS.iter().any(|tag| tag.as_bytes().eq_ignore_ascii_case(name));
    is_highlight.then(|| Fold::removal(text.len() - inside.len() + end + 1))
}
