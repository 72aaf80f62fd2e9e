//! Incidents, and the actions that contain threats.

mod story;

use std::{sync::Arc, time::Duration};

use aesp_call::{Granted, View};
use aesp_intel::Intel;
use aesp_proto::{
    Error, ErrorCode, PrincipalId, TenantId,
    v1::{self, threat_service_server::ThreatService},
};
use aesp_search::Index;
use aesp_storage::Transaction;
use aesp_threat::{Action, Incident, Measure, Order, Responder, allowances};
use futures::future::BoxFuture;
use tonic::{Request, Response, Status};

use super::{Base, cursor, enter, limit, optional, parse};

/// What was found, and what is done about it.
pub struct Threats {
    pub(super) base: Base,
    pub(super) responder: Responder,
    pub(super) index: Index,
    pub(super) intel: Intel,
}

fn principal(view: &View, named: &str) -> Result<PrincipalId, Error> {
    view.identity.by_name(named.trim()).map(|principal| principal.id).ok_or_else(|| {
        Error::new(ErrorCode::NotFound, format!("there is no principal {named:?}"))
            .remedy("list them: aesp account list")
    })
}

impl Threats {
    async fn enter<T: Sync>(
        &self,
        request: Request<T>,
        tenant: fn(&T) -> &String,
    ) -> Result<(Granted, T, Arc<View>), Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, tenant(&entry.message)).await?;
        let view = self.base.views.get(granted.tenant()).await.map_err(Error::from)?;
        Ok((granted, entry.message, view))
    }

    /// Commits a change that fills in its own record.
    async fn commit<T, F>(&self, granted: &Granted, resource: &str, body: F) -> Result<T, Error>
    where
        T: Send + 'static,
        F: for<'t> Fn(&'t Transaction, &'t mut aesp_audit::Event) -> BoxFuture<'t, Result<T, Error>>
            + Send
            + Sync
            + 'static,
    {
        let events = granted.changed(resource);
        let body = Arc::new(body);
        let recorded = self.base.recorder.record(move |tx| {
            let mut events = events.clone();
            let body = Arc::clone(&body);
            Box::pin(async move { Ok::<_, Error>((body(tx, &mut events[0]).await?, events)) })
        });
        self.base.checked(granted, resource, recorded.await).await
    }

    async fn propagate(&self, tenant: TenantId, measure: &Measure) -> Result<(), Error> {
        let platform = (measure.action == Action::QuarantineRuntime).then_some(TenantId::PLATFORM);
        self.base.propagation.apply_all(platform.into_iter().chain([tenant])).await
    }
}

