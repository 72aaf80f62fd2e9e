/// Why there is no configuration. No variant repeats what was given, which may be a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// No path can have this name.
    #[error("this is not the name of a toolset")]
    ToolsetName,
    /// The address has a toolset already, or is not the MCP endpoint.
    #[error("a toolset was named, but the address doesn't end in /mcp")]
    NotTheEndpoint,
    /// It may be the key itself.
    #[error("this is not the name of an environment variable")]
    VariableName,
    /// The client's file can only start programs.
    #[error("{0} can't be given an address in its configuration file")]
    NeedsRelay(&'static str),
    /// The client would pass the reference on as text.
    #[error("{0} doesn't read environment variables in its configuration file")]
    NoVariables(&'static str),
    /// The client passes variables to a program only under their own names.
    #[error("{0} can't rename a variable, and the relay reads AESP_API_KEY")]
    NoRenaming(&'static str),
}

impl Error {
    /// Returns what the user can do about it.
    #[must_use]
    pub fn remedy(self) -> &'static str {
        match self {
            Self::ToolsetName => "aesp toolset list shows the names",
            Self::NotTheEndpoint => {
                "name the toolset only once, and give the Host's address, such as https://localhost:8443"
            }
            Self::VariableName => "give the variable's name without $, such as AESP_AGENT_API_KEY",
            Self::NeedsRelay(_) => "have it start aesp mcp stdio",
            Self::NoVariables(_) => {
                "save the key with aesp login --profile FILE, and name that profile instead of a variable"
            }
            Self::NoRenaming(_) => "name the variable AESP_API_KEY, or connect over HTTP",
        }
    }
}
