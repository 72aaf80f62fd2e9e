use std::time::Duration;

use aesp_outbound::Failure;
use aesp_proto::ErrorCode;

/// Why somebody is not let in. For the log; an unauthenticated client gets less detail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Refusal {
    /// An empty name or password, or one that can't be one.
    #[error("malformed name or password")]
    Malformed,
    /// The name leads to no directory, or to several.
    #[error("the login name matches no directory, or several")]
    NoDirectory,
    /// Nobody is called so, or several are.
    #[error("unknown user")]
    Unknown,
    /// The password is another.
    #[error("wrong password")]
    WrongPassword,
    /// Too many wrong passwords: for some time none is right.
    #[error("account is locked")]
    Locked,
    /// The password is right; the account is disabled, or its time is over.
    #[error("account is disabled")]
    Disabled,
    /// The password is right, and must be changed first.
    #[error("password has expired")]
    PasswordExpired,
}

impl Refusal {
    /// Returns its name, for records.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Malformed => "malformed",
            Self::NoDirectory => "no_directory",
            Self::Unknown => "unknown_user",
            Self::WrongPassword => "wrong_password",
            Self::Locked => "locked",
            Self::Disabled => "disabled",
            Self::PasswordExpired => "password_expired",
        }
    }
}

/// What went wrong with a directory.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Correct the settings: this of them can't be.
    #[error("{0}")]
    Invalid(String),
    /// There is none of this name.
    #[error("there is no such directory")]
    NotFound,
    /// Remove some first.
    #[error("a tenant has at most {0} directories")]
    TooMany(usize),
    /// A login failed. The reason is not returned to the client.
    #[error("login refused: {0}")]
    Refused(Refusal),
    /// More logins wait for the directory than it can answer soon.
    #[error("too many logins wait for the directory")]
    Busy,
    /// No server of it can be asked.
    #[error("the directory can't be asked: {0}")]
    Unavailable(Failure),
    /// The protocol refuses it, in its own words.
    #[error(transparent)]
    Scim(#[from] aesp_scim::Error),
    /// The person can't be a principal.
    #[error(transparent)]
    Identity(#[from] aesp_identity::Error),
    /// The record could not be written.
    #[error(transparent)]
    Audit(#[from] aesp_audit::Error),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] aesp_storage::Error),
}

impl Error {
    /// Returns whether the tenant has another owner node by now, or is gone.
    pub(crate) fn is_over(&self) -> bool {
        use aesp_storage::Error::{Fenced, KeyDestroyed};
        let store = match self {
            Self::Store(error) | Self::Identity(aesp_identity::Error::Storage(error)) => error,
            _ => return false,
        };
        matches!(store, Fenced { .. } | KeyDestroyed { .. })
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        Self::Unavailable(failure)
    }
}

/// When a directory that can't be asked is asked again.
const AGAIN: Duration = Duration::from_secs(2);

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        match error {
            Error::Identity(error) => error.into(),
            Error::Audit(error) => error.into(),
            Error::Store(error) => error.into(),
            Error::Invalid(text) => {
                Self::invalid(text).remedy("docs/guides/directory.md says what a directory needs")
            }
            Error::Scim(error) => {
                let code = match error.status() {
                    404 => ErrorCode::NotFound,
                    409 | 412 => ErrorCode::StateConflict,
                    _ => ErrorCode::InvalidRequest,
                };
                Self::new(code, error.to_string()).remedy("docs/guides/scim.md says what the Host takes")
            }
            Error::NotFound => Self::new(ErrorCode::NotFound, error.to_string())
                .remedy("aesp directory list shows those that there are"),
            Error::TooMany(_) => Self::new(ErrorCode::QuotaExceeded, error.to_string())
                .remedy("remove one that is not needed: aesp directory remove"),
            Error::Refused(Refusal::Disabled) => {
                Self::new(ErrorCode::AccountLocked, "the account is disabled in its directory")
                    .remedy("ask a directory admin to enable it")
                    .because(error)
            }
            Error::Refused(Refusal::PasswordExpired) => {
                Self::new(ErrorCode::PasswordExpired, "the password must be changed first")
                    .remedy("change it where the directory has you change it, then log in again")
                    .because(error)
            }
            // One text for all others, so that nobody learns which accounts there are.
            Error::Refused(_) => Self::new(ErrorCode::InvalidCredentials, "the credentials are not valid")
                .remedy("write name, name@domain or DOMAIN\\name as at other systems; after several failures a directory may lock an account for some time")
                .because(error),
            // Server addresses are not disclosed to unauthenticated clients.
            Error::Busy | Error::Unavailable(_) => {
                Self::new(ErrorCode::ResourceUnavailable, "the directory can't be asked at the moment")
                    .retry_after(AGAIN)
                    .remedy("try again soon; aesp directory test shows an administrator what is wrong")
                    .because(error)
            }
        }
    }
}
