use std::{fmt, path::PathBuf, time::Duration};

use aesp_mcp::Abilities;
use aesp_proto::{Redactor, redact_url};
use http::header::AUTHORIZATION;
use reqwest::{Client, Url, redirect::Policy, tls};
use secrecy::{ExposeSecret, SecretString};

use crate::{Error, Late, command::McpCommand};

const CONNECT_LIMIT: Duration = Duration::from_secs(10);

/// An MCP server, and how it is reached.
#[derive(Clone, Debug)]
pub enum Upstream {
    /// A program that is started, and speaks on its standard input and output.
    Command(McpCommand),
    /// One that runs elsewhere, and speaks streamable HTTP or the older HTTP+SSE.
    Http(McpEndpoint),
}

/// Where an MCP server answers over HTTPS.
#[derive(Clone)]
pub struct McpEndpoint {
    url: Url,
    /// The URL without the parts that may be secret.
    name: String,
    /// The authorities of its certificate, PEM; those of the system without it.
    pub ca: Option<PathBuf>,
    /// Headers of each request: its credentials.
    pub headers: Late,
    /// What it may ask of its callers, as far as the contracts let it, too.
    pub may_ask: Abilities,
}

impl fmt::Debug for McpEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("McpEndpoint").field("url", &self.name).field("ca", &self.ca).finish_non_exhaustive()
    }
}

impl McpEndpoint {
    /// Takes an address: `https://…`, or `http://…` of this machine.
    ///
    /// # Errors
    /// [`Error::Address`].
    pub fn new(url: &str) -> Result<Self, Error> {
        let refused = |reason: &str| Error::Address { url: redact_url(url), reason: reason.to_owned() };
        let parsed = Url::parse(url).map_err(|error| refused(&error.to_string()))?;
        match parsed.scheme() {
            "https" => {}
            "http" if is_local(&parsed) => {}
            _ => return Err(refused("it must begin with https://")),
        }
        let name = redact_url(parsed.as_str());
        Ok(Self { url: parsed, name, ca: None, headers: Late::default(), may_ask: Abilities::default() })
    }

    /// Returns what logs and errors call it.
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the whole URL, which is for requests only.
    pub(crate) fn url(&self) -> &Url {
        &self.url
    }

    /// Returns a redactor for the URL's secrets, and for the `Basic` credential that `client` makes of its user part.
    pub(crate) fn redactor(&self, client: &Client) -> Redactor {
        let mut redactor = Redactor::for_url(self.url.as_str());
        if let Ok(request) = client.get(self.url.clone()).build()
            && let Some(basic) = request.headers().get(AUTHORIZATION)
        {
            redactor.add(basic.to_str().unwrap_or_default());
        }
        redactor
    }

    /// Makes the client: TLS 1.3, and no other origin than the one that it was given.
    pub(crate) fn client(&self) -> Result<Client, Error> {
        let refused = |reason: String| Error::Address { url: self.name.clone(), reason };
        let origin = self.url.origin();
        // Servers on Starlette redirect between `/mcp` and `/mcp/`.
        let redirects = Policy::custom(move |attempt| {
            let keeps_method = matches!(attempt.status().as_u16(), 307 | 308);
            let follows = keeps_method && attempt.url().origin() == origin && attempt.previous().len() < 4;
            if follows { attempt.follow() } else { attempt.stop() }
        });
        let mut builder = Client::builder()
            .connect_timeout(CONNECT_LIMIT)
            .redirect(redirects)
            .tls_version_min(tls::Version::TLS_1_3);
        if is_local(&self.url) {
            builder = builder.no_proxy();
        }
        if let Some(ca) = &self.ca {
            let pem = std::fs::read(ca).map_err(|error| refused(format!("{}: {error}", ca.display())))?;
            let authorities = reqwest::Certificate::from_pem_bundle(&aesp_proto::without_bom(&pem));
            builder = builder.tls_certs_only(authorities.map_err(|error| refused(error.to_string()))?);
        }
        builder.build().map_err(|error| refused(error.to_string()))
    }
}

fn is_local(url: &Url) -> bool {
    matches!(url.host_str(), Some("localhost" | "127.0.0.1" | "[::1]"))
}

impl Upstream {
    /// Returns it as it is for a caller with a credential, which is shown in a header or in a variable of the environment.
    pub(crate) fn showing(&self, name: &str, credential: &SecretString) -> Self {
        match self {
            Self::Command(command) => {
                let secrets = command.secrets.with(name, credential.clone());
                Self::Command(McpCommand { secrets, ..command.clone() })
            }
            Self::Http(endpoint) => {
                // What is stored is the token alone.
                let bearer = name.eq_ignore_ascii_case("authorization");
                let shown = format!("{}{}", if bearer { "Bearer " } else { "" }, credential.expose_secret());
                let headers = endpoint.headers.with(name, shown.into());
                Self::Http(McpEndpoint { headers, ..endpoint.clone() })
            }
        }
    }

    /// Returns what its operator knows it by.
    pub(crate) fn name(&self) -> &str {
        match self {
            Self::Command(command) => command.name(),
            Self::Http(endpoint) => endpoint.name(),
        }
    }
}

impl From<McpCommand> for Upstream {
    fn from(command: McpCommand) -> Self {
        Self::Command(command)
    }
}

impl From<McpEndpoint> for Upstream {
    fn from(endpoint: McpEndpoint) -> Self {
        Self::Http(endpoint)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_sent_in_the_clear_to_another_machine() {
        for url in ["https://tools.example/mcp", "http://localhost:3000/mcp", "http://[::1]:1/"] {
            assert!(McpEndpoint::new(url).is_ok(), "{url}");
        }
        for url in ["http://tools.example/mcp", "file:///mcp", "tools.example", ""] {
            assert!(matches!(McpEndpoint::new(url), Err(Error::Address { .. })), "{url}");
        }
    }

    #[test]
    fn an_endpoint_is_shown_without_its_secrets() {
        for scheme in ["https", "http"] {
            let made = McpEndpoint::new(&format!("{scheme}://bob:canary@tools.example/canary?key=canary"));
            let shown = format!("{made:?}");
            assert!(shown.contains("tools.example") && !shown.contains("canary"), "{shown}");
        }
    }
}
