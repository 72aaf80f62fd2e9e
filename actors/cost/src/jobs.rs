//! The jobs `budgets`, which announces thresholds on every node, and `cost`, which checks each hour and removes old rows.

use std::{collections::HashMap, sync::Arc, time::Duration};

use aesp_audit::Event;
use aesp_cluster::{Fence, Ownership};
use aesp_proto::{
    Action, Error, SessionId, TenantId, Timestamp, actions,
    v1::{EventType, Outcome},
};
use aesp_storage::{Scan, encode};
use aesp_supervision::{JobError, Jobs, Schedule, TenantJob};
use async_trait::async_trait;
use futures::{StreamExt, future::BoxFuture, stream};

use crate::{
    Costs, Snapshot,
    account::Account,
    budget::{Applied, Scope},
    calendar::{DAY_MS, HOUR_MS, floor},
    caught_up,
    lease::{AccountRow, LeaseRow},
    ledger::Ledger,
    rollup::{self, RollUp, SESSION_DAYS},
    usage::BUDGETED_DAYS,
};

const BUDGETS: Schedule = Schedule::new("budgets", Duration::from_secs(1)).optional();
const COST: Schedule = Schedule::new("cost", Duration::from_secs(60)).optional();
/// An unused account leaves the node's memory after so many runs. Its lease stays in the store until it is recalled.
const IDLE_RUNS: u32 = 60;
const AT_ONCE: usize = 32;

/// Returns whether a session's row is still there.
type SessionExists = dyn Fn(TenantId, SessionId) -> BoxFuture<'static, Result<bool, Error>> + Send + Sync;

#[derive(Clone)]
struct Hourly {
    costs: Costs,
    exists: Arc<SessionExists>,
    done: HashMap<TenantId, Timestamp>,
}

impl Costs {
    /// Starts the jobs.
    pub fn start(&self, jobs: &Jobs, ownership: &Ownership, exists: Arc<SessionExists>) {
        jobs.every(BUDGETS, self.clone(), |costs: Self| async move { costs.watch().await });
        let job = Hourly { costs: self.clone(), exists, done: HashMap::new() };
        jobs.per_tenant(COST, ownership, move || job.clone());
    }

    pub(crate) async fn watch(&self) -> Result<(), Error> {
        let mut changed = Vec::new();
        self.0.accounts.retain(|_, account| {
            let mut local = account.local();
            changed.extend(local.changed.take().map(|applied| (Arc::clone(account), applied)));
            local.idle += 1;
            local.idle < IDLE_RUNS || Arc::strong_count(account) > 1
        });
        let announced =
            Vec::from_iter(changed.iter().map(|(account, applied)| self.announce(account, applied)));
        let announced: Vec<_> = stream::iter(announced).buffered(AT_ONCE).collect().await;
        for ((account, applied), _) in changed.into_iter().zip(&announced).filter(|(_, done)| done.is_err()) {
            account.local().changed.get_or_insert(applied);
        }
        announced.into_iter().collect()
    }

    /// Records each threshold that an account has reached, and its first refusal, once in the cluster.
    async fn announce(&self, account: &Account, applied: &Applied) -> Result<(), Error> {
        let budget = &applied.budget;
        let tenant = account.tenant;
        let key = account.key;
        if budget.scope != Scope::Session && !budget.thresholds.is_empty() {
            self.survey(account).await?;
        }
        let (spent, due) = {
            let local = account.local();
            let reached = budget
                .thresholds
                .iter()
                .copied()
                .filter(|percent| budget.has_reached(*percent, local.spent()));
            let due = reached.chain(local.has_refused.then_some(0)).map(|percent| (budget.amount, percent));
            (local.spent(), Vec::from_iter(due.filter(|due| !local.announced.contains(due))))
        };
        let event = |due: &(i64, u32)| {
            let (_, percent) = *due;
            let action = if percent == 0 { actions::BUDGET_EXHAUSTED } else { actions::BUDGET_THRESHOLD };
            let mut fields =
                vec![("amount_micros", budget.amount.to_string()), ("spent_micros", spent.to_string())];
            fields.extend((percent > 0).then(|| ("percent", percent.to_string())));
            fields.extend((!applied.target.is_empty()).then(|| ("target", applied.target.clone())));
            (*due, self.event(tenant, action, format!("budget:{}", budget.name), fields))
        };
        if !due.is_empty() {
            let change = Arc::new((AccountRow::new(applied, 0), Vec::from_iter(due.iter().map(event))));
            let recorded = self.0.recorder.record_for(tenant, move |tx| {
                let change = Arc::clone(&change);
                Box::pin(async move {
                    let (new_row, alerts) = &*change;
                    let mut row =
                        tx.get::<AccountRow>(tenant, &key).await?.unwrap_or_else(|| new_row.clone());
                    let events = Vec::from_iter(
                        alerts
                            .iter()
                            .filter(|(due, _)| row.alerted.insert(*due))
                            .map(|(_, event)| event.clone()),
                    );
                    tx.put(tenant, &key, &row).await?;
                    Ok::<_, Error>(((), events))
                })
            });
            recorded.await?;
        }
        let mut local = account.local();
        local.has_refused &=
            !due.contains(&(budget.amount, 0)) && !local.announced.contains(&(budget.amount, 0));
        local.announced.extend(due);
        Ok(())
    }

