use std::path::PathBuf;

/// Why a message can't be read, whatever it says.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// Install it.
    #[error(
        "the SAML worker {} is not there: install aesp-saml beside aesp, or set its path (node.saml_worker)", .0.display()
    )]
    Missing(PathBuf),
    /// It ended without an answer; what it said last. Most often libraries are missing, which it needs when it starts.
    #[error("the SAML worker failed: {0}; it needs libxmlsec1-openssl and a kernel with seccomp")]
    Failed(String),
    /// It has taken too long. Others may be read meanwhile.
    #[error("the SAML worker has not ended in time")]
    Slow,
    /// Ask again: as many messages as may be are read already.
    #[error("too many SAML messages are being read")]
    Busy,
}
