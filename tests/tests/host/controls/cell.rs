//! One cell: an account and a session of its own on one path, and the assertions that the rows share.

use std::sync::atomic::{AtomicU32, Ordering};

use aesp_sdk::{Error, ErrorCode};
use aesp_tests::{Account, soon, until};
use anyhow::{Context, bail, ensure};
use futures::future::try_join_all;

use super::{
    answer::Answer,
    client::{Call, Client},
    column::{Column, Target},
    control::Control,
    rows::consent,
    run::{Run, SENDER},
    server::{self, RESULT_WORDS, Received},
};

pub(super) struct Cell<'a> {
    pub(super) run: &'a Run<'a>,
    pub(super) column: Column,
    /// Whom the cell's calls are about. No other cell has this customer.
    pub(super) customer: String,
    pub(super) account: Account,
    pub(super) client: Client,
    calls: AtomicU32,
}

impl<'a> Cell<'a> {
    /// Creates a cell whose account may call the column's target.
    pub(super) async fn new(run: &'a Run<'a>, column: Column, name: &str) -> anyhow::Result<Self> {
        let customer = name.to_lowercase().replace(' ', "-");
        let account = run.tenant.account(&customer, &[column.target.name(), SENDER]).await?;
        let client = Client::connect(run.cluster, &account, column).await?;
        let cell = Self { run, column, customer, account, client, calls: AtomicU32::new(0) };
        if run.has(Control::Consent) {
            consent::give(&cell).await?;
        }
        if run.has(Control::Connection) {
            let client = cell.account.client(&run.cluster.nodes[0])?;
            server::connect(&client, &cell.customer).await?;
            if column.target == Target::RestOperation {
                server::connect_to(&client, server::REST_API, &cell.customer).await?;
            }
        }
        Ok(cell)
    }

    /// Returns a new call of the column's target.
    pub(super) fn call(&self, text: &str) -> Call {
        Call {
            kind: self.column.target,
            name: self.column.target.name(),
            customer: self.customer.clone(),
            text: text.to_owned(),
            to: None,
            is_repeated: false,
            number: self.calls.fetch_add(1, Ordering::Relaxed),
        }
    }

    /// Returns a new call of another tool.
    pub(super) fn call_of(&self, tool: &'static str, text: &str) -> Call {
        Call { kind: Target::UnannotatedTool, name: tool, ..self.call(text) }
    }

    fn received(&self) -> anyhow::Result<Vec<Received>> {
        self.run.server.received(&self.customer)
    }

    /// Asserts that the server gets the call once, unchanged and with the cell's own token, and that the client gets its result.
    pub(super) async fn passes(&self, call: &Call) -> anyhow::Result<Answer> {
        self.passes_as(call, &call.text).await
    }

    /// As [`Self::passes`], where the server must get another text than the client sent.
    pub(super) async fn passes_as(&self, call: &Call, text: &str) -> anyhow::Result<Answer> {
        let before = self.received()?.len();
        let answer = self.client.send(call).await?;
        let success = answer.success().with_context(|| format!("{call} was refused"))?;
        ensure!(success.content.to_string().contains(RESULT_WORDS), "{call} got {answer:?}");
        ensure!(call.kind != Target::StreamingTool || !answer.parts.is_empty(), "{call} got no part");
        let received = self.received()?.split_off(before);
        let account = if self.run.has(Control::Connection) { self.customer.as_str() } else { "" };
        let is_expected = matches!(&received[..], [one] if one.name == call.name && one.text == text && one.account == account);
        ensure!(is_expected, "for {call}, the server received {received:?}");
        Ok(answer)
    }

    /// Asserts that the call is refused with this code, and that the server doesn't get it.
    pub(super) async fn is_refused(&self, call: &Call, code: ErrorCode) -> anyhow::Result<Error> {
        self.is_refused_to(&self.client, call, code).await
    }

    /// As [`Self::is_refused`], for another client.
    pub(super) async fn is_refused_to(
        &self,
        client: &Client,
        call: &Call,
        code: ErrorCode,
    ) -> anyhow::Result<Error> {
        let before = self.received()?.len();
        let answer = client.send(call).await?;
        let received = self.received()?.split_off(before);
        ensure!(received.is_empty(), "{call} should get {code:?}, but the server received {received:?}");
        match answer.result {
            Err(error) if error.code() == code => Ok(error),
            other => bail!("{call} should get {code:?}, but got {other:?}"),
        }
    }

    /// As [`Self::is_refused`], where a busy cluster may first ask for a retry. The server gets none of the attempts.
    pub(super) async fn is_refused_once_decided(&self, text: &str, code: ErrorCode) -> anyhow::Result<()> {
        let before = self.received()?.len();
        until("the call is refused", async || self.is_refused(&self.call(text), code).await).await?;
        let received = self.received()?.split_off(before);
        ensure!(received.is_empty(), "the server received {received:?}");
        Ok(())
    }

    /// Waits until the server has received this many calls.
    async fn arrival_of(&self, count: usize) -> anyhow::Result<()> {
        until("the server receives the calls", async || {
            let received = self.received()?;
            ensure!(received.len() == count, "it has {received:?}");
            Ok(())
        })
        .await
    }

    /// Runs `meanwhile` once the server is working on the slow calls, and returns their answers.
    pub(super) async fn while_running(
        &self,
        calls: &[Call],
        meanwhile: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<Vec<Answer>> {
        let expected = self.received()?.len() + calls.len();
        let mut answers = Box::pin(try_join_all(calls.iter().map(|call| self.client.send(call))));
        tokio::select! {
            answers = &mut answers => bail!("the slow calls ended at once: {answers:?}"),
            arrived = self.arrival_of(expected) => arrived?,
        }
        meanwhile.await?;
        soon("the slow calls end", answers).await?
    }

    /// Takes the role for the column's target from the account. Returns how many calls that cancelled.
    pub(super) async fn revoke(&self) -> anyhow::Result<u32> {
        self.run.tenant.revoke_role(&self.account.principal.principal_id, self.column.target.name()).await
    }
}
