//! Checks whether a value without a checksum can be what its key or form suggests.

mod phones;
mod secrets;

use std::net::Ipv4Addr;

use aesp_records::{is_among, is_particle_in_name};

pub(crate) use self::secrets::is_path_of_secret;
pub use self::{
    phones::{international_phone, is_date, national_phone, phone, plain_national_phone},
    secrets::{
        is_app_password, is_package_version, is_route, is_version_range, login_password, otp_seed, password,
        password_not_count, password_not_path, password_not_word, pin, random_key, random_secret, secret,
        secret_not_name, seed_phrase,
    },
};
use crate::{dates, names};

/// What stands in a field that has no value.
#[rustfmt::skip]
const ABSENT: [&str; 27] = [
    "none", "null", "nil", "n/a", "na", "nan", "unknown", "undefined", "true", "false", "yes", "string", "str", "required", "optional",
    "redacted", "hidden", "empty", "not set", "not provided", "anonymous", "tbd", "\\N", "missing", "same as above", "not available",
    "mandatory",
];
/// What people type where they have no address.
#[rustfmt::skip]
const NO_PLACES: [&str; 11] = [
    "tbc", "not given", "not known", "not supplied", "not stated", "not applicable", "as above", "see above", "none given", "to follow", "same as billing",
];
#[rustfmt::skip]
const NOT_IN_NAMES: [&str; 36] = [
    "inc", "llc", "ltd", "gmbh", "corp", "corporation", "company", "plc", "team", "support", "bot", "admin", "administrator", "service",
    "services", "system", "github", "group", "university", "department", "sales", "user", "client", "account", "name", "the", "and", "for",
    "http", "tls", "api", "id", "thank", "thanks", "please", "sorry",
];
/// Names and passwords that are also everyday words.
#[rustfmt::skip]
const COMMON: [&str; 16] = [
    "test", "admin", "root", "password", "secret", "default", "postgres", "guest", "demo", "example", "will", "may", "main", "home", "new", "text",
];
/// The longest value that is sought in the rest of its document.
const MAX_REPEATED_BYTES: usize = 1_024;

/// Refuses what stands for no value, such as `n/a`.
#[inline]
pub fn present(value: &str) -> bool {
    value.contains(char::is_alphanumeric) && !is_among(&ABSENT, value)
}

/// Refuses only what stands for a null. Under a key that a tenant lists, `yes` and `unknown` say something.
pub fn filled(value: &str) -> bool {
    value.contains(char::is_alphanumeric)
        && !is_among(&["null", "nil", "n/a", "nan", "undefined", "\\N"], value)
        && value != "None"
}

/// Returns whether a value has an ASCII digit.
#[inline]
pub fn has_digit(value: &str) -> bool {
    value.bytes().any(|byte| byte.is_ascii_digit())
}

