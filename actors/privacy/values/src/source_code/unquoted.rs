//! Recognises keywords, types, variables and calls where a configuration file would have a value.

use aesp_records::is_among;

use super::identifiers::{echoes, ends_with, is_constant, is_letters_and, words};
use crate::passwords::is_respelled;

/// In any case.
#[rustfmt::skip]
const KEYWORDS: [&str; 34] = [
    "none", "nullptr", "undefined", "true", "false", "str", "string", "bytes", "bool", "boolean", "int", "integer", "number", "object",
    "optional", "secretstr", "secretbytes", "secretstring", "securestring", "emailstr", "varchar", "nvarchar", "datetime", "naivedate",
    "localdate", "timestamp", "uint", "usize", "u8", "u16", "u32", "u64", "i32", "i64",
];
/// These are also surnames, which are capitalised.
#[rustfmt::skip]
const SPELLED_KEYWORDS: [&str; 18] = [
    "null", "NULL", "nil", "any", "Any", "text", "TEXT", "char", "CHAR", "date", "Date", "DATE", "float", "void", "self", "this", "VALUES",
    "RETURNING",
];
#[rustfmt::skip]
const RECEIVERS: [&str; 14] = [
    "self.", "this.", "$this->", "cls.", "args.", "opts.", "options.", "config.", "settings.", "process.env.", "req.", "request.", "var.", "props.",
];
/// What variables add to their key: `password=new_password`. Passwords that people choose begin with other words.
#[rustfmt::skip]
const QUALIFIERS: [&str; 14] =
    ["db", "new", "old", "user", "raw", "hashed", "plain", "current", "input", "entered", "stored", "proxy", "encoded", "encrypted"];
/// Abbreviations, and the words that variables spell out for them.
#[rustfmt::skip]
const SYNONYMS: [&[&str]; 5] = [
    &["first_name", "firstname", "first"],
    &["last_name", "lastname", "last"],
    &["password", "passwd", "pwd", "pw"],
    &["fname", "filename", "file_name", "filepath", "path", "name", "funcname", "fullname"],
    &["addr", "address"],
];
const MAX_NAME_BYTES: usize = 96;

pub(super) fn is_code(key: &str, value: &str) -> bool {
    let value = value.trim_end_matches([',', ';']);
    value.len() <= MAX_NAME_BYTES
        && !is_respelled(value)
        && (is_type(value)
            || is_call(value)
            || ends_placeholder(value)
            || is_operation(value)
            || is_named_constant(key, value)
            || is_alias(key, value)
            || is_named_type(key, value)
            || is_variable(key, value))
}

/// Returns whether a text is the format that ends a placeholder, as after the colon of `{token:s}`.
fn ends_placeholder(text: &str) -> bool {
    let kind = text.trim_start_matches(|sign: char| sign.is_ascii_digit() || "<>^.".contains(sign));
    kind.strip_prefix("s}").is_some_and(|rest| rest.is_empty() || rest.starts_with(['{', ' ', '"', '\'']))
}

/// Returns whether a text is a constant or a type, such as `None`, `&str`, `str | None`, `Option<String>` or `varchar(40) NOT NULL`.
pub(super) fn is_type(text: &str) -> bool {
    let name = text.trim_start_matches('&');
    let length = name.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || *byte == b'_').count();
    let (word, rest) = name.split_at(length);
    if is_among(&KEYWORDS, word) || SPELLED_KEYWORDS.contains(&word) {
        let is_sized = matches!(rest.as_bytes(), [b'(', b'0'..=b'9', ..]) && rest.contains(')');
        let continues = [" |", "|", " =", "=None", " NOT NULL", " NULL", " @", ") ", "):"];
        if is_sized || rest.bytes().all(|byte| b"?!)[]}:".contains(&byte)) {
            return true;
        }
        let has_remark =
            word.starts_with(char::is_lowercase) && (rest.starts_with(", ") || rest.starts_with(" ("));
        if has_remark || continues.iter().any(|sign| rest.starts_with(sign)) {
            return true;
        }
    }
    let is_generic = matches!(rest.as_bytes(), [b'<', .., b'>'] | [b'[', .., b']'])
        && !word.is_empty()
        && is_letters_and(word, b"_")
        && is_letters_and(&rest.replace("u8", ""), b"<>[]&'_:., |");
    let is_path = name.contains("::") && is_letters_and(name, b"_:");
    is_generic
        || is_path
        || [" | null", " | undefined", " | None"].iter().any(|ending| text.strip_suffix(ending) == Some(word))
        || ["*mut", "*const", "&mut", "&'", "&[", "[]byte"].iter().any(|start| text.starts_with(start))
}

