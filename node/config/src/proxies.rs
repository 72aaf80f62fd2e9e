use std::net::IpAddr;

use ipnet::IpNet;

use super::{Error, Listen, validate::Check};

impl Listen {
    /// Returns the networks of `proxy_protocol_from`.
    #[must_use]
    pub fn proxy_protocol_networks(&self) -> Vec<IpNet> {
        self.proxy_protocol_from.iter().filter_map(|text| network(text).ok()).collect()
    }

    /// Returns the networks of `forwarded_for_from`.
    #[must_use]
    pub fn forwarded_for_networks(&self) -> Vec<IpNet> {
        self.forwarded_for_from.iter().filter_map(|text| network(text).ok()).collect()
    }
}

/// Reads an address or a network, or says what it must be.
fn network(text: &str) -> Result<IpNet, String> {
    let network = text.parse::<IpAddr>().map(IpNet::from).or_else(|_| text.parse());
    let network = network.map_err(|_| "addresses or networks, such as \"10.0.0.7\" or \"10.0.0.0/24\"")?;
    let address = network.addr();
    if address.to_canonical() != address {
        return Err(format!("written as IPv4, such as \"{}\"", address.to_canonical()));
    }
    if address.is_unspecified() && network.prefix_len() == network.max_prefix_len() {
        return Err("an address that a proxy connects from".into());
    }
    if network.trunc() != network {
        return Err(format!("one address, \"{address}\", or the whole network, \"{}\"", network.trunc()));
    }
    Ok(network)
}

impl Check<'_> {
    pub(super) fn proxies(&self, listen: &Listen) -> Result<(), Error> {
        for text in &listen.proxy_protocol_from {
            network(text).or_else(|expected| self.invalid("listen.proxy_protocol_from", text, expected))?;
        }
        for text in &listen.forwarded_for_from {
            let key = "listen.forwarded_for_from";
            if network(text).or_else(|expected| self.invalid(key, text, expected))?.prefix_len() == 0 {
                return self.invalid(
                    key,
                    text,
                    "the proxies alone, or every client could choose its address",
                );
            }
        }
        Ok(())
    }
}
