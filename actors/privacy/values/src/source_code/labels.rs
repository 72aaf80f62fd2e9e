//! Recognises the string literals that are about a value: labels, messages, and the names of fields, variables and files.

use aesp_records::is_among;

use super::{
    identifiers::{echoes, ends_with, is_constant, is_letters_and, words},
    unquoted::is_type,
};

/// Casts, validation rules, kinds of input, and the labels of translated forms.
#[rustfmt::skip]
const TERMS: [&str; 56] = [
    "client", "customer", "employee", "contact", "owner", "patient", "sales rep",
    "hashed", "encrypted", "hidden", "required", "nullable", "confirmed", "sometimes", "text", "function", "symbol", "tel", "email", "asc",
    "desc", "current-password", "new-password", "given-name", "family-name", "street-address", "password", "passwd", "pwd", "first name",
    "last name", "surname", "passwort", "kennwort", "mot de passe", "contraseña", "senha", "wachtwoord", "vorname", "nachname", "prénom",
    "nom", "nombre", "apellido", "apellidos", "cls", "lock",
    "current_password", "users", "ascending", "descending", "exact", "iexact", "contains", "icontains", "istartswith",
];
/// Validation rules that take an argument. Source: Laravel's "Available Validation Rules".
#[rustfmt::skip]
const RULES: [&str; 18] = [
    "min", "max", "size", "unique", "regex", "digits", "digits_between", "between", "exists", "in", "before", "after", "date_format",
    "required_if", "required_with", "required_without", "same", "throttle",
];
/// What pandas does with a column.
const AGGREGATIONS: [&str; 7] = ["first", "last", "count", "nunique", "size", "min", "max"];
/// What the classes of Tailwind, Bootstrap and icon fonts begin with.
#[rustfmt::skip]
const CLASS_PREFIXES: [&str; 22] = [
    "mdi", "fa", "bi", "icon", "text", "font", "bg", "flex", "grid", "gap", "col", "form", "w", "h", "m", "mt", "mb", "mx", "p", "px", "py", "rounded",
];
/// A phrase with one of these is a message.
#[rustfmt::skip]
const MESSAGE_WORDS: [&str; 25] = [
    "required", "invalid", "valid", "must", "please", "enter", "cannot", "should", "incorrect", "missing", "expected", "failed", "unknown",
    "your", "confirm", "forgot", "error", "optional", "specify", "specified", "unable", "characters", "too", "not", "match",
];
const FUNCTION_WORDS: [&str; 12] =
    ["the", "a", "an", "of", "to", "for", "is", "in", "if", "with", "be", "or"];
/// Values of these keys often have the key's word: `street = "Baker Street"`.
const PLACES: [&str; 5] = ["street", "city", "town", "apartment", "strasse"];
/// A constant that begins with one of these holds the name of what it ends with: `HEADER_API_KEY`.
#[rustfmt::skip]
const NAMING_WORDS: [&str; 16] = [
    "key", "field", "param", "attr", "attribute", "prop", "property", "header", "env", "column", "col", "label", "opt", "arg", "pref", "tag",
];
const ACTIONS: [&str; 8] = ["show", "hide", "confirm", "repeat", "forgot", "reset", "change", "enter"];
/// A constant that begins with one of these holds a message.
const MESSAGE_KEYS: [&str; 7] = ["err", "error", "msg", "invalid", "missing", "wrong", "bad"];
#[rustfmt::skip]
const EXTENSIONS: [&str; 27] = [
    "pem", "key", "crt", "der", "p12", "pub", "txt", "json", "yaml", "yml", "toml", "xml", "html", "csv", "py", "js", "rs", "c", "h", "log",
    "zip", "gz", "png", "dat", "bin", "p8", "pk8",
];
/// No value of a key that ends with one of these is a number of 32 bits.
const FLAG_WORDS: [&str; 4] = ["key", "token", "secret", "born"];
const MAX_CLASS_BYTES: usize = 20;
const MAX_LABEL_BYTES: usize = 400;

