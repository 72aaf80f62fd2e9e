//! What the heading of a column, or the key of a record, says about its values.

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
    /// When the entry ends.
    Expiry,
}

const VALUES: &str = "attributevalue indicator indicatorvalue ioc iocvalue observable observablevalue value";
const TYPES: &str = "attributetype indicatortype ioctype observabletype type";
const ACTIVE: &str = "active enabled isactive toids";
const REVOKED: &str = "deleted falsepositive revoked whitelisted";
const EXPIRIES: &str = "expiration expirationdate expires expiresat expiry validuntil";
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
        let by_whole_heading = [
            (VALUES, Self::Value),
            (TYPED, Self::Typed),
            (TYPES, Self::Type),
            (ACTIVE, Self::Active),
            (REVOKED, Self::Revoked),
            (EXPIRIES, Self::Expiry),
        ];
        if let Some((_, role)) = by_whole_heading.into_iter().find(|(names, _)| is_among(&whole, names)) {
            role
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
