use aesp_cluster::Cluster;
use aesp_proto::{
    Error, TenantId,
    v1::{
        CreateTenantRequest, DeleteTenantRequest, DeleteTenantResponse, GetTenantRequest,
        GetTenantUsageRequest, ListTenantsRequest, ListTenantsResponse, ResumeTenantRequest,
        SuspendTenantRequest, Tenant, TenantUsage, UpdateTenantQuotasRequest, tenant_service_server,
    },
};
use aesp_session::Sessions;
use aesp_storage::Transaction;
use aesp_tenant::{NewTenant, TenantRow};
use tonic::{Request, Response, Status};

use super::{Base, enter};

/// The tenants' life cycle, quotas and usage.
pub struct Tenants {
    /// What every service gets.
    pub base: Base,
    /// Sessions.
    pub sessions: Sessions,
    /// Tenants' limits.
    pub tenants: aesp_tenant::Tenants,
    /// Membership and shards.
    pub cluster: Cluster,
}

async fn wire(tx: &Transaction, row: TenantRow) -> Result<Tenant, Error> {
    Ok(row.to_wire(tx.revision(row.id).await?))
}

impl tenant_service_server::TenantService for Tenants {
    async fn create_tenant(&self, request: Request<CreateTenantRequest>) -> Result<Response<Tenant>, Status> {
        let entry = enter(request)?;
        let granted =
            self.base.access.permit_tenant(&entry.caller, &entry.action, TenantId::PLATFORM).await?;
        let asked = entry.message;
        let new = NewTenant {
            id: TenantId::random(&self.base.entropy),
            name: asked.name,
            display_name: asked.display_name,
            quotas: asked.quotas.unwrap_or_default().into(),
            metadata: asked.metadata.into_iter().collect(),
        };
        let now = self.base.clock.now();
        let created = self.base.change(&granted, format!("tenant:{}", new.id), move |tx| {
            let new = new.clone();
            Box::pin(async move { wire(tx, aesp_tenant::create(tx, new, now).await?).await })
        });
        Ok(Response::new(created.await?))
    }

