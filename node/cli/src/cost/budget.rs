//! Budgets.

use aesp_cost::decimal;
use aesp_node_as_code::budget::Terms;
use aesp_proto::{
    ErrorCode,
    v1::{self, BudgetScope},
};
use clap::Subcommand;
use serde_json::json;

use super::Locale;
use crate::{context::Context, failure::Failure, page::Page};

#[derive(Subcommand, Debug)]
pub(crate) enum Budget {
    /// Create or change a budget. Omitted options stay unchanged. It is in force on every node when the command returns.
    Set {
        /// The budget's name.
        name: String,
        #[command(flatten)]
        terms: Terms,
    },
    /// List budgets with what their current period has cost.
    List {
        /// Only this budget.
        name: Option<String>,
        /// Whose spend to show, of a budget for each principal, tool, cost centre, project or session.
        #[arg(long, requires = "name")]
        target: Option<String>,
        #[command(flatten)]
        page: Page,
    },
    /// Show a budget with what its current period has cost.
    Show {
        /// The budget's name.
        name: String,
        /// Whose spend to show, of a budget for each principal, tool, cost centre, project or session.
        #[arg(long)]
        target: Option<String>,
    },
    /// Delete a budget.
    Delete {
        /// The budget's name.
        name: String,
    },
}

impl Budget {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let client = ctx.client()?;
        let tenant_id = ctx.tenant();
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
                let replace = before.is_some();
                let locale = Locale::of(&client, ctx.tenant()).await?;
                let budget = Some(terms.over(&name, before, &locale)?);
                client.costs().create_budget(v1::CreateBudgetRequest { tenant_id, budget, replace }).await?;
            }
            Self::List { name, target, page } => {
                listing.name = name.unwrap_or_default();
                listing.target = target.unwrap_or_default();
                listing.page = page.into();
            }
            Self::Show { name, target } => {
                listing.name = name;
                listing.target = target.unwrap_or_default();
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
        if answer.budgets.iter().any(|status| status.held_micros > 0) {
            ctx.warnings
                .show("calls without an outcome hold a part of a budget; list them: aesp session open-calls");
        }
        let row = |status: &v1::BudgetStatus| {
            let budget = status.budget.clone().unwrap_or_default();
            let terms = Terms::of(&budget);
            let spent = (!status.state.is_empty()).then(|| decimal(status.spent_micros.into()));
            let held = spent.is_some().then(|| decimal(status.held_micros.into()));
            let is_for_one_principal = budget.scope() == BudgetScope::Principal && !budget.target.is_empty();
            let scope = if is_for_one_principal { None } else { terms.scope };
            json!({
                "name": budget.name, "for": scope.unwrap_or(budget.target), "period": terms.period, "mode": terms.mode, "amount": terms.amount,
                "currency": budget.currency, "spent": spent, "held": held, "state": status.state,
                "alert": terms.alert, "renews_at_ms": status.renews_at_ms,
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
                "held",
                "state",
                "alert",
                "renews_at_ms",
            ],
        )
    }
}
