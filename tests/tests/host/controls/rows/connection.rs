//! A call needs its caller's own connection, names it in its event, and ends with it.

use aesp_sdk::{
    ErrorCode,
    v1::{DeleteConnectionRequest, Outcome},
};
use anyhow::{Context, ensure};

use super::audit::only_event;
use crate::controls::{
    cell::Cell,
    column::{Node, Target},
    server::{PLAIN, SLOW, follow_link},
};

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    let client = cell.account.client(&cell.run.cluster.nodes[2])?;
    let delete = async {
        let request =
            DeleteConnectionRequest { server: cell.column.target.server().into(), ..Default::default() };
        client.connections().delete_connection(request).await?;
        Ok(())
    };
    let expected = match (cell.column.target, cell.column.node) {
        (Target::UnannotatedTool | Target::RestOperation, _) => ErrorCode::OutcomeUnknown,
        (_, Node::Owner) | (Target::StreamingTool, _) => ErrorCode::InsufficientPermissions,
        // A node that forwards asks the owner again once permissions have changed.
        (_, Node::Other) => ErrorCode::ConnectionRequired,
    };
    for answer in cell.while_running(&[cell.call(SLOW)], delete).await? {
        let is_expected = answer.result.as_ref().is_err_and(|error| error.code() == expected);
        ensure!(is_expected, "the running call should get {expected:?}, but got {answer:?}");
    }

    // The administrator and other accounts are connected.
    let call = cell.call(PLAIN);
    let refusal = cell.is_refused(&call, ErrorCode::ConnectionRequired).await?;
    let link = refusal.told("url").context("the refusal has no link")?;
    let connection = follow_link(&client, link, &cell.customer).await?;
    cell.passes(&call).await.context("after the consent")?;
    let event = only_event(cell, "tool.invoke", Outcome::Success).await?;
    ensure!(event.metadata.get("connection") == Some(&connection.id), "{event:?} should name {connection:?}");
    Ok(())
}
