use std::time::Duration;

use aesp_proto::ErrorCode;
use rmcp::{
    ErrorData,
    service::{ClientInitializeError, ServiceError},
};

use crate::fault::Fault;

/// Why an MCP server can't be bridged.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// There is nothing to start.
    #[error("no command is given")]
    NoCommand,
    /// The program does not start; check its path.
    #[error("`{program}` can't be started")]
    Spawn {
        /// The program.
        program: String,
        /// What the system said.
        #[source]
        source: std::io::Error,
    },
    /// The address can't be used.
    #[error("`{url}` can't be used: {reason}")]
    Address {
        /// The address, up to its port.
        url: String,
        /// Why.
        reason: String,
    },
    /// A caller's credential was not exchanged for a token.
    #[error("`{url}` gave no token: {reason}")]
    Exchange {
        /// The token endpoint, up to its port.
        url: String,
        /// Why.
        reason: String,
    },
    /// It runs, but does not speak MCP on its standard input and output; see what it wrote to standard error.
    #[error("`{program}` did not answer as an MCP server does")]
    Handshake {
        /// The program.
        program: String,
        /// What went wrong.
        #[source]
        source: Box<ClientInitializeError>,
    },
    /// It runs, but is silent.
    #[error("`{program}` did not answer within {limit:?}")]
    Silent {
        /// The program.
        program: String,
        /// How long it had.
        limit: Duration,
    },
    /// Its tools can't be listed.
    #[error("the tools of `{program}` can't be listed")]
    List {
        /// The program.
        program: String,
        /// What went wrong.
        #[source]
        source: ServiceError,
    },
    /// The include list names a tool that the server does not have.
    #[error("`{program}` has no tool `{tool}`")]
    UnknownTool {
        /// The program.
        program: String,
        /// The tool.
        tool: String,
    },
    /// The Runtime could not be described, or the Host refused it.
    #[error("{0}")]
    Runtime(aesp_proto::Error),
}

impl Error {
    pub(crate) fn handshake(program: String, cause: String) -> Self {
        Self::Handshake { program, source: Box::new(ClientInitializeError::ConnectionClosed(cause)) }
    }

    /// `ended` says how a child ended; empty for other servers.
    pub(crate) fn list(program: String, fault: &Fault, ended: &str) -> Self {
        let cause = if ended.is_empty() { fault.to_string() } else { format!("{fault}; {ended}") };
        let mut refusal = ErrorData::internal_error(cause, None);
        if let Fault::Refused { code, .. } = fault {
            refusal.code.0 = i32::try_from(*code).unwrap_or(refusal.code.0);
        }
        Self::List { program, source: ServiceError::McpError(refusal) }
    }

    /// Returns the message with its cause: the HTTP status, or the end of what the server wrote to standard error.
    pub(crate) fn explained(&self) -> String {
        match self {
            Self::Spawn { source, .. } => format!("{self}: {source}"),
            Self::Handshake { source, .. } => match &**source {
                ClientInitializeError::ConnectionClosed(cause) => format!("{self}: {cause}"),
                cause => format!("{self}: {cause}"),
            },
            Self::List { source: ServiceError::McpError(refusal), .. } => {
                format!("{self}: {}", refusal.message)
            }
            _ => self.to_string(),
        }
    }

    /// Returns the stable code.
    #[must_use]
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::NoCommand | Self::Spawn { .. } | Self::Address { .. } | Self::UnknownTool { .. } => {
                ErrorCode::ConfigurationError
            }
            Self::Handshake { .. } | Self::Silent { .. } | Self::List { .. } | Self::Exchange { .. } => {
                ErrorCode::TransportError
            }
            Self::Runtime(error) => error.code(),
        }
    }

    /// Returns whether the same may succeed later, unchanged.
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::Runtime(error) => error.is_retryable(),
            Self::Handshake { .. } | Self::Silent { .. } | Self::List { .. } | Self::Exchange { .. } => true,
            Self::NoCommand | Self::Spawn { .. } | Self::Address { .. } | Self::UnknownTool { .. } => false,
        }
    }
}

impl From<aesp_proto::Error> for Error {
    fn from(error: aesp_proto::Error) -> Self {
        Self::Runtime(error)
    }
}

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        let remedy = match &error {
            Error::NoCommand => "give the command after `--`",
            Error::Spawn { .. } => "check the program's path and permissions",
            Error::Address { .. } => {
                "give the server's address as https://HOST/PATH, and the authority of its certificate"
            }
            Error::Handshake { program, .. }
            | Error::Silent { program, .. }
            | Error::List { program, .. }
                if program.contains("://") =>
            {
                "check the address; give credentials with --header, and a private authority with --server-ca"
            }
            Error::Handshake { .. } | Error::Silent { .. } | Error::List { .. } => {
                "see what the server wrote to standard error; it has only the variables that --env or --inherit give it"
            }
            Error::UnknownTool { .. } => {
                "correct the include list; `aesp tool import mcp` shows what there is"
            }
            Error::Exchange { .. } => {
                "have the authorization server trust the tenant's issuer and know the caller"
            }
            Error::Runtime(_) => "",
        };
        match error {
            Error::Runtime(error) => error,
            error => Self::new(error.code(), error.explained()).remedy(remedy).because(error),
        }
    }
}
