//! Logical export and import: a store as one file that every engine can write and read. It serves to migrate from LMDB to FoundationDB,
//! and as a copy that needs no archive.
//!
//! Values stay sealed; the tenants' keys are wrapped for the importer. An HMAC, whose key is wrapped with them, covers the whole file, so
//! a modified, truncated or forged file is refused before the first row is written.
//!
//! ```text
//! "aespxprt" | format (2) | frame*        frame: tag (1) | length (4) | payload
//! 1 header    JSON: cluster, version, time, what wraps the keys, the wrapped key of the HMAC; in format 2 the one tenant
//! 2 rows      (key length (2) | key | value length (4) | value)*
//! 3 manifest  JSON: counts, HMAC-SHA-256 of every byte before this frame
//! ```

mod arrive;
mod error;
mod export;
mod frame;
mod import;
mod manifest;
mod read;
#[cfg(test)]
mod tests;

#[cfg(any(test, fuzzing))]
pub(crate) use self::import::read_unchecked;
pub use self::{
    arrive::{Adopt, Arrived, TenantTarget, import_tenant},
    error::Error,
    export::{Exported, Source, TenantSource, Wrapping, export},
    import::{check, import},
    manifest::{Header, Manifest, TenantHeader},
};
