use aesp_counterpart::{DEADLINE, Postgres};
use aesp_postgres::PostgresEngine;
use aesp_storage::{Commit, Engine, Error, Mutation};
use bytes::Bytes;
use tokio::time::timeout;

pub(crate) async fn server() -> Postgres {
    Box::pin(Postgres::start()).await.unwrap()
}

pub(crate) async fn open(url: &str) -> PostgresEngine {
    PostgresEngine::open(url.parse().unwrap()).await.unwrap()
}

pub(crate) fn set(key: &str, value: impl Into<Bytes>) -> Mutation {
    Mutation::Set { key: key.into(), value: value.into() }
}

/// Returns a commit that has read nothing.
pub(crate) fn blind(mutations: Vec<Mutation>) -> Commit {
    Commit { mutations, ..Commit::default() }
}

/// Sets a key, and repeats that while the database comes back.
pub(crate) async fn write(engine: &PostgresEngine, key: &str, value: &'static str) {
    soon(async {
        loop {
            match engine.commit(blind(vec![set(key, value)])).await {
                Err(Error::Unavailable(_) | Error::CommitUnknown | Error::Conflict) => {}
                ended => return ended.unwrap(),
            }
        }
    })
    .await;
}

/// Reads a key at a new snapshot, and repeats that while the database comes back.
pub(crate) async fn try_read(engine: &PostgresEngine, key: &str) -> Result<Option<Bytes>, Error> {
    soon(async {
        loop {
            let read = match engine.snapshot().await {
                Ok(snapshot) => snapshot.get(key.as_bytes()).await,
                Err(error) => Err(error),
            };
            if !matches!(read, Err(Error::Unavailable(_))) {
                return read;
            }
        }
    })
    .await
}

pub(crate) async fn read(engine: &PostgresEngine, key: &str) -> Option<Bytes> {
    try_read(engine, key).await.unwrap()
}

/// Waits for something that must happen.
pub(crate) async fn soon<T>(what: impl Future<Output = T>) -> T {
    timeout(DEADLINE, what).await.expect("did not happen in time")
}
