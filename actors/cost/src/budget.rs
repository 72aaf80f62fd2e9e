//! Budgets as they are defined, and the account that each keeps for a period and a target.

use std::sync::Arc;

use aesp_proto::{
    BudgetId, Entropy, Error, ErrorCode, PrincipalId, SessionId, TenantId, Timestamp,
    v1::{self, BudgetPeriod, BudgetScope},
};
use aesp_storage::{Blind, Kind, Row, Transaction, encode};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::{
    Micros, Period, Settings, Snapshot, Span, Zone, calendar, label,
    lease::{self, AccountKey, AccountRow, LeaseRow},
    money::{bounded, wire},
};

const MAX_THRESHOLDS: usize = 16;
/// The first release that reads budgets by project and by year.
const PROJECTS_AND_YEARS: [u32; 3] = [0, 3, 0];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Scope {
    Tenant,
    CostCenter,
    Principal,
    Tool,
    Session,
    Project,
}

impl Scope {
    pub(crate) const ALL: [Self; 6] =
        [Self::Tenant, Self::CostCenter, Self::Principal, Self::Tool, Self::Session, Self::Project];
}

/// What happens to a call that a budget can't cover.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Enforcement {
    Soft,
    Hard,
    /// By this workflow, or by anybody who may approve if it is empty.
    Approval(String),
}

/// A limit on spend.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Budget {
    /// Names its accounts. A change of what it counts gives it a new one.
    pub id: BudgetId,
    /// Unique in the tenant.
    pub name: String,
    /// Grows with each change, so that nodes lease again under the new terms.
    pub(crate) version: u32,
    /// Keeps the names of targets out of the store's keys.
    salt: [u8; 16],
    pub(crate) scope: Scope,
    /// Empty for an account for each one of the scope.
    pub(crate) target: String,
    pub(crate) amount: i64,
    pub(crate) period: Option<Period>,
    zone: Zone,
    pub(crate) thresholds: Vec<u32>,
    pub(crate) enforcement: Enforcement,
    starts_at: Option<Timestamp>,
    ends_at: Option<Timestamp>,
    created_at: Timestamp,
}

impl Row for Budget {
    const KIND: Kind = Kind::BUDGET;
    const TRACKED: bool = true;
    type Key = Blind;
}

/// A budget as it applies to one target at one time.
#[derive(Clone, Debug)]
pub(crate) struct Applied {
    pub(crate) budget: Arc<Budget>,
    pub(crate) target: String,
    pub(crate) span: Span,
    pub(crate) key: AccountKey,
}

impl Applied {
    pub(crate) fn renews_at(&self) -> Option<Timestamp> {
        let end = self.span.end;
        (self.budget.period.is_some() && self.budget.ends_at.is_none_or(|last| end < last)).then_some(end)
    }

    pub(crate) fn session(&self) -> Option<SessionId> {
        if self.budget.scope == Scope::Session { self.target.parse().ok() } else { None }
    }
}

