use std::path::PathBuf;

use aesp_proto::{ErrorCode, chain};

/// Why something about backups could not be done. The variants say what the operator does next.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Add the section.
    #[error("the configuration has no [backup] section: there are no backups of this store")]
    Unconfigured,
    /// Correct the file.
    #[error("{}{}: {what}", path.display(), line.map(|line| format!(":{line}")).unwrap_or_default())]
    Credentials {
        /// The file.
        path: PathBuf,
        /// The line, from 1.
        line: Option<usize>,
        /// What is wrong.
        what: String,
    },
    /// Name an empty or new folder.
    #[error("{} is there already", .0.display())]
    Occupied(PathBuf),
    /// Make room, or give the right.
    #[error("can't use {}", path.display())]
    Folder {
        /// The folder.
        path: PathBuf,
        /// Why.
        #[source]
        source: std::io::Error,
    },
    /// Keep what was restored for an investigation, and restore another point or from another copy.
    #[error("the audit log of {tenant} does not verify: {broken}")]
    Log {
        /// Whose.
        tenant: aesp_proto::TenantId,
        /// Where.
        broken: aesp_audit::Broken,
    },
    /// See the archive's own text.
    #[error(transparent)]
    Archive(#[from] crate::Error),
    /// The restored store can't begin its restore epoch.
    #[error(transparent)]
    RestoreEpoch(#[from] crate::restore_epoch::Error),
    /// Install FoundationDB's programs, or correct the section.
    #[error("can't run {}", program.display())]
    Program {
        /// Which.
        program: PathBuf,
        /// Why.
        #[source]
        source: std::io::Error,
    },
    /// See what it says.
    #[error("{program} failed ({status}): {said}")]
    Tool {
        /// Which of FoundationDB's programs.
        program: &'static str,
        /// The end of what it printed.
        said: String,
        /// How it ended.
        status: String,
    },
    /// Look whether the cluster is available.
    #[error("{program} did not answer within {seconds} s")]
    Silent {
        /// Which of FoundationDB's programs.
        program: &'static str,
        /// How long it had.
        seconds: u64,
    },
    /// Use FoundationDB 7.3.
    #[error("what {program} answers can't be read: {why}")]
    Answer {
        /// Which of FoundationDB's programs.
        program: &'static str,
        /// Why not.
        why: String,
    },
    /// Resume the agents.
    #[error("an operator has paused all backup agents of the cluster")]
    Paused,
    /// Wait for the node that takes the backups.
    #[error("no backup of this store is running")]
    NotRunning,
    /// End one of the two.
    #[error("the running backup goes to {found}, not to {wanted}")]
    Elsewhere {
        /// Where it goes.
        found: String,
        /// Where it should.
        wanted: String,
        /// The tag that it has.
        tag: String,
    },
    /// Wait, or look elsewhere.
    #[error("there is no backup at {0} that can be restored")]
    NoBackup(String),
    /// Restore another point, or from another copy.
    #[error("the backup {backup} is damaged: {what}")]
    Damaged {
        /// Which one.
        backup: String,
        /// What was found.
        what: String,
    },
    /// Prefer another copy; what was restored can serve without these rows.
    #[error("the backup {backup} was restored, but {rows} of its sealed rows are altered")]
    Altered {
        /// Which one.
        backup: String,
        /// How many don't open.
        rows: u64,
    },
    /// Look at the agents and the object store.
    #[error("the restore was given up after {seconds} s without progress; FoundationDB's last error: {last}")]
    Stalled {
        /// How long it had.
        seconds: u64,
        /// What an agent complained of.
        last: String,
    },
    /// Choose another moment.
    #[error("version {version} can't be restored; the backups hold {}", ranges(held))]
    Beyond {
        /// The one that was asked for.
        version: u64,
        /// The first and the last of each backup.
        held: Vec<(u64, u64)>,
    },
    /// Choose a later moment, or a version.
    #[error("nothing is known of the versions of {}", .0.0)]
    BeforeMarks(aesp_proto::Timestamp),
    /// Choose another prefix, or remove what is there.
    #[error("the prefix {prefix} of the FoundationDB cluster {} is in use", cluster_file.display())]
    PrefixInUse {
        /// Of the cluster.
        cluster_file: PathBuf,
        /// The one that was asked for.
        prefix: String,
    },
    /// Name one.
    #[error("the configuration names no FoundationDB cluster for drills")]
    NoDrillCluster,
    /// Do what its remedy says.
    #[error(transparent)]
    Archiver(aesp_postgres::ConnectError),
    /// Use PostgreSQL's tools.
    #[error("the Host takes no backups of a store on PostgreSQL")]
    PostgresOwn,
    /// Name another database.
    #[error("{0} holds no store that a node has served on")]
    NoStore(String),
    /// Restore it again.
    #[error("the store in {name} is incomplete: {faults}")]
    Incomplete {
        /// The database.
        name: String,
        /// The parts that are missing or changed.
        faults: String,
    },
    /// Name another database.
    #[error("{name} holds the store of the cluster {found}, not of {wanted}")]
    OtherCluster {
        /// The database.
        name: String,
        /// Whose store it holds.
        found: String,
        /// Whose it should.
        wanted: String,
    },
    /// Name another database.
    #[error("{0} is the database that store.path names")]
    SameDatabase(String),
    /// Restore a backup of the live database.
    #[error("{0} is in another restore epoch than the live database, so it is no backup of it")]
    OtherEpoch(String),
    /// Stop them, or name another database.
    #[error("nodes serve on {0}")]
    InUse(String),
    /// Keep the store, and start a node on it.
    #[error("the last commits are not in the backup: {0}")]
    Unshipped(String),
    /// Back up to another target, or run on the store that the archive belongs to.
    #[error("the last commits are not in the backup: {0}")]
    ForeignArchive(String),
    /// Wait for the agents.
    #[error("FoundationDB's agents have not written version {0} yet")]
    Unwritten(u64),
    /// Start a node, which begins a new line.
    #[error("the store's journal does not continue the archive")]
    NotContinued,
    /// Report it; it is begun again.
    #[error("a task of the backups crashed: {0}")]
    Crashed(String),
    /// Repair the cause, and run the command again.
    #[error("a deletion or erasure made after the restore point could not be repeated")]
    Destruction(#[source] aesp_proto::Error),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] aesp_storage::Error),
    /// The audit log failed.
    #[error(transparent)]
    Audit(#[from] aesp_audit::Error),
    /// The keys of the sealed logs failed.
    #[error(transparent)]
    Transparency(#[from] aesp_transparency::Error),
}

const OWN_ARCHIVE: &str = "to keep this store, name its own archive or a new, empty location in backup.target; \
                           or, after a restore, set store.path to the restored store; and start the node again";

/// Returns the remedy if a node's report of failing backups says that the archive is another store's. The report is only text.
#[must_use]
pub fn foreign_archive_remedy(trouble: &str) -> Option<&'static str> {
    let causes = ["the archive belongs to cluster ", "it did not come from this archive"];
    causes.iter().any(|cause| trouble.contains(cause)).then_some(OWN_ARCHIVE)
}

fn ranges(held: &[(u64, u64)]) -> String {
    held.iter().map(|(from, to)| format!("{from} to {to}")).collect::<Vec<_>>().join(", ")
}

impl Error {
    pub(crate) fn program(program: &std::path::Path, source: std::io::Error) -> Self {
        Self::Program { program: program.to_owned(), source }
    }

    /// Returns whether a key provider, an object store or a cluster failed, which says nothing about the backup itself.
    pub(super) fn is_of_a_service(&self) -> bool {
        use crate::Error as Archive;
        match self {
            Self::Archive(Archive::Unavailable(_) | Archive::Refused(_) | Archive::BackupKey { .. })
            | Self::Silent { .. }
            | Self::Stalled { .. } => true,
            Self::Store(error) | Self::Archive(Archive::Store(error)) => {
                error.is_of_keys() || error.is_retryable()
            }
            _ => false,
        }
    }

    /// Returns the code that clients get.
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Unconfigured
            | Self::Occupied(_)
            | Self::Paused
            | Self::NotRunning
            | Self::NotContinued
            | Self::Elsewhere { .. }
            | Self::PostgresOwn
            | Self::Incomplete { .. }
            | Self::OtherCluster { .. }
            | Self::SameDatabase(_)
            | Self::OtherEpoch(_)
            | Self::InUse(_)
            | Self::PrefixInUse { .. } => ErrorCode::StateConflict,
            Self::Credentials { .. } | Self::Program { .. } | Self::NoDrillCluster => {
                ErrorCode::ConfigurationError
            }
            Self::NoBackup(_) | Self::NoStore(_) | Self::Beyond { .. } | Self::BeforeMarks(_) => {
                ErrorCode::NotFound
            }
            Self::Tool { .. }
            | Self::Silent { .. }
            | Self::Answer { .. }
            | Self::Stalled { .. }
            | Self::Archiver(_)
            | Self::Unshipped(_)
            | Self::ForeignArchive(_)
            | Self::Unwritten(_) => ErrorCode::ServiceUnavailable,
            Self::Folder { .. }
            | Self::Log { .. }
            | Self::Damaged { .. }
            | Self::Altered { .. }
            | Self::Crashed(_) => ErrorCode::InternalError,
            Self::Archive(error) => error.code(),
            Self::RestoreEpoch(error) => error.code(),
            Self::Destruction(error) => error.code(),
            Self::Store(error) => error.code(),
            Self::Audit(error) => error.code(),
            Self::Transparency(error) => error.code(),
        }
    }

    /// Says what an operator does about it.
    pub fn next(&self) -> Option<&'static str> {
        Some(match self {
            Self::Unconfigured => "write a [backup] section: aesp config default explains it",
            Self::Credentials { .. } => "correct the file; docs/operations/backup.md lists the names",
            Self::Occupied(_) => "name a folder that is not there yet, or is empty, with --into",
            Self::Folder { .. } => "check its permissions and the free space on its disk",
            Self::Log { .. } => "keep what was restored for an investigation, and restore an earlier point",
            Self::Program { .. } => {
                "install the servers' release of FoundationDB's programs, or correct [backup.fdb]: docs/operations/backup.md"
            }
            Self::Tool { .. } => {
                "see FoundationDB's error above; fdbcli --exec status shows the cluster's state"
            }
            Self::Silent { .. } => "check the cluster: fdbcli --exec status",
            Self::Answer { .. } => "use the programs of FoundationDB 7.3 in backup.fdb.programs",
            Self::Paused => "resume them: fdbbackup resume",
            Self::NotRunning => {
                "the node that takes the backups begins one within seconds; see aesp backup status"
            }
            Self::Elsewhere { .. } => {
                "correct backup.target, or end that backup: fdbbackup abort -t TAG, where TAG is aesp- and store.fdb.prefix"
            }
            Self::NoBackup(_) => "check backup.target; the first snapshot of a large store takes its time",
            Self::Damaged { .. } => {
                "restore an earlier point (aesp backup list), or from another copy of the backup"
            }
            Self::Altered { .. } => {
                "restore another point or copy; if there is none, nodes can start on this one and refuse what needs these rows"
            }
            Self::Stalled { .. } => {
                "see that the agents reach backup.target and the cluster has room, then restore again"
            }
            Self::Beyond { .. } => "see what there is: aesp backup list",
            Self::BeforeMarks(_) => "choose a later moment, or a version: aesp backup list",
            Self::PrefixInUse { .. } => {
                "name another with --prefix, or remove what is there: docs/operations/foundationdb.md"
            }
            Self::Unshipped(_) | Self::Unwritten(_) | Self::NotContinued => {
                "keep the store: a node that runs on it backs them up, as aesp backup status shows"
            }
            Self::ForeignArchive(_) => OWN_ARCHIVE,
            Self::PostgresOwn => "use PostgreSQL's own tools: docs/operations/postgresql.md#backups",
            Self::NoStore(_) | Self::OtherCluster { .. } | Self::SameDatabase(_) => {
                "check the server and the database in the URL: docs/operations/postgresql.md#backups"
            }
            Self::OtherEpoch(_) => {
                "restore a backup from after the last adoption or import, and don't adopt it"
            }
            Self::Incomplete { .. } => {
                "restore all of the backup into an empty database, and check that the restore reports no error"
            }
            Self::InUse(_) => {
                "stop every node before an adoption, or leave --later out to adopt a scratch copy; a drill needs a copy that no node uses"
            }
            Self::Destruction(_) => "check the store and the key provider, and run the command again",
            Self::NoDrillCluster => "set backup.fdb.drill_cluster: docs/operations/backup.md",
            Self::RestoreEpoch(crate::restore_epoch::Error::Serving) => "stop every node that uses the store",
            Self::RestoreEpoch(crate::restore_epoch::Error::Unadopted) => "run it again: aesp store adopt",
            Self::RestoreEpoch(_) => "restore or import again, into an empty store",
            Self::Archive(error) => return archive_remedy(error),
            Self::Archiver(_)
            | Self::Store(_)
            | Self::Audit(_)
            | Self::Transparency(_)
            | Self::Crashed(_) => return None,
        })
    }
}

