//! `aesp connect`: prints the configuration with which an MCP client reaches the Host.

use std::path::absolute;

use aesp_node_clients::{CLIENTS, Client, Credentials, Relay, Wanted};
use clap::{
    Args,
    builder::{PossibleValue, PossibleValuesParser},
};
use serde_json::json;

use super::{console::Format, context::Context, failure::Failure, mcp};

/// Print the configuration with which an MCP client reaches the Host or one of its toolsets.
///
/// It prints no secret, changes no file and doesn't contact the Host. To connect your own account at a server: aesp connection open.
#[derive(Args, Debug)]
pub(crate) struct Connect {
    /// The MCP client.
    #[arg(value_parser = clients())]
    client: String,
    /// A toolset or a server [default: all tools that the account may call].
    toolset: Option<String>,
    /// The Host's HTTPS address [default: AESP_REST, or the host of --endpoint at the port that aesp init configured, or 8443].
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Have the client send the API key in this environment variable, instead of logging its user in.
    #[arg(long, value_name = "VARIABLE")]
    key_env: Option<String>,
    /// Have the client start aesp mcp stdio, which can be given a private CA. Claude Desktop always does.
    #[arg(long)]
    stdio: bool,
}

fn clients() -> PossibleValuesParser {
    let value = |client: &Client| PossibleValue::new(client.name).aliases(client.aliases.iter().copied());
    PossibleValuesParser::new(CLIENTS.iter().map(value))
}

impl Connect {
    pub(crate) fn run(self, ctx: &Context) -> Result<(), Failure> {
        let client = Client::named(&self.client).expect("the parser takes only the names of clients");
        let url = mcp::address(self.url, self.toolset.as_deref(), || Ok(mcp::usual_host(ctx)))?;
        let program = std::env::current_exe()?;
        let ca = mcp::private_ca(ctx).map(absolute).transpose()?;
        let profile = ctx.profile_path.as_ref().map(absolute).transpose()?;
        let relay = Relay { program: &program, profile: profile.as_deref() };
        let wanted = Wanted {
            url: &url,
            ca: ca.as_deref(),
            relay: (self.stdio || client.needs_relay()).then_some(relay),
            credentials: self.key_env.as_deref().map_or(Credentials::Login, Credentials::Variable),
        };
        let configuration = client.configure(&wanted).map_err(mcp::refused)?;
        if ctx.console.format == Format::Json {
            return ctx.console.value(&json!(configuration));
        }
        ctx.console.line(&configuration.text)?;
        ctx.console.note(&format!("\n{}", configuration.steps.join("\n")))
    }
}