impl Budget {
    /// Checks a definition. A principal is given by its id. `before` is the budget that it replaces.
    ///
    /// # Errors
    /// `INVALID_REQUEST`.
    pub fn from_wire(
        wire: &v1::BudgetDefinition,
        before: Option<&Self>,
        settings: &Settings,
        now: Timestamp,
        entropy: &Entropy,
    ) -> Result<Self, Error> {
        let is_plain = wire.name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
        if !is_plain || !(1..=64).contains(&wire.name.len()) {
            return Err(Error::invalid("a budget's name has 1 to 64 letters, digits, `-`, `_` or `.`"));
        }
        settings.check_currency(&wire.currency)?;
        let (scope, target) = scope(wire)?;
        let mut thresholds = wire.alert_thresholds.clone();
        thresholds.sort_unstable();
        thresholds.dedup();
        if thresholds.len() > MAX_THRESHOLDS
            || thresholds.iter().any(|percent| !(1..=1_000).contains(percent))
        {
            return Err(Error::invalid(format!(
                "give at most {MAX_THRESHOLDS} thresholds, each from 1 to 1000 percent"
            )));
        }
        let enforcement = match (wire.auto_shutdown, wire.needs_approval) {
            (true, true) => return Err(Error::invalid("a budget is hard or needs approval, not both")),
            (false, true) => Enforcement::Approval(label("approval_workflow", &wire.approval_workflow)?),
            _ if !wire.approval_workflow.is_empty() => {
                return Err(Error::invalid("only a budget that needs approval has a workflow"));
            }
            (true, _) if thresholds.last() > Some(&100) => {
                return Err(Error::invalid("a hard budget never reaches a threshold above 100 percent"));
            }
            (true, _) => Enforcement::Hard,
            (false, _) => Enforcement::Soft,
        };
        let period = period(wire)?;
        let mut budget = Self {
            id: BudgetId::random(entropy),
            name: wire.name.clone(),
            version: before.map_or(1, |before| before.version + 1),
            salt: entropy.bytes(),
            scope,
            target,
            amount: bounded("the amount", wire.amount)?,
            period,
            zone: if wire.time_zone.is_empty() {
                settings.zone.clone()
            } else {
                Zone::named(&wire.time_zone)?
            },
            thresholds,
            enforcement,
            starts_at: calendar::given("start_date", wire.start_date)?,
            ends_at: calendar::given("end_date", wire.end_date)?,
            created_at: now,
        };
        let has_new_end = before.is_none_or(|before| before.ends_at != budget.ends_at);
        if has_new_end && budget.ends_at.is_some_and(|end| end <= budget.starts_at.unwrap_or(now).max(now)) {
            return Err(Error::invalid("the budget ends before it starts, or has ended"));
        }
        if let Some(before) = before.filter(|before| before.counts() == budget.counts()) {
            budget.id = before.id;
            budget.salt = before.salt;
            budget.created_at = before.created_at;
        }
        Ok(budget)
    }

    /// Checks that the nodes of these `releases` can read it. One that can't would refuse all of the tenant's calls.
    ///
    /// # Errors
    /// `STATE_CONFLICT` if it is by project or by year, and a release is too old for that.
    pub fn check_releases(&self, releases: &[&str]) -> Result<(), Error> {
        let has_new_terms = self.scope == Scope::Project || self.period == Some(Period::Year);
        let first = PROJECTS_AND_YEARS.to_vec();
        if has_new_terms && releases.iter().any(|release| release_numbers(release) < first) {
            let problem =
                "a node runs a release before 0.3.0, which can't read a budget by project or by year";
            return Err(Error::new(ErrorCode::StateConflict, problem)
                .remedy("finish the upgrade first; an operator sees the releases with aesp cluster status"));
        }
        Ok(())
    }

