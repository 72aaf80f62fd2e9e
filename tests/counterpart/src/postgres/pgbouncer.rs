//! PgBouncer in front of a server.

use std::{net::SocketAddr, path::Path};

use anyhow::ensure;

use super::{DATABASE, PASSWORD, Postgres, USER, programs, url_of};
use crate::{Process, reserve_address};

const PROGRAM: &str = "/usr/sbin/pgbouncer";

/// For how long a client keeps one connection to the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PoolMode {
    /// Until it disconnects.
    Session,
    /// For one transaction.
    Transaction,
    /// For one statement.
    Statement,
}

/// A real PgBouncer on loopback, with its defaults. It dies with this value.
pub struct PgBouncer {
    address: SocketAddr,
    _process: Process,
}

impl Postgres {
    /// Starts a PgBouncer in front of this server.
    ///
    /// # Errors
    /// When it is not installed or does not come up.
    pub async fn pgbouncer(&self, mode: PoolMode) -> anyhow::Result<PgBouncer> {
        ensure!(Path::new(PROGRAM).is_file(), "{PROGRAM} is not there: run scripts/install-peers");
        let address = reserve_address()?;
        let mode = match mode {
            PoolMode::Session => "session",
            PoolMode::Transaction => "transaction",
            PoolMode::Statement => "statement",
        };
        let lines = [
            "[databases]".to_owned(),
            format!("{DATABASE} = host={} port={}", self.address().ip(), self.port()),
            "[pgbouncer]".to_owned(),
            format!("listen_addr = {}", address.ip()),
            format!("listen_port = {}", address.port()),
            format!("pool_mode = {mode}"),
            "unix_socket_dir =".to_owned(),
            "auth_type = scram-sha-256".to_owned(),
            "auth_file = pgbouncer.users".to_owned(),
        ];
        let config = self.folder().join(format!("pgbouncer-{}.ini", address.port()));
        programs::write(&config, &(lines.join("\n") + "\n"))?;
        programs::write(&self.folder().join("pgbouncer.users"), &format!("\"{USER}\" \"{PASSWORD}\"\n"))?;
        let mut command = programs::command(Path::new(PROGRAM), self.folder());
        command.arg(&config);
        let mut process = Process::start(command, &config.with_extension("log"))?;
        process.line("PgBouncer is up", |line| line.contains("process up").then_some(())).await?;
        Ok(PgBouncer { address, _process: process })
    }
}

impl PgBouncer {
    /// Returns the URL of the database through it, with the password and no parameters.
    #[must_use]
    pub fn url(&self) -> String {
        url_of(&[self.address])
    }

    /// Returns where it listens.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}
