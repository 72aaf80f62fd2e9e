//! Finds the credentials in the values of HTTP's `Authorization`, `Cookie` and `Set-Cookie` headers, and in files of cookies.

use std::ops::Range;

use aesp_records::is_among;

use crate::{masks::is_masked, plausible};

#[rustfmt::skip]
const SCHEMES: [&str; 20] = [
    "bearer", "basic", "token", "digest", "negotiate", "ntlm", "oauth", "dpop", "jwt", "hawk", "apikey", "api-key", "key", "bot", "ssws",
    "splunk", "sharedkey", "signature", "sso-key", "aws4-hmac-sha256",
];
/// Parts of the names of cookies that keep a user signed in, or that prove a request to be hers.
const SESSION_WORDS: [&str; 10] =
    ["sess", "sid", "auth", "token", "jwt", "login", "logged", "remember", "csrf", "xsrf"];
const MIN_CREDENTIAL_BYTES: usize = 8;
/// A random value of this length is taken for a session's under any name.
const RANDOM_COOKIE_BYTES: usize = 24;

/// Returns whether a value is neither a word, a variable nor a placeholder.
fn is_credential(value: &str) -> bool {
    let has_later_capital = value.bytes().skip(1).any(|byte| byte.is_ascii_uppercase());
    let is_mixed = has_later_capital && value.contains(char::is_lowercase);
    let is_constant = ["_TOKEN", "_KEY"].iter().any(|ending| value.ends_with(ending));
    value.len() >= MIN_CREDENTIAL_BYTES
        && !is_constant
        && value.bytes().all(|byte| byte.is_ascii_graphic() && !b"(){}<>[]$".contains(&byte))
        && (plausible::has_digit(value)
            || (is_mixed && value.len() >= 2 * MIN_CREDENTIAL_BYTES)
            || value.ends_with('='))
        && plausible::password(value)
        && !is_masked(value)
}

/// Returns what follows the scheme: one word, or a list of parameters.
///
/// Source: RFC 9110 §11.4.
pub fn authorization(value: &str) -> Vec<Range<usize>> {
    let Some((scheme, rest)) = value.split_once(' ') else { return Vec::new() };
    let rest = rest.trim_ascii_start();
    let start = value.len() - rest.len();
    let word = rest.split([' ', ',', ';']).next().unwrap_or_default();
    let has_parameters = word.trim_end_matches('=').contains('=');
    let length = match word {
        _ if !is_among(&SCHEMES, scheme) => None,
        _ if has_parameters => {
            (plausible::has_digit(rest) && plausible::password(rest)).then_some(rest.len())
        }
        _ => is_credential(word).then_some(word.len()),
    };
    Vec::from_iter(length.map(|length| start..start + length))
}

/// Returns the values of session cookies, without the other cookies and the attributes.
///
/// Source: RFC 6265 §4.1.1 and §4.2.1.
pub fn session_cookies(header: &str) -> Vec<Range<usize>> {
    let mut values = Vec::new();
    let mut offset = 0;
    for pair in header.split(';') {
        if let Some((name, written)) = pair.split_once('=') {
            let quoted = written.trim_start_matches('"');
            let value = quoted.split([' ', ',', '"', '\'']).next().unwrap_or_default();
            let start = offset + pair.len() - quoted.len();
            if is_credential(value) && is_session(name.trim_ascii(), value) {
                values.push(start..start + value.len());
            }
        }
        offset += pair.len() + 1;
    }
    values
}

/// Returns the value of a session's cookie in a line of curl's or Netscape's file of cookies, which has its name and value last.
pub fn stored_cookie(line: &str) -> Vec<Range<usize>> {
    let mut fields = line.rsplit('\t');
    let value = fields.next().unwrap_or_default();
    let name = fields.next().unwrap_or_default();
    let has_expiry = fields.next().is_some_and(plausible::is_digits);
    let has_flag = matches!(fields.next(), Some("TRUE" | "FALSE"));
    let has_path = fields.next().is_some_and(|path| path.starts_with('/'));
    let is_found = has_expiry && has_flag && has_path && is_credential(value) && is_session(name, value);
    Vec::from_iter(is_found.then(|| line.len() - value.len()..line.len()))
}

fn is_session(name: &str, value: &str) -> bool {
    let name = name.to_ascii_lowercase();
    // Analytics cookies, such as `_ga`, begin with an underscore.
    let is_other = name.starts_with('_') || ["path", "domain", "expires"].contains(&name.as_str());
    SESSION_WORDS.iter().any(|word| name.contains(word)) || (value.len() >= RANDOM_COOKIE_BYTES && !is_other)
}
