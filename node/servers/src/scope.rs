//! The tenant whose servers a command manages.

use std::time::Duration;

pub use aesp_node_command::fallback::DEFAULT_TENANT;
use aesp_node_command::{context::Context, failure::Failure, page};
use aesp_proto::{Error, ErrorCode, TenantId, v1};
use aesp_sdk::Client;
use tokio::time::{Instant, sleep};

/// How long a node may take to start.
const NODE_START: Duration = Duration::from_secs(15);

/// A command's client and tenant.
pub struct Scope<'a> {
    /// The command's settings and console.
    pub ctx: &'a Context,
    /// The caller's client.
    pub client: Client,
    /// The tenant's name or id; empty for the caller's own.
    pub tenant: String,
}

impl<'a> Scope<'a> {
    /// Selects the named tenant, or else the caller's own, which for the platform's accounts is [`DEFAULT_TENANT`].
    pub(crate) async fn open(ctx: &'a Context) -> Result<Self, Failure> {
        let client = ctx.client()?;
        if let Some(tenant) = ctx.profile.tenant.clone() {
            return Ok(Self { ctx, client, tenant });
        }
        let caller = client.authentication().who_am_i(v1::WhoAmIRequest {}).await?.into_inner();
        let is_platform = caller.principal.unwrap_or_default().tenant_id == TenantId::PLATFORM.to_string();
        let tenant = if is_platform { DEFAULT_TENANT } else { "" };
        Ok(Self { ctx, client, tenant: tenant.to_owned() })
    }

    /// As [`Scope::open`], for a Host's first commands: waits for a node that is starting, and creates a missing tenant.
    pub(crate) async fn prepare(ctx: &'a Context) -> Result<Self, Failure> {
        wait_for_node(&ctx.client()?).await?;
        let scope = Self::open(ctx).await?;
        if !scope.tenant.is_empty() && scope.is_tenant_missing().await? {
            scope.create_tenant().await?;
            ctx.console.note(&format!("created the tenant `{}`", scope.tenant))?;
        }
        Ok(scope)
    }

    /// Waits for a node that is starting, and creates the tenant unless it exists. Returns whether it was created.
    pub async fn ensure_tenant(&self) -> Result<bool, Failure> {
        wait_for_node(&self.client).await?;
        let is_missing = self.is_tenant_missing().await?;
        if is_missing {
            self.create_tenant().await?;
        }
        Ok(is_missing)
    }

    async fn is_tenant_missing(&self) -> Result<bool, Failure> {
        let request = v1::GetTenantRequest { tenant_id: self.tenant.clone() };
        match self.client.tenants().get_tenant(request).await.map_err(Failure::from) {
            Ok(_) => Ok(false),
            // A caller may manage servers without reading the tenant.
            Err(failure) if failure.is_denial() => Ok(false),
            Err(failure) if failure.has_code(ErrorCode::ServiceUnavailable) => Err(failure),
            // Whoever may not create it hears why from the attempt.
            Err(_) => Ok(true),
        }
    }

    async fn create_tenant(&self) -> Result<(), Failure> {
        let request = v1::CreateTenantRequest { name: self.tenant.clone(), ..Default::default() };
        self.client.tenants().create_tenant(request).await?;
        Ok(())
    }

    /// Adds this tenant to a command line that is shown as a next step.
    #[must_use]
    pub fn command(&self, line: &str) -> String {
        if self.tenant.is_empty() { line.to_owned() } else { format!("{line} -t {}", self.tenant) }
    }

    /// Reads one server.
    pub async fn server(&self, name: &str) -> Result<v1::Server, Failure> {
        let request = v1::GetServerRequest { tenant_id: self.tenant.clone(), name: name.into() };
        Ok(self.client.servers().get_server(request).await?.into_inner())
    }

    /// Adds the lines of standard error to a server that is in trouble.
    pub(crate) async fn with_log_lines(&self, mut server: v1::Server) -> v1::Server {
        crate::add_log_lines(&self.client, &self.tenant, std::slice::from_mut(&mut server)).await;
        server
    }

    /// Reads all servers.
    pub async fn servers(&self) -> Result<Vec<v1::Server>, Failure> {
        let all = page::all(async |page| {
            let request = v1::ListServersRequest { tenant_id: self.tenant.clone(), page };
            let listed = self.client.servers().list_servers(request).await?.into_inner();
            Ok((listed.servers, listed.next_cursor))
        });
        all.await
    }

    /// Stores a new server.
    pub async fn create(&self, entry: crate::Entry) -> Result<v1::Server, Failure> {
        let request = v1::CreateServerRequest {
            tenant_id: self.tenant.clone(),
            name: entry.name,
            definition: Some(entry.definition),
            secrets: entry.secrets.into_iter().collect(),
            openapi_document: entry.document,
        };
        Ok(self.client.servers().create_server(request).await?.into_inner())
    }

    /// Reads all versions of the contracts that have a server's tag.
    pub async fn contracts(&self, server: &str) -> Result<Vec<v1::EnterpriseToolContract>, Failure> {
        let all = page::all(async |page| {
            let tag = format!("server:{server}");
            let request =
                v1::ListContractsRequest { tenant_id: self.tenant.clone(), tag, page, ..Default::default() };
            let listed = self.client.catalog().list_contracts(request).await?.into_inner();
            Ok((listed.contracts, listed.next_cursor))
        });
        all.await
    }
}

/// Waits for a node that was started by the command before.
async fn wait_for_node(client: &Client) -> Result<(), Failure> {
    let deadline = Instant::now() + NODE_START;
    loop {
        let answer = client.authentication().who_am_i(v1::WhoAmIRequest {}).await;
        match answer.map_err(|status| Error::from_status(&status)) {
            Ok(_) => return Ok(()),
            Err(error) if error.is_retryable() && Instant::now() < deadline => {
                sleep(Duration::from_millis(200)).await;
            }
            Err(error) => return Err(error.into()),
        }
    }
}
