//! OpenBao, for tests of keys and secrets.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Stdio,
};

use anyhow::{Context, ensure};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::{process::Command, time::timeout};

use crate::{DEADLINE, Process, reserve_port};

/// A real OpenBao on loopback with a store on disk, unsealed, with a transit engine at `transit` that has a key `aesp`, and a
/// key-value store at `secret`. It dies with this value.
pub struct Bao {
    folder: TempDir,
    scheme: &'static str,
    port: u16,
    unseal: String,
    root: String,
    server: Option<Process>,
}

/// Returns where `bao` is.
///
/// # Errors
/// When it is not installed.
pub fn binary() -> anyhow::Result<PathBuf> {
    let bin = match env::var_os("AESP_OPENBAO_BIN") {
        Some(bin) => PathBuf::from(bin),
        None => {
            PathBuf::from(env::var_os("HOME").context("HOME is not set")?).join(".cache/aesp/openbao/bin")
        }
    };
    let path = bin.join("bao");
    ensure!(
        path.is_file(),
        "{} is not there: run scripts/install-peers, or set AESP_OPENBAO_BIN",
        path.display()
    );
    Ok(path)
}

/// A certificate chain, its key and the authority that it is from, PEM files.
pub struct Pki {
    /// The server's chain.
    pub certificate: PathBuf,
    /// Its key.
    pub key: PathBuf,
}

impl Bao {
    /// Starts one in plain HTTP.
    ///
    /// # Errors
    /// When it is not installed or does not come up.
    pub async fn start() -> anyhow::Result<Self> {
        Self::with(None).await
    }

    /// Starts one, with TLS if there is a certificate.
    ///
    /// # Errors
    /// When it is not installed or does not come up.
    pub async fn with(pki: Option<Pki>) -> anyhow::Result<Self> {
        binary()?;
        let folder = tempfile::Builder::new().prefix("aesp-bao-").tempdir()?;
        fs::create_dir(folder.path().join("data"))?;
        let port = reserve_port()?;
        let cluster_port = reserve_port()?;
        let (scheme, tls) = match &pki {
            None => ("http", "tls_disable = true".to_owned()),
            Some(Pki { certificate, key }) => (
                "https",
                format!(
                    "tls_cert_file = \"{}\"\n  tls_key_file = \"{}\"\n  tls_min_version = \"tls13\"",
                    certificate.display(),
                    key.display()
                ),
            ),
        };
        // With the default multiplier of 5 it waits five to ten seconds before it elects itself.
        let config = format!(
            "storage \"raft\" {{\n  path = \"{data}\"\n  node_id = \"one\"\n  performance_multiplier = 1\n}}\n\
             listener \"tcp\" {{\n  address = \"127.0.0.1:{port}\"\n  cluster_address = \"127.0.0.1:{cluster_port}\"\n  {tls}\n}}\n\
             api_addr = \"{scheme}://127.0.0.1:{port}\"\ncluster_addr = \"https://127.0.0.1:{cluster_port}\"\n",
            data = folder.path().join("data").display(),
        );
        fs::write(folder.path().join("bao.hcl"), config)?;
        let mut bao = Self { folder, scheme, port, unseal: String::new(), root: String::new(), server: None };
        bao.spawn()?;
        let made = bao.until(&["operator", "init", "-key-shares=1", "-key-threshold=1"]).await?;
        bao.unseal = made["unseal_keys_b64"][0].as_str().context("no unseal key")?.into();
        bao.root = made["root_token"].as_str().context("no root token")?.into();
        bao.unseal().await?;
        bao.run(&["secrets", "enable", "transit"]).await?;
        bao.run(&["secrets", "enable", "-path=secret", "-version=2", "kv"]).await?;
        bao.run(&["write", "-f", "transit/keys/aesp"]).await?;
        Ok(bao)
    }

    fn spawn(&mut self) -> anyhow::Result<()> {
        let mut command = Command::new(binary()?);
        command.arg("server").arg("-config").arg(self.folder.path().join("bao.hcl"));
        self.server = Some(Process::start(command, &self.folder.path().join("bao.log"))?);
        Ok(())
    }

    async fn unseal(&self) -> anyhow::Result<()> {
        let key = self.unseal.clone();
        self.until(&["operator", "unseal", &key]).await?;
        // Until it is the leader of its cluster of one, it serves nothing.
        self.until(&["read", "sys/mounts"]).await.map(drop)
    }

    /// Kills it, as a crash would.
    ///
    /// # Errors
    /// When it does not end.
    pub async fn kill(&mut self) -> anyhow::Result<()> {
        if let Some(mut server) = self.server.take() {
            server.kill().await?;
        }
        Ok(())
    }

    /// Stops its process where it is: connections stay open, and nothing is answered.
    ///
    /// # Errors
    /// When it does not run.
    pub fn freeze(&self) -> anyhow::Result<()> {
        self.server().map(Process::freeze)
    }

    /// Lets it go on.
    ///
    /// # Errors
    /// When it does not run.
    pub fn thaw(&self) -> anyhow::Result<()> {
        self.server().map(Process::thaw)
    }

