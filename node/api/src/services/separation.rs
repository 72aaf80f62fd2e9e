use aesp_policy::{Conflict, Separation};
use aesp_proto::{
    Error, ErrorCode,
    v1::{
        self, DeleteSeparationRequest, DeleteSeparationResponse, ListSeparationsRequest,
        ListSeparationsResponse, PutSeparationRequest, SeparationConflict, separation_of_duty_service_server,
    },
};
use tonic::{Request, Response, Status};

use super::{Base, enter};

/// Conflicts that a list shows.
const CONFLICTS: usize = 1_000;

/// Roles that nobody may have together.
pub struct Separations {
    pub(super) base: Base,
}

impl Separations {
    /// Refuses a separation that somebody breaks already.
    async fn is_kept(&self, tenant: aesp_proto::TenantId, wanted: &Separation) -> Result<(), Error> {
        let view = self.base.views.get(tenant).await?;
        let now = self.base.clock.now();
        let wanted = std::slice::from_ref(wanted);
        let broken: Vec<_> = view
            .identity
            .principals()
            .filter(|principal| view.policy.conflicts(principal.id, wanted, now).next().is_some())
            .map(|principal| principal.name.to_string())
            .take(10)
            .collect();
        if broken.is_empty() {
            return Ok(());
        }
        let who = broken.join(", ");
        Err(Error::new(ErrorCode::StateConflict, format!("these have more than one of the roles: {who}"))
            .remedy("take one of the roles from each of them first"))
    }
}

impl separation_of_duty_service_server::SeparationOfDutyService for Separations {
    async fn put_separation(
        &self,
        request: Request<PutSeparationRequest>,
    ) -> Result<Response<v1::Separation>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let named = entry.message.separation.ok_or_else(|| Error::invalid("separation is missing"));
        let wanted: Separation = self.base.checked(&granted, "separation", named).await?.into();
        let wire = wanted.to_wire();
        let resource = format!("separation:{}", wanted.name);
        let kept = self.is_kept(tenant, &wanted).await;
        self.base.checked(&granted, &resource, kept).await?;
        let put = self.base.change(&granted, resource, move |tx| {
            let wanted = wanted.clone();
            Box::pin(async move { Ok(aesp_policy::put_separation(tx, tenant, &wanted).await?) })
        });
        put.await?;
        Ok(Response::new(wire))
    }

    async fn delete_separation(
        &self,
        request: Request<DeleteSeparationRequest>,
    ) -> Result<Response<DeleteSeparationResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let name = entry.message.name;
        let deleted = self.base.change(&granted, format!("separation:{name}"), move |tx| {
            let name = name.clone();
            Box::pin(async move {
                if aesp_policy::delete_separation(tx, tenant, &name).await? {
                    return Ok(());
                }
                Err(Error::new(ErrorCode::NotFound, "there is no such separation of duty")
                    .remedy("list them: aesp role separations"))
            })
        });
        deleted.await?;
        Ok(Response::new(DeleteSeparationResponse {}))
    }

    async fn list_separations(
        &self,
        request: Request<ListSeparationsRequest>,
    ) -> Result<Response<ListSeparationsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        self.base.read(&granted, "separations".into(), |_| Box::pin(async { Ok(()) })).await?;
        let view = self.base.views.get(granted.tenant()).await.map_err(Error::from)?;
        let all = view.policy.separations();
        let now = self.base.clock.now();
        let mut separations: Vec<_> = all.iter().map(Separation::to_wire).collect();
        separations.sort_by(|a, b| a.name.cmp(&b.name));
        let conflicts = view.identity.principals().flat_map(|principal| {
            let wire = |conflict: Conflict| SeparationConflict {
                separation: conflict.separation,
                principal_id: principal.id.to_string(),
                principal_name: principal.name.to_string(),
                roles: conflict.roles,
            };
            view.policy.conflicts(principal.id, all, now).map(wire)
        });
        let conflicts = conflicts.take(CONFLICTS).collect();
        Ok(Response::new(ListSeparationsResponse { separations, conflicts }))
    }
}
