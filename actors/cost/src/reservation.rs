//! Reserves a call's greatest cost in its budgets, and settles it.

use std::{sync::Arc, time::Duration};

use aesp_proto::{BudgetId, Error, ErrorCode, TenantId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{
    Attribution, Budget, Charge, Costs, Ended, Micros, Posting, Quote, Snapshot, Used,
    account::{Account, Short},
    budget::{Applied, Enforcement, Scope},
    decimal,
    lease::{LeaseKey, Want},
};

/// How old the other nodes' spend may be in `context.budget`.
const FRESH: Duration = Duration::from_secs(1);
const RETRY: Duration = Duration::from_millis(500);

/// The budgets that apply to a call.
#[derive(Debug)]
pub struct Covered {
    tenant: TenantId,
    budgets: Vec<(Applied, Arc<Account>)>,
    /// How the worst of them stands, if there is one.
    pub state: Option<&'static str>,
}

/// Why a call has no reservation.
#[derive(Debug)]
pub enum Shortfall {
    /// It may go beyond this budget once somebody approves. The error is for those who can't wait for that.
    NeedsApproval(Arc<Budget>, Error),
    /// It is refused.
    Refused(Error),
}

impl From<Shortfall> for Error {
    fn from((Shortfall::NeedsApproval(_, error) | Shortfall::Refused(error)): Shortfall) -> Self {
        error
    }
}

/// A call's greatest cost, reserved in each of its budgets. Dropping it gives back what was not committed.
pub struct Reservation {
    costs: Costs,
    pub(crate) held: Held,
    budgets: Vec<(Applied, Arc<Account>)>,
    /// Whether an intent has taken it over from the node's memory.
    is_stored: bool,
    /// What goes back to the lease in memory. Nothing while a commit's outcome is unknown.
    refund: Micros,
}

/// A reservation as an intent stores it, for whoever settles the call.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Held {
    tenant: TenantId,
    quote: Quote,
    pub(crate) amount: Micros,
    leases: Vec<LeaseKey>,
    /// What a stream had used when its end became unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    streamed: Option<Box<Used>>,
}

impl Costs {
    /// Finds the budgets of a call, and how they stand.
    ///
    /// # Errors
    /// The store's.
    pub async fn cover(&self, costs: &Snapshot, to: &Attribution, at: Timestamp) -> Result<Covered, Error> {
        let mut covered = Covered { tenant: costs.tenant, budgets: Vec::new(), state: None };
        for applied in costs.applying(to, at) {
            let account = self.account(costs.tenant, applied.key);
            let is_stale = {
                let mut local = account.local();
                local.idle = 0;
                // Only one node spends a session's budget at a time.
                let may_age = applied.budget.scope != Scope::Session;
                let is_stale = local.read_at.is_none_or(|at| may_age && at.elapsed() > FRESH);
                // One call reads, and the others go on with what is known.
                local.read_at =
                    local.read_at.map(|at| if is_stale { tokio::time::Instant::now() } else { at });
                is_stale
            };
            if is_stale {
                Box::pin(self.survey(&account)).await?;
            }
            let state = applied.budget.state(account.local().spent());
            if covered.state.is_none_or(|worst| worst == "WITHIN") || state == "EXCEEDED" {
                covered.state = Some(state);
            }
            covered.budgets.push((applied, account));
        }
        Ok(covered)
    }

    /// Reserves the most that a call can cost. It may go beyond the budgets that are `approved`.
    ///
    /// # Errors
    /// The first budget that can't cover it, or the store's error.
    pub async fn reserve(
        &self,
        covered: &Covered,
        quote: Quote,
        approved: &[BudgetId],
    ) -> Result<Reservation, Shortfall> {
        let need = quote.greatest();
        self.reserve_amount(covered, quote, need, approved).await
    }

    pub(crate) async fn reserve_amount(
        &self,
        covered: &Covered,
        quote: Quote,
        need: Micros,
        approved: &[BudgetId],
    ) -> Result<Reservation, Shortfall> {
        self.open_ledger(covered.tenant).await.map_err(Shortfall::Refused)?;
        let held = Held { tenant: covered.tenant, quote, amount: need, leases: Vec::new(), streamed: None };
        let mut reservation =
            Reservation { costs: self.clone(), held, budgets: Vec::new(), is_stored: false, refund: need };
        if need <= 0 {
            return Ok(reservation);
        }
        for (applied, account) in &covered.budgets {
            let budget = &applied.budget;
            if !account.take(need, budget.version) {
                let is_unlimited = budget.enforcement == Enforcement::Soft || approved.contains(&budget.id);
                let want = Want { applied: applied.clone(), need, is_unlimited };
                if let Err(short) = Box::pin(self.claim(account, &want)).await.map_err(Shortfall::Refused)? {
                    return Err(self.shortfall(account, &want, &short, &reservation.held.quote.currency));
                }
            }
            reservation.budgets.push((applied.clone(), Arc::clone(account)));
            reservation.held.leases.push((applied.key, self.0.node));
        }
        Ok(reservation)
    }

