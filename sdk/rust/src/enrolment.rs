use std::{
    fs,
    io::Write,
    path::{Path, PathBuf},
    time::Duration,
};

use aesp_proto::{
    Clock, Error, ErrorCode, SystemClock, Timestamp,
    v1::{EnrolRuntimeRequest, RenewRuntimeCertificateRequest, RuntimeCertificate},
};
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use secrecy::{ExposeSecret, SecretString};
use serde_json::{Value, json};
use tokio::time::sleep;
use tracing::{info, warn};

use crate::{
    client::Client, credentials::Credentials, endpoint::Endpoint, runtime::RuntimeBuilder, tls::Tls,
};

/// The chain and the key, in one file, so that they are replaced as one.
const CERTIFICATE: &str = "runtime.pem";
/// Whom the Runtime trusts.
const AUTHORITIES: &str = "ca.pem";
/// What the Host said of the certificate.
const NOTES: &str = "enrolment.json";
/// The pause after a failure is an eighth of what is left, within these.
const SHORTEST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(600);

/// The certificate of a Runtime, in a folder of its own: got with a join token, renewed while the Runtime serves. The keys never leave the
/// folder.
#[derive(Clone, Debug)]
pub struct Enrolment {
    folder: PathBuf,
    runtime_id: String,
    identity: String,
}

impl Enrolment {
    /// Has the Host make the certificate of the Runtime that the join token (`aespe_…`) is for, and puts it into a folder that has none.
    ///
    /// # Errors
    /// The Host's refusal; `CONFIGURATION_ERROR` if there is a certificate already, or the folder can't be written to: then the token is not used.
    pub async fn begin(
        folder: impl Into<PathBuf>,
        trusted: Tls,
        endpoints: impl IntoIterator<Item = Endpoint>,
        join_token: &SecretString,
    ) -> Result<Self, Error> {
        let folder = folder.into();
        if folder.join(CERTIFICATE).exists() {
            return Err(refused(format!("{} has a certificate already", folder.display()))
                .remedy("it is renewed by itself; choose another folder for another Runtime"));
        }
        let unusable = |error: std::io::Error| {
            refused(format!("{} can't be used: {error}", folder.display())).remedy("choose another folder")
        };
        fs::create_dir_all(&folder).map_err(unusable)?;
        // A place that can't be written to costs no token.
        replace(&folder.join(NOTES), b"{}").map_err(unusable)?;
        let key = Key::new()?;
        let request = EnrolRuntimeRequest {
            join_token: join_token.expose_secret().to_owned(),
            certificate_request: key.request.clone(),
        };
        let client =
            Client::builder(trusted).endpoints(endpoints).credentials(Credentials::Anonymous).build()?;
        let given =
            client.pki().enrol_runtime(request).await.map_err(|status| Error::from_status(&status))?;
        store(&folder, &key, &given.into_inner())?;
        Self::open(folder)
    }

    /// Takes up what is in a folder.
    ///
    /// # Errors
    /// `CONFIGURATION_ERROR` if nothing was enrolled there.
    pub fn open(folder: impl Into<PathBuf>) -> Result<Self, Error> {
        let folder = folder.into();
        let notes = notes(&folder);
        let text = |name: &str| notes[name].as_str().map(str::to_owned);
        let not_enrolled = || {
            refused(format!("no Runtime was enrolled in {}", folder.display()))
                .remedy("enrol it with a join token: aesp runtime enrol")
        };
        let runtime_id = text("runtime_id").ok_or_else(not_enrolled)?;
        let identity = text("identity").ok_or_else(not_enrolled)?;
        Ok(Self { folder, runtime_id, identity })
    }

    /// Returns the id that an administrator registered.
    #[must_use]
    pub fn runtime_id(&self) -> &str {
        &self.runtime_id
    }

    /// Returns what the Host calls the certificate's holder.
    #[must_use]
    pub fn identity(&self) -> &str {
        &self.identity
    }

