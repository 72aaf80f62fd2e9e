use std::{path::PathBuf, time::Duration};

use aesp_keys::{SecretRef, Secrets};
use aesp_postgres::PostgresOptions;
use aesp_storage::{FdbOptions, LmdbOptions};
use serde::{Deserialize, Serialize};

/// What backups, drills and restores need of a node's configuration.
#[derive(Clone)]
pub struct Settings {
    /// The section `[backup]`.
    pub backup: Option<Backup>,
    /// The section `[audit.archive]`.
    pub audit_archive: Option<AuditArchive>,
    /// The store's folder, if it is on LMDB.
    pub lmdb_path: Option<PathBuf>,
    /// How LMDB stores are opened, restored ones too.
    pub lmdb: LmdbOptions,
    /// The store's cluster, if it is on FoundationDB.
    pub fdb: Option<FdbOptions>,
    /// The store's database, if it is on PostgreSQL.
    pub postgres: Option<PostgresOptions>,
    /// Resolves references to credentials.
    pub secrets: Secrets,
}

/// Continuous backups of a store. Without this section there are none. On PostgreSQL it has only `drill_hours`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Backup {
    /// Where the archive is: `file:///PATH`, `s3://BUCKET/PREFIX`, `az://ACCOUNT/CONTAINER/PREFIX` or `gs://BUCKET/PREFIX`; for a
    /// store on FoundationDB in its words: `file:///PATH` or `blobstore://KEY@HOST/NAME?bucket=BUCKET&region=REGION`.
    pub target: String,
    /// A file with the credentials for the target, mode 0600: one `NAME=VALUE` a line. Without it the process's environment is
    /// asked for the same names. For FoundationDB its own JSON file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials_file: Option<PathBuf>,
    /// Instead of the file, a secret with the same lines, which is followed when it is rotated. One secret, so that a key and its id
    /// change together. For FoundationDB what its JSON file would hold.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<SecretRef>,
    /// The authorities that the object store's certificate must come from, PEM; absent for those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// How often what was committed is shipped: the most that a disaster loses, and the time that shipping takes. 1 to 10 s.
    pub segment_seconds: u32,
    /// How often a snapshot begins.
    pub snapshot_minutes: u32,
    /// For how long one can go back. Snapshots and journal that are not needed for it are removed.
    pub keep_days: u32,
    /// How fast a snapshot may read, so that running calls hardly notice it; or twice as fast as is committed, if that is more.
    pub throttle_mib_per_second: u32,
    /// How large the journal may grow while the archive is unavailable. Beyond that journalling stops, and a new snapshot is needed.
    pub journal_max_mib: u32,
    /// For how many days the object store is asked to lock each object; 0 for not at all.
    pub object_lock_days: u32,
    /// How often the latest backup is restored into a scratch folder and checked; 0 for never.
    pub drill_hours: u32,
    /// Where drills restore to; needs as much room as the store.
    pub scratch_dir: PathBuf,
    /// For a store on FoundationDB.
    pub fdb: BackupFdb,
}

impl Default for Backup {
    fn default() -> Self {
        Self {
            target: String::new(),
            credentials_file: None,
            credentials: None,
            ca: None,
            segment_seconds: 5,
            snapshot_minutes: 24 * 60,
            keep_days: 30,
            throttle_mib_per_second: 4,
            journal_max_mib: 4_096,
            object_lock_days: 0,
            drill_hours: 7 * 24,
            scratch_dir: "aesp-data/drill".into(),
            fdb: BackupFdb::default(),
        }
    }
}

impl Backup {
    /// Returns how often what was committed is shipped.
    #[must_use]
    pub fn segment(&self) -> Duration {
        Duration::from_secs(self.segment_seconds.into())
    }

    /// Returns how often a snapshot begins.
    #[must_use]
    pub fn snapshot(&self) -> Duration {
        Duration::from_secs(u64::from(self.snapshot_minutes) * 60)
    }

    /// Returns for how long one can go back.
    #[must_use]
    pub fn keep(&self) -> Duration {
        Duration::from_secs(u64::from(self.keep_days) * 86_400)
    }

    /// Returns how often the latest backup is restored and checked, if at all.
    #[must_use]
    pub fn drill(&self) -> Option<Duration> {
        (self.drill_hours > 0).then(|| Duration::from_secs(u64::from(self.drill_hours) * 3_600))
    }
}

/// How FoundationDB's own backup is driven; for a store on FoundationDB.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct BackupFdb {
    /// The folder with `fdbbackup` and `fdbrestore` of the servers' release.
    pub programs: PathBuf,
    /// The program `backup_agent`.
    pub agent: PathBuf,
    /// How many agents the node that leads the backups runs; 0 where `fdbmonitor` runs them on the servers.
    pub agents: u32,
    /// The cluster file of another FoundationDB cluster, which drills restore to; absent for no drills. It is locked meanwhile.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drill_cluster: Option<PathBuf>,
}

impl Default for BackupFdb {
    fn default() -> Self {
        Self {
            programs: "/usr/bin".into(),
            agent: "/usr/lib/foundationdb/backup_agent/backup_agent".into(),
            agents: 1,
            drill_cluster: None,
        }
    }
}

/// Where the oldest audit events are moved to, from where they are read as before. Without this section they stay in the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct AuditArchive {
    /// The object store: `file:///PATH`, `s3://BUCKET/PREFIX`, `az://ACCOUNT/CONTAINER/PREFIX` or `gs://BUCKET/PREFIX`.
    pub target: String,
    /// A file with the credentials for the target, as that of a backup.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials_file: Option<PathBuf>,
    /// Instead of the file, a secret with the same lines. It is followed when it is rotated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<SecretRef>,
    /// The authorities that the object store's certificate must come from, PEM; absent for those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// How old events are when they are moved.
    pub after_days: u32,
}

impl Default for AuditArchive {
    fn default() -> Self {
        Self { target: String::new(), credentials_file: None, credentials: None, ca: None, after_days: 90 }
    }
}

impl AuditArchive {
    /// Returns how old events are when they are moved.
    #[must_use]
    pub fn after(&self) -> Duration {
        Duration::from_secs(u64::from(self.after_days) * 86_400)
    }
}
