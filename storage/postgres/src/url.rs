//! libpq's connection URLs.
//!
//! Source: PostgreSQL's documentation, "Connection Strings" and "Parameter Key Words".

mod hosts;
mod parameters;
mod syntax;
#[cfg(test)]
mod tests;
mod tls;

use std::{
    fmt, io,
    path::{Path, PathBuf},
    str::FromStr,
    time::Duration,
};

use aesp_keys::SecretText;

use self::parameters::Parameters;
pub(crate) use self::{
    hosts::Host,
    tls::{Identity, Tls, TlsMode, Trust},
};

const CONNECT_TIMEOUT_SECONDS: u32 = 5;
/// The parameters that name files.
const FILES: [&str; 3] = ["sslrootcert", "sslcert", "sslkey"];
/// Linux takes no more for its keepalive settings.
const MAX_SECONDS: u32 = 32_767;
const MAX_PROBES: u32 = 127;

/// Why a text is no usable URL, and what to write instead. It never repeats what may be part of a password.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidUrl(String);

impl InvalidUrl {
    fn new(why: impl Into<String>) -> Self {
        Self(why.into())
    }
}

/// A `postgres://` or `postgresql://` URL. `Display` and `Debug` write it without its password.
#[derive(Clone, PartialEq, Eq)]
pub struct PostgresUrl {
    parameters: Parameters,
    password: Option<SecretText>,
    /// At least one.
    pub(crate) hosts: Vec<Host>,
    pub(crate) tls: Tls,
    /// How long one address may take, until the session is ready.
    pub(crate) connect_timeout: Duration,
    /// The driver's settings, without the host, TLS mode and password.
    pub(crate) driver: Box<tokio_postgres::Config>,
}

impl PostgresUrl {
    /// Returns whether a text begins with one of the two schemes.
    #[must_use]
    pub fn has_scheme(text: &str) -> bool {
        syntax::after_scheme(text).is_some()
    }

    /// Returns the password, if the URL has one.
    #[must_use]
    pub fn password(&self) -> Option<&SecretText> {
        self.password.as_ref()
    }

    /// Returns the same URL with this password.
    #[must_use]
    pub fn with_password(self, password: Option<SecretText>) -> Self {
        Self { password, ..self }
    }

    /// Returns the URL's text with its password, for a file that only its owner can read.
    #[must_use]
    pub fn to_secret_text(&self) -> SecretText {
        let mut parameters = self.parameters.clone();
        if let Some(password) = &self.password {
            parameters.set("password", password.expose().to_owned());
        }
        let mut text = String::new();
        syntax::write(&mut text, &parameters, &self.hosts).expect("writing into a string does not fail");
        SecretText::new(text)
    }

    /// Returns whether every connection either stays on this machine or verifies the server's certificate.
    #[must_use]
    pub fn is_protected(&self) -> bool {
        let verifies = self.tls.mode == TlsMode::Require && self.tls.trust != Trust::Anyone;
        verifies || self.hosts.iter().all(Host::is_local)
    }

    /// Returns the certificate and key files that the URL names.
    #[must_use]
    pub fn files(&self) -> Vec<PathBuf> {
        FILES.into_iter().filter_map(|name| self.parameters.file(name)).collect()
    }

    /// Returns the file in `sslcert`, if connections use it.
    #[must_use]
    pub fn client_certificate(&self) -> Option<PathBuf> {
        self.tls.identity.as_ref().map(|identity| identity.certificate.clone())
    }

    /// Returns the same URL with the path of each file replaced.
    ///
    /// # Errors
    /// The first error of `replace`.
    pub fn with_files(self, replace: impl Fn(&Path) -> io::Result<PathBuf>) -> io::Result<Self> {
        let mut parameters = self.parameters;
        for name in FILES {
            if let Some(path) = parameters.file(name) {
                parameters.set(name, replace(&path)?.display().to_string());
            }
        }
        Self::new(parameters, self.password).map_err(io::Error::other)
    }

