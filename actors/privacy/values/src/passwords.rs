//! Recognises a password by its own characters, where no key names it.

use std::ops::RangeInclusive;

use aesp_decode::json::Leaf;
use aesp_records::{Form, is_among, is_generated};

use crate::{masks::is_masked, plausible};

/// A longer word is no password that its characters give away.
pub const MAX_BYTES: usize = 64;
const LENGTHS: RangeInclusive<usize> = 8..=MAX_BYTES;
const MIN_KEY_BYTES: usize = 20;
/// Few words and names of programs have more consonants in a row.
const MAX_CONSONANTS: usize = 5;

/// Returns whether a word mixes characters as the rules for passwords demand, and isn't an address, a path or an id with a prefix.
pub fn is_mixed(word: &str) -> bool {
    if !LENGTHS.contains(&word.len()) || !word.bytes().all(|byte| byte.is_ascii_graphic()) {
        return false;
    }
    let has = |test: fn(&u8) -> bool| word.as_bytes().iter().any(test);
    let has_sign = has(|byte| b"!#$%&*?^@".contains(byte));
    let kinds = [has(u8::is_ascii_uppercase), has(u8::is_ascii_digit), has_sign];
    let is_structured = word.contains(['/', ':', '(', '<', '{', '[', '=', '\\', '"'])
        || word.rsplit_once('.').is_some_and(|(_, last)| last.bytes().all(|byte| byte.is_ascii_alphabetic()));
    let has_prefix = !has_sign && word.find(['_', '-']).is_some_and(|at| at <= "price".len());
    has(u8::is_ascii_lowercase)
        && kinds.into_iter().filter(|kind| *kind).count() >= 2
        && !is_structured
        && !has_prefix
        && !is_masked(word)
        && plausible::password(word)
}

/// Returns whether a value with the signs of a reference is a password. No variable is named like `%Xk29dlq%` or `%Winter24%`.
pub(crate) fn is_random(value: &str) -> bool {
    let name = value.strip_prefix('%').and_then(|rest| rest.strip_suffix('%')).unwrap_or_default();
    let is_mixed = [char::is_lowercase, char::is_uppercase, char::is_numeric]
        .into_iter()
        .all(|kind| name.contains(kind));
    is_generated(value) || (is_mixed && !name.contains(['_', '.']))
}

/// Returns whether letters can't be spoken, and so were drawn at random.
pub fn is_unspeakable(letters: &str) -> bool {
    letters.bytes().all(|byte| byte.is_ascii_lowercase())
        && LENGTHS.contains(&letters.len())
        && letters.split(['a', 'e', 'i', 'o', 'u', 'y']).any(|consonants| consonants.len() > MAX_CONSONANTS)
}

/// Returns whether a value is random, and as long as the keys that services give out.
pub fn is_long_key(value: &str) -> bool {
    value.len() >= MIN_KEY_BYTES
        && plausible::random_secret(value)
        && !value.contains(['/', ':'])
        && !has_words(value)
}

/// Returns whether most of a value is words between signs.
fn has_words(value: &str) -> bool {
    let words =
        value.split(['_', '-', '.']).filter(|word| word.bytes().all(|byte| byte.is_ascii_alphabetic()));
    2 * words.map(str::len).sum::<usize>() > value.len()
}

/// Returns whether data has a word that names a password or its variable, which people also choose as one.
pub fn is_own_name(value: &str, form: Form) -> bool {
    let is_variable = value
        .strip_prefix('$')
        .is_some_and(|word| word.contains(char::is_lowercase) && word.chars().all(char::is_alphabetic));
    form == Form::Data && (is_variable || is_among(&["password", "passwort", "passwd", "secret"], value))
}

/// Returns whether a value is binary data as Python prints it: `b'\xbb \x0b'`.
pub fn is_bytes(value: &Leaf<'_>) -> bool {
    let text = value.string().text;
    let span = value.in_string(0..value.text.len());
    let is_literal = text[..span.start].strip_suffix(['\'', '"']).is_some_and(|before| before.ends_with('b'));
    is_literal && text[span].contains("\\x")
}

/// Returns whether a value under a password's key is a setting of another kind.
pub(crate) fn is_other_setting(value: &str) -> bool {
    let is_range = value
        .split_once(" to ")
        .is_some_and(|(low, high)| plausible::is_digits(low) && plausible::is_digits(high));
    is_range
        || lists_name_services(value)
        || is_rate(value)
        || is_size(value)
        // Where Docker mounts a secret, and how Compose escapes a command's `$`.
        || value.starts_with("/run/secrets/")
        || value.starts_with("$$(")
        || plausible::is_path_of_secret(value)
        || (value.starts_with("env(") && value.ends_with(')'))
}

/// Returns whether a text is the size of a file, as a listing has beside `password.txt`: `1.21 KB`.
fn is_size(value: &str) -> bool {
    const UNITS: [&str; 10] = ["B", "bytes", "kB", "KB", "MB", "GB", "TB", "KiB", "MiB", "GiB"];
    value.split_once(' ').is_some_and(|(number, unit)| {
        UNITS.contains(&unit) && plausible::is_digits(&number.replace(['.', ','], ""))
    })
}

/// Returns whether a text limits a rate: `5/m/user`, `10/hour`.
fn is_rate(value: &str) -> bool {
    let mut parts = value.split(['/', ',']);
    let has_count = parts.next().is_some_and(|count| count.parse::<u16>().is_ok());
    let unit = parts.next().unwrap_or_default().trim_start_matches(|sign: char| sign.is_ascii_digit());
    has_count && ["s", "m", "h", "d", "sec", "second", "min", "minute", "hour", "day"].contains(&unit)
}

