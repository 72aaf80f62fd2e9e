//! Pebble, an ACME server for tests.

use std::{
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::ensure;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use serde_json::json;
use tempfile::TempDir;
use tokio::process::Command;

use crate::{Process, reserve_address, reserve_port};

/// A real ACME server on loopback, which asks over HTTP at a free port. It dies with this value.
pub struct Pebble {
    folder: TempDir,
    at: SocketAddr,
    management: SocketAddr,
    asks_at: SocketAddr,
    _server: Process,
}

/// Returns where `pebble` is.
///
/// # Errors
/// When it is not installed.
pub fn binary() -> anyhow::Result<PathBuf> {
    let path = PathBuf::from("/usr/bin/pebble");
    ensure!(path.is_file(), "{} is not there: run scripts/install-peers", path.display());
    Ok(path)
}

impl Pebble {
    /// Starts one.
    ///
    /// # Errors
    /// When it is not installed or does not come up.
    pub async fn start() -> anyhow::Result<Self> {
        Self::with_life(Duration::from_secs(90 * 86_400)).await
    }

    /// Starts one whose certificates hold so long.
    ///
    /// # Errors
    /// As [`Pebble::start`].
    pub async fn with_life(life: Duration) -> anyhow::Result<Self> {
        let folder = tempfile::Builder::new().prefix("aesp-pebble-").tempdir()?;
        let place = |name: &str| folder.path().join(name);
        let mut root = CertificateParams::default();
        root.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let root_key = KeyPair::generate()?;
        fs::write(place("ca.pem"), root.self_signed(&root_key)?.pem())?;
        let key = KeyPair::generate()?;
        let own = CertificateParams::new(["127.0.0.1".to_owned()])?;
        fs::write(place("own.pem"), own.signed_by(&key, &Issuer::new(root, root_key))?.pem())?;
        fs::write(place("own.key"), key.serialize_pem())?;

        let at = reserve_address()?;
        let management = reserve_address()?;
        let asks_at = reserve_address()?;
        let config = json!({ "pebble": {
            "listenAddress": at, "managementListenAddress": management,
            "certificate": place("own.pem"), "privateKey": place("own.key"),
            "httpPort": asks_at.port(), "tlsPort": reserve_port()?,
            "certificateValidityPeriod": life.as_secs(),
        }});
        fs::write(place("pebble.json"), config.to_string())?;
        let mut server = Command::new(binary()?);
        server.arg("-config").arg(place("pebble.json"));
        // Per cent. Three refused nonces in a row fail an order.
        server.env("PEBBLE_VA_NOSLEEP", "1").env("PEBBLE_WFE_NONCEREJECT", "1");
        let server = Process::start(server, &place("pebble.log"))?;
        server.listening(at.port()).await?;
        server.listening(management.port()).await?;
        Ok(Self { folder, at, management, asks_at, _server: server })
    }

    /// Returns the address of its directory.
    #[must_use]
    pub fn directory(&self) -> String {
        format!("https://{}/dir", self.at)
    }

    /// Returns the authority that its own certificate is from, PEM.
    #[must_use]
    pub fn ca(&self) -> PathBuf {
        self.folder.path().join("ca.pem")
    }

    /// Returns where whoever wants a certificate must answer.
    #[must_use]
    pub fn asks_at(&self) -> SocketAddr {
        self.asks_at
    }

    /// Returns its folder.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the authority of the certificates that it makes, PEM. It is another one after each start.
    ///
    /// # Errors
    /// When it does not answer.
    pub async fn root(&self) -> anyhow::Result<String> {
        let authority = reqwest::Certificate::from_pem(&fs::read(self.ca())?)?;
        let http = reqwest::Client::builder().no_proxy().tls_certs_only([authority]).build()?;
        let answer = http.get(format!("https://{}/roots/0", self.management)).send().await?;
        Ok(answer.error_for_status()?.text().await?)
    }
}
