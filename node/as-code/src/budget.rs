//! The terms of a budget.

use aesp_cost::{Zone, decimal, dimension, parse_amount};
use aesp_node_command::failure::Failure;
use aesp_proto::{
    Timestamp,
    v1::{self, BudgetPeriod, BudgetScope},
};
use clap::{Args, ValueEnum};
use serde::{Deserialize, Serialize};

use crate::locale::Locale;

const SCOPES: [(&str, BudgetScope); 6] = [
    ("tenant", BudgetScope::Tenant),
    ("cost-center", BudgetScope::CostCenter),
    ("project", BudgetScope::Project),
    ("principal", BudgetScope::Principal),
    ("tool", BudgetScope::Tool),
    ("session", BudgetScope::Session),
];

/// A budget as flags and files give it.
#[derive(Args, Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct Terms {
    /// How much may be spent in a period, in the tenant's currency, such as 250 or 0.50.
    #[arg(long, allow_hyphen_values = true)]
    #[serde(deserialize_with = "text")]
    pub amount: Option<String>,
    /// What the budget covers: tenant, cost-center, project, principal, tool or session. `tool:search` covers that tool only, and `tool`
    /// gives each tool the whole amount [default: tenant].
    #[arg(long = "for", value_name = "SCOPE")]
    #[serde(rename = "for")]
    pub scope: Option<String>,
    /// When it renews [default: month; for sessions, never].
    #[arg(long, value_enum)]
    #[serde(deserialize_with = "choice")]
    pub period: Option<Period>,
    /// What happens to a call that it can't cover [default: hard].
    #[arg(long, value_enum)]
    #[serde(deserialize_with = "choice")]
    pub mode: Option<Mode>,
    /// The approval workflow that decides, with --mode approval.
    #[arg(long)]
    #[serde(skip_serializing_if = "Option::is_none")]
    workflow: Option<String>,
    /// Percentages of the amount that raise an alert, such as 50,80. Without a value, none.
    #[arg(long, value_delimiter = ',', num_args = 0.., value_name = "PERCENT", value_parser = |text: &str| text.trim().trim_end_matches('%').parse::<u32>())]
    pub alert: Option<Vec<u32>>,
    /// The IANA time zone of its periods [default: the tenant's].
    #[arg(long)]
    time_zone: Option<String>,
    /// When the budget starts to apply. It limits only the periods from the one in which it was made.
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "text")]
    start: Option<String>,
    /// When the budget stops applying.
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "text")]
    end: Option<String>,
}

/// When a budget renews.
#[expect(missing_docs, reason = "the names say it all, and the help would repeat any text")]
#[derive(Clone, Copy, Debug, Serialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Period {
    Never,
    #[value(alias = "daily")]
    Day,
    #[value(alias = "weekly")]
    Week,
    #[value(alias = "monthly")]
    Month,
    #[value(alias = "quarterly")]
    Quarter,
    #[value(alias = "yearly", alias = "annual", alias = "annually")]
    Year,
}

const PERIODS: [(Period, BudgetPeriod); 6] = [
    (Period::Never, BudgetPeriod::Unspecified),
    (Period::Day, BudgetPeriod::Day),
    (Period::Week, BudgetPeriod::Week),
    (Period::Month, BudgetPeriod::Month),
    (Period::Quarter, BudgetPeriod::Quarter),
    (Period::Year, BudgetPeriod::Year),
];

/// What happens to a call that a budget can't cover.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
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
    pub fn over(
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
            budget.target = target.trim().to_owned();
            budget.cost_center = String::new();
        }
        let usual = if budget.scope() == BudgetScope::Session { Period::Never } else { Period::Month };
        if let Some(period) = self.period.or(is_new.then_some(usual)) {
            budget.set_period(PERIODS[period as usize].1);
        }
        if let Some(mode) = self.mode {
            budget.auto_shutdown = mode == Mode::Hard;
            budget.needs_approval = mode == Mode::Approval;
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

    /// Returns the terms of a stored budget.
    pub fn of(budget: &v1::BudgetDefinition) -> Self {
        let scope =
            SCOPES.iter().find(|(_, scope)| *scope == budget.scope()).map_or("tenant", |(name, _)| name);
        let time = |ms| if ms == 0 { None } else { Timestamp(ms).rfc3339_millis() };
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

    #[test]
    fn a_yearly_budget_for_a_project_is_exported_as_it_is_read() {
        let terms: Terms =
            toml::from_str("amount = 5\nfor = 'project:q4: launch'\nperiod = 'yearly'").unwrap();
        let locale = Locale { currency: "EUR".into(), zone: Zone::default() };
        let budget = terms.over("b", None, &locale).unwrap();
        assert_eq!((budget.scope(), budget.period()), (BudgetScope::Project, BudgetPeriod::Year));
        assert_eq!(budget.target, "q4: launch");
        let exported: Terms = toml::from_str(&toml::to_string(&Terms::of(&budget)).unwrap()).unwrap();
        assert_eq!(exported.over("b", None, &locale).unwrap(), budget);
    }
}
