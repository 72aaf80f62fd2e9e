//! Budgets.

use aesp_cost::{Zone, decimal, dimension, parse_amount};
use aesp_proto::{
    ErrorCode, Timestamp,
    v1::{self, BudgetPeriod, BudgetScope},
};
use clap::{Args, Subcommand, ValueEnum};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::Locale;
use crate::{context::Context, failure::Failure, page::Page};

const SCOPES: [(&str, BudgetScope); 5] = [
    ("tenant", BudgetScope::Tenant),
    ("cost-center", BudgetScope::CostCenter),
    ("principal", BudgetScope::Principal),
    ("tool", BudgetScope::Tool),
    ("session", BudgetScope::Session),
];

#[derive(Subcommand, Debug)]
pub(crate) enum Budget {
    /// Create a budget, or change what is given of one. It holds on every node when this returns.
    Set {
        /// Its name.
        name: String,
        #[command(flatten)]
        terms: Terms,
    },
    /// List budgets with what their current period has cost.
    List {
        /// Only this budget.
        name: Option<String>,
        /// Whose spend to show, of a budget for each principal, tool, cost centre or session.
        #[arg(long, requires = "name")]
        target: Option<String>,
        #[command(flatten)]
        page: Page,
    },
    /// Delete a budget.
    Delete {
        /// Its name.
        name: String,
    },
}

/// A budget as flags and files give it.
#[derive(Args, Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Terms {
    /// How much may be spent in a period, in the tenant's currency, such as 250 or 0.50.
    #[arg(long, allow_hyphen_values = true)]
    #[serde(deserialize_with = "text")]
    amount: Option<String>,
    /// tenant, or one of cost-center, principal, tool and session: with :NAME for that one, alone for each [default: tenant].
    #[arg(long = "for", value_name = "SCOPE")]
    #[serde(rename = "for")]
    scope: Option<String>,
    /// When it renews [default: month; for sessions, never].
    #[arg(long, value_enum)]
    #[serde(deserialize_with = "choice")]
    period: Option<Period>,
    /// What happens to a call that it can't cover [default: hard].
    #[arg(long, value_enum)]
    #[serde(deserialize_with = "choice")]
    mode: Option<Mode>,
    /// The approval workflow that decides, with --mode approval.
    #[arg(long)]
    #[serde(skip_serializing_if = "Option::is_none")]
    workflow: Option<String>,
    /// Percentages of the amount that raise an alert, such as 50,80. Without a value, none.
    #[arg(long, value_delimiter = ',', num_args = 0.., value_name = "PERCENT", value_parser = |text: &str| text.trim().trim_end_matches('%').parse::<u32>())]
    alert: Option<Vec<u32>>,
    /// The IANA time zone of its periods [default: the tenant's].
    #[arg(long)]
    time_zone: Option<String>,
    /// From when it holds.
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "text")]
    start: Option<String>,
    /// Until before when it holds.
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "text")]
    end: Option<String>,
}

#[derive(Clone, Copy, Debug, Serialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
enum Period {
    Never,
    #[value(alias = "daily")]
    Day,
    #[value(alias = "weekly")]
    Week,
    #[value(alias = "monthly")]
    Month,
    #[value(alias = "quarterly")]
    Quarter,
}

const PERIODS: [(Period, BudgetPeriod); 5] = [
    (Period::Never, BudgetPeriod::Unspecified),
    (Period::Day, BudgetPeriod::Day),
    (Period::Week, BudgetPeriod::Week),
    (Period::Month, BudgetPeriod::Month),
    (Period::Quarter, BudgetPeriod::Quarter),
];

#[derive(Clone, Copy, Debug, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
enum Mode {
    /// It is refused.
    Hard,
    /// It runs.
    Soft,
    /// It waits for an approval.
    Approval,
}

/// Reads an amount or a time, which a file may give without quotes.
fn text<'de, D: serde::Deserializer<'de>>(reader: D) -> Result<Option<String>, D::Error> {
    let value = toml::Value::deserialize(reader)?;
    Ok(Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned)))
}

