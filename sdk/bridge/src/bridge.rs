use std::{
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use aesp_proto::{Entropy, v1};
use aesp_sdk::{Runtime, RuntimeBuilder, RuntimeHandle};
use aesp_trace::Tracer;
use futures::{
    StreamExt as _,
    future::join_all,
    stream::{self, BoxStream},
};
use tokio::sync::mpsc;
use tracing::{Instrument as _, warn};

use crate::{
    Error, Exchange, FileServers, HostServers, NamedServer, Upstream,
    connection::NotStarted,
    file_watch::{self, Contents},
    names::Names,
    report::Report,
    selection::Selection,
    server::Server,
    server_set::ServerSet,
};

/// A server that is bridged, and how.
#[derive(Clone, Debug)]
pub struct BridgeOptions {
    /// How the MCP server is reached.
    pub upstream: Upstream,
    /// Which of its tools are offered, and by which names.
    pub selection: Selection,
    /// The header, or the variable of a program, in which a caller's own credential is shown: it then has a server of its own, and a
    /// call without a credential is refused. Without it, everybody is served by the one server, and a call with a credential is refused.
    pub shown_in: Option<String>,
    /// Where that credential is exchanged for the one that is shown; it is shown itself without.
    pub exchange: Option<Exchange>,
    /// The pause before a server that ended is started again; doubled each time it does not last.
    pub restart_base: Duration,
    /// The longest such pause. A server that lasted longer starts from the shortest again.
    pub restart_longest: Duration,
    /// How often the server is asked what it has, and how long it may be silent then beyond its calls.
    pub look_every: Duration,
    /// The source of jitter.
    pub entropy: Entropy,
}

impl BridgeOptions {
    /// Bridges all tools of a server by their own names.
    #[must_use]
    pub fn new(upstream: impl Into<Upstream>) -> Self {
        Self {
            upstream: upstream.into(),
            selection: Selection::default(),
            shown_in: None,
            exchange: None,
            restart_base: Duration::from_millis(200),
            restart_longest: Duration::from_secs(30),
            look_every: Duration::from_secs(30),
            entropy: Entropy::from_system(),
        }
    }
}

/// A Runtime whose tools are those of MCP servers.
pub struct Bridge {
    runtime: Runtime,
    servers: ServerSet,
    assignments: mpsc::UnboundedReceiver<v1::ServerAssignments>,
    listings: mpsc::UnboundedReceiver<v1::ListServerTools>,
    /// Only `run` uses it. The lock keeps the bridge `Sync`.
    file_changes: Mutex<BoxStream<'static, Contents>>,
}

impl std::fmt::Debug for Bridge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Bridge").field("servers", &self.servers.names()).finish_non_exhaustive()
    }
}

/// Reads the state of a running bridge's servers, also of those that have no name and so are not reported.
#[derive(Clone)]
pub struct BridgeHealth(pub(crate) Names);

impl std::fmt::Debug for BridgeHealth {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BridgeHealth").finish_non_exhaustive()
    }
}

impl BridgeHealth {
    /// Returns one server's cause, if all of them fail.
    #[must_use]
    pub fn outage(&self) -> Option<String> {
        let mut causes = Vec::new();
        let all_fail =
            self.0.reports().iter().all(|report| report.state(&mut causes) == v1::ServerState::Failing);
        if all_fail { causes.into_iter().min() } else { None }
    }
}

impl Bridge {
    /// Starts a bridge whose servers can change: those of its file, and those that the Host assigns as far as `rules` allow. It waits
    /// for none of them, and reports each one's state and tools to the Host. Needs a Tokio runtime.
    ///
    /// # Errors
    /// [`Error::Runtime`] if the description of the Runtime is incomplete.
    pub fn open(
        file: impl Into<FileServers>,
        rules: HostServers,
        runtime: RuntimeBuilder,
        tracer: Tracer,
    ) -> Result<Self, Error> {
        let (sender, assignments) = mpsc::unbounded_channel();
        let runtime = if rules.allow_programs { runtime } else { runtime.without_programs() };
        let (lister, listings) = mpsc::unbounded_channel();
        let mut bridge = Self::empty(runtime.servers(sender).connections(lister).rest_apis(), rules, tracer)?;
        bridge.assignments = assignments;
        bridge.listings = listings;
        bridge.servers.read_file(file.into());
        Ok(bridge)
    }

