//! Recognises values that describe a field or head a group of rows, by their own words.

use aesp_records::{Form, is_among};

use crate::{key_words::next_word, source_code};

/// A longer value is no caption.
pub const MAX_CAPTION_BYTES: usize = 200;
/// What a column's name adds to the word for a secret: `pwd_hash`.
#[rustfmt::skip]
const COLUMN_WORDS: [&str; 12] =
    ["hash", "hashed", "digest", "enc", "encrypted", "crypt", "col", "column", "field", "usr", "cust", "user"];
const SECRET_WORDS: [&str; 9] = ["pw", "pwd", "pass", "passwd", "password", "api", "key", "token", "secret"];
/// The types of columns in SQL, pandas and Arrow.
#[rustfmt::skip]
const COLUMN_TYPES: [&str; 34] = [
    "varchar", "nvarchar", "varchar2", "char", "varbinary", "bytea", "int16", "int32", "int64", "uint32", "float64", "utf8", "object",
    "category", "Int16", "Int32", "Int64", "Float64", "datetime64", "datetime64[ns]", "text", "keyword", "character varying",
    "nvarchar2", "nchar", "bpchar", "citext", "FixedString", "Utf8", "LargeUtf8", "large_string", "string[pyarrow]", "StringType()", "StringType",
];
const STANDARDS: [&str; 7] = ["ISO8601", "ISO 8601", "ISO-8601", "RFC3339", "RFC 3339", "E.164", "E164"];
/// These end the heading of a group of rows, and are nobody's surname.
#[rustfmt::skip]
const GROUPS: [&str; 22] = [
    "office", "offices", "headquarters", "hq", "division", "dept", "region", "warehouse", "engineering", "marketing", "finance", "accounting",
    "operations", "resources", "management", "employees", "contractors", "interns", "volunteers", "members", "abteilung", "niederlassung",
];
/// What a report's line of totals is of.
#[rustfmt::skip]
const SUMMED: [&str; 17] = [
    "dept", "department", "page", "report", "group", "team", "sub", "payroll", "company", "overall", "period", "weekly", "monthly", "annual",
    "running", "batch", "ytd",
];
#[rustfmt::skip]
const ALGORITHMS: [&str; 11] = ["md5", "sha1", "sha256", "sha-256", "sha512", "bcrypt", "argon2", "argon2id", "pbkdf2", "aes256", "base64"];
const WIDGETS: [&str; 7] = ["Input", "Widget", "Icon", "Validator", "-input", "-widget", "-icon"];
/// These begin an error's reason: `invalid address: missing street`.
const COMPLAINTS: [&str; 5] = ["missing", "invalid", "unknown", "must", "cannot"];
/// Roles that programs have as well as people.
const PROGRAM_ROLES: [&str; 5] = ["client", "agent", "driver", "assistant", "profile"];
/// Words in the names of programs.
#[rustfmt::skip]
const PROGRAM_WORDS: [&str; 26] = [
    "app", "application", "cli", "sdk", "api", "mcp", "oauth", "oidc", "web", "mobile", "desktop", "code", "studio", "browser", "server", "client",
    "agent", "bot", "plugin", "extension", "integration", "connector", "inspector", "dashboard", "portal", "gateway",
];

/// Returns whether a value is a column's type, or the standard of its format: `varchar(40)`, `E.164`.
pub fn is_column_type(value: &str) -> bool {
    let is_size = |size: &str| size.parse::<u16>().is_ok() || size.eq_ignore_ascii_case("max");
    match value.strip_suffix(')').and_then(|rest| rest.split_once('(')) {
        Some((name, size)) if !size.is_empty() => is_size(size) && is_among(&COLUMN_TYPES, name),
        _ => COLUMN_TYPES.contains(&value) || STANDARDS.contains(&value),
    }
}

/// Returns whether a value says how a number or a date is written: `9 digits, no dashes`, `ISO 8601 date`.
pub fn is_format(value: &str) -> bool {
    let after_count = value.trim_start_matches(|sign: char| sign.is_ascii_digit());
    let is_count = (1..=2).contains(&(value.len() - after_count.len())) && after_count.starts_with(" digits");
    let remark = STANDARDS
        .iter()
        .find_map(|standard| value.strip_prefix(standard))
        .or(is_count.then_some(after_count));
    // A remark with more digits may give the value itself.
    remark
        .is_some_and(|remark| remark.starts_with([' ', ',']) && remark.matches(char::is_numeric).count() <= 2)
}

