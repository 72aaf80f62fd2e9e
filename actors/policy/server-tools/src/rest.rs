//! The tools of a REST API. The Host has its operations, so an upgrade needs neither a bridge nor a token.

use aesp_proto::{Error, TenantId, v1};
use aesp_servers::{Change, RestApi, Server, Servers};

use crate::{
    ServerTools, ToolList,
    tools::{Current, compute},
};

impl ServerTools {
    /// Reads the operations that a change gives a REST API. Returns any other change as it is.
    ///
    /// # Errors
    /// As [`Change::with_operations`], and those of the store.
    pub async fn with_operations(&self, tenant: TenantId, change: Change) -> Result<Change, Error> {
        if !change.is_of_rest_api() {
            return Ok(change);
        }
        let stored = self.rest_api(tenant, change.name()).await?;
        compute(move || change.with_operations(stored.as_ref())).await
    }

    /// Returns the tools of the stored REST API, or of the definition and document in the request.
    pub(crate) async fn current_of_rest(
        &self,
        tenant: TenantId,
        request: &v1::UpgradeServerRequest,
    ) -> Result<Current, Error> {
        let stored = self.rest_api(tenant, &request.name).await?;
        let mut api = stored.ok_or_else(|| aesp_servers::Error::NotFound(request.name.clone()))?;
        if request.definition.is_some() || !request.openapi_document.is_empty() {
            api = self.preview(tenant, request, api).await?;
        }
        compute(move || {
            let served = api.served()?;
            let list = ToolList::parse(&served.checked_list()?)?;
            Ok(Current { server: Some(Server::clone(&api.server)), list, skipped: served.skipped })
        })
        .await
    }

    /// Returns the REST API as an update would leave it.
    async fn preview(
        &self,
        tenant: TenantId,
        request: &v1::UpgradeServerRequest,
        stored: RestApi,
    ) -> Result<RestApi, Error> {
        let change = Change::from(v1::UpdateServerRequest {
            name: request.name.clone(),
            definition: request.definition.clone(),
            openapi_document: request.openapi_document.clone(),
            expected_revision: stored.server.revision,
            ..Default::default()
        });
        let earlier = stored.clone();
        let change = compute(move || change.with_operations(Some(&earlier))).await?;
        let known = Servers::default();
        let plan = self.store.run_borrowing(|tx| Box::pin(change.plan(tx, tenant, &known))).await?;
        Ok(stored.after(plan))
    }

    async fn rest_api(&self, tenant: TenantId, name: &str) -> Result<Option<RestApi>, Error> {
        Ok(self.store.run_borrowing(|tx| Box::pin(RestApi::read(tx, tenant, name))).await?)
    }
}