/// Returns whether a value is only ASCII digits.
#[inline]
pub fn is_digits(value: &str) -> bool {
    !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns whether another occurrence of a value is likely to mean the same.
pub fn is_distinctive(value: &str) -> bool {
    let least = if value.contains(char::is_alphabetic) { 3 } else { 5 };
    (least..=MAX_REPEATED_BYTES).contains(&value.len()) && !is_among(&COMMON, value)
}

/// For keys such as `last_name`.
pub fn name(value: &str) -> bool {
    let is_in_name =
        |sign: char| sign.is_ascii_alphabetic() || !sign.is_ascii() || " .,'-()\"".contains(sign);
    // `Ravi s/o Kumar`
    let has_relation = || {
        value.split(' ').all(|word| {
            word.chars().all(is_in_name) || is_particle_in_name(word) || names::has_lost_letters(word)
        })
    };
    let words = value.split([' ', ',', '.']).filter(|word| !word.is_empty());
    value.len() <= 128
        && (value.chars().all(is_in_name) || has_relation())
        && present(value)
        && words.enumerate().all(|(at, word)| at < 8 && !is_among(&NOT_IN_NAMES, word))
}

/// For keys such as `fname`, whose value may as well be a file's name or a code.
pub fn capitalised_name(value: &str) -> bool {
    let has_extension = value.rsplit_once('.').is_some_and(|(_, last)| last.starts_with(char::is_alphabetic));
    let is_code = value.bytes().all(|byte| byte.is_ascii_uppercase());
    name(value)
        && !value.starts_with(char::is_lowercase)
        && leading_name(value) == value
        && !has_extension
        && !is_code
}

/// For keys such as `author`, whose value may as well be a login or a role.
pub fn full_name(value: &str) -> bool {
    // In a value, unlike in a line, two spaces end nothing.
    let is_capitalised =
        |part: &str| leading_name(part) == part && !part.bytes().all(|byte| byte.is_ascii_lowercase());
    let has_gap = || value.as_bytes().windows(2).any(|pair| pair == b"  ");
    let is_inverted =
        || value.split_once(' ').is_some_and(|(first, _)| is_particle_in_name(first)) && value.contains(", ");
    (value.starts_with(char::is_uppercase) || value.starts_with('?') || is_inverted())
        && value.contains(' ')
        && (is_capitalised(value)
            || (has_gap()
                && value
                    .split("  ")
                    .map(str::trim_start)
                    .filter(|part| !part.is_empty())
                    .all(is_capitalised)))
        && name(value)
}

/// Returns the capitalised words that a text begins with, or its only word.
pub fn leading_name(text: &str) -> &str {
    let mut at = 0;
    let mut end = 0;
    for (position, word) in text.split(' ').take(8).enumerate() {
        if word.starts_with(|first: char| first.is_alphabetic() && !first.is_lowercase())
            || names::has_joined_particle(word)
            || (word.starts_with('?') && names::has_lost_letters(word))
        {
            end = at + word.len();
            // After the surname it is a title too: `Palsson, Master. Gosta`.
            let follows_surname = text[..at].ends_with(", ");
            if word.len() > 5 && word.ends_with('.') && !names::is_abbreviation(word) && !follows_surname {
                break;
            }
        } else if !(is_particle_in_name(word)
            || names::is_title(word)
            || (position > 0 && matches!(word, "v." | "d." | "v.d."))
            || (position == 1 && names::is_nickname(word)))
        {
            break;
        }
        at += word.len() + 1;
    }
    if end == 0 && !text.trim_end().contains(' ') { text } else { &text[..end] }
}

/// For keys such as `city`.
pub fn place(value: &str) -> bool {
    value.len() <= 512 && present(value) && !value.contains("://") && !is_among(&NO_PLACES, value)
}

/// For the key `address`, which also names hosts, wallets and memory.
pub fn street(value: &str) -> bool {
    place(value)
        && value.contains(char::is_alphabetic)
        && (value.contains(' ') || !value.is_ascii())
        && !value.contains('<')
        && !value.contains("::")
        && !value.contains("()")
        && value.split(' ').next().is_some_and(|first| first.parse::<Ipv4Addr>().is_err())
}

/// For keys such as `zip`.
pub fn postcode(value: &str) -> bool {
    // A spreadsheet's mark for text.
    let value = value.strip_prefix('\'').unwrap_or(value);
    (3..=10).contains(&value.len())
        && has_digit(value)
        && value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b" -".contains(&byte))
}

/// For keys such as `dob`.
pub fn date(value: &str) -> bool {
    let has_digits = value.bytes().filter(u8::is_ascii_digit).count() >= 4;
    value.len() <= 40 && (has_digits || dates::has_short_year(value)) && !value.starts_with("0000")
}

/// A day, a month or a year.
pub fn date_part(value: &str) -> bool {
    #[rustfmt::skip]
    const MONTHS: [&str; 12] = [
        "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december",
    ];
    let is_month = |month: &&str| month.eq_ignore_ascii_case(value) || month[..3].eq_ignore_ascii_case(value);
    matches!(value.parse::<u16>(), Ok(1..=99 | 1900..=2099)) || MONTHS.iter().any(is_month)
}

/// For four numbers with dots between them.
pub fn ipv4(value: &str) -> bool {
    value
        .parse::<Ipv4Addr>()
        .is_ok_and(|address| !address.is_loopback() && !matches!(address.octets()[0], 0 | 224..=239 | 255))
}

/// Returns whether a value is a URL or a host's name.
pub fn is_site(value: &str) -> bool {
    let is_host = value.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-'))
        && value.rsplit_once('.').is_some_and(|(_, last)| last.starts_with(char::is_alphabetic));
    is_host || value.starts_with("https://") || value.starts_with("http://")
}

/// Returns whether a value without quotes is an expression: `os.environ["KEY"]`, `read_key()`, `self.password`.
pub fn is_code(value: &str) -> bool {
    let value = value.trim_start_matches('&');
    let rest = value.trim_start_matches(|sign: char| sign.is_ascii_alphabetic() || matches!(sign, '_' | '.'));
    rest.starts_with(['(', '[', '<'])
        || (rest.is_empty() && value.contains('.'))
        || is_among(&ABSENT, value.trim_end_matches(')'))
}