    fn server(&self) -> anyhow::Result<&Process> {
        self.server.as_ref().context("it does not run")
    }

    /// Starts it again on its data, sealed.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn restart_sealed(&mut self) -> anyhow::Result<()> {
        self.spawn()?;
        self.until(&["read", "sys/seal-status"]).await.map(drop)
    }

    /// Starts it again on its data, and unseals it.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn restart(&mut self) -> anyhow::Result<()> {
        if self.server.is_none() {
            self.spawn()?;
        }
        self.unseal().await
    }

    /// Returns where it is.
    #[must_use]
    pub fn address(&self) -> String {
        format!("{}://127.0.0.1:{}", self.scheme, self.port)
    }

    /// Returns its folder.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the root token.
    #[must_use]
    pub fn root(&self) -> &str {
        &self.root
    }

    /// Runs `bao` as root and returns the JSON that it prints.
    ///
    /// # Errors
    /// When it fails, with what it said.
    pub async fn run(&self, arguments: &[&str]) -> anyhow::Result<Value> {
        let mut command = Command::new(binary()?);
        command
            .args(arguments)
            .env("BAO_ADDR", self.address())
            .env("BAO_TOKEN", &self.root)
            .env("BAO_FORMAT", "json")
            .env("BAO_SKIP_VERIFY", "true")
            .env("HOME", self.folder.path())
            .stdin(Stdio::null())
            .kill_on_drop(true);
        let output = timeout(DEADLINE, command.output()).await.context("bao does not end")??;
        let out = String::from_utf8_lossy(&output.stdout);
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "bao {arguments:?}: {said}{out}");
        Ok(serde_json::from_str(&out).unwrap_or(json!(out.trim())))
    }

    async fn until(&self, arguments: &[&str]) -> anyhow::Result<Value> {
        self.server()?.ready("OpenBao answers", async || self.run(arguments).await).await
    }

    /// Writes the policy `aesp`: what a node needs, and no more.
    ///
    /// # Errors
    /// When it fails.
    pub async fn policy(&self) -> anyhow::Result<()> {
        let policy = r#"
path "transit/keys/aesp" { capabilities = ["read"] }
path "transit/encrypt/aesp" { capabilities = ["update"] }
path "transit/decrypt/aesp" { capabilities = ["update"] }
path "transit/keys/aesp/rotate" { capabilities = ["update"] }
path "transit/keys/aesp-log" { capabilities = ["read"] }
path "transit/sign/aesp-log" { capabilities = ["update"] }
path "secret/data/aesp/*" { capabilities = ["read"] }
path "pki/sign/aesp-node" { capabilities = ["update"] }
path "pki/sign/aesp-runtime" { capabilities = ["update"] }
"#;
        let file = self.folder.path().join("policy.hcl");
        fs::write(&file, policy)?;
        self.run(&["policy", "write", "aesp", &file.display().to_string()]).await.map(drop)
    }

    /// Enables a PKI engine at `pki` with a root of its own and the roles of docs/operations/pki.md; returns the root's certificate, PEM.
    ///
    /// # Errors
    /// When it fails.
    pub async fn pki(&self) -> anyhow::Result<String> {
        self.run(&["secrets", "enable", "pki"]).await?;
        let root =
            ["write", "pki/root/generate/internal", "common_name=Example root", "key_type=ec", "ttl=700h"];
        let made = self.run(&root).await?;
        let named = ["require_cn=false", "use_csr_common_name=false", "use_csr_sans=false", "max_ttl=600h"];
        let node = [
            "write",
            "pki/roles/aesp-node",
            "key_type=ec",
            "allowed_domains=localhost,example.com",
            "allow_bare_domains=true",
            "allow_subdomains=true",
            "allowed_uri_sans=spiffe://aesp.local/node/*",
        ];
        self.run(&[&node[..], &named].concat()).await?;
        let runtime = [
            "write",
            "pki/roles/aesp-runtime",
            "key_type=any",
            "allow_localhost=false",
            "allow_ip_sans=false",
            "server_flag=false",
            "allowed_uri_sans=spiffe://aesp.local/runtime/*",
        ];
        self.run(&[&runtime[..], &named].concat()).await?;
        Ok(made["data"]["certificate"].as_str().context("no certificate")?.to_owned())
    }

    /// Makes a token with the policy `aesp` and writes it to a file of mode 0600.
    ///
    /// # Errors
    /// When it fails.
    pub async fn token(&self, name: &str, options: &[&str]) -> anyhow::Result<PathBuf> {
        self.policy().await?;
        let made = self.run(&[&["token", "create", "-policy=aesp"], options].concat()).await?;
        let file = self.folder.path().join(name);
        fs::write(&file, made["auth"]["client_token"].as_str().context("no token")?)?;
        Ok(file)
    }

    /// Returns the settings of a node that has its master key here, as `SECTION.KEY=VALUE`, with the token of this file.
    #[must_use]
    pub fn settings(&self, token: &Path) -> Vec<String> {
        vec![
            "keys.provider=vault".into(),
            format!("keys.vault.address={}", self.address()),
            format!("keys.vault.token=file:{}", token.display()),
        ]
    }
}
