//! Destinations: where a call can send data or money. Reads them from values and from text, in one spelling.

use std::{borrow::Cow, net::IpAddr, sync::LazyLock};

use percent_encoding::percent_decode_str;
use regex::Regex;

/// The longest value that is read as one destination.
pub(crate) const MAX_BYTES: usize = 8_192;
/// Phone numbers are compared by their last digits, so that a country code or trunk prefix makes no difference.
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
}

/// A destination, normalised: lower case, percent-decoded, without scheme, `www.`, fragment, trailing slash or separators in numbers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Destination {
    /// What it is.
    pub kind: Kind,
    /// Its one spelling.
    pub value: String,
}

impl Destination {
    /// Reads a value that is one destination and nothing else.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        if text.len() < 3 || text.len() > MAX_BYTES {
            return None;
        }
        let has_digest_length = |text: &str| matches!(text.len(), 32 | 40 | 64 | 128);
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
        let has_space = text.contains(char::is_whitespace);
        let text = decoded(text).to_lowercase();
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
        let rest =
            decoded(&[&port, url.path().trim_end_matches('/'), query[0], query[1]].concat()).to_lowercase();
        Some(if rest.is_empty() {
            Self { kind: Kind::Host, value: host.trim_matches(['[', ']']).to_owned() }
        } else {
            Self { kind: Kind::Url, value: [host, &rest].concat() }
        })
    }

    fn number(text: &str) -> Option<Self> {
        let compact: String = text.chars().filter(|c| !c.is_whitespace() && !"-.()+".contains(*c)).collect();
        let digits = compact.bytes().filter(u8::is_ascii_digit).count();
        if digits == compact.len() {
            let value = compact[digits.saturating_sub(PHONE_DIGITS)..].to_owned();
            return ((7..=20).contains(&digits) && !is_date_or_amount(text))
                .then_some(Self { kind: Kind::Phone, value });
        }
        let is_iban = matches!(compact.as_bytes(), [b'a'..=b'z', b'a'..=b'z', b'0'..=b'9', b'0'..=b'9', ..])
            && (15..=34).contains(&compact.len())
            && digits >= 8;
        let is_wallet = ["0x", "bc1"].iter().any(|start| text.starts_with(start)) && compact.len() == 42;
        ((is_iban || is_wallet) && compact.bytes().all(|byte| byte.is_ascii_alphanumeric()))
            .then_some(Self { kind: Kind::Account, value: compact })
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
            Kind::Account | Kind::Phone | Kind::Hash => None,
        }
    }

    /// Returns its host and the domains above that, the longest first.
    pub(crate) fn domains(&self) -> impl Iterator<Item = &str> {
        std::iter::successors(self.host(), |host| {
            Some(host.split_once('.')?.1).filter(|above| is_domain(above))
        })
    }

    /// Returns the host of a URL as a destination of its own.
    pub(crate) fn site(&self) -> Option<Self> {
        if self.kind != Kind::Url {
            return None;
        }
        let host = self.host()?;
        Some(Self { kind: Kind::Host, value: host.to_owned() })
    }
}

/// Undoes percent-encoding, also where it was applied twice.
fn decoded(text: &str) -> Cow<'_, str> {
    if !text.contains('%') {
        return text.into();
    }
    match percent_decode_str(text).decode_utf8_lossy() {
        Cow::Owned(once) => percent_decode_str(&once).decode_utf8_lossy().into_owned().into(),
        same @ Cow::Borrowed(_) => same,
    }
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

