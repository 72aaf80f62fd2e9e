//! Distinguishes the names in source code from passwords: `password=None`, `password=db_password`, `password: SecretStr`.

mod identifiers;
mod labels;
#[cfg(test)]
mod tests;
mod unquoted;

use aesp_records::Form;

use crate::{
    rule::is_among,
    words::{run_end, run_start},
};

/// Returns whether what stands after a key in text only names or describes a value.
pub(crate) fn is_name(key: &str, value: &str, form: Form) -> bool {
    let key = &key[key.ceil_char_boundary(key.len().saturating_sub(NAME_BYTES))..];
    match form {
        Form::Literal => labels::is_label(key, value.trim()),
        Form::Data => unquoted::is_code(key, value),
        Form::Prose => unquoted::is_code(key, value.split([' ', ',', ';']).next().unwrap_or_default()),
    }
}

/// Constants and types.
#[rustfmt::skip]
const KEYWORDS: [&str; 19] = [
    "none", "null", "nullptr", "nil", "undefined", "true", "false",
    "str", "string", "bytes", "bool", "boolean", "int", "number", "any", "secretstr", "secretbytes", "secretstring", "securestring",
];
/// The last word of a variable that holds a secret. `secret` and `pass` also end many passwords.
const VARIABLE_ENDINGS: [&str; 7] = ["password", "passwd", "passphrase", "pwd", "pw", "token", "key"];
const RECEIVERS: [&str; 4] = ["self.", "this.", "$this->", "args."];
/// The longest name that is looked at.
const NAME_BYTES: usize = 128;

fn is_name_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"_$.?->".contains(&byte)
}

/// Returns whether a constant, type or variable starts at `start`. `sign` is the offset of the `:` or `=` before it.
pub(crate) fn starts_name(text: &str, sign: usize, start: usize) -> bool {
    let bytes = text.as_bytes();
    let window = &bytes[..bytes.len().min(start + NAME_BYTES)];
    let from = run_end(window, start, |byte| matches!(byte, b'&' | b'*'));
    let end = run_end(window, from, is_name_byte);
    let name = text.get(from..end).unwrap_or_default().trim_end_matches('?');
    if !name.starts_with(|first: char| first.is_ascii_alphabetic() || matches!(first, '_' | '$')) {
        return false;
    }
    let key_end = run_start(bytes, sign, NAME_BYTES, |byte| byte == b' ');
    let key = text.get(run_start(bytes, key_end, NAME_BYTES, is_name_byte)..key_end).unwrap_or_default();
    let next = bytes.get(end).copied().unwrap_or(b'\n');
    let is_argument = b",)".contains(&next);
    let is_whole = is_argument || next.is_ascii_whitespace() || b";}]|\"\\".contains(&next);
    // `DB_PASSWORD=…` and `password: …` are how configuration files give a value.
    let is_assignment = bytes[sign] == b'=' && (key_end < sign || key.contains(char::is_lowercase));
    if is_among(&KEYWORDS, name) {
        return is_whole || b":=".contains(&next);
    }
    if !is_whole {
        // A call such as `base64.b64decode(…)`.
        return b"([".contains(&next) && name.contains('.');
    }
    if is_member(name) || (is_assignment && is_member(key)) {
        return true;
    }
    if name == key || is_variable(name) {
        return is_assignment || is_argument || next == b'}';
    }
    is_argument && name.contains('_') && is_words(name)
}

fn is_member(name: &str) -> bool {
    RECEIVERS.iter().any(|receiver| name.starts_with(receiver))
}

fn is_words(name: &str) -> bool {
    name.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_')
}

/// Returns whether a name is like `pw`, `DB_PASSWORD`, `$newPassword` or `oauth2.token`.
fn is_variable(name: &str) -> bool {
    let last = name.rsplit(['.', '>', '$']).next().unwrap_or_default();
    let is_camel_case = last.starts_with(char::is_lowercase);
    let word_start = match last.rfind('_') {
        Some(underscore) => underscore + 1,
        None if is_camel_case => last.rfind(char::is_uppercase).unwrap_or(0),
        None => 0,
    };
    is_words(last) && is_among(&VARIABLE_ENDINGS, &last[word_start..])
}

/// Returns whether a quote that is never closed ends a prompt instead, as in `getpass("Password: ").strip()`.
pub(crate) fn ends_prompt(bytes: &[u8], start: usize, end: usize) -> bool {
    matches!(bytes.get(start), Some(b')' | b',')) && matches!(bytes.get(end), None | Some(b'\n'))
}
