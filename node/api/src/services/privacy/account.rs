//! What an export has of an account.

use aesp_call::View;
use aesp_governance::Approval;
use aesp_identity::Principal;
use aesp_proto::{
    ApprovalId, Error, PrincipalId, SessionId, TenantId,
    v1::{self, ExportDataSubjectResponse as Page},
};

use super::Privacy;
use crate::services::{identity::wire, optional};

const SESSIONS: usize = 500;
const APPROVALS: usize = 100;

impl Privacy {
    /// Adds the account's record, roles, credentials, cost centre and risk.
    pub(super) async fn account(
        &self,
        view: &View,
        account: &Principal,
        page: &mut Page,
    ) -> Result<(), Error> {
        let tenant = account.tenant;
        let id = account.id;
        let now = self.base.clock.now();
        let read = self.base.store.run_borrowing(|tx| {
            Box::pin(async move {
                let mut shown = wire(tx, tenant, account).await?;
                let seen_at = aesp_identity::care_of(tx, tenant, id).await?.seen_at;
                shown.last_seen_at_ms = seen_at.map_or(0, |at| at.0).max(shown.last_used_at_ms);
                shown.api_keys = aesp_identity::api_keys(tx, tenant, id, now).await?;
                Ok::<_, Error>((shown, aesp_identity::list_credentials(tx, tenant, id).await?))
            })
        });
        let (shown, credentials) = read.await?;
        page.account = Some(v1::Principal { role_origins: view.policy.origins(id, now), ..shown });
        page.credentials = credentials;
        page.cost_assignments = view.costs.assignments(|principal| principal == id);
        let principal_id = id.to_string();
        page.response_actions = view.threats.measures(now).map(aesp_threat::Measure::to_wire).collect();
        page.response_actions.retain(|action| action.target == principal_id);
        let risk_score = view.threats.risk(id, now).into();
        let reasons = view.threats.reasons(id, now);
        page.risk =
            Some(v1::PrincipalRisk { principal_id, name: account.name.to_string(), risk_score, reasons });
        Ok(())
    }

    /// Adds one page of the account's sessions, and returns the next cursor.
    pub(super) async fn sessions(
        &self,
        tenant: TenantId,
        id: PrincipalId,
        cursor: &str,
        page: &mut Page,
    ) -> Result<String, Error> {
        let after = optional::<SessionId>(cursor)?;
        let (mut sessions, next) = self.sessions.list(tenant, None, after, SESSIONS).await?;
        sessions.retain(|session| session.principal == id || session.on_behalf_of == Some(id));
        page.sessions = sessions.into_iter().map(v1::Session::from).collect();
        Ok(next.map_or("approvals:".into(), |next| format!("sessions:{next}")))
    }

    /// Adds one page of the approvals that the account asked for or decided, and returns the next cursor.
    pub(super) async fn approvals(
        &self,
        tenant: TenantId,
        id: PrincipalId,
        cursor: &str,
        page: &mut Page,
    ) -> Result<String, Error> {
        let before = optional::<ApprovalId>(cursor)?;
        let wanted = move |one: &Approval| {
            one.requester == id || one.on_behalf_of == Some(id) || one.votes.iter().any(|vote| vote.by == id)
        };
        let found = self.base.store.run(move |tx| {
            Box::pin(async move {
                Ok::<_, Error>(aesp_governance::history(tx, tenant, wanted, before, APPROVALS).await?)
            })
        });
        let (found, next) = found.await?;
        let now = self.base.clock.now();
        page.approvals = found.iter().map(|one| one.to_wire(tenant, now)).collect();
        Ok(next.map_or("named:".into(), |next| format!("approvals:{next}")))
    }
}
