//! Finds the primary among a URL's hosts, and sets up a session on it.

mod error;
#[cfg(test)]
mod tests;
mod tls;
mod verifier;

use std::{future::poll_fn, net::IpAddr, time::Duration};

use aesp_keys::SecretText;
use futures::{FutureExt, StreamExt, future::BoxFuture, stream::FuturesUnordered};
use tokio::{net::lookup_host, sync::mpsc, time::timeout};
use tokio_postgres::{
    AsyncMessage, Client, SimpleQueryMessage, SimpleQueryRow,
    config::{SslMode, SslNegotiation},
    error::{DbError, SqlState},
};
use tokio_postgres_rustls::MakeRustlsConnect;
use tokio_util::task::AbortOnDropHandle;

pub use self::error::{ConnectError, FREE_SPACE};
use crate::{
    PostgresOptions, PostgresUrl,
    url::{Host, TlsMode},
};

/// How long a server has to itself before the next is tried beside it, so that a dead first host doesn't prolong a failover.
const HEAD_START: Duration = Duration::from_millis(500);
const OLDEST_VERSION: u32 = 140_000;
/// The class of SQLSTATE for undefined objects and missing privileges.
const ACCESS_RULES: &str = "42";

const ROLE: &str = "SELECT current_setting('server_version_num'), pg_is_in_recovery(), current_setting('transaction_read_only')";
/// Overrides the defaults of the server, database and role. `synchronous_commit` is always set, so that a reload can't lower it.
const SESSION: &str = "
    SET default_transaction_isolation = 'read committed';
    SET idle_session_timeout = 0;
    SELECT set_config('synchronous_commit', CASE WHEN level IN ('off', 'local') THEN 'on' ELSE level END, false)
    FROM current_setting('synchronous_commit') AS level";

/// What a database is opened for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Serve,
    /// A recorded loss of commits is no reason to refuse, nor is a replacement if the URL has one host.
    Restore,
}

/// A session on the primary.
#[derive(Debug)]
pub struct Connection {
    /// Sends statements.
    pub client: Client,
    /// The server's notices and notifications, until the connection ends. A statement's notices are here before it returns. Read
    /// this or drop it.
    pub messages: mpsc::UnboundedReceiver<AsyncMessage>,
    /// The task that owns the socket. Dropping it closes the connection at once.
    pub driver: AbortOnDropHandle<()>,
    /// Which of the URL's hosts answered.
    host: Host,
}

/// Connects to the first host that is a writable primary of PostgreSQL 14 or later, and whose store is not marked as replaced. The
/// password and the TLS files are read each time.
///
/// The session has the store's schema as its `search_path`, runs at `READ COMMITTED`, and commits synchronously.
///
/// # Errors
/// What each host answered, and the remedy.
pub async fn connect(options: &PostgresOptions) -> Result<Connection, ConnectError> {
    connect_for(options, Purpose::Serve).await
}

/// Returns the same options with one host: the one that has the restored or promoted database. An adoption must stay with one server, and
/// name it.
///
/// # Errors
/// As [`connect`], except for a replaced database that the URL names alone.
pub async fn locate_restored(options: &PostgresOptions) -> Result<PostgresOptions, ConnectError> {
    let connection = Box::pin(find_primary(options, Purpose::Restore)).await?;
    let url = options.url.with_only(&connection.host);
    Ok(PostgresOptions { url, ..options.clone() })
}

/// As [`connect`], for either purpose.
pub(crate) async fn connect_for(
    options: &PostgresOptions,
    purpose: Purpose,
) -> Result<Connection, ConnectError> {
    let connection = find_primary(options, purpose).await?;
    let statements = format!("SET search_path = {}; {SESSION}", options.quoted_schema());
    first_row(&connection.client, &statements, options.url.connect_timeout).await?;
    Ok(connection)
}

/// As [`connect`], but changes no setting: behind a pooler, the session may be somebody else's too.
pub(crate) async fn find_primary(
    options: &PostgresOptions,
    purpose: Purpose,
) -> Result<Connection, ConnectError> {
    let url = &options.url;
    let password = match &options.password {
        Some(password) => Some(password.read().await?),
        None => url.password().cloned(),
    };
    let tls = MakeRustlsConnect::new(tls::client_config(&url.tls)?);
    let dialer = Dialer { url, schema: options.quoted_schema(), purpose, password, tls };
    let mut attempts = Vec::new();
    for host in &url.hosts {
        attempts.push(dialer.host(host).boxed());
    }
    first_success(attempts).await
}

