use std::path::PathBuf;

use aesp_oauth::Url;
use serde::{Deserialize, Serialize};

use super::{Error, validate::Check};

/// The MCP endpoint on the HTTPS listener.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Mcp {
    /// The names that clients connect by, without ports. A request under another name is refused: it is how web pages reach what they may not.
    pub hosts: Vec<String>,
    /// The origins of web pages that may use it, beside pages of its own names.
    pub origins: Vec<String>,
    /// The hosts, as `HOST` or `HOST:PORT`, from which OAuth client ID metadata documents are fetched.
    pub client_metadata_hosts: Vec<String>,
    /// The authorities of those hosts' certificates, PEM; absent for the system's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_metadata_ca: Option<PathBuf>,
}

impl Mcp {
    /// Lets clients connect by this name too, unless it is none, as the wildcard of a certificate is.
    pub fn add_host(&mut self, host: &str) {
        if Self::origin(host).is_some() && !self.hosts.iter().any(|known| known == host) {
            self.hosts.push(host.to_owned());
        }
    }

    /// Returns the HTTPS origin that an entry of `client_metadata_hosts` names, if it is well-formed.
    pub fn origin(host: &str) -> Option<Url> {
        let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | ':' | '[' | ']');
        if !host.chars().all(plain) {
            return None;
        }
        Url::parse(&format!("https://{host}")).ok()
    }
}

impl Default for Mcp {
    fn default() -> Self {
        Self {
            hosts: ["localhost", "127.0.0.1", "[::1]"].map(str::to_owned).into(),
            origins: Vec::new(),
            client_metadata_hosts: Vec::new(),
            client_metadata_ca: None,
        }
    }
}

impl Check<'_> {
    pub(super) fn mcp(&self, mcp: &mut Mcp) -> Result<(), Error> {
        let name = |host: &str| {
            let bare = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(host);
            let known =
                |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-') || bare != host && c == ':';
            !bare.is_empty() && bare.chars().all(known)
        };
        if let Some(host) = mcp.hosts.iter().find(|host| !name(host)) {
            return self.invalid(
                "mcp.hosts",
                host,
                "names or addresses without scheme and port, for example \"aesp.example\"",
            );
        }
        let page = |origin: &str| {
            let authority = origin.strip_prefix("https://").or_else(|| origin.strip_prefix("http://"));
            authority.is_some_and(|rest| !rest.is_empty() && !rest.contains('/'))
        };
        if let Some(origin) = mcp.origins.iter().find(|origin| !page(origin)) {
            return self.invalid(
                "mcp.origins",
                origin,
                "origins such as \"https://app.example\", without a path",
            );
        }
        if let Some(host) = mcp.client_metadata_hosts.iter().find(|host| Mcp::origin(host).is_none()) {
            let expected = "HOST or HOST:PORT, without scheme, path or wildcard, for example \"app.example\"";
            return self.invalid("mcp.client_metadata_hosts", host, expected);
        }
        if let Some(ca) = mcp.client_metadata_ca.take() {
            if mcp.client_metadata_hosts.is_empty() {
                return self.invalid(
                    "mcp.client_metadata_ca",
                    ca.display(),
                    "absent while mcp.client_metadata_hosts is empty",
                );
            }
            mcp.client_metadata_ca = Some(self.beside("mcp.client_metadata_ca", ca));
        }
        Ok(())
    }
}
