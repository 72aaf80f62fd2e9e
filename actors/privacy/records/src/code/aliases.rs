//! Reads the names that a query of SQL gives its literals.

const MAX_ALIAS_BYTES: usize = 128;

/// Returns the name that SQL gives the literal before a text, perhaps after a cast: `AS last_name`, `::date AS dob`.
pub(super) fn alias(text: &str) -> Option<&str> {
    let is_in_word = |sign: char| sign.is_alphanumeric() || sign == '_';
    let text = text[..text.floor_char_boundary(MAX_ALIAS_BYTES)].trim_start_matches(' ');
    let text = text.strip_prefix("::").map_or(text, |cast| cast.trim_start_matches(is_in_word).trim_start());
    let (keyword, rest) = text.split_once(' ')?;
    let name = rest.trim_start_matches([' ', '"', '`', '[']).split(|sign| !is_in_word(sign)).next()?;
    keyword.eq_ignore_ascii_case("as").then_some(name)
}

/// Returns whether a line is a string and its name, as one in a list of columns is: `'Lee' as last_name,`.
pub(super) fn is_named_string(line: &str) -> bool {
    let Some((_, rest)) = line.rsplit_once('\'') else { return false };
    let name = alias(rest).filter(|name| name.contains('_'));
    name.is_some_and(|name| rest.trim_end_matches([',', '"', '`', ']']).ends_with(name))
}
