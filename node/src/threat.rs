//! What threat detection needs of the other components.

use std::sync::Arc;

use aesp_alerts::{Alerts, DirectMessage};
use aesp_node_propagation::Propagation;
use aesp_proto::{Clock, Error, ErrorCode, HoldId, PrincipalId, TenantId, v1};
use aesp_retention::{HoldScope, NewHold, Released};
use aesp_storage::Transaction;
use aesp_threat::{
    Action, Host, Measure, Settings,
    behaviour::{Setting, Tenants},
};
use async_trait::async_trait;
use serde_json::json;

pub(crate) struct Node {
    pub(crate) propagation: Propagation,
    pub(crate) alerts: Alerts,
    pub(crate) receivers: Vec<aesp_alerts::Receiver>,
    pub(crate) clock: Arc<dyn Clock>,
}

fn principal(text: &str) -> Result<PrincipalId, Error> {
    text.parse().map_err(|_| Error::invalid("the target is a principal"))
}

#[async_trait]
impl Tenants for Node {
    async fn behaviour(&self, tenant: TenantId) -> Setting {
        let now = self.clock.now();
        match self.propagation.views.get(tenant).await {
            Ok(view) if !view.tenant.config().threat().ignores_behaviour => {
                Setting::On(Box::new(move |id| {
                    view.identity.principal(id).map(|_| view.policy.roles_of(id, now))
                }))
            }
            Ok(_) | Err(aesp_call::Error::UnknownTenant) => Setting::Off,
            Err(_) => Setting::Unknown,
        }
    }
}

#[async_trait]
impl Host for Node {
    async fn settings(&self, tenant: TenantId) -> Result<Arc<Settings>, Error> {
        Ok(Arc::clone(self.propagation.views.get(tenant).await?.tenant.config().threat()))
    }

    async fn administrators(&self, tenant: TenantId) -> Result<Vec<PrincipalId>, Error> {
        let view = self.propagation.views.get(tenant).await?;
        let now = self.clock.now();
        let role = if tenant == TenantId::PLATFORM { "platform-admin" } else { "tenant-admin" };
        let all = view.identity.principals().filter(|one| !one.has_ended(now)).map(|one| one.id);
        let holds = |id: &PrincipalId| view.policy.roles_of(*id, now).iter().any(|held| held == role);
        Ok(all.filter(|id| view.identity.active(*id).is_some()).filter(holds).collect())
    }

    async fn check(&self, tenant: TenantId, measure: &Measure) -> Result<(), Error> {
        let view = self.propagation.views.get(tenant).await?;
        let target = &measure.target;
        let serves =
            |receiver: &aesp_alerts::Receiver| receiver.name == *target && receiver.is_webhook_of(tenant);
        let (what, list) = match measure.action {
            Action::QuarantineTool if !view.catalog.all().any(|tool| tool.contract().name() == target) => {
                ("tool", "aesp tool list")
            }
            Action::Webhook if !self.receivers.iter().any(serves) => {
                ("webhook receiver", "aesp alert receivers list")
            }
            action if action.is_of_principal() && view.identity.principal(principal(target)?).is_none() => {
                ("principal", "aesp account list")
            }
            _ => return Ok(()),
        };
        Err(Error::new(ErrorCode::NotFound, format!("there is no {what} {target:?}"))
            .remedy(format!("list them: {list}")))
    }

    async fn effect(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        measure: &Measure,
        begins: bool,
    ) -> Result<(), Error> {
        let target = &measure.target;
        let at = self.clock.now();
        let hold = HoldId::from_bytes(*measure.id.as_bytes());
        // A playbook is no principal.
        let by = measure.by.parse().unwrap_or(PrincipalId::from_bytes([0; 16]));
        let reason = format!("{} by {}", measure.id, measure.by);
        match measure.action {
            Action::RevokeTokens => {
                for person in aesp_identity::revoke_all(tx, tenant, principal(target)?).await?.persons {
                    aesp_identity::void_statements(tx, tenant, &person.source, &person.external_id, at)
                        .await?;
                }
            }
            Action::LegalHold if begins => {
                let scope = HoldScope { principal: Some(principal(target)?), ..HoldScope::default() };
                aesp_retention::place_hold(
                    tx,
                    tenant,
                    hold,
                    NewHold { scope, reason, at, by, of_platform: false },
                )
                .await?;
            }
            Action::LegalHold => {
                match aesp_retention::release_hold(tx, tenant, hold, Released { at, by, reason }, false).await
                {
                    Ok(_) | Err(aesp_retention::Error::NoHold) => {}
                    Err(error) => return Err(error.into()),
                }
            }
            Action::QuarantineRuntime
                if !aesp_runtime::withhold(tx, target, tenant, begins).await? && begins =>
            {
                let unknown = Error::new(
                    ErrorCode::NotFound,
                    "no Runtime of the tenant has that id or certificate identity",
                );
                return Err(unknown.remedy("list them: aesp runtime list"));
            }
            _ => {}
        }
        Ok(())
    }

    async fn propagate(&self, tenant: TenantId, runtimes: bool) -> Result<(), Error> {
        self.propagation.apply(tenant).await?;
        if runtimes { self.propagation.apply(TenantId::PLATFORM).await } else { Ok(()) }
    }

    async fn notify(
        &self,
        tenant: TenantId,
        measure: &Measure,
        incident: Option<v1::Incident>,
    ) -> Result<(), Error> {
        let v1::Incident { incident_id, title, severity, subject, .. } = incident.unwrap_or_default();
        let view = self.propagation.views.get(tenant).await?;
        let id = subject.strip_prefix("principal:").and_then(|id| id.parse().ok());
        let principal_name = id.and_then(|id| view.identity.principal(id)).map(|one| one.name.to_string());
        let document = json!({
            "action_id": measure.id, "tenant_id": tenant, "by": measure.by,
            "incident_id": incident_id, "severity": severity, "subject": subject, "principal_name": principal_name,
        });
        let message = DirectMessage {
            to: String::new(),
            subject: format!("Incident {incident_id}"),
            text: title,
            document,
        };
        let written = self.alerts.write(&measure.target, &message).await;
        written.map_err(|failure| Error::new(ErrorCode::ServiceUnavailable, failure.to_string()))
    }
}
