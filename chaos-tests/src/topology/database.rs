//! The nodes' PostgreSQL server, and its standby.

use std::{io, iter, mem, net::IpAddr, os::unix::fs::symlink, path::Path};

use aesp_tests::postgres::{self, Postgres, Setup};
use anyhow::Context;

/// Whether commits wait for the standby.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Replication {
    Synchronous,
    Asynchronous,
}

/// The servers. Dropping it ends them.
pub(crate) struct Database {
    pub(crate) primary: Postgres,
    /// After a failover, the former primary.
    standby: Option<Postgres>,
}

impl Database {
    /// Starts the servers, on loopback unless `host` is given.
    ///
    /// # Errors
    /// When one does not come up.
    pub(super) async fn start(
        host: Option<IpAddr>,
        replication: Option<Replication>,
    ) -> anyhow::Result<Self> {
        let primary = Postgres::with(Setup { host, ..Setup::default() }).await?;
        let standby = match replication {
            Some(Replication::Synchronous) => Some(primary.synchronous_standby().await?),
            Some(Replication::Asynchronous) => Some(primary.standby().await?),
            None => None,
        };
        Ok(Self { primary, standby })
    }

    /// Returns the nodes' `store.path`. It names every server, so a failover changes no configuration.
    pub(super) fn url(&self) -> String {
        let servers = Vec::from_iter(iter::once(&self.primary).chain(&self.standby).map(Postgres::address));
        format!("{}?sslmode=disable&target_session_attrs=read-write", postgres::url_of(&servers))
    }

    /// Cuts the standby off from the primary, once it has all earlier commits.
    ///
    /// # Errors
    /// When there is no standby, or it does not follow.
    pub(crate) async fn detach_standby(&self) -> anyhow::Result<()> {
        let standby = self.standby.as_ref().context("the database has no standby")?;
        standby.catch_up(&self.primary).await?;
        standby.detach().await
    }

    /// Promotes the standby in place of the primary, which must be down.
    ///
    /// # Errors
    /// When there is no standby, or it can't be promoted.
    pub(crate) async fn promote(&mut self) -> anyhow::Result<()> {
        let standby = self.standby.as_mut().context("the database has no standby")?;
        standby.promote().await?;
        mem::swap(&mut self.primary, standby);
        Ok(())
    }

    /// Rebuilds the former primary as a synchronous standby of the present one.
    ///
    /// # Errors
    /// When it does not come up.
    pub(crate) async fn replace_standby(&mut self) -> anyhow::Result<()> {
        let standby = self.standby.as_mut().context("the database has no standby")?;
        standby.follow(&self.primary).await?;
        self.primary.make_synchronous(standby).await
    }

    /// Keeps the servers' data and logs after their end, and links to them from `folder`.
    ///
    /// # Errors
    /// When a link can't be made.
    pub(super) fn keep(&mut self, folder: &Path) -> io::Result<()> {
        for server in iter::once(&mut self.primary).chain(&mut self.standby) {
            let link = folder.join(format!("postgres-{}", server.port()));
            symlink(server.keep(), link)?;
        }
        Ok(())
    }
}

/// Returns why there can be no PostgreSQL here, if so.
pub(crate) fn no_postgres() -> Option<String> {
    postgres::program_folder().err().map(|error| format!("{error:#}"))
}
