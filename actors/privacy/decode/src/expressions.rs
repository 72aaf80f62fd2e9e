//! Finds the columns that a heading names in an expression of SQL, such as `cast(password as text)`.

use aesp_records::{SQL_TYPES, is_among, is_cast};

pub(crate) const MAX_BYTES: usize = 1_024;
/// Functions whose result shows their argument.
#[rustfmt::skip]
const FUNCTIONS: [&str; 56] = [
    "cast", "try_cast", "safe_cast", "convert", "coalesce", "ifnull", "isnull", "nullif", "nvl", "iif", "if", "lower", "upper", "initcap", "trim",
    "ltrim", "rtrim", "btrim", "substr", "substring", "left", "right", "lpad", "rpad", "replace", "concat", "concat_ws", "printf", "format",
    "quote", "min", "max", "any_value", "group_concat", "string_agg", "array_agg", "listagg", "date", "strftime", "to_char", "date_format", "distinct",
    "json_group_array", "json_group_object", "json_agg", "json_arrayagg", "jsonb_agg", "json_array", "first_value", "last_value", "nth_value",
    "lag", "lead", "first", "last", "arg_max",
];

const CONDITIONS: [&str; 8] = ["case", "if", "iif", "is", "like", "in", "between", "over"];

/// Returns the names in an expression that shows their values, in order. Any other heading has none.
#[must_use]
#[inline]
pub fn columns_in(heading: &[u8]) -> Vec<&str> {
    if heading.len() > MAX_BYTES || !heading.iter().any(|byte| matches!(byte, b'(' | b':' | b'|')) {
        return Vec::new();
    }
    str::from_utf8(heading).ok().filter(|text| is_expression(text)).map(names).unwrap_or_default()
}

/// Returns the names whose values an expression of a query shows. A condition or a calculation shows none.
pub(crate) fn shown_columns(expression: &str) -> Vec<&str> {
    let code = || {
        expression
            .split(['\'', '"', '`'])
            .step_by(2)
            .flat_map(|code| code.split("->>"))
            .flat_map(|code| code.split("#>>"))
            .flat_map(|code| code.split("->"))
    };
    let is_in_path = |sign: char| is_in_name(sign) || sign == '.';
    let is_column = code().all(|code| code.chars().all(is_in_path));
    let is_joined = code().any(|code| code.contains("||") || code.contains('+')) && expression.contains('\'');
    let is_condition = code().any(|code| {
        code.contains(['=', '<', '>', '-', '*', '/'])
            || code.split(|sign| !is_in_name(sign)).any(|word| is_among(&CONDITIONS, word))
    });
    if !is_condition && json_members(expression).next().is_some() {
        let columns = names(expression);
        // What measures a member shows nothing of it.
        if columns.is_empty() { columns } else { json_members(expression).chain(columns).collect() }
    } else if let Some((_, name)) = expression.strip_suffix(']').and_then(|rest| rest.rsplit_once('[')) {
        vec![name]
    } else if !is_condition
        && (is_column || is_joined || expression.contains("||") || is_expression(expression))
    {
        names(expression)
    } else {
        Vec::new()
    }
}

/// Returns the members that an expression takes out of JSON: `meta->>'dob'`, `json_extract(meta, '$.person.dob')`.
fn json_members(expression: &str) -> impl Iterator<Item = &str> {
    let pieces = expression.split('\'');
    let strings = pieces.clone().zip(pieces.skip(1)).step_by(2);
    let paths =
        strings.filter(|(before, string)| before.trim_end().ends_with('>') || string.starts_with("$."));
    paths.filter_map(|(_, path)| path.trim_end_matches(['}', '"']).rsplit(['.', ',', '{', '"']).next())
}

/// Returns whether an expression joins its columns to each other or to strings.
#[must_use]
pub fn is_concatenation(expression: &str) -> bool {
    let is_joining = |call: &str| {
        let name = call.strip_suffix('(').and_then(|before| before.rsplit(|sign| !is_in_name(sign)).next());
        name.is_some_and(|name| is_among(&["concat", "concat_ws", "printf", "format"], name))
    };
    let mut code = expression.split('\'').step_by(2);
    code.any(|code| code.contains("||") || code.contains('+') || code.split_inclusive('(').any(is_joining))
}

pub(crate) fn is_in_name(sign: char) -> bool {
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