/// Returns whether a value is what `passwd:` has in `nsswitch.conf`.
fn lists_name_services(value: &str) -> bool {
    const SERVICES: [&str; 8] = ["files", "compat", "systemd", "sss", "ldap", "nis", "winbind", "db"];
    value.starts_with(['f', 'c', 's']) && value.split(' ').all(|word| SERVICES.contains(&word))
}

/// Returns whether a text is like `your-key` or `password_here`, and has no word that somebody made up. `lower` is in lower case.
pub(crate) fn asks_for_value(text: &str, lower: &str) -> bool {
    let is_invented = |word: &str| {
        [char::is_lowercase, char::is_uppercase, char::is_numeric].into_iter().all(|kind| word.contains(kind))
    };
    let asks = ["your_", "your-", "your "].iter().any(|part| lower.contains(part))
        || ["_here", "-here", " here"].iter().any(|ending| lower.ends_with(ending));
    asks && !text.split(['_', '-', ' ']).any(is_invented)
}

/// Returns whether a value begins with `$` for an `S`, and so is no variable: `$ecretPass`.
pub(crate) fn is_respelled(value: &str) -> bool {
    ["$ecret", "$ecure", "$uper", "$trong"].iter().any(|start| value.starts_with(start))
}

/// Returns whether a word of a message is a variable of a shell or of Perl: `$cwd`.
pub(crate) fn is_interpolated(word: &str) -> bool {
    let is_in_name = |sign: char| sign.is_ascii_lowercase() || "_()\\".contains(sign);
    word.strip_prefix('$').is_some_and(|name| name.chars().all(is_in_name)) && !is_respelled(word)
}

/// Returns whether the word after `password is:` is the password, and no verdict on it.
pub fn is_no_verdict(word: &str) -> bool {
    #[rustfmt::skip]
    const VERDICTS: [&str; 16] = [
        "valid", "invalid", "correct", "incorrect", "wrong", "weak", "medium", "good", "strong", "secure", "insecure", "optional", "missing",
        "empty", "blank", "hidden",
    ];
    !is_among(&VERDICTS, word) && !word.ends_with("ed") && plausible::password(word)
}

/// For keys such as `recovery_codes`, whose value may be one code, several, or one in groups.
pub fn are_recovery_codes(value: &str) -> bool {
    let with_digits = value.split_ascii_whitespace().filter(|code| plausible::has_digit(code)).count();
    let joined = value.replace([' ', '\n'], "-");
    value.len() >= 8 && 2 * with_digits > value.split_ascii_whitespace().count() && plausible::secret(&joined)
}

/// For a word that merely follows the word `password`, as the name of an algorithm or a type may: `Base64Encoded`.
pub fn is_made_up(word: &str) -> bool {
    let is_plain = word.starts_with(char::is_lowercase)
        && word.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && plausible::password(word);
    (is_mixed(word) || is_plain) && is_numbered_word(word)
}

/// Returns whether a word has a digit, and is neither short nor an algorithm's name: `hunter2`.
pub fn is_numbered_word(word: &str) -> bool {
    word.len() >= "hunter2".len() && plausible::has_digit(word) && !names_algorithm(word)
}

fn names_algorithm(word: &str) -> bool {
    const NAMES: [&str; 10] =
        ["base64", "sha", "md5", "aes", "pkcs", "utf", "x509", "pbkdf", "argon", "oauth"];
    let lower = word.to_ascii_lowercase();
    NAMES.iter().any(|name| lower.contains(name))
}

/// Returns whether a word or a few under `pass` or `pw` may be a password.
pub fn is_word_under_pass(key: &str, value: &Leaf<'_>) -> bool {
    is_among(&["pass", "pw"], key)
        && value.form() == Form::Data
        && value.text.len() >= "admin".len()
        && (value.text.trim_end_matches('=').bytes().all(|byte| byte.is_ascii_alphabetic())
            || is_short_phrase(value.text))
        && !is_among(
            &["passed", "failed", "skipped", "pending", "error", "false", "first", "final"],
            value.text,
        )
        && plausible::password(value.text)
}

fn is_short_phrase(value: &str) -> bool {
    const MAX_WORDS: usize = 5;
    value.starts_with(char::is_alphabetic)
        && (2..=MAX_WORDS).contains(&value.split(' ').count())
        && !value.contains('\n')
}

/// Returns whether a word is the password of an environment variable such as `WIFI_PASS`. Shorter ones are flags and counts.
pub fn is_in_variable(key: &str, value: &Leaf<'_>) -> bool {
    (key.ends_with("_PW") || key.ends_with("_PASS"))
        && !key.contains(char::is_lowercase)
        && value.form() == Form::Data
        && value.text.len() >= "changeit".len()
        && value.text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
        && plausible::password(value.text)
}

/// Returns whether a value in lower case says where a secret is kept: a link, or its name in a vault.
pub fn is_locator(value: &str) -> bool {
    const STARTS: [&str; 10] = [
        "env:",
        "os.environ/",
        "https://",
        "http://",
        "op://",
        "ref+",
        "vault:secret/",
        "vault:kv/",
        "arn:aws:secretsmanager:",
        "arn:aws:ssm:",
    ];
    STARTS.iter().any(|start| value.starts_with(start)) && value.contains([':', '/'])
}
