//! Finds what begins at a sign in its middle: e-mail addresses, passwords in URLs, IPv6 and MAC addresses.

use std::net::Ipv6Addr;

use aesp_data_types::rule::is_among;
use aesp_decode::words::{begins_word, is_letter_at, run_end, run_start};
use aesp_records::Escapes;
use aesp_values::{masks::is_masked, message_ids, plausible};

use crate::{
    hit::{Basis, Hit},
    text::Scan,
};

/// Source: RFC 5321 §4.5.3.1.
const LOCAL_BYTES: usize = 64;
const DOMAIN_BYTES: usize = 255;
const AUTHORITY_BYTES: usize = 512;
const GUEST_MARK: &[u8] = b"#EXT#";
/// What follows an address in a file's name. `icon@2x.png` has no domain without it.
#[rustfmt::skip]
const EXTENSIONS: [&str; 45] = [
    "png", "jpg", "jpeg", "gif", "svg", "webp", "js", "css", "json", "jsonl", "tgz", "tar", "gz", "zip", "service", "socket", "html", "htm", "pdf",
    "csv", "tsv", "txt", "log", "xml", "yaml", "yml", "toml", "eml", "msg", "mbox", "pst", "vcf", "ics", "doc", "docx", "xls", "xlsx", "bak",
    "pem", "crt", "key", "asc", "gpg", "sql", "min",
];
/// What documentation writes for the password of a URL.
const PASSWORD_NAMES: [&str; 8] =
    ["pass", "passwd", "pwd", "pw", "token", "apikey", "api_key", "x-oauth-basic"];
/// Code hosts take a token as a URL's user. A shorter one may be public, as that of Sentry's DSN is.
const MIN_TOKEN_BYTES: usize = 40;
/// One with mixed case and digits in several places may be shorter.
const MIN_KEY_BYTES: usize = 12;
/// Source: OData JSON Format 4.01, "Control Information".
const ODATA_TERMS: [&str; 7] = ["bind", "context", "count", "delta", "etag", "id", "type"];

impl Scan<'_, '_> {
    /// Looks at the `@` at `sign`.
    pub(crate) fn mail(&mut self, sign: usize) {
        let bytes = self.bytes;
        // Microsoft Entra names a guest by her own address and this mark.
        let mut start = sign - if bytes[..sign].ends_with(GUEST_MARK) { GUEST_MARK.len() } else { 0 };
        while start > 0 && sign - start < LOCAL_BYTES {
            match bytes[..start] {
                [.., b'.' | b'_' | b'+' | b'-'] => start -= 1,
                [.., b'o' | b'O' | b'd' | b'D', b'\''] if begins_word(bytes, start - 2) => start -= 1,
                _ if is_letter_at(bytes, start - 1) => start -= 1,
                _ => break,
            }
        }
        let from = sign + 1;
        let mut end = from;
        while end - from < DOMAIN_BYTES
            && (is_letter_at(bytes, end) || matches!(bytes.get(end), Some(b'.' | b'-')))
        {
            end += 1;
        }
        let Some(domain) = domain(&self.text[from..self.text.floor_char_boundary(end)]) else { return };
        let end = from + domain.len();
        // Underscores on both sides are Markdown's emphasis.
        let is_emphasised = matches!(bytes[end..], [b'_', ..] | [b'.' | b',', b'_', ..]);
        let is_sign = |byte| matches!(byte, b'.' | b'-' | b'+') || (byte == b'_' && is_emphasised);
        let start = run_end(&bytes[..sign], self.text.ceil_char_boundary(start), is_sign);
        let is_masked = bytes[..start].ends_with(b"***");
        // In Python, `a@b.copy()` and `x@self.weight` are products of matrices.
        let is_code = bytes[end..].starts_with(b"()")
            || domain.starts_with("self.")
            || is_protocol_name(&self.text[start..sign], domain);
        if start == sign || is_masked || is_code || &bytes[start..sign] == b"git" {
            return;
        }
        let is_whole = end == bytes.len() && is_local_part(&self.text[..sign]);
        let start = if is_whole { 0 } else { self.bounce_address(start, end).unwrap_or(start) };
        self.hits.push(Hit::new(start, end, &self.rules.builtin.mail, 0.95, Basis::Form));
        if bytes[..start].ends_with(b" <") {
            self.display_name(start - 2);
        }
    }

