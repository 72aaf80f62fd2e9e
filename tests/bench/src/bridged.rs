//! A Host whose node calls the upstream server through its own bridge.

use std::fs;

use aesp_sdk::{
    Credentials,
    v1::{AuthenticateServiceAccountRequest, RegisterRuntimeRequest},
};
use aesp_tests::{HostOptions, World, command::json_of};
use tempfile::NamedTempFile;

use crate::{Target, Upstream, client::trusting};

/// The upstream's tool, as the node's own bridge serves it.
const INSIDE_TOOL: &str = "in_echo";

/// One node with the upstream's tool imported.
pub struct Bridged {
    /// The Host, its tenant and its agent.
    pub world: World,
    upstream: String,
    _servers: NamedTempFile,
}

impl Bridged {
    /// Starts one. `init` has settings for `aesp init`, such as the store.
    ///
    /// # Errors
    /// When a step fails.
    pub async fn start(upstream: &Upstream, init: Vec<String>) -> anyhow::Result<Self> {
        let upstream = upstream.url().to_owned();
        let servers = NamedTempFile::new()?;
        fs::write(&servers, format!("[[servers]]\nurl = {upstream:?}\nprefix = \"in_\"\n"))?;
        let set = vec![
            "bridge.runtime_id=inside".to_owned(),
            format!("bridge.file={}", servers.path().display()),
            "tokens.access_ttl_seconds=3600".to_owned(),
        ];
        let world = Box::pin(World::with(HostOptions { set, init })).await?;
        let bridged = Self { world, upstream, _servers: servers };
        bridged.import("in_").await?;
        let registration = RegisterRuntimeRequest {
            runtime_id: "inside".into(),
            certificate_identity: "node:inside".into(),
            tenant_ids: vec![bridged.world.acme.id().into()],
            contracts: vec!["*".into()],
            ..Default::default()
        };
        bridged.world.administrator.runtimes().register_runtime(registration).await?;
        Ok(bridged)
    }

    /// Imports the upstream's tool under a prefix.
    ///
    /// # Errors
    /// When the command fails.
    pub async fn import(&self, prefix: &str) -> anyhow::Result<()> {
        let mut import = self.world.host.command();
        import.env("AESP_API_KEY", self.world.host.administrator_key());
        import.args(["import", "mcp", "--tenant", "acme", "--activate"]);
        import.args(["--url", &self.upstream, "--prefix", prefix]);
        json_of(import).await.map(drop)
    }

    /// Returns the tool at the node's MCP endpoint, with a new token of the agent.
    ///
    /// # Errors
    /// When the agent can't log in.
    pub async fn target(&self) -> anyhow::Result<Target> {
        let host = &self.world.host;
        let login = AuthenticateServiceAccountRequest { api_key: self.world.agent.api_key.clone() };
        let mut logins = host.client(Credentials::Anonymous)?.authentication();
        let token = logins.authenticate_service_account(login).await?.into_inner().access_token;
        Ok(Target { port: host.https().port(), tool: INSIDE_TOOL, token, tls: trusting(&host.ca())? })
    }
}
