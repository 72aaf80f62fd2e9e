//! `aesp cost`: prices, budgets, reports and statements.

mod assignment;
mod budget;
mod correction;
mod filter;
mod known;
mod prices;
mod range;
mod record;
mod report;
mod statement;
mod table;
mod tenants;

use aesp_cost::decimal;
use aesp_node_as_code::locale::Locale;
use aesp_proto::v1;
use clap::Subcommand;
use prost::Message;
use serde_json::Value;

use super::{console::Format, context::Context, failure::Failure, render::to_json};

#[derive(Subcommand, Debug)]
pub(crate) enum Cost {
    /// Show what calls have cost, by any dimensions.
    Report(report::Report),
    /// Write costs for a billing or accounting system.
    Export(report::Export),
    /// Forecast spend, and when each budget runs out.
    Forecast {
        /// How many days, up to 92.
        #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=92))]
        days: u32,
    },
    /// Find waste in the last week's calls.
    Recommend,
    /// Manage budgets.
    #[command(subcommand)]
    Budget(budget::Budget),
    /// Manage rate cards, the versions of the prices.
    #[command(subcommand)]
    Card(prices::Card),
    /// Charge usage from outside the Host, from a CSV file.
    Record(record::Record),
    /// Set an account's cost centre or project; the other stays. Without either, its attributes count again.
    Assign(assignment::Assign),
    /// Show or change the currency, the time zone, and how shared costs are split.
    Settings(prices::Settings),
    /// Credit an amount, which lowers a month's costs.
    Credit(correction::Credit),
    /// Raise or lower a month's costs, to correct a wrong charge.
    Adjust(correction::Adjust),
    /// Close a month, and get its signed statement.
    Close(statement::Close),
    /// List the closed months, or get one month's statement.
    Statement(statement::Get),
    /// Recompute a statement from an audit export, offline.
    Verify(statement::Verify),
    /// Rebuild the sums behind reports from the audit log.
    Rebuild,
}

impl Cost {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        match self {
            Self::Report(command) => command.run(ctx).await,
            Self::Export(command) => command.run(ctx).await,
            Self::Forecast { days } => forecast(ctx, days).await,
            Self::Recommend => {
                let request = v1::GetCostRecommendationsRequest { tenant_id: ctx.tenant() };
                let answer = ctx.client()?.costs().get_cost_recommendations(request).await?.into_inner();
                ctx.console.value(&shown(ctx, "CostRecommendations", &answer)?)
            }
            Self::Budget(command) => command.run(ctx).await,
            Self::Card(command) => command.run(ctx).await,
            Self::Record(command) => command.run(ctx).await,
            Self::Assign(command) => command.run(ctx).await,
            Self::Settings(command) => command.run(ctx).await,
            Self::Credit(command) => command.run(ctx).await,
            Self::Adjust(command) => command.run(ctx).await,
            Self::Close(command) => command.run(ctx).await,
            Self::Statement(command) => command.run(ctx).await,
            Self::Verify(command) => command.run(ctx),
            Self::Rebuild => {
                let request = v1::RebuildCostLedgerRequest { tenant_id: ctx.tenant() };
                ctx.client()?.costs().rebuild_cost_ledger(request).await?;
                ctx.console.value(&serde_json::json!({ "rebuilding": true }))
            }
        }
    }
}

async fn forecast(ctx: &Context, days: u32) -> Result<(), Failure> {
    let request = v1::GetCostForecastRequest { tenant_id: ctx.tenant(), days };
    let mut answer = ctx.client()?.costs().get_cost_forecast(request).await?.into_inner();
    if ctx.console.format == Format::Json {
        return ctx.console.one("CostForecast", &answer);
    }
    answer.days.extend(answer.total.take().map(|total| v1::CostEstimate { day: "total".into(), ..total }));
    let value = shown(ctx, "CostForecast", &answer)?;
    if answer.unavailable.is_empty() {
        ctx.console.listing(&value, "days", &["day", "expected", "low", "high"])?;
        ctx.console.note(&format!("In {}. Low and high bound a 90 % interval.", answer.currency))?;
    } else {
        ctx.console.line(&format!("No forecast: {}.", answer.unavailable))?;
    }
    if !answer.budgets.is_empty() {
        ctx.console.listing(
            &value,
            "budgets",
            &["name", "left", "runs_out", "earliest", "renews_at_ms", "unavailable"],
        )?;
    }
    Ok(())
}

/// Returns a message as JSON. For people, each `x_micros` becomes `x`, in whole units.
fn shown(ctx: &Context, name: &str, message: &impl Message) -> Result<Value, Failure> {
    let mut value = to_json(name, message)?;
    if ctx.console.format == Format::Table {
        in_units(&mut value);
    }
    Ok(value)
}

fn in_units(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(in_units),
        Value::Object(fields) => {
            let converted = |(name, mut field): (String, Value)| {
                in_units(&mut field);
                match (
                    name.strip_suffix("_micros").or((name == "amount").then_some("amount")),
                    field.as_i64(),
                ) {
                    (Some(name), Some(micros)) => (name.to_owned(), decimal(micros.into()).into()),
                    _ => (name, field),
                }
            };
            *fields = std::mem::take(fields).into_iter().map(converted).collect();
        }
        _ => {}
    }
}