    /// Returns where an address in brackets begins that has another in it, as those for bounces do: `<bounce-ada=example.org@example.net>`.
    fn bounce_address(&self, start: usize, end: usize) -> Option<usize> {
        if !self.bytes[..start].ends_with(b"=") || !self.bytes[end..].starts_with(b">") {
            return None;
        }
        let is_local = |byte: u8| byte.is_ascii_alphanumeric() || b".-_+=".contains(&byte);
        let first = run_start(self.bytes, start, LOCAL_BYTES, is_local);
        self.bytes[..first].ends_with(b"<").then_some(first)
    }

    /// Drops the ids of mails, but for an address in them. `name` is the text's key.
    pub(crate) fn drop_message_ids(&mut self, name: &str) {
        let text = self.text;
        let mail = &self.rules.builtin.mail;
        self.hits.retain_mut(|hit| {
            if hit.data_type != mail || !message_ids::is_id(text, hit.start..hit.end, name) {
                return true;
            }
            let address = message_ids::address_in(&text[hit.start..hit.end]);
            hit.start += address.unwrap_or(0);
            address.is_some()
        });
    }

    /// Looks at the name in `Ada Byron <ada@example.org>`, which ends at an offset.
    fn display_name(&mut self, end: usize) {
        let end = end - usize::from(self.bytes[..end].ends_with(b"\""));
        let start = run_start(self.bytes, end, LOCAL_BYTES, |byte| !b":,;\"\n()".contains(&byte));
        let mut name = self.text.get(start..end).unwrap_or_default().trim_start();
        while let Some((word, rest)) = name.split_once(' ')
            && aesp_records::is_log_word(word)
        {
            name = rest;
        }
        if plausible::full_name(name) {
            self.hits.push(Hit::new(
                end - name.len(),
                end,
                &self.rules.builtin.person,
                0.7,
                Basis::Surroundings,
            ));
        }
    }

    /// Looks for a password in the authority of a URL. Returns the end of its user information, which is not an e-mail address.
    pub(crate) fn authority(&mut self, start: usize) -> usize {
        let bytes = &self.bytes[..self.bytes.len().min(start + AUTHORITY_BYTES)];
        let end = run_end(bytes, start, |byte| {
            !matches!(byte, 0..=b' ' | b'/' | b'?' | b'"' | b'\'' | b'\\' | b',')
        });
        let sign = memchr::memrchr(b'@', &bytes[start..end]).map(|at| start + at);
        let sign = sign.map(|first| later_sign(bytes, start, first, end).unwrap_or(first));
        let Some(sign) = sign.or_else(|| sign_after_raw_password(bytes, start, end)) else { return start };
        let (user, password) =
            self.text[start..sign].split_once(':').unwrap_or((&self.text[start..sign], ""));
        if let Some(at) = user.find('@') {
            self.mail(start + at);
        }
        let is_example =
            is_among(&PASSWORD_NAMES, password) || (password == "secret" && user.starts_with("user"));
        if plausible::password(password) && !is_masked(password) && !is_example {
            let data_type = &self.rules.builtin.password;
            let hit = Hit::new(sign - password.len(), sign, data_type, 0.9, Basis::Surroundings);
            self.hits.push(Hit { escapes: Escapes::Percent, ..hit });
        } else if (self.text[..start].ends_with("https://") && is_token(user))
            || (password.is_empty() && is_key(user))
        {
            let data_type = &self.rules.builtin.password;
            self.hits.push(Hit::new(start, start + user.len(), data_type, 0.9, Basis::Surroundings));
        }
        sign + 1
    }

