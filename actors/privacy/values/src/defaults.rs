//! Reads the literal that a reference to a secret falls back on: `${PGPW:-literal}`.

use std::ops::Range;

/// How the references begin that may have a default.
pub const OPENERS: [&str; 8] =
    ["${", "{{", "<%=", "ENV.fetch(", "ENV[", "os.environ", "os.getenv(", "process.env"];
/// What stands before the quoted default in a template or an expression.
const OPERATORS: [&str; 6] = ["||", "??", " or", "default(", "default", ") {"];
const REFERENCE_BYTES: usize = 256;

/// Returns the default of the reference that a text begins with.
#[inline]
pub fn literal(text: &str) -> Option<Range<usize>> {
    if !OPENERS.iter().any(|opener| text.starts_with(opener)) {
        return None;
    }
    let line = text[..text.floor_char_boundary(REFERENCE_BYTES)].lines().next()?;
    if line.starts_with("${") && !line.starts_with("${{") { of_variable(line) } else { of_expression(line) }
}

/// Reads `${A:-x}`, `${A:=x}`, `${A-x}`, `${A:-${B:-x}}` and Spring's `${a.b:x}`.
fn of_variable(line: &str) -> Option<Range<usize>> {
    let mut rest = line;
    while let Some(inside) = rest.strip_prefix("${") {
        let inside = inside.strip_prefix("env:").or(inside.strip_prefix("ENV:")).unwrap_or(inside);
        let after =
            inside.trim_start_matches(|sign: char| sign.is_ascii_alphanumeric() || "_.".contains(sign));
        let name = &inside[..inside.len() - after.len()];
        // `${db-password}` is one name, and `${vault:path}` a lookup.
        let is_upper_case = !name.contains(char::is_lowercase);
        rest = match after.as_bytes() {
            [b':', b'-' | b'=', ..] => &after[2..],
            [b':', b'?' | b'+' | b' ', ..] | [b':', b'0'..=b'9', b':' | b'}', ..] => return None,
            [b':', ..] if is_upper_case || name.contains('.') => &after[1..],
            [b'-' | b'=', ..] if is_upper_case => &after[1..],
            _ => return None,
        };
    }
    let rest = rest.trim_start_matches(['"', '\'']);
    let value = rest.split_once('}')?.0.trim_end_matches(['"', '\'']);
    let start = line.len() - rest.len();
    (!value.starts_with(['$', '`']) && !value.contains("${")).then_some(start..start + value.len())
}

/// Reads `ENV.fetch("A", "x")`, `ENV["A"] || "x"`, `{{ a | default('x') }}` and their like.
fn of_expression(line: &str) -> Option<Range<usize>> {
    let takes_default = line.starts_with("os.") || line.contains("ENV.fetch(");
    let is_template = line.starts_with(['$', '{', '<']);
    let mut at = 0;
    loop {
        let open = at + line[at..].find(['"', '\''])?;
        let close = open + 1 + line[open + 1..].find(&line[open..=open])?;
        let code = line[at..open].trim_end();
        if takes_default && code == "," && !line[..at].contains([')', ']']) {
            return Some(open + 1..close);
        }
        let ends_expression = !is_template && code.contains([',', ';', '#']);
        if ends_expression || code.contains("}}") || code.contains("%>") {
            return None;
        }
        if OPERATORS.iter().any(|operator| code.ends_with(operator)) {
            return Some(open + 1..close);
        }
        at = close + 1;
    }
}
