use std::{
    fmt,
    net::{IpAddr, Ipv6Addr},
};

use super::{InvalidUrl, parameters::Parameters};

const PORT: u16 = 5432;
/// Where the packages of Debian and Red Hat put the socket.
const SOCKET_DIRECTORY: &str = "/var/run/postgresql";

/// One of a URL's servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Host {
    Tcp {
        /// What the certificate must name.
        name: String,
        /// Where to connect, if the name is not to be resolved.
        address: Option<IpAddr>,
        port: u16,
    },
    Socket {
        directory: String,
        port: u16,
    },
}

impl Host {
    pub(super) fn is_local(&self) -> bool {
        match self {
            Self::Tcp { address: Some(address), .. } => address.is_loopback(),
            Self::Tcp { name, .. } => name == "localhost",
            Self::Socket { .. } => true,
        }
    }

    fn new(name: &str, address: &str, port: &str) -> Result<Self, InvalidUrl> {
        let port = read_port(port)?;
        if !address.is_empty() {
            let invalid = |_| InvalidUrl::new("hostaddr must be an IP address");
            let name = read_name(if name.is_empty() { address } else { name })?;
            return Ok(Self::Tcp { name, address: Some(address.parse::<IpAddr>().map_err(invalid)?), port });
        }
        if name.is_empty() {
            return Ok(Self::Socket { directory: SOCKET_DIRECTORY.into(), port });
        }
        if name.starts_with('/') {
            return Ok(Self::Socket { directory: name.into(), port });
        }
        Ok(Self::Tcp { name: read_name(name)?, address: name.parse().ok(), port })
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp { name, port, .. } if name.contains(':') => write!(f, "[{name}]:{port}"),
            Self::Tcp { name, port, .. } => write!(f, "{name}:{port}"),
            Self::Socket { directory, port } => {
                write!(f, "{}/.s.PGSQL.{port}", aesp_proto::printable_line(directory))
            }
        }
    }
}

/// Pairs the lists in `host`, `hostaddr` and `port`. A single port is that of all hosts.
pub(super) fn read(parameters: &Parameters) -> Result<Vec<Host>, InvalidUrl> {
    let names = list(parameters, "host");
    let addresses = list(parameters, "hostaddr");
    let ports = list(parameters, "port");
    let count = names.len().max(addresses.len()).max(1);
    if !names.is_empty() && !addresses.is_empty() && names.len() != addresses.len() {
        return Err(InvalidUrl::new("hostaddr must have one address for each host"));
    }
    if ports.len() > 1 && ports.len() != count {
        return Err(InvalidUrl::new("port must have one number, or one for each host"));
    }
    let host = |index: usize| {
        let name = names.get(index).copied().unwrap_or_default();
        let address = addresses.get(index).copied().unwrap_or_default();
        let port = ports.get(index).or(ports.first()).copied().unwrap_or_default();
        Host::new(name, address, port)
    };
    (0..count).map(host).collect()
}

fn list<'a>(parameters: &'a Parameters, name: &str) -> Vec<&'a str> {
    parameters.get(name).map(|list| list.split(',').collect()).unwrap_or_default()
}

fn read_name(name: &str) -> Result<String, InvalidUrl> {
    let is_name = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte));
    if is_name || name.parse::<Ipv6Addr>().is_ok() {
        return Ok(name.to_owned());
    }
    Err(InvalidUrl::new("a host must be a name, an IP address, or the absolute path of a socket's directory"))
}

fn read_port(port: &str) -> Result<u16, InvalidUrl> {
    match port.parse::<u16>() {
        Ok(number) if number > 0 => Ok(number),
        _ if port.is_empty() => Ok(PORT),
        _ => Err(InvalidUrl::new(
            "a port must be a number from 1 to 65535; a password needs its special characters percent-encoded",
        )),
    }
}
