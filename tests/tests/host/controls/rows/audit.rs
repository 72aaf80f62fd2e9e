//! An answer names its audit event, and a refusal has one too.

use aesp_sdk::v1::{AuditEvent, Outcome, QueryEventsRequest};
use anyhow::{bail, ensure};

use crate::controls::{
    cell::Cell,
    client::{SEARCHED, TOOLSET},
    column::{Endpoint, Target},
    control::Control,
    server::{ADDRESSES, PLAIN},
};

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    let answer = cell.passes(&cell.call(PLAIN)).await?;
    let event = only_event(cell, "tool.invoke", Outcome::Success).await?;
    ensure!(event.event_id == answer.success()?.event_id, "the answer names another event than {event:?}");
    if cell.run.has(Control::Budget) {
        ensure!(event.metadata.contains_key("charge"), "the event has no charge: {event:?}");
    }
    if cell.run.has(Control::Masking) {
        ensure!(event.metadata.contains_key("result_findings"), "the event has no findings: {event:?}");
        let text = format!("{event:?}");
        ensure!(!ADDRESSES.iter().any(|address| text.contains(address)), "the event has an address: {text}");
    }
    if matches!(cell.column.target, Target::UnannotatedTool | Target::RestOperation) {
        only_event(cell, "tool.intent", Outcome::Success).await?;
    }

    cell.revoke().await?;
    cell.is_refused(&cell.call(PLAIN), cell.column.ungranted()).await?;
    only_event(cell, "tool.invoke", Outcome::Denied).await?;
    Ok(())
}

/// Asserts that the account has one such event, which names the cell's session, target and toolset.
pub(super) async fn only_event(
    cell: &Cell<'_>,
    action: &str,
    outcome: Outcome,
) -> anyhow::Result<AuditEvent> {
    let query = QueryEventsRequest {
        principal_id: cell.account.principal.principal_id.clone(),
        action: action.into(),
        outcome: outcome.into(),
        ..QueryEventsRequest::default()
    };
    let events = cell.run.tenant.events(query).await?;
    let [event] = &events[..] else { bail!("expected one {action} with {outcome:?}, found {events:?}") };
    ensure!(event.session_id == cell.client.session_id, "the event has another session: {event:?}");
    let resource = format!("tool:{}", cell.column.target.name());
    ensure!(event.resource.starts_with(&resource), "the event has another resource: {event:?}");
    let toolset = match cell.column.endpoint {
        Endpoint::McpToolset => Some(TOOLSET),
        Endpoint::McpSearch => Some(SEARCHED),
        Endpoint::McpSession | Endpoint::McpStateless | Endpoint::Rest | Endpoint::Grpc => None,
    };
    ensure!(
        event.metadata.get("toolset").map(String::as_str) == toolset,
        "the event has another toolset: {event:?}"
    );
    Ok(event.clone())
}