impl ThreatService for Threats {
    async fn get_threat_status(
        &self,
        request: Request<v1::GetThreatStatusRequest>,
    ) -> Result<Response<v1::ThreatStatus>, Status> {
        let (granted, _, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let threats = &view.threats;
        let now = self.base.clock.now();
        let tenant = granted.tenant();
        let allowed_targets = self
            .base
            .read(&granted, "threats".into(), move |tx| Box::pin(allowances(tx, tenant, now)))
            .await?;
        let risk = |id: PrincipalId| v1::PrincipalRisk {
            principal_id: id.to_string(),
            name: view.identity.principal(id).map(|known| known.name.to_string()).unwrap_or_default(),
            risk_score: threats.risk(id, now).into(),
            reasons: threats.reasons(id, now),
        };
        let mut risks = Vec::from_iter(threats.risky().map(risk).filter(|risk| risk.risk_score > 0));
        risks.sort_by_key(|risk| std::cmp::Reverse(risk.risk_score));
        let feeds = self.intel.status().into_iter().map(|feed| feed.to_wire(granted.caller().tenant()));
        Ok(Response::new(v1::ThreatStatus {
            provenance: format!("{:?}", view.tenant.config().threat().mode).to_lowercase(),
            risks,
            actions: threats.measures(now).map(Measure::to_wire).collect(),
            feeds: feeds.collect(),
            allowed_targets,
        }))
    }

    async fn list_incidents(
        &self,
        request: Request<v1::ListIncidentsRequest>,
    ) -> Result<Response<v1::ListIncidentsResponse>, Status> {
        let (granted, asked, _) = self.enter(request, |asked| &asked.tenant_id).await?;
        let tenant = granted.tenant();
        let page = asked.page.unwrap_or_default();
        let closed = asked.include_closed;
        let before = self.base.checked(&granted, "incidents", cursor(&page)).await?;
        let page_size = limit(&page);
        let read = self.base.read(&granted, "incidents".into(), move |tx| {
            Box::pin(aesp_threat::incidents(tx, tenant, closed, before, page_size))
        });
        Ok(Response::new(read.await?))
    }

    async fn get_incident(
        &self,
        request: Request<v1::GetIncidentRequest>,
    ) -> Result<Response<v1::Incident>, Status> {
        let (granted, asked, _) = self.enter(request, |asked| &asked.tenant_id).await?;
        let tenant = granted.tenant();
        let id = self.base.checked(&granted, "incident:unknown", parse(&asked.incident_id)).await?;
        let read = self
            .base
            .read(&granted, format!("incident:{id}"), move |tx| Box::pin(Incident::load(tx, tenant, id)));
        let incident = read.await?;
        let shown = Box::pin(self.with_findings(&granted, &incident)).await?;
        Ok(Response::new(Box::pin(self.with_names(&granted, shown)).await?))
    }

    async fn update_incident(
        &self,
        request: Request<v1::UpdateIncidentRequest>,
    ) -> Result<Response<v1::Incident>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let owner = (!asked.owner.is_empty()).then(|| principal(&view, &asked.owner)).transpose();
        let read = owner.and_then(|owner| Ok((parse(&asked.incident_id)?, owner)));
        let (id, owner) = self.base.checked(&granted, "incident:unknown", read).await?;
        let now = self.base.clock.now();
        let given = [("owner", &asked.owner), ("state", &asked.state), ("note", &asked.note)];
        let given = given.into_iter().filter(|(_, text)| !text.is_empty());
        let granted = granted.noting(given.map(|(name, text)| (name.to_owned(), text.clone())).collect());
        let updated = self
            .commit(&granted, &format!("incident:{id}"), move |tx, event| {
                let state = asked.state.clone();
                let note = asked.note.clone();
                Box::pin(async move {
                    let update = aesp_threat::IncidentUpdate { owner, state: &state, note: &note };
                    aesp_threat::update_incident(tx, id, update, event, now).await
                })
            })
            .await;
        let shown = Box::pin(self.with_findings(&granted, &updated?)).await?;
        Ok(Response::new(Box::pin(self.with_names(&granted, shown)).await?))
    }

    async fn contain(
        &self,
        request: Request<v1::ContainRequest>,
    ) -> Result<Response<v1::ResponseAction>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let order = Action::parse(&asked.action).and_then(|action| {
            Ok(Order {
                action,
                target: if action.is_of_principal() {
                    principal(&view, &asked.target)?.to_string()
                } else {
                    asked.target.trim().into()
                },
                lasts: (asked.duration_seconds > 0)
                    .then(|| Duration::from_secs(asked.duration_seconds.into())),
                calls_per_minute: asked.calls_per_minute,
                incident: optional(&asked.incident_id)?,
                by: granted.caller().principal_id().to_string(),
                dry_run: asked.dry_run,
            })
        });
        let order = self.base.checked(&granted, "action:new", order).await?;
        let responder = self.responder.clone();
        let taken = self.commit(&granted, "action:new", move |tx, event| {
            let order = order.clone();
            let responder = responder.clone();
            Box::pin(async move { responder.contain(tx, order, event).await })
        });
        let measure = taken.await?;
        self.propagate(granted.tenant(), &measure).await?;
        Ok(Response::new(v1::ResponseAction { dry_run: asked.dry_run, ..measure.to_wire() }))
    }

    async fn undo_action(
        &self,
        request: Request<v1::UndoActionRequest>,
    ) -> Result<Response<v1::ResponseAction>, Status> {
        let (granted, asked, _) = self.enter(request, |asked| &asked.tenant_id).await?;
        let id = self.base.checked(&granted, "action:unknown", parse(&asked.action_id)).await?;
        let responder = self.responder.clone();
        let ended = self
            .commit(&granted, &format!("action:{id}"), move |tx, event| {
                let responder = responder.clone();
                Box::pin(async move { responder.undo(tx, id, "undone: ", event).await })
            })
            .await?;
        self.propagate(granted.tenant(), &ended).await?;
        Ok(Response::new(ended.to_wire()))
    }
}
