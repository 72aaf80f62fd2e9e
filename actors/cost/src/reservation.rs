//! Reserves a call's greatest cost in its budgets, and settles it.

use std::{sync::Arc, time::Duration};

use aesp_proto::{BudgetId, Error, ErrorCode, SessionId, TenantId, Timestamp};

use crate::{
    Attribution, Budget, Charge, Costs, Ended, Held, Micros, Posting, Quote, Snapshot, Used,
    account::{Account, Short},
    budget::{Applied, Enforcement, Scope},
    decimal,
    lease::{Transfer, Want},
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
    /// For usage from outside: what to do if a period that has ended refuses it.
    pub(crate) late_remedy: Option<String>,
    /// Whether this is usage from outside that names no principal, and so is charged to the one who records it.
    pub(crate) lacks_principal: bool,
}

impl Covered {
    /// Leaves out the budgets whose period had ended by `now`.
    pub(crate) fn drop_ended(&mut self, now: Timestamp) {
        self.budgets.retain(|(applied, _)| applied.span.end > now);
    }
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
    parts: Vec<Part>,
    /// What its intent takes over from the hold of an earlier attempt.
    transfers: Vec<Transfer>,
    /// Whether an intent has taken it over from the node's memory.
    is_stored: bool,
    /// What goes back to the lease in memory. Nothing while a commit's outcome is unknown.
    refund: Micros,
}

/// A reservation's part in one budget.
struct Part {
    applied: Applied,
    account: Arc<Account>,
    /// What it has taken from the lease in memory.
    taken: Micros,
}

