//! Checks whether a value without a checksum can be what its key or form suggests.

use std::net::Ipv4Addr;

use aesp_records::{is_among, is_generated, is_particle_in_name};

use crate::{checksums::digits, dates, masks::is_masked, names, passwords, source_code};

/// What stands in a field that has no value.
#[rustfmt::skip]
const ABSENT: [&str; 26] = [
    "none", "null", "nil", "n/a", "na", "nan", "unknown", "undefined", "true", "false", "yes", "string", "str", "required", "optional",
    "redacted", "hidden", "empty", "not set", "not provided", "anonymous", "tbd", "\\N", "missing", "same as above", "not available",
];
#[rustfmt::skip]
const NOT_IN_NAMES: [&str; 32] = [
    "inc", "llc", "ltd", "gmbh", "corp", "corporation", "company", "plc", "team", "support", "bot", "admin", "administrator", "service",
    "services", "system", "github", "group", "university", "department", "sales", "user", "client", "account", "name", "the", "and", "for",
    "http", "tls", "api", "id",
];
/// Names and passwords that are also everyday words.
#[rustfmt::skip]
const COMMON: [&str; 16] = [
    "test", "admin", "root", "password", "secret", "default", "postgres", "guest", "demo", "example", "will", "may", "main", "home", "new", "text",
];
#[rustfmt::skip]
const PLACEHOLDER_PARTS: [&str; 8] =
    ["placeholder", "redacted", "xxxx", "...", "…", "replace_me", "replace-me", "replaceme"];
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
    value.len() <= 512 && present(value) && !value.contains("://")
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

/// Returns a phone number without its extension.
fn subscriber(value: &str) -> &str {
    value.split(char::is_alphabetic).next().unwrap_or_default().trim_end_matches([' ', ','])
}

/// Returns whether a number's groups are those of a date.
pub fn is_date(value: &str) -> bool {
    let groups: Vec<_> = value.split(' ').next().unwrap_or_default().split(['-', '.', '/']).collect();
    let is_year = |group: &str| group.len() == 4 && (group.starts_with("19") || group.starts_with("20"));
    matches!(groups[..], [a, b, c] if b.len() <= 2 && ((is_year(a) && c.len() <= 2) || (is_year(c) && a.len() <= 2)))
}

/// Refuses dates, decimal fractions and IP addresses.
pub fn phone(value: &str) -> bool {
    let number = subscriber(value);
    let is_fraction = number
        .split_once('.')
        .is_some_and(|(whole, part)| whole.parse::<u64>().is_ok() && part.parse::<u64>().is_ok());
    let is_fraction = is_fraction && !number.starts_with('+');
    let digits = digits(number);
    (7..=15 + 2 * usize::from(number.starts_with("00"))).contains(&digits.len())
        && digits.iter().any(|digit| *digit != digits[0])
        && !is_date(number)
        && !is_fraction
        && number.parse::<Ipv4Addr>().is_err()
}

/// Checks the country code, and the length where the country has one.
///
/// Source: ITU-T E.164 and its list of assigned country codes.
pub fn international_phone(value: &str) -> bool {
    let number = subscriber(value);
    let digits = digits(number.strip_prefix("00").unwrap_or(number));
    let [a, b, c, ..] = digits[..] else { return false };
    let lengths = match a * 100 + b * 10 + c {
        120..=199 => 11..=11,
        700..=799 => 11..=15,
        247 | 290 | 500 | 682 | 683 | 685..=690 | 676..=678 => 7..=13,
        ..=199 | 210 | 214 | 215 | 217 | 219 | 259 | 280..=289 | 292..=296 | 384 | 388 | 422 | 424..=429 => {
            return false;
        }
        693..=699
        | 801..=807
        | 809
        | 830..=839
        | 851
        | 854
        | 857..=859
        | 890..=899
        | 969
        | 978
        | 990
        | 997
        | 999 => return false,
        _ => 8..=17,
    };
    // `+12.3456789` is a coordinate, and `+44.2079460958` how registrars write phone numbers.
    let is_fraction = number.split_once('.').is_some_and(|(_, rest)| rest.len() < 9 && !rest.contains('.'));
    lengths.contains(&digits.len())
        && !is_fraction
        && !is_date(number.trim_start_matches('+'))
        && !crate::phones::goes_on(number)
}

/// A national number in groups, with a trunk prefix or an area code in brackets.
pub fn national_phone(value: &str) -> bool {
    let count = digits(subscriber(value)).len();
    let is_other = matches!(
        value.as_bytes(),
        [_, _, _, b'-', _, _, b'-', _, _, _, _] | [_, _, _, _, _, b'-', _, _, _, _] | [_, b'-', ..]
    );
    let is_citation = matches!(value.as_bytes(), [b'(', b'1' | b'2', _, _, _, b')', ..]);
    (if value.starts_with('(') { 8 } else { 9 }..=12).contains(&count)
        && !is_citation
        && !is_other
        && phone(value)
}

/// A national number with its leading zero, and nothing but spaces between its digits.
pub fn plain_national_phone(value: &str) -> bool {
    matches!(value.as_bytes(), [b'0', b'1'..=b'9', ..])
        && (10..=12).contains(&value.bytes().filter(u8::is_ascii_digit).count())
        && value.bytes().all(|byte| byte.is_ascii_digit() || byte == b' ')
}

/// Returns whether a value is a URL or a host's name.
pub fn is_site(value: &str) -> bool {
    let is_host = value.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-'))
        && value.rsplit_once('.').is_some_and(|(_, last)| last.starts_with(char::is_alphabetic));
    is_host || value.starts_with("https://") || value.starts_with("http://")
}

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

/// Returns whether a value is a version or a range whose numbers are too few for a phone number or an identifier: `0.3.5`, `v12.4.2`.
pub fn is_package_version(value: &str) -> bool {
    const MAX_DIGITS: usize = 5;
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
        && !is_regular_expression(value)
        && !is_route(value)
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

/// Returns whether a value without quotes is an expression: `os.environ["KEY"]`, `read_key()`, `self.password`.
pub fn is_code(value: &str) -> bool {
    let value = value.trim_start_matches('&');
    let rest = value.trim_start_matches(|sign: char| sign.is_ascii_alphabetic() || matches!(sign, '_' | '.'));
    rest.starts_with(['(', '[', '<'])
        || (rest.is_empty() && value.contains('.'))
        || is_among(&ABSENT, value.trim_end_matches(')'))
}
