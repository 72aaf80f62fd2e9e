//! The names of the rules that make findings. They are public output, and `docs/reference/data-types.md` lists them.

/// The value has the form of its type.
pub const PATTERN: &str = "pattern";
/// It begins as a known credential does.
pub const PREFIX: &str = "prefix";
/// A word near it names its type.
pub const CONTEXT: &str = "context";
/// Its key names its type.
pub const KEY: &str = "key";
/// It is the value of a pair whose name is such a key.
pub const PAIR: &str = "pair";
/// The key around its own names its type.
pub const PARENT: &str = "parent";
/// Its record is a person's.
pub const RECORD: &str = "record";
/// Its column is judged as a whole.
pub const COLUMN: &str = "column";
/// The schema names its type.
pub const SCHEMA: &str = "schema";
/// It is in the data of a Kubernetes Secret.
pub const KUBERNETES_SECRET: &str = "kubernetes-secret";
/// The caller named it.
pub const KNOWN: &str = "known";
/// It matches a tenant's pattern.
pub const TENANT_PATTERN: &str = "tenant-pattern";
/// It is in a tenant's list of words.
pub const TENANT_WORD: &str = "tenant-word";
/// It is one of the Host's tokens.
pub const TOKEN: &str = "token";
/// It is content that can't be read.
pub const BINARY: &str = "binary";
/// It only repeats a certain finding of the same document.
pub const REPEATED: &str = "repeated";
/// It only repeats a value that was hidden earlier in the session.
pub const REMEMBERED: &str = "remembered";