    fn counts(&self) -> impl PartialEq + use<'_> {
        (self.scope, &self.target, self.period.map(|period| (period, self.zone.name())), self.starts_at)
    }

    /// Returns the definition as the wire has it.
    #[must_use]
    pub fn to_wire(&self, tenant: TenantId, settings: &Settings) -> v1::BudgetDefinition {
        let period = match self.period {
            None => BudgetPeriod::Unspecified,
            Some(Period::Day) => BudgetPeriod::Day,
            Some(Period::Week) => BudgetPeriod::Week,
            Some(Period::Month) => BudgetPeriod::Month,
            Some(Period::Quarter) => BudgetPeriod::Quarter,
            Some(Period::Year) => BudgetPeriod::Year,
        };
        let scope = match self.scope {
            Scope::Tenant => BudgetScope::Tenant,
            Scope::CostCenter => BudgetScope::CostCenter,
            Scope::Principal => BudgetScope::Principal,
            Scope::Tool => BudgetScope::Tool,
            Scope::Session => BudgetScope::Session,
            Scope::Project => BudgetScope::Project,
        };
        let workflow =
            if let Enforcement::Approval(workflow) = &self.enforcement { Some(workflow) } else { None };
        v1::BudgetDefinition {
            budget_id: self.id.to_string(),
            name: self.name.clone(),
            tenant_id: tenant.to_string(),
            cost_center: if self.scope == Scope::CostCenter { self.target.clone() } else { String::new() },
            amount: self.amount,
            currency: settings.currency().to_owned(),
            period: period.into(),
            alert_thresholds: self.thresholds.clone(),
            auto_shutdown: self.enforcement == Enforcement::Hard,
            start_date: self.starts_at.map_or(0, |at| at.0),
            end_date: self.ends_at.map_or(0, |at| at.0),
            scope: scope.into(),
            target: self.target.clone(),
            time_zone: self.zone.name().to_owned(),
            needs_approval: workflow.is_some(),
            approval_workflow: workflow.cloned().unwrap_or_default(),
        }
    }

    /// Returns what an approver is asked for, or the workflow that decides.
    #[must_use]
    pub fn requirement(&self) -> String {
        match &self.enforcement {
            Enforcement::Approval(workflow) if !workflow.is_empty() => workflow.clone(),
            _ => format!("spend beyond the budget {}", self.name),
        }
    }

    /// Returns the span whose charges count together with one at this time; nothing if the budget doesn't hold then.
    pub(crate) fn span(&self, at: Timestamp) -> Option<Span> {
        let whole = match self.period {
            Some(period) => self.zone.period(period, at),
            None => Span { start: self.starts_at.unwrap_or(self.created_at), end: Timestamp(i64::MAX) },
        };
        let start = whole.start.max(self.starts_at.unwrap_or(whole.start));
        let end = whole.end.min(self.ends_at.unwrap_or(whole.end));
        // A node's clock may be behind that of the node that made the budget.
        let has_begun =
            at >= start || (self.starts_at.is_none() && at.0 + calendar::QUARTER_HOUR_MS >= start.0);
        (has_begun && at < end && end > self.created_at).then_some(Span { start, end })
    }

    pub(crate) fn applied(self: &Arc<Self>, target: &str, at: Timestamp) -> Option<Applied> {
        let span = self.span(at)?;
        let mut hashed = [0; 16];
        if self.has_many_accounts() {
            hashed.copy_from_slice(&Sha256::new_with_prefix(self.salt).chain_update(target).finalize()[..16]);
        }
        Some(Applied {
            budget: Arc::clone(self),
            target: target.to_owned(),
            span,
            key: (self.id, span.start, hashed),
        })
    }

    pub(crate) fn has_many_accounts(&self) -> bool {
        self.target.is_empty() && self.scope != Scope::Tenant
    }

    pub(crate) fn zone(&self) -> &Zone {
        &self.zone
    }

    pub(crate) fn has_reached(&self, percent: u32, spent: Micros) -> bool {
        spent * 100 >= Micros::from(self.amount) * Micros::from(percent)
    }

    /// Returns how it stands, as policies read it.
    pub(crate) fn state(&self, spent: Micros) -> &'static str {
        if self.has_reached(100, spent) {
            "EXCEEDED"
        } else if self.thresholds.first().is_some_and(|percent| self.has_reached(*percent, spent)) {
            "WARNING"
        } else {
            "WITHIN"
        }
    }
}

pub(crate) fn period(wire: &v1::BudgetDefinition) -> Result<Option<Period>, Error> {
    Ok(match BudgetPeriod::try_from(wire.period).map_err(|_| Error::invalid("the period is unknown"))? {
        BudgetPeriod::Unspecified => None,
        BudgetPeriod::Day => Some(Period::Day),
        BudgetPeriod::Week => Some(Period::Week),
        BudgetPeriod::Month => Some(Period::Month),
        BudgetPeriod::Quarter => Some(Period::Quarter),
        BudgetPeriod::Year => Some(Period::Year),
    })
}

/// Returns the numbers of a release such as `0.3.1`.
fn release_numbers(release: &str) -> Vec<u32> {
    release.split(['.', '-', '+']).take(3).map_while(|number| number.parse().ok()).collect()
}

fn scope(wire: &v1::BudgetDefinition) -> Result<(Scope, String), Error> {
    let target = label("the target", &wire.target)?;
    let cost_center = label("cost_center", &wire.cost_center)?;
    let scope = match BudgetScope::try_from(wire.scope).map_err(|_| Error::invalid("the scope is unknown"))? {
        BudgetScope::Unspecified if cost_center.is_empty() => Scope::Tenant,
        BudgetScope::Unspecified | BudgetScope::CostCenter => Scope::CostCenter,
        BudgetScope::Tenant => Scope::Tenant,
        BudgetScope::Principal => Scope::Principal,
        BudgetScope::Tool => Scope::Tool,
        BudgetScope::Session => Scope::Session,
        BudgetScope::Project => Scope::Project,
    };
    let why = match scope {
        Scope::CostCenter if target.is_empty() => return Ok((scope, cost_center)),
        _ if !cost_center.is_empty() && (scope, &target) != (Scope::CostCenter, &cost_center) => {
            "a budget has one target, and cost_center names another"
        }
        _ if target.is_empty() => return Ok((scope, target)),
        Scope::Tenant => "a budget for the tenant has no target",
        _ if target.contains('*') => "a target is one name; leave it empty for each one of the scope",
        Scope::Principal if target.parse::<PrincipalId>().is_err() => {
            "the target is no principal of the tenant"
        }
        Scope::Session if target.parse::<SessionId>().is_err() => "the target is no session's id",
        _ => return Ok((scope, target)),
    };
    Err(Error::invalid(why))
}

