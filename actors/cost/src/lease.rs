//! The rows of a budget's account, and the transactions that uphold invariant B1.
//!
//! A call's commit touches only its own node's lease, and a lease change only that and the account. So nodes don't conflict over calls.

use std::collections::BTreeSet;

use aesp_proto::{BudgetId, Error, ErrorCode, Incarnation, SessionId, TenantId, Timestamp};
use aesp_storage::{Kind, Row, Scan, Transaction, encode, row_key};
use futures::future::{try_join, try_join_all};
use serde::{Deserialize, Serialize};

use crate::{
    Micros,
    budget::{Applied, Scope},
};

/// A lease takes this part of what no node holds, so that an account needs few transactions and others find some left.
const SHARE: Micros = 8;
/// A lease without a limit covers at least this many calls like the one that asks.
const UNLIMITED_CALLS: Micros = 1_024;

/// The budget, the start of the period, and the hashed target.
pub(crate) type AccountKey = (BudgetId, Timestamp, [u8; 16]);
pub(crate) type LeaseKey = (AccountKey, Incarnation);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct AccountRow {
    /// What the period had cost when the budget was made.
    opening: Micros,
    /// The sum of its leases.
    granted: Micros,
    pub(crate) ends_at: Timestamp,
    pub(crate) session: Option<SessionId>,
    /// The thresholds that were announced, each with the budget's amount then; 0 stands for a refusal.
    pub(crate) alerted: BTreeSet<(i64, u32)>,
}

impl Row for AccountRow {
    const KIND: Kind = Kind::BUDGET_ACCOUNT;
    type Key = AccountKey;
}