/// Reads a word as its flag does.
fn choice<'de, D: serde::Deserializer<'de>, T: ValueEnum>(reader: D) -> Result<Option<T>, D::Error> {
    T::from_str(String::deserialize(reader)?.trim(), true).map(Some).map_err(|_| {
        let all = Vec::from_iter(T::value_variants().iter().filter_map(T::to_possible_value));
        let names = Vec::from_iter(all.iter().map(|value| value.get_name()));
        serde::de::Error::custom(format!("use one of {}", names.join(", ")))
    })
}

impl Terms {
    /// Returns the budget that these terms make of an earlier one, or of the defaults.
    pub(crate) fn over(
        &self,
        name: &str,
        before: Option<v1::BudgetDefinition>,
        locale: &Locale,
    ) -> Result<v1::BudgetDefinition, Failure> {
        let wrong = |why: String| Failure::usage(why, "see aesp cost budget set --help");
        let is_new = before.is_none();
        let new = || v1::BudgetDefinition {
            name: name.into(),
            auto_shutdown: true,
            scope: BudgetScope::Tenant.into(),
            ..Default::default()
        };
        let mut budget = before.unwrap_or_else(new);
        match &self.amount {
            Some(amount) => budget.amount = parse_amount(amount, &locale.currency, false).map_err(wrong)?,
            None if is_new => {
                return Err(wrong(format!("there is no budget {name:?}, and a new one needs an amount")));
            }
            None => {}
        }
        if let Some(text) = &self.scope {
            let (scope, target) = text.split_once([':', '=']).unwrap_or((text, ""));
            let scope = SCOPES
                .iter()
                .find(|(name, _)| dimension(name) == dimension(scope) && !text.ends_with([':', '=']));
            budget.set_scope(
                scope
                    .ok_or_else(|| {
                        wrong(format!("{text:?} is not a scope, such as tenant, session or tool:search"))
                    })?
                    .1,
            );
            (budget.target, budget.cost_center) = (target.trim().to_owned(), String::new());
        }
        let usual = if budget.scope() == BudgetScope::Session { Period::Never } else { Period::Month };
        if let Some(period) = self.period.or(is_new.then_some(usual)) {
            budget.set_period(PERIODS[period as usize].1);
        }
        if let Some(mode) = self.mode {
            (budget.auto_shutdown, budget.needs_approval) = (mode == Mode::Hard, mode == Mode::Approval);
            budget.approval_workflow.retain(|_| mode == Mode::Approval);
        }
        budget.approval_workflow = self.workflow.clone().unwrap_or(budget.approval_workflow);
        budget.alert_thresholds = self.alert.clone().unwrap_or(budget.alert_thresholds);
        budget.alert_thresholds.sort_unstable();
        let zone = self.time_zone.as_deref().or((!is_new).then_some(budget.time_zone.as_str()));
        let own =
            Locale { currency: String::new(), zone: zone.map_or(Ok(locale.zone.clone()), Zone::named)? };
        budget.time_zone = own.zone.name().to_owned();
        for (name, text, time) in
            [("start", &self.start, &mut budget.start_date), ("end", &self.end, &mut budget.end_date)]
        {
            *time = if text.is_some() { own.flag(name, text.as_deref(), false)? } else { *time };
        }
        Ok(budget)
    }

    pub(crate) fn of(budget: &v1::BudgetDefinition) -> Self {
        let scope =
            SCOPES.iter().find(|(_, scope)| *scope == budget.scope()).map_or("tenant", |(name, _)| name);
        let time = |ms| Timestamp(ms).rfc3339_millis().filter(|_| ms != 0);
        let unless_hard = if budget.needs_approval { Mode::Approval } else { Mode::Soft };
        Self {
            amount: Some(decimal(budget.amount.into())),
            scope: Some(if budget.target.is_empty() {
                scope.into()
            } else {
                format!("{scope}:{}", budget.target)
            }),
            period: PERIODS.iter().find(|(_, period)| *period == budget.period()).map(|(period, _)| *period),
            mode: Some(if budget.auto_shutdown { Mode::Hard } else { unless_hard }),
            workflow: Some(budget.approval_workflow.clone()).filter(|name| !name.is_empty()),
            alert: Some(budget.alert_thresholds.clone()),
            time_zone: Some(budget.time_zone.clone()),
            start: time(budget.start_date),
            end: time(budget.end_date),
        }
    }
}

