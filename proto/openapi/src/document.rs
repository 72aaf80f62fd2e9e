//! A document, and the operations that are drafted from it.

use serde::{Deserialize, Serialize};

use crate::{Error, Operation, Selection};

/// The longest document.
pub const MAX_DOCUMENT_BYTES: usize = 64 << 20;

/// A parsed document.
#[derive(Debug)]
pub struct Document {
    /// The API's title, or empty.
    pub title: String,
    /// The API's version, or empty.
    pub version: String,
    /// The base URLs of the operations that have none of their own: see [`Operation::base_urls`].
    pub base_urls: Vec<String>,
}

/// The chosen operations of a document, in the order of their paths and methods.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Draft {
    /// Those that can be served.
    pub operations: Vec<Operation>,
    /// The others.
    pub skipped: Vec<Skipped>,
}

/// An operation that can't be served.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Skipped {
    /// The name that its tool would have.
    pub name: String,
    /// Its method in upper case; `*` if the whole path can't be read.
    pub method: String,
    /// Its path.
    pub path: String,
    /// Why. It may quote the document, without control characters.
    pub reason: String,
}

impl Document {
    /// Parses JSON or YAML. Not for an async thread.
    ///
    /// # Errors
    /// [`Error::Document`] if it is no such document, or exceeds a limit.
    pub fn parse(_bytes: &[u8]) -> Result<Self, Error> {
        Err(Error::Document("can't be read yet".to_owned()))
    }

    /// Drafts the chosen operations. A tool's name doesn't depend on the selection. Not for an async thread.
    ///
    /// # Errors
    /// [`Error::Selection`] if an entry of the selection matches no operation, or all together choose none.
    /// [`Error::Document`] if the operations together exceed a limit.
    pub fn draft(&self, _selection: &Selection) -> Result<Draft, Error> {
        Ok(Draft::default())
    }
}

impl Draft {
    /// Gives operations the names that they had in an earlier draft. A name differs only if another operation with the same id has come or
    /// gone, so an upgrade calls this to keep every name.
    pub fn keep_names(&mut self, _earlier: &[Operation]) {}
}
