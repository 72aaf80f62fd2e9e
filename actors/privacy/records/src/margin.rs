//! What `diff`, `cat -n`, `grep` and mail programs put before a line.

/// Returns a line without its margin, for formats whose lines begin with a word. Digits at its beginning count as margin.
#[must_use]
pub fn without_margin(line: &str) -> &str {
    let line = without_marks(line);
    let is_in_path = |byte: &u8| byte.is_ascii_alphanumeric() || b"._-/\\~".contains(byte);
    let (path, rest) = line.split_at(line.bytes().take_while(is_in_path).count());
    let Some(rest) = rest.strip_prefix(':') else { return line };
    let after_number = rest.trim_start_matches(|sign: char| sign.is_ascii_digit());
    let is_numbered = after_number.len() < rest.len() && after_number.starts_with(':');
    // `app.py: message` is a label.
    let is_path = path.contains(['.', '/']) && (!rest.starts_with(' ') || rest.starts_with("  "));
    if is_numbered || is_path { without_marks(rest) } else { line }
}

fn without_marks(line: &str) -> &str {
    line.trim_start_matches(|sign| {
        matches!(sign, ' ' | '\t' | '+' | '-' | '>' | '<' | ':' | '|' | '→' | '│' | '\u{feff}' | '0'..='9')
    })
}
