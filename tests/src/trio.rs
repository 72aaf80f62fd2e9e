use aesp_sdk::{Client, Credentials, RuntimeBuilder, Session, v1::GetTenantUsageRequest};
use anyhow::Context;

use crate::{
    Account, Contract, HOUR, Host, Site, StoreKind, Tenant, Worker, balanced, echo, platform, until,
};

/// A stall of the machine for a few seconds costs no node its lease.
const LONG_LEASE: &str = "cluster.lease_ms=6000";

/// Three nodes in balance, with the tenant `acme`, its contract `echo`, a role `caller` for every tool and an agent that has it.
pub struct Trio {
    /// Where they are.
    pub site: Site,
    /// The nodes.
    pub nodes: Vec<Host>,
    /// The platform's administrator, at whichever node answers.
    pub administrator: Client,
    /// The tenant.
    pub acme: Tenant,
    /// The agent.
    pub agent: Account,
}

impl Trio {
    /// Makes one.
    ///
    /// # Errors
    /// When a step fails.
    pub async fn new() -> anyhow::Result<Self> {
        Self::with(Vec::new()).await
    }

    /// Makes one whose nodes have settings, as `SECTION.KEY=VALUE`.
    ///
    /// # Errors
    /// When a step fails.
    pub async fn with(settings: Vec<String>) -> anyhow::Result<Self> {
        Self::with_store(StoreKind::Lmdb, settings).await
    }

    /// As [`Trio::with`], on this kind of store unless `AESP_TEST_STORE` asks for another.
    ///
    /// # Errors
    /// When a step fails.
    pub async fn with_store(store: StoreKind, settings: Vec<String>) -> anyhow::Result<Self> {
        let settings = [LONG_LEASE.to_owned()].into_iter().chain(settings).collect();
        Self::on(Site::cluster_on(store, settings).await?).await
    }

    /// As [`Trio::with`], under the default lease: for tests that kill or freeze a node, and wait for the others to take over.
    ///
    /// # Errors
    /// When a step fails.
    pub async fn for_failover(settings: Vec<String>) -> anyhow::Result<Self> {
        Self::on(Site::cluster(settings).await?).await
    }

    /// Makes one on a site that has no nodes yet.
    ///
    /// # Errors
    /// When a step fails.
    pub async fn on(site: Site) -> anyhow::Result<Self> {
        let mut nodes = Vec::new();
        for name in ["n1", "n2", "n3"] {
            nodes.push(site.node(name).await?);
        }
        let all: Vec<&Host> = nodes.iter().collect();
        let key = Credentials::ApiKey(site.administrator_key().into());
        let administrator = site.client(&all, key)?;
        balanced(&administrator, nodes.len()).await?;
        let acme = platform::create_tenant(&administrator, "acme").await?;
        acme.offer(echo()).await?;
        acme.role("caller", &["*"]).await?;
        let agent = acme.account("assistant", &["caller"]).await?;
        Ok(Self { site, nodes, administrator, acme, agent })
    }

    /// Adds a contract to the tenant.
    ///
    /// # Errors
    /// The Host's refusal.
    pub async fn offer(&self, contract: Contract) -> anyhow::Result<()> {
        self.acme.offer(contract).await
    }

    /// Connects a Runtime to each node, with the tools that `describe` adds.
    ///
    /// # Errors
    /// When a node refuses one.
    pub async fn workers(
        &self,
        describe: impl Fn(RuntimeBuilder) -> RuntimeBuilder,
    ) -> anyhow::Result<Vec<Worker>> {
        let mut workers = Vec::new();
        for (number, node) in self.nodes.iter().enumerate() {
            let runtime_id = format!("worker-{number}");
            let certificate = platform::register(node, &runtime_id, &[&self.acme]).await?;
            workers.push(Worker::start(describe(Worker::builder(node, &runtime_id, &certificate)?)).await?);
        }
        Ok(workers)
    }

    /// Returns the number of the node that owns the tenant.
    ///
    /// # Errors
    /// When it has none within the deadline.
    pub async fn owner_node(&self) -> anyhow::Result<usize> {
        until("the tenant has an owner node", async || {
            // Whoever is asked for a session asks the owner node.
            self.session(0).await?;
            let request = GetTenantUsageRequest { tenant_id: self.acme.id().to_owned() };
            let usage = self.administrator.tenants().get_tenant_usage(request).await?.into_inner();
            let owner = usage.nodes.iter().find(|node| node.home).with_context(|| format!("{usage:?}"))?;
            self.nodes
                .iter()
                .position(|node| node.name() == Some(&owner.name))
                .with_context(|| owner.name.clone())
        })
        .await
    }

    /// Opens a session of the agent that the node of this number owns.
    ///
    /// # Errors
    /// The Host's refusal.
    pub async fn session(&self, node: usize) -> anyhow::Result<Session> {
        Ok(self.agent.client(&self.nodes[node])?.session(HOUR).await?)
    }

    /// Returns the same session as a client of another node sees it.
    ///
    /// # Errors
    /// The Host's refusal.
    pub async fn through(&self, node: usize, session: &Session) -> anyhow::Result<Session> {
        Ok(self.agent.client(&self.nodes[node])?.resume(session.id()).await?)
    }
}
