//! Says what a correction leaves as it is: volume discounts, tiers, parts of shared costs, and budgets.

use std::collections::BTreeSet;

use aesp_proto::{Error, PrincipalId, Timestamp, v1};

use super::{listed, reversal::Reversal};
use crate::{
    Attribution, Costs, Micros, Snapshot, Span,
    allocation::{self, Amounts, Shared},
    billed::NOBODY,
    budget::Scope,
    caught_up, closings,
    correction::Category,
    decimal,
    money::wire,
    report::rounded,
    rollup,
    sums::Sums,
};

/// A correction that is booked.
struct Booked<'a> {
    /// The month that it concerns.
    period: &'a str,
    to: Attribution,
    amount: Micros,
}

/// The usage that happened in a month, whichever statement has it.
#[derive(Default)]
struct Usage {
    sums: Sums,
    /// The part of it that has the correction's names.
    named: Sums,
    by_cost_center: Amounts,
    /// The cost of the usage with the correction's names that came before the closing. Only that has moved shares.
    in_time: Micros,
    /// Whether usage with these names came after the closing.
    has_late: bool,
    /// A cost centre that pays for usage with the correction's tool, project and principal.
    payer: Option<String>,
}

impl Costs {
    /// Warns of the figures that a correction for the month `period` doesn't change. `principal` is the one that it names.
    ///
    /// # Errors
    /// `INVALID_REQUEST`; those of [`caught_up`].
    pub async fn left_by_correction(
        &self,
        costs: &Snapshot,
        correction: &v1::CostCorrection,
        period: &str,
        principal: Option<PrincipalId>,
    ) -> Result<Vec<String>, Error> {
        let month = costs.settings().zone.month(period)?;
        let to = Attribution {
            principal: principal.unwrap_or(NOBODY),
            user: None,
            session: None,
            tool: correction.tool.trim().to_owned(),
            cost_center: correction.cost_center.trim().to_owned(),
            project: correction.project.trim().to_owned(),
        };
        let booked = Booked { period, to, amount: correction.cost_micros.into() };
        let usage = Box::pin(self.usage_of(costs, &booked, month)).await?;
        let mut warnings = Vec::new();
        // A credit for no tool is a gift, and reverses no usage.
        let is_credit = Category::named(&correction.category) == Some(Category::Credit);
        if booked.amount < 0 && (!is_credit || !booked.to.tool.is_empty()) {
            let cards = Box::pin(self.stored_cards(costs.tenant)).await?;
            let reversal = Reversal { period, amount: -booked.amount, all: &usage.sums, named: &usage.named };
            warnings.extend(reversal.kept_discount(&cards));
            let shared = Box::pin(self.rules_of(costs, month)).await?;
            warnings.extend(booked.kept_share(&usage, &shared));
        }
        warnings.extend(booked.without_cost_center(&usage));
        warnings.extend(booked.kept_budgets(costs, month, self.0.clock.now()));
        Ok(warnings)
    }

    async fn usage_of(&self, costs: &Snapshot, booked: &Booked<'_>, month: Span) -> Result<Usage, Error> {
        caught_up(&self.0.store, costs.tenant).await?;
        let now = self.0.clock.now();
        let mut spans = vec![month];
        if month.end <= now {
            spans.push(rounded(month.end, Timestamp(now.0 + 1)));
        }
        let mut usage = Usage::default();
        let summed = rollup::visit(&self.0.store, costs.tenant, &spans, false, |place, mut row| {
            let adjusts = std::mem::take(&mut row.line.adjusts);
            let is_own = place == 0 && adjusts.is_empty();
            if is_own {
                *usage.by_cost_center.entry(row.line.to.cost_center.clone()).or_default() += row.cost();
            }
            if is_own || adjusts == booked.period {
                if booked.concerns(&row.line.to) && !row.line.to.cost_center.is_empty() {
                    usage.payer = Some(row.line.to.cost_center.clone());
                }
                if booked.concerns(&row.line.to) && row.line.to.cost_center == booked.to.cost_center {
                    if is_own {
                        usage.in_time += row.cost();
                    } else {
                        usage.has_late = true;
                    }
                }
                if booked.may_reverse(&row.line.to) {
                    usage.named.add(row.clone());
                }
                usage.sums.add(row);
            }
            Ok(())
        });
        summed.await?;
        // Shares multiply these, which must not overflow.
        wire(usage.by_cost_center.values().sum())?;
        Ok(usage)
    }

    /// Returns the rules by which a month's shared costs are split.
    pub(super) async fn rules_of(&self, costs: &Snapshot, month: Span) -> Result<Shared, Error> {
        if closings::stated_months(&self.0.store, costs.tenant).await?.contains(&month) {
            return Ok(closings::content(&self.0.store, costs.tenant, month).await?.terms.shared);
        }
        Ok(costs.settings().shared.clone())
    }
}

impl Booked<'_> {
    /// Returns whether a charge has the tool, the project and the principal, as far as the correction names them.
    fn concerns(&self, charge: &Attribution) -> bool {
        (self.to.tool.is_empty() || self.to.tool == charge.tool)
            && (self.to.project.is_empty() || self.to.project == charge.project)
            && (self.to.principal == NOBODY || self.to.principal == charge.principal)
    }

    /// Returns whether a charge has every name that the correction has.
    fn may_reverse(&self, charge: &Attribution) -> bool {
        self.concerns(charge) && (self.to.cost_center.is_empty() || self.to.cost_center == charge.cost_center)
    }

    fn kept_share(&self, usage: &Usage, shared: &Shared) -> Option<String> {
        let name = &self.to.cost_center;
        let costs = &usage.by_cost_center;
        let mut corrected = costs.clone();
        let own = corrected.get_mut(name)?;
        *own = (*own + self.amount.max(-usage.in_time)).max(0);
        let part = |proportions: &Amounts| {
            allocation::chargeback(costs, proportions, shared).get(name).map_or(0, |[_, part]| *part)
        };
        let kept = part(costs) - part(&corrected);
        let unless = if usage.has_late { "unless the usage came after the closing, " } else { "" };
        (kept > 0).then(|| {
            format!(
                "{unless}the cost centre {name:?} keeps about {} of the shared costs of {} for the reversed usage; to move that, adjust each cost centre",
                decimal(kept),
                self.period
            )
        })
    }

    fn without_cost_center(&self, usage: &Usage) -> Option<String> {
        let payer = usage.payer.as_ref()?;
        let to = &self.to;
        let names_usage = !to.tool.is_empty() || !to.project.is_empty() || to.principal != NOBODY;
        (names_usage && to.cost_center.is_empty()).then(|| {
            format!(
                "the correction names no cost centre, so the chargeback of {payer:?}, which pays for such usage, stays; to change that, reverse it and give --cost-center"
            )
        })
    }

    fn kept_budgets(&self, costs: &Snapshot, month: Span, now: Timestamp) -> Option<String> {
        let nobody = NOBODY.to_string();
        let mut running = costs.applying(&self.to, month.last().min(now));
        running.retain(|applied| {
            let is_named = !applied.target.is_empty() && applied.target != nobody;
            applied.span.end > now && (is_named || applied.budget.scope == Scope::Tenant)
        });
        let first = running.first()?.budget.name.as_str();
        let names = BTreeSet::from_iter(running.iter().map(|applied| format!("{:?}", applied.budget.name)));
        let name = if names.len() == 1 { first } else { "NAME" };
        let names = listed(&Vec::from_iter(names));
        Some(format!(
            "no budget counts a correction, so the spend of {names} stays; to allow for it, change the amount: aesp cost budget set {name} --amount AMOUNT"
        ))
    }
}
