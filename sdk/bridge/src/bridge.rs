use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_proto::Entropy;
use aesp_sdk::{Runtime, RuntimeBuilder, RuntimeHandle};
use aesp_trace::Tracer;
use futures::future::join_all;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::{
    Error, Exchange, Upstream,
    instances::Instances,
    names::Names,
    pass::tool,
    selection::{Offered, Selection},
    server::{End, Server},
    supervisor::Supervisor,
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
    servers: Vec<(Supervisor, Option<Server>)>,
}

impl std::fmt::Debug for Bridge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let names = self.servers.iter().map(|(supervisor, _)| supervisor.options.upstream.name());
        f.debug_struct("Bridge").field("servers", &names.collect::<Vec<_>>()).finish_non_exhaustive()
    }
}

/// How handlers reach a server.
#[derive(Clone)]
pub(crate) struct Line {
    /// The present end of the line; none while the server is being started again.
    pub(crate) shared: watch::Receiver<Option<End>>,
    /// Notified by calls that wait for the server.
    pub(crate) wanted: Arc<Notify>,
    /// The instances of single callers.
    pub(crate) instances: Instances,
    pub(crate) tracer: Tracer,
}

/// A server whose Runtime is not there yet.
struct Begun {
    options: BridgeOptions,
    server: Option<Server>,
    offered: BTreeMap<String, Offered>,
    line: watch::Sender<Option<End>>,
    way: Line,
}

impl Bridge {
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
        mut runtime: RuntimeBuilder,
        tracer: Tracer,
    ) -> Result<Self, Error> {
        let mut begun = Vec::new();
        let mut failed = None;
        let names = Names::default();
        let servers: Vec<_> = servers.into_iter().collect();
        let started = join_all(servers.iter().map(|options| Server::introduced(&options.upstream))).await;
        for (number, (options, started)) in servers.into_iter().zip(started).enumerate() {
            let program = options.upstream.name().to_owned();
            let mut offered = BTreeMap::new();
            let server = match started {
                Ok((server, list)) => {
                    if let Some(tool) = options.selection.missing(&list) {
                        return Err(Error::UnknownTool { program, tool: tool.to_owned() });
                    }
                    offered = names.claim(number, options.selection.apply(&list));
                    info!(program, tools = offered.len(), "mcp server is bridged");
                    if let Some(failed) = list.get("failed") {
                        warn!(program, %failed, "some lists of the mcp server failed");
                    }
                    Some(server)
                }
                Err(error) => {
                    warn!(program, error = error.explained(), "mcp server does not start, it is tried again");
                    failed = Some(error);
                    None
                }
            };
            let line = watch::Sender::new(server.as_ref().map(Server::end));
            let instances = Instances::new(&options);
            let way =
                Line { shared: line.subscribe(), wanted: Arc::default(), instances, tracer: tracer.clone() };
            runtime = runtime.tools(offered.iter().map(|(name, behind)| tool(name, behind, way.clone())));
            begun.push(Begun { options, server, offered, line, way });
        }
        if begun.iter().all(|begun| begun.server.is_none()) {
            return Err(failed.unwrap_or(Error::NoCommand));
        }
        let runtime = runtime.metadata("bridge", "mcp").instances().build()?;
        let supervised = |(number, begun): (usize, Begun)| {
            let Begun { options, server, offered, line, way } = begun;
            let handle = runtime.handle();
            let names = names.clone();
            (Supervisor { number, options, handle, line, way, names, offered }, server)
        };
        let servers = begun.into_iter().enumerate().map(supervised).collect();
        Ok(Self { runtime, servers })
    }

    /// Returns the handle of the Runtime: drain it to end the bridge.
    #[must_use]
    pub fn handle(&self) -> RuntimeHandle {
        self.runtime.handle()
    }

    /// Serves until the Runtime is drained, then stops the servers. One that ends is started again.
    ///
    /// # Errors
    /// The Host's refusal, as of [`Runtime::run`].
    pub async fn run(self) -> Result<(), Error> {
        let Self { runtime, servers } = self;
        let stop = CancellationToken::new();
        let stopping = stop.clone().drop_guard();
        let serving = async {
            let outcome = runtime.run().await;
            drop(stopping);
            outcome
        };
        let all = servers.into_iter().map(|(supervisor, server)| {
            let instances = supervisor.way.instances.clone();
            let supervised = supervisor.supervise(server, stop.clone());
            async move {
                supervised.await;
                instances.stop().await;
            }
        });
        let (outcome, _) = tokio::join!(serving, join_all(all));
        outcome.map_err(Error::from)
    }
}