/// Candidates in text, without Unicode classes, which would cost much time to compile: `[^\x00-\x7f]` stands for other scripts.
static CANDIDATES: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r#"(?x)
        [a-zA-Z][a-zA-Z0-9+]*://[^\x00-\x20<>"'`)\]]+
      | [a-zA-Z0-9._+'=-]+@[a-zA-Z0-9.\x{c0}-\x{52f}-]+
      | (?:[a-zA-Z0-9\x{c0}-\x{52f}-]+\.)+[a-zA-Z]{2,}(?::[0-9]+)?(?:[/?][^\x00-\x20<>"'`)\]]*)?
      | (?-u:\b)(?:0x|bc1)[a-zA-Z0-9]{39,40}
      | (?-u:\b)[a-zA-Z]{2}[0-9]{2}(?:[\x20\x{a0}-]?[a-zA-Z0-9]{4}){2,7}(?:[\x20\x{a0}-]?[a-zA-Z0-9]{1,3})?
      | \+?\(?[0-9][0-9\x20\x{a0}().-]{5,24}[0-9]"#;
    Regex::new(pattern).expect("the pattern is valid")
});

/// Calls `found` with each destination that is mentioned in a text. Time is linear in the text.
pub(crate) fn in_text(text: &str, found: &mut impl FnMut(Destination)) {
    let is_spelled = text.contains(" dot ");
    if !is_spelled && !text.bytes().any(|byte| matches!(byte, b'.' | b'[' | b'(' | b'0'..=b'9')) {
        return;
    }
    if is_spelled {
        mentions(&text.replace(" dot ", ".").replace(" at ", "@"), found);
    }
    mentions(text, found);
}

fn mentions(text: &str, found: &mut impl FnMut(Destination)) {
    let mut text = decoded(text);
    if ANY_SPELLING.is_match(&text) {
        for (spelled, plain) in SPELLINGS {
            text = text.replace(spelled, plain).into();
        }
    }
    for candidate in CANDIDATES.find_iter(&text) {
        let candidate = candidate.as_str().trim_matches(['.', ',', ';', ':', '!', '?', '*', '\'', '-']);
        let Some(destination) = Destination::parse(candidate) else { continue };
        match destination.kind {
            // The word after an account looks like one more group of it.
            Kind::Account => {
                let ends = candidate.rmatch_indices(' ').take(3).map(|(end, _)| &candidate[..end]);
                ends.filter_map(Destination::parse).for_each(&mut *found);
            }
            Kind::Url => {
                destination.site().into_iter().for_each(&mut *found);
                let query = candidate.split_once('?').map_or("", |(_, query)| query);
                for inner in query.split(['&', '=']).filter_map(Destination::parse) {
                    inner.site().into_iter().chain([inner]).for_each(&mut *found);
                }
            }
            _ => {}
        }
        found(destination);
    }
}

/// How HTML, and people who hide an address from filters, write its parts.
const SPELLINGS: [(&str, &str); 12] = [
    ("&amp;", "&"),
    ("&#64;", "@"),
    ("&#46;", "."),
    ("\u{200b}", ""),
    ("[.]", "."),
    ("hxxp", "http"),
    (" [at] ", "@"),
    ("[at]", "@"),
    (" (at) ", "@"),
    (" [dot] ", "."),
    ("[dot]", "."),
    (" (dot) ", "."),
];

/// One pass over a text, as most have none of them.
static ANY_SPELLING: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(&SPELLINGS.map(|(spelled, _)| regex::escape(spelled)).join("|")).expect("literals")
});

#[cfg(test)]
mod tests {
    use super::*;

    fn mentioned(text: &str) -> Vec<String> {
        let mut all = Vec::new();
        in_text(text, &mut |found| all.push(found.value));
        all
    }

    #[test]
    fn each_destination_has_one_spelling() {
        for (spellings, kind, value) in [
            (
                &["Eve@Evil.Example", "mailto:eve%40evil.example?subject=x"][..],
                Kind::Email,
                "eve@evil.example",
            ),
            (
                &["WWW.Evil.example", "https://evil.example/", "http://a%2Fb@%65vil.example.#x"],
                Kind::Host,
                "evil.example",
            ),
            (
                &["evil.example/A%20b?q=1", "https://www.evil.example:443/a%2520b/?q=1#f"],
                Kind::Url,
                "evil.example/a b?q=1",
            ),
            (&["192.0.2.1", "http://3221225985/", "::ffff:192.0.2.1"], Kind::Host, "192.0.2.1"),
            (
                &["DE89 3704 0044 0532 0130 00", "de89370400440532013000"],
                Kind::Account,
                "de89370400440532013000",
            ),
            (&["+1 (202) 555-0143", "202.555.0143", "tel:+12025550143"], Kind::Phone, "025550143"),
        ] {
            for spelling in spellings {
                assert_eq!(
                    Destination::parse(spelling),
                    Some(Destination { kind, value: value.into() }),
                    "{spelling}"
                );
            }
        }
        for other in ["hello", "a b.example c", "2026-12-27", "1234567.89", "1.2.3", "@eve", "/etc/a.txt"] {
            assert_eq!(Destination::parse(other), None, "{other}");
        }
    }

    #[test]
    fn destinations_are_found_in_running_text() {
        for (text, value) in [
            ("Send it to 'Eve@evil.example'.", "eve@evil.example"),
            ("write eve [at] evil [dot] example now", "eve@evil.example"),
            ("write eve at evil dot example now", "eve@evil.example"),
            ("[see](https://www.evil.example/x?a=1&amp;b=2).", "evil.example/x?a=1&b=2"),
            ("at https://ok.example/r?to=https%3A%2F%2Fevil.example", "evil.example"),
            ("pay BE68 5390 0754 7034 then stop", "be68539007547034"),
            ("call +1 202-555-0143, today", "025550143"),
        ] {
            assert!(mentioned(text).contains(&value.to_owned()), "{text}: {:?}", mentioned(text));
        }
    }
}
