//! Audit logs as files in the layout of C2SP tlog-tiles.

use aesp_call::Granted;
use aesp_merkle::{Coordinates, Resource, TILE_WIDTH};
use aesp_proto::{
    Error, ErrorCode,
    v1::{EventType, LogTile, Outcome},
};
use aesp_transparency::{Error as LogError, Log, platform::PlatformLog};

use super::Base;

const CHECKPOINT: &str = "checkpoint";

/// Reads a file of a tenant's log. Reads of the checkpoint and of entries are recorded; tiles hold only hashes.
pub(super) async fn of_tenant(base: &Base, granted: &Granted, path: &str) -> Result<LogTile, Error> {
    let log = Log::new(base.store.clone(), granted.tenant());
    let read = async {
        let (tile, recorded) = if path == CHECKPOINT {
            (changing(log.checkpoint().await.map_err(found)?), Some("audit log checkpoint"))
        } else {
            let at = coordinates(path)?;
            (tile(at, log.resource(at).await.map_err(found)?), at.entries.then_some("audit log entries"))
        };
        if let Some(what) = recorded {
            base.recorder.append(vec![granted.event(EventType::DataAccess, Outcome::Success, what)]).await?;
        }
        Ok::<_, Error>(tile)
    };
    let read = read.await;
    if let Err(error) = &read {
        base.note_damage(Some(granted.tenant()), error).await;
    }
    base.access.still(granted).await?;
    read
}

/// Reads a file of the platform log. It holds heads of logs with random names and nothing of any tenant, so reads aren't recorded.
pub(super) async fn of_platform(log: &PlatformLog, path: &str) -> Result<LogTile, Error> {
    if path == CHECKPOINT {
        return Ok(changing(log.checkpoint().await.map_err(found)?));
    }
    let at = coordinates(path)?;
    Ok(tile(at, log.resource(at).await.map_err(found)?))
}

fn coordinates(path: &str) -> Result<Resource, Error> {
    Coordinates::parse(path).map_err(|error| Error::new(ErrorCode::NotFound, error.to_string()))
}

fn changing(note: String) -> LogTile {
    LogTile { content: note.into(), immutable: false }
}

fn tile(at: Resource, content: Vec<u8>) -> LogTile {
    LogTile { content, immutable: at.width == TILE_WIDTH }
}

/// What a log doesn't have yet is not found.
fn found(error: LogError) -> Error {
    match error {
        LogError::Empty | LogError::BeyondEnd { .. } => Error::new(ErrorCode::NotFound, error.to_string()),
        error => error.into(),
    }
}
