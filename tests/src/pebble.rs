//! Pebble, an ACME server for tests. Stands alone, so that the tests of `aesp-pki` can take it without the node.

use std::{
    fs,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context, ensure};
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use serde_json::json;
use tempfile::TempDir;
use tokio::{
    net::{TcpSocket, TcpStream},
    process::{Child, Command},
    time::{Instant, sleep},
};

const DEADLINE: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(20);

/// A real ACME server on loopback, which asks over HTTP at a free port. It dies with this value.
pub struct Pebble {
    folder: TempDir,
    at: SocketAddr,
    management: SocketAddr,
    asks_at: SocketAddr,
    _server: Child,
    _ports: [TcpSocket; 4],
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

/// Keeps a port from whoever asks for any. Who names it can listen there, for this socket does not.
fn reserve() -> anyhow::Result<TcpSocket> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind((Ipv4Addr::LOCALHOST, 0).into()).context("no port is free")?;
    Ok(socket)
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

        let ports = [reserve()?, reserve()?, reserve()?, reserve()?];
        let (at, management, asks_at) =
            (ports[0].local_addr()?, ports[1].local_addr()?, ports[2].local_addr()?);
        let config = json!({ "pebble": {
            "listenAddress": at, "managementListenAddress": management,
            "certificate": place("own.pem"), "privateKey": place("own.key"),
            "httpPort": asks_at.port(), "tlsPort": ports[3].local_addr()?.port(),
            "certificateValidityPeriod": life.as_secs(),
        }});
        fs::write(place("pebble.json"), config.to_string())?;
        let mut server = Command::new(binary()?);
        server.arg("-config").arg(place("pebble.json")).kill_on_drop(true);
        // Per cent. Three refused nonces in a row fail an order.
        server.env("PEBBLE_VA_NOSLEEP", "1").env("PEBBLE_WFE_NONCEREJECT", "1");
        let log = fs::File::create(place("pebble.log"))?;
        let server = server.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).spawn()?;
        let end = Instant::now() + DEADLINE;
        while TcpStream::connect(at).await.is_err() || TcpStream::connect(management).await.is_err() {
            ensure!(
                Instant::now() < end,
                "pebble does not come up: {}",
                fs::read_to_string(place("pebble.log"))?
            );
            sleep(PAUSE).await;
        }
        Ok(Self { folder, at, management, asks_at, _server: server, _ports: ports })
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