    /// Returns the same URL with only this one of its hosts.
    pub(crate) fn with_only(&self, host: &Host) -> Self {
        let (Host::Tcp { name, port, .. } | Host::Socket { directory: name, port }) = host;
        let mut parameters = self.parameters.clone();
        parameters.set("host", name.clone());
        parameters.set("port", port.to_string());
        let had_addresses = parameters.take("hostaddr").is_some();
        if had_addresses && let Host::Tcp { address: Some(address), .. } = host {
            parameters.set("hostaddr", address.to_string());
        }
        Self { parameters, hosts: vec![host.clone()], ..self.clone() }
    }

    fn new(parameters: Parameters, password: Option<SecretText>) -> Result<Self, InvalidUrl> {
        check_session(&parameters)?;
        let hosts = hosts::read(&parameters)?;
        let tls = Tls::read(&parameters, &hosts)?;
        let seconds = parameters.number("connect_timeout", MAX_SECONDS)?.unwrap_or(CONNECT_TIMEOUT_SECONDS);
        let connect_timeout = Duration::from_secs(seconds.into());
        let driver = Box::new(driver(&parameters)?);
        Ok(Self { parameters, password, hosts, tls, connect_timeout, driver })
    }
}

impl FromStr for PostgresUrl {
    type Err = InvalidUrl;

    fn from_str(text: &str) -> Result<Self, InvalidUrl> {
        let mut parameters = syntax::read(text)?;
        let password = parameters.take("password").map(SecretText::new);
        Self::new(parameters, password)
    }
}

impl fmt::Display for PostgresUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        syntax::write(f, &self.parameters, &self.hosts)
    }
}

impl fmt::Debug for PostgresUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Refuses a session of another kind than the store needs.
fn check_session(parameters: &Parameters) -> Result<(), InvalidUrl> {
    if matches!(parameters.get("target_session_attrs"), Some("read-only" | "standby" | "prefer-standby")) {
        return Err(InvalidUrl::new(
            "target_session_attrs asks for a standby, but the store needs the primary: use read-write",
        ));
    }
    parameters.choice("target_session_attrs", &["read-write", "primary", "any"])?;
    // Only the primary is taken, so the order of the hosts doesn't change the result.
    parameters.choice("load_balance_hosts", &["disable", "random"])?;
    parameters.choice("client_encoding", &["UTF8", "UTF-8", "auto"])?;
    parameters.choice("gssencmode", &["disable", "prefer"])?;
    if parameters.get("options").is_some_and(|options| options.contains("search_path")) {
        return Err(InvalidUrl::new(format!("options sets search_path: {}", parameters::SET_SCHEMA)));
    }
    Ok(())
}

fn driver(parameters: &Parameters) -> Result<tokio_postgres::Config, InvalidUrl> {
    let mut config = tokio_postgres::Config::new();
    if let Some(user) = parameters.get("user") {
        config.user(user);
    }
    if let Some(database) = parameters.get("dbname") {
        config.dbname(database);
    }
    if let Some(options) = parameters.get("options") {
        config.options(options);
    }
    let name = parameters.get("application_name").or(parameters.get("fallback_application_name"));
    config.application_name(name.unwrap_or("aesp"));

    // The system's defaults would notice a vanished server after two hours.
    let idle = parameters.number("keepalives_idle", MAX_SECONDS)?.unwrap_or(10);
    let interval = parameters.number("keepalives_interval", MAX_SECONDS)?.unwrap_or(5);
    config.keepalives(parameters.choice("keepalives", &["1", "0"])? != Some("0"));
    config.keepalives_idle(Duration::from_secs(idle.into()));
    config.keepalives_interval(Duration::from_secs(interval.into()));
    config.keepalives_retries(parameters.number("keepalives_count", MAX_PROBES)?.unwrap_or(3));
    if let Some(milliseconds) = parameters.number("tcp_user_timeout", MAX_SECONDS * 1_000)? {
        config.tcp_user_timeout(Duration::from_millis(milliseconds.into()));
    }
    Ok(config)
}
