//! What only the engine on PostgreSQL can show, on a real server. The store's contract suite runs on it in `aesp-storage`.

#![expect(clippy::unwrap_used, reason = "a test that can not go on fails")]

mod failover;
mod fixture;
mod frozen;
mod relay;
mod tables;
mod versions;
