//! One server: its start, its settings, and its end.

use std::{
    fs,
    net::{IpAddr, Ipv4Addr, SocketAddr},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, ensure};
use rustix::process::Signal;
use tempfile::TempDir;
use tokio::{process::Command, time::sleep};

use super::{
    children,
    programs::{self, output_of},
    template,
};
use crate::{Process, reserve_port, soon};

/// The role that owns [`DATABASE`]. It is no superuser.
pub const USER: &str = "aesp";
/// The password of [`USER`]. It needs no escape in a URL.
pub const PASSWORD: &str = "database-password-7f3a91";
/// The database, which is empty at first.
pub const DATABASE: &str = "aesp";

/// Keeps shared memory out of `/dev/shm`, where a killed server would leave it, and keeps enough WAL for a new standby.
const SETTINGS: &str = "dynamic_shared_memory_type = mmap\nwal_keep_size = 128MB\n";
/// [`Postgres::sql`] and standbys rely on these lines of `pg_hba.conf`.
const SUPERUSER_RULES: &str = "local all postgres trust\nlocal replication postgres trust\n";
const RULES: &str = "local all all trust\nhost all all all scram-sha-256";
const POLL: Duration = Duration::from_millis(20);

/// How a server differs from the usual one.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    /// Lines for `postgresql.conf`, such as `max_connections = 20`.
    pub settings: Vec<String>,
    /// Where it listens, if not on 127.0.0.1.
    pub host: Option<IpAddr>,
    /// Whether it gets a system identifier of its own, which takes a second. All others share the template's.
    pub own_identifier: bool,
}

/// A real PostgreSQL server in a temporary folder. It ends with this value.
pub struct Postgres {
    process: Option<Process>,
    programs: PathBuf,
    address: SocketAddr,
    folder: TempDir,
}

impl Postgres {
    /// Starts one on loopback.
    ///
    /// # Errors
    /// When it is not installed or does not come up.
    pub async fn start() -> anyhow::Result<Self> {
        Self::with(Setup::default()).await
    }

    /// Starts one that differs from the usual.
    ///
    /// # Errors
    /// As [`Postgres::start`].
    pub async fn with(setup: Setup) -> anyhow::Result<Self> {
        let mut server = Self::without_data(setup.host.unwrap_or(Ipv4Addr::LOCALHOST.into()))?;
        if setup.own_identifier {
            Box::pin(template::initialise(&server)).await?;
        } else {
            Box::pin(template::instantiate(&server)).await?;
        }
        server.write("postgresql.conf", &format!("{SETTINGS}{}\n", setup.settings.join("\n")))?;
        server.write_rules(RULES)?;
        server.restart().await?;
        Ok(server)
    }

    /// Reserves a folder and a port, and starts nothing. Fill [`Postgres::data`], then call [`Postgres::restart`].
    ///
    /// # Errors
    /// When PostgreSQL is not installed.
    pub fn without_data(host: IpAddr) -> anyhow::Result<Self> {
        // Whoever reaches the socket is the superuser.
        let private = fs::Permissions::from_mode(0o700);
        let folder = tempfile::Builder::new().prefix("aesp-postgres-").permissions(private).tempdir()?;
        programs::give(folder.path())?;
        let address = SocketAddr::new(host, reserve_port()?);
        Ok(Self { process: None, programs: programs::program_folder()?, address, folder })
    }

    /// Returns `postgres://USER:PASSWORD@HOST:PORT/DATABASE`, with no parameters.
    #[must_use]
    pub fn url(&self) -> String {
        url_of(&[self.address])
    }

    /// Returns the same without the password.
    #[must_use]
    pub fn url_without_password(&self) -> String {
        format!("postgres://{USER}@{}/{DATABASE}", self.address)
    }

