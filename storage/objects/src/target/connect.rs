use std::{
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use aesp_proto::{Clock, SystemClock};
use http::{HeaderMap, HeaderValue};
use object_store::{
    BackoffConfig, ClientOptions, ObjectStore, RetryConfig,
    aws::{AmazonS3Builder, Checksum},
    azure::MicrosoftAzureBuilder,
    gcp::GoogleCloudStorageBuilder,
    local::LocalFileSystem,
    path::Path,
};
use reqwest::Url;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};
use tokio::sync::OnceCell;

use super::{Credentials, Location, Target, http::Connector, identity, versions::Bucket};
use crate::Error;

/// An object store that can be asked.
pub(crate) struct Connection {
    target: Target,
    clients: Mutex<Arc<Clients>>,
    pub(crate) prefix: Path,
}

/// The clients that show one set of credentials.
struct Clients {
    credentials: Credentials,
    reader: Arc<dyn ObjectStore>,
    /// What writes with an object lock, and until when it locks.
    locking: Mutex<Option<(OffsetDateTime, Arc<dyn ObjectStore>)>>,
    /// There for S3.
    bucket: Option<Arc<Bucket>>,
    keeps_versions: OnceCell<bool>,
}

const RETRIES: usize = 3;
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

impl Connection {
    /// Opens one; that of a folder which is not there only to `write`.
    pub(crate) fn open(target: &Target, write: bool) -> Result<Self, Error> {
        if let Location::File(folder) = &target.place
            && !write
            && !folder.is_dir()
        {
            return Err(Error::NoFolder(target.to_string()));
        }
        let prefix = Path::parse(&target.prefix).map_err(|error| Error::Target(error.to_string()))?;
        let clients = Mutex::new(target.clients(target.credentials.clone())?);
        Ok(Self { target: target.clone(), clients, prefix })
    }

    /// The longest that one request may take, with all its retries.
    pub(crate) fn request_time(&self) -> Duration {
        self.target.timeout * 6
    }

    /// Returns the clients, which are made again if the credentials were rotated.
    async fn clients(&self) -> Result<Arc<Clients>, Error> {
        let newest = match &self.target.newest {
            Some(newest) => Some(newest().await?),
            None => None,
        };
        let mut clients = self.clients.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(newest) = newest.filter(|newest| *newest != clients.credentials) {
            *clients = self.target.clients(newest)?;
        }
        Ok(Arc::clone(&clients))
    }

    /// Returns what to read, list and remove with.
    pub(crate) async fn reader(&self) -> Result<Arc<dyn ObjectStore>, Error> {
        let clients = self.clients().await?;
        Ok(Arc::clone(&clients.reader))
    }

    /// Returns the bucket, if it is one of S3 whose objects have versions.
    pub(crate) async fn versioned(&self) -> Result<Option<Arc<Bucket>>, Error> {
        let clients = self.clients().await?;
        let Some(bucket) = &clients.bucket else { return Ok(None) };
        let prefix = if self.prefix.is_root() { String::new() } else { format!("{}/", self.prefix) };
        let keeps_versions =
            clients.keeps_versions.get_or_try_init(|| bucket.keeps_versions(&prefix)).await?;
        Ok(keeps_versions.then(|| Arc::clone(bucket)))
    }

    /// Returns until when an object is locked that is written now: to the end of a day, so that one client serves for all of it.
    pub(crate) fn locks_until(&self) -> Option<OffsetDateTime> {
        let today = u32::try_from(SystemClock.now().0 / DAY.as_millis() as i64).unwrap_or_default();
        Some(OffsetDateTime::UNIX_EPOCH + DAY * (today + 1 + self.target.lock_days?))
    }

    /// Returns what to write with.
    pub(crate) async fn writer(&self) -> Result<Arc<dyn ObjectStore>, Error> {
        let clients = self.clients().await?;
        let Some(until) = self.locks_until() else { return Ok(Arc::clone(&clients.reader)) };
        let mut locking = clients.locking.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((held, store)) = &*locking
            && *held == until
        {
            return Ok(Arc::clone(store));
        }
        let (store, _) = self.target.build(&clients.credentials, lock_headers(until)?)?;
        *locking = Some((until, Arc::clone(&store)));
        Ok(store)
    }
}

/// Source: Amazon S3 API reference, PutObject, `x-amz-object-lock-*`.
fn lock_headers(until: OffsetDateTime) -> Result<HeaderMap, Error> {
    let wrong = || Error::Target("the object lock ends at a time that can't be written".into());
    let until = until.format(&Rfc3339).map_err(|_| wrong())?;
    let mut headers = HeaderMap::new();
    headers.insert("x-amz-object-lock-mode", HeaderValue::from_static("COMPLIANCE"));
    let until = HeaderValue::from_str(&until).map_err(|_| wrong())?;
    headers.insert("x-amz-object-lock-retain-until-date", until);
    Ok(headers)
}

impl Target {
    fn clients(&self, credentials: Credentials) -> Result<Arc<Clients>, Error> {
        let (reader, bucket) = self.build(&credentials, HeaderMap::new())?;
        let bucket = bucket.map(Arc::new);
        let keeps_versions = OnceCell::new();
        Ok(Arc::new(Clients { credentials, reader, locking: Mutex::default(), bucket, keeps_versions }))
    }

