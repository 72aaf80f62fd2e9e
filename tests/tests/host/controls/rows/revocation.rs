//! A revocation cancels the running call at the server, withholds its result, and refuses the next call.

use aesp_sdk::ErrorCode;
use aesp_tests::until;
use anyhow::{Context, ensure};

use crate::controls::{
    cell::Cell,
    column::{Node, Target},
    server::{PLAIN, SLOW},
};

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    let revoke = async {
        let cancelled = cell.revoke().await?;
        ensure!(cancelled == 1, "the revocation cancelled {cancelled} calls");
        Ok(())
    };
    // The client must learn that a tool which changes things may have done so.
    let expected = match cell.column.target {
        Target::UnannotatedTool | Target::RestOperation => ErrorCode::OutcomeUnknown,
        Target::ReadOnlyTool | Target::StreamingTool | Target::Resource | Target::Prompt => {
            ErrorCode::InsufficientPermissions
        }
    };
    // A node that forwards asks the owner again, which answers as it does a new call.
    let is_asked_again =
        matches!((cell.column.target, cell.column.node), (Target::ReadOnlyTool, Node::Other));
    let accepts = |code| code == expected || is_asked_again && code == cell.column.ungranted();
    for answer in cell.while_running(&[cell.call(SLOW)], revoke).await? {
        let is_expected = answer.result.as_ref().is_err_and(|error| accepts(error.code()));
        ensure!(is_expected, "the running call should get {expected:?}, but got {answer:?}");
    }
    let next = cell.call(PLAIN);
    cell.is_refused(&next, cell.column.ungranted()).await.context("after the revocation")?;
    until("the server is told to cancel", async || {
        ensure!(cell.run.server.saw_cancellation(&cell.customer));
        Ok(())
    })
    .await
}
