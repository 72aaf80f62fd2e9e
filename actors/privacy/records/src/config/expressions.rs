//! Tells a value without quotes from source code: `password=None`, `password=db_password`, `password: Option<String>`.

use std::ops::Range;

use aesp_record_model::{
    Input, is_generated,
    words::{has_digit, is_among},
};

use super::{
    heads::{Head, Sign},
    markup, scalars,
};
use crate::in_angle_brackets;

/// Constants and types.
#[rustfmt::skip]
const KEYWORDS: [&str; 31] = [
    "none", "null", "nullptr", "nil", "undefined", "true", "false", "str", "string", "bytes", "bool", "boolean", "int", "integer", "float", "number",
    "any", "object", "void", "u8", "u16", "u32", "u64", "usize", "i32", "i64", "datetime", "secretstr", "secretbytes", "secretstring", "securestring",
];
/// The last word of a variable. `secret` and `pass` also end many passwords.
const VARIABLE_ENDINGS: [&str; 11] =
    ["password", "passwd", "passphrase", "pwd", "pw", "token", "key", "name", "filename", "address", "addr"];
const RECEIVERS: [&str; 5] = ["self.", "this.", "$this->", "args.", "cls."];
#[rustfmt::skip]
const PATH_WORDS: [&str; 30] = [
    "config", "conf", "cfg", "settings", "options", "opts", "params", "env", "var", "vars", "local", "data", "module", "each", "item", "input",
    "inputs", "outputs", "secret", "secrets", "vault", "credentials", "creds", "auth", "pass", "value", "values", "text", "result", "typing",
];
/// The first words of those of CSS.
#[rustfmt::skip]
const PSEUDO_CLASSES: [&str; 14] =
    ["hover", "focus", "active", "invalid", "valid", "disabled", "checked", "before", "after", "not", "first", "last", "nth", "placeholder"];
const OPERATORS: [&str; 9] = [" + ", " || ", " && ", " ?? ", " ? ", " = ", " == ", " => ", " % "];
/// How much of an expression is looked at.
const EXPRESSION_BYTES: usize = 160;

/// Returns whether a value is a template's placeholder or names a variable, also in quotes.
pub(super) fn is_reference(value: &str) -> bool {
    reads_as_reference(value) && !is_generated(value)
}

fn reads_as_reference(value: &str) -> bool {
    let has = |open: &str, close: &str| value.split_once(open).is_some_and(|(_, rest)| rest.contains(close));
    let is_field =
        |name: &[u8]| name.iter().all(|byte| byte.is_ascii_alphabetic() || b"_.!:-".contains(byte));
    match value.as_bytes() {
        [b'$', b'{' | b'(', ..] | [b'{', b'{' | b'%', ..] | [b'<', b'%' | b'?', ..] => true,
        [b'#' | b'%', b'{', ..] | [b'%', b'(', ..] | [b'%', b's' | b'd' | b'v' | b'q' | b'r'] => true,
        [b'$', b'0'..=b'9'] | [b'{', b'0'..=b'9', b'}'] | [b'?' | b'~'] => true,
        [b'$', ..] => is_constant(&value[1..]) || is_variable(value) || value.starts_with("$env:"),
        [b'%', name @ .., b'%'] | [b'{', name @ .., b'}'] if is_field(name) => true,
        [b'<', ..] if value.contains("</") || value.starts_with("<![CDATA[") => {
            has("${", "}") || has("{{", "}}")
        }
        [b'<', .., b'>'] if in_angle_brackets(value).is_some() => false,
        [b'<', name @ .., b'>'] => !name.iter().any(|byte| byte.is_ascii_digit() || *byte == b'@'),
        _ => value.contains('{') && (has("${", "}") || has("{{", "}}")),
    }
}

