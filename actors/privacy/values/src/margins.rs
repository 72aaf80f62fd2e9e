//! What a diff, `cat -n` or a mail program puts before the lines of a block.

/// Returns a line without its indentation, its number, its marks of quotation, a byte order mark and, in a diff, its mark.
pub fn content(line: &str, is_diff: bool) -> &str {
    let line = if is_diff { line.strip_prefix(['+', '-']).unwrap_or(line) } else { line };
    let line = line.trim_start_matches([' ', '\t', '>']);
    let after_number = line.trim_start_matches(|sign: char| sign.is_ascii_digit());
    after_number.strip_prefix(['\t', '→']).unwrap_or(line).trim_start_matches([' ', '\t', '\u{feff}'])
}
