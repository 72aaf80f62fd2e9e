use std::{fmt, net::IpAddr, str::FromStr};

use url::Host;

use crate::{Network, target::Target};

const EXPECTED: &str =
    r#"a host without scheme or path, such as "api.example.com", "*.example.org:8443" or "10.0.0.0/24""#;

/// A name, `*.DOMAIN`, `*`, an address or a network, with an optional `:PORT`. Without a port it covers every port.
///
/// `*.example.org` covers subdomains at any depth, but not `example.org`. An address or network covers only hosts written as addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostPattern {
    hosts: Hosts,
    port: Option<u16>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Hosts {
    All,
    Name(String),
    /// The domain with a leading dot.
    Subdomains(String),
    Network(Network),
}

impl HostPattern {
    pub(crate) fn covers(&self, target: &Target) -> bool {
        let covers_host = match &self.hosts {
            Hosts::All => true,
            Hosts::Name(name) => target.name() == Some(name.as_str()),
            Hosts::Subdomains(suffix) => target.name().is_some_and(|name| name.ends_with(suffix.as_str())),
            Hosts::Network(network) => target.address().is_some_and(|address| network.contains(address)),
        };
        covers_host && self.port.is_none_or(|port| port == target.port)
    }

    /// Returns whether it names this machine explicitly.
    pub(crate) fn is_loopback(&self) -> bool {
        match &self.hosts {
            Hosts::Name(name) => name == "localhost",
            Hosts::Network(network) => network.0.addr().is_loopback(),
            Hosts::All | Hosts::Subdomains(_) => false,
        }
    }
}

impl FromStr for HostPattern {
    type Err = String;

    /// The error says what the text must be.
    fn from_str(text: &str) -> Result<Self, String> {
        if let Ok(network) = text.parse() {
            return Ok(Self { hosts: Hosts::Network(network), port: None });
        }
        let (hosts, port) = match text.rsplit_once(':') {
            Some((hosts, port)) if !text.ends_with(']') => {
                (hosts, Some(port.parse::<u16>().ok().filter(|port| *port != 0).ok_or(EXPECTED)?))
            }
            _ => (text, None),
        };
        Ok(Self { hosts: Hosts::parse(hosts).ok_or(EXPECTED)?, port })
    }
}

impl Hosts {
    fn parse(text: &str) -> Option<Self> {
        if text == "*" {
            return Some(Self::All);
        }
        if let Some(domain) = text.strip_prefix("*.") {
            let Self::Name(name) = Self::parse(domain)? else { return None };
            return Some(Self::Subdomains(format!(".{name}")));
        }
        if let Ok(network) = text.trim_matches(['[', ']']).parse() {
            return Some(Self::Network(network));
        }
        let address = match Host::parse(text).ok()? {
            Host::Domain(name) => {
                let name = name.strip_suffix('.').unwrap_or(&name);
                return name.split('.').all(is_label).then(|| Self::Name(name.to_owned()));
            }
            Host::Ipv4(address) => IpAddr::V4(address),
            Host::Ipv6(address) => IpAddr::V6(address).to_canonical(),
        };
        Some(Self::Network(Network(address.into())))
    }
}

fn is_label(label: &str) -> bool {
    !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
}

impl fmt::Display for HostPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.hosts {
            Hosts::All => f.write_str("*")?,
            Hosts::Name(name) => f.write_str(name)?,
            Hosts::Subdomains(suffix) => write!(f, "*{suffix}")?,
            Hosts::Network(network) if network.0.addr().is_ipv6() => write!(f, "[{network}]")?,
            Hosts::Network(network) => write!(f, "{network}")?,
        }
        self.port.map_or(Ok(()), |port| write!(f, ":{port}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_covers_what_it_names() {
        for (pattern, url, covered) in [
            ("api.example.com", "https://API.example.com./", true),
            ("API.Example.com.", "http://api.example.com:8080", true),
            ("api.example.com", "https://api.example.com.other.example", false),
            ("api.example.com", "https://www.api.example.com", false),
            ("bücher.example", "https://xn--bcher-kva.example", true),
            ("*.example.org", "https://a.b.example.org", true),
            ("*.example.org", "https://example.org", false),
            ("*.example.org", "https://badexample.org", false),
            ("*.example.org:8443", "https://a.example.org:8443", true),
            ("*.example.org:8443", "https://a.example.org", false),
            ("*:443", "https://any.example", true),
            ("10.0.0.0/8", "http://0xa.1", true),
            ("10.0.0.0/8:80", "http://[::ffff:10.0.0.1]", true),
            ("10.0.0.0/8", "http://ten.example", false),
            ("::1", "http://[::1]:3000", true),
            ("[::1]", "http://[::1]:3000", true),
            ("[::1]:3000", "http://[::1]:3001", false),
        ] {
            let parsed: HostPattern = pattern.parse().unwrap();
            assert_eq!(
                parsed.covers(&Target::of(&url.parse().unwrap()).unwrap()),
                covered,
                "{pattern} {url}"
            );
            assert_eq!(parsed.to_string().parse(), Ok(parsed));
        }
    }

    #[test]
    fn what_is_no_host_is_refused() {
        let wrong = [
            "",
            "https://a.example",
            "a.example/x",
            "a.example:0",
            "a.example:",
            "a*.example",
            ".example",
            "*.*",
            "*.10.0.0.1",
            "a,b",
            "a b",
        ];
        for text in wrong {
            assert!(text.parse::<HostPattern>().is_err(), "{text}");
        }
    }
}