    /// Returns until when the certificate holds, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn not_after_ms(&self) -> i64 {
        self.noted("not_after_ms").0
    }

    /// Trusts the Host and shows the certificate; always the newest.
    ///
    /// # Errors
    /// `CONFIGURATION_ERROR` if a file was damaged.
    pub fn tls(&self) -> Result<Tls, Error> {
        let certificate = self.folder.join(CERTIFICATE);
        Tls::from_files(self.folder.join(AUTHORITIES), Some((certificate.clone(), certificate)))
    }

    /// Starts the description of the Runtime, which renews the certificate while it serves.
    ///
    /// # Errors
    /// As [`Enrolment::tls`].
    pub fn runtime(&self) -> Result<RuntimeBuilder, Error> {
        Ok(RuntimeBuilder::new(self.runtime_id.clone(), self.tls()?).enrolled(self.clone()))
    }

    /// Renews the certificate whenever it is time, until it is dropped.
    pub(crate) async fn keep(self, endpoints: Vec<Endpoint>) {
        loop {
            sleep(self.noted("renew_at_ms").since(SystemClock.now())).await;
            if let Err(error) = self.renew(&endpoints).await {
                let left = self.noted("not_after_ms").since(SystemClock.now());
                warn!(%error, remedy = error.remediation(), ?left, "the certificate was not renewed; tried again");
                sleep((left / 8).clamp(SHORTEST_PAUSE, LONGEST_PAUSE)).await;
            }
        }
    }

    /// Gets the next certificate, for a new key, by the one that there is.
    ///
    /// # Errors
    /// The Host's refusal; after the certificate has ended it takes another join token.
    pub async fn renew(&self, endpoints: &[Endpoint]) -> Result<(), Error> {
        let key = Key::new()?;
        let client = Client::builder(self.tls()?).endpoints(endpoints.iter().cloned()).build()?;
        let request = RenewRuntimeCertificateRequest { certificate_request: key.request.clone() };
        let given = client.pki().renew_runtime_certificate(request).await;
        let given = given.map_err(|status| Error::from_status(&status))?.into_inner();
        store(&self.folder, &key, &given)?;
        info!(serial = given.serial, not_after_ms = given.not_after_ms, "the runtime has a new certificate");
        Ok(())
    }

    fn noted(&self, name: &str) -> Timestamp {
        Timestamp(notes(&self.folder)[name].as_i64().unwrap_or_default())
    }
}

/// A key, and the request for a certificate for it. It names nobody: the Host knows whom the certificate is to name.
struct Key {
    pair: KeyPair,
    request: Vec<u8>,
}

impl Key {
    fn new() -> Result<Self, Error> {
        let pair = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).map_err(Error::internal)?;
        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        let request = params.serialize_request(&pair).map_err(Error::internal)?.der().to_vec();
        Ok(Self { pair, request })
    }
}

fn notes(folder: &Path) -> Value {
    let read = fs::read(folder.join(NOTES)).ok();
    read.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
}

fn store(folder: &Path, key: &Key, given: &RuntimeCertificate) -> Result<(), Error> {
    let notes = json!({
        "runtime_id": given.runtime_id,
        "identity": given.identity,
        "serial": given.serial,
        "not_after_ms": given.not_after_ms,
        "renew_at_ms": given.renew_at_ms,
    });
    let certificate = format!("{}{}", given.certificate_pem, key.pair.serialize_pem());
    // The notes last: older ones have it renewed sooner, which does no harm.
    for (name, content) in [
        (AUTHORITIES, given.authorities.as_slice()),
        (CERTIFICATE, certificate.as_bytes()),
        (NOTES, notes.to_string().as_bytes()),
    ] {
        replace(&folder.join(name), content)
            .map_err(|error| refused(format!("{} can't be written: {error}", folder.join(name).display())))?;
    }
    Ok(())
}

/// Replaces a file that only its owner may read, in one step.
fn replace(path: &Path, content: &[u8]) -> std::io::Result<()> {
    let draft = path.with_extension("new");
    let mut options = fs::OpenOptions::new();
    options.write(true).create(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.open(&draft)?;
    file.write_all(content)?;
    file.sync_all()?;
    fs::rename(&draft, path)
}

fn refused(message: impl Into<String>) -> Error {
    Error::new(ErrorCode::ConfigurationError, message)
}
