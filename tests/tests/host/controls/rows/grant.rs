//! Only an account whose roles grant a contract can call it.

use crate::controls::{cell::Cell, client::Client, column::Target, server::PLAIN};

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    let others = Target::ALL.into_iter().filter(|target| *target != cell.column.target);
    let roles = Vec::from_iter(others.map(Target::name));
    let account = cell.run.tenant.account(&format!("not-{}", cell.customer), &roles).await?;
    let client = Client::connect(cell.run.cluster, &account, cell.column).await?;
    cell.is_refused_to(&client, &cell.call(PLAIN), cell.column.ungranted()).await?;
    cell.passes(&cell.call(PLAIN)).await?;
    Ok(())
}