    /// Has a bridge from [`Bridge::open`] call `read` whenever its file changes. If that fails, the earlier servers stay. A pipe is not
    /// read again.
    #[must_use]
    pub fn watch_file(
        mut self,
        path: PathBuf,
        read: impl Fn(&Path) -> Result<FileServers, String> + Send + Sync + 'static,
    ) -> Self {
        if path.is_file() {
            self.file_changes = file_watch::changes(path, Arc::new(read)).boxed().into();
        }
        self
    }

    /// Starts the servers, and adds their tools to the description of the Runtime. One of several that does not start is tried again later.
    ///
    /// # Errors
    /// Any of [`Error`]: no server starts, one has not the tools of its include list, or the description is incomplete.
    pub async fn start(
        servers: impl IntoIterator<Item = BridgeOptions>,
        runtime: RuntimeBuilder,
    ) -> Result<Self, Error> {
        Self::start_traced(servers, runtime, Tracer::default()).await
    }

    /// As [`Bridge::start`], with a span for each request to a server that is part of a sampled trace.
    ///
    /// # Errors
    /// As [`Bridge::start`].
    pub async fn start_traced(
        servers: impl IntoIterator<Item = BridgeOptions>,
        runtime: RuntimeBuilder,
        tracer: Tracer,
    ) -> Result<Self, Error> {
        let servers: Vec<_> = servers.into_iter().map(|options| NamedServer::new("", options)).collect();
        let reports: Vec<_> = servers.iter().map(|server| Report::new(server, None)).collect();
        let mut starting = Vec::new();
        for (server, report) in servers.iter().zip(&reports) {
            let launch = server.launch();
            starting.push(async move { Server::introduced(&launch, report).await }.instrument(report.span()));
        }
        let started = join_all(starting).await;
        let mut introduced = Vec::new();
        let mut failed = None;
        for (server, started) in servers.iter().zip(started) {
            let program = server.options.upstream.name().to_owned();
            match started {
                Ok((running, list)) => {
                    if let Some(tool) = server.options.selection.missing(&list) {
                        return Err(Error::UnknownTool { program, tool: tool.to_owned() });
                    }
                    introduced.push(Some((running, list)));
                }
                Err(NotStarted { error, .. }) => {
                    warn!(program, error = error.explained(), "mcp server does not start");
                    introduced.push(None);
                    failed = Some(error);
                }
            }
        }
        if introduced.iter().all(Option::is_none) {
            return Err(failed.unwrap_or(Error::NoCommand));
        }
        let mut bridge = Self::empty(runtime, HostServers::default(), tracer)?;
        for ((server, report), introduced) in servers.into_iter().zip(reports).zip(introduced) {
            bridge.servers.adopt(server, report, introduced);
        }
        Ok(bridge)
    }

    fn empty(runtime: RuntimeBuilder, rules: HostServers, tracer: Tracer) -> Result<Self, Error> {
        let runtime = runtime.metadata("bridge", "mcp").instances().build()?;
        let servers = ServerSet::new(runtime.handle(), rules, tracer);
        let (_, assignments) = mpsc::unbounded_channel();
        let (_, listings) = mpsc::unbounded_channel();
        Ok(Self { runtime, servers, assignments, listings, file_changes: stream::pending().boxed().into() })
    }

    /// Returns the handle of the Runtime: drain it to end the bridge.
    #[must_use]
    pub fn handle(&self) -> RuntimeHandle {
        self.runtime.handle()
    }

    /// Returns what reads its servers' state while it runs.
    #[must_use]
    pub fn health(&self) -> BridgeHealth {
        self.servers.health()
    }

    /// Serves until the Runtime is drained, then stops the servers. One that ends is started again.
    ///
    /// # Errors
    /// The Host's refusal, as of [`Runtime::run`].
    pub async fn run(self) -> Result<(), Error> {
        let Self { runtime, mut servers, mut assignments, mut listings, file_changes } = self;
        let mut file_changes = file_changes.into_inner().unwrap_or_else(PoisonError::into_inner);
        let mut serving = Box::pin(runtime.run());
        let outcome = loop {
            tokio::select! {
                outcome = &mut serving => break outcome,
                Some(assignments) = assignments.recv() => servers.assign(assignments).await,
                Some(request) = listings.recv() => servers.list_tools(request),
                Some(contents) = file_changes.next() => match contents {
                    Ok(file) => servers.read_file(file),
                    Err(reason) => servers.keep_file(&reason),
                },
            }
        };
        servers.stop().await;
        outcome.map_err(Error::from)
    }
}
