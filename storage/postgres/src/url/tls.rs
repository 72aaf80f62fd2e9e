use std::path::PathBuf;

use tokio_postgres::config::{ChannelBinding, SslNegotiation};

use super::{Host, InvalidUrl, parameters::Parameters};

const MODES: [&str; 6] = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"];

/// Whether a connection over TCP is encrypted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TlsMode {
    Disable,
    /// If the server insists.
    Allow,
    /// If the server can.
    Prefer,
    Require,
}

/// Whose certificate is accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Trust {
    Anyone,
    /// One for the host's name from the system's authorities.
    System,
    /// One from the authorities in this file.
    File {
        path: PathBuf,
        checks_name: bool,
    },
}

/// The node's certificate chain and key, PEM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) certificate: PathBuf,
    pub(crate) key: PathBuf,
}

/// What a URL says of TLS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Tls {
    pub(crate) mode: TlsMode,
    pub(crate) trust: Trust,
    pub(crate) identity: Option<Identity>,
    /// Unlike in libpq, only on request, as for all outbound connections.
    pub(crate) allows_tls12: bool,
    pub(crate) sends_name: bool,
    pub(crate) negotiation: SslNegotiation,
    pub(crate) channel_binding: ChannelBinding,
}

impl Tls {
    pub(super) fn read(parameters: &Parameters, hosts: &[Host]) -> Result<Self, InvalidUrl> {
        let sslmode = sslmode(parameters)?;
        let versions = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"];
        let oldest_version = parameters.choice("ssl_min_protocol_version", &versions)?;
        parameters.choice("sslcompression", &["0"])?;
        let tls = Self {
            mode: match sslmode {
                "disable" => TlsMode::Disable,
                "allow" => TlsMode::Allow,
                "prefer" => TlsMode::Prefer,
                _ => TlsMode::Require,
            },
            trust: trust(parameters, sslmode)?,
            identity: identity(parameters)?,
            allows_tls12: oldest_version.is_some_and(|version| version != "TLSv1.3"),
            sends_name: parameters.choice("sslsni", &["1", "0"])? != Some("0"),
            negotiation: match parameters.choice("sslnegotiation", &["postgres", "direct"])? {
                Some("direct") => SslNegotiation::Direct,
                _ => SslNegotiation::Postgres,
            },
            channel_binding: match parameters.choice("channel_binding", &["disable", "prefer", "require"])? {
                Some("disable") => ChannelBinding::Disable,
                Some("require") => ChannelBinding::Require,
                _ => ChannelBinding::Prefer,
            },
        };
        tls.check()?;
        // PostgreSQL has no TLS on Unix sockets, where libpq ignores these settings too.
        if hosts.iter().all(|host| matches!(host, Host::Socket { .. })) {
            return Ok(Self { mode: TlsMode::Disable, trust: Trust::Anyone, identity: None, ..tls });
        }
        Ok(tls)
    }

    fn check(&self) -> Result<(), InvalidUrl> {
        let has_files = self.trust != Trust::Anyone || self.identity.is_some();
        if self.mode == TlsMode::Disable && (has_files || self.channel_binding == ChannelBinding::Require) {
            return Err(InvalidUrl::new(
                "sslrootcert, sslcert and channel_binding=require need TLS, but sslmode is disable",
            ));
        }
        if self.negotiation == SslNegotiation::Direct && self.mode != TlsMode::Require {
            return Err(InvalidUrl::new(
                "sslnegotiation=direct needs sslmode=require, verify-ca or verify-full",
            ));
        }
        Ok(())
    }
}

fn sslmode(parameters: &Parameters) -> Result<&'static str, InvalidUrl> {
    let named = parameters.choice("sslmode", &MODES)?;
    // JDBC's way to ask for TLS, which libpq reads too.
    let requires_tls = parameters.choice("ssl", &["true"])?.is_some();
    match named {
        Some("disable" | "allow" | "prefer") if requires_tls => {
            Err(InvalidUrl::new("ssl=true contradicts sslmode: remove one of them"))
        }
        Some(named) => Ok(named),
        None if parameters.get("sslrootcert") == Some("system") => Ok("verify-full"),
        None if requires_tls => Ok("require"),
        None => Ok("prefer"),
    }
}

fn trust(parameters: &Parameters, sslmode: &str) -> Result<Trust, InvalidUrl> {
    let checks_name = sslmode == "verify-full";
    if let Some(path) = parameters.file("sslrootcert") {
        return Ok(Trust::File { path, checks_name });
    }
    if checks_name {
        return Ok(Trust::System);
    }
    if sslmode == "verify-ca" || parameters.get("sslrootcert").is_some() {
        return Err(InvalidUrl::new(
            "anyone can get a certificate from the system's authorities: use sslmode=verify-full, or name a file in sslrootcert",
        ));
    }
    Ok(Trust::Anyone)
}

fn identity(parameters: &Parameters) -> Result<Option<Identity>, InvalidUrl> {
    match (parameters.file("sslcert"), parameters.file("sslkey")) {
        (Some(certificate), Some(key)) => Ok(Some(Identity { certificate, key })),
        (None, None) => Ok(None),
        _ => Err(InvalidUrl::new("sslcert and sslkey must be given together")),
    }
}
