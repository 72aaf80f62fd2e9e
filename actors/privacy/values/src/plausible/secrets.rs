//! Says whether a value can be a password, a key or another secret.

use aesp_records::is_generated;

use super::{has_digit, present};
use crate::{checksums::digits, masks::is_masked, passwords, source_code};

#[rustfmt::skip]
const PLACEHOLDER_PARTS: [&str; 8] =
    ["placeholder", "redacted", "xxxx", "...", "…", "replace_me", "replace-me", "replaceme"];

/// Refuses references to a secret, and what documentation writes in its place. A default such as `changeme` passes: systems run with it.
pub fn password(value: &str) -> bool {
    let lower = value.to_ascii_lowercase();
    let is_variable = |name: &str| {
        let is_constant = name.contains('_') || !has_digit(name);
        let is_in_name = |byte: u8| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_';
        (is_constant && name.bytes().all(is_in_name))
            || (is_secret_name(&name.to_ascii_lowercase()) && !passwords::is_respelled(value))
    };
    let is_reference = matches!(
        value.as_bytes(),
        [b'<', .., b'>']
            | [b'{', .., b'}']
            | [b'$', b'{' | b'(', ..]
            | [b'#', b'{', .., b'}']
            | [b'%', .., b'%']
            | [b'@', b'a'..=b'z', .., b'a'..=b'z', b'@']
            | [b'%', b'(', .., b's']
            | [b'%', .., b'0'..=b'9' | b'$' | b'%', b's']
    ) || value.strip_prefix('$').is_some_and(is_variable);
    let is_escaped_reference =
        value.starts_with("&lt;") && value.ends_with("&gt;") && !value.contains("&lt;/");
    let is_bracketed =
        lower.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).is_some_and(is_secret_name);
    let is_crossed_out = lower.chars().filter(|sign| sign.is_alphanumeric()).all(|letter| letter == 'x');
    let is_placeholder = PLACEHOLDER_PARTS.iter().any(|part| lower.contains(part))
        || passwords::asks_for_value(value, &lower)
        || (lower.starts_with("your") && is_secret_name(&lower))
        || matches!(
            lower.as_str(),
            "password" | "todo" | "fixme" | "passed" | "failed" | "skipped" | "enabled" | "disabled"
        );
    let is_link = passwords::is_locator(&lower);
    let constant = lower.strip_prefix("0x").and_then(|digits| u32::from_str_radix(digits, 16).ok());
    let is_other = (is_reference && !passwords::is_random(value))
        || constant.is_some_and(|bits| bits.is_power_of_two() || bits <= 0xff)
        || is_link
        || passwords::is_other_setting(value)
        || is_escaped_reference
        || is_bracketed
        || is_crossed_out
        || is_placeholder
        || is_version_range(value);
    value.len() >= 3 && present(value) && !is_other
}

/// Returns whether a value is what a manifest asks of a package such as `generate-password`: `^1.7.1`, `>=2.0 <3`, `workspace:*`.
pub fn is_version_range(value: &str) -> bool {
    let value = without_lock_notes(value);
    let most_digits = if value.starts_with(['^', '~', '<', '>']) { 3 } else { 2 };
    let is_number = |part: &str| {
        matches!(part, "x" | "*")
            || (part.len() <= most_digits && part.bytes().all(|byte| byte.is_ascii_digit()))
    };
    let is_bound = |bound: &str| {
        let version = bound.trim_start_matches(['^', '~', '<', '>', '=']);
        let (numbers, stage) = version.split_once('-').unwrap_or((version, ""));
        let is_stage =
            ["alpha", "beta", "rc", "next", "dev", "canary"].iter().any(|name| stage.starts_with(name));
        (stage.is_empty() || is_stage) && numbers.split('.').all(is_number) && numbers.split('.').count() <= 3
    };
    let is_range =
        (value.contains('.') || value.starts_with('^')) && value.split([' ', '|', ',']).all(is_bound);
    is_range || value == "latest" || value.starts_with("workspace:")
}

