//! The names of the rules that make findings. They are public output, and `docs/reference/data-types.md` lists them.

pub(crate) const PATTERN: &str = "pattern";
pub(crate) const PREFIX: &str = "prefix";
pub(crate) const CONTEXT: &str = "context";
pub(crate) const KEY: &str = "key";
pub(crate) const PAIR: &str = "pair";
pub(crate) const PARENT: &str = "parent";
pub(crate) const RECORD: &str = "record";
pub(crate) const COLUMN: &str = "column";
pub(crate) const SCHEMA: &str = "schema";
pub(crate) const KUBERNETES_SECRET: &str = "kubernetes-secret";
pub(crate) const KNOWN: &str = "known";
pub(crate) const TENANT_PATTERN: &str = "tenant-pattern";
pub(crate) const TENANT_WORD: &str = "tenant-word";
pub(crate) const TOKEN: &str = "token";
pub(crate) const BINARY: &str = "binary";
