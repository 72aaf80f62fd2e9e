use aesp_proto::chain;
use reqwest::{Client, ClientBuilder, redirect::Policy};

use crate::{Endpoint, Material, proxy};

/// Prepares the client for an endpoint. It follows no redirect and gives each request the endpoint's timeout, unless the caller changes that.
///
/// # Errors
/// Which certificate or proxy setting can't be used, and why.
pub fn client(endpoint: &Endpoint, material: &Material) -> Result<ClientBuilder, String> {
    let mut tls = material.client()?;
    tls.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let builder = Client::builder()
        .no_proxy()
        .redirect(Policy::none())
        .https_only(endpoint.has_scheme("https"))
        .connect_timeout(endpoint.timeout)
        .timeout(endpoint.timeout)
        .user_agent(concat!("aesp/", env!("CARGO_PKG_VERSION")))
        .tls_backend_preconfigured(tls);
    let proxies = proxy::proxies(|name| std::env::var(name).ok())?;
    Ok(proxies.into_iter().fold(builder, ClientBuilder::proxy))
}

/// Returns why a request failed, with all causes and without the address, whose query may hold a secret.
#[must_use]
pub fn describe(error: reqwest::Error) -> String {
    let text = chain(&error.without_url());
    if lacks_tls13(&text) {
        return format!(
            "{text}; if the server speaks only TLS 1.2, allow that with tls12 (docs/operations/outbound.md)"
        );
    }
    text
}

/// Returns whether the text of a failed request suggests a server without TLS 1.3, which ends the handshake in one of three ways.
#[must_use]
pub fn lacks_tls13(failure: &str) -> bool {
    let signs =
        ["alert: ProtocolVersion", "alert: HandshakeFailure", "ServerTlsVersionIsDisabledByOurConfig"];
    signs.iter().any(|sign| failure.contains(sign))
}