/// Runs statements in the simple protocol, which every pooler passes on, and returns the first row.
pub(crate) async fn first_row(
    client: &Client,
    statements: &str,
    limit: Duration,
) -> Result<SimpleQueryRow, ConnectError> {
    let answer = ask_store(client, statements, limit).await?;
    answer.map_err(|refusal| ConnectError::of_server(&refusal))
}

/// As [`first_row`], for objects that may be missing or another user's. The inner error says that they are.
pub(crate) async fn ask_store(
    client: &Client,
    statements: &str,
    limit: Duration,
) -> Result<Result<SimpleQueryRow, Box<DbError>>, ConnectError> {
    let answer = timeout(limit, client.simple_query(statements)).await;
    let answer = answer.map_err(|_| ConnectError::silent(limit))?;
    if let Err(error) = &answer
        && let Some(refusal) = error.as_db_error()
        && refusal.code().code().starts_with(ACCESS_RULES)
    {
        return Ok(Err(Box::new(refusal.clone())));
    }
    for message in answer? {
        if let SimpleQueryMessage::Row(row) = message {
            return Ok(Ok(row));
        }
    }
    Err(ConnectError::lasting("the server answered a query without a row", "use PostgreSQL 14 or later"))
}

type Attempt<'a> = BoxFuture<'a, Result<Connection, ConnectError>>;

/// Starts each attempt when the one before has failed or had its head start.
async fn first_success(attempts: Vec<Attempt<'_>>) -> Result<Connection, ConnectError> {
    let mut waiting = attempts.into_iter();
    let mut running = FuturesUnordered::new();
    let mut errors = Vec::new();
    loop {
        if let Some(attempt) = waiting.next() {
            running.push(attempt);
        }
        match timeout(HEAD_START, running.next()).await {
            Ok(Some(Ok(connection))) => return Ok(connection),
            Ok(Some(Err(error))) => errors.push(error),
            Ok(None) => return Err(ConnectError::of_all(&errors)),
            Err(_) => {}
        }
    }
}

struct Dialer<'a> {
    url: &'a PostgresUrl,
    /// Quoted.
    schema: String,
    purpose: Purpose,
    password: Option<SecretText>,
    tls: MakeRustlsConnect,
}

