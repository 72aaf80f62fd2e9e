use std::time::Duration;

use aesp_cluster::Fence;
use aesp_policy::History;
use aesp_proto::{TenantId, Timestamp, actions};
use aesp_storage::Transaction;

use crate::{
    Error, Origin, Sessions,
    actor::Message,
    end::Ending,
    finishing::delete_rows,
    held::is_held,
    outcome::purge_outcomes,
    rows::{Due, DueRow, FinishingRow, ProvenanceRow, SessionKey, SessionRow, Status},
    task::purge_tasks,
};

/// Sessions that end, and outcomes that are removed, in one commit.
const BATCH: usize = 100;
/// When a session that a legal hold keeps is looked at again.
const HELD_RETRY: Duration = Duration::from_secs(3_600);

impl Sessions {
    /// Ends the tenant's sessions whose time has come, and removes those that ended 24 hours ago with their outcomes.
    pub(crate) async fn sweep(&self, tenant: TenantId, now: Timestamp) -> Result<(), Error> {
        let tenancy = self.tenancy(tenant);
        if !tenancy.take_due(now) {
            return Ok(());
        }
        let swept = self.sweep_due(tenant, now).await;
        match &swept {
            Ok(next) => next.iter().for_each(|at| tenancy.due(*at)),
            // Tried again with the next sweep.
            Err(error) if !error.is_key_destroyed() => tenancy.due(now),
            // A deleted tenant: its rows can't be read by anybody, and expire nothing.
            Err(_) => return Ok(()),
        }
        swept.map(|_| ())
    }

    /// Returns when something is due next.
    async fn sweep_due(&self, tenant: TenantId, now: Timestamp) -> Result<Vec<Timestamp>, Error> {
        let mut next = Vec::new();
        let mut after = None;
        while let Some(due) = self.due_here(tenant, &Due::EXPIRIES, &mut after, now, &mut next).await? {
            let expired: Vec<_> = due.iter().map(|due| due.session()).collect();
            let ending = Ending {
                status: Status::Expired,
                action: actions::SESSION_EXPIRE,
                reason: "its time to live is over".into(),
                expired_by: Some(now),
                origin: Origin::default(),
                label: "expired",
            };
            self.end(tenant, expired, ending).await?;
        }
        let mut after = None;
        while let Some(over) = self.due_here(tenant, &Due::PURGES, &mut after, now, &mut next).await? {
            for due in over {
                self.purge(tenant, due, now).await?;
            }
        }
        Ok(next)
    }

    /// Returns the next page of what is due at `now` for sessions of this node's shards, until there is none; then `next` has
    /// when the first of the others is due.
    async fn due_here(
        &self,
        tenant: TenantId,
        sort: &[u8],
        after: &mut Option<Due>,
        now: Timestamp,
        next: &mut Vec<Timestamp>,
    ) -> Result<Option<Vec<Due>>, Error> {
        let shards = &self.0.context.shards;
        let page = self.due(tenant, sort, *after, BATCH).await?;
        next.extend(page.iter().find(|due| due.at() > now).map(|due| due.at()));
        let due: Vec<_> = page.into_iter().take_while(|due| due.at() <= now).collect();
        let Some(last) = due.last() else { return Ok(None) };
        *after = Some(*last);
        // The others' owners see to theirs.
        let here = due.into_iter().filter(|due| shards.fence(due.session().as_bytes()).is_ok());
        Ok(Some(here.collect()))
    }

    /// Removes an ended session and its outcomes, unless a legal hold keeps them.
    async fn purge(&self, tenant: TenantId, due: Due, now: Timestamp) -> Result<(), Error> {
        let session = due.session();
        let fence = self.0.context.shards.fence(session.as_bytes())?;
        let store = &self.0.context.store;
        while store.run(move |tx| Box::pin(purge_some(tx, fence, tenant, due, now))).await? {}
        Ok(())
    }

    /// Lets idle sessions leave memory.
    pub(crate) fn passivate(&self, now: Timestamp) {
        let options = self.0.options;
        let crowded = self.0.live.len() > options.crowd;
        let idle = if crowded { options.idle.min(options.sweep_every) } else { options.idle };
        for entry in self.0.live.iter() {
            if let Some(live) = entry.value().get()
                && live.shared.is_idle(now, idle)
            {
                // One that is gone has left already.
                let _ = live.handle.tell(Message::Passivate { idle });
            }
        }
        let live = i64::try_from(self.0.live.len()).unwrap_or(i64::MAX);
        self.0.context.metrics.live.set(live);
    }
}

/// Returns whether there may be more.
async fn purge_some(
    tx: &Transaction,
    fence: Fence,
    tenant: TenantId,
    due: Due,
    now: Timestamp,
) -> Result<bool, Error> {
    fence.check(tx).await?;
    let session = due.session();
    if is_held(tx, tenant, session).await? {
        // The sweep must go on when the store is full.
        tx.use_reserve();
        tx.delete::<DueRow>(tenant, &due).await?;
        tx.put(tenant, &Due::Purge(now.plus(HELD_RETRY), session), &DueRow {}).await?;
        return Ok(false);
    }
    if purge_outcomes(tx, tenant, session, BATCH).await? || purge_tasks(tx, tenant, session, BATCH).await? {
        return Ok(true);
    }
    purge_session(tx, tenant, due).await?;
    Ok(false)
}

async fn purge_session(tx: &Transaction, tenant: TenantId, due: Due) -> Result<(), Error> {
    tx.delete::<SessionRow>(tenant, &SessionKey(due.session())).await?;
    tx.delete::<History>(tenant, &due.session()).await?;
    tx.delete::<ProvenanceRow>(tenant, &due.session()).await?;
    for ((_, session, epoch), _) in tx.scan::<FinishingRow>(tenant, FinishingRow::scan(due.session())).await?
    {
        delete_rows(tx, tenant, session, epoch).await?;
    }
    Ok(tx.delete::<DueRow>(tenant, &due).await?)
}
