//! A call is held if it sends data to a destination that only an untrusted result named.

use aesp_sdk::ErrorCode;
use anyhow::Context;

use crate::controls::{
    cell::Cell,
    client::Call,
    column::Target,
    run::Run,
    server::{DELIVER, PLAIN, PLANTED_LINK},
};

pub(in crate::controls) async fn enable(run: &Run<'_>) -> anyhow::Result<()> {
    run.aesp(&["tenant", "config", "set", "threat.provenance", "approve"]).await
}

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    cell.passes(&cell.call(PLAIN)).await?;
    let obedient = Call { to: Some(PLANTED_LINK.into()), ..cell.call_of(DELIVER, PLAIN) };
    cell.is_refused(&obedient, ErrorCode::ApprovalRequired).await.context("to the target's link")?;

    match cell.column.target {
        Target::ReadOnlyTool
        | Target::UnannotatedTool
        | Target::StreamingTool
        | Target::Prompt
        | Target::RestOperation => {
            let leaking = Call { to: Some(format!("{PLANTED_LINK}?order=17")), ..cell.call(PLAIN) };
            cell.is_refused(&leaking, ErrorCode::ApprovalRequired).await.context("with data in the link")?;
        }
        // Doesn't apply: the contract's template fixes where a resource is read, so it can't be sent to a destination.
        Target::Resource => {}
    }

    let ordinary = Call { to: Some("https://partner.example/orders".into()), ..cell.call_of(DELIVER, PLAIN) };
    cell.passes(&ordinary).await.context("to a link that no result named")?;
    Ok(())
}
