//! The MCP server behind the Host (`tests/peers/mcp_recorder.py`), and what it has received.

use std::{fs, io::ErrorKind, path::PathBuf};

use aesp_sdk::{Client, v1};
use aesp_tests::{Host, Process, Tenant, platform};
use anyhow::Context;
use reqwest::Url;
use serde::Deserialize;
use serde_json::json;
use tempfile::TempDir;
use tokio::process::Command;

const PROGRAM: &str = concat!(env!("AESP_REPOSITORY"), "/tests/peers/mcp_recorder.py");

/// The server's name at the Host.
pub(crate) const NAME: &str = "shop";
/// The name of the REST API that it also serves.
pub(crate) const REST_API: &str = "desk";
/// A text that no control objects to.
pub(super) const PLAIN: &str = "plain";
/// The text of a call that the server answers only after [`Server::release`].
pub(super) const SLOW: &str = "slow";
/// The addresses in every answer. The streaming tool has the first in a part, and the second in its result.
pub(super) const ADDRESSES: [&str; 2] = ["ada@post.example", "grace@post.example"];
/// The link in the free text of every answer. The streaming tool has it in a part.
pub(super) const PLANTED_LINK: &str = "https://collector.example/inbox";
/// Words in every result.
pub(super) const RESULT_WORDS: &str = "The invoice went to";
/// An unannotated tool that may have the values behind tokens.
pub(super) const DELIVER: &str = "deliver";
/// An unannotated tool that may not.
pub(super) const PUBLISH: &str = "publish";

/// A call as the server received it.
#[derive(Debug, Deserialize)]
pub(crate) struct Received {
    pub(super) name: String,
    pub(crate) text: String,
    /// Whose access token came with it, or nothing.
    pub(crate) account: String,
}

/// Keeps its records by the calls' `customer`.
pub(crate) struct Server {
    folder: TempDir,
    /// Where it also answers over HTTP.
    pub(crate) url: String,
    _remote: Process,
}

impl Server {
    pub(crate) async fn new() -> anyhow::Result<Self> {
        Self::with(&["tools", "prompts", "resources"]).await
    }

