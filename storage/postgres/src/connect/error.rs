use std::{error::Error as StdError, fmt::Display, io, time::Duration};

use aesp_keys::Unresolved;
use aesp_proto::{ErrorCode, chain, printable_line};
use rustls::{AlertDescription, CertificateError};
use tokio_postgres::error::{DbError, SqlState};

use crate::url::Host;

const REACH: &str = "check that the server runs, and the host and port in store.path";
const SET_PASSWORD: &str = "set the user's password in store.postgres.password, or in the URL";
/// What an operator does about a full disk.
pub const FREE_SPACE: &str = "enlarge the server's disk or free space on it; nodes go on by themselves";

/// Why the database can't be used, and what to do. It holds no secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{problem}; {remedy}")]
pub struct ConnectError {
    /// What was found.
    pub problem: String,
    /// What an operator does about it.
    pub remedy: String,
    /// Whether it may pass by itself, as during a restart or a failover.
    pub is_transient: bool,
}

impl ConnectError {
    /// Returns the same error for a URL that came from a flag, and not from `store.path`.
    #[must_use]
    pub fn of_flag(self, flag: &str) -> Self {
        Self { remedy: self.remedy.replace("store.path", flag), ..self }
    }

    pub(crate) fn lasting(problem: impl Into<String>, remedy: impl Into<String>) -> Self {
        let problem = printable_line(&problem.into());
        let remedy = printable_line(&remedy.into());
        Self { problem, remedy, is_transient: false }
    }

    pub(super) fn passing(problem: impl Into<String>, remedy: &str) -> Self {
        Self { is_transient: true, ..Self::lasting(problem, remedy) }
    }

    pub(super) fn silent(limit: Duration) -> Self {
        Self::passing(format!("no answer within {} s", limit.as_secs()), REACH)
    }

    pub(super) fn unresolved(error: &dyn Display) -> Self {
        Self::passing(format!("the name can't be resolved: {error}"), "correct the host in store.path")
    }

    pub(super) fn at(self, host: &Host) -> Self {
        Self { problem: format!("PostgreSQL at {host}: {}", self.problem), ..self }
    }

    /// Lists what all attempts found. The remedy is that of a server that answered, and of a refusal before a passing state.
    pub(super) fn of_all(errors: &[Self]) -> Self {
        let Some(main) = errors.iter().min_by_key(|error| (error.is_transient, error.remedy == REACH)) else {
            return Self::unresolved(&"it has no address");
        };
        let mut problems: Vec<&str> = errors.iter().map(|error| error.problem.as_str()).collect();
        problems.dedup();
        Self { problem: problems.join("; "), ..main.clone() }
    }

    pub(crate) fn of_server(error: &DbError) -> Self {
        let problem = error.message();
        let code = error.code();
        let remedy = if *code == SqlState::INVALID_PASSWORD {
            SET_PASSWORD
        } else if *code == SqlState::INVALID_AUTHORIZATION_SPECIFICATION {
            "check the user, sslmode and sslcert in store.path against the server's roles and pg_hba.conf"
        } else if *code == SqlState::INVALID_CATALOG_NAME {
            "correct the database in store.path, or create it: CREATE DATABASE name OWNER user"
        } else if *code == SqlState::INSUFFICIENT_PRIVILEGE {
            return Self::lasting(problem, grant(problem));
        } else if *code == SqlState::DISK_FULL {
            return Self::passing(problem, FREE_SPACE);
        } else if *code == SqlState::TOO_MANY_CONNECTIONS {
            return Self::passing(problem, "raise max_connections, or the role's CONNECTION LIMIT");
        } else if ["08", "53", "57"].iter().any(|class| code.code().starts_with(class)) {
            // Connection exceptions, insufficient resources, and a server that starts or stops.
            return Self::passing(problem, "if it lasts, see the log of the server or its pooler");
        } else {
            "check the URL in store.path, and see the server's log"
        };
        Self::lasting(problem, remedy)
    }

    fn of_tls(problem: String, error: &rustls::Error) -> Self {
        let remedy = match error {
            rustls::Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            ) => {
                "connect by a name that the certificate has, or use sslmode=verify-ca with a private authority"
            }
            rustls::Error::InvalidCertificate(
                CertificateError::Expired
                | CertificateError::ExpiredContext { .. }
                | CertificateError::NotValidYet
                | CertificateError::NotValidYetContext { .. },
            ) => "renew the server's certificate, or correct this machine's clock",
            rustls::Error::InvalidCertificate(_) => {
                "put the authority that issued the server's certificate into the file that sslrootcert names"
            }
            rustls::Error::AlertReceived(AlertDescription::ProtocolVersion)
            | rustls::Error::PeerIncompatible(_) => {
                "turn TLS 1.3 on at the server, or add ssl_min_protocol_version=TLSv1.2 to the URL"
            }
            _ => "check sslcert and ssl_min_protocol_version in store.path, and see the server's log",
        };
        Self::lasting(problem, remedy)
    }
}

/// Returns the remedy for a missing privilege, on the object that the server's message names.
fn grant(problem: &str) -> String {
    let object = problem.strip_prefix("permission denied for ").and_then(|object| object.split_once(' '));
    let privilege = match object {
        Some(("database", name)) => format!("CONNECT ON DATABASE {name}"),
        Some(("function" | "procedure", name)) => format!("EXECUTE ON ROUTINE {name}"),
        Some(("table" | "view", name)) => format!("SELECT ON {name}"),
        _ => {
            return "the server's log has what was refused; check the user and options in store.path"
                .to_owned();
        }
    };
    format!("as an administrator, with the user of store.path as NAME, run: GRANT {privilege} TO NAME")
}

impl From<tokio_postgres::Error> for ConnectError {
    fn from(error: tokio_postgres::Error) -> Self {
        if let Some(refusal) = error.as_db_error() {
            return Self::of_server(refusal);
        }
        let problem = chain(&error);
        let io = error.source().and_then(|cause| cause.downcast_ref::<io::Error>());
        if let Some(tls) = io.and_then(io::Error::get_ref).and_then(|cause| cause.downcast_ref()) {
            return Self::of_tls(problem, tls);
        }
        // The driver tells these apart only by their text.
        if problem.ends_with("password missing") {
            Self::lasting("it asks for a password", SET_PASSWORD)
        } else if problem.ends_with("server does not support TLS") {
            Self::lasting(
                "it does not offer TLS",
                "set ssl = on at the server, or change sslmode in store.path",
            )
        } else if problem.starts_with("authentication error") {
            Self::lasting(
                problem,
                "let the user log in with scram-sha-256; channel_binding=require also needs TLS",
            )
        } else {
            Self::passing(problem, REACH)
        }
    }
}

impl From<Unresolved> for ConnectError {
    fn from(error: Unresolved) -> Self {
        let problem = format!("the password for PostgreSQL is missing: {error}");
        Self { is_transient: error.is_transient, ..Self::lasting(problem, "check store.postgres.password") }
    }
}

impl From<ConnectError> for aesp_storage::Error {
    fn from(error: ConnectError) -> Self {
        Self::unavailable(error.to_string())
    }
}

/// For an operator's terminal: it names hosts and users, which a client must not see.
impl From<ConnectError> for aesp_proto::Error {
    fn from(error: ConnectError) -> Self {
        let code =
            if error.is_transient { ErrorCode::ServiceUnavailable } else { ErrorCode::ConfigurationError };
        Self::new(code, error.problem).remedy(error.remedy)
    }
}