impl Costs {
    /// Finds the budgets of a call, and how they stand.
    ///
    /// # Errors
    /// The store's.
    pub async fn cover(&self, costs: &Snapshot, to: &Attribution, at: Timestamp) -> Result<Covered, Error> {
        let mut covered = Covered {
            tenant: costs.tenant,
            budgets: Vec::new(),
            state: None,
            late_remedy: None,
            lacks_principal: false,
        };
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

    /// Reserves as [`Costs::reserve`] does if that needs neither the store nor a wait.
    #[must_use]
    pub fn try_reserve(&self, covered: &Covered, quote: Quote) -> Option<Reservation> {
        let need = quote.greatest();
        let mut reservation = self.begin_reservation(covered.tenant, quote, need);
        if need > 0 {
            for (applied, account) in &covered.budgets {
                if !account.take(need, applied.budget.version) {
                    return None;
                }
                reservation.add(applied, account, need);
            }
        }
        self.has_ledger(covered.tenant).then_some(reservation)
    }

    /// Reserves for another attempt of a call, so that what the `earlier` one holds counts for it. The call needs an intent, which
    /// commits [`Held::release`] and then [`Reservation::hold`], and only if `earlier` is still the stored hold.
    ///
    /// # Errors
    /// As [`Costs::reserve`].
    pub async fn reserve_again(
        &self,
        covered: &Covered,
        quote: Quote,
        approved: &[BudgetId],
        earlier: &Held,
    ) -> Result<Reservation, Shortfall> {
        let need = quote.greatest();
        let mut reservation = self.begin_reservation(covered.tenant, quote, need);
        for (applied, _) in &covered.budgets {
            if let Some(from) = earlier.lease_on(applied.key) {
                reservation.transfers.push(Transfer {
                    from,
                    to: self.0.node,
                    amount: earlier.amount.min(need),
                });
            }
        }
        self.take_from_budgets(&mut reservation, covered, approved).await?;
        Ok(reservation)
    }

    pub(crate) async fn reserve_amount(
        &self,
        covered: &Covered,
        quote: Quote,
        need: Micros,
        approved: &[BudgetId],
    ) -> Result<Reservation, Shortfall> {
        let mut reservation = self.begin_reservation(covered.tenant, quote, need);
        self.take_from_budgets(&mut reservation, covered, approved).await?;
        Ok(reservation)
    }

    fn begin_reservation(&self, tenant: TenantId, quote: Quote, need: Micros) -> Reservation {
        Reservation {
            costs: self.clone(),
            held: Held { tenant, quote, amount: need, leases: Vec::new(), streamed: None },
            parts: Vec::new(),
            transfers: Vec::new(),
            is_stored: false,
            refund: need,
        }
    }

    /// Takes from each budget what the reservation's transfers leave open.
    async fn take_from_budgets(
        &self,
        reservation: &mut Reservation,
        covered: &Covered,
        approved: &[BudgetId],
    ) -> Result<(), Shortfall> {
        self.open_ledger(covered.tenant).await.map_err(Shortfall::Refused)?;
        if reservation.held.amount <= 0 {
            return Ok(());
        }
        for (applied, account) in &covered.budgets {
            let budget = &applied.budget;
            let transfer = reservation.transfers.iter().find(|transfer| transfer.from.0 == applied.key);
            let need = reservation.held.amount - transfer.map_or(0, |transfer| transfer.amount);
            if need > 0 && !account.take(need, budget.version) {
                let is_unlimited = budget.enforcement == Enforcement::Soft || approved.contains(&budget.id);
                let want = Want { applied: applied.clone(), need, is_unlimited };
                if let Err(short) = Box::pin(self.claim(account, &want)).await.map_err(Shortfall::Refused)? {
                    return Err(self.shortfall(
                        covered,
                        account,
                        &want,
                        &short,
                        &reservation.held.quote.currency,
                    ));
                }
            }
            reservation.add(applied, account, need);
        }
        Ok(())
    }

    fn shortfall(
        &self,
        covered: &Covered,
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
        let mut lack = format!(
            "the budget {name:?} has {} of {} {currency} left, and this can cost {}",
            decimal(*left.max(&0)),
            decimal(budget.amount.into()),
            decimal(*need),
        );
        let mut next = exhausted_remedy(name, applied.session());
        if covered.lacks_principal && budget.scope == Scope::Principal {
            lack.push_str(", which is charged to you because the usage names no principal");
            let reach = if budget.target.is_empty() { " (this raises every principal's limit)" } else { "" };
            next = format!("if the refused usage is another's, give it a principal; else {next}{reach}");
        }
        if let Some(remedy) = &covered.late_remedy
            && applied.span.end <= self.0.clock.now()
        {
            let first = budget.zone().format("%Y-%m-%d", applied.span.start);
            let last = budget.zone().format("%Y-%m-%d", applied.span.last());
            let message = format!("{lack}, in its past period from {first} to {last}");
            let error = Error::new(ErrorCode::QuotaExceeded, message).detail("budget", name);
            return Shortfall::Refused(error.remedy(remedy.clone()));
        }
        let renews =
            applied.renews_at().map(|at| budget.zone().format("it renews at %Y-%m-%dT%H:%M:%S%:z", at));
        let message = format!("{lack}; {}", renews.as_deref().unwrap_or("it does not renew"));
        let mut error = Error::new(ErrorCode::QuotaExceeded, message).detail("budget", name).remedy(next);
        if let Some(at) = applied.renews_at() {
            error = error.detail("renews_at_ms", at.0);
        }
        match budget.enforcement {
            Enforcement::Approval(_) => Shortfall::NeedsApproval(Arc::clone(budget), error),
            _ => Shortfall::Refused(error),
        }
    }
}

pub(crate) fn exhausted_remedy(name: &str, session: Option<SessionId>) -> String {
    let raise = format!("raise it: aesp cost budget set {name} --amount AMOUNT");
    match session {
        None => format!("have an administrator {raise}"),
        Some(id) => format!(
            "a client that keeps no session, as in MCP 2026-07-28, stays in its account's default one; have an administrator end the session: aesp session destroy {id}, or {raise}"
        ),
    }
}

impl Reservation {
    fn add(&mut self, applied: &Applied, account: &Arc<Account>, taken: Micros) {
        self.parts.push(Part { applied: applied.clone(), account: Arc::clone(account), taken });
        self.held.leases.push((applied.key, self.costs.0.node));
    }

    /// Returns what an intent stores.
    #[must_use]
    pub fn stored(&self) -> serde_json::Value {
        serde_json::to_value(&self.held).expect("its numbers have at most 64 bits")
    }

    /// Returns the change that the intent commits. [`Reservation::mark_held`] follows if it does.
    pub fn hold(&mut self) -> Posting {
        self.refund = 0;
        Posting { transfers: self.transfers.clone(), ..self.held.posting(self.held.amount, 0) }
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
        for Part { applied, account, .. } in &self.parts {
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
        for Part { applied, account, .. } in &self.parts {
            let mut local = account.local();
            local.own = local.own.map(|own| own + Micros::from(charge.cost_micros));
            local.changed.get_or_insert_with(|| applied.clone());
        }
    }

    fn release(&self) {
        if self.is_stored {
            return;
        }
        for part in &self.parts {
            let mut local = part.account.local();
            local.running -= part.taken;
            local.free += self.refund.min(part.taken);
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