pub(super) fn is_label(key: &str, value: &str) -> bool {
    // A document, which is read on its own.
    if value.contains('\n') && (value.contains(" = ") || value.contains(": ")) {
        return true;
    }
    if value.len() > MAX_LABEL_BYTES {
        return false;
    }
    let key_words = words(key);
    let value_words = words(value);
    // A lower-case `name` is that of a package, a field or a command.
    let names_thing =
        key.eq_ignore_ascii_case("name") && !value.starts_with(char::is_uppercase) && value.is_ascii();
    names_thing
        || ends_with(&key_words, &value_words)
        || is_among(&TERMS, value.split('|').next().unwrap_or_default())
        || is_template(value)
        || (key.contains("_PARAM_") && value == "pass")
        // The user and the password of a URL.
        || (key.contains("user_pass") && value == "git")
        || is_rule(value)
        || [":attribute", ":Attribute"].iter().any(|placeholder| value.starts_with(placeholder))
        || is_styling(value)
        || is_icon(value)
        || AGGREGATIONS.contains(&value)
        || is_selector(&key_words, value, &value_words)
        || is_flag(key, &key_words, value)
        || is_option(&key_words, value)
        || is_type(value)
        || is_file(value)
        || is_route(value)
        || is_migration(value)
        || key_words.first().is_some_and(|first| is_among(&MESSAGE_KEYS, first))
        || is_caption(&key_words, value)
        || if value.contains(' ') {
            is_message(&key_words, value, &value_words)
        } else {
            is_identifier(&key_words, value, &value_words)
        }
}

/// Returns whether a text is the pattern of a generator: `1####`, `{{street}} {{number}}`.
fn is_template(value: &str) -> bool {
    let is_number = value.contains("##") && value.bytes().all(|byte| b"0123456789#- ".contains(&byte));
    is_number || (value.starts_with("{{") && value.contains("}}") && !value.contains('|'))
}

/// Returns whether a text is a prompt of one word, or stands on a button: `showPassword: "Show"`.
fn is_caption(key: &[&str], value: &str) -> bool {
    let is_action = key.len() > 1 && is_among(&ACTIONS, key[0]) && value.starts_with(char::is_uppercase);
    (is_action || value.ends_with(':')) && is_letters_and(value, b" :")
}

/// Returns whether a constant numbers a flag or a request: `IOC_ADD_ENCRYPTION_KEY = 3226494487`.
fn is_flag(key: &str, words: &[&str], value: &str) -> bool {
    let is_request = (is_constant(key) || key.starts_with("__NR_"))
        && words.last().is_some_and(|last| is_among(&FLAG_WORDS, last));
    let is_event = words.len() > 2 && words[words.len() - 2].ends_with("ed");
    let is_variant = (words.len() > 3 || is_event) && key.ends_with("Password");
    (is_request && value.parse::<u32>().is_ok()) || (is_variant && value.parse::<u16>().is_ok())
}

/// Returns whether a constant has the name of a command's option: `flagPassword = "db-password"`.
fn is_option(key: &[&str], value: &str) -> bool {
    let [first, .., last] = key else { return false };
    let names_option = is_among(&["flag", "opt", "option"], first);
    names_option && is_letters_and(value, b"-") && value.ends_with(&last.to_ascii_lowercase())
}

/// Returns whether a text selects a form's control in CSS: `#pass-input`.
fn is_selector(key: &[&str], value: &str, words: &[&str]) -> bool {
    let names_control =
        |word: &&str| is_among(&["input", "field", "txt", "box"], word) || word.ends_with("name");
    let is_id = value.strip_prefix('#').is_some_and(|id| is_letters_and(id, b"-_"));
    value.starts_with("input[") || (is_id && (echoes(key, words) || words.iter().any(names_control)))
}

/// Returns whether a text is a rule such as `min:8`.
fn is_rule(value: &str) -> bool {
    value.split_once(':').is_some_and(|(rule, _)| RULES.contains(&rule))
}

/// Returns whether a text lists classes of CSS, or names an icon: `text-sm mt-2`, `mdi-lock`.
fn is_styling(value: &str) -> bool {
    let is_class = |class: &str| {
        let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        class.len() <= MAX_CLASS_BYTES
            && class.bytes().all(is_plain)
            && CLASS_PREFIXES.contains(&class.split('-').next().unwrap_or_default())
    };
    let is_icon = ["mdi-", "fa-", "bi-", "icon-"].iter().any(|font| value.starts_with(font));
    let is_spacing = value.split_once('-').is_some_and(|(_, size)| size.len() <= 2 || size == "full");
    value.contains('-') && (is_icon || is_spacing || value.contains(' ')) && value.split(' ').all(is_class)
}

