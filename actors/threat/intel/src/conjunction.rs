//! Turns the comparisons that a STIX pattern joins with `AND` into indicators, without widening them.
//!
//! A comparison is dropped only if it restates or describes the value that is kept. If it narrows the value in a way that no call shows,
//! as a subject narrows a sender, the whole conjunction is skipped.
//!
//! MISP's objects are the exception. It joins their attributes with `AND`, though each is marked for detection on its own.
//!
//! Source: STIX 2.1 §6, and the patterns that misp-stix writes (`misp2stix/misp_to_stix2.py`).

use super::{
    entry::{Entry, Type},
    indicator::Indicator,
    text::compact,
};

/// Of hosts times ports in one conjunction.
const MAX_SERVICES: usize = 256;
const DIGESTS: [&str; 7] = ["md5", "sha1", "sha256", "sha512", "sha512256", "sha3256", "sha3512"];
/// A URL's connection is one of these anyway.
const WEB_PROTOCOLS: [&str; 8] = ["http", "https", "ip", "ipv4", "ipv6", "ssl", "tcp", "tls"];
const MAIL_PROPERTIES: [&str; 6] = [
    "from_ref.value",
    "sender_ref.value",
    "to_refs.value",
    "cc_refs.value",
    "bcc_refs.value",
    "additional_header_fields.reply_to",
];
/// The object types of STIX and OpenCTI whose further properties no call carries. An unknown type may be a new spelling of a known one.
const OTHER_OBJECTS: [&str; 24] = [
    "artifact",
    "autonomous-system",
    "bank-account",
    "credential",
    "cryptocurrency-wallet",
    "cryptographic-key",
    "directory",
    "email-message",
    "email-mime-part-type",
    "file",
    "mac-addr",
    "media-content",
    "mutex",
    "payment-card",
    "persona",
    "phone-number",
    "process",
    "software",
    "text",
    "tracking-number",
    "user-account",
    "user-agent",
    "windows-registry-key",
    "x509-certificate",
];
const NARROWED: Entry =
    Entry::Skipped("has a condition that no call shows, and would be too broad without it");
const UNKNOWN: Entry = Entry::Skipped("compares an unknown property");

/// `path = value`.
#[derive(Clone, Copy)]
pub(super) struct Comparison<'a> {
    pub(super) path: &'a str,
    pub(super) value: &'a str,
}

/// What a comparison contributes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// A value of this type. For a host, the destination of a connection.
    Value(Type),
    /// The address or name that a connection comes from.
    Source,
    Port,
    SourcePort,
    /// The path or query of a URL.
    UrlPart,
    /// It restates or describes a value.
    Detail,
    /// A property that no call carries.
    Other,
    Unknown,
}

/// What `AND` means in a pattern.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Joint {
    /// All conditions hold, as STIX says.
    Conditions,
    /// They are the attributes of one of MISP's objects.
    Attributes,
}

struct Conjunction<'a>(Vec<(Role, &'a str)>);

