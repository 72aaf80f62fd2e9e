//! Each call is charged, and a hard budget refuses the first that it can't cover.

use aesp_sdk::ErrorCode;
use anyhow::ensure;

use crate::controls::{cell::Cell, run::Run, server::PLAIN};

const BUDGET: &str = "allowance";
/// How many calls an account can pay for. No other row's cell needs more.
const CALLS: u32 = 3;

pub(in crate::controls) async fn enable(run: &Run<'_>) -> anyhow::Result<()> {
    let card = run.cluster.site.folder().join(format!("{}.csv", run.tenant.name()));
    std::fs::write(&card, "tool,unit,price\n*,call,1\n")?;
    run.aesp(&["cost", "card", "add", &card.to_string_lossy()]).await?;
    run.aesp(&["cost", "budget", "set", BUDGET, "--for", "principal", "--amount", &CALLS.to_string()]).await
}

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    for _ in 0..CALLS {
        cell.passes(&cell.call(PLAIN)).await?;
    }
    let refusal = cell.is_refused(&cell.call(PLAIN), ErrorCode::QuotaExceeded).await?;
    ensure!(refusal.message().contains(BUDGET), "the refusal doesn't name the budget: {refusal}");
    Ok(())
}
