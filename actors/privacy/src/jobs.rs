//! The job `privacy`: reports requests that are due, and removes the tokens of purged sessions, and old placeholders, recipients and flows.

use std::{collections::HashMap, sync::Arc, time::Duration};

use aesp_audit::Recorder;
use aesp_cluster::{Fence, Ownership};
use aesp_proto::{Entropy, Error, SessionId, TenantId, Timestamp};
use aesp_storage::{Scan, Transaction, encode};
use aesp_supervision::{JobError, Jobs, Schedule, TenantJob};
use async_trait::async_trait;
use futures::future::BoxFuture;

use crate::{
    Privacy, hidden, inventory, placeholder, recipients, reminders,
    requests::has_reminders,
    subject::{SessionSubject, SubjectSession},
    tokens::TokenRow,
};

const SCHEDULE: Schedule = Schedule::new("privacy", Duration::from_secs(60)).optional();
const PURGE_EVERY: Duration = Duration::from_secs(3_600);
const PAGE: usize = 1_000;

/// Returns whether a session's row is still there. It goes 24 hours after the session's end.
type SessionExists = dyn Fn(TenantId, SessionId) -> BoxFuture<'static, Result<bool, Error>> + Send + Sync;

#[derive(Clone)]
struct PrivacyJob {
    privacy: Privacy,
    recorder: Recorder,
    entropy: Entropy,
    exists: Arc<SessionExists>,
    purged: HashMap<TenantId, Timestamp>,
}

impl Privacy {
    /// Starts the job.
    pub fn start(
        &self,
        jobs: &Jobs,
        ownership: &Ownership,
        recorder: Recorder,
        entropy: Entropy,
        exists: Arc<SessionExists>,
    ) {
        let job = PrivacyJob { privacy: self.clone(), recorder, entropy, exists, purged: HashMap::new() };
        jobs.per_tenant(SCHEDULE, ownership, move || job.clone());
    }

    /// Removes the rows of sessions that are gone, and old flows and placeholders. Deleting twice does no harm, so this needs no fence.
    pub(crate) async fn purge(&self, tenant: TenantId, exists: &SessionExists) -> Result<(), Error> {
        let store = &self.0.store;
        let now = self.0.clock.now();
        let mut after = None;
        while let Some(session) = store.run(move |tx| Box::pin(next_session(tx, tenant, after))).await? {
            if !exists(tenant, session).await? {
                while store.run(move |tx| Box::pin(purge_some(tx, tenant, session))).await? {}
            }
            after = Some(session);
        }
        store.run(move |tx| Box::pin(recipients::expire(tx, tenant, now))).await?;
        let mut after = None;
        loop {
            after = store.run(move |tx| Box::pin(inventory::expire(tx, tenant, after.clone(), now))).await?;
            if after.is_none() {
                break;
            }
        }
        loop {
            after =
                store.run(move |tx| Box::pin(placeholder::expire(tx, tenant, after.clone(), now))).await?;
            if after.is_none() {
                return Ok(());
            }
        }
    }
}

async fn next_session(
    tx: &Transaction,
    tenant: TenantId,
    after: Option<SessionId>,
) -> Result<Option<SessionId>, Error> {
    let after = after.map(|session| encode(&(session, [u8::MAX; 16])));
    let mut found = tx.scan::<SessionSubject>(tenant, Scan { after, limit: 1, ..Scan::default() }).await?;
    Ok(found.pop().map(|((session, _), _)| session))
}

/// Returns whether there may be more.
async fn purge_some(tx: &Transaction, tenant: TenantId, session: SessionId) -> Result<bool, Error> {
    let prefix = encode(&session);
    tx.delete_all::<TokenRow>(tenant, &prefix)?;
    hidden::purge(tx, tenant, session)?;
    let rows = tx.scan::<SessionSubject>(tenant, Scan { prefix, limit: PAGE, ..Scan::default() }).await?;
    for ((_, subject), _) in &rows {
        tx.delete::<SessionSubject>(tenant, &(session, *subject)).await?;
        tx.delete::<SubjectSession>(tenant, &(*subject, session)).await?;
    }
    Ok(rows.len() == PAGE)
}

#[async_trait]
impl TenantJob for PrivacyJob {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        Ok(self.privacy.0.store.tenants_with_rows().await?)
    }

    async fn run(&mut self, tenant: TenantId, fence: Fence) -> Result<(), JobError> {
        let store = &self.privacy.0.store;
        let now = self.privacy.0.clock.now();
        // A deleted tenant's rows went with its keys.
        let keys = store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await;
        if let Err(aesp_storage::Error::KeyDestroyed { .. }) = keys {
            return Ok(());
        }
        while store.run(move |tx| Box::pin(has_reminders(tx, tenant, now))).await? {
            let entropy = self.entropy.clone();
            let reminded = self.recorder.record_for(tenant, move |tx| {
                let entropy = entropy.clone();
                Box::pin(async move {
                    fence.check(tx).await?;
                    Ok::<_, Error>(((), reminders(tx, tenant, &entropy, now).await?))
                })
            });
            reminded.await?;
        }
        if self.purged.get(&tenant).is_none_or(|at| at.plus(PURGE_EVERY) <= now) {
            self.privacy.purge(tenant, &*self.exists).await?;
            self.purged.insert(tenant, now);
        }
        Ok(())
    }
}