/// Returns whether a text is like `getpass()`, `os.environ["KEY"]` or `read(path)`.
fn is_call(text: &str) -> bool {
    let text = text.strip_prefix("await ").or(text.strip_prefix("new ")).unwrap_or(text);
    let Some(at) = text.find(['(', '[']) else { return false };
    let (callee, arguments) = text.split_at(at);
    let is_path = callee.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && callee.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.:".contains(&byte));
    let is_closed = arguments.ends_with([')', ']']);
    let has_names = callee.starts_with(char::is_lowercase) && is_letters_and(arguments, b"()[]_.,: ");
    is_path
        && (matches!(
            arguments.as_bytes(),
            [_] | [b'(', b')' | b'{' | b'['] | [b'(', b')', b'.', ..] | [_, b'"' | b'\'', ..]
        ) || (is_closed && (has_names || callee.contains('.'))))
}

fn is_operation(text: &str) -> bool {
    text.contains(' ')
        && [" != ", " == ", " && ", " || ", " ?? ", "\" + ", " + \""].iter().any(|sign| text.contains(sign))
}

/// Returns whether a member of an object has a constant that is named after it: `submitPassword: RESET_PASSWORD_V2_SUBMIT`.
fn is_named_constant(key: &str, value: &str) -> bool {
    let is_in_constant = |byte: u8| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_';
    if !key.starts_with(char::is_lowercase) || !value.bytes().all(is_in_constant) {
        return false;
    }
    let parts: Vec<_> = value.split('_').collect();
    parts.len() > 3
        && parts.iter().all(|part| part.starts_with(char::is_alphabetic))
        && words(key).last().is_some_and(|noun| is_among(&parts, noun))
}

/// Returns whether a text is the path of what its key names: `X25519PrivateKey = rust_openssl.x25519.X25519PrivateKey`.
fn is_alias(key: &str, value: &str) -> bool {
    let Some((module, last)) = value.rsplit_once('.') else { return false };
    let is_name = |name: &str| {
        name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
            && is_letters_and(name, b"_0123456789")
    };
    let is_class = module.starts_with(char::is_lowercase) && last.starts_with(char::is_uppercase);
    value.split('.').all(is_name) && (last == key || (is_class && echoes(&words(key), &words(last))))
}

/// Returns whether a text is a type that is named after its key: `refresh_token: RefreshTokenT`.
fn is_named_type(key: &str, value: &str) -> bool {
    let name = value.strip_suffix('T').or(value.strip_suffix("Type"));
    name.is_some_and(|name| {
        name.starts_with(char::is_uppercase)
            && is_letters_and(name, b"")
            && ends_with(&words(name), &words(key))
    })
}

fn is_variable(key: &str, value: &str) -> bool {
    let value = value.trim_end_matches([')', '}']);
    let is_member = |receiver: &&str| {
        value.strip_prefix(receiver).is_some_and(|rest| {
            rest.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
                && rest.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.?".contains(&byte))
        })
    };
    if RECEIVERS.iter().any(is_member) {
        return true;
    }
    let name = value.trim_start_matches(['$', '&', '*', ':', '@']);
    if !is_letters_and(name, b"_.?->") || (name.contains('-') && !name.contains("->")) {
        return false;
    }
    // No program's path begins with such a word, but passphrases do.
    if is_constant(key)
        && name
            .split_once('.')
            .is_some_and(|(first, _)| is_among(&["my", "our", "the", "top", "super"], first))
    {
        return false;
    }
    let last = name.rsplit(['.', '>']).next().unwrap_or_default();
    let own = key.rsplit('.').next().unwrap_or_default();
    if SYNONYMS.iter().any(|names| is_among(names, own) && names.contains(&last)) {
        return true;
    }
    let key_words = words(own);
    let name_words = words(last);
    let is_marked = last.len() < value.len() || is_constant(last);
    let unqualified = match &name_words[..] {
        [first, rest @ ..] if is_among(&QUALIFIERS, first) && !is_constant(key) => rest,
        all => all,
    };
    let is_same = |name: &[&str]| ends_with(name, &key_words) && ends_with(&key_words, name);
    is_same(&name_words) || is_same(unqualified) || (is_marked && echoes(&key_words, &name_words))
}
