//! What differs between the clients. `docs/guides/clients.md` has the source of each row.

use serde::Serialize;

/// An MCP client, and the form of its configuration file.
#[derive(Debug)]
pub struct Client {
    /// How commands name it.
    pub name: &'static str,
    /// Other names that commands accept.
    pub aliases: &'static [&'static str],
    /// The product's name.
    pub title: &'static str,
    /// Where the configuration goes.
    pub(crate) files: &'static [File],
    pub(crate) format: Format,
    /// The key above the entries.
    pub(crate) servers_key: &'static str,
    /// Absent if its file can only start programs.
    pub(crate) http: Option<Http>,
    /// The `type` of an entry that starts a program, if it has one.
    pub(crate) stdio_type: Option<&'static str>,
    pub(crate) variables: Variables,
}

/// One of the files that a client reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct File {
    pub(crate) path: &'static str,
    /// Whom or what it applies to.
    pub(crate) scope: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Format {
    Json,
    Toml,
}

/// How a client speaks streamable HTTP.
#[derive(Debug)]
pub(crate) struct Http {
    /// The entry's `type`, if it has one.
    pub(crate) entry_type: Option<&'static str>,
    pub(crate) url_key: &'static str,
    /// How its user logs in. `NAME` stands for the entry's name.
    pub(crate) login: &'static str,
    /// The environment variable that adds a CA certificate, if it documents one.
    pub(crate) ca_variable: Option<&'static str>,
}

/// How a client's file refers to an environment variable.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Variables {
    /// In any text, where `NAME` stands for the variable's name.
    Expanded(&'static str),
    /// By keys that take a variable's name: `bearer_token_env_var` and `env_vars`.
    Named,
    /// Not at all.
    Unsupported,
}

/// Every client that the Host has a configuration for.
pub static CLIENTS: [Client; 6] = [CLAUDE_CODE, CLAUDE_DESKTOP, CURSOR, VS_CODE, CODEX, GEMINI_CLI];

const CLAUDE_CODE: Client = Client {
    name: "claude-code",
    aliases: &[],
    title: "Claude Code",
    files: &[File { path: ".mcp.json", scope: "project" }, File { path: "~/.claude.json", scope: "user" }],
    format: Format::Json,
    servers_key: "mcpServers",
    http: Some(Http {
        entry_type: Some("http"),
        url_key: "url",
        login: "enter /mcp in Claude Code, and choose NAME",
        ca_variable: Some("NODE_EXTRA_CA_CERTS"),
    }),
    stdio_type: Some("stdio"),
    variables: Variables::Expanded("${NAME}"),
};

/// Claude Desktop. Its entries have only what all clients with `mcpServers` understand.
pub const CLAUDE_DESKTOP: Client = Client {
    name: "claude-desktop",
    aliases: &[],
    title: "Claude Desktop",
    files: &[
        File { path: "~/Library/Application Support/Claude/claude_desktop_config.json", scope: "macOS" },
        File { path: r"%APPDATA%\Claude\claude_desktop_config.json", scope: "Windows" },
    ],
    format: Format::Json,
    servers_key: "mcpServers",
    http: None,
    stdio_type: None,
    variables: Variables::Unsupported,
};

const CURSOR: Client = Client {
    name: "cursor",
    aliases: &[],
    title: "Cursor",
    files: &[
        File { path: ".cursor/mcp.json", scope: "project" },
        File { path: "~/.cursor/mcp.json", scope: "user" },
    ],
    format: Format::Json,
    servers_key: "mcpServers",
    http: Some(Http {
        entry_type: None,
        url_key: "url",
        login: "connect NAME in Cursor's list of MCP servers",
        ca_variable: None,
    }),
    stdio_type: Some("stdio"),
    variables: Variables::Expanded("${env:NAME}"),
};

const VS_CODE: Client = Client {
    name: "vscode",
    aliases: &["vs-code", "code"],
    title: "VS Code",
    files: &[
        File { path: ".vscode/mcp.json", scope: "project" },
        File { path: "mcp.json", scope: "user; the command MCP: Open User Configuration opens it" },
    ],
    format: Format::Json,
    servers_key: "servers",
    http: Some(Http {
        entry_type: Some("http"),
        url_key: "url",
        login: "run the command MCP: List Servers, and start NAME",
        ca_variable: None,
    }),
    stdio_type: Some("stdio"),
    variables: Variables::Expanded("${env:NAME}"),
};

const CODEX: Client = Client {
    name: "codex",
    aliases: &["codex-cli"],
    title: "Codex",
    files: &[
        File { path: ".codex/config.toml", scope: "trusted project" },
        File { path: "~/.codex/config.toml", scope: "user" },
    ],
    format: Format::Toml,
    servers_key: "mcp_servers",
    http: Some(Http {
        entry_type: None,
        url_key: "url",
        login: "run codex mcp login NAME",
        ca_variable: Some("CODEX_CA_CERTIFICATE"),
    }),
    stdio_type: None,
    variables: Variables::Named,
};

const GEMINI_CLI: Client = Client {
    name: "gemini-cli",
    aliases: &["gemini"],
    title: "Gemini CLI",
    files: &[
        File { path: ".gemini/settings.json", scope: "project" },
        File { path: "~/.gemini/settings.json", scope: "user" },
    ],
    format: Format::Json,
    servers_key: "mcpServers",
    // Its `url` means HTTP+SSE.
    http: Some(Http {
        entry_type: None,
        url_key: "httpUrl",
        login: "enter /mcp auth NAME in Gemini CLI",
        ca_variable: Some("NODE_EXTRA_CA_CERTS"),
    }),
    stdio_type: None,
    variables: Variables::Expanded("${NAME}"),
};

impl Client {
    /// Returns the client of this name or alias, in any letter case.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        let is_name = |known: &str| known.eq_ignore_ascii_case(name);
        CLIENTS
            .iter()
            .find(|client| is_name(client.name) || client.aliases.iter().any(|alias| is_name(alias)))
    }

    /// Returns whether it reaches the Host only through `aesp mcp stdio`.
    #[must_use]
    pub fn needs_relay(&self) -> bool {
        self.http.is_none()
    }
}
