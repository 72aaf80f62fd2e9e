//! Computes what a sealer step appends to a log. Pure.

use aesp_audit::Position;
use aesp_merkle::{Edge, Hash, Tile, leaf_hash};
use aesp_proto::{EventId, Timestamp, v1::AuditLeaf};
use bytes::Bytes;
use prost::Message;

/// Leaves of a bundle, and hashes of a tile.
pub(crate) const BUNDLE: u64 = aesp_merkle::TILE_WIDTH as u64;

/// What the step writes besides the state and its checkpoint.
#[derive(Debug, Default)]
pub(crate) struct Growth {
    /// The tiles that are full now, and the partial ones.
    pub(crate) tiles: Vec<Tile>,
    /// Bundles that begin, by their index.
    pub(crate) bundles: Vec<(u64, Position)>,
    /// Events with their leaves.
    pub(crate) leaves: Vec<(EventId, u64)>,
    /// The leaf hash of each event.
    pub(crate) hashes: Vec<(Position, Hash)>,
    /// The time of each.
    pub(crate) times: Vec<(Position, Timestamp)>,
}

/// Appends the events to the edge.
pub(crate) fn grow(edge: &mut Edge, events: &[(Position, Bytes)]) -> Growth {
    let mut growth = Growth::default();
    for (position, leaf) in events {
        let index = edge.size();
        if index.is_multiple_of(BUNDLE) {
            growth.bundles.push((index / BUNDLE, *position));
        }
        // A leaf that is none was signed by no writer, which its hash shows.
        if let Ok(leaf) = AuditLeaf::decode(leaf.clone()) {
            growth.leaves.extend(EventId::from_slice(&leaf.event_id).ok().map(|id| (id, index)));
            growth.times.push((*position, Timestamp(leaf.timestamp_ms)));
        }
        let hash = leaf_hash(leaf);
        growth.hashes.push((*position, hash));
        edge.push(hash, &mut growth.tiles);
    }
    growth.tiles.extend(edge.tiles());
    growth
}
