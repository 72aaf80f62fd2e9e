//! Kills and partitions while the load uses up a hard budget.

use std::time::Duration;

use tokio::time::Instant;

use super::{
    field::Field,
    plays::{Cut, kill_node, partition},
};
use crate::{
    check::{Invariant, Violation},
    tools::Tool,
    workload::{Spending, Standing},
};

/// Has room for a partition and a kill in each half.
const SHORTEST: Duration = Duration::from_secs(24);

/// Grants the budget in two parts, sized by the load's rate so that the second ends at about two thirds of the time.
pub(super) async fn play(field: &mut Field<'_>) -> anyhow::Result<()> {
    let access = field.topology.access().clone();
    let begun = Instant::now();
    let length = field.length.max(SHORTEST);
    let spending = Spending { access: &access, ground: field.ground };
    let (before, _) = field.recorder.counts();
    field.pause(1_000, 1_000).await;
    let mean_price = Tool::ALL.map(Tool::price_micros).iter().sum::<i64>() / 3;
    // What the whole time would cost if the faults halved the rate.
    let whole = i64::try_from((field.recorder.counts().0 - before) * length.as_secs())? * mean_price / 2;
    for (part, end) in [(whole / 2, length / 2), (whole / 6, length)] {
        let Standing { amount, spent, .. } = spending.standing().await?;
        if spent > amount {
            field.violations.push(Violation::new(Invariant::B1, format!("{spent} of {amount} were spent")));
        }
        let raised = (spent + part).max(amount + mean_price);
        field.note(format!("the budget is raised to {raised}; {spent} of {amount} are spent"));
        spending.set_amount(raised).await?;
        loop {
            let victim = field.pick(field.topology.nodes.len());
            kill_node(field, victim).await?;
            partition(field, Cut::BothWays).await?;
            if begun.elapsed() >= end.mul_f64(0.9) {
                break;
            }
        }
    }
    field.measure("budget_left_micros", spending.standing().await?.left() as f64);
    // A second round would raise the budget again.
    field.until = Instant::now();
    Ok(())
}
