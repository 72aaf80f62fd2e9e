//! A SAML identity provider, for tests of identity.

use std::{
    collections::HashMap,
    env, fs,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, ensure};
use rcgen::{CertificateParams, KeyPair, PKCS_RSA_SHA256, RsaKeySize};
use reqwest::{Client, StatusCode, Url, redirect::Policy};
use serde::Deserialize;
use tempfile::TempDir;
use tokio::process::Command;

use crate::{DEADLINE, Process, reserve_port};

/// A real SAML identity provider on loopback (`tests/peers/saml-idp.cjs` says what it has). It dies with this value.
pub struct SamlIdp {
    folder: TempDir,
    port: u16,
    http: Client,
    _server: Process,
}

/// What a browser brings from it.
#[derive(Clone, Debug, Deserialize)]
pub struct Form {
    /// Where to.
    pub address: String,
    /// The response, in base64.
    #[serde(rename = "SAMLResponse")]
    pub response: String,
    /// What came with the request.
    #[serde(rename = "RelayState")]
    pub relay_state: String,
}

/// Returns the folder of the npm packages.
///
/// # Errors
/// When they, or the tool that signs what no provider would sign, are not installed.
pub fn packages() -> anyhow::Result<PathBuf> {
    let path = match env::var_os("AESP_SAMLP") {
        Some(path) => PathBuf::from(path),
        None => PathBuf::from(env::var_os("HOME").context("HOME is not set")?)
            .join(".cache/aesp/saml/node_modules"),
    };
    for part in [path.join("samlp"), "/usr/bin/xmlsec1".into()] {
        ensure!(part.exists(), "{} is not there: run scripts/install-peers", part.display());
    }
    Ok(path)
}

impl SamlIdp {
    /// What it calls itself.
    pub const ISSUER: &str = "urn:test:idp";

    /// Starts one.
    ///
    /// # Errors
    /// When it is not installed or does not come up.
    pub async fn start() -> anyhow::Result<Self> {
        // Fails only when one is installed, which is then this one.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let folder = tempfile::Builder::new().prefix("aesp-saml-").tempdir()?;
        credential(folder.path(), "idp")?;
        let port = reserve_port()?;
        let http = Client::builder().redirect(Policy::none()).no_proxy().timeout(DEADLINE).build()?;
        let script = concat!(env!("AESP_REPOSITORY"), "/tests/peers/saml-idp.cjs");
        let mut command = Command::new("node");
        command
            .arg(script)
            .env("SAMLP", packages()?)
            .env("PORT", port.to_string())
            .env("FOLDER", folder.path());
        let server = Process::start(command, &folder.path().join("log"))?;
        server.listening(port).await?;
        Ok(Self { folder, port, http, _server: server })
    }

    /// Returns what it printed.
    #[must_use]
    pub fn log(&self) -> String {
        fs::read_to_string(self.folder.path().join("log")).unwrap_or_default()
    }

    /// Returns the folder with its key and certificate, `idp.key` and `idp.crt`.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns where its metadata is.
    #[must_use]
    pub fn metadata(&self) -> String {
        format!("http://127.0.0.1:{}/metadata", self.port)
    }

    /// Has it sign with a new key from now on.
    ///
    /// # Errors
    /// When none can be made.
    pub fn rotate(&self) -> anyhow::Result<()> {
        credential(self.folder.path(), "idp").map(drop)
    }

    /// Makes a key for the Host, for which the provider wants requests signed; returns the file that has it with its certificate.
    ///
    /// # Errors
    /// When none can be made.
    pub fn host_key(&self) -> anyhow::Result<PathBuf> {
        credential(self.folder.path(), "host")
    }

    /// Has its metadata end so long after it was read.
    ///
    /// # Errors
    /// When the folder can't be written.
    pub fn limit(&self, life: Duration) -> anyhow::Result<()> {
        Ok(fs::write(self.folder.path().join("life"), life.as_millis().to_string())?)
    }

