//! On Azurite, Microsoft's own emulator of Azure Blob Storage, which `scripts/install-peers` installs.

use aesp_backup::{Credentials, Target};
use aesp_counterpart::{Process, program, reserve_port};
use anyhow::ensure;
use object_store::{
    azure::{AzureAccessKey, AzureAuthorizer, AzureCredential},
    client::{HttpClient, HttpRequest},
};
use tempfile::TempDir;
use tokio::process::Command;

use crate::{everything, fixture::Fixture};

const ACCOUNT: &str = "acme";
/// Base 64, as keys of accounts are.
const ACCOUNT_KEY: &str = "YWVzcC1iYWNrdXAtdGVzdC1rZXktb2YtYW4tYWNjb3VudA==";
const OTHER_KEY: &str = "bm90IHRoZSBrZXkgb2YgdGhpcyBhY2NvdW50IGF0IGFsbC4=";
const CONTAINER: &str = "backups";

/// A server of the test's own.
struct Azurite {
    process: Process,
    port: u16,
    _folder: TempDir,
}

impl Azurite {
    /// Starts one and makes a container, or says why it can't.
    async fn start() -> Option<Self> {
        let program = program("AESP_AZURITE_BIN", "azurite", "azurite-blob")?;
        let data = tempfile::tempdir().unwrap();
        let port = reserve_port().unwrap();
        let mut command = Command::new(program);
        command.args(["--blobHost", "127.0.0.1", "--blobPort", &port.to_string(), "--location"]);
        command.arg(data.path()).args(["--silent", "--disableTelemetry", "--skipApiVersionCheck"]);
        command.env("AZURITE_ACCOUNTS", format!("{ACCOUNT}:{ACCOUNT_KEY}"));
        let process = Process::start(command, &data.path().join("log")).unwrap();
        let server = Self { process, port, _folder: data };
        // Fails only if another test came first.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let client = HttpClient::new(reqwest::Client::new());
        let made = server.process.ready("Azurite makes the container", async || {
            let status = client.execute(server.new_container()).await?.status();
            ensure!(status.is_success(), "it answered {status}");
            Ok(())
        });
        made.await.unwrap();
        Some(server)
    }

    fn endpoint(&self) -> String {
        format!("http://127.0.0.1:{}/{ACCOUNT}", self.port)
    }

    fn new_container(&self) -> HttpRequest {
        let mut request = HttpRequest::new(Vec::new().into());
        *request.method_mut() = "PUT".parse().unwrap();
        *request.uri_mut() = format!("{}/{CONTAINER}?restype=container", self.endpoint()).parse().unwrap();
        request.headers_mut().insert("content-length", "0".parse().unwrap());
        let credential = AzureCredential::AccessKey(AzureAccessKey::try_new(ACCOUNT_KEY).unwrap());
        AzureAuthorizer::new(&credential, ACCOUNT).try_authorize(&mut request).unwrap();
        request
    }

    fn target(&self, key: &str) -> Target {
        let url = format!("az://{ACCOUNT}/{CONTAINER}/a/b?endpoint={}", self.endpoint());
        let secret = Some(key.to_owned().into());
        Target::parse(&url, Credentials { secret, ..Credentials::default() }).unwrap()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_archive_on_azure_gives_everything_back() {
    let Some(server) = Azurite::start().await else { return };
    let fixture = Fixture::new().await;
    everything::comes_back(&fixture, &server.target(ACCOUNT_KEY)).await;
    everything::is_refused(&fixture, &server.target(OTHER_KEY)).await;
}