    async fn get_tenant(&self, request: Request<GetTenantRequest>) -> Result<Response<Tenant>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let read = self.base.read(&granted, format!("tenant:{tenant}"), move |tx| {
            Box::pin(async move { wire(tx, aesp_tenant::get(tx, tenant).await?).await })
        });
        Ok(Response::new(read.await?))
    }

    async fn list_tenants(
        &self,
        request: Request<ListTenantsRequest>,
    ) -> Result<Response<ListTenantsResponse>, Status> {
        let entry = enter(request)?;
        let granted =
            self.base.access.permit_tenant(&entry.caller, &entry.action, TenantId::PLATFORM).await?;
        let page = entry.message.page.unwrap_or_default();
        let limit = super::limit(&page);
        let after = super::cursor::<TenantId>(&page)?;
        let read = self.base.read(&granted, "tenants".into(), move |tx| {
            Box::pin(async move {
                let mut tenants = Vec::new();
                for row in aesp_tenant::list(tx, after, limit).await? {
                    tenants.push(wire(tx, row).await?);
                }
                Ok(tenants)
            })
        });
        let tenants = read.await?;
        let full = tenants.len() == limit;
        let next_cursor = match tenants.last() {
            Some(last) if full => last.tenant_id.clone(),
            _ => String::new(),
        };
        Ok(Response::new(ListTenantsResponse { tenants, next_cursor }))
    }

    async fn update_tenant_quotas(
        &self,
        request: Request<UpdateTenantQuotasRequest>,
    ) -> Result<Response<Tenant>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let quotas = entry.message.quotas.unwrap_or_default().into();
        let changed = self.base.change(&granted, format!("tenant:{tenant}"), move |tx| {
            Box::pin(async move { wire(tx, aesp_tenant::update_quotas(tx, tenant, quotas).await?).await })
        });
        Ok(Response::new(changed.await?))
    }

    async fn suspend_tenant(
        &self,
        request: Request<SuspendTenantRequest>,
    ) -> Result<Response<Tenant>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let reason = entry.message.reason;
        let changed = self.base.commit(&granted, format!("tenant:{tenant}"), move |tx| {
            let reason = reason.clone();
            Box::pin(async move { wire(tx, aesp_tenant::suspend(tx, tenant, &reason).await?).await })
        });
        let row = changed.await?;
        let applied = self.base.propagation.apply(tenant).await;
        self.sessions.cancel_all(aesp_session::Scope::Tenant(tenant));
        applied?;
        Ok(Response::new(row))
    }

    async fn resume_tenant(&self, request: Request<ResumeTenantRequest>) -> Result<Response<Tenant>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let changed = self.base.change(&granted, format!("tenant:{tenant}"), move |tx| {
            Box::pin(async move { wire(tx, aesp_tenant::resume(tx, tenant).await?).await })
        });
        Ok(Response::new(changed.await?))
    }

    async fn delete_tenant(
        &self,
        request: Request<DeleteTenantRequest>,
    ) -> Result<Response<DeleteTenantResponse>, Status> {
        let entry = enter(request)?;
        // The record stands in the platform's log: the tenant's own can't be written without its keys.
        let granted =
            self.base.access.permit_tenant(&entry.caller, &entry.action, TenantId::PLATFORM).await?;
        let tenant = self.base.tenant(&entry.caller, &entry.message.tenant_id).await;
        let tenant = self.base.denied(&granted, "tenant:unknown", tenant).await?;
        let resource = format!("tenant:{tenant}");
        let confirmed = entry.message.confirm_name;
        let held = self.base.store.run(move |tx| Box::pin(not_held(tx, tenant))).await;
        self.base.checked(&granted, &resource, held).await?;
        // While its keys are there its sessions can still be ended, each with its record, and its people's tokens read for revocation.
        let now = self.base.clock.now();
        let is_keyless = self.base.store.run(move |tx| Box::pin(has_lost_its_keys(tx, tenant))).await;
        let is_keyless = self.base.checked(&granted, &resource, is_keyless).await?;
        let ends_its_work = if is_keyless {
            false
        } else {
            let view = self.base.checked(&granted, &resource, self.base.views.get(tenant).await).await?;
            view.tenant.row().name == confirmed
        };
        if ends_its_work {
            let scope = aesp_session::Scope::Tenant(tenant);
            let who = granted.origin();
            let ended = self.base.propagation.end_sessions(scope, "the tenant is deleted", who).await;
            self.base.checked(&granted, &resource, ended).await?;
            let ended = aesp_connections::end_all(&self.base.store, tenant, now).await;
            self.base.checked(&granted, &resource, ended).await?;
        }
        self.base
            .commit(&granted, resource, move |tx| {
                let confirmed = confirmed.clone();
                Box::pin(async move {
                    if aesp_tenant::get(tx, tenant).await?.name != confirmed {
                        return Err(Error::invalid("confirm_name is not the tenant's name")
                            .remedy("repeat the name of the tenant that is to be deleted for ever"));
                    }
                    not_held(tx, tenant).await?;
                    if !is_keyless {
                        while aesp_connections::end_some(tx, tenant, now).await? {}
                    }
                    aesp_tenant::delete(tx, tenant).await?;
                    Ok(())
                })
            })
            .await?;
        let applied = self.base.propagation.apply_all([TenantId::PLATFORM, tenant]).await;
        self.sessions.cancel_all(aesp_session::Scope::Tenant(tenant));
        applied?;
        Ok(Response::new(DeleteTenantResponse { destroyed_keys: 1 }))
    }

    async fn get_tenant_usage(
        &self,
        request: Request<GetTenantUsageRequest>,
    ) -> Result<Response<TenantUsage>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let mut usage = TenantUsage::from(self.tenants.usage(tenant).await.map_err(Error::from)?);
        let row = self.base.read(&granted, format!("tenant:{tenant}"), move |tx| {
            Box::pin(async move { Ok(aesp_tenant::get(tx, tenant).await?) })
        });
        usage.quotas = Some(row.await?.quotas.into());
        let nodes = self.cluster.nodes();
        let nodes = nodes.borrow();
        for node in &mut usage.nodes {
            let known = nodes.iter().find(|known| known.incarnation.0 == node.node);
            node.name = known.map(|known| known.name.clone()).unwrap_or_default();
        }
        Ok(Response::new(usage))
    }
}

/// Returns whether a tenant has no keys although it is not deleted. Restores by earlier releases left such tenants.
async fn has_lost_its_keys(tx: &Transaction, tenant: TenantId) -> Result<bool, Error> {
    let row = tx.get::<TenantRow>(TenantId::PLATFORM, &tenant).await?;
    let exists = row.is_some_and(|row| row.status != aesp_tenant::Status::Deleted);
    Ok(exists && tx.wrapped_under(tenant).await?.is_none())
}

/// Refuses what would destroy the keys of a tenant that a legal hold keeps.
async fn not_held(tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
    let holds = match aesp_retention::holds(tx, tenant).await {
        // Deleted before: there is nothing left to keep.
        Err(aesp_retention::Error::Store(aesp_storage::Error::KeyDestroyed { .. })) => return Ok(()),
        holds => holds?,
    };
    match aesp_retention::hold_on_all(&holds) {
        Some(hold) => Err(aesp_retention::Error::Held(hold).into()),
        None => Ok(()),
    }
}
