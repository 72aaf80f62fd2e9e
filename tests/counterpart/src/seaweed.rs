use std::{fs, path::PathBuf};

use anyhow::{Context, ensure};
use object_store::{
    aws::{AwsAuthorizer, AwsCredential},
    client::{HttpClient, HttpRequest, HttpResponse},
};
use reqwest::{StatusCode, header::HeaderName};
use tempfile::TempDir;
use tokio::process::Command;

use crate::{DEADLINE, Process, reserve_port};

/// SeaweedFS as an S3 server of the test's own, with one bucket.
pub struct Seaweed {
    port: u16,
    http: HttpClient,
    process: Process,
    /// It leaves these in `/tmp` when it is killed.
    sockets: Vec<PathBuf>,
    _folder: TempDir,
}

impl Seaweed {
    /// The id of its access key.
    pub const ID: &str = "ak";
    /// The secret of its access key.
    pub const SECRET: &str = "sksksksk";
    const BUCKET: &str = "backups";

    /// Starts one.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn start(program: PathBuf) -> anyhow::Result<Self> {
        Self::with_bucket(program, &[]).await
    }

    /// Starts one whose bucket has object lock enabled.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn with_object_lock(program: PathBuf) -> anyhow::Result<Self> {
        Self::with_bucket(program, &[("x-amz-bucket-object-lock-enabled", "true")]).await
    }

    async fn with_bucket(program: PathBuf, headers: &[(&str, &str)]) -> anyhow::Result<Self> {
        // Fails only when one is installed, which is then this one.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let folder = tempfile::tempdir()?;
        let identities = folder.path().join("s3.json");
        let identity = serde_json::json!({
            "name": "t",
            "credentials": [{ "accessKey": Self::ID, "secretKey": Self::SECRET }],
            "actions": ["Admin", "Read", "Write", "List", "Tagging"],
        });
        fs::write(&identities, serde_json::json!({ "identities": [identity] }).to_string())?;
        let data = folder.path().join("data");
        fs::create_dir(&data)?;
        let mut command = Command::new(program);
        command.args(["server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-filer", "-s3"]);
        command.args(["-master.volumeSizeLimitMB=64", "-volume.max=20", "-master.telemetry=false"]);
        command.args(["-s3.port.iceberg=0", "-s3.port.lance=0"]);
        command.arg(format!("-dir={}", data.display())).arg(format!("-s3.config={}", identities.display()));
        let port = reserve_port()?;
        let mut sockets = Vec::new();
        for name in ["s3", "master", "volume", "filer"] {
            let http = if name == "s3" { port } else { reserve_port()? };
            let grpc = reserve_port()?;
            command.arg(format!("-{name}.port={http}")).arg(format!("-{name}.port.grpc={grpc}"));
            sockets.push(format!("/tmp/seaweedfs-{name}-{http}.sock").into());
            sockets.push(format!("/tmp/seaweedfs-{name}-grpc-{grpc}.sock").into());
        }
        let http = HttpClient::new(reqwest::Client::builder().no_proxy().timeout(DEADLINE).build()?);
        let process = Process::start(command, &folder.path().join("log"))?;
        let server = Self { port, http, process, sockets, _folder: folder };
        let made = server.process.ready("SeaweedFS makes the bucket", async || {
            let status = server.request("PUT", "", headers).await?.status();
            // A conflict means that an earlier attempt made it, and its answer was lost.
            ensure!(status.is_success() || status == StatusCode::CONFLICT, "it answered {status}");
            Ok(())
        });
        made.await?;
        Ok(server)
    }

    /// Sends a signed request without a body. `path` is relative to the bucket: empty, or beginning with a slash.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn request(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
    ) -> anyhow::Result<HttpResponse> {
        let mut request = HttpRequest::new(Vec::new().into());
        *request.method_mut() = method.parse()?;
        *request.uri_mut() = format!("http://127.0.0.1:{}/{}{path}", self.port, Self::BUCKET).parse()?;
        for (name, value) in headers {
            request.headers_mut().insert(name.parse::<HeaderName>()?, value.parse()?);
        }
        let credential =
            AwsCredential { key_id: Self::ID.into(), secret_key: Self::SECRET.into(), token: None };
        AwsAuthorizer::new(&credential, "s3", "us-east-1").try_authorize(&mut request, None)?;
        Ok(self.http.execute(request).await?)
    }

    /// Checks that an object is locked in compliance mode, and that its version can't be deleted.
    ///
    /// # Errors
    /// When it is not.
    pub async fn check_locked(&self, name: &str) -> anyhow::Result<()> {
        let head = self.request("HEAD", &format!("/{name}"), &[]).await?;
        let header = |name: &str| head.headers().get(name).and_then(|value| value.to_str().ok());
        ensure!(header("x-amz-object-lock-mode") == Some("COMPLIANCE"), "{name} is not locked: {head:?}");
        let version = header("x-amz-version-id").context("the object has no version")?;
        let status = self.request("DELETE", &format!("/{name}?versionId={version}"), &[]).await?.status();
        ensure!(status.is_client_error(), "the locked object {name} was deleted: {status}");
        Ok(())
    }

    /// Returns the target of backups below a prefix.
    #[must_use]
    pub fn target(&self, prefix: &str) -> String {
        format!("s3://{}/{prefix}?endpoint=http://127.0.0.1:{}", Self::BUCKET, self.port)
    }

    /// Returns the same in FoundationDB's words.
    #[must_use]
    pub fn blobstore(&self, prefix: &str) -> String {
        let id = Self::ID;
        let bucket = Self::BUCKET;
        let port = self.port;
        format!(
            "blobstore://{id}@127.0.0.1:{port}/{prefix}?bucket={bucket}&region=us-east-1&secure_connection=0"
        )
    }

    /// Returns FoundationDB's file of credentials, with another secret if one is given.
    #[must_use]
    pub fn blob_credentials(&self, secret: Option<&str>) -> String {
        let account = format!("{}@127.0.0.1", Self::ID);
        let secret = secret.unwrap_or(Self::SECRET);
        serde_json::json!({ "accounts": { account: { "secret": secret } } }).to_string()
    }

    /// Stops or continues it where it stands.
    pub fn freeze(&self, frozen: bool) {
        if frozen { self.process.freeze() } else { self.process.thaw() }
    }

    /// Returns the lines of a file with its credentials.
    #[must_use]
    pub fn credentials(&self) -> String {
        format!("AWS_ACCESS_KEY_ID={}\nAWS_SECRET_ACCESS_KEY={}\n", Self::ID, Self::SECRET)
    }
}

impl Drop for Seaweed {
    fn drop(&mut self) {
        // Not every one of them is made.
        self.sockets.iter().for_each(|socket| drop(fs::remove_file(socket)));
    }
}
