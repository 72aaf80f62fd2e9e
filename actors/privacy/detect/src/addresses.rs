//! Finds what begins at a sign in its middle: e-mail addresses, passwords in URLs, IPv6 and MAC addresses.

use std::net::Ipv6Addr;

use crate::{
    hit::{Basis, Hit},
    masks::is_masked,
    plausible,
    rule::is_among,
    text::Scan,
    words::{begins_word, escape_rest, is_letter_at, run_end, run_start},
};

/// Source: RFC 5321 §4.5.3.1.
const LOCAL_BYTES: usize = 64;
const DOMAIN_BYTES: usize = 255;
const AUTHORITY_BYTES: usize = 512;
/// `icon@2x.png` is a file.
const EXTENSIONS: [&str; 12] =
    ["png", "jpg", "jpeg", "gif", "svg", "webp", "js", "css", "json", "tgz", "service", "html"];

impl Scan<'_, '_> {
    /// Looks at the `@` or `%40` of `width` bytes at `sign`.
    pub(crate) fn mail(&mut self, sign: usize, width: usize) {
        let bytes = self.bytes;
        let mut start = sign;
        while start > 0 && sign - start < LOCAL_BYTES {
            match bytes[..start] {
                [.., b'%', b'2', b'B' | b'b'] => start -= 3,
                [.., b'.' | b'_' | b'+' | b'-'] => start -= 1,
                [.., b'o' | b'O' | b'd' | b'D', b'\''] if begins_word(bytes, start - 2) => start -= 1,
                _ if is_letter_at(bytes, start - 1) => start -= 1,
                _ => break,
            }
        }
        start = self.text.ceil_char_boundary(start + escape_rest(&bytes[..sign], start));
        start = run_end(&bytes[..sign], start, |byte| matches!(byte, b'.' | b'-' | b'+'));

        let from = sign + width;
        let mut end = sign + width;
        while end - from < DOMAIN_BYTES
            && (is_letter_at(bytes, end) || matches!(bytes.get(end), Some(b'.' | b'-')))
        {
            end += 1;
        }
        let domain = &self.text[from..self.text.floor_char_boundary(end)];
        let mut domain = domain.split("..").next().unwrap_or_default().trim_end_matches(['.', '-']);
        // What follows a hyphen in the last label is the next word.
        let Some((host, top)) = domain.rsplit_once('.') else { return };
        let top = if top.starts_with("xn--") { top } else { top.split('-').next().unwrap_or_default() };
        domain = &domain[..host.len() + 1 + top.len()];
        let is_top = top.len() >= 2 && (top.starts_with("xn--") || top.chars().all(char::is_alphabetic));
        let is_masked = bytes[..start].ends_with(b"***");
        if start == sign
            || host.is_empty()
            || !is_top
            || is_masked
            || is_among(&EXTENSIONS, top)
            || &bytes[start..sign] == b"git"
        {
            return;
        }
        let basis = if bytes[start..from].contains(&b'%') { Basis::Encoded } else { Basis::Form };
        self.hits.push(Hit::new(start, from + domain.len(), &self.detector.builtin.mail, 0.95, basis));
        if bytes[..start].ends_with(b" <") {
            self.display_name(start - 2);
        }
    }

    /// Looks at the name in `Ada Byron <ada@example.org>`, which ends at an offset.
    fn display_name(&mut self, end: usize) {
        let end = end - usize::from(self.bytes[..end].ends_with(b"\""));
        let start = run_start(self.bytes, end, LOCAL_BYTES, |byte| !b":,;\"\n(".contains(&byte));
        let name = self.text.get(start..end).unwrap_or_default().trim_start();
        if plausible::full_name(name) {
            self.hits.push(Hit::new(
                end - name.len(),
                end,
                &self.detector.builtin.person,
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
        let Some(sign) = memchr::memrchr(b'@', &bytes[start..end]).map(|at| start + at) else { return start };
        if let Some(colon) = memchr::memchr(b':', &bytes[start..sign]) {
            let password = &self.text[start + colon + 1..sign];
            if plausible::password(password) && !is_masked(password) {
                let data_type = &self.detector.builtin.password;
                self.hits.push(Hit::new(start + colon + 1, sign, data_type, 0.9, Basis::Surroundings));
            }
        }
        sign + 1
    }

    /// Looks for an IPv6 or MAC address around a colon. Returns the end of what was read.
    pub(crate) fn colons(&mut self, colon: usize) -> usize {
        let bytes = self.bytes;
        let builtin = self.detector.builtin;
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
        let is_mac = value.len() == 17 && value.split(':').all(|pair| pair.len() == 2 && !pair.contains('.'));
        // `dead::beef` is a path in code, and `1::2` a slice.
        let is_address = || {
            value.bytes().any(|byte| byte.is_ascii_digit())
                && value.split(':').any(|group| group.len() >= 3)
                && value.parse::<Ipv6Addr>().is_ok()
        };
        if is_mac || is_address() {
            let data_type = if is_mac { &builtin.mac } else { &builtin.ip };
            self.hits.push(Hit::new(start, start + value.len(), data_type, 0.85, Basis::Form));
        }
        end
    }
}
