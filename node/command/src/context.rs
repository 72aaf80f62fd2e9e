//! The global flags, and the clients and the console that they configure.

use std::{
    path::PathBuf,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use aesp_sdk::{Client, Credentials, Endpoint, Tls};
use clap::Args;
use data_encoding::BASE64URL_NOPAD;
use prost::Message;
use tonic::Response;

use super::{
    console::{Console, Format},
    failure::Failure,
    fallback, names,
    other_host::OtherHost,
    ports::Ports,
    profile::Profile,
    remembered::Remembered,
    render::to_json,
    server::Server,
    variables,
    warnings::Warnings,
};

/// Where `aesp init` writes the nodes' CA certificate.
pub const USUAL_CA: &str = "aesp-data/pki/ca.pem";

/// What every command takes.
#[derive(Args, Debug, Clone)]
pub struct Global {
    /// The output format.
    #[arg(
        long,
        short,
        global = true,
        value_enum,
        default_value_t,
        env = "AESP_OUTPUT",
        help_heading = "Global options"
    )]
    pub output: Format,
    /// The node's configuration file [default: aesp.toml or aesp-data/aesp.toml, if one exists].
    #[arg(long, global = true, env = "AESP_CONFIG", value_name = "FILE", help_heading = "Global options")]
    pub config: Option<PathBuf>,
    /// The nodes to connect to, separated by commas [default: localhost, at the port that aesp init configured, or 9443].
    #[arg(long, global = true, env = "AESP_ENDPOINT", value_name = "URL", help_heading = "Connection")]
    endpoint: Option<String>,
    /// The CA certificate for verifying the nodes, PEM [default: pki/ca.pem beside the file of --config, or aesp-data/pki/ca.pem].
    #[arg(long, global = true, env = "AESP_CA", value_name = "FILE", help_heading = "Connection")]
    ca: Option<PathBuf>,
    /// An API key or access token. Prefer the environment variable or aesp login: other users may see the command line.
    #[arg(long, global = true, env = "AESP_API_KEY", hide_env_values = true, help_heading = "Connection")]
    token: Option<String>,
    /// A client certificate to authenticate with instead of a token, PEM.
    #[arg(long, global = true, env = "AESP_CLIENT_CERT", value_name = "FILE", help_heading = "Connection")]
    client_cert: Option<PathBuf>,
    /// The client certificate's private key, PEM.
    #[arg(long, global = true, env = "AESP_CLIENT_KEY", value_name = "FILE", help_heading = "Connection")]
    client_key: Option<PathBuf>,
    /// The tenant to act on, by name or id [default: your own].
    #[arg(long, short = 't', global = true, env = "AESP_TENANT", help_heading = "Connection")]
    tenant: Option<String>,
    /// The file in which aesp login saves these settings [default: ~/.config/aesp/profile.toml].
    #[arg(long, global = true, env = "AESP_PROFILE", value_name = "FILE", help_heading = "Connection")]
    profile: Option<PathBuf>,
}

/// What a command works with.
pub struct Context {
    /// Where answers go.
    pub console: Console,
    /// Where the Host's warnings go.
    pub warnings: Warnings,
    /// Runs a node.
    pub server: Box<dyn Server>,
    /// The node's configuration file, if one is named.
    pub config: Option<PathBuf>,
    /// The profile's file; none without a home folder.
    pub profile_path: Option<PathBuf>,
    /// The tenant that a flag or variable names; not the remembered one.
    pub named_tenant: Option<String>,
    /// Flags and variables over the remembered profile.
    pub profile: Profile,
    /// The command's first client, which has logged in by the time an answer is shown.
    first_client: OnceLock<Client>,
    /// Set if the saved login hides the Host of the working directory or of `--config`.
    other_host: Option<OtherHost>,
    /// Whether the credentials are the saved ones.
    has_saved_credentials: bool,
    /// Whether the command has asked which tenant to act on.
    is_about_a_tenant: AtomicBool,
}

impl Global {
    fn profile_path(&self) -> Option<PathBuf> {
        self.profile.clone().or_else(Profile::place)
    }

    fn saved_profile(&self) -> Result<Profile, Failure> {
        Ok(self.profile_path().as_deref().map(Profile::read).transpose()?.unwrap_or_default())
    }

    /// Returns the CA certificate beside the file of `--config`, if there is one.
    fn configured_ca(&self) -> Option<PathBuf> {
        let ca = self.config.as_deref()?.with_file_name("pki").join("ca.pem");
        ca.exists().then_some(ca)
    }

    /// Compares the saved login with the data directory at hand, unless a flag or variable chooses the Host.
    fn other_host(&self, saved: &Profile) -> Option<OtherHost> {
        if self.ca.is_some() || self.endpoint.is_some() {
            return None;
        }
        OtherHost::find(saved, &self.configured_ca().unwrap_or_else(|| USUAL_CA.into()))
    }