impl Budget {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let (client, tenant_id) = (ctx.client()?, ctx.tenant());
        let mut listing = v1::ListBudgetsRequest { tenant_id: ctx.tenant(), ..Default::default() };
        match self {
            Self::Set { name, terms } => {
                listing.name.clone_from(&name);
                let before = match client.costs().list_budgets(listing.clone()).await.map_err(Failure::from) {
                    Err(failure) if failure.has_code(ErrorCode::NotFound) => None,
                    found => found?
                        .into_inner()
                        .budgets
                        .pop()
                        .and_then(|status| status.budget)
                        .filter(|budget| budget.name == name),
                };
                let (replace, locale) = (before.is_some(), Locale::of(&client, ctx.tenant()).await?);
                let budget = Some(terms.over(&name, before, &locale)?);
                client.costs().create_budget(v1::CreateBudgetRequest { tenant_id, budget, replace }).await?;
            }
            Self::List { name, target, page } => {
                (listing.name, listing.target, listing.page) =
                    (name.unwrap_or_default(), target.unwrap_or_default(), page.into());
            }
            Self::Delete { name } => {
                client
                    .costs()
                    .delete_budget(v1::DeleteBudgetRequest { tenant_id, name: name.clone() })
                    .await?;
                return ctx.console.value(&json!({ "deleted": name }));
            }
        }
        let answer = client.costs().list_budgets(listing).await?.into_inner();
        if ctx.console.format == crate::console::Format::Json {
            return ctx.console.one("ListBudgetsResponse", &answer);
        }
        let row = |status: &v1::BudgetStatus| {
            let budget = status.budget.clone().unwrap_or_default();
            let (terms, spent) =
                (Terms::of(&budget), (!status.state.is_empty()).then(|| decimal(status.spent_micros.into())));
            let scope =
                terms.scope.filter(|_| budget.scope() != BudgetScope::Principal || budget.target.is_empty());
            json!({
                "name": budget.name, "for": scope.unwrap_or(budget.target), "period": terms.period, "mode": terms.mode, "amount": terms.amount,
                "currency": budget.currency, "spent": spent, "state": status.state, "alert": terms.alert, "renews_at_ms": status.renews_at_ms,
            })
        };
        let mut rows = json!({ "budgets": Vec::from_iter(answer.budgets.iter().map(row)), "next_cursor": answer.next_cursor });
        crate::names::insert(&client, &ctx.tenant(), &mut rows);
        ctx.console.listing(
            &rows,
            "budgets",
            &[
                "name",
                "for",
                "period",
                "mode",
                "amount",
                "currency",
                "spent",
                "state",
                "alert",
                "renews_at_ms",
            ],
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_takes_the_words_of_the_flags_and_values_without_quotes() {
        let file = "amount = 1_000.50\nperiod = 'Weekly'\nmode = 'SOFT'\nstart = 2026-11-01\nend = 2026-11-02T00:00:00Z";
        let locale = Locale { currency: "EUR".into(), zone: Zone::named("Europe/Berlin").unwrap() };
        let budget = toml::from_str::<Terms>(file).unwrap().over("b", None, &locale).unwrap();
        assert_eq!((budget.amount, budget.period()), (1_000_500_000, BudgetPeriod::Week));
        assert_eq!((budget.end_date - budget.start_date, budget.auto_shutdown), (25 * 3_600_000, false));
        let error = toml::from_str::<Terms>("mode = 'strict'").unwrap_err();
        assert_eq!(error.message(), "use one of hard, soft, approval");
    }
}