fn archive_remedy(error: &crate::Error) -> Option<&'static str> {
    use crate::Error as Archive;
    Some(match error {
        Archive::Target(_) => "correct backup.target or the credentials: docs/operations/backup.md",
        Archive::NoArchive(_) => "check backup.target; the archive begins with the first backup of a node",
        Archive::OtherCluster { .. } | Archive::StoreBehind { .. } => OWN_ARCHIVE,
        Archive::NewerFormat { .. } => "use the release that wrote the archive, or a newer one",
        Archive::BackupKey { .. } => "configure the key provider that the message names",
        Archive::Damaged { .. } | Archive::Missing { .. } => {
            "restore an earlier point (aesp backup list), or from another copy of the archive"
        }
        Archive::BeyondEnd { .. } | Archive::BeforeBegin(_) | Archive::NoSuchSnapshot(_) => {
            "see what there is: aesp backup list"
        }
        Archive::NoSnapshot => "wait for the first snapshot: aesp backup now",
        Archive::NotEmpty => "name a folder that is not there yet, or is empty, with --into",
        Archive::Full => "make room in the object store",
        Archive::Refused(_) => "check the credentials and the bucket's permissions",
        Archive::Unavailable(_) => {
            "check that the bucket can be reached and does not throttle, and try again"
        }
        _ => return None,
    })
}

impl From<aesp_objects::Error> for Error {
    fn from(error: aesp_objects::Error) -> Self {
        Self::Archive(error.into())
    }
}

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        let code = error.code();
        let next = error.next();
        if code == ErrorCode::InternalError {
            return Self::internal(error);
        }
        if let Error::Archiver(cause) = error {
            let message = format!("the state of the WAL archive can't be read: {}", cause.problem);
            return Self::new(code, message).remedy(cause.remedy);
        }
        // Whoever may operate backups may read why they fail; credentials are in no text.
        let refusal = Self::new(code, chain(&error));
        match next {
            Some(next) => refusal.remedy(next),
            None => refusal,
        }
    }
}