    /// Takes `--token` if it isn't a credential for this Host. `AESP_API_KEY` or the remembered login then authenticates.
    pub fn take_foreign_token(&mut self) -> Option<String> {
        let variable = std::env::var("AESP_API_KEY").ok();
        let token = self.token.take_if(|token| Some(&*token) != variable.as_ref() && !is_own(token))?;
        self.token = variable;
        Some(token)
    }
}

/// Recognises an API key, and an access token by the claims that only this Host writes.
fn is_own(token: &str) -> bool {
    let payload = token.split('.').nth(1).and_then(|part| BASE64URL_NOPAD.decode(part.as_bytes()).ok());
    let claims = payload.and_then(|json| serde_json::from_slice::<serde_json::Value>(&json).ok());
    token.starts_with("aesp_")
        || claims.is_some_and(|claims| claims["gen"].is_u64() && claims["tid"].is_string())
}

impl Context {
    /// Reads the profile, and lays the flags over it.
    pub fn new(global: Global, server: Box<dyn Server>) -> Result<Self, Failure> {
        let remembered = global.saved_profile()?;
        Ok(Self::with_profile(global, remembered, server))
    }

    /// As [`Context::new`], but ignores a saved login that is for another Host than the data directory at hand.
    pub fn for_local_host(global: Global, server: Box<dyn Server>) -> Result<Self, Failure> {
        let saved = global.saved_profile()?;
        let remembered = if global.other_host(&saved).is_some() { Profile::default() } else { saved };
        Ok(Self::with_profile(global, remembered, server))
    }

    fn with_profile(global: Global, remembered: Profile, server: Box<dyn Server>) -> Self {
        let profile_path = global.profile_path();
        let named_tenant = global.tenant.clone();
        let configured_ca = global.configured_ca();
        let other_host = global.other_host(&remembered);
        let has_saved_credentials =
            global.token.is_none() && (remembered.token.is_some() || remembered.login.is_some());
        let profile = Profile {
            endpoint: global.endpoint.or(remembered.endpoint),
            ca: global.ca.or(remembered.ca).or(configured_ca),
            // `$(cat key.txt)` keeps a byte order mark and a carriage return.
            token: global
                .token
                .map(|token| token.trim_start_matches('\u{feff}').trim().to_owned())
                .or(remembered.token),
            client_cert: global.client_cert.or(remembered.client_cert),
            client_key: global.client_key.or(remembered.client_key),
            tenant: global.tenant.or(remembered.tenant),
            login: remembered.login,
        };
        let console = Console { format: global.output };
        Self {
            console,
            warnings: Warnings::default(),
            server,
            config: global.config,
            profile_path,
            named_tenant,
            profile,
            first_client: OnceLock::new(),
            other_host,
            has_saved_credentials,
            is_about_a_tenant: AtomicBool::new(false),
        }
    }

    /// Returns whether the command connects to another Host than that of the data directory in the working directory.
    pub fn is_for_other_host(&self) -> bool {
        OtherHost::find(&self.profile, USUAL_CA.as_ref()).is_some()
    }

    /// Warns if the finished command acted on `platform` because no tenant was chosen, although there are others.
    pub async fn warn_of_unchosen_tenant(&self, failure: Option<&Failure>) {
        let format = self.console.format;
        // Scripts read all of standard error as the failure's JSON.
        let is_quiet =
            failure.is_some_and(|failure| format == Format::Json || failure.is_refused_or_unavailable());
        if is_quiet || self.profile.tenant.is_some() || !self.is_about_a_tenant.load(Ordering::Relaxed) {
            return;
        }
        let Some(client) = self.first_client.get() else { return };
        if let Some(warning) = fallback::warning(client, format).await {
            self.warnings.show(&warning);
        }
    }

    /// Warns, once, if the saved login is for another Host than the data directory at hand.
    pub fn warn_of_other_host(&self) {
        if let Some(OtherHost { conflict, remedy }) = &self.other_host {
            self.warnings.show(&format!("{conflict}; {remedy}"));
        }
    }