    /// Looks for an IPv6 or MAC address around a colon. Returns the end of what was read.
    pub(crate) fn colons(&mut self, colon: usize) -> usize {
        let bytes = self.bytes;
        let builtin = self.rules.builtin;
        let end = run_end(bytes, colon, |byte| byte.is_ascii_hexdigit() || matches!(byte, b':' | b'.'));
        let mut start = run_start(bytes, colon, 4, |byte| byte.is_ascii_hexdigit());
        if !begins_word(bytes, start) || (start == colon && !bytes[colon..].starts_with(b"::")) {
            start = colon + 1;
        }
        if end - start < 6 || is_letter_at(bytes, end) {
            return end;
        }
        let value = self.text[start..end].trim_end_matches('.');
        let value = value.strip_suffix(':').filter(|rest| !rest.ends_with(':')).unwrap_or(value);
        let is_slice = matches!(bytes[..start], [.., b'a'..=b'z' | b')' | b']', b'['])
            && value.bytes().all(|byte| byte.is_ascii_digit() || byte == b':');
        if is_mac(value) {
            self.hits.push(Hit::new(start, start + value.len(), &builtin.mac, 0.85, Basis::Form));
        } else if !is_slice && is_ipv6(value) {
            self.hits.push(Hit::new(start, start + value.len(), &builtin.ip, 0.85, Basis::Form));
        }
        end
    }
}

/// Returns whether an address is an annotation of OData, such as `members@odata.count`, or an algorithm of SSH (RFC 4251 §6).
fn is_protocol_name(local: &str, domain: &str) -> bool {
    match domain.split_once('.').unwrap_or_default() {
        ("odata" | "OData", term) => {
            is_among(&ODATA_TERMS, term) || term.ends_with("Link") || term.starts_with(char::is_uppercase)
        }
        ("microsoft" | "Microsoft", rest) => rest.starts_with("graph.") || rest.starts_with("Dynamics."),
        ("openssh", "com") | ("libssh", "org") => local.contains('-') || local == "zlib",
        _ => false,
    }
}

/// Returns whether all of a text can stand before an address's `@`. It has none of `/ ? = |`, which divide paths, queries and rows.
///
/// Source: RFC 5322 §3.2.3.
pub fn is_local_part(text: &str) -> bool {
    let is_allowed = |sign: char| sign.is_ascii_alphanumeric() || ".!#$%&'*+^_`{}~-".contains(sign);
    let is_escape = |after: &str| after.starts_with(|first: char| first.is_ascii_digit());
    text.len() <= LOCAL_BYTES
        && text.starts_with(char::is_alphanumeric)
        && text.chars().all(|sign| is_allowed(sign) || sign.is_lowercase() || sign.is_uppercase())
        && !text.split('%').skip(1).any(is_escape)
}

/// Returns the offset of the address in a link: `mailto:ada@example.org`, `[mail](mailto:ada@example.org)`.
pub fn linked_address(value: &str) -> Option<usize> {
    const SCHEME: &[u8] = b"mailto:";
    let scheme = value.as_bytes().windows(SCHEME.len()).position(|word| word.eq_ignore_ascii_case(SCHEME))?;
    Some(scheme + SCHEME.len())
}

/// Returns the `@` after a password with an unescaped `/`, `?` or comma, which seems to end the authority at `end`.
fn sign_after_raw_password(bytes: &[u8], start: usize, end: usize) -> Option<usize> {
    let colon = start + bytes[start..end].iter().position(|byte| *byte == b':')?;
    let port = &bytes[colon + 1..end];
    let is_port = matches!(port, [b'$' | b'{' | b'<' | b'%' | b'[' | b'*', ..] | [b'#', b'{', ..])
        || port.eq_ignore_ascii_case(b"port")
        || (!port.is_empty() && port.iter().all(|byte| !byte.is_ascii_alphabetic()));
    // A drive's letter, or an IPv6 address.
    if colon == start + 1 || bytes[start] == b'[' {
        return None;
    }
    if !is_port {
        return sign_before_host(bytes, end);
    }
    // The path of a page may have an `@`, and so may a query. Those of a database don't.
    let is_page = [&b"http://"[..], b"https://"].iter().any(|scheme| bytes[..start].ends_with(scheme));
    if is_page || !port.iter().all(u8::is_ascii_digit) {
        return None;
    }
    let sign = sign_before_host(bytes, end)?;
    (has_port_or_path(bytes, sign) && !bytes[end..sign].iter().any(|byte| b"=:".contains(byte)))
        .then_some(sign)
}

