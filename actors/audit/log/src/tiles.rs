//! Writes C2SP tlog-tiles files from an export.

use std::io::{self, BufRead};

use aesp_merkle::{Checkpoint, Edge, Resource, Tile, leaf_hash};

use crate::{SealedLog, line::Line};

/// Hands `write` the path and the bytes of every tile and bundle of entries of a log that the verified export has whole; last, and only if
/// they lead to its root, the checkpoint.
///
/// # Errors
/// Those of reading and of `write`; another if the export is not of all of that log.
pub fn write_tiles(
    export: impl BufRead,
    log_epoch: u32,
    log: &SealedLog,
    mut write: impl FnMut(&str, &[u8]) -> io::Result<()>,
) -> io::Result<()> {
    let mut edge = Edge::default();
    let mut entries = Vec::new();
    let mut within = false;
    for line in export.lines() {
        let mut tiles: Vec<Tile> = Vec::new();
        match serde_json::from_str::<Line>(&line?)? {
            Line::Batch(batch) => within = batch.commit.0.starts_with(&log_epoch.to_be_bytes()),
            Line::Event(event) if within => {
                let leaf = event.leaf.0;
                entries.extend(u16::try_from(leaf.len()).map_err(io::Error::other)?.to_be_bytes());
                entries.extend_from_slice(&leaf);
                edge.push(leaf_hash(&leaf), &mut tiles);
                if edge.size() == log.size {
                    tiles.extend(edge.tiles());
                }
            }
            Line::Checkpoint(line) if edge.size() == log.size => {
                let signed = Checkpoint::glance(&line.note).map(|head| head.root);
                if edge.root() == log.root && signed == Some(log.root) {
                    return write("checkpoint", line.note.as_bytes());
                }
            }
            _ => {}
        }
        for Tile { at, hashes } in tiles {
            let width = hashes.len();
            write(&at.path(width), hashes.as_flattened())?;
            if at.level == 0 {
                write(&Resource { at, width, entries: true }.to_string(), &entries)?;
                entries.clear();
            }
        }
    }
    Err(io::Error::other("the events of the export do not lead to the checkpoint"))
}