    /// Returns where it listens. A restart keeps the address.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the port that it listens on.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.address.port()
    }

    /// Returns the folder with its Unix socket, its log and its data directory. The server's user can write there.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns its data directory.
    #[must_use]
    pub fn data(&self) -> PathBuf {
        self.folder().join("data")
    }

    /// Keeps its folder after its end, and returns it.
    pub fn keep(&mut self) -> &Path {
        self.folder.disable_cleanup(true);
        self.folder.path()
    }

    /// Returns what it has logged in all its runs.
    #[must_use]
    pub fn log(&self) -> String {
        fs::read_to_string(self.folder().join("postgres.log")).unwrap_or_default()
    }

    /// Returns the processor time that its processes have used since its last start.
    #[must_use]
    pub fn processor_time(&self) -> Duration {
        self.process.as_ref().map(|process| children::processor_time(process.id())).unwrap_or_default()
    }

    /// Returns one of PostgreSQL's programs, such as `pg_dump`. It runs as the server's user in [`Postgres::folder`], and connects
    /// to [`DATABASE`] as the superuser.
    #[must_use]
    pub fn command(&self, program: &str) -> Command {
        let mut command = programs::command(&self.programs.join(program), self.folder());
        command
            .env("PGDATA", self.data())
            .env("PGHOST", self.folder())
            .env("PGPORT", self.port().to_string());
        command.env("PGUSER", "postgres").env("PGDATABASE", DATABASE);
        command
    }

    /// Runs SQL in [`DATABASE`] as the superuser. Returns a line for each row, with `|` between the columns.
    ///
    /// # Errors
    /// The server's.
    pub async fn sql(&self, sql: &str) -> anyhow::Result<String> {
        let mut psql = self.command("psql");
        psql.args(["--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--command", sql]);
        Box::pin(output_of(psql)).await
    }

    /// Repeats a query until it returns one row with `true`.
    ///
    /// # Errors
    /// When it fails, or isn't true within the deadline.
    pub async fn wait_until(&self, query: &str) -> anyhow::Result<()> {
        let waiting = async {
            while self.sql(query).await? != "t" {
                sleep(POLL).await;
            }
            anyhow::Ok(())
        };
        soon(query, waiting).await?
    }

    /// Changes a setting with `ALTER SYSTEM`, and reloads. New connections have it at once; some settings need a restart.
    ///
    /// # Errors
    /// When the server refuses it.
    pub async fn set(&self, name: &str, value: &str) -> anyhow::Result<()> {
        self.sql(&format!("ALTER SYSTEM SET {name} = '{}'", value.replace('\'', "''"))).await?;
        self.reload().await
    }

    /// Replaces the lines of `pg_hba.conf`, and reloads. The superuser keeps the Unix socket.
    ///
    /// # Errors
    /// When the server is down.
    pub async fn authenticate(&self, rules: &str) -> anyhow::Result<()> {
        self.write_rules(rules)?;
        self.reload().await
    }

    fn write_rules(&self, rules: &str) -> anyhow::Result<()> {
        self.write("pg_hba.conf", &format!("{SUPERUSER_RULES}{rules}\n"))
    }

    async fn reload(&self) -> anyhow::Result<()> {
        self.sql("SELECT pg_reload_conf()").await.map(drop)
    }

    /// Writes a file into its data directory.
    ///
    /// # Errors
    /// When it can't be written.
    pub fn write(&self, name: &str, contents: &str) -> anyhow::Result<()> {
        programs::write(&self.data().join(name), contents)
    }

    /// Returns whether it was started, and has been neither stopped nor killed since.
    #[must_use]
    pub fn is_running(&self) -> bool {
        self.process.is_some()
    }

    /// Stops it if it runs, and starts it on the same data and address. Returns when it accepts connections.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn restart(&mut self) -> anyhow::Result<()> {
        self.stop().await?;
        let mut postgres = self.command("postgres");
        postgres.arg("-h").arg(self.address.ip().to_string()).arg("-k").arg(self.folder());
        let mut process = Process::start(postgres, &self.folder().join("postgres.log"))?;
        let is_ready = |line: &str| line.contains("database system is ready to accept").then_some(());
        Box::pin(process.line("PostgreSQL accepts connections", is_ready)).await?;
        self.process = Some(process);
        Ok(())
    }

    /// Shuts it down in order, in PostgreSQL's fast mode. One that is down stays down.
    ///
    /// # Errors
    /// When it does not end.
    pub async fn stop(&mut self) -> anyhow::Result<()> {
        self.thaw();
        let Some(mut process) = self.process.take() else { return Ok(()) };
        let status = process.end_with(Signal::INT).await?;
        ensure!(status.success(), "PostgreSQL ended with {status}:\n{}", self.log());
        Ok(())
    }

    /// Kills all its processes, as a crash would. One that is down stays down.
    ///
    /// # Errors
    /// When they do not end.
    pub async fn kill(&mut self) -> anyhow::Result<()> {
        self.freeze();
        let Some(mut process) = self.process.take() else { return Ok(()) };
        let id = process.id();
        // The next start fails while any of them still has the shared memory.
        let killing = async {
            while children::signal(id, Signal::KILL) > 0 {
                sleep(POLL).await;
            }
        };
        soon("PostgreSQL's processes are gone", killing).await?;
        process.kill().await?;
        self.remove_shared_memory().await
    }

    /// Removes the System V segment that a killed server leaves. The seventh line of its lock file has the key and the id.
    async fn remove_shared_memory(&self) -> anyhow::Result<()> {
        let lock = fs::read_to_string(self.data().join("postmaster.pid"))?;
        let id = lock.lines().nth(6).and_then(|line| line.split_whitespace().nth(1));
        let mut ipcrm = Command::new("ipcrm");
        ipcrm.arg("-m").arg(id.context("postmaster.pid names no shared memory")?);
        Box::pin(output_of(ipcrm)).await.map(drop)
    }

    /// Stops all its processes where they stand, until [`Postgres::thaw`]. Connections stay open, and nothing is answered.
    pub fn freeze(&self) {
        if let Some(process) = &self.process {
            process.freeze();
            children::signal(process.id(), Signal::STOP);
        }
    }

    /// Lets it go on after [`Postgres::freeze`].
    pub fn thaw(&self) {
        if let Some(process) = &self.process {
            children::signal(process.id(), Signal::CONT);
            process.thaw();
        }
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        self.thaw();
        // PostgreSQL's immediate shutdown ends the children and frees the shared memory. Only then can the folder go.
        if let Some(process) = &mut self.process {
            process.quit();
        }
    }
}

/// Returns the URL of [`DATABASE`] at these servers, with the password and no parameters.
#[must_use]
pub fn url_of(servers: &[SocketAddr]) -> String {
    let hosts = Vec::from_iter(servers.iter().map(SocketAddr::to_string));
    format!("postgres://{USER}:{PASSWORD}@{}/{DATABASE}", hosts.join(","))
}
