//! Finds the columns that a heading names in an expression of SQL, such as `cast(password as text)`.

use aesp_records::{SQL_TYPES, is_among, is_cast};

const MAX_BYTES: usize = 256;
/// Functions whose result shows their argument.
#[rustfmt::skip]
const FUNCTIONS: [&str; 42] = [
    "cast", "try_cast", "safe_cast", "convert", "coalesce", "ifnull", "isnull", "nullif", "nvl", "iif", "if", "lower", "upper", "initcap", "trim",
    "ltrim", "rtrim", "btrim", "substr", "substring", "left", "right", "lpad", "rpad", "replace", "concat", "concat_ws", "printf", "format",
    "quote", "min", "max", "any_value", "group_concat", "string_agg", "array_agg", "listagg", "date", "strftime", "to_char", "date_format", "distinct",
];

/// Returns the names in an expression that shows their values, in order. Any other heading has none.
#[must_use]
#[inline]
pub fn columns_in(heading: &[u8]) -> Vec<&str> {
    if heading.len() > MAX_BYTES || !heading.iter().any(|byte| matches!(byte, b'(' | b':' | b'|')) {
        return Vec::new();
    }
    str::from_utf8(heading).ok().filter(|text| is_expression(text)).map(names).unwrap_or_default()
}

fn is_in_name(sign: char) -> bool {
    sign.is_alphanumeric() || sign == '_'
}

fn is_expression(text: &str) -> bool {
    let is_call =
        text.ends_with(')') && text.split_once('(').is_some_and(|(name, _)| is_among(&FUNCTIONS, name));
    is_call || is_cast(text) || (text.contains("||") && text.ends_with('\''))
}

/// Leaves out strings, functions and types. An expression that measures a column has no names.
fn names(expression: &str) -> Vec<&str> {
    let mut names = Vec::new();
    let unquoted = expression.split('\'').step_by(2);
    for (index, code) in unquoted.flat_map(|code| code.split(['"', '`']).enumerate()) {
        // A name in quotes may have spaces.
        if index % 2 == 1 {
            names.push(code);
            continue;
        }
        for piece in code.split_inclusive(|sign| !is_in_name(sign)) {
            let word = piece.trim_end_matches(|sign| !is_in_name(sign));
            let is_function = piece.ends_with('(');
            if is_function && is_among(&["count", "length", "len", "char_length"], word) {
                return Vec::new();
            }
            // A table's name stands before a dot.
            if !word.is_empty() && !is_function && !piece.ends_with('.') && !is_among(&SQL_TYPES, word) {
                names.push(word);
            }
        }
    }
    names
}
