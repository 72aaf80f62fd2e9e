//! The Host's issuer URL, used in its tokens, OAuth metadata and links.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use anyhow::Context;
use tokio::net::TcpSocket;

use super::Config;

/// The issuer of a cluster that names none, and of all tokens that were issued before the issuer followed the address.
const FIXED_DEFAULT: &str = "https://localhost:8443";

impl Config {
    /// Returns `tokens.issuer`; where that is empty, the address of a node that is alone. The nodes of a cluster must agree on it, so there it
    /// follows no node's address.
    #[must_use]
    pub fn issuer(&self) -> String {
        if self.issuer_follows_address() {
            return self.https_address();
        }
        if self.tokens.issuer.is_empty() { FIXED_DEFAULT } else { &self.tokens.issuer }.to_owned()
    }

    /// Returns another issuer whose tokens are still accepted.
    pub fn former_issuer(&self) -> Option<String> {
        self.issuer_follows_address().then(|| FIXED_DEFAULT.to_owned())
    }

    fn issuer_follows_address(&self) -> bool {
        self.tokens.issuer.is_empty() && self.cluster.is_none()
    }

    /// Returns where clients reach the HTTPS listener: by the first of `mcp.hosts` that is not loopback, or else by its own address.
    pub fn https_address(&self) -> String {
        let is_local = |host: &str| {
            let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
            host.eq_ignore_ascii_case("localhost") || address.is_ok_and(|address| address.is_loopback())
        };
        let host = match (self.mcp.hosts.iter().find(|host| !is_local(host)), self.listen.https.ip()) {
            (Some(host), _) => host.to_ascii_lowercase(),
            (None, ip) if ip.is_unspecified() || ip == Ipv4Addr::LOCALHOST || ip == Ipv6Addr::LOCALHOST => {
                "localhost".to_owned()
            }
            (None, IpAddr::V4(ip)) => ip.to_string(),
            (None, IpAddr::V6(ip)) => format!("[{ip}]"),
        };
        match self.listen.https.port() {
            443 => format!("https://{host}"),
            port => format!("https://{host}:{port}"),
        }
    }

    /// Makes the issuer known before the node is built: replaces HTTPS port 0 with a free one, which nobody else gets while the socket is kept.
    ///
    /// # Errors
    /// When the address can't be bound.
    pub fn settle_issuer(&mut self) -> anyhow::Result<Option<TcpSocket>> {
        let address = self.listen.https;
        if address.port() != 0 && self.issuer() == FIXED_DEFAULT && self.https_address() != FIXED_DEFAULT {
            tracing::warn!(
                issuer = FIXED_DEFAULT,
                address = self.https_address(),
                "logins are sent to another address than this node's; set tokens.issuer to the one that browsers reach"
            );
        }
        if address.port() != 0 || !self.issuer_follows_address() {
            return Ok(None);
        }
        let socket = reserve(address).with_context(|| format!("can't listen on {address} (listen.https)"))?;
        self.listen.https = socket.local_addr()?;
        Ok(Some(socket))
    }
}

/// Binds without listening, so that the listener can bind the same port.
fn reserve(address: SocketAddr) -> std::io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn issuer(text: &str) -> String {
        toml::from_str::<Config>(text).unwrap().issuer()
    }

    #[test]
    fn the_issuer_follows_the_address_unless_it_is_set_or_shared() {
        let moved = "listen.https = \"0.0.0.0:9000\"\n";
        assert_eq!(issuer(""), FIXED_DEFAULT);
        assert_eq!(issuer(moved), "https://localhost:9000");
        assert_eq!(issuer("listen.https = \"[2001:db8::1]:443\""), "https://[2001:db8::1]");
        let named = format!("{moved}mcp.hosts = [\"localhost\", \"[::1]\", \"AESP.example\"]");
        assert_eq!(issuer(&named), "https://aesp.example:9000");
        assert_eq!(issuer(&format!("{moved}tokens.issuer = \"{FIXED_DEFAULT}\"")), FIXED_DEFAULT);
        assert_eq!(issuer(&format!("{moved}[cluster]")), FIXED_DEFAULT);
    }
}
