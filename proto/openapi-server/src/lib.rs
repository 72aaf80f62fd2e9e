//! A REST API as a server. No I/O.
//!
//! The Host reads a document once, and stores its chosen [`Operations`], so a later release's parser changes no tool by itself. The Host and
//! each bridge then make the same [`Api`] of these and of the server's [`Access`].

mod access;
mod api;
mod base_path;
mod compression;
mod document;
mod operations;
#[cfg(test)]
mod tests;

pub use access::{Access, Key};
pub use aesp_openapi::MAX_DOCUMENT_BYTES;
pub use api::{Api, Route};
pub use document::{compress_document, document_digest, document_text};
pub use operations::Operations;
