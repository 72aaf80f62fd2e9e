//! What one entry of a feed turns out to be, and how a value is read when the feed states its type.

use super::{indicator::Indicator, text::compact};

/// MISP's types for the digests that calls can carry.
const DIGESTS: [&str; 10] = [
    "md5",
    "sha1",
    "sha256",
    "sha512",
    "sha512/256",
    "sha3-256",
    "sha3-512",
    "x509-fingerprint-md5",
    "x509-fingerprint-sha1",
    "x509-fingerprint-sha256",
];
/// Parts of the names that providers give to types that no call carries.
const OTHER_TYPES: [&str; 22] = [
    "attachment",
    "bitcoin",
    "btc",
    "cve",
    "filename",
    "filepath",
    "imphash",
    "ja3",
    "mutex",
    "osquery",
    "pdb",
    "pehash",
    "registry",
    "regkey",
    "sigma",
    "snort",
    "ssdeep",
    "subject",
    "tlsh",
    "useragent",
    "vulnerability",
    "yara",
];

/// A line, row, record or attribute, or one alternative of a pattern.
pub(super) enum Entry {
    /// It lists these indicators, at least one.
    Listed(Vec<Indicator>),
    /// It is of a type that no call carries, such as a registry key.
    Other,
    /// It should list something, but can't be used. The text says why, and follows the entry in a sentence.
    Skipped(&'static str),
}

/// The type that a feed states for a value.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Type {
    Address,
    Name,
    Url,
    Email,
    Digest,
}

impl Entry {
    pub(super) const UNUSABLE: Self =
        Self::Skipped("has no address, network, domain, URL or hash, or one that is too broad");

    pub(super) fn of(indicators: impl IntoIterator<Item = Indicator>) -> Self {
        let indicators = Vec::from_iter(indicators);
        if indicators.is_empty() { Self::UNUSABLE } else { Self::Listed(indicators) }
    }

    /// Reads the value of a MISP attribute. Returns nothing for a type that no call carries.
    ///
    /// Source: the attribute types that misp-stix maps (`misp2stix/misp_to_stix2.py`).
    pub(super) fn of_attribute(kind: &str, value: &str) -> Option<Self> {
        let first = value.split('|').next().unwrap_or(value);
        let last = value.rsplit('|').next().unwrap_or(value);
        let found = match kind {
            "ip-src" | "ip-dst" => Type::Address.read(value),
            // The address of a `domain|ip` may serve other domains too.
            "domain" | "hostname" | "domain|ip" => Type::Name.read(first),
            "ip-src|port" | "ip-dst|port" | "hostname|port" => Indicator::service(first, last),
            "url" | "uri" if !value.starts_with('/') => Type::Url.read(value),
            "url" | "uri" => return Some(Self::Other),
            "email" | "email-src" | "email-dst" | "email-reply-to" => Type::Email.read(value),
            "malware-sample" => Type::Digest.read(last),
            _ if DIGESTS.contains(&kind.trim_start_matches("filename|")) => Type::Digest.read(last),
            _ => return None,
        };
        Some(Self::of(found))
    }

    /// Reads a record's value. Its type is in the provider's own words, and may be empty or a category such as `phishing`.
    pub(super) fn of_record(kind: &str, value: &str) -> Self {
        // MISP's `link`, always in lower case, points at a report. In a sheet the word means a URL.
        let kind = if matches!(kind, "Link" | "LINK") { "url" } else { kind };
        Self::of_attribute(&kind.to_ascii_lowercase(), value).unwrap_or_else(|| {
            let kind = compact(kind);
            let is_other = OTHER_TYPES.iter().any(|part| kind.contains(part))
                || ["as", "asn", "comment", "link", "text"].contains(&kind.as_str());
            if is_other { Self::Other } else { Self::of(Indicator::parse(value)) }
        })
    }
}

impl Type {
    /// Returns the indicator if the value is of this type.
    pub(super) fn read(self, value: &str) -> Option<Indicator> {
        let value = if self == Self::Email { without_display_name(value) } else { value };
        match (self, Indicator::parse(value)?) {
            (Self::Address, network @ Indicator::Network(_)) => Some(network),
            (Self::Name, host) if !value.contains(['/', '@']) => Some(host),
            (Self::Url, Indicator::Domain(host)) => Some(Indicator::Exact(host)),
            (Self::Url, url) => Some(url),
            (Self::Email, address) if address.to_string().contains('@') => Some(address),
            (Self::Digest, digest) if value.trim().bytes().all(|byte| byte.is_ascii_hexdigit()) => {
                Some(digest)
            }
            _ => None,
        }
    }
}

/// Returns the address in `Eve <eve@mail.example>` or `eve@mail.example (Eve)`. A list of several stays whole, and so is skipped.
fn without_display_name(value: &str) -> &str {
    let value = value.trim();
    let commented = value.strip_suffix(')').and_then(|rest| rest.rsplit_once(" ("));
    let mailbox = commented.map_or(value, |(mailbox, _)| mailbox.trim_end());
    let Some((name, address)) = mailbox.strip_suffix('>').and_then(|rest| rest.rsplit_once('<')) else {
        return mailbox;
    };
    let mut unquoted = name.split('"').step_by(2);
    let is_list =
        unquoted.any(|part| part.contains('<') || (part.contains('@') && part.contains([',', ';'])));
    if is_list { value } else { address }
}
