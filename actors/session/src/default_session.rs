use std::time::Duration;

use aesp_proto::{PrincipalId, SessionId, TenantId, Timestamp};
use aesp_storage::{Kind, Row, Transaction};
use aesp_tenant::Snapshot;
use serde::{Deserialize, Serialize};

use crate::{
    Error, NewSession, Origin, SessionInfo, Sessions,
    rows::{SessionKey, SessionRow, Status},
};

/// How much the clocks of two nodes may differ, and more: what has expired for this long has expired everywhere.
const CLOCKS: Duration = Duration::from_secs(2);

/// Which session stands for a principal's clients that keep none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct DefaultSessionRow {
    session: SessionId,
}

impl Row for DefaultSessionRow {
    const KIND: Kind = Kind::STANDING_SESSION;
    /// The principal, and for whom it acts: itself, if for nobody else.
    type Key = (PrincipalId, PrincipalId);
}

impl Sessions {
    /// Returns the session that the principal's clients use that keep none, if it lives.
    ///
    /// # Errors
    /// The store's.
    pub async fn standing(
        &self,
        tenant: TenantId,
        principal: PrincipalId,
        on_behalf_of: Option<PrincipalId>,
    ) -> Result<Option<SessionInfo>, Error> {
        let acts_for = on_behalf_of.unwrap_or(principal);
        let now = self.now();
        let run = self.0.context.store.run(move |tx| Box::pin(held(tx, tenant, principal, acts_for, now)));
        Ok(run.await?.map(|row| SessionInfo::new(&row, 0, now)))
    }

    /// Creates the session that the principal's clients use that keep none, unless another request was faster: then it returns that one.
    ///
    /// INVARIANT I1: there is one at a time, so that a call that is asked for again, at any node, finds the first one.
    ///
    /// # Errors
    /// As [`Sessions::create`].
    pub async fn create_standing(
        &self,
        tenant: &Snapshot,
        new: NewSession,
        origin: Origin,
    ) -> Result<SessionInfo, Error> {
        let id = tenant.id();
        let principal = new.principal;
        let acts_for = new.on_behalf_of.unwrap_or(principal);
        let created = self.create(tenant, new, origin.clone()).await?;
        let session = created.id;
        let now = self.now();
        let run =
            self.0.context.store.run(move |tx| Box::pin(appoint(tx, id, principal, acts_for, session, now)));
        match run.await? {
            None => Ok(created),
            Some(first) => {
                self.destroy(id, session, true, origin).await?;
                Ok(SessionInfo::new(&first, 0, now))
            }
        }
    }
}

async fn held(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    acts_for: PrincipalId,
    now: Timestamp,
) -> Result<Option<SessionRow>, Error> {
    let Some(standing) = tx.get::<DefaultSessionRow>(tenant, &(principal, acts_for)).await? else {
        return Ok(None);
    };
    let row = tx.get::<SessionRow>(tenant, &SessionKey(standing.session)).await?;
    Ok(row.filter(|row| row.status == Status::Active && now < row.expires_at.plus(CLOCKS)))
}

/// Returns the session that stands already, if one does.
async fn appoint(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    acts_for: PrincipalId,
    session: SessionId,
    now: Timestamp,
) -> Result<Option<SessionRow>, Error> {
    let first = held(tx, tenant, principal, acts_for, now).await?;
    if first.is_none() {
        tx.put(tenant, &(principal, acts_for), &DefaultSessionRow { session }).await?;
    }
    Ok(first)
}
