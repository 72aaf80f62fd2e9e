//! Lists principals, and shows one with its keys, sessions and audit trail.

use aesp_audit::{Filter, Query};
use aesp_call::{Caller, Granted};
use aesp_identity::Principal;
use aesp_proto::{
    Error, PrincipalId, TenantId, Timestamp, actions,
    v1::{
        self, GetPrincipalAuditTrailRequest, GetPrincipalDetailsRequest, ListPrincipalsResponse,
        PrincipalType, QueryEventsResponse,
    },
};
use aesp_storage::Transaction;
use futures::future::try_join_all;

use super::{Identity, note_suspension, wire};
use crate::services::{Entry, agent::shows, limit, logins::SESSIONS_SHOWN};

/// Returns a principal with the dates of its keys that are valid at `now`.
async fn with_keys(
    tx: &Transaction,
    tenant: TenantId,
    principal: &Principal,
    now: Timestamp,
) -> Result<v1::Principal, Error> {
    let mut shown = wire(tx, tenant, principal).await?;
    shown.api_keys = aesp_identity::api_keys(tx, tenant, principal.id, now).await?;
    Ok(shown)
}

impl Identity {
    /// Returns the living sessions of a principal that `ListSessions` would show the caller.
    async fn sessions_of(
        &self,
        caller: &Caller,
        tenant: TenantId,
        id: PrincipalId,
    ) -> Result<Vec<String>, Error> {
        let resource = aesp_policy::Resource::Tenant(tenant);
        if self.base.access.would_permit(caller, &actions::SESSION_LIST, tenant, resource).await.is_err() {
            return Ok(Vec::new());
        }
        let (sessions, _) = self.sessions.list(tenant, Some(id), None, usize::MAX).await?;
        let living =
            sessions.iter().filter(|one| one.status == v1::SessionStatus::Active && shows(caller, one));
        Ok(living.take(SESSIONS_SHOWN).map(|one| one.id.to_string()).collect())
    }

    pub(super) async fn list(
        &self,
        granted: &Granted,
        kind: Option<PrincipalType>,
        page: v1::Page,
    ) -> Result<ListPrincipalsResponse, Error> {
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let read = self.base.read(granted, "principals".into(), move |tx| {
            let page = page.clone();
            Box::pin(async move {
                let listed = aesp_identity::list(tx, tenant, kind, &page.cursor, limit(&page)).await?;
                let reads: Vec<_> =
                    listed.principals.iter().map(|one| with_keys(tx, tenant, one, now)).collect();
                let principals = try_join_all(reads).await?;
                Ok(ListPrincipalsResponse { principals, next_cursor: listed.next_cursor })
            })
        });
        let mut listed = read.await?;
        let view = self.base.views.get(tenant).await?;
        for shown in &mut listed.principals {
            note_suspension(shown, &view.threats, now);
        }
        Ok(listed)
    }

    pub(super) async fn details(
        &self,
        granted: &Granted,
        entry: Entry<GetPrincipalDetailsRequest>,
    ) -> Result<v1::Principal, Error> {
        let tenant = granted.tenant();
        let named = entry.message.principal_id;
        let now = self.base.clock.now();
        let read = self.base.read(granted, format!("principal:{named}"), move |tx| {
            let named = named.clone();
            Box::pin(async move {
                let principal = aesp_identity::find(tx, tenant, &named).await?;
                let mut shown = with_keys(tx, tenant, &principal, now).await?;
                let seen_at = aesp_identity::care_of(tx, tenant, principal.id).await?.seen_at;
                shown.last_seen_at_ms = seen_at.map_or(0, |at| at.0).max(shown.last_used_at_ms);
                Ok((principal.id, shown))
            })
        });
        let (id, mut shown) = read.await?;
        let view = self.base.views.get(tenant).await?;
        shown.role_origins = view.policy.origins(id, now);
        note_suspension(&mut shown, &view.threats, now);
        shown.session_ids = self.sessions_of(&entry.caller, tenant, id).await?;
        self.base.access.still(granted).await?;
        Ok(shown)
    }

    pub(super) async fn audit_trail(
        &self,
        granted: &Granted,
        entry: Entry<GetPrincipalAuditTrailRequest>,
    ) -> Result<QueryEventsResponse, Error> {
        let (principal, _) = self.base.principal(granted, &entry.message.principal_id).await?;
        let page = entry.message.page.unwrap_or_default();
        let query = Query {
            filter: Filter { principals: vec![principal.id], ..Filter::default() },
            newest_first: true,
            limit: limit(&page),
            cursor: page.cursor,
            ..Query::new(granted.tenant())
        };
        let found = self.index.search(&query).await?;
        self.base.access.still(granted).await?;
        Ok(QueryEventsResponse {
            events: found.page.events,
            next_cursor: found.page.next_cursor,
            index: None,
        })
    }
}
