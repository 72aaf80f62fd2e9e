//! Chooses operations.

use serde::{Deserialize, Serialize};

/// Which operations become tools; by default all. Each entry is a glob, in which `*` stands for any text, slashes included, and letter case
/// doesn't count. An operation must match one entry of each list that has any. An entry that begins with `!` excludes what it matches.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Selection {
    /// Tags, such as `issues`.
    pub tags: Vec<String>,
    /// Methods, such as `GET` or `!DELETE`.
    pub methods: Vec<String>,
    /// Paths as the document writes them, such as `/repos/*/issues*`.
    pub paths: Vec<String>,
    /// Operation ids or tool names, such as `issues/list*`.
    pub ids: Vec<String>,
}