/// Returns whether the host after an `@` goes on as that of an e-mail address doesn't.
fn has_port_or_path(bytes: &[u8], sign: usize) -> bool {
    let end = run_end(bytes, sign + 1, |byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte));
    matches!(bytes[end..], [b':', b'0'..=b'9', ..] | [b'/', ..])
}

/// Returns the `@` after a password with an unescaped `@` at `first`, and then a `/`, `?` or comma at `end`. What lies between them must be no sure host.
fn later_sign(bytes: &[u8], start: usize, first: usize, end: usize) -> Option<usize> {
    let host = &bytes[first + 1..end];
    let is_host = host.iter().any(|byte| b".:${".contains(byte)) || host == b"localhost";
    if is_host || !matches!(bytes.get(end), Some(b'/' | b'?' | b',')) || !bytes[start..first].contains(&b':')
    {
        return None;
    }
    let sign = sign_before_host(bytes, end)?;
    // `/@scope`, `?user=ada@example.org` and a list of URLs.
    let is_other = bytes[sign - 1] == b'/' || bytes[end..sign].iter().any(|byte| b"=:".contains(byte));
    (!is_other && (bytes[end] == b'/' || has_port_or_path(bytes, sign))).then_some(sign)
}

/// Returns the next `@` of a URL, if a host follows it.
fn sign_before_host(bytes: &[u8], from: usize) -> Option<usize> {
    let sign = run_end(bytes, from, |byte| byte > b' ' && !b"@\"'\\<>".contains(&byte));
    let has_host =
        matches!(bytes[sign..], [b'@', next, ..] if next.is_ascii_alphanumeric() || b"[${".contains(&next));
    has_host.then_some(sign)
}

/// Returns the domain that a run of letters, dots and hyphens begins with, without the rest of a file's name.
fn domain(run: &str) -> Option<&str> {
    let mut rest = run.split("..").next()?.trim_end_matches(['.', '-']);
    loop {
        let (host, label) = rest.rsplit_once('.')?;
        // What follows a hyphen in the last label is the next word.
        let top = if label.starts_with("xn--") { label } else { label.split('-').next()? };
        let is_top = top.len() >= 2 && (top.starts_with("xn--") || top.chars().all(char::is_alphabetic));
        if is_top && !is_among(&EXTENSIONS, top) {
            return (!host.is_empty()).then(|| &rest[..host.len() + 1 + top.len()]);
        }
        rest = host;
    }
}

/// Refuses the null and broadcast addresses, which name no device.
fn is_mac(value: &str) -> bool {
    let is_pair = |pair: &str| pair.len() == 2 && !pair.contains('.');
    value.len() == 17 && value.split(':').all(is_pair) && value.split(':').any(|pair| pair != &value[..2])
}

/// A short address must lie in a range that hosts use, because `f32::E` and `dead::beef` are paths in code.
///
/// Source: RFC 4291 §2.4 and §2.5.5, RFC 4193 §3.1.
fn is_ipv6(value: &str) -> bool {
    // What ends in `::` is a network or a path.
    if value.ends_with("::")
        || !value.split(':').any(|group| group.len() >= 3)
        || !plausible::has_digit(value)
    {
        return false;
    }
    let Ok(address) = value.parse::<Ipv6Addr>() else { return false };
    let is_assigned = matches!(address.segments()[0], 0x2000..=0x3fff | 0xfc00..=0xfdff | 0xfe80);
    is_assigned
        || address.to_ipv4_mapped().is_some_and(|inner| !inner.is_loopback())
        || value.matches(':').count() >= 5
}

fn is_token(user: &str) -> bool {
    user.len() >= MIN_TOKEN_BYTES
        && user.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && plausible::random_secret(user)
}

/// Returns whether a URL's user, without a password, is the secret itself, as for Redis and in Symfony's DSNs.
fn is_key(user: &str) -> bool {
    let digits = user.split(|sign: char| !sign.is_ascii_digit()).filter(|run| !run.is_empty());
    user.len() >= MIN_KEY_BYTES
        && user.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && user.contains(char::is_uppercase)
        && user.contains(char::is_lowercase)
        && digits.count() > 1
}
