use std::time::Duration;

use aesp_proto::{chain, printable_line};
use aesp_storage::Error;
use tokio_postgres::error::{DbError, SqlState};

use crate::{ConnectError, FREE_SPACE};

/// The codes that `aesp_verify` raises.
const MISSED: &str = "AE001";
const RECORDED: &str = "AE002";
const REPLACED: &str = "AE003";
/// The function of `commits.sql` that runs before a batch's first `COMMIT`.
const WRITING: &str = "aesp_write_batch";

const ADOPT: &str = "if another server has them, point store.path at it and restart the nodes; otherwise stop all nodes, \
                     run `aesp store adopt` to begin a restore epoch, and start them again";

/// Why a session or a statement failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error("{0}")]
    Connect(ConnectError),
    #[error("the connection to PostgreSQL failed: {0}; check the server and the network to it")]
    Broken(String),
    #[error("PostgreSQL did not answer within {} s; check the server and the network to it", .0.as_secs())]
    Silent(Duration),
    #[error("the connection to PostgreSQL was closed because another had failed")]
    Retired,
    #[error("PostgreSQL refused a statement: {} (SQLSTATE {}); {}", printable_line(.0.message()), .0.code().code(), remedy(.0.code()))]
    Statement(Box<DbError>),
    #[error(
        "no synchronous standby has confirmed PostgreSQL's last commit; start one, or clear synchronous_standby_names, \
         which a restored server inherits"
    )]
    Unreplicated,
    #[error(
        "the PostgreSQL user may no longer use the store's schema; `aesp config check` prints the statement that grants it"
    )]
    Forbidden,
    #[error("another PostgreSQL database was adopted in this one's place; name it in store.path")]
    Replaced,
    #[error(
        "the store's tables in PostgreSQL have layout {0}, which this release doesn't know; upgrade this node"
    )]
    NewerLayout(i32),
    #[error("{}", .0.to_error())]
    Lost(Loss),
}

/// Returns what an operator does about a refused statement.
fn remedy(code: &SqlState) -> &'static str {
    if *code == SqlState::DISK_FULL {
        FREE_SPACE
    } else if *code == SqlState::INSUFFICIENT_PRIVILEGE {
        "`aesp config check` prints the statement that grants it"
    } else {
        "if it lasts, see the server's log"
    }
}

/// Why a database must not be used any more.
#[derive(Clone, Copy, Debug)]
pub(super) enum Loss {
    /// It lacks this version, which this node has seen.
    Missed(i64),
    /// A node has recorded that it lacks this version.
    Recorded(i64),
    /// It has no tables, or those of another store.
    OtherStore,
}

impl Loss {
    pub(super) fn to_error(self) -> Error {
        let what = match self {
            Self::Missed(version) => {
                format!(
                    "PostgreSQL has lost acknowledged commits, such as version {version}, which this node has seen"
                )
            }
            Self::Recorded(version) => {
                format!(
                    "PostgreSQL has lost acknowledged commits, such as version {version}, which a node has seen"
                )
            }
            Self::OtherStore => "PostgreSQL no longer has the tables that this node opened".to_owned(),
        };
        Error::Damaged { what, remedy: ADOPT.to_owned() }
    }
}

impl Failure {
    /// Returns its label in the metrics.
    pub(super) fn reason(&self) -> &'static str {
        match self {
            Self::Connect(_) | Self::Forbidden | Self::Replaced | Self::NewerLayout(_) => "connect",
            Self::Broken(_) | Self::Retired => "closed",
            Self::Silent(_) => "timeout",
            Self::Statement(_) => "statement",
            Self::Unreplicated => "unreplicated",
            Self::Lost(_) => "lost_commits",
        }
    }

    pub(super) fn is_timeout(&self) -> bool {
        match self {
            Self::Silent(_) | Self::Unreplicated => true,
            Self::Statement(error) => {
                [SqlState::QUERY_CANCELED, SqlState::LOCK_NOT_AVAILABLE].contains(error.code())
            }
            _ => false,
        }
    }

    /// Returns the error of a request that wrote nothing.
    pub(super) fn to_error(&self) -> Error {
        match self {
            Self::Lost(loss) => loss.to_error(),
            other => Error::unavailable(other.to_string()),
        }
    }

    /// Returns the error of an engine that could not be opened. Opening writes, too.
    pub(super) fn to_open_error(&self) -> Error {
        match self {
            Self::Statement(error) if *error.code() == SqlState::DISK_FULL => Error::Full,
            other => other.to_error(),
        }
    }

    /// Returns the error of a batch that was sent. What is not known to be rolled back may have been written.
    pub(super) fn to_commit_error(&self) -> Error {
        match self {
            Self::Lost(_) | Self::Replaced => self.to_error(),
            Self::Statement(error) if error.where_().is_some_and(|calls| calls.contains(WRITING)) => {
                if *error.code() == SqlState::DISK_FULL {
                    Error::Full
                } else if *error.code() == SqlState::ADMIN_SHUTDOWN {
                    // The runner reruns it, and it then waits for the next server.
                    Error::Conflict
                } else {
                    self.to_error()
                }
            }
            _ => Error::CommitUnknown,
        }
    }
}

impl From<tokio_postgres::Error> for Failure {
    fn from(error: tokio_postgres::Error) -> Self {
        let Some(refusal) = error.as_db_error() else { return Self::Broken(printable_line(&chain(&error))) };
        let version = refusal.detail().and_then(|detail| detail.parse().ok()).unwrap_or(0);
        match refusal.code().code() {
            MISSED => Self::Lost(Loss::Missed(version)),
            RECORDED => Self::Lost(Loss::Recorded(version)),
            REPLACED => Self::Replaced,
            _ => Self::Statement(Box::new(refusal.clone())),
        }
    }
}
