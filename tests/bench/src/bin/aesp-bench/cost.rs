//! Calls a second of a tenant with a rate card and a hard budget, against one without, on the same node and Runtime.

use std::time::Duration;

use aesp_sdk::{
    Client,
    v1::{BudgetDefinition, CreateBudgetRequest, CreateRateCardRequest, ListBudgetsRequest, Rate, RateCard},
};
use aesp_tests::{Host, Worker, echo, platform};
use anyhow::{Context, ensure};
use serde_json::{Value, json};

use crate::{governed::HOUR, load};

const PRICE_MICROS: u32 = 1_000;
/// A billion calls: the budget never refuses.
const AMOUNT_MICROS: i64 = 1_000_000_000_000;

/// Measures both tenants in each round, and returns the rates with the median of the rounds' ratios.
pub(crate) async fn measure(length: Duration, rounds: usize) -> anyhow::Result<Value> {
    let host = Host::start().await?;
    let administrator = host.administrator()?;
    let plain = platform::create_tenant(&administrator, "plain").await?;
    let priced = platform::create_tenant(&administrator, "priced").await?;
    let mut costs = administrator.costs();
    let tenant_id = priced.id().to_owned();
    charge(&administrator, &tenant_id).await?;

    let mut sessions = Vec::new();
    for tenant in [&plain, &priced] {
        tenant.offer(echo()).await?;
        tenant.role("caller", &["*"]).await?;
        let client = tenant.account("load", &["caller"]).await?.client(&host)?;
        sessions.push(client.session(HOUR).await?);
    }
    let certificate = platform::register(&host, "worker", &[&plain, &priced]).await?;
    let runtime = Worker::builder(&host, "worker", &certificate)?.concurrency(4_096);
    let _worker = Worker::start(runtime.tool("echo", async |_, args| Ok(args))).await?;

    let args = json!({ "text": "x".repeat(245) });
    let sessions = sessions.try_into().ok().context("there are two tenants")?;
    let (calls, figures) = load::compare(sessions, &args, length, rounds, "prices and a hard budget").await?;
    let listed = costs.list_budgets(ListBudgetsRequest { tenant_id, ..Default::default() }).await?;
    let spent = listed.into_inner().budgets.pop().context("the budget is gone")?.spent_micros;
    let due = i64::try_from(calls * u64::from(PRICE_MICROS))?;
    ensure!(spent == due, "the calls cost {due} micro-units, and the budget counts {spent}");
    Ok(figures)
}

/// Gives `echo` a price, and the tenant a hard budget.
pub(crate) async fn charge(administrator: &Client, tenant_id: &str) -> anyhow::Result<()> {
    let mut costs = administrator.costs();
    let rate = Rate {
        tool: "echo".into(),
        unit: "call".into(),
        price_micros: PRICE_MICROS.into(),
        ..Rate::default()
    };
    let card = Some(RateCard { rates: vec![rate], ..RateCard::default() });
    costs.create_rate_card(CreateRateCardRequest { tenant_id: tenant_id.into(), card }).await?;
    let budget = BudgetDefinition {
        name: "bench".into(),
        amount: AMOUNT_MICROS,
        auto_shutdown: true,
        ..Default::default()
    };
    costs
        .create_budget(CreateBudgetRequest {
            tenant_id: tenant_id.into(),
            budget: Some(budget),
            replace: false,
        })
        .await?;
    Ok(())
}
