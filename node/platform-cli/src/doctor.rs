//! `aesp doctor`: checks a node's set-up end to end, and says what to do. It only reads.

mod check;
mod cluster;
mod components;
mod host;
mod identity;
mod local;
mod servers;

use serde_json::json;

use self::check::Status;
use super::{console::Format, context::Context, failure::Failure};

/// Runs every check and prints the results. Fails if a check failed.
pub async fn run(ctx: &Context) -> Result<(), Failure> {
    let mut checks = Box::pin(local::checks(ctx)).await;
    checks.extend(Box::pin(host::checks(ctx)).await);
    match ctx.console.format {
        Format::Json => ctx.console.value(&json!({ "checks": checks }))?,
        Format::Table => ctx.console.line(&check::table(&checks))?,
    }
    let with = |status| checks.iter().filter(move |check| check.status == status);
    let failed: Vec<_> = with(Status::Failed).map(|check| check.name.as_str()).collect();
    ctx.console.note(&format!(
        "\nok: {}, warning: {}, failed: {}, skipped: {}",
        with(Status::Ok).count(),
        with(Status::Warning).count(),
        failed.len(),
        with(Status::Skipped).count()
    ))?;
    if failed.is_empty() {
        return Ok(());
    }
    let message = format!("failed checks: {}", failed.join(", "));
    Err(Failure::local(message, "follow each remedy, then: aesp doctor"))
}