    /// Has it encrypt assertions for the Host's key.
    ///
    /// # Errors
    /// When the folder can't be written.
    pub fn encrypt(&self) -> anyhow::Result<()> {
        Ok(fs::write(self.folder.path().join("encrypt"), "")?)
    }

    /// Has it take and send messages in forms only.
    ///
    /// # Errors
    /// When the folder can't be written.
    pub fn take_forms(&self) -> anyhow::Result<()> {
        Ok(fs::write(self.folder.path().join("post"), "")?)
    }

    /// Goes to the provider with a request as a person's browser does, who logs in there.
    ///
    /// # Errors
    /// When the provider does not take the request.
    pub async fn log_in(&self, request: &str, user: &str) -> anyhow::Result<Form> {
        let mut address = Url::parse(request)?;
        address.query_pairs_mut().append_pair("user", user);
        self.form(address).await
    }

    /// Does as [`log_in`](Self::log_in), but the person gives up.
    ///
    /// # Errors
    /// As [`log_in`](Self::log_in).
    pub async fn give_up(&self, request: &str) -> anyhow::Result<Form> {
        let mut address = Url::parse(request)?;
        address.query_pairs_mut().append_pair("declined", "yes");
        self.form(address).await
    }

    /// Begins at the provider's own page.
    ///
    /// # Errors
    /// As [`log_in`](Self::log_in).
    pub async fn start_there(&self, at: &str, audience: &str, user: &str) -> anyhow::Result<Form> {
        let pairs = [("at", at), ("audience", audience), ("user", user)];
        self.form(Url::parse_with_params(&format!("http://127.0.0.1:{}/start", self.port), pairs)?).await
    }

    /// Logs a person out there; returns where its browser is sent.
    ///
    /// # Errors
    /// When the browser is sent nowhere.
    pub async fn log_out(&self, at: &str, audience: &str, user: &str) -> anyhow::Result<Url> {
        let pairs = [("at", at), ("audience", audience), ("user", user)];
        let page = Url::parse_with_params(&format!("http://127.0.0.1:{}/log-out", self.port), pairs)?;
        let answer = self.http.get(page).send().await?;
        let location = answer.headers().get("location").with_context(|| self.log())?;
        Ok(Url::parse(location.to_str()?)?)
    }

    /// Sends the provider a form, as a browser does; returns the page that it answers with. With `user`, that person logs in.
    ///
    /// # Errors
    /// When the provider does not take it.
    pub async fn send(
        &self,
        address: &str,
        fields: &HashMap<String, String>,
        user: Option<&str>,
    ) -> anyhow::Result<String> {
        let mut address = Url::parse(address)?;
        if let Some(user) = user {
            address.query_pairs_mut().append_pair("user", user);
        }
        let answer = self.http.post(address).form(fields).send().await?;
        ensure!(answer.status() == StatusCode::OK, "{}: {}", answer.status(), self.log());
        Ok(answer.text().await?)
    }

    async fn form(&self, address: Url) -> anyhow::Result<Form> {
        let answer = self.http.get(address).send().await?;
        ensure!(answer.status() == StatusCode::OK, "{}: {}", answer.status(), self.log());
        Ok(serde_json::from_slice(&answer.bytes().await?)?)
    }
}

/// Makes an RSA key and a certificate: `NAME.key`, `NAME.crt`, `NAME.pub`, and both in the file that is returned.
fn credential(folder: &Path, name: &str) -> anyhow::Result<PathBuf> {
    let key = KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_2048)?;
    let certificate = CertificateParams::new(vec!["saml.example".into()])?.self_signed(&key)?.pem();
    let both = folder.join(format!("{name}.pem"));
    fs::write(folder.join(format!("{name}.key")), key.serialize_pem())?;
    fs::write(folder.join(format!("{name}.pub")), key.public_key_pem())?;
    fs::write(folder.join(format!("{name}.crt")), &certificate)?;
    fs::write(&both, format!("{}{certificate}", key.serialize_pem()))?;
    Ok(both)
}
