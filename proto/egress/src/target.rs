use std::{fmt, net::IpAddr};

use url::{Host, Url};

/// The host and port of a connection. The URL parser has normalised the host: a name is in lower case, and `0x7f.1` is an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) host: Host,
    pub(crate) port: u16,
}

impl Target {
    pub(crate) fn of(url: &Url) -> Option<Self> {
        Some(Self { host: url.host()?.to_owned(), port: url.port_or_known_default()? })
    }

    /// Returns the address, if the host is written as one.
    pub(crate) fn address(&self) -> Option<IpAddr> {
        match self.host {
            Host::Domain(_) => None,
            Host::Ipv4(address) => Some(address.into()),
            Host::Ipv6(address) => Some(IpAddr::V6(address).to_canonical()),
        }
    }

    /// Returns the name without a final dot, if the host is written as one.
    pub(crate) fn name(&self) -> Option<&str> {
        let Host::Domain(name) = &self.host else { return None };
        Some(name.strip_suffix('.').unwrap_or(name))
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.host, self.port)
    }
}