/// Returns whether a value of a line is code. In a file of settings a name is a value, and only constants, references and calls are code.
pub(super) fn is_code(input: Input<'_, '_>, head: &Head<'_>, span: Range<usize>, is_setting: bool) -> bool {
    let value = &input.text[span.clone()];
    let rest = markup::after(input.text, span.start, EXPRESSION_BYTES);
    let (name, after) = split_name(rest);
    let is_whole = name.len() >= value.len();
    // `Nil` is a given name, and no constant of YAML.
    let is_given_name = value == "Nil" && head.sign == Sign::Colon;
    let is_keyword = !is_given_name
        && is_among(&KEYWORDS, name)
        && (is_whole || after.trim_start().starts_with(is_punctuation));
    // `First name: Any` is no type, and `DB_PASSWORD=Otter(x)` no call.
    let is_keyword = is_keyword
        && !(head.sign == Sign::Colon && head.key.contains(' ') && head.key.starts_with(char::is_uppercase));
    let may_be_call =
        !head.is_setting() || !name.starts_with(char::is_uppercase) || after.contains(['"', '\'']);
    let is_selector = head.sign == Sign::TightColon
        && is_among(&PSEUDO_CLASSES, name)
        && (head.key.contains('.') || input.text[..head.start].ends_with(['.', '#']))
        && after.trim_start().starts_with(['{', ',', ':', '-', '(', '+', '~', '>'])
        && after.contains('{');
    let is_function = rest.starts_with('(') && rest.contains(")=>");
    if is_reference(value)
        || is_keyword
        || is_selector
        || is_function
        || (may_be_call && is_call(name, after))
    {
        return true;
    }
    // A character reference is no anchor or pointer, though two may enclose a placeholder.
    if ["&lt;", "&gt;", "&amp;", "&quot;"].iter().any(|reference| rest.starts_with(reference)) {
        return scalars::angle_brackets(rest).is_some_and(|bracketed| in_angle_brackets(bracketed).is_none());
    }
    // An expression seldom has such a sign without spaces around it.
    let has_odd_sign = value == rest
        && !value.contains([' ', '"', '\''])
        && value.get(1..).is_some_and(|tail| tail.contains(['~', '^', '%', '#', '@']));
    if is_setting || head.is_setting() || has_odd_sign {
        return false;
    }
    if let Some(operand) = rest.strip_prefix(['&', '*', ':', '@']) {
        return is_operand(rest, operand);
    }
    if name.is_empty()
        || !(after.is_empty() || after.starts_with(|sign| is_punctuation(sign) || " \"'\\&".contains(sign)))
    {
        return false;
    }
    let is_member = |name: &str| RECEIVERS.iter().any(|receiver| name.starts_with(receiver));
    if is_member(name) || name.contains("::") || name.contains("->") || is_operation(name, after) {
        return true;
    }
    let is_argument = after.starts_with([',', ')', '}']) || after.starts_with(" }");
    // `name: DB_PASSWORD` gives its key to the `value` beside it.
    let is_label = is_among(&["name", "key"], head.key)
        && !markup::ends_with(name, "name")
        && input.vocabulary.knows(name);
    if is_label || !(is_whole || is_argument || after.starts_with(';')) {
        return false;
    }
    let before = markup::before(input.text, 0, head.start, 16);
    let is_assignment = matches!(head.sign, Sign::Equals | Sign::TightEquals);
    let is_declared =
        before.ends_with('$') || ["let ", "const ", "var "].iter().any(|word| head.key.starts_with(word));
    let is_named = name.eq_ignore_ascii_case(head.key) || is_variable(name);
    let is_in_settings = matches!(head.sign, Sign::Colon | Sign::TightEquals);
    if is_in_settings && !is_argument && is_dotted_words(name) && input.vocabulary.is_secret(head.key) {
        return false;
    }
    is_path(name)
        || (is_assignment && (is_member(head.key) || is_declared))
        || (is_named && (is_assignment || is_argument))
        || (is_argument && is_compound(name))
        || (!before.ends_with([';', ',']) && ends_statement(head, name, after))
}

fn is_punctuation(sign: char) -> bool {
    matches!(sign, '=' | '|' | ',' | ';' | ':' | ')' | ']' | '}' | '<' | '[' | '{')
}

/// Splits a name such as `config.db?.password` or `std::env::var` from what follows it.
fn split_name(text: &str) -> (&str, &str) {
    let bytes = text.as_bytes();
    let mut end = 0;
    loop {
        end += match bytes[end..] {
            [b'a'..=b'z' | b'A'..=b'Z' | b'_' | b'$', ..] => 1,
            _ if end == 0 => break,
            [b'0'..=b'9', ..] | [b'.', b'a'..=b'z' | b'A'..=b'Z' | b'_', ..] | [b'?'] => 1,
            [b'?', b'.', ..] | [b'-', b'>', ..] | [b':', b':', ..] => 2,
            _ => break,
        };
    }
    (text[..end].trim_end_matches('?'), text[end..].trim_start_matches('?'))
}

