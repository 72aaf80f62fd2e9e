use std::sync::Arc;

use aesp_node_config::{Config, Engine};
use aesp_storage::{KeyProvider, MemoryOptions, Store};

/// Opens the configured store.
///
/// # Errors
/// If it can't be opened, or `store.path` names no engine.
pub async fn open_store(config: &Config, key: Arc<dyn KeyProvider>) -> anyhow::Result<Store> {
    match config.store.engine() {
        Some(Engine::Lmdb(path)) => Ok(Store::lmdb(&path, config.store.lmdb_options(), key).await?),
        Some(Engine::Fdb(path)) => Ok(Store::fdb(config.store.fdb.options(&path), key).await?),
        Some(Engine::Memory) => Ok(Store::memory(MemoryOptions::default(), key)),
        None => {
            anyhow::bail!("store.path names no engine: use lmdb:/path, fdb:/path/of/fdb.cluster or memory")
        }
    }
}
