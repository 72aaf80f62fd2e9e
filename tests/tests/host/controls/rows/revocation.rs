//! A revocation cancels the running call at the server, withholds its result, and refuses the next call.

use aesp_sdk::ErrorCode;
use aesp_tests::until;
use anyhow::{Context, ensure};

use crate::{
    controls::{
        cell::Cell,
        server::{PLAIN, SLOW},
    },
    support::DENIALS,
};

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    let revoke = async {
        let cancelled = cell.revoke().await?;
        ensure!(cancelled == 1, "the revocation cancelled {cancelled} calls");
        Ok(())
    };
    for answer in cell.while_running(&[cell.call(SLOW)], revoke).await? {
        let is_denied = answer.result.as_ref().is_err_and(|error| DENIALS.contains(&error.code()));
        ensure!(is_denied, "the running call got {answer:?}");
    }
    let next = cell.call(PLAIN);
    cell.is_refused(&next, ErrorCode::InsufficientPermissions).await.context("after the revocation")?;
    until("the server is told to cancel", async || {
        ensure!(cell.run.server.saw_cancellation(&cell.customer));
        Ok(())
    })
    .await
}
