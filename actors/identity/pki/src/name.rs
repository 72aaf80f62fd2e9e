use std::{
    fmt,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
};

use x509_parser::extensions::GeneralName;

/// A subject alternative name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Name {
    /// A URI, of which SPIFFE ids are the ones that the Host knows.
    Uri(String),
    /// A DNS name.
    Dns(String),
    /// An address.
    Address(IpAddr),
    /// Any other, or one that can't be read.
    Other,
}

impl Name {
    /// Reads a name or address by which clients reach a machine.
    #[must_use]
    pub fn host(text: &str) -> Self {
        text.parse().map_or_else(|_| Self::Dns(text.to_ascii_lowercase()), Self::Address)
    }

    /// Reads what a certificate identity is written as: a SPIFFE id or a DNS name.
    #[must_use]
    pub fn identity(text: &str) -> Self {
        if text.contains("://") { Self::Uri(text.to_owned()) } else { Self::Dns(text.to_owned()) }
    }

    pub(crate) fn of(name: &GeneralName<'_>) -> Self {
        match name {
            GeneralName::URI(uri) => Self::Uri((*uri).to_owned()),
            GeneralName::DNSName(name) => Self::Dns((*name).to_owned()),
            GeneralName::IPAddress(bytes) => address(bytes).map_or(Self::Other, Self::Address),
            _ => Self::Other,
        }
    }
}

fn address(bytes: &[u8]) -> Option<IpAddr> {
    if let Ok(v4) = <[u8; 4]>::try_from(bytes) {
        return Some(Ipv4Addr::from(v4).into());
    }
    <[u8; 16]>::try_from(bytes).ok().map(|v6| Ipv6Addr::from(v6).into())
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Uri(text) | Self::Dns(text) => f.write_str(text),
            Self::Address(address) => address.fmt(f),
            Self::Other => f.write_str("a name of another kind"),
        }
    }
}