    fn shortfall(
        &self,
        account: &Account,
        Want { applied, need, .. }: &Want,
        short: &Short,
        currency: &str,
    ) -> Shortfall {
        let budget = &applied.budget;
        let name = &applied.budget.name;
        let Short::Exhausted(left) = short else {
            self.0.metrics.refusals.with_label_values(&["reserved"]).inc();
            let message =
                format!("the rest of the budget {name:?} is reserved for calls that have not ended");
            let error =
                Error::new(ErrorCode::ResourceUnavailable, message).detail("budget", name).retry_after(RETRY);
            return Shortfall::Refused(
                error.remedy("call again when those have ended, or have the budget raised"),
            );
        };
        self.0.metrics.refusals.with_label_values(&["exhausted"]).inc();
        let mut local = account.local();
        local.changed = Some(applied.clone());
        local.has_refused = true;
        let renews =
            applied.renews_at().map(|at| budget.zone().format("it renews at %Y-%m-%dT%H:%M:%S%:z", at));
        let message = format!(
            "the budget {name:?} has {} of {} {currency} left, and this can cost {}; {}",
            decimal(*left.max(&0)),
            decimal(budget.amount.into()),
            decimal(*need),
            renews.as_deref().unwrap_or("it does not renew"),
        );
        let mut error = Error::new(ErrorCode::QuotaExceeded, message)
            .detail("budget", name)
            .remedy(format!("have an administrator raise it: aesp cost budget set {name} --amount AMOUNT"));
        if let Some(at) = applied.renews_at() {
            error = error.detail("renews_at_ms", at.0);
        }
        match budget.enforcement {
            Enforcement::Approval(_) => Shortfall::NeedsApproval(Arc::clone(budget), error),
            _ => Shortfall::Refused(error),
        }
    }
}

impl Reservation {
    /// Returns what an intent stores.
    #[must_use]
    pub fn stored(&self) -> serde_json::Value {
        serde_json::to_value(&self.held).expect("its numbers have at most 64 bits")
    }

    /// Returns the change that the intent commits. [`Reservation::mark_held`] follows if it does.
    pub fn hold(&mut self) -> Posting {
        self.refund = 0;
        self.held.posting(self.held.amount, 0)
    }

    /// Notes what a stream has used whose outcome is unknown. However the call is settled later, it pays at least for that.
    pub fn postpone(&mut self, used: &Used) {
        if used.is_cut_short {
            self.held.streamed = Some(Box::new(used.clone()));
        }
    }

    /// Notes that the intent is durable.
    pub fn mark_held(&mut self) {
        self.release();
        self.is_stored = true;
        for (applied, account) in &self.budgets {
            let mut local = account.local();
            // An earlier call may have ended after the account had left this node's memory.
            local.changed.get_or_insert_with(|| applied.clone());
            local.held_under = Some(applied.clone());
        }
    }

    /// Returns the call's charge, and the change to commit with it. [`Reservation::mark_charged`] follows if it does.
    pub fn settle(&mut self, ended: Option<Ended>, used: &Used) -> (Option<Charge>, Posting) {
        let charge = ended.and_then(|ended| self.held.charge(&self.costs, ended, used));
        let posting = self.post(charge.as_ref());
        (charge, posting)
    }

    pub(crate) fn post(&mut self, charge: Option<&Charge>) -> Posting {
        let spent = charge.map_or(0, |charge| charge.cost_micros.into());
        self.refund = self.refund.min(self.held.amount - spent);
        self.held.posting(if self.is_stored { -self.held.amount } else { 0 }, spent)
    }

    /// Notes that the charge is durable.
    pub fn mark_charged(self, charge: &Charge) {
        self.costs.count(charge);
        for (applied, account) in &self.budgets {
            let mut local = account.local();
            local.own = local.own.map(|own| own + Micros::from(charge.cost_micros));
            local.changed.get_or_insert_with(|| applied.clone());
        }
    }

    fn release(&self) {
        if self.is_stored {
            return;
        }
        for (_, account) in &self.budgets {
            let mut local = account.local();
            local.running -= self.held.amount;
            local.free += self.refund;
        }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.release();
    }
}

impl std::fmt::Debug for Reservation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.held.fmt(f)
    }
}

impl Held {
    /// Reads what an intent stored.
    ///
    /// # Errors
    /// `INTERNAL_ERROR` if it is damaged.
    pub fn read(stored: &serde_json::Value) -> Result<Self, Error> {
        Self::deserialize(stored).map_err(Error::internal)
    }

    /// Returns the charge of a call that is settled later, or by another node, and the change to commit with it.
    #[must_use]
    pub fn settle(&self, costs: &Costs, ended: Option<Ended>, used: &Used) -> (Option<Charge>, Posting) {
        let charge = match &self.streamed {
            Some(streamed) => self.charge(costs, ended.unwrap_or(Ended::Failed), &streamed.most(used)),
            None => ended.and_then(|ended| self.charge(costs, ended, used)),
        };
        let posting =
            self.posting(-self.amount, charge.as_ref().map_or(0, |charge| charge.cost_micros.into()));
        (charge, posting)
    }

    /// Returns the change that gives the whole amount back, for a commit that has no charge.
    #[must_use]
    pub fn release(&self) -> Posting {
        self.posting(-self.amount, 0)
    }

    fn charge(&self, costs: &Costs, ended: Ended, used: &Used) -> Option<Charge> {
        // INVARIANT B1: an intent of an earlier release may hold too little for a cost that is rounded up.
        let may_round_up = self.amount >= self.quote.greatest();
        self.quote.charge(ended, used, |unit, cost| {
            if may_round_up {
                costs.0.remainders.round(self.tenant, &self.quote.to, unit, cost)
            } else {
                cost.floor()
            }
        })
    }

    fn posting(&self, held: Micros, spent: Micros) -> Posting {
        Posting { tenant: self.tenant, leases: self.leases.clone(), held, spent }
    }
}

impl Costs {
    /// Notes that the charge of a call that was settled later is durable.
    pub fn mark_charged_late(&self, held: &Held, charge: &Charge) {
        self.count(charge);
        for (key, node) in &held.leases {
            let account = self.account(held.tenant, *key);
            let mut local = account.local();
            local.changed = local.changed.take().or_else(|| local.held_under.clone());
            if *node == self.0.node {
                local.own = local.own.map(|own| own + Micros::from(charge.cost_micros));
            } else {
                local.read_at = None;
            }
        }
    }
}