/// Returns whether a value says how its column is sorted or anonymised, how it is classified, or how a check of it ended.
#[inline]
pub fn is_instruction(value: &str) -> bool {
    matches!(
        value,
        "asc" | "desc" | "ASC" | "DESC" | "mask" | "redact" | "drop" | "hash" | "encrypt" | "tokenize"
    ) || matches!(
        value,
        "PASSED"
            | "FAILED"
            | "SKIPPED"
            | "MATCH"
            | "MISMATCH"
            | "NO_MATCH"
            | "Timeout"
            | "Unauthorized"
            | "Forbidden"
            | "Verified"
            | "Unverified"
            | "Confidential"
            | "Restricted"
            | "Sensitive"
    ) || is_among(&["ascending", "descending"], value)
        || is_among(&ALGORITHMS, value)
}

/// Returns whether a value names a form's widget or its class: `PasswordInput`, `signup-password-input`.
pub fn is_widget(value: &str) -> bool {
    let is_name = value.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'-');
    matches!(
        value,
        "textarea"
            | "textbox"
            | "textfield"
            | "checkbox"
            | "dropdown"
            | "form-control"
            | "form-select"
            | "input-lg"
            | "input-sm"
    ) || (is_name && WIDGETS.iter().any(|ending| value.len() > ending.len() && value.ends_with(ending)))
}

/// Returns whether a value shows a form where digits go: `(999) 999-9999`, `+1 (___) ___-____`.
pub fn is_input_mask(value: &str) -> bool {
    let has_only =
        |text: &str, place: u8| text.bytes().all(|byte| byte == place || b" ()-./+".contains(&byte));
    let national = value.trim_start_matches(|sign: char| sign == '+' || sign.is_ascii_digit());
    (value.contains("99") && has_only(value, b'9'))
        || (value.contains("000") && value.contains([' ', '-']) && has_only(value, b'0'))
        || (value.contains("__") && has_only(national, b'_'))
}

/// Returns whether a value names a column by its number: `col_12`.
pub fn is_column_number(value: &str) -> bool {
    let word = value.trim_end_matches(|sign: char| sign.is_ascii_digit());
    (1..=3).contains(&(value.len() - word.len()))
        && is_among(&["col", "column", "field", "fld", "attr"], word.trim_end_matches(['_', ' ']))
}

/// Returns whether a value stands on a button beside a password: `"forgot_password": "Forgot?"`.
pub fn is_button(key: &str, value: &str) -> bool {
    next_word(key).is_some_and(|(first, _)| is_among(&["forgot", "show", "hide", "lost"], first))
        && begins_sentence(value)
        && !value.contains(char::is_numeric)
}

/// Returns whether a value is the path of a file that holds a key: `certs/server.key`.
pub fn is_key_file(value: &str) -> bool {
    let is_in_path = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"/._-".contains(&byte);
    [".key", ".pem", ".p12", ".pfx"].iter().any(|ending| value.ends_with(ending))
        && value.bytes().all(is_in_path)
}

/// Returns whether a value selects an element of a page by an attribute: `input[type=password]`.
pub fn is_selector(value: &str) -> bool {
    let attribute =
        value.strip_prefix("input").unwrap_or(value).strip_prefix('[').filter(|rest| rest.ends_with(']'));
    let name = attribute.and_then(|attribute| attribute.split_once('=')).map(|(name, _)| name);
    name.is_some_and(|name| {
        name.starts_with("data-") || ["type", "name", "id", "autocomplete"].contains(&name)
    })
}

/// Returns whether a value is a selector, a parameter of SQL, a pattern or a field of Salesforce: `#last-name`, `@p0`, `[A-Z]+`, `Surname__c`.
#[inline]
pub fn is_written_for_program(value: &str) -> bool {
    match value.as_bytes() {
        [b'#', ..] => is_id_selector(value),
        [b'@', b'p', number @ ..] => !number.is_empty() && number.iter().all(u8::is_ascii_digit),
        [b'^', b'[', _, b'-', ..] | [b'[', b'A' | b'a' | b'0', b'-', b'Z' | b'z' | b'9', ..] => true,
        [.., b'_', b'_', b'c'] => !value.contains(' '),
        _ => false,
    }
}

fn is_id_selector(value: &str) -> bool {
    let is_in_id = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    value.strip_prefix('#').is_some_and(|id| id.starts_with(char::is_lowercase) && id.bytes().all(is_in_id))
}

/// Returns whether a setting of Ansible says when a password is set.
pub fn is_update_mode(key: &str, value: &str) -> bool {
    key == "update_password" && matches!(value, "always" | "on_create")
}

/// Returns whether `NOK` is the code of a currency, and not the next of kin.
pub fn is_currency(key: &str, value: &str) -> bool {
    key == "NOK" && value.to_lowercase().contains("kron")
}

