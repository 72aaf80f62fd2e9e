use std::{fs, io, path::Path, sync::Arc};

use aesp_node_config::{Config, Engine};
use aesp_proto::{Error, ErrorCode, TenantId};
use aesp_storage::{KeyProvider, MemoryOptions, Store};
use prometheus::Registry;

use crate::postgres;

/// Checks that `store.path` doesn't name an LMDB store that isn't there: opening it would create an empty one.
///
/// # Errors
/// If the store is missing or its data file is empty.
pub fn ensure_store(config: &Config) -> Result<(), Error> {
    match config.store.engine() {
        Some(Engine::Lmdb(path)) if path.join("data.mdb").try_exists().is_ok_and(|exists| !exists) => {
            Err(Error::new(ErrorCode::ConfigurationError, format!("there is no store at {}", path.display()))
                .remedy("correct store.path, which aesp config show prints; aesp init and aesp restore create a store"))
        }
        Some(Engine::Lmdb(path)) if path.join("data.mdb").metadata().is_ok_and(|file| file.len() == 0) => {
            let message = format!("the store at {} is damaged: its data file is empty", path.display());
            Err(Error::new(ErrorCode::ConfigurationError, message)
                .remedy("copy the store again, or restore a backup: aesp restore --help"))
        }
        _ => Ok(()),
    }
}

/// Opens the configured store, which must exist.
///
/// # Errors
/// If it is missing or can't be opened, or `store.path` names no engine.
pub async fn open_store(config: &Config, key: Arc<dyn KeyProvider>) -> anyhow::Result<Store> {
    open_measured_store(config, key, &Registry::new()).await
}

/// As [`open_store`], and registers the engine's metrics if it has any.
///
/// # Errors
/// As [`open_store`].
pub async fn open_measured_store(
    config: &Config,
    key: Arc<dyn KeyProvider>,
    registry: &Registry,
) -> anyhow::Result<Store> {
    if config.store.engine() == Some(Engine::Postgres) {
        let engine = Box::pin(postgres::open(config.postgres_options()?)).await?;
        engine.register_metrics(registry)?;
        return Ok(postgres::store_on(engine, key));
    }
    ensure_store(config)?;
    create_store(config, key).await
}

/// Opens the configured store, and creates it if it is missing.
pub(crate) async fn create_store(config: &Config, key: Arc<dyn KeyProvider>) -> anyhow::Result<Store> {
    match config.store.engine() {
        Some(Engine::Lmdb(path)) => {
            Store::lmdb(&path, config.store.lmdb_options(), key).await.map_err(|error| explain(error, &path))
        }
        Some(Engine::Postgres) => {
            let engine = Box::pin(postgres::create(config.postgres_options()?)).await?;
            Ok(postgres::store_on(engine, key))
        }
        Some(Engine::Fdb(path)) => {
            if let Some(directory) = &config.store.fdb.external_client_directory {
                ensure_client_libraries(directory)?;
            }
            Ok(Store::fdb(config.store.fdb.options(&path), key).await?)
        }
        Some(Engine::Memory) => Ok(Store::memory(MemoryOptions::default(), key)),
        None => {
            anyhow::bail!(
                "store.path names no engine: use lmdb:PATH, postgres://…, fdb:CLUSTER_FILE or memory"
            )
        }
    }
}

/// Decrypts the platform's keys, which shows that the store can be read with its master key.
///
/// # Errors
/// If it can't.
pub async fn read_platform_keys(store: &Store) -> Result<(), aesp_storage::Error> {
    store.run(|tx| Box::pin(async move { tx.tenant_keys(TenantId::PLATFORM).await.map(drop) })).await
}

/// FoundationDB ignores a missing directory and files with other names, which would show only when the servers are upgraded.
fn ensure_client_libraries(directory: &Path) -> Result<(), Error> {
    let is_library = |path: &Path| path.is_file() && path.extension().is_some_and(|end| end == "so");
    let found = fs::read_dir(directory).map(|files| files.flatten().any(|file| is_library(&file.path())));
    let message = match found {
        Ok(true) => return Ok(()),
        Ok(false) => format!("{} has no FoundationDB client library", directory.display()),
        Err(error) => format!("can't read {}: {error}", directory.display()),
    };
    Err(Error::new(ErrorCode::ConfigurationError, message).remedy(
        "put libfdb_c there under a name that ends in .so, or remove store.fdb.external_client_directory",
    ))
}

/// LMDB marks each user of a store by a lock at the offset of its process id. Two containers can have the same id, and the second then
/// gets nothing but `EAGAIN`.
fn explain(error: aesp_storage::Error, path: &Path) -> anyhow::Error {
    const EAGAIN: i32 = 11;
    if !error.to_string().ends_with(&io::Error::from_raw_os_error(EAGAIN).to_string()) {
        return error.into();
    }
    let message = format!("another container has the LMDB store at {} open", path.display());
    Error::new(ErrorCode::StateConflict, message)
        .remedy("run one container or pod on an LMDB store; several need PostgreSQL or FoundationDB: docs/operations/kubernetes.md")
        .into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_of_client_libraries_must_have_one() {
        let folder = tempfile::tempdir().unwrap();
        assert!(ensure_client_libraries(&folder.path().join("missing")).is_err());
        fs::write(folder.path().join("libfdb_c.so.7.4"), "").unwrap();
        assert!(ensure_client_libraries(folder.path()).is_err());
        fs::write(folder.path().join("libfdb_c_7.4.so"), "").unwrap();
        ensure_client_libraries(folder.path()).unwrap();
    }
}
