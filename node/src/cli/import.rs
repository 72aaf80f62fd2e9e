use std::path::PathBuf;

use aesp_bridge::{McpCommand, McpEndpoint, Upstream, list_tools_json};
use aesp_proto::v1;
use clap::{Args, Subcommand};

use super::{bridge::Asking, context::Context, failure::Failure, file, tool::COLUMNS};

#[derive(Subcommand, Debug)]
pub(crate) enum Import {
    /// From an ADM tool manifest.
    Adm {
        /// `-` for standard input.
        #[arg(long, short)]
        file: PathBuf,
        #[command(flatten)]
        drafts: Drafts,
    },
    /// From an MCP server's tools.
    Mcp {
        /// A tools/list result; `-` for standard input.
        #[arg(long, short, conflicts_with = "from_server", required_unless_present_any = ["from_server", "url"])]
        file: Option<PathBuf>,
        /// Ask the server at this address.
        #[arg(long, conflicts_with_all = ["file", "from_server"])]
        url: Option<String>,
        /// Start the server after `--` and ask it.
        #[arg(long, requires = "command")]
        from_server: bool,
        /// Put before every tool's name, for example `git_`.
        #[arg(long, default_value = "")]
        prefix: String,
        /// Tell the server that it may ask this of its callers: it may then have more tools. May be repeated.
        #[arg(long, conflicts_with = "file")]
        may_ask: Vec<Asking>,
        #[command(flatten)]
        drafts: Drafts,
        #[arg(last = true)]
        command: Vec<String>,
    },
}

#[derive(Args, Debug)]
pub(crate) struct Drafts {
    /// The version that the drafts get.
    #[arg(long = "contract", default_value = "1.0.0")]
    version: String,
    /// A tenant that they are offered to; may be repeated.
    #[arg(long = "offer-to", value_name = "TENANT")]
    offered_to: Vec<String>,
}

impl Import {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut catalog = ctx.client()?.catalog();
        let answer = match self {
            Self::Adm { file, drafts: Drafts { version, offered_to } } => {
                let manifest_json = file::bytes(&file)?;
                let request = v1::ImportAdmRequest { tenant_id, manifest_json, version, offered_to };
                catalog.import_adm(request).await?
            }
            Self::Mcp {
                file,
                url,
                prefix: name_prefix,
                may_ask,
                drafts: Drafts { version, offered_to },
                command,
                ..
            } => {
                let may_ask = Asking::abilities(&may_ask);
                let tools_json = match (file, url) {
                    (Some(file), _) => file::bytes(&file)?,
                    (None, Some(url)) => {
                        let endpoint = McpEndpoint::new(&url);
                        ask(endpoint.map(|mut endpoint| {
                            endpoint.may_ask = may_ask;
                            endpoint.into()
                        }))
                        .await?
                    }
                    (None, None) => {
                        let command = McpCommand::new(command);
                        ask(command.map(|command| McpCommand { may_ask, ..command }.into())).await?
                    }
                };
                let request = v1::ImportMcpRequest {
                    tenant_id,
                    tools_json,
                    version,
                    offered_to,
                    name_prefix,
                    ..Default::default()
                };
                catalog.import_mcp(request).await?
            }
        };
        for refusal in &answer.get_ref().refused {
            ctx.console.note(&format!("refused: {:?}: {:?}", refusal.name, refusal.reason))?;
        }
        ctx.show_list("ImportResponse", answer, "drafts", COLUMNS)
    }
}

async fn ask(upstream: Result<Upstream, aesp_bridge::Error>) -> Result<Vec<u8>, Failure> {
    let upstream = upstream.map_err(aesp_proto::Error::from)?;
    let tools = list_tools_json(&upstream).await.map_err(aesp_proto::Error::from)?;
    Ok(tools.to_string().into_bytes())
}
