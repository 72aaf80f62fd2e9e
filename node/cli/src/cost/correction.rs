//! Credits and adjustments.

use aesp_cost::parse_amount;
use aesp_proto::v1;
use clap::Args;

use super::{Locale, shown};
use crate::{context::Context, failure::Failure};

#[derive(Args, Debug)]
pub(crate) struct Credit {
    /// How much less is due, such as 12.50.
    #[arg(allow_hyphen_values = true)]
    amount: String,
    #[command(flatten)]
    details: Details,
}

#[derive(Args, Debug)]
pub(crate) struct Adjust {
    /// How much more is due, such as 12.50, or less, such as -12.50.
    #[arg(allow_hyphen_values = true)]
    amount: String,
    #[command(flatten)]
    details: Details,
}

#[derive(Args, Debug)]
struct Details {
    /// Why. Statements and exports show it for ever, so name no person.
    #[arg(long)]
    reason: String,
    /// The month that it concerns, such as 2026-11. If that is closed, it is booked in the first open one [default: this month].
    #[arg(long)]
    month: Option<String>,
    /// The cost centre whose costs change.
    #[arg(long, value_name = "NAME")]
    cost_center: Option<String>,
    /// The project whose costs change.
    #[arg(long, value_name = "NAME")]
    project: Option<String>,
    /// The tool whose costs change.
    #[arg(long, value_name = "NAME")]
    tool: Option<String>,
    /// The account whose costs change, by name or id.
    #[arg(long, value_name = "ACCOUNT")]
    principal: Option<String>,
    /// An idempotency key, such as a ticket's number. Without one, the same correction is made once.
    #[arg(long)]
    key: Option<String>,
}

/// Returns an amount without its minus sign, if it has one.
fn without_minus(amount: &str) -> Option<&str> {
    amount.trim().strip_prefix(['-', '−'])
}

impl Credit {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        if without_minus(&self.amount).is_some() {
            let remedy = "leave the sign out; to raise the costs: aesp cost adjust --help";
            return Err(Failure::usage("a credit lowers the costs, and its amount has no sign", remedy));
        }
        self.details.send(ctx, "credit", -1, &self.amount).await
    }
}

impl Adjust {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        match without_minus(&self.amount) {
            Some(size) => self.details.send(ctx, "adjustment", -1, size).await,
            None => self.details.send(ctx, "adjustment", 1, &self.amount).await,
        }
    }
}

impl Details {
    async fn send(self, ctx: &Context, category: &str, sign: i64, size: &str) -> Result<(), Failure> {
        let client = ctx.client()?;
        let locale = Locale::of(&client, ctx.tenant()).await?;
        let size = parse_amount(size, &locale.currency, false)
            .map_err(|why| Failure::usage(why, "write the amount like 1234.50"))?;
        if let Some(month) = &self.month {
            // On the wire, an empty month is this one.
            locale.zone.month(month)?;
        }
        let correction = v1::CostCorrection {
            category: category.to_owned(),
            cost_micros: sign * size,
            reason: self.reason,
            period: self.month.unwrap_or_default(),
            cost_center: self.cost_center.unwrap_or_default(),
            project: self.project.unwrap_or_default(),
            tool: self.tool.unwrap_or_default(),
            principal_id: self.principal.unwrap_or_default(),
            currency: locale.currency,
        };
        let request = v1::CreateCostCorrectionRequest {
            tenant_id: ctx.tenant(),
            correction: Some(correction),
            idempotency_key: self.key.unwrap_or_default(),
        };
        let answer = client.costs().create_cost_correction(request).await?.into_inner();
        ctx.console.value(&shown(ctx, "CreateCostCorrectionResponse", &answer)?)?;
        if answer.replayed {
            ctx.console.note("This correction was made before. To make it once more, give a new --key.")?;
        }
        Ok(())
    }
}