    fn build(
        &self,
        credentials: &Credentials,
        headers: HeaderMap,
    ) -> Result<(Arc<dyn ObjectStore>, Option<Bucket>), Error> {
        let store: Arc<dyn ObjectStore> = match &self.place {
            Location::File(folder) => {
                std::fs::create_dir_all(folder)
                    .map_err(|error| Error::Target(format!("{}: {error}", folder.display())))?;
                let store = LocalFileSystem::new_with_prefix(folder).map_err(target_error)?;
                Arc::new(store.with_fsync(true).with_automatic_cleanup(true))
            }
            Location::S3 { bucket, region, endpoint } => {
                return self.build_s3(bucket, region, endpoint.as_ref(), credentials, headers);
            }
            Location::Azure { account, container, endpoint } => {
                self.build_azure(account, container, endpoint.as_ref(), credentials, headers)?
            }
            Location::Gcs { bucket, endpoint } => {
                self.build_gcs(bucket, endpoint.as_ref(), credentials, headers)?
            }
        };
        Ok((store, None))
    }

    fn build_s3(
        &self,
        bucket: &str,
        region: &str,
        endpoint: Option<&Url>,
        credentials: &Credentials,
        headers: HeaderMap,
    ) -> Result<(Arc<dyn ObjectStore>, Option<Bucket>), Error> {
        let mut builder =
            AmazonS3Builder::new().with_bucket_name(bucket).with_region(region).with_retry(self.retry());
        builder = match (&credentials.id, secret_text(credentials)) {
            (Some(id), Some(secret)) => builder.with_access_key_id(id).with_secret_access_key(secret),
            (None, None) => {
                let identified = identity::aws(builder.clone(), &*self.environment)?;
                let identified =
                    identified.with_http_connector(self.issuer()?).build().map_err(target_error)?;
                builder.with_credentials(Arc::clone(identified.credentials()))
            }
            _ => return Err(Error::Target("S3 takes an access key id with its secret".into())),
        };
        if let Some(token) = &credentials.session_token {
            builder = builder.with_token(token.as_str());
        }
        let connector = self.connector(endpoint)?;
        let server = base_address(endpoint).unwrap_or_else(|| format!("https://s3.{region}.amazonaws.com"));
        let builder = builder.with_endpoint(&server).with_checksum_algorithm(Checksum::SHA256);
        let builder =
            builder.with_client_options(client_options(headers)).with_http_connector(connector.clone());
        let store = builder.build().map_err(target_error)?;
        let bucket = Bucket {
            http: connector.0,
            address: format!("{server}/{bucket}"),
            region: region.to_owned(),
            credentials: Arc::clone(store.credentials()),
        };
        Ok((Arc::new(store), Some(bucket)))
    }

    fn build_azure(
        &self,
        account: &str,
        container: &str,
        endpoint: Option<&Url>,
        credentials: &Credentials,
        headers: HeaderMap,
    ) -> Result<Arc<dyn ObjectStore>, Error> {
        let mut builder = MicrosoftAzureBuilder::new()
            .with_account(account)
            .with_container_name(container)
            .with_retry(self.retry());
        builder = if let Some(key) = secret_text(credentials) {
            builder.with_access_key(key)
        } else {
            let identified = identity::azure(builder.clone(), &*self.environment)?;
            let identified = identified.with_http_connector(self.issuer()?).build().map_err(target_error)?;
            builder.with_credentials(Arc::clone(identified.credentials()))
        };
        if let Some(address) = base_address(endpoint) {
            builder = builder.with_endpoint(address);
        }
        let builder = builder
            .with_client_options(client_options(headers))
            .with_http_connector(self.connector(endpoint)?);
        Ok(Arc::new(builder.build().map_err(target_error)?))
    }

    fn build_gcs(
        &self,
        bucket: &str,
        endpoint: Option<&Url>,
        credentials: &Credentials,
        headers: HeaderMap,
    ) -> Result<Arc<dyn ObjectStore>, Error> {
        let mut builder = GoogleCloudStorageBuilder::new()
            .with_bucket_name(bucket)
            // Batches go to the JSON API, and an endpoint may serve only the XML API that all other requests use.
            .with_disable_bulk_delete(true)
            .with_retry(self.retry())
            .with_client_options(client_options(headers))
            .with_http_connector(self.connector(endpoint)?);
        if let Some(address) = base_address(endpoint) {
            builder = builder.with_base_url(&address);
        }
        if let Some(account) = secret_text(credentials) {
            builder = builder.with_service_account_key(account);
        }
        Ok(Arc::new(builder.build().map_err(target_error)?))
    }

    fn retry(&self) -> RetryConfig {
        RetryConfig {
            backoff: BackoffConfig::default(),
            max_retries: RETRIES,
            retry_timeout: self.timeout * 2,
        }
    }

    /// Returns the HTTP client for the object store.
    fn connector(&self, endpoint: Option<&Url>) -> Result<Connector, Error> {
        // The library reaches GCP's metadata service, in plain HTTP, by the same client.
        let plain = base_address(endpoint).filter(|address| address.starts_with("http:")).unwrap_or_default();
        Connector::new(&plain, self.credentials.roots_pem.as_deref(), self.tls12, self.timeout)
    }

    /// Returns the HTTP client for the issuer of credentials, which doesn't share the object store's certificate authorities.
    fn issuer(&self) -> Result<Connector, Error> {
        Connector::new("", None, false, self.timeout)
    }
}

fn target_error(error: object_store::Error) -> Error {
    Error::Target(error.to_string())
}

fn client_options(headers: HeaderMap) -> ClientOptions {
    ClientOptions::new().with_allow_http(true).with_default_headers(headers)
}

/// Returns the endpoint without a trailing slash.
fn base_address(endpoint: Option<&Url>) -> Option<String> {
    endpoint.map(|url| url.as_str().trim_end_matches('/').to_owned())
}

fn secret_text(credentials: &Credentials) -> Option<String> {
    credentials.secret.as_ref().map(|secret| secret.as_str().to_owned())
}