fn is_icon(value: &str) -> bool {
    let has_ending = ["Icon", "-icon", "-outline", "-outlined", "Outlined", "-filled"]
        .iter()
        .any(|ending| value.ends_with(ending));
    has_ending && is_letters_and(value, b"-")
}

fn is_file(value: &str) -> bool {
    let has_extension = value.rsplit_once('.').is_some_and(|(_, extension)| EXTENSIONS.contains(&extension));
    let is_path =
        ["./", "../", "~/", "/etc/", "/run/", "/tmp/", "/var/"].iter().any(|root| value.starts_with(root));
    (has_extension || is_path) && !value.contains([' ', '@'])
}

/// Returns whether a text is the path of a page, or a controller's action in Rails: `/account/login`, `login#reset`.
fn is_route(value: &str) -> bool {
    let is_plain = |text: &str| {
        text.len() > 2 && text.bytes().all(|byte| byte.is_ascii_lowercase() || b"/-_".contains(&byte))
    };
    let is_action =
        |(controller, action): (&str, &str)| is_plain(controller) && is_plain(action) && action.contains('_');
    value.strip_prefix('/').is_some_and(is_plain) || value.split_once('#').is_some_and(is_action)
}

/// Returns whether a text names a migration of Django: `0001_initial`.
fn is_migration(value: &str) -> bool {
    matches!(value.as_bytes(), [b'0', b'0'..=b'9', b'0'..=b'9', b'0'..=b'9', b'_', b'a'..=b'z', ..])
        && value.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_')
}

/// Returns whether a text without spaces names a field, a header, a cookie, a module, a setting, a route or an environment variable.
fn is_identifier(key: &[&str], value: &str, words: &[&str]) -> bool {
    if !is_letters_and(without_scope(value), b"_-./:=?") {
        return false;
    }
    let is_naming = key.len() > 1 && is_among(&NAMING_WORDS, key[0]);
    let is_header = words.len() > 2 && words[0].eq_ignore_ascii_case("x");
    let is_marked = value.contains(['.', '/', ':', '=']) || value.starts_with(['-', '_']);
    let is_variable = is_constant(value) && words.len() > 1;
    let is_long_name = key.len() > 1 && ends_with(words, key) && !value.contains('-');
    let is_module = value.starts_with('.');
    let is_cookie = key.last().is_some_and(|last| last.eq_ignore_ascii_case("cookie"))
        && (words.len() == 1 || echoes(key, words));
    let is_class = words.len() > 1
        && ["Keys", "Tokens", "Secrets"].iter().any(|last| value.ends_with(last))
        && key.is_empty();
    is_variable
        || is_class
        || is_long_name
        || is_module
        || is_cookie
        || ((is_naming || is_header || is_marked) && echoes(key, words))
}

/// React Native's keys in storage begin with the app's name: `@shop:access_token`.
fn without_scope(value: &str) -> &str {
    value.strip_prefix('@').filter(|rest| rest.contains([':', '/'])).unwrap_or(value)
}

fn is_message(key: &[&str], value: &str, words: &[&str]) -> bool {
    let has = |list: &[&str]| words.iter().any(|word| is_among(list, word));
    let noun = key.last().copied().unwrap_or_default();
    let is_capitalised = value.starts_with(char::is_uppercase);
    let is_plain = !value.contains(|sign: char| sign.is_ascii_digit());
    let has_noun = has(&[noun]) && !is_among(&PLACES, noun);
    let lower_case = words.iter().filter(|word| word.starts_with(char::is_lowercase)).count();
    let is_sentence = words.len() >= 3 && 2 * lower_case > words.len() && has(&FUNCTION_WORDS);
    // A passphrase is often a sentence.
    let may_be_sentence = noun.to_ascii_lowercase().starts_with("pass") && !value.ends_with('.');
    let begins_with_article = words.first().is_some_and(|first| is_among(&FUNCTION_WORDS[..3], first));
    value.ends_with([':', '?', '…'])
        || value.ends_with("...")
        || (value.ends_with(['.', '।'])
            && is_plain
            && words.len() > 2
            && (!value.is_ascii() || (is_capitalised && lower_case > 1)))
        || (has(&MESSAGE_WORDS) && (has_noun || (is_capitalised && lower_case > 0)))
        || (has_noun && is_plain && (is_capitalised || begins_with_article))
        || (is_sentence && is_plain && !may_be_sentence)
}