    /// Names the variable, the default or the saved login that may have caused a failure.
    pub fn explain(&self, failure: Failure) -> Failure {
        if let Some(variable) = variables::behind(failure.message()) {
            let next = format!("correct the variable, or use a new shell, or: unset {variable}");
            return failure.because(&format!("the variable {variable} names this file")).with_next(&next);
        }
        if self.profile.ca.is_none() && failure.message().starts_with(USUAL_CA) && !self.ca().exists() {
            return failure.with_next(
                "name the Host with --config DATA_DIR/aesp.toml, or with --ca and --endpoint; \
                 to save it: aesp login --config DATA_DIR/aesp.toml",
            );
        }
        if !failure.is_refused_or_unavailable() || failure.is_denial() {
            return failure;
        }
        match (&self.other_host, &self.profile_path) {
            (Some(other), _) => failure.because(&other.conflict).with_next(&other.remedy),
            (None, Some(path)) if self.has_saved_credentials && failure.is_unauthenticated() => {
                failure.because(&format!("aesp login saved these credentials in {}", path.display()))
            }
            _ => failure,
        }
    }

    /// Returns the tenant that was named, or nothing for the caller's own.
    pub fn tenant(&self) -> String {
        self.is_about_a_tenant.store(true, Ordering::Relaxed);
        self.profile.tenant.clone().unwrap_or_default()
    }

    /// Returns the nodes to connect to.
    pub fn endpoints(&self) -> Result<Vec<Endpoint>, Failure> {
        let text = self.endpoint_or("localhost")?;
        Ok(text.split(',').map(|one| one.trim().parse()).collect::<Result<_, _>>()?)
    }

    /// Returns the nodes that were named, or else `host` with the gRPC port of the node on this machine.
    pub fn endpoint_or(&self, host: &str) -> Result<String, Failure> {
        match &self.profile.endpoint {
            Some(endpoint) => Ok(endpoint.clone()),
            None => Ok(format!("https://{host}:{}", self.local_ports()?.grpc)),
        }
    }

    /// Returns the HTTPS port of the first node: the configured one if it is the node on this machine, or else the default.
    pub fn https_port(&self) -> Result<u16, Failure> {
        let local = self.local_ports()?;
        let first = self.endpoints().ok().and_then(|all| all.first().map(ToString::to_string));
        let is_local = ["localhost", "127.0.0.1", "[::1]"]
            .iter()
            .any(|host| first == Some(format!("https://{host}:{}", local.grpc)));
        Ok(if is_local { local.https } else { Ports::default().https })
    }

    /// As [`Context::https_port`], for an address that is only printed: an invalid file gives a warning and the default.
    pub fn https_port_to_show(&self) -> u16 {
        self.https_port().unwrap_or_else(|failure| {
            let port = Ports::default().https;
            self.warnings.show(&format!("{}; assuming the HTTPS port {port}", failure.message()));
            port
        })
    }

    /// Returns the settings with which commands reach this Host from any folder, once their paths are absolute.
    pub fn profile_to_save(&self) -> Result<Profile, Failure> {
        let ca = self.ca();
        let mut endpoint = self.profile.endpoint.clone();
        if endpoint.is_none() {
            let port = self.local_ports()?.grpc;
            // A port that the CA's data directory gives is not saved, so that commands follow a change of it.
            if !Ports::find(None, &ca).is_ok_and(|found| found.grpc == port) {
                endpoint = Some(self.endpoint_or("localhost")?);
            }
        }
        Ok(Profile { endpoint, ca: Some(ca), ..self.profile.clone() })
    }

    fn local_ports(&self) -> Result<Ports, Failure> {
        Ok(Ports::find(self.config.as_deref(), &self.ca())?)
    }

    /// Returns the file of the nodes' authority.
    pub fn ca(&self) -> PathBuf {
        self.profile.ca.clone().unwrap_or_else(|| USUAL_CA.into())
    }

    /// Reads the CA certificate and the client certificate, if there is one.
    pub fn tls(&self) -> Result<Tls, Failure> {
        let identity = match (&self.profile.client_cert, &self.profile.client_key) {
            (Some(certificate), Some(key)) => Some((certificate.clone(), key.clone())),
            (None, None) => None,
            _ => {
                return Err(Failure::usage(
                    "a client certificate and its key go together",
                    "give --client-cert and --client-key",
                ));
            }
        };
        Tls::from_files(self.ca(), identity)
            .map_err(|error| self.damaged_pem().unwrap_or_else(|| error.into()))
    }

    /// Finds the file and line behind a PEM error of the SDK, which names neither.
    fn damaged_pem(&self) -> Option<Failure> {
        let Profile { client_cert, client_key, .. } = &self.profile;
        [&self.ca()].into_iter().chain(client_cert).chain(client_key).find_map(|path| {
            let pem = zeroize::Zeroizing::new(std::fs::read(path).ok()?);
            let error = aesp_node_tls::Error::of_pem(path, &pem, "PEM");
            let message = format!("{error}");
            matches!(error, aesp_node_tls::Error::Damaged { .. }).then(|| {
                aesp_proto::Error::new(aesp_proto::ErrorCode::ConfigurationError, message)
                    .remedy("copy the file again")
                    .into()
            })
        })
    }

