//! Takes bounded pieces of a document.

use serde_json::Value;

/// Returns a string without the space around it, cut to `bytes`; empty for any other value.
pub(crate) fn text(value: &Value, bytes: usize) -> &str {
    let whole = value.as_str().unwrap_or_default();
    whole[..whole.floor_char_boundary(bytes)].trim()
}

/// Returns a string, a number or a boolean as text of at most `bytes`. YAML reads an unquoted `2.0` as a number.
pub(crate) fn scalar(value: &Value, bytes: usize) -> String {
    match value {
        Value::Number(_) | Value::Bool(_) => value.to_string(),
        _ => text(value, bytes).to_owned(),
    }
}

/// Returns at most `bytes` of a text, with spaces for its control characters.
pub(crate) fn line(text: &str, bytes: usize) -> String {
    text[..text.floor_char_boundary(bytes)].replace(char::is_control, " ")
}

/// Returns the start of a text in quotes, for a reason.
pub(crate) fn quoted(text: &str) -> String {
    format!("{:?}", line(text, 200))
}

/// Returns the items of an array; none for any other value.
pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

/// Returns the members of an object; none for any other value.
pub(crate) fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// Returns a boolean, also one that is written as a string.
pub(crate) fn flag(value: &Value) -> Option<bool> {
    value.as_bool().or_else(|| value.as_str()?.parse().ok())
}

/// Returns whether a value is `true`, also as a string.
pub(crate) fn is_true(value: &Value) -> bool {
    flag(value) == Some(true)
}

/// Returns whether a text can be the name of a header or cookie.
///
/// Source: RFC 9110 §5.6.2.
pub(crate) fn is_token(text: &str) -> bool {
    !text.is_empty()
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte))
}
