//! Standbys, their promotion, and copies of a server.

use std::fs;

use anyhow::ensure;

use super::{Postgres, programs::output_of};

impl Postgres {
    /// Starts an asynchronous standby of this server, on another port. It has everything that was committed before.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn standby(&self) -> anyhow::Result<Self> {
        let mut standby = Self::without_data(self.address().ip())?;
        standby.follow(self).await?;
        Ok(standby)
    }

    /// Starts a standby that every commit of this server waits for.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn synchronous_standby(&self) -> anyhow::Result<Self> {
        let standby = self.standby().await?;
        self.make_synchronous(&standby).await?;
        Ok(standby)
    }

    /// Discards this server's data, and starts it at its address as an asynchronous standby of `primary`.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn follow(&mut self, primary: &Self) -> anyhow::Result<()> {
        self.load_backup(primary).await?;
        let socket = format!("host={} port={}", primary.folder().display(), primary.port());
        let conninfo = format!("{socket} user=postgres application_name={}", self.standby_name());
        self.configure(&format!("primary_conninfo = '{conninfo}'"))?;
        self.write("standby.signal", "")?;
        self.restart().await?;
        primary.wait_until(&self.is_listed("state = 'streaming'")).await?;
        self.catch_up(primary).await
    }

    /// Makes every commit of this server wait for a standby. On return, the standby also has all earlier commits.
    ///
    /// # Errors
    /// When the standby doesn't follow this server.
    pub async fn make_synchronous(&self, standby: &Self) -> anyhow::Result<()> {
        self.set("synchronous_standby_names", &standby.standby_name()).await?;
        self.wait_until(&standby.is_listed("sync_state = 'sync'")).await?;
        // Commits begin to wait only when the checkpointer has read the setting, which it does before its next checkpoint.
        self.sql("CHECKPOINT").await?;
        standby.catch_up(self).await
    }

    /// Waits until this standby has replayed all that `primary` has committed by now.
    ///
    /// # Errors
    /// When it doesn't within the deadline.
    pub async fn catch_up(&self, primary: &Self) -> anyhow::Result<()> {
        // A flush may end within a record, and replay stops before that one. The end of a new record is always reached.
        let record = "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'catch-up', '')";
        let position = primary.sql(record).await?;
        self.wait_until(&format!("SELECT pg_last_wal_replay_lsn() >= '{position}'")).await
    }

    /// Cuts this standby off from its primary. It gets none of the later commits.
    ///
    /// # Errors
    /// When it is down.
    pub async fn detach(&self) -> anyhow::Result<()> {
        self.set("primary_conninfo", "").await?;
        self.wait_until("SELECT count(*) = 0 FROM pg_stat_activity WHERE backend_type = 'walreceiver'").await
    }

    /// Promotes this standby, and waits until it accepts writes. It has no synchronous standby.
    ///
    /// # Errors
    /// When it is no standby.
    pub async fn promote(&self) -> anyhow::Result<()> {
        ensure!(
            self.sql("SELECT pg_promote()").await? == "t",
            "the standby was not promoted:\n{}",
            self.log()
        );
        Ok(())
    }

    /// Stops this server, and replaces its data with a base backup of `source`. [`Postgres::restart`] starts it as a primary.
    ///
    /// # Errors
    /// When the backup fails.
    pub async fn load_backup(&mut self, source: &Self) -> anyhow::Result<()> {
        self.stop().await?;
        if self.data().exists() {
            fs::remove_dir_all(self.data())?;
        }
        let mut backup = source.command("pg_basebackup");
        backup.args(["--checkpoint=fast", "--no-sync", "--no-manifest", "--pgdata"]).arg(self.data());
        Box::pin(output_of(backup)).await?;
        self.configure("synchronous_standby_names = ''")
    }

    /// Adds a line to `postgresql.auto.conf`, which overrides all earlier ones from the next start.
    ///
    /// # Errors
    /// When the server has no data directory.
    pub fn configure(&self, line: &str) -> anyhow::Result<()> {
        let earlier = fs::read_to_string(self.data().join("postgresql.auto.conf"))?;
        self.write("postgresql.auto.conf", &format!("{earlier}{line}\n"))
    }

    fn standby_name(&self) -> String {
        format!("standby_{}", self.port())
    }

    /// Returns the query that tells whether a primary lists this standby with a condition.
    fn is_listed(&self, condition: &str) -> String {
        let name = self.standby_name();
        format!(
            "SELECT count(*) = 1 FROM pg_stat_replication WHERE application_name = '{name}' AND {condition}"
        )
    }
}
