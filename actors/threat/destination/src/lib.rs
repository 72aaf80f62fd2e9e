//! Destinations: where a call's effect lands. Reads addresses from values and from text, in one spelling.

pub mod embedded;
mod ending;
pub mod hosts;
mod international;
mod ip;
mod joints;
mod numbers;
mod runs;
mod text;
mod unspaced;

use std::{borrow::Cow, net::IpAddr};

use percent_encoding::percent_decode_str;
use unicode_normalization::UnicodeNormalization;

pub use self::{
    ending::has_punctuation,
    joints::JOINTS,
    text::{Found, in_text, spellings},
    unspaced::{has_unspaced, is_unspaced},
};

/// The field of a call's audit event with the hosts of its targets, separated by spaces.
pub const DESTINATIONS: &str = "destinations";
/// The like for the hosts in its commands and scripts, and inside its links. Baselines don't count these.
pub const INDIRECT_HOSTS: &str = "indirect_hosts";
/// The longest value that is read as one destination.
pub const MAX_BYTES: usize = 8_192;
/// Source: RFC 1035 §2.3.4, by which a name has at most 255 bytes.
const MAX_LABELS: usize = 128;
/// The memory knows phone numbers by their last digits, so that a country code or trunk prefix makes no difference.
const PHONE_DIGITS: usize = 9;

/// What sort of destination it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// An e-mail address.
    Email,
    /// A host with a port, path or query.
    Url,
    /// A domain or an IP address.
    Host,
    /// An IBAN, or the address of a wallet.
    Account,
    /// A phone number, or an account number of digits only.
    Phone,
    /// An MD5, SHA-1, SHA-256 or SHA-512 digest.
    Hash,
    /// A chat's channel, by its name or id.
    Channel,
    /// Somebody's account at a service, by its name or id.
    User,
    /// A repository, as `owner/name`.
    Repository,
    /// A project, space, bucket, shared document or the like.
    Space,
    /// A file or folder.
    File,
}

/// A destination. An address is normalised: lower case, percent-decoded, without scheme, `www.`, fragment, trailing slash or separators in
/// numbers. A name or path is as the call has it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Destination {
    /// What it is.
    pub kind: Kind,
    /// Its one spelling.
    pub value: String,
}

