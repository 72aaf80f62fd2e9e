use std::time::Duration;

use aesp_sdk::{Client, RuntimeBuilder, Session};
use anyhow::ensure;
use serde_json::json;
use tokio::process::Command;

use crate::{Account, Certificate, Host, HostOptions, Tenant, Worker, command::json_of, echo, platform};

/// The life of a session that a test uses.
pub const HOUR: Duration = Duration::from_secs(3600);

/// A Host with the tenant `acme`, its contract `echo`, a role `caller` for every tool, an agent that has it, and a registered
/// Runtime certificate.
pub struct World {
    /// The Host.
    pub host: Host,
    /// The platform's administrator.
    pub administrator: Client,
    /// The tenant.
    pub acme: Tenant,
    /// The agent.
    pub agent: Account,
    /// The certificate that is registered as the Runtime `worker`.
    pub certificate: Certificate,
}

impl World {
    /// Makes one.
    ///
    /// # Errors
    /// When a step fails.
    pub async fn new() -> anyhow::Result<Self> {
        Self::with(HostOptions::default()).await
    }

    /// Makes one whose Host has options.
    ///
    /// # Errors
    /// When a step fails.
    pub async fn with(options: HostOptions) -> anyhow::Result<Self> {
        let host = Host::with(options).await?;
        let administrator = host.administrator()?;
        let acme = platform::create_tenant(&administrator, "acme").await?;
        acme.offer(echo()).await?;
        acme.role("caller", &["*"]).await?;
        let agent = acme.account("assistant", &["caller"]).await?;
        let certificate = platform::register(&host, "worker", &[&acme]).await?;
        Ok(Self { host, administrator, acme, agent, certificate })
    }

    /// Opens a session of the agent.
    ///
    /// # Errors
    /// The Host's refusal.
    pub async fn session(&self) -> anyhow::Result<Session> {
        Ok(self.agent.client(&self.host)?.session(HOUR).await?)
    }

    /// Describes a Runtime with the registered certificate.
    ///
    /// # Errors
    /// When the certificate can't be read.
    pub fn runtime(&self) -> anyhow::Result<RuntimeBuilder> {
        Worker::builder(&self.host, "worker", &self.certificate)
    }

    /// Starts a Runtime that echoes.
    ///
    /// # Errors
    /// When the Host refuses it.
    pub async fn echo(&self) -> anyhow::Result<Worker> {
        Worker::start(self.runtime()?.tool("echo", async |_, args| Ok(args))).await
    }

    /// Exports the tenant by `aesp`, a command that is set to some copy of the store, imports it at another Host, and makes sure
    /// that its agent's call is answered there.
    ///
    /// # Errors
    /// When a step fails, with what the command or the Host said.
    pub async fn move_acme(&self, mut aesp: Command, to: &mut Host) -> anyhow::Result<()> {
        let file = to.folder().join("acme.export");
        aesp.args(["store", "export", "--tenant", self.acme.id(), "--file"]).arg(&file);
        aesp.arg("--for-key").arg(to.folder().join("data/master.key"));
        json_of(aesp).await?;
        to.process().stop().await?;
        let mut import = to.command();
        import.args(["store", "import", "--tenant", self.acme.id(), "--file"]).arg(&file);
        json_of(import).await?;
        to.restart().await?;
        let certificate = platform::register(to, "worker", &[&self.acme]).await?;
        let runtime = Worker::builder(to, "worker", &certificate)?;
        let _worker = Worker::start(runtime.tool("echo", async |_, args| Ok(args))).await?;
        let session = self.agent.client(to)?.session(HOUR).await?;
        let text = json!({ "text": "again" });
        ensure!(session.call("echo", text.clone()).send().await?.into_content()? == text);
        Ok(())
    }
}
