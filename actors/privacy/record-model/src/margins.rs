//! What programs put before each line of their output.

use super::bytes::window;

/// How many digits a line's number has at most.
pub const MAX_NUMBER_DIGITS: usize = 7;
const MAX_BYTES: usize = 200;

/// Returns what follows the `L12: ` with which some tools number a file's lines.
#[must_use]
pub fn after_lettered_number(line: &str) -> Option<&str> {
    let number = line.strip_prefix('L')?;
    let rest = number.trim_start_matches(|sign: char| sign.is_ascii_digit());
    let content = rest.strip_prefix(": ").or((rest == ":").then(|| &rest[1..]))?;
    (rest.len() < number.len()).then_some(content)
}

/// Returns the length of a margin that only its repetition shows: `[INFO] `, `remote: `, `10:00:01  `, `   7 │ `.
#[must_use]
pub fn shared_length(line: &str, below: &str) -> Option<usize> {
    let length = count_alike(line, below).min(MAX_BYTES);
    let shared = &line[..line.floor_char_boundary(length)];
    if shared.starts_with("< ") || shared.starts_with("| +") {
        return Some(if shared.starts_with('<') { "< ".len() } else { "| +".len() });
    }
    if shared.starts_with("E  ") {
        return Some("E".len());
    }
    let (mark, sign) = shared.char_indices().rfind(|(_, sign)| matches!(sign, ':' | ']' | ')' | '│'))?;
    // The rest of a time or a line's number.
    let rest = line[mark + sign.len_utf8()..]
        .trim_start_matches(|sign: char| sign.is_ascii_digit() || ".Z".contains(sign));
    let end = line.len() - rest.len();
    let margin = shared.get(..end)?;
    let is_data =
        margin.contains(['"', '\'', '{', '<', '=', ',']) || margin.trim_ascii_start().starts_with(['-', '│']);
    let is_item_number = sign == ')' && !margin.contains('(');
    let has_space = shared[end..].starts_with([' ', '\t']);
    (margin.contains(char::is_alphanumeric) && !is_data && !is_item_number)
        .then_some(end + usize::from(has_space))
}

/// Returns the length of a line's margin, if that is the model with any digits in the place of its own.
#[must_use]
pub fn length_like(model: &str, line: &str) -> Option<usize> {
    let length = count_alike(model, line);
    // A line without content may lack the last space.
    let is_whole = length >= model.trim_ascii_end().len();
    (is_whole && (length == model.len() || line[length..].trim_ascii().is_empty())).then_some(length)
}

/// Returns how many bytes two lines begin with that differ at most in their numbers. A number may grow into its padding.
fn count_alike(model: &str, line: &str) -> usize {
    let model = model.as_bytes();
    let line = line.as_bytes();
    let is_alike = |at: &usize| {
        let is_in_number = || {
            window(model, *at, MAX_NUMBER_DIGITS)[*at..]
                .trim_ascii_start()
                .first()
                .is_some_and(u8::is_ascii_digit)
        };
        model[*at] == line[*at] || (line[*at].is_ascii_digit() && is_in_number())
    };
    (0..model.len().min(line.len())).take_while(is_alike).count()
}