/// Returns a version without Yarn's protocol before it, or pnpm's peers after it: `npm:^5.0.0`, `4.0.2(@types/node@22.10.1)`.
fn without_lock_notes(value: &str) -> &str {
    let value = value.strip_prefix("npm:").unwrap_or(value);
    if !value.ends_with(')') {
        return value;
    }
    value.split_once('(').filter(|(_, peers)| peers.contains('@')).map_or(value, |(version, _)| version)
}

/// Returns whether a value is a version or a range whose numbers are too few for a phone number or an identifier: `0.3.5`, `v12.4.2`.
pub fn is_package_version(value: &str) -> bool {
    const MAX_DIGITS: usize = 5;
    let value = without_lock_notes(value);
    let value = value.strip_prefix(['v', '!']).unwrap_or(value);
    let bounds = value.trim_start_matches(['^', '~', '<', '>', '=', ' ']);
    if !bounds.starts_with(|first: char| first.is_ascii_digit()) {
        return false;
    }
    let has_operator = bounds.len() < value.len();
    let first = bounds.split([' ', ',', '|', '-']).next().unwrap_or_default();
    let is_number = |part: &str| part == "0" || !(part.is_empty() || part.starts_with('0'));
    let is_short = first.bytes().filter(u8::is_ascii_digit).count() <= MAX_DIGITS + usize::from(has_operator);
    let is_whole =
        has_operator || !value.contains([' ', ',']) || value.contains("||") || value.contains(" - ");
    is_short && is_whole && first.split('.').all(is_number) && is_version_range(value)
}

/// Returns whether words in lower case name a secret: `dbpassword`, `api key`.
fn is_secret_name(words: &str) -> bool {
    let is_words = words.bytes().all(|byte| byte.is_ascii_lowercase() || b"_- ".contains(&byte));
    is_words && ["password", "pass", "pwd", "secret", "token", "key"].iter().any(|name| words.ends_with(name))
}

/// For the place of a password in a login or a command, where manuals write `pass`.
pub fn login_password(value: &str) -> bool {
    password(value) && !is_masked(value) && value != "pass"
}

/// For `pwd`, which is also the working directory.
pub fn password_not_path(value: &str) -> bool {
    password(value) && !value.starts_with('/') && !value.contains(":\\")
}

/// For prose, where the next word may be any word.
pub fn password_not_word(value: &str) -> bool {
    let without_stars = if value.starts_with('*') { value.trim_matches('*') } else { value };
    password(value)
        && !passwords::is_interpolated(value)
        && without_stars.contains(|sign: char| sign.is_ascii_digit() || "!@#$%^&*_".contains(sign))
}

/// For `pass`, which also counts tests and names a compiler's stages.
pub fn password_not_count(value: &str) -> bool {
    if is_app_password(value) {
        return password(value);
    }
    let is_mixed = value.contains(char::is_alphabetic)
        && !passwords::is_interpolated(value)
        && value.contains(|sign: char| sign.is_ascii_digit() || "!@#$^".contains(sign));
    value.len() >= 6 && is_mixed && password_not_path(value) && !value.contains(' ') && !value.contains("://")
}

/// Mail providers give programs 16 letters, and show them in groups of four.
pub fn is_app_password(value: &str) -> bool {
    let is_group =
        |group: &str, length| group.len() == length && group.bytes().all(|byte| byte.is_ascii_lowercase());
    is_group(value, 16) || (value.len() == 19 && value.split([' ', '-']).all(|group| is_group(group, 4)))
}

/// For `pin`, which is also a chip's contact and a fixed version.
pub fn pin(value: &str) -> bool {
    let is_code = (4..=16).contains(&value.len()) && value.bytes().all(|byte| byte.is_ascii_alphanumeric());
    is_code && digits(value).len() >= 3 && !value.starts_with("0x")
}

/// For keys such as `api_key`.
pub fn secret(value: &str) -> bool {
    value.len() >= 6
        && password(value)
        && !value.contains(' ')
        && !value.contains("://")
        && !value.starts_with("arn:")
        && !is_in_secret_manager(value)
        && !is_regular_expression(value)
        && !is_route(value)
}

