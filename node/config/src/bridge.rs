use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::{Error, validate::Check};

/// The MCP bridge that the node runs itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Bridge {
    /// The id that it is registered under.
    pub runtime_id: String,
    /// Its servers, as `aesp runtime mcp --file` reads them.
    pub file: PathBuf,
}

impl Bridge {
    /// Returns the identity in its registration. No certificate can have it: a DNS name has no colon.
    #[must_use]
    pub fn identity(&self) -> String {
        format!("node:{}", self.runtime_id)
    }
}

impl Check<'_> {
    pub(super) fn bridge(&self, bridge: &mut Bridge) -> Result<(), Error> {
        let id = &bridge.runtime_id;
        if id.is_empty() || !id.bytes().all(|byte| byte.is_ascii_graphic()) {
            return self.invalid("bridge.runtime_id", id, "a Runtime's id, for example \"tools\"");
        }
        bridge.file = self.beside("bridge.file", bridge.file.clone());
        Ok(())
    }
}