impl Dialer<'_> {
    async fn host(&self, host: &Host) -> Result<Connection, ConnectError> {
        let connected = match host {
            Host::Tcp { name, address: None, port } => self.any_address(host, name, *port).await,
            Host::Tcp { address, .. } => self.address(host, *address).await,
            Host::Socket { .. } => self.address(host, None).await,
        };
        connected.map_err(|error| error.at(host))
    }

    /// One name may stand for the primary and its standbys.
    async fn any_address(&self, host: &Host, name: &str, port: u16) -> Result<Connection, ConnectError> {
        let resolved = timeout(self.url.connect_timeout, lookup_host((name.to_owned(), port))).await;
        let resolved = resolved.map_err(|late| ConnectError::unresolved(&late))?;
        let mut attempts = Vec::new();
        for address in resolved.map_err(|error| ConnectError::unresolved(&error))? {
            attempts.push(self.address(host, Some(address.ip())).boxed());
        }
        first_success(attempts).await
    }

    async fn address(&self, host: &Host, address: Option<IpAddr>) -> Result<Connection, ConnectError> {
        let limit = self.url.connect_timeout;
        let logged_in = timeout(limit, Box::pin(self.log_in(host, address))).await;
        let connection = logged_in.map_err(|_| ConnectError::silent(limit))??;
        let role = first_row(&connection.client, ROLE, limit).await?;
        check_role(&role, self.purpose)?;
        self.check_replacement(&connection.client).await?;
        Ok(connection)
    }

    /// Refuses a database in whose place another was adopted. Only a URL that names it alone can adopt it again.
    async fn check_replacement(&self, client: &Client) -> Result<(), ConnectError> {
        let has_other_hosts = self.url.hosts.len() > 1;
        let remedy = match self.purpose {
            Purpose::Serve => {
                "name the adopted database in store.path; to go back to the replaced one, stop all nodes, name it alone there, \
                 and run `aesp store adopt --later URL` with the URL of the database that you leave"
            }
            Purpose::Restore if has_other_hosts => "name only the server that you mean in store.path",
            Purpose::Restore => return Ok(()),
        };
        let query = format!("SELECT max(replaced_by) FROM {}.aesp_state", self.schema);
        // A store that is absent or can't be read is reported by the checks that follow.
        let Ok(row) = ask_store(client, &query, self.url.connect_timeout).await? else { return Ok(()) };
        let Some(successor) = row.try_get(0)? else { return Ok(()) };
        let problem = format!("it was replaced when {successor} was adopted");
        Err(ConnectError { is_transient: has_other_hosts, ..ConnectError::lasting(problem, remedy) })
    }

    /// With `allow` and `prefer`, tries the other way if `pg_hba.conf` refuses the first.
    async fn log_in(
        &self,
        host: &Host,
        address: Option<IpAddr>,
    ) -> Result<Connection, tokio_postgres::Error> {
        let mut config = tokio_postgres::Config::clone(&self.url.driver);
        config.channel_binding(self.url.tls.channel_binding);
        config.ssl_negotiation(self.url.tls.negotiation);
        if let Some(password) = &self.password {
            config.password(password.expose());
        }
        if let Some(address) = address {
            config.hostaddr(address);
        }
        let mode = match host {
            Host::Tcp { name, port, .. } => {
                config.host(name).port(*port);
                self.url.tls.mode
            }
            Host::Socket { directory, port } => {
                config.host_path(directory).port(*port).ssl_negotiation(SslNegotiation::Postgres);
                TlsMode::Disable
            }
        };
        let (first, second) = match mode {
            TlsMode::Disable => (SslMode::Disable, None),
            TlsMode::Allow => (SslMode::Disable, Some(SslMode::Prefer)),
            TlsMode::Prefer => (SslMode::Prefer, Some(SslMode::Disable)),
            TlsMode::Require => (SslMode::Require, None),
        };
        config.ssl_mode(first);
        let refusal = match self.open(host, &config).await {
            Err(error) if is_not_admitted(&error) => error,
            other => return other,
        };
        let Some(second) = second else { return Err(refusal) };
        config.ssl_mode(second);
        self.open(host, &config).await.map_err(|error| if is_not_admitted(&error) { refusal } else { error })
    }

    async fn open(
        &self,
        host: &Host,
        config: &tokio_postgres::Config,
    ) -> Result<Connection, tokio_postgres::Error> {
        let (client, mut socket) = Box::pin(config.connect(self.tls.clone())).await?;
        let (sender, messages) = mpsc::unbounded_channel();
        #[expect(
            clippy::disallowed_methods,
            reason = "the connection owns it, and its end closes the client"
        )]
        let task = tokio::spawn(async move {
            while let Some(message) = poll_fn(|context| socket.poll_message(context)).await {
                match message {
                    // Without a receiver, nobody wants them.
                    Ok(message) => drop(sender.send(message)),
                    Err(error) => {
                        tracing::info!(error = aesp_proto::chain(&error), "postgresql connection ended");
                        break;
                    }
                }
            }
        });
        Ok(Connection { client, messages, driver: AbortOnDropHandle::new(task), host: host.clone() })
    }
}

fn is_not_admitted(error: &tokio_postgres::Error) -> bool {
    error.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION)
}

/// Judges the answer to [`ROLE`].
fn check_role(row: &SimpleQueryRow, purpose: Purpose) -> Result<(), ConnectError> {
    check_version(row.try_get(0)?.unwrap_or_default())?;
    if row.try_get(1)? != Some("f") {
        let remedy = match purpose {
            Purpose::Serve => {
                "name the primary in store.path, or all servers: postgres://HOST1,HOST2/DATABASE"
            }
            Purpose::Restore => {
                "if it is your restored copy, let it reach its recovery target, then run on it: SELECT pg_promote(); \
                 otherwise correct store.path"
            }
        };
        return Err(ConnectError::passing("it is a standby, or still recovering", remedy));
    }
    if row.try_get(2)? != Some("off") {
        return Err(ConnectError::passing(
            "it is read-only",
            "turn default_transaction_read_only off; a managed service turns it on when the disk is nearly full",
        ));
    }
    Ok(())
}

fn check_version(number: &str) -> Result<(), ConnectError> {
    let number: u32 = number.parse().unwrap_or_default();
    if number >= OLDEST_VERSION {
        return Ok(());
    }
    Err(ConnectError::lasting(format!("it is version {}", number / 10_000), "use PostgreSQL 14 or later"))
}