/// Returns whether a value is the name of a secret in Google's Secret Manager.
fn is_in_secret_manager(value: &str) -> bool {
    value.starts_with("projects/") && value.contains("/secrets/")
}

fn is_regular_expression(value: &str) -> bool {
    let has_flags = |(_, flags): (&str, &str)| flags.bytes().all(|flag| b"gimsuy,;".contains(&flag));
    let is_literal = matches!(value.as_bytes(), [b'/', b'(' | b'[' | b'^' | b'\\', ..])
        && value[1..].rsplit_once('/').is_some_and(has_flags);
    is_literal
        || (value.contains('[') && ["a-z", "A-Z", "0-9", "])?"].iter().any(|range| value.contains(range)))
}

/// Returns whether a value is a path of words: `/v1/messages?beta=true`.
pub fn is_route(value: &str) -> bool {
    let is_word = |word: &str| {
        word.trim_end_matches(|last: char| last.is_ascii_digit())
            .bytes()
            .all(|byte| byte.is_ascii_lowercase())
    };
    value.strip_prefix('/').is_some_and(|path| {
        path.contains('/') && path.split(['/', '_', '-', '.', '?', '=', '&']).all(is_word)
    })
}

/// Returns whether a value says where a store keeps a secret: `/prod/db/password`.
pub(crate) fn is_path_of_secret(value: &str) -> bool {
    is_route(value) && value.rsplit('/').next().is_some_and(is_secret_name)
}

/// For `secrets`, under which Compose and CI files list the names of secrets.
pub fn secret_not_name(value: &str) -> bool {
    let is_numbered_name = value.contains(['_', '-', '.']) && !value.contains(char::is_uppercase);
    let is_name = source_code::is_identifier(value) && (!has_digit(value) || is_numbered_name);
    secret(value) && !is_name
}

/// The seed of one-time passwords: base32, also in groups of four.
///
/// Source: RFC 4648 §6.
pub fn otp_seed(value: &str) -> bool {
    let digits = value.trim_end_matches('=');
    let is_grouped = !digits.contains(' ') || digits.split(' ').all(|group| group.len() <= 4);
    let is_base32 =
        digits.bytes().all(|byte| byte.is_ascii_alphabetic() || matches!(byte, b'2'..=b'7' | b' '));
    let has_lower_case = digits.contains(char::is_lowercase);
    let is_random = !has_lower_case || (has_digit(digits) && !digits.contains(char::is_uppercase));
    digits.len() >= 16 && is_grouped && is_base32 && is_random && password(value)
}

/// For keys such as `token`, which have other meanings too.
pub fn random_secret(value: &str) -> bool {
    value.len() >= 12
        && secret(value)
        && (has_digit(value) || is_encoded_login(value))
        && value.contains(char::is_alphabetic)
}

/// Returns whether a value is the base64 of `login:password`, which need not have a digit.
fn is_encoded_login(value: &str) -> bool {
    let is_login = |bytes: &[u8]| bytes.contains(&b':') && bytes.iter().all(u8::is_ascii_graphic);
    aesp_decode::base64::decode(value).is_some_and(|(bytes, _)| is_login(&bytes))
}

/// Returns whether a value is the 12 or more words from which a wallet is restored.
pub fn seed_phrase(value: &str) -> bool {
    let is_word =
        |word: &str| (3..=8).contains(&word.len()) && word.bytes().all(|byte| byte.is_ascii_lowercase());
    value.split(' ').all(is_word) && matches!(value.split(' ').count(), 12 | 15 | 18 | 21 | 24)
}

/// For keys and salts that a program draws, perhaps from all printable characters.
pub fn random_key(value: &str) -> bool {
    let signs = value.bytes().filter(u8::is_ascii_punctuation).count();
    let spaces = value.matches(' ').count();
    let is_drawn = value.len() >= 32 && signs >= value.len() / 8 && spaces <= value.len() / 8;
    random_secret(value)
        || (is_drawn && has_digit(value) && password(value) && !value.contains("://"))
        || (spaces <= value.len() / 8 && is_generated(&value.replace(' ', "")))
}