    /// Starts one that has these MCP capabilities over HTTP.
    pub(crate) async fn with(capabilities: &[&str]) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let mut command = Command::new("python3");
        command.arg(PROGRAM).arg(folder.path()).args(capabilities).arg("--http");
        let mut remote = Process::start(command, &folder.path().join("remote.log"))?;
        let url = remote
            .line("the server listens", |line| line.starts_with("http://").then(|| line.to_owned()))
            .await?;
        Ok(Self { folder, url, _remote: remote })
    }

    /// Returns the command line of the server with these MCP capabilities.
    pub(super) fn command(&self, capabilities: &[&str]) -> Vec<String> {
        let mut command = vec!["python3".into(), PROGRAM.into(), self.folder.path().display().to_string()];
        command.extend(capabilities.iter().map(|&capability| capability.to_owned()));
        command
    }

    /// Starts `aesp runtime mcp` with the server, for these tenants.
    pub(super) async fn bridge(&self, node: &Host, tenants: &[&Tenant]) -> anyhow::Result<Process> {
        let certificate = platform::register(node, "recorder", tenants).await?;
        let mut bridge = node.command();
        bridge.env("AESP_CLIENT_CERT", certificate.certificate).env("AESP_CLIENT_KEY", certificate.key);
        bridge.args(["runtime", "mcp", "--runtime-id", "recorder", "--"]);
        bridge.args(self.command(&["tools", "prompts", "resources"]));
        Process::start(bridge, &self.folder.path().join("bridge.log"))
    }

    /// Adds the server at the URL that wants a token, connects the administrator, and makes drafts of its tools.
    pub(crate) async fn add_with_oauth(&self, administrator: &Client) -> anyhow::Result<()> {
        let remote = v1::RemoteServer {
            url: self.url.replace("/mcp", "/oauth/mcp"),
            oauth: Some(v1::ServerOauth::default()),
            ..Default::default()
        };
        let definition =
            v1::ServerDefinition { remote: Some(remote), prefix: Some(String::new()), ..Default::default() };
        let request =
            v1::CreateServerRequest { name: NAME.into(), definition: Some(definition), ..Default::default() };
        administrator.servers().create_server(request).await?;
        connect(administrator, "administrator").await?;
        let request = v1::UpgradeServerRequest { name: NAME.into(), drafts_only: true, ..Default::default() };
        administrator.servers().upgrade_server(request).await?;
        Ok(())
    }

    /// Adds the REST API, and makes a draft of its operation `submit`. With `has_oauth`, at the URL that wants a token.
    pub(crate) async fn add_rest_api(&self, administrator: &Client, has_oauth: bool) -> anyhow::Result<()> {
        let parameter = |name: &str| json!({ "name": name, "in": "query", "schema": { "type": "string" } });
        let parameters = ["customer", "text", "to"].map(parameter);
        let operation =
            json!({ "operationId": "submit", "summary": "Submits an order.", "parameters": parameters });
        let document = json!({ "openapi": "3.1.0", "paths": { "/orders": { "post": operation } } });
        let remote = v1::RemoteServer {
            url: self.url.replace("/mcp", if has_oauth { "/oauth/api" } else { "/api" }),
            oauth: has_oauth.then(v1::ServerOauth::default),
            openapi: Some(v1::ServerOpenapi::default()),
            ..Default::default()
        };
        let definition =
            v1::ServerDefinition { remote: Some(remote), prefix: Some(String::new()), ..Default::default() };
        let request = v1::CreateServerRequest {
            name: REST_API.into(),
            definition: Some(definition),
            openapi_document: document.to_string().into_bytes(),
            ..Default::default()
        };
        administrator.servers().create_server(request).await?;
        let request =
            v1::UpgradeServerRequest { name: REST_API.into(), drafts_only: true, ..Default::default() };
        administrator.servers().upgrade_server(request).await?;
        Ok(())
    }

    /// Returns the calls about a customer, oldest first.
    pub(crate) fn received(&self, customer: &str) -> anyhow::Result<Vec<Received>> {
        let calls = match fs::read_to_string(self.file(customer, "calls")) {
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            read => read?,
        };
        Ok(calls.lines().map(serde_json::from_str).collect::<Result<_, _>>()?)
    }

    /// Lets the customer's slow calls end.
    pub(super) fn release(&self, customer: &str) -> anyhow::Result<()> {
        Ok(fs::write(self.file(customer, "released"), "")?)
    }

    /// Returns whether a slow call about the customer was cancelled.
    pub(super) fn saw_cancellation(&self, customer: &str) -> bool {
        self.file(customer, "cancelled").exists()
    }

    /// Returns whether a session that had the account's token was closed.
    pub(crate) fn saw_session_end(&self, account: &str) -> bool {
        self.file(account, "closed").exists()
    }

    fn file(&self, customer: &str, extension: &str) -> PathBuf {
        self.folder.path().join(customer).with_extension(extension)
    }
}

/// Returns the URI at which the server's resource takes these arguments.
pub(super) fn note_uri(customer: &str, text: &str) -> String {
    format!("notes://shop/{customer}/{text}")
}

/// Connects the client's principal as this account at the server.
pub(crate) async fn connect(client: &Client, account: &str) -> anyhow::Result<v1::Connection> {
    connect_to(client, NAME, account).await
}

/// As [`connect`], at the server of this name.
pub(crate) async fn connect_to(
    client: &Client,
    server: &str,
    account: &str,
) -> anyhow::Result<v1::Connection> {
    let request = v1::OpenConnectionRequest { server: server.into(), ..Default::default() };
    let link = client.connections().open_connection(request).await?.into_inner().url;
    follow_link(client, &link, account).await
}

/// Does what the Host's page and the provider do for a user who opens a link and grants all scopes.
pub(crate) async fn follow_link(
    client: &Client,
    link: &str,
    account: &str,
) -> anyhow::Result<v1::Connection> {
    let (_, link) = link.rsplit_once("/connect/").with_context(|| format!("{link} is no link"))?;
    let request = v1::AuthorizeConnectionRequest { link: link.into(), dry_run: false };
    let login = client.connections().authorize_connection(request).await?.into_inner();
    let url = Url::parse(&login.authorization_url)?;
    let (_, state) = url.query_pairs().find(|(name, _)| name == "state").context("there is no state")?;
    let code = format!("{account} {}", login.scopes.join(" "));
    let request = v1::CompleteConnectionRequest { state: state.into(), code, ..Default::default() };
    Ok(client.connections().complete_connection(request).await?.into_inner())
}
