//! Distinguishes the names in source code from passwords: `password=None`, `password=db_password`, `password: SecretStr`.

mod identifiers;
mod labels;
#[cfg(test)]
mod tests;
mod unquoted;

use aesp_records::{Form, is_generated};

pub use self::identifiers::is_identifier;

/// How much of a key's end is looked at.
const NAME_BYTES: usize = 128;

/// Returns whether what stands after a key in text only names or describes a value.
pub fn is_name(key: &str, value: &str, form: Form) -> bool {
    let key = &key[key.ceil_char_boundary(key.len().saturating_sub(NAME_BYTES))..];
    match form {
        // The last attribute of a tag in JSX.
        _ if value.starts_with('{') && (value.ends_with("} /") || value.ends_with("}/")) => true,
        Form::Literal => labels::is_label(key, value.trim()),
        Form::Data => unquoted::is_code(key, value) && !is_generated(value),
        Form::Prose => unquoted::is_code(key, value.split([' ', ',', ';']).next().unwrap_or_default()),
    }
}

/// Returns whether a text ends where a key's fallback begins: `name ?? "`, `get("name", "`.
pub fn expects_fallback(before: &str, key: &str) -> bool {
    let Some(before) = before.strip_suffix(['"', '\'', '`']).map(str::trim_ascii_end) else { return false };
    let getter = || {
        let call = before.strip_suffix(',')?.strip_suffix(['"', '\''])?.strip_suffix(key)?;
        call.strip_suffix(['"', '\''])?.strip_suffix('(')
    };
    ["||", "??", "?:", " or", " else"].iter().any(|operator| before.ends_with(operator))
        || getter().is_some_and(|call| ["get", "fetch", "OrDefault"].iter().any(|name| call.ends_with(name)))
}
