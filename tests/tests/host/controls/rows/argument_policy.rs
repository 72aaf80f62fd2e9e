//! A policy decides by the value of an argument.

use aesp_sdk::ErrorCode;
use anyhow::ensure;

use crate::controls::{cell::Cell, run::Run, server::PLAIN};

pub(in crate::controls) const FORBIDDEN: &str = "forbidden";
const REASON: &str = "this text is not allowed";

/// Returns a rule that forbids the calls with this text. A resource has the text at the end of its URI.
pub(in crate::controls) fn forbid(text: &str) -> String {
    format!(
        r#"forbid (principal, action == AESP::Action::"tool.invoke", resource) when {{
            (context.arguments.strings.hasTag("/text") && context.arguments.strings.getTag("/text") == "{text}") ||
            (context.arguments.strings.hasTag("/uri") && context.arguments.strings.getTag("/uri") like "*/{text}")
        }};"#
    )
}

pub(in crate::controls) async fn enable(run: &Run<'_>) -> anyhow::Result<()> {
    run.tenant.policy("forbidden-text", &format!("@reason(\"{REASON}\") {}", forbid(FORBIDDEN))).await
}

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    let refusal = cell.is_refused(&cell.call(FORBIDDEN), ErrorCode::PolicyViolation).await?;
    ensure!(refusal.message().contains(REASON), "the refusal lacks the policy's reason: {refusal}");
    cell.passes(&cell.call(PLAIN)).await?;
    Ok(())
}
