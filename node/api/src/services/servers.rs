//! A tenant's MCP servers.

mod change;
mod listing;
mod show;

use aesp_node_server_file::parse_pasted;
use aesp_proto::{
    Error,
    v1::{self, server_service_server::ServerService},
    warning,
};
use aesp_runtime::Runtimes;
use aesp_server_tools::compute;
use aesp_toolsets::Present;
use futures::FutureExt as _;
use tonic::{Request, Response, Status};

use super::{Base, catalog::Catalog, enter, toolset_warnings, warnings};

/// The servers' definitions, and what their bridges report of them.
pub struct Servers {
    pub(super) base: Base,
    pub(super) runtimes: Runtimes,
    pub(super) catalog: Catalog,
    pub(super) connections: aesp_connections::Connections,
}

/// Returns a server's name for the audit log. What can't be a name may be a URL with a secret.
fn resource(name: &str) -> String {
    if aesp_servers::check_name(name).is_ok() { aesp_servers::tag(name) } else { "server".to_owned() }
}

impl ServerService for Servers {
    async fn create_server(
        &self,
        request: Request<v1::CreateServerRequest>,
    ) -> Result<Response<v1::Server>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let server = self.store(&granted, entry.message.into()).boxed().await?;
        Ok(Response::new(self.describe_changed(granted.tenant(), &server).boxed().await?))
    }

    async fn parse_servers(
        &self,
        request: Request<v1::ParseServersRequest>,
    ) -> Result<Response<v1::ParseServersResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        let parsed = compute(move || parse_pasted(&asked)).boxed().await;
        self.base.was_read(&granted, "servers".to_owned(), parsed.as_ref().err().map(Error::code)).await?;
        Ok(Response::new(parsed?))
    }

    async fn get_server(
        &self,
        request: Request<v1::GetServerRequest>,
    ) -> Result<Response<v1::Server>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let name = entry.message.name;
        let found = self.show(granted.tenant(), &name).boxed().await;
        self.base.was_read(&granted, resource(&name), found.as_ref().err().map(Error::code)).await?;
        Ok(Response::new(found?))
    }

    async fn list_servers(
        &self,
        request: Request<v1::ListServersRequest>,
    ) -> Result<Response<v1::ListServersResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let page = entry.message.page.unwrap_or_default();
        let listed = self.list(granted.tenant(), &page).boxed().await;
        self.base.was_read(&granted, "servers".to_owned(), listed.as_ref().err().map(Error::code)).await?;
        Ok(Response::new(listed?))
    }

    async fn update_server(
        &self,
        request: Request<v1::UpdateServerRequest>,
    ) -> Result<Response<v1::Server>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        self.check_defined(&granted, &entry.message.name).boxed().await?;
        let server = self.store(&granted, entry.message.into()).boxed().await?;
        Ok(Response::new(self.describe_changed(granted.tenant(), &server).boxed().await?))
    }

    async fn upgrade_server(
        &self,
        request: Request<v1::UpgradeServerRequest>,
    ) -> Result<Response<v1::UpgradeServerResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        self.base.checked(&granted, "server", aesp_servers::check_name(&asked.name)).await?;
        let (answer, warnings) = self.upgrade(granted, asked).boxed().await?;
        Ok(warning::respond(answer, &warnings))
    }

    async fn restart_server(
        &self,
        request: Request<v1::RestartServerRequest>,
    ) -> Result<Response<v1::Server>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let name = entry.message.name;
        self.check_defined(&granted, &name).boxed().await?;
        let restarted = self.base.change(&granted, resource(&name), move |tx| {
            let name = name.clone();
            Box::pin(async move { Ok(aesp_servers::restart(tx, tenant, &name).await?) })
        });
        let server = restarted.await?;
        Ok(Response::new(self.describe_changed(tenant, &server).boxed().await?))
    }

    async fn get_server_logs(
        &self,
        request: Request<v1::GetServerLogsRequest>,
    ) -> Result<Response<v1::GetServerLogsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let name = entry.message.name;
        let found = self.logs(granted.tenant(), &name).boxed().await;
        self.base.was_read(&granted, resource(&name), found.as_ref().err().map(Error::code)).await?;
        Ok(Response::new(v1::GetServerLogsResponse { statuses: found? }))
    }

    async fn get_server_document(
        &self,
        request: Request<v1::GetServerDocumentRequest>,
    ) -> Result<Response<v1::GetServerDocumentResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let name = entry.message.name;
        let found = self.document(granted.tenant(), &name).boxed().await;
        self.base.was_read(&granted, resource(&name), found.as_ref().err().map(Error::code)).await?;
        Ok(Response::new(v1::GetServerDocumentResponse { openapi_document: found? }))
    }

    async fn delete_server(
        &self,
        request: Request<v1::DeleteServerRequest>,
    ) -> Result<Response<v1::DeleteServerResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let name = entry.message.name;
        self.base.checked(&granted, "server", aesp_servers::check_name(&name)).await?;
        let view = self.base.views.get(granted.tenant()).await.map_err(Error::from)?;
        let mut warnings = warnings::privacy::of_removal(&view, &name);
        let before = Present::from(&*view);
        let deleted = self.catalog.delete_server(&granted, &name).boxed().await?;
        warnings.extend(toolset_warnings::since(&self.base, &granted, before).await);
        Ok(warning::respond(deleted, &warnings))
    }
}