/// Returns whether a value heads a group of rows: `Berlin office`. More words may have a name among them.
pub fn is_group(value: &str) -> bool {
    let (first, last) = value.split_once(' ').unwrap_or(("", value));
    (is_among(&GROUPS, last) || matches!(last, "branch" | "staff" | "Users")) && !first.ends_with(',')
}

/// Returns whether a value is a report's own line: `Dept total`, `Page 2 of 3`.
pub fn is_footer(value: &str) -> bool {
    let Some((first, rest)) = value.split_once(' ') else { return false };
    let is_page = first.eq_ignore_ascii_case("page") && rest.starts_with(|next: char| next.is_ascii_digit());
    // A pivot table's subtotal has a person's name: `Trew Total`.
    let is_sum = is_among(&["total", "totals", "subtotal"], rest) && is_among(&SUMMED, first);
    is_page || is_sum
}

/// Returns whether all of a key is a role that programs have as well as people.
pub fn is_program_role(key: &str) -> bool {
    is_among(&PROGRAM_ROLES, key)
}

/// Returns whether a key such as OAuth's `client_name` has a program's name. In source code, one word is.
pub fn is_program(name: &str, value: &str, form: Form) -> bool {
    let has_word = |text: &str, list: &[&str]| {
        std::iter::successors(next_word(text), |(_, rest)| next_word(rest))
            .any(|(word, _)| is_among(list, word))
    };
    let is_role = name.len() <= MAX_CAPTION_BYTES && has_word(name, &PROGRAM_ROLES);
    let is_part_of_name = || has_word(name, &["first", "last", "given", "family", "middle", "surname"]);
    is_role
        && (is_slug(value)
            || has_word(value, &PROGRAM_WORDS)
            || (form == Form::Literal && !value.contains(' ')))
        && !is_part_of_name()
}

/// Returns whether a value is words in lower case that `-` or `_` joins.
pub fn is_slug(value: &str) -> bool {
    value.contains(['-', '_']) && value.bytes().all(|byte| byte.is_ascii_lowercase() || b"-_".contains(&byte))
}

/// Returns whether a value is an error's reason: `missing street`.
pub fn is_complaint(value: &str) -> bool {
    value.split_once(' ').is_some_and(|(first, _)| COMPLAINTS.contains(&first))
        && value.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b' ')
}

/// Returns whether a chart's value says which Secret to use: `tlsSecret: web-tls-2024`.
pub fn names_kubernetes_secret(key: &str, value: &str) -> bool {
    let is_reference = key.strip_suffix("Secret").is_some_and(|kind| {
        kind.starts_with("existing") || ["tls", "pull", "imagePull", "ca", "cert"].contains(&kind)
    });
    let has_ending =
        ["-tls", "-cert", "-certs", "-creds", "-credentials"].iter().any(|ending| value.ends_with(ending));
    let names_entry = key.ends_with("Key") && value.ends_with("-password") && is_slug(value);
    let is_annotation = key.contains("kubernetes.io/") && key.ends_with("-secret");
    (is_reference || is_annotation || names_entry || (key == "secret" && has_ending))
        && value.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.'))
}

/// Returns whether a value is the name of a column of secrets: `pwd_hash`.
pub fn is_secret_column(value: &str) -> bool {
    let has = |list: &[&str]| value.split('_').any(|word| is_among(list, word));
    value.split('_').all(|word| is_among(&COLUMN_WORDS, word) || is_among(&SECRET_WORDS, word))
        && has(&COLUMN_WORDS)
        && has(&SECRET_WORDS)
}

/// Returns whether a value begins as a sentence does, in any script.
pub fn begins_sentence(value: &str) -> bool {
    value.starts_with(|first: char| first == '¿' || (first.is_alphabetic() && !first.is_lowercase()))
}

/// Returns whether a value is a sentence that a form shows beside a password: `Mindestens 8 Zeichen sind nötig.`
pub fn is_hint(name: &str, value: &str) -> bool {
    if !begins_sentence(value)
        || value.split(' ').nth(3).is_none()
        || name.to_ascii_lowercase().contains("phrase")
    {
        return false;
    }
    value.ends_with(['.', '?']) || source_code::is_name(name, value, Form::Literal)
}

/// Returns whether a value is a command, as under a script's name: `"reset-password": "node reset.js"`.
pub fn is_command(value: &str) -> bool {
    #[rustfmt::skip]
    const PROGRAMS: [&str; 16] = [
        "node", "npm", "npx", "yarn", "pnpm", "tsx", "ts-node", "deno", "bun", "python", "python3", "php", "bash", "sh", "docker", "cargo",
    ];
    value.split_once(' ').is_some_and(|(program, _)| PROGRAMS.contains(&program))
}