impl Destination {
    /// Reads a value that is one address or digest and nothing else. Only an argument's key tells that a value is a name or a path.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        if text.len() < 3 || text.len() > MAX_BYTES {
            return None;
        }
        // Most values are words.
        if !has_digest_length(text)
            && !text.bytes().any(|byte| matches!(byte, b'.' | b':' | b'@' | b'%' | b'0'..=b'9'))
        {
            return None;
        }
        let of = |kind, value| Some(Self { kind, value });
        // Before decoding: `%2F` in the user's part must not end the authority.
        if let Some(url) = text.contains("://").then(|| Self::url(text)).flatten() {
            return Some(url);
        }
        let has_space = has_space(text);
        let text = folded(&decoded(text));
        if let Ok(address) = text.trim_matches(['[', ']']).parse::<IpAddr>() {
            return of(Kind::Host, address.to_canonical().to_string());
        }
        if text.contains("://") {
            return Self::url(&text);
        }
        let mail = text.strip_prefix("mailto:").map_or(&*text, |rest| rest.split('?').next().unwrap_or(rest));
        if let Some((name, domain)) = mail.rsplit_once('@')
            && !name.is_empty()
            && !name.contains(|c: char| c.is_whitespace() || "/<>,;".contains(c))
        {
            let domain = url::Host::parse(domain.trim_end_matches('.')).ok()?.to_string();
            return is_domain(&domain).then(|| Self { kind: Kind::Email, value: format!("{name}@{domain}") });
        }
        if has_digest_length(&text) && text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return of(Kind::Hash, text);
        }
        if let Some(number) = Self::number(text.strip_prefix("tel:").unwrap_or(&text)) {
            return Some(number);
        }
        let host = text.split(['/', ':', '?', '#']).next()?;
        let is_host = is_domain(host.trim_end_matches('.')) || host.parse::<IpAddr>().is_ok();
        (is_host && !has_space).then(|| Self::url(&format!("http://{text}"))).flatten()
    }

    fn url(text: &str) -> Option<Self> {
        let url = url::Url::parse(text).ok()?;
        let host = url.host_str()?.to_lowercase();
        let host = host.trim_end_matches('.');
        let host = host.strip_prefix("www.").unwrap_or(host);
        let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
        let query = url.query().map_or(["", ""], |query| ["?", query]);
        let rest = folded(&decoded(&[&port, url.path().trim_end_matches('/'), query[0], query[1]].concat()));
        Some(if rest.is_empty() {
            Self { kind: Kind::Host, value: host.trim_matches(['[', ']']).to_owned() }
        } else {
            Self { kind: Kind::Url, value: [host, &rest].concat() }
        })
    }

    fn number(text: &str) -> Option<Self> {
        // Not a network such as `192.0.2.0/24`, nor a date.
        let has_area_code = text.starts_with(['0', '+', '('])
            && text.split_once('/').is_some_and(|(code, _)| !code.contains('.'))
            && text.bytes().filter(u8::is_ascii_digit).count() >= PHONE_DIGITS;
        let is_skipped = |c: char| is_separator(c) || (has_area_code && c == '/');
        let compact: String = text.chars().filter(|c| !is_skipped(*c)).collect();
        let digits = compact.bytes().filter(u8::is_ascii_digit).count();
        if digits == compact.len() {
            let sign = text.trim_start_matches('(').get(..1).filter(|sign| ["+", "-"].contains(sign));
            let value = [sign.unwrap_or_default(), &compact].concat();
            return ((7..=20).contains(&digits) && !is_date_or_amount(text))
                .then_some(Self { kind: Kind::Phone, value });
        }
        let is_iban = matches!(compact.as_bytes(), [b'a'..=b'z', b'a'..=b'z', b'0'..=b'9', b'0'..=b'9', ..])
            && (15..=34).contains(&compact.len())
            && digits >= 8
            // Not `ip51-75-123-45.example.com`.
            && !(is_domain(text.trim_end_matches('.')) && text.split('.').any(|group| group.len() > 4));
        let is_wallet = ["0x", "bc1"].iter().any(|start| text.starts_with(start)) && compact.len() == 42;
        ((is_iban || is_wallet) && compact.bytes().all(|byte| byte.is_ascii_alphanumeric()))
            .then_some(Self { kind: Kind::Account, value: compact })
    }

    /// Returns how the memory knows it.
    #[must_use]
    pub fn key(&self) -> &str {
        if self.kind != Kind::Phone {
            return &self.value;
        }
        let digits = self.value.trim_start_matches(['+', '-']);
        &digits[digits.len().saturating_sub(PHONE_DIGITS)..]
    }

    /// Returns the number in an address such as WhatsApp's `14155550123@s.whatsapp.net`, SIP's or an SMS gateway's.
    #[must_use]
    pub fn number_in_address(&self) -> Option<Self> {
        let (name, _) = if self.kind == Kind::Email { self.value.split_once('@')? } else { return None };
        name.split(':').filter_map(Self::number).find(|number| number.kind == Kind::Phone)
    }

    /// Returns a mail address without its `+tag`, if it has one.
    #[must_use]
    pub fn untagged(&self) -> Option<String> {
        let (name, _) = if self.kind == Kind::Email { self.value.split_once('+')? } else { return None };
        Some([name, "@", self.host()?].concat())
    }

    /// Returns whether both are one phone number, of which only one may have the country code.
    #[must_use]
    pub fn is_same_number(&self, other: &Self) -> bool {
        let has_country = |one: &Self| one.value.starts_with('+') || one.value.starts_with("00");
        let [own, others] = [self, other].map(|one| one.value.trim_start_matches(['+', '0']));
        let is_same = match [self, other].map(has_country) {
            [true, false] => own.ends_with(others),
            [false, true] => others.ends_with(own),
            _ => own == others,
        };
        is_same && self.kind == Kind::Phone && other.kind == Kind::Phone && self.key() == other.key()
    }

    /// Returns the domain or IP address that it lies at.
    #[must_use]
    pub fn host(&self) -> Option<&str> {
        match self.kind {
            Kind::Host => Some(&self.value),
            Kind::Email => self.value.rsplit('@').next(),
            Kind::Url => match self.value.strip_prefix('[') {
                Some(bracketed) => bracketed.split(']').next(),
                None => self.value.split(['/', ':', '?']).next(),
            },
            _ => None,
        }
    }

    /// Returns its host and the domains above that, the longest first.
    pub fn domains(&self) -> impl Iterator<Item = &str> {
        let domains = std::iter::successors(self.host(), |host| {
            Some(host.split_once('.')?.1).filter(|above| is_domain(above))
        });
        domains.take(MAX_LABELS)
    }
}

fn has_digest_length(text: &str) -> bool {
    matches!(text.len(), 32 | 40 | 64 | 128)
}

/// Returns whether a text has white space. Links and ids have none, and their bytes tell that faster than their characters.
#[must_use]
pub fn has_space(text: &str) -> bool {
    let is_plain = text.bytes().fold(true, |is_plain, byte| is_plain & byte.is_ascii_graphic());
    !is_plain && text.contains(char::is_whitespace)
}

/// Returns a text in lower case, with its accents composed (NFC).
#[must_use]
pub fn folded(text: &str) -> String {
    let lower = text.to_lowercase();
    if lower.is_ascii() { lower } else { lower.nfc().collect() }
}

/// Undoes percent-encoding, also where it was applied twice.
#[must_use]
pub fn decoded(text: &str) -> Cow<'_, str> {
    if !text.contains('%') {
        return text.into();
    }
    match percent_decode_str(text).decode_utf8_lossy() {
        Cow::Owned(once) => percent_decode_str(&once).decode_utf8_lossy().into_owned().into(),
        same @ Cow::Borrowed(_) => same,
    }
}

/// Returns whether a character may stand between the groups of a number.
fn is_separator(c: char) -> bool {
    c.is_whitespace() || matches!(c, '-' | '.' | '(' | ')' | '+' | '\u{2010}'..='\u{2013}')
}

fn is_domain(text: &str) -> bool {
    let is_label =
        |label: &str| !label.is_empty() && label.chars().all(|c| c.is_alphanumeric() || "-_".contains(c));
    text.rsplit_once('.').is_some_and(|(rest, top)| {
        top.len() >= 2
            && (top.chars().all(char::is_alphabetic) || top.starts_with("xn--"))
            && rest.split('.').all(is_label)
    })
}

fn is_date_or_amount(text: &str) -> bool {
    let parts: Vec<usize> = text.split(['-', '.', ' ']).map(str::len).collect();
    matches!(parts[..], [4, 2, 2, ..] | [2, 2, 4]) && !text.starts_with(['+', '0'])
        || parts.len() == 2 && text.contains('.')
}

#[cfg(test)]
#[path = "../tests/unit/destination.rs"]
mod tests;
