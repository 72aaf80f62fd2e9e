//! What the heading of a column, or the key of a record, says about its values.

use super::text::compact;

/// What a column is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// The indicator, of any type: `ioc_value`.
    Value,
    /// An indicator of one type: `url`, `dst_ip`, `sha256_hash`.
    Typed,
    /// Only the content can tell.
    Unknown,
    /// Never an indicator, although it may look like one: `reference`, `reporter`, `file_name`.
    Descriptive,
    /// The type of the [`Role::Value`].
    Type,
    /// If false, the entry is withdrawn.
    Active,
    /// If true, the entry is withdrawn.
    Revoked,
    /// A word that may withdraw the entry: `action`, `status`.
    Status,
    /// When the entry ends.
    Expiry,
}

const VALUES: &str = "attributevalue indicator indicatorvalue ioc iocvalue observable observablevalue value";
const TYPES: &str = "attributetype indicatortype ioctype observabletype type";
const ACTIVE: &str = "active enabled toids";
/// As the heading of a flag, or as a status. `offline` is not among them, since such a site may come back.
const WITHDRAWN: &str = "allow allowed allowlist allowlisted benign clean deactivated deleted deprecated disabled expired \
    falsepos falsepositive fp harmless inactive noaction permit permitted removed retired revoked safe safelisted trusted \
    unblock unblocked whitelist whitelisted withdrawn";
/// Source of `action`: Microsoft Defender for Endpoint, "Manage indicators".
const STATUSES: &str = "action actiontype classification disposition expirationstatus indicatorstate indicatorstatus iocstatus \
    listtype reputation state status verdict";
/// `DataWykreslenia` is the date of removal in CERT Polska's list.
const EXPIRIES: &str = "datawykreslenia delete deleted deletion delisted expiration expire expired expires expiry removal removed \
    revocation revoked validthrough validto validuntil";
/// Words that only say that a column has a time, as in `ExpirationDateTime` and `expires_at_utc`.
const TIMES: &str = "at date datetime on time timestamp ts utc";
/// Whole headings, or their last words.
const TYPED: &str = "addr address cidr cidrblock domain domainname dstip email fqdn hash host hostname ip ipaddr \
    ipaddress ipport iprange ipv4 ipv6 md5 netblock network sha1 sha256 sha512 sourceaddress sourceip srcip subnet uri url";
/// With one of these words anywhere, a column is about somebody else than the threat.
const ABOUT_OTHERS: &str = "abuse allowlist analysis author contact detail details documentation feed homepage info link \
    links meta metadata nameserver permalink provider ptr rdns ref refs reference references referer referrer registrar \
    report reporter reverse screenshot sensor source submitter terms victim whitelist";
/// With one of these as its last word, a column describes the threat.
const DESCRIPTIONS: &str = "alias by category comment date description family file filename id imphash malware name note \
    notes reason signature tag tags time title user uuid version";

impl Role {
    pub(super) fn of(heading: &str) -> Self {
        let words = words(heading);
        let whole = words.concat();
        let last = words.last().map_or("", String::as_str);
        let by_whole_heading =
            [(VALUES, Self::Value), (TYPED, Self::Typed), (TYPES, Self::Type), (STATUSES, Self::Status)];
        let flag = whole.strip_prefix("is").unwrap_or(&whole);
        if let Some((_, role)) = by_whole_heading.into_iter().find(|(names, _)| is_among(&whole, names)) {
            role
        } else if is_among(flag, ACTIVE) {
            Self::Active
        } else if is_among(flag, WITHDRAWN) {
            Self::Revoked
        } else if is_expiry(&whole) {
            Self::Expiry
        } else if words.iter().any(|word| is_among(word, ABOUT_OTHERS)) || is_among(last, DESCRIPTIONS) {
            Self::Descriptive
        } else if is_among(last, TYPED) {
            Self::Typed
        } else {
            Self::Unknown
        }
    }

    /// Returns whether the heading says that its column holds indicators.
    pub(super) fn names_indicators(self) -> bool {
        matches!(self, Self::Value | Self::Typed)
    }

    pub(super) fn may_hold_indicators(self) -> bool {
        self.names_indicators() || self == Self::Unknown
    }
}

/// Returns whether a status says that its entry is no threat, or no longer one.
pub(super) fn is_withdrawn(status: &str) -> bool {
    is_among(&compact(status), WITHDRAWN)
}

/// Takes a heading without its separators, since some programs write `expirationtime`.
fn is_expiry(heading: &str) -> bool {
    let heading =
        ["date", "indicator", "ioc"].iter().find_map(|word| heading.strip_prefix(word)).unwrap_or(heading);
    let is_time = |rest: &str| rest.is_empty() || is_among(rest, TIMES);
    let is_times = |rest: &str| {
        is_time(rest) || TIMES.split(' ').any(|word| rest.strip_prefix(word).is_some_and(is_time))
    };
    EXPIRIES.split(' ').any(|name| heading.strip_prefix(name).is_some_and(is_times))
}

pub(super) fn is_among(word: &str, names: &str) -> bool {
    names.split(' ').any(|name| name == word)
}

/// Splits `dst_ip`, `DstIP` and `Dst IP` alike, into lower case.
pub(super) fn words(heading: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut previous = ' ';
    for c in heading.chars() {
        if c.is_uppercase() && !previous.is_uppercase() {
            spaced.push(' ');
        }
        spaced.push(if c.is_alphanumeric() { c.to_ascii_lowercase() } else { ' ' });
        previous = c;
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}