/// Returns the entries that a conjunction stands for.
pub(super) fn entries(comparisons: &[Comparison<'_>], joint: Joint) -> Vec<Entry> {
    let attributes = if joint == Joint::Attributes { attributes(comparisons) } else { Vec::new() };
    if attributes.is_empty() { vec![entry(comparisons)] } else { attributes }
}

/// Reads an object's values one by one, as those of MISP's own format are read. Returns none if it has a URL, a port or a digest, which
/// the rest only describes.
fn attributes(comparisons: &[Comparison<'_>]) -> Vec<Entry> {
    let is_narrower = |role| {
        matches!(role, Role::Value(Type::Url | Type::Digest) | Role::UrlPart | Role::Port | Role::SourcePort)
    };
    let is_mail = comparisons.iter().any(|comparison| comparison.path.starts_with("email-message:"));
    if !is_mail && comparisons.iter().any(|comparison| is_narrower(comparison.role())) {
        return Vec::new();
    }
    let read = |comparison: &Comparison<'_>| match comparison.role() {
        _ if comparison.is_recipient() => Some(Entry::Other),
        Role::Value(_) | Role::Source => Some(entry(&[*comparison])),
        _ if comparison.path == "domain-name:resolves_to_refs.value" => {
            Some(Entry::of(Type::Name.read(comparison.value)))
        }
        _ => None,
    };
    comparisons.iter().filter_map(read).collect()
}

pub(super) fn entry(comparisons: &[Comparison<'_>]) -> Entry {
    let all =
        Conjunction(comparisons.iter().map(|comparison| (comparison.role(), comparison.value)).collect());
    let values = all.0.iter().filter(|(role, _)| matches!(role, Role::Value(_) | Role::Source)).count();
    if values == 0 {
        return if all.has(Role::Unknown) { UNKNOWN } else { Entry::Other };
    }
    // A digest identifies its file, whatever the file's name and size.
    if all.has(Role::Value(Type::Digest)) {
        return all.read(Type::Digest);
    }
    if all.has(Role::Other) || all.has(Role::Unknown) {
        return NARROWED;
    }
    let has_port = all.has(Role::Port) || all.has(Role::SourcePort);
    if all.has(Role::Value(Type::Email)) {
        // Of a sender and a recipient, one is the victim.
        return if values == 1 && !has_port { all.read(Type::Email) } else { NARROWED };
    }
    let parts = all.values(Role::UrlPart);
    if let Some(url) = all.values(Role::Value(Type::Url)).first() {
        let rest = after_host(url);
        let is_whole = parts.len() <= 2 && parts.iter().all(|part| rest.contains(part.trim_matches('/')));
        return if is_whole && !has_port && !all.has(Role::Source) { all.read(Type::Url) } else { NARROWED };
    }
    if parts.is_empty() { all.hosts() } else { NARROWED }
}

impl Comparison<'_> {
    fn is_recipient(&self) -> bool {
        let property = self.path.strip_prefix("email-message:");
        matches!(property, Some("to_refs.value" | "cc_refs.value" | "bcc_refs.value"))
    }

    fn role(&self) -> Role {
        let (object, property) = self.path.split_once(':').unwrap_or((self.path, ""));
        let is_digest =
            property.strip_prefix("hashes.").is_some_and(|name| DIGESTS.contains(&&*compact(name)));
        match (object, property) {
            ("file" | "artifact" | "x509-certificate", _) if is_digest => Role::Value(Type::Digest),
            // MISP has paths without a host.
            ("url", "value") if self.value.starts_with('/') => Role::Other,
            ("url", "value") => Role::Value(Type::Url),
            ("ipv4-addr" | "ipv6-addr", "value") => Role::Value(Type::Address),
            ("domain-name" | "hostname" | "x-opencti-hostname", "value")
            | ("domain-name", "x_misp_hostname")
            | ("network-traffic", "dst_ref.value") => Role::Value(Type::Name),
            ("email-addr", "value") => Role::Value(Type::Email),
            ("email-addr", "display_name") => Role::Other,
            ("email-message", _) if MAIL_PROPERTIES.contains(&property) => Role::Value(Type::Email),
            ("network-traffic", "src_ref.value") => Role::Source,
            ("network-traffic", "dst_port") | ("domain-name", "x_misp_port") => Role::Port,
            ("network-traffic", "src_port") => Role::SourcePort,
            ("network-traffic", "src_ref.type" | "dst_ref.type" | "start" | "end")
            | ("domain-name", "resolves_to_refs.value" | "resolves_to_refs.type") => Role::Detail,
            ("url", "x_misp_resource_path" | "x_misp_query_string") => Role::UrlPart,
            ("url" | "domain-name", _) if property.starts_with("x_misp_") => Role::Detail,
            ("network-traffic", "protocols") if WEB_PROTOCOLS.contains(&&*compact(self.value)) => {
                Role::Detail
            }
            ("network-traffic", _) if property == "protocols" || property.starts_with("extensions.") => {
                Role::Other
            }
            _ if OTHER_OBJECTS.contains(&object) => Role::Other,
            _ => Role::Unknown,
        }
    }
}

impl<'a> Conjunction<'a> {
    fn has(&self, role: Role) -> bool {
        self.0.iter().any(|(found, _)| *found == role)
    }

    fn values(&self, role: Role) -> Vec<&'a str> {
        self.0.iter().filter(|(found, _)| *found == role).map(|(_, value)| *value).collect()
    }

    fn read(&self, kind: Type) -> Entry {
        Entry::of(self.values(Role::Value(kind)).into_iter().filter_map(|value| kind.read(value)))
    }

    /// Reads one end of a connection, with its ports. MISP joins the several hosts or ports of one object with `AND`.
    fn hosts(&self) -> Entry {
        let addresses = self.values(Role::Value(Type::Address));
        if addresses.iter().any(|address| Type::Address.read(address).is_none()) {
            return Entry::UNUSABLE;
        }
        let destinations = [addresses, self.values(Role::Value(Type::Name))].concat();
        let is_source = self.has(Role::Source);
        // Of the two ends, one is the victim.
        if is_source && !destinations.is_empty() {
            return NARROWED;
        }
        let hosts = if is_source { self.values(Role::Source) } else { destinations };
        let ports = self.values(if is_source { Role::SourcePort } else { Role::Port });
        let has_only_other_port = ports.is_empty() && (self.has(Role::Port) || self.has(Role::SourcePort));
        if has_only_other_port || hosts.len() * ports.len().max(1) > MAX_SERVICES {
            return NARROWED;
        }
        let mut found = Vec::new();
        for host in narrowest(&hosts) {
            if ports.is_empty() {
                found.extend(Type::Address.read(host).or_else(|| Type::Name.read(host)));
            }
            found.extend(ports.iter().filter_map(|port| Indicator::service(host, port)));
        }
        Entry::of(found)
    }
}

/// Returns a URL's path and query.
fn after_host(url: &str) -> &str {
    let without_scheme = url.split_once("://").map_or(url, |(_, rest)| rest);
    without_scheme.find(['/', '?']).map_or("", |start| &without_scheme[start..])
}

/// Leaves out the addresses if there is a name, since they may serve other names, and a domain if there is a name below it.
fn narrowest<'a>(hosts: &[&'a str]) -> Vec<&'a str> {
    let names = Vec::from_iter(hosts.iter().copied().filter(|host| Type::Address.read(host).is_none()));
    if names.is_empty() {
        return hosts.to_vec();
    }
    let lowered = Vec::from_iter(names.iter().map(|name| name.to_lowercase()));
    let is_parent = |name: &str| {
        let suffix = format!(".{}", name.to_lowercase());
        lowered.iter().any(|other| other.ends_with(&suffix))
    };
    names.into_iter().filter(|name| !is_parent(name)).collect()
}