    fn event(
        &self,
        tenant: TenantId,
        action: Action,
        resource: String,
        fields: Vec<(&str, String)>,
    ) -> Event {
        let mut event = Event::new(&self.0.entropy, tenant, EventType::SystemEvent, action, Outcome::Success);
        event.details.resource = resource;
        event.details.fields = fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        event
    }

    /// Records an anomaly in the hour before `hour`, if there is one.
    pub(crate) async fn check_hour(&self, tenant: TenantId, hour: Timestamp) -> Result<(), Error> {
        caught_up(&self.0.store, tenant).await?;
        if let Some((spent, forecast)) = self.anomaly(&Snapshot::empty(tenant), hour).await? {
            let amounts = [
                ("spent_micros", spent),
                ("expected_micros", forecast.expected),
                ("high_micros", forecast.high),
            ];
            let fields = Vec::from(amounts.map(|(name, micros)| (name, format!("{micros:.0}"))));
            let event = self.event(
                tenant,
                actions::COST_ANOMALY,
                format!("hour:{}", Timestamp(hour.0 - HOUR_MS).rfc3339().unwrap_or_default()),
                fields,
            );
            self.0.recorder.append(vec![event]).await?;
        }
        Ok(())
    }

    /// Removes the accounts of old periods and of sessions that are gone, and old sums by session. Deleting twice does no harm.
    pub(crate) async fn purge(&self, tenant: TenantId, exists: &SessionExists) -> Result<(), Error> {
        let store = &self.0.store;
        let now = self.0.clock.now();
        let mut after = None;
        loop {
            let scan = Scan { after, limit: rollup::PAGE, ..Scan::default() };
            let page = store.run(move |tx| Box::pin(tx.scan::<AccountRow>(tenant, scan.clone()))).await?;
            let mut old = Vec::new();
            for (key, row) in &page {
                let is_gone =
                    if let Some(session) = row.session { !exists(tenant, session).await? } else { false };
                old.extend(
                    (is_gone || row.ends_at.0 < now.0 - (BUDGETED_DAYS + 1) * DAY_MS).then(|| encode(key)),
                );
            }
            let deleted = store.run_borrowing(|tx| {
                let old = &old;
                Box::pin(async move {
                    for key in old {
                        tx.delete_all::<AccountRow>(tenant, key)?;
                        tx.delete_all::<LeaseRow>(tenant, key)?;
                    }
                    tx.delete_before::<RollUp>(
                        tenant,
                        &encode(&(rollup::SESSIONS, Timestamp(now.0 - SESSION_DAYS * DAY_MS))),
                    )
                })
            });
            deleted.await?;
            let Some((last, _)) = page.get(rollup::PAGE - 1) else { return Ok(()) };
            after = Some(encode(last));
        }
    }
}

#[async_trait]
impl TenantJob for Hourly {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        Ok(self.costs.0.store.tenants_with_rows().await?)
    }

    async fn run(&mut self, tenant: TenantId, _: Fence) -> Result<(), JobError> {
        let hour = floor(self.costs.0.clock.now(), HOUR_MS);
        if self.done.get(&tenant) != Some(&hour) {
            match self.costs.0.store.run(move |tx| Box::pin(tx.get::<Ledger>(tenant, &()))).await {
                // A deleted tenant's rows went with its keys.
                Ok(None) | Err(aesp_storage::Error::KeyDestroyed { .. }) => {}
                ledger => {
                    ledger?;
                    self.costs.purge(tenant, &*self.exists).await?;
                    self.costs.check_hour(tenant, hour).await?;
                }
            }
            self.done.insert(tenant, hour);
        }
        Ok(())
    }
}