/// Stores a budget in place of `before`. `opening` is what the targets of a new one have spent in its period so far.
///
/// # Errors
/// `STATE_CONFLICT` if the stored budget of the name is not `before`.
pub async fn put_budget(
    tx: &Transaction,
    tenant: TenantId,
    before: Option<&Budget>,
    budget: &Arc<Budget>,
    opening: &[(String, Micros)],
) -> Result<(), Error> {
    let key = tx.blind(tenant, Kind::BUDGET, &budget.name).await?;
    let stored = tx.get::<Budget>(tenant, &key).await?;
    if stored.map(|stored| (stored.id, stored.version)) != before.map(|before| (before.id, before.version)) {
        return Err(Error::new(
            ErrorCode::StateConflict,
            "a budget of this name exists, or has just changed",
        )
        .remedy("repeat the request, and ask to replace it"));
    }
    if let Some(before) = before.filter(|before| before.id != budget.id) {
        delete_accounts(tx, tenant, before.id)?;
    }
    for (target, spent) in opening {
        if let Some(applied) = budget.applied(target, budget.created_at) {
            tx.put(tenant, &applied.key, &AccountRow::new(&applied, *spent)).await?;
        }
    }
    tx.put(tenant, &key, &**budget).await?;
    tx.bump_revision(tenant).await?;
    Ok(())
}

/// Deletes a budget with its accounts.
///
/// # Errors
/// `NOT_FOUND`.
pub async fn delete_budget(
    tx: &Transaction,
    tenant: TenantId,
    name: &str,
) -> Result<v1::BudgetDefinition, Error> {
    let key = tx.blind(tenant, Kind::BUDGET, name).await?;
    let budget = tx.get::<Budget>(tenant, &key).await?.ok_or_else(no_budget)?;
    delete_accounts(tx, tenant, budget.id)?;
    tx.delete::<Budget>(tenant, &key).await?;
    tx.bump_revision(tenant).await?;
    Ok(budget.to_wire(tenant, &Settings::load(tx, tenant).await?))
}

fn delete_accounts(tx: &Transaction, tenant: TenantId, budget: BudgetId) -> Result<(), Error> {
    tx.delete_all::<AccountRow>(tenant, &encode(&budget))?;
    Ok(tx.delete_all::<LeaseRow>(tenant, &encode(&budget))?)
}

pub(crate) fn no_budget() -> Error {
    Error::new(ErrorCode::NotFound, "there is no such budget").remedy("list them: aesp cost budget list")
}

/// Returns a page of budgets with their spend. A principal as the target is given by its id.
///
/// # Errors
/// `NOT_FOUND`; the store's.
pub async fn budgets(
    tx: &Transaction,
    costs: &Snapshot,
    asked: &v1::ListBudgetsRequest,
    cursor: &str,
    limit: usize,
    now: Timestamp,
) -> Result<v1::ListBudgetsResponse, Error> {
    let mut page = match asked.name.as_str() {
        "" => Vec::from_iter(costs.budgets_after(cursor).take(limit + 1)),
        name => vec![costs.budget(name)?],
    };
    let next_cursor = if page.len() > limit { page[limit - 1].name.clone() } else { String::new() };
    page.truncate(limit);
    let status = async |budget: &Arc<Budget>| {
        let mut status = v1::BudgetStatus {
            budget: Some(budget.to_wire(costs.tenant, costs.settings())),
            ..Default::default()
        };
        let Some(applied) = budget.applied(&asked.target, now) else { return Ok(status) };
        status.renews_at_ms = applied.renews_at().map_or(0, |at| at.0);
        if !budget.has_many_accounts() || !asked.target.is_empty() {
            let survey = lease::survey(tx, costs.tenant, applied.key).await?;
            status.state = budget.state(survey.spent()).into();
            status.spent_micros = wire(survey.spent())?;
            status.held_micros = wire(survey.held())?;
        }
        Ok::<_, Error>(status)
    };
    let mut statuses = Vec::new();
    for budget in page {
        statuses.push(status(budget));
    }
    Ok(v1::ListBudgetsResponse { budgets: futures::future::try_join_all(statuses).await?, next_cursor })
}