impl AccountRow {
    pub(crate) fn new(applied: &Applied, opening: Micros) -> Self {
        let ends_at = if applied.budget.period.is_some() { applied.span.end } else { Timestamp(i64::MAX) };
        Self { opening, granted: 0, ends_at, session: applied.session(), alerted: BTreeSet::new() }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LeaseRow {
    granted: Micros,
    pub(crate) spent: Micros,
    /// Reserved by intents that have no outcome yet.
    pub(crate) held: Micros,
}

impl Row for LeaseRow {
    const KIND: Kind = Kind::BUDGET_LEASE;
    type Key = LeaseKey;
}

impl LeaseRow {
    pub(crate) fn unused(self) -> Micros {
        self.granted - self.spent - self.held
    }
}

/// An account with all its leases, at one read version.
pub(crate) struct Survey {
    pub(crate) account: Option<AccountRow>,
    pub(crate) leases: Vec<(Incarnation, LeaseRow)>,
}

impl Survey {
    pub(crate) fn spent(&self) -> Micros {
        let opening = self.account.as_ref().map_or(0, |account| account.opening);
        opening + self.leases.iter().map(|(_, lease)| lease.spent).sum::<Micros>()
    }

    pub(crate) fn held(&self) -> Micros {
        self.leases.iter().map(|(_, lease)| lease.held).sum()
    }
}

/// For transactions that only read: one that writes would conflict with every node's calls.
pub(crate) async fn survey(tx: &Transaction, tenant: TenantId, key: AccountKey) -> Result<Survey, Error> {
    let all = Scan { prefix: encode(&key), limit: 1_000_000, ..Scan::default() };
    let (account, leases) = try_join(tx.get(tenant, &key), tx.scan::<LeaseRow>(tenant, all)).await?;
    Ok(Survey { account, leases: leases.into_iter().map(|((_, node), lease)| (node, lease)).collect() })
}

/// Returns whether a node has left the cluster or was removed from it, which is for good.
pub(crate) async fn is_gone(tx: &Transaction, node: Incarnation) -> Result<bool, Error> {
    Ok(tx.get_raw(&row_key(TenantId::PLATFORM, Kind::NODE, &encode(&node))).await?.is_none())
}

/// A request for enough lease for one call.
#[derive(Clone, Debug)]
pub(crate) struct Want {
    pub(crate) applied: Applied,
    pub(crate) need: Micros,
    /// Whether it may go beyond the amount: a soft budget's, or an approved call's.
    pub(crate) is_unlimited: bool,
}

/// Shrinks a lease to what is spent, held or `running`, and then grows it by what is wanted if the budget allows. Returns the growth.
pub(crate) async fn renew(
    tx: &Transaction,
    tenant: TenantId,
    key: LeaseKey,
    running: Micros,
    want: Option<&Want>,
) -> Result<Micros, Error> {
    let (account, lease) =
        try_join(tx.get::<AccountRow>(tenant, &key.0), tx.get::<LeaseRow>(tenant, &key)).await?;
    let Some(mut account) = account.or_else(|| Some(AccountRow::new(&want?.applied, 0))) else {
        return Ok(0);
    };
    let before = lease.unwrap_or_default();
    // A running call that has just committed is counted twice, which must not grow the lease.
    let kept = before.granted.min(before.spent + before.held + running);
    account.granted += kept - before.granted;
    let growth = want.map_or(0, |Want { applied, need, is_unlimited }| {
        let budget = &applied.budget;
        // INVARIANT B1: the leases together stay within the amount.
        let free = Micros::from(budget.amount) - account.opening - account.granted;
        if budget.enforcement == crate::budget::Enforcement::Soft {
            (need * UNLIMITED_CALLS).max(Micros::from(budget.amount) / SHARE)
        } else if free < *need {
            if *is_unlimited { *need } else { 0 }
        } else if budget.scope == Scope::Session {
            // Only the session's owner spends it.
            free
        } else {
            need + (free - need) / SHARE
        }
    });
    if kept + growth != before.granted {
        account.granted += growth;
        tx.put(tenant, &key.0, &account).await?;
        tx.put(tenant, &key, &LeaseRow { granted: kept + growth, ..before }).await?;
    }
    Ok(growth)
}

/// Moves a part of one node's lease to another's. The account's sum stays as it is.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transfer {
    pub(crate) from: LeaseKey,
    pub(crate) to: Incarnation,
    pub(crate) amount: Micros,
}

impl Transfer {
    async fn apply(self, tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
        let to = (self.from.0, self.to);
        if to == self.from {
            return Ok(());
        }
        let (giving, taking) =
            try_join(tx.get::<LeaseRow>(tenant, &self.from), tx.get::<LeaseRow>(tenant, &to)).await?;
        // Its budget may have been deleted since.
        let Some(mut giving) = giving else { return Ok(()) };
        let mut taking = taking.unwrap_or_default();
        giving.granted -= self.amount;
        taking.granted += self.amount;
        // INVARIANT B1: what is spent or held stays covered.
        if giving.unused() < 0 {
            return Err(lost_lease());
        }
        tx.put(tenant, &self.from, &giving).await?;
        Ok(tx.put(tenant, &to, &taking).await?)
    }
}

fn lost_lease() -> Error {
    Error::new(ErrorCode::ServiceUnavailable, "this node has lost its lease on a budget")
        .remedy("call again with the same invocation_id")
}

/// What a commit changes in the leases of a call's budgets.
#[derive(Clone, Debug)]
pub struct Posting {
    pub(crate) tenant: TenantId,
    pub(crate) leases: Vec<LeaseKey>,
    /// Made before the other changes.
    pub(crate) transfers: Vec<Transfer>,
    pub(crate) held: Micros,
    pub(crate) spent: Micros,
}

impl Posting {
    /// Makes the change, in the transaction of the call's record.
    ///
    /// # Errors
    /// `SERVICE_UNAVAILABLE` if a lease was taken back because its node was found dead; the store's.
    pub async fn apply(&self, tx: &Transaction) -> Result<(), Error> {
        for transfer in &self.transfers {
            Box::pin(transfer.apply(tx, self.tenant)).await?;
        }
        if self.held != 0 || self.spent != 0 {
            try_join_all(Vec::from_iter(self.leases.iter().map(|key| self.apply_to(tx, key)))).await?;
        }
        Ok(())
    }

    async fn apply_to(&self, tx: &Transaction, key: &LeaseKey) -> Result<(), Error> {
        // Its budget may have been deleted since.
        let Some(before) = tx.get::<LeaseRow>(self.tenant, key).await? else { return Ok(()) };
        let lease = LeaseRow { spent: before.spent + self.spent, held: before.held + self.held, ..before };
        // INVARIANT B1: no charge commits beyond its lease.
        if lease.unused() < 0 {
            return Err(lost_lease());
        }
        Ok(tx.put(self.tenant, key, &lease).await?)
    }
}
