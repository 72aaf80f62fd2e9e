//! Backup operations: the backup job on the owner of the platform's shard, recovery drills, and offline restores.

mod archive;
mod census;
mod drill;
mod due;
mod error;
mod fdb;
mod flush;
mod job;
mod leader;
mod live;
mod logs;
mod metrics;
mod postgres;
mod restore;
mod rows;
mod settings;
mod shredded;
mod watched;

use self::metrics::Metrics;
pub(crate) use self::rows::forget_backups;
pub use self::{
    archive::{Location, audit_archive},
    drill::{Drilled, drill},
    error::{Error, foreign_archive_remedy},
    fdb::{Destination, FdbLive, FdbWanted, drill as drill_fdb, restore as restore_fdb},
    flush::{FLUSH_TIMEOUT, Successor, flush_offline},
    leader::Wiring,
    live::Backups,
    logs::attach_cold_archive,
    postgres::{
        Adopted, Adoption, Database, PostgresDrill, PostgresLive, WAL_ARCHIVE, WAL_LATE, adopt,
        drill as drill_postgres,
    },
    restore::{Step, Wanted, restore},
    rows::{DrillRow, last_drill, order_snapshot},
    settings::{AuditArchive, Backup, BackupFdb, Settings},
    watched::{RestorableEnd, Seen, Taken, Watched},
};
