//! Which store the nodes of a test get.

use std::{
    env, fmt,
    sync::atomic::{AtomicUsize, Ordering},
};

use aesp_proto::{Clock, SystemClock};
use anyhow::bail;

const VARIABLE: &str = "AESP_TEST_STORE";

/// A kind of store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoreKind {
    /// Files in the site's folder.
    Lmdb,
    /// A server that each site starts for itself.
    Postgres,
    /// A prefix in the cluster that `AESP_TEST_STORE` names.
    FoundationDb,
}

impl StoreKind {
    /// Returns the kind that `AESP_TEST_STORE` asks for, if any.
    ///
    /// # Errors
    /// When it names none of them.
    pub fn asked() -> anyhow::Result<Option<Self>> {
        Self::parse(&env::var(VARIABLE).unwrap_or_default())
    }

    fn parse(text: &str) -> anyhow::Result<Option<Self>> {
        match text {
            "" => Ok(None),
            "lmdb" => Ok(Some(Self::Lmdb)),
            "postgres" | "postgresql" => Ok(Some(Self::Postgres)),
            _ if text.starts_with("fdb:") => Ok(Some(Self::FoundationDb)),
            _ => bail!(
                "{VARIABLE} must be lmdb, postgres or fdb:CLUSTER_FILE. Tests start PostgreSQL themselves, from AESP_POSTGRES_BIN if it is set"
            ),
        }
    }
}

impl fmt::Display for StoreKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Lmdb => "LMDB",
            Self::Postgres => "PostgreSQL",
            Self::FoundationDb => "FoundationDB",
        })
    }
}

/// Returns whether `AESP_TEST_STORE` leaves stores on LMDB.
#[must_use]
pub fn on_lmdb() -> bool {
    matches!(StoreKind::asked(), Ok(None | Some(StoreKind::Lmdb)))
}

/// Returns whether `AESP_TEST_STORE` puts stores onto PostgreSQL.
#[must_use]
pub fn on_postgres() -> bool {
    matches!(StoreKind::asked(), Ok(Some(StoreKind::Postgres)))
}

/// Returns whether `AESP_TEST_STORE` puts stores onto a FoundationDB cluster.
#[must_use]
pub fn on_foundationdb() -> bool {
    matches!(StoreKind::asked(), Ok(Some(StoreKind::FoundationDb)))
}

/// Returns the flags of `aesp init` that put a store onto the FoundationDB cluster that `AESP_TEST_STORE` names, under a prefix of its own.
#[must_use]
pub fn foundationdb_flags() -> Vec<String> {
    static SITES: AtomicUsize = AtomicUsize::new(0);
    let site = SITES.fetch_add(1, Ordering::SeqCst);
    let began = SystemClock.now().0;
    let mut flags = vec!["--store".to_owned(), env::var(VARIABLE).unwrap_or_default()];
    let mut set =
        |key: &str, value: String| flags.extend(["--set".to_owned(), format!("store.fdb.{key}={value}")]);
    set("prefix", format!("site-{began:x}-{}-{site}", std::process::id()));
    if let Ok(library) = env::var("AESP_TEST_FDB_LIBRARY") {
        set("library", library);
    }
    flags
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_that_is_misspelt_is_not_taken_for_lmdb() {
        assert_eq!(StoreKind::parse("").unwrap(), None);
        assert_eq!(StoreKind::parse("postgres").unwrap(), Some(StoreKind::Postgres));
        assert_eq!(StoreKind::parse("fdb:/etc/fdb.cluster").unwrap(), Some(StoreKind::FoundationDb));
        for wrong in ["pg", "fdb", "postgres://aesp:secret@db/aesp"] {
            assert!(!StoreKind::parse(wrong).unwrap_err().to_string().contains("secret"));
        }
    }
}