    /// Returns a client; nothing is sent yet.
    pub fn client(&self) -> Result<Client, Failure> {
        let credentials = match (&self.profile.token, &self.profile.login, &self.profile_path) {
            (Some(token), ..) if token.starts_with("aesp_") => Credentials::ApiKey(token.as_str().into()),
            (Some(token), ..) => Credentials::Token(token.as_str().into()),
            (None, Some(_), Some(path)) => {
                let renewing = self.client_as(Credentials::Anonymous)?;
                Credentials::Source(Arc::new(Remembered::new(path.clone(), renewing)))
            }
            _ => Credentials::Certificate,
        };
        let client = self.client_as(credentials)?;
        self.first_client.get_or_init(|| client.clone());
        Ok(client)
    }

    /// Returns a client with these credentials.
    pub fn client_as(&self, credentials: Credentials) -> Result<Client, Failure> {
        self.warn_of_other_host();
        let builder = Client::builder(self.tls()?).endpoints(self.endpoints()?).credentials(credentials);
        let warnings = self.warnings.clone();
        Ok(builder.build()?.on_warning(move |text| warnings.show(text)))
    }

    /// Shows an answer of the Host.
    pub fn show<M: Message>(&self, name: &str, answer: Response<M>) -> Result<(), Failure> {
        let mut value = to_json(name, answer.get_ref())?;
        if self.console.format == Format::Table
            && let Some(warnings) = value.get_mut("warnings").and_then(serde_json::Value::as_array_mut)
        {
            warnings.retain(|warning| !self.warnings.was_shown(warning.as_str().unwrap_or_default()));
        }
        self.console.value(&self.with_names(value))
    }

    /// Shows a listing of the Host: of each item the named fields.
    pub fn show_list<M: Message>(
        &self,
        name: &str,
        answer: Response<M>,
        items: &str,
        columns: &[&str],
    ) -> Result<(), Failure> {
        let mut value = to_json(name, answer.get_ref())?;
        if self.console.format == Format::Table {
            // Only what the table shows is looked up.
            let is_shown = |field: &str| columns.iter().any(|column| column.split('.').next() == Some(field));
            let rows = value[items].as_array_mut().into_iter().flatten();
            for row in rows.filter_map(serde_json::Value::as_object_mut) {
                row.retain(|field, _| is_shown(field) || field == "quotas");
            }
        }
        self.console.listing(&self.with_names(value), items, columns)
    }

    /// Returns an answer with names for its ids, if it is shown as a table.
    #[must_use]
    pub fn with_names(&self, mut answer: serde_json::Value) -> serde_json::Value {
        if matches!(self.console.format, Format::Table)
            && let Some(client) = self.first_client.get()
        {
            names::insert(client, self.profile.tenant.as_deref().unwrap_or_default(), &mut answer);
        }
        answer
    }
}

#[cfg(test)]
mod tests {
    use aesp_node_config::Config;
    use async_trait::async_trait;
    use tokio_util::sync::CancellationToken;

    use super::*;
    use crate::server::Bound;

    struct NoServer;

    #[async_trait(?Send)]
    impl Server for NoServer {
        fn version(&self) -> &'static str {
            "0"
        }

        async fn serve(&self, _: Config) -> anyhow::Result<()> {
            anyhow::bail!("no node runs in this test")
        }

        async fn bind(&self, _: Config, _: CancellationToken) -> anyhow::Result<Bound> {
            anyhow::bail!("no node runs in this test")
        }
    }

    fn context(config: PathBuf, endpoint: Option<&str>) -> Context {
        let global = Global {
            output: Format::Json,
            config: Some(config),
            endpoint: endpoint.map(str::to_owned),
            ca: None,
            token: None,
            client_cert: None,
            client_key: None,
            tenant: None,
            profile: None,
        };
        Context::with_profile(global, Profile::default(), Box::new(NoServer))
    }

    #[test]
    fn an_invalid_file_gives_no_address_and_spoils_no_given_one() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("aesp.toml");
        std::fs::write(&file, "[lisen]\n").unwrap();

        let ctx = context(file.clone(), None);
        for failure in [ctx.endpoints().err(), ctx.https_port().err(), ctx.profile_to_save().err()] {
            let failure = failure.unwrap();
            assert_eq!(failure.exit_code(), 64);
            assert!(failure.message().contains("aesp.toml:1: unknown key `lisen`"), "{failure:?}");
        }

        let given = "https://aesp.example:1";
        let ctx = context(file, Some(given));
        assert_eq!(ctx.endpoint_or("localhost").unwrap(), given);
        assert_eq!(ctx.profile_to_save().unwrap().endpoint.as_deref(), Some(given));
        assert_eq!(ctx.https_port_to_show(), 8443);
    }
}
