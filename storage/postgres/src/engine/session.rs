//! One connection, and the procedures that are called on it.

use std::{collections::HashMap, time::Duration};

use tokio::time::timeout;
use tokio_postgres::{AsyncMessage, Client, Row, Statement, types::ToSql};
use tokio_util::sync::CancellationToken;

use super::failure::Failure;
use crate::{
    Connection, PostgresOptions,
    connect::{Purpose, connect_for},
};

/// How long a short statement may take. It is more than the server's limits in `session.sql`.
const ANSWER_TIME: Duration = Duration::from_secs(3);
/// How long a statement may take that removes many rows or waits for a standby. It is more than [`LONG_STATEMENTS`].
const LONG_ANSWER_TIME: Duration = Duration::from_secs(65);
const LONG_STATEMENTS: &str = "SET statement_timeout = '60s'";
/// The function of PostgreSQL that warns of a cancelled wait for a standby. Unlike the message, it is never translated.
const STANDBY_WAIT: &str = "SyncRepWaitForLSN";

pub(super) type Argument<'a> = &'a (dyn ToSql + Sync);

/// A procedure in `sql/`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Procedure {
    Get,
    Range,
    Watch,
    Commit,
    Confirm,
    Prune,
    RecordLoss,
    Accept,
    Replace,
    Probe,
}

impl Procedure {
    /// Returns its label in the metrics.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Get => "get",
            Self::Range => "range",
            Self::Watch => "watch",
            Self::Commit => "commit",
            Self::Confirm => "confirm",
            Self::Prune => "prune",
            Self::RecordLoss => "record_loss",
            Self::Accept => "accept",
            Self::Replace => "replace",
            Self::Probe => "probe",
        }
    }

    /// Each `NULL` stands for a result.
    fn call(self) -> &'static str {
        match self {
            Self::Get => "CALL aesp_get($1, $2, $3, $4, $5, NULL, NULL, NULL, NULL)",
            Self::Range => "CALL aesp_range($1, $2, $3, $4, $5, $6, $7, $8, $9, NULL, NULL, NULL, NULL)",
            Self::Watch => "CALL aesp_watch($1, $2, $3, $4, $5, NULL, NULL, NULL, NULL, NULL)",
            Self::Commit => {
                "CALL aesp_commit($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, NULL, NULL, NULL, NULL)"
            }
            Self::Confirm => "CALL aesp_confirm($1)",
            Self::Prune => "CALL aesp_prune($1)",
            Self::RecordLoss => "CALL aesp_record_loss($1, $2, $3)",
            Self::Accept => "CALL aesp_accept()",
            Self::Replace => "CALL aesp_replace($1)",
            Self::Probe => "CALL aesp_probe()",
        }
    }

    fn answer_time(self) -> Duration {
        if matches!(self, Self::Commit | Self::Prune) { LONG_ANSWER_TIME } else { ANSWER_TIME }
    }
}

pub(super) struct Session {
    connection: Connection,
    prepared: HashMap<Procedure, Statement>,
    /// Shared by the sessions of one server. When one breaks, falls silent or finds the database replaced, all are given up, so a
    /// failover costs one timeout.
    generation: CancellationToken,
}

impl Session {
    /// Connects. Statements have a short time limit until [`allow_long_statements`](Self::allow_long_statements).
    pub(super) async fn open(
        options: &PostgresOptions,
        purpose: Purpose,
        generation: CancellationToken,
    ) -> Result<Self, Failure> {
        let connection = Box::pin(connect_for(options, purpose)).await.map_err(Failure::Connect)?;
        let session = Self { connection, prepared: HashMap::new(), generation };
        session.execute(include_str!("sql/session.sql")).await?;
        Ok(session)
    }

    pub(super) async fn allow_long_statements(&self) -> Result<(), Failure> {
        self.execute(LONG_STATEMENTS).await
    }

    pub(super) fn client(&self) -> &Client {
        &self.connection.client
    }

    pub(super) fn is_usable(&self) -> bool {
        !self.client().is_closed() && !self.generation.is_cancelled()
    }

    /// Runs statements in the simple protocol.
    pub(super) async fn execute(&self, statements: &str) -> Result<(), Failure> {
        self.ask(self.client().batch_execute(statements)).await
    }

    /// Calls a procedure, and returns its results if it has any. Earlier notices and notifications are discarded.
    pub(super) async fn call(
        &mut self,
        procedure: Procedure,
        arguments: &[Argument<'_>],
    ) -> Result<Option<Row>, Failure> {
        while self.connection.messages.try_recv().is_ok() {}
        if !self.prepared.contains_key(&procedure) {
            self.prepare(procedure).await?;
        }
        let answer = self.client().query_opt(&self.prepared[&procedure], arguments);
        self.ask_within(procedure.answer_time(), answer).await
    }

    async fn prepare(&mut self, procedure: Procedure) -> Result<(), Failure> {
        let statement = self.ask(self.client().prepare(procedure.call())).await?;
        self.prepared.insert(procedure, statement);
        Ok(())
    }

    /// Fails if the last call committed on the primary, but its wait for a synchronous standby was cancelled.
    pub(super) fn ensure_replicated(&mut self) -> Result<(), Failure> {
        while let Ok(message) = self.connection.messages.try_recv() {
            if matches!(message, AsyncMessage::Notice(notice) if notice.routine() == Some(STANDBY_WAIT)) {
                return Err(Failure::Unreplicated);
            }
        }
        Ok(())
    }

    /// Waits for a message that has arrived since the last call began, or for the end of the connection.
    pub(super) async fn notified(&mut self) {
        self.connection.messages.recv().await;
    }

    /// Waits for the answer to a short statement of [`client`](Self::client).
    pub(super) async fn ask<T>(
        &self,
        answer: impl Future<Output = Result<T, tokio_postgres::Error>>,
    ) -> Result<T, Failure> {
        self.ask_within(ANSWER_TIME, answer).await
    }

    pub(super) async fn ask_within<T>(
        &self,
        limit: Duration,
        answer: impl Future<Output = Result<T, tokio_postgres::Error>>,
    ) -> Result<T, Failure> {
        let failure = tokio::select! {
            biased;
            answered = timeout(limit, answer) => match answered {
                Ok(Ok(value)) => return Ok(value),
                Ok(Err(error)) => Failure::from(error),
                Err(_) => Failure::Silent(limit),
            },
            () = self.generation.cancelled() => Failure::Retired,
        };
        if matches!(failure, Failure::Broken(_) | Failure::Silent(_) | Failure::Replaced) {
            self.generation.cancel();
        }
        Err(failure)
    }
}