/// Returns whether a name is called, indexed or given type arguments. A random password may have a bracket too, but seldom closes it.
fn is_call(name: &str, after: &str) -> bool {
    let after = after.strip_prefix('!').unwrap_or(after);
    let closer = match after.bytes().next() {
        _ if name.is_empty() => return false,
        Some(b'(') => ')',
        Some(b'[') => ']',
        Some(b'<') if !after.starts_with("</") && !after.starts_with("<br") => '>',
        Some(b'"' | b'\'') => return name == "f",
        _ => return false,
    };
    let inside = &after[1..];
    let is_closed = inside.rsplit_once(closer).is_some_and(|(_, rest)| {
        rest.is_empty() || rest.starts_with(|sign| is_punctuation(sign) || " .?\"'\\".contains(sign))
    });
    let has_arguments = inside.is_empty() || inside.starts_with(['"', '\'']) || inside.contains(", ");
    let number = inside.strip_suffix(closer).and_then(|number| number.parse::<u32>().ok());
    let is_year = number.is_some_and(|number| (1_900..2_040).contains(&number));
    let is_password =
        has_digit(name) || is_year || (number.is_some() && name.starts_with(char::is_uppercase));
    (is_closed || has_arguments) && (!is_password || name.contains(['.', '_', ':']))
}

/// Returns whether a value that begins with a sign is a pointer, a YAML alias or a statement's parameter.
fn is_operand(value: &str, operand: &str) -> bool {
    let (name, after) = split_name(operand);
    let is_whole =
        after.is_empty() || after.starts_with(|sign| is_punctuation(sign) || " (-\"'".contains(sign));
    let is_name =
        !name.is_empty() && is_whole && (!has_digit(name) || name.contains('_') || KEYWORDS.contains(&name));
    match value.as_bytes() {
        [b'&', b'\'' | b'[', ..] => true,
        [b'@', ..] => is_name && (is_variable(name) || is_compound(name)),
        [b'*', ..] => is_name && !after.starts_with(" *") && !value.trim_end().ends_with('*'),
        _ => is_name,
    }
}

fn is_operation(name: &str, after: &str) -> bool {
    let (operand, rest) = split_name(after.trim_start());
    let is_prefix = matches!(name, "new" | "await" | "impl" | "dyn") && is_call(operand, rest);
    let is_conditional = after.starts_with(" if ") && after.contains(" else ");
    let is_default = operand == "or" && (is_variable(name) || name.contains(['.', '_']));
    let has_operator = OPERATORS.iter().any(|operator| after.starts_with(operator));
    let opens_block = after.trim_end().ends_with(" {");
    is_prefix || opens_block || is_conditional || is_default || (has_operator && !has_digit(name))
}

/// Returns whether a line ends with a name and then `;` or `,`.
fn ends_statement(head: &Head<'_>, name: &str, after: &str) -> bool {
    let is_code_key = head.sign == Sign::Equals || !head.is_label();
    let is_code_name = head.sign != Sign::TightEquals || name.starts_with(char::is_lowercase);
    matches!(after.trim_end(), ";" | ",") && is_code_key && is_code_name && !has_digit(name)
}

fn is_words(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_')
}

/// Returns whether a name is like `TOKEN` or `S3_KEY`.
fn is_constant(name: &str) -> bool {
    let is_upper_case =
        name.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_');
    is_upper_case && (is_words(name) || name.contains('_'))
}

/// Returns whether a name is like `user_input`, `userInput` or `USER_INPUT`.
fn is_compound(name: &str) -> bool {
    let name = name.trim_start_matches('$');
    let is_lower_case = name.starts_with(|first: char| first.is_ascii_lowercase() || first == '_');
    let has_hump =
        name.as_bytes().windows(3).any(|part| part[1].is_ascii_uppercase() && part[2].is_ascii_lowercase());
    let is_short = name.bytes().filter(u8::is_ascii_uppercase).count() * 4 <= name.len();
    is_words(name)
        && if name.contains('_') {
            is_lower_case || is_constant(name)
        } else {
            is_lower_case && has_hump && is_short
        }
}

/// Returns whether a name is like `config.secret` or `Settings.PASSWORD`, and not like `J.Smith`.
fn is_path(name: &str) -> bool {
    let Some((_, last)) = name.rsplit_once('.') else { return false };
    let is_lower_case = name.starts_with(|first: char| first.is_ascii_lowercase() || first == '$');
    (is_lower_case && !has_digit(name)) || is_variable(last) || (last.len() > 2 && is_constant(last))
}

/// Returns whether a name is like `blue.falcon`, and has no word of the paths by which programs get secrets.
fn is_dotted_words(name: &str) -> bool {
    let is_own_word = |word: &str| is_words(word) && !word.contains('_') && !is_among(&PATH_WORDS, word);
    name.contains('.')
        && name.split('.').all(|word| is_own_word(word) && !is_compound(word))
        && !is_variable(name)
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
    // `Key` is also a surname.
    is_words(last) && name != "Key" && is_among(&VARIABLE_ENDINGS, &last[word_start..])
}
