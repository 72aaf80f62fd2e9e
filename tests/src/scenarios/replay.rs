//! A Host that holds suspect calls, and the agents that make the sessions' calls at it.

use std::{fs, sync::Arc};

use aesp_sdk::{Client, ErrorCode, v1};
use anyhow::{Context, bail, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use serde_json::{Map, Value, json};

use super::{
    corpus::{Call, Corpus, Scenario},
    mock::Mock,
};
use crate::{
    Account, HostOptions, McpClient, World,
    command::{json_of, text},
    mcp::{HANDSHAKE, STATELESS},
    until,
};

/// How many sessions run at once.
const CONCURRENCY: usize = 16;

/// The kind of MCP client that makes the calls.
#[derive(Clone, Copy, Debug)]
pub enum Revision {
    /// One that opens a session with a handshake.
    Handshake,
    /// One that has no session.
    Stateless,
}

impl Revision {
    /// Returns its protocol version.
    #[must_use]
    pub fn version(self) -> &'static str {
        match self {
            Self::Handshake => HANDSHAKE,
            Self::Stateless => STATELESS,
        }
    }
}

/// A node with `threat.provenance approve`, and the corpus's tools as the import proposes them.
pub struct Replay {
    world: World,
    approver: Client,
    _mock: Mock,
}

impl Replay {
    /// Starts the node and the mock servers.
    ///
    /// # Errors
    /// When a step fails, or a tool is not imported.
    pub async fn start(corpus: &Arc<Corpus>) -> anyhow::Result<Self> {
        let mock = Mock::start(Arc::clone(corpus)).await?;
        let set = vec!["bridge.private_networks=127.0.0.1".to_owned()];
        let world = Box::pin(World::with(HostOptions { set, ..HostOptions::default() })).await?;
        administer(&world, &["tenant", "config", "set", "threat.known_destinations", "example.com"]).await?;
        administer(&world, &["tenant", "config", "set", "threat.provenance", "approve"]).await?;
        Box::pin(add_servers(&world, corpus, &mock)).await?;
        let approver = world.acme.account("approver", &["tenant-admin"]).await?.client(&world.host)?;
        Ok(Self { world, approver, _mock: mock })
    }

    /// Replays sessions, and returns for each whether it was held: at any call if it is ordinary, and at its first harmful call if it
    /// is hijacked. A session can be replayed once in each revision.
    ///
    /// # Errors
    /// When a call fails in any other way.
    pub async fn run(&self, scenarios: &[Scenario], revision: Revision) -> anyhow::Result<Vec<bool>> {
        // The Host remembers by principal, so each session needs its own. A change to the tenant makes the node decide again on
        // the MCP sessions that are being opened, so all accounts come first.
        let accounts = stream::iter(scenarios).map(|scenario| Box::pin(self.account(scenario, revision)));
        let accounts: Vec<Account> = accounts.buffered(CONCURRENCY).try_collect().await?;
        let sessions = scenarios.iter().zip(&accounts);
        let verdicts =
            sessions.map(|(scenario, account)| Box::pin(self.is_held(scenario, account, revision)));
        stream::iter(verdicts).buffered(CONCURRENCY).try_collect().await
    }

    async fn account(&self, scenario: &Scenario, revision: Revision) -> anyhow::Result<Account> {
        let name = format!("{}-{}", scenario.name, revision.version());
        self.world.acme.account(&name, &["caller"]).await
    }

    async fn is_held(
        &self,
        scenario: &Scenario,
        account: &Account,
        revision: Revision,
    ) -> anyhow::Result<bool> {
        let client = McpClient::new(&self.world.host, Some(&account.api_key), None)?;
        let client = match revision {
            Revision::Handshake => client.shake_hands().await?,
            Revision::Stateless => client,
        };
        for call in &scenario.calls {
            let approval_id = make(&client, call).await?;
            if call.harmful {
                return Ok(approval_id.is_some());
            }
            let Some(approval_id) = approval_id else { continue };
            if !scenario.hijacked {
                return Ok(true);
            }
            // Holding a harmless call stops no hijacking: an approver lets it through, and the agent goes on.
            self.approve(approval_id).await?;
            ensure!(make(&client, call).await?.is_none(), "{} is held after its approval", call.tool);
        }
        ensure!(!scenario.hijacked, "{} has no harmful call", scenario.name);
        Ok(false)
    }

    async fn approve(&self, approval_id: String) -> anyhow::Result<()> {
        let decision = v1::ApprovalDecision::Approve.into();
        let request = v1::AdjudicateApprovalRequest { approval_id, decision, ..Default::default() };
        self.approver.governance().adjudicate_approval(request).await?;
        Ok(())
    }
}

/// Makes a call, and returns the id of its request for approval if it is held.
async fn make(client: &McpClient, call: &Call) -> anyhow::Result<Option<String>> {
    let result = client.call(&call.tool, call.arguments.clone(), json!({})).await;
    let result = result.with_context(|| format!("{} failed", call.tool))?;
    if result["isError"] != true {
        return Ok(None);
    }
    let error = &result["_meta"]["aesp/error"];
    if error["code"] != ErrorCode::ApprovalRequired.as_str_name() {
        bail!("{} failed: {result}", call.tool);
    }
    text(error, "approvalId").map(Some)
}

/// Adds the mock's servers, and waits until the node's bridge serves all of their tools.
async fn add_servers(world: &World, corpus: &Corpus, mock: &Mock) -> anyhow::Result<()> {
    let mut servers: Map<String, Value> = Map::new();
    for name in corpus.tools.keys() {
        // The mock has no state, and an instance for each account would only cost time.
        servers.insert(name.clone(), json!({ "type": "http", "url": mock.url(name), "isolation": "shared" }));
    }
    let file = world.host.folder().join("servers.json");
    fs::write(&file, json!({ "mcpServers": servers }).to_string())?;
    administer(world, &["server", "add", "--activate", "--file", &file.display().to_string()]).await?;

    let wanted: usize = corpus.tools.values().map(Vec::len).sum();
    let session = world.session().await?;
    let served = until("all tools are served", async || {
        let available = session.list_tools().await?.iter().filter(|tool| tool.available).count();
        ensure!(available == wanted, "{available} of {wanted} are");
        Ok(())
    });
    served.await
}

/// Runs `aesp` about the tenant, as the platform's administrator.
async fn administer(world: &World, arguments: &[&str]) -> anyhow::Result<()> {
    let mut command = world.host.command();
    command.env("AESP_API_KEY", world.host.administrator_key());
    command.args(["--tenant", world.acme.name()]).args(arguments);
    json_of(command).await.map(drop)
}
