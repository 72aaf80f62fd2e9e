use std::{collections::BTreeMap, time::Duration};

use aesp_proto::Entropy;
use aesp_sdk::{Runtime, RuntimeBuilder, RuntimeHandle};
use futures::future::join_all;
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::{
    Error, Exchange, Upstream,
    names::Names,
    pass::tool,
    personal::Personal,
    selection::{Offered, Selection},
    server::{End, Event, Server},
};

/// A server that is bridged, and how.
#[derive(Clone, Debug)]
pub struct BridgeOptions {
    /// How the MCP server is reached.
    pub upstream: Upstream,
    /// Which of its tools are offered, and by which names.
    pub selection: Selection,
    /// The header, or the variable of a program, in which a caller's own credential is shown: it then has a server of its own. Without it,
    /// everybody is served by the one server.
    pub shown_in: Option<String>,
    /// Where that credential is exchanged for the one that is shown; it is shown itself without.
    pub exchange: Option<Exchange>,
    /// The pause before a server that ended is started again; doubled each time it does not last.
    pub restart_base: Duration,
    /// The longest such pause. A server that lasted longer starts from the shortest again.
    pub restart_longest: Duration,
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
    /// The servers of those who bring a credential.
    pub(crate) personal: Option<Personal>,
}

struct Supervisor {
    /// Tells it from the others of the bridge.
    number: usize,
    options: BridgeOptions,
    handle: RuntimeHandle,
    line: watch::Sender<Option<End>>,
    personal: Option<Personal>,
    names: Names,
    offered: BTreeMap<String, Offered>,
}

/// A server whose Runtime is not there yet.
struct Begun {
    options: BridgeOptions,
    server: Option<Server>,
    offered: BTreeMap<String, Offered>,
    line: watch::Sender<Option<End>>,
    personal: Option<Personal>,
}

impl Bridge {
    /// Starts the servers, and adds their tools to the description of the Runtime. One of several that does not start is tried again later.
    ///
    /// # Errors
    /// Any of [`Error`]: no server starts, one has not the tools of its include list, or the description is incomplete.
    pub async fn start(
        servers: impl IntoIterator<Item = BridgeOptions>,
        mut runtime: RuntimeBuilder,
    ) -> Result<Self, Error> {
        let (mut begun, mut failed) = (Vec::new(), None);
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
                    Some(server)
                }
                Err(error) => {
                    warn!(program, %error, "mcp server does not start, it is tried again");
                    failed = Some(error);
                    None
                }
            };
            let line = watch::Sender::new(server.as_ref().map(Server::end));
            let shown_in = options.shown_in.clone();
            let personal = shown_in
                .map(|shown_in| Personal::new(options.upstream.clone(), shown_in, options.exchange.clone()));
            let way = Line { shared: line.subscribe(), personal: personal.clone() };
            runtime = runtime.tools(offered.iter().map(|(name, behind)| tool(name, behind, way.clone())));
            begun.push(Begun { options, server, offered, line, personal });
        }
        if begun.iter().all(|begun| begun.server.is_none()) {
            return Err(failed.unwrap_or(Error::NoCommand));
        }
        let runtime = runtime.metadata("bridge", "mcp").build()?;
        let supervised = |(number, begun): (usize, Begun)| {
            let Begun { options, server, offered, line, personal } = begun;
            let (handle, names) = (runtime.handle(), names.clone());
            (Supervisor { number, options, handle, line, personal, names, offered }, server)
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
        let all = servers.into_iter().map(|(supervisor, server)| supervisor.supervise(server, stop.clone()));
        let (outcome, _) = tokio::join!(serving, join_all(all));
        outcome.map_err(Error::from)
    }
}

impl Supervisor {
    /// Keeps a server running until told to stop, and the offered tools in step with it.
    async fn supervise(mut self, begun: Option<Server>, stop: CancellationToken) {
        let mut server = match begun {
            Some(server) => server,
            None => tokio::select! {
                started = self.restart(false) => started,
                () = stop.cancelled() => return,
            },
        };
        loop {
            let started = Instant::now();
            if !self.attend(&mut server, &stop).await {
                self.line.send_replace(None);
                server.stop().await;
                return;
            }
            self.line.send_replace(None);
            warn!(program = self.options.upstream.name(), "mcp server ended, it is started again");
            let lasted = started.elapsed() >= self.options.restart_longest;
            tokio::select! {
                again = self.restart(lasted) => server = again,
                () = stop.cancelled() => return,
            }
        }
    }

    /// Attends to a server that runs; returns whether it ended by itself.
    async fn attend(&mut self, server: &mut Server, stop: &CancellationToken) -> bool {
        loop {
            let event = tokio::select! {
                () = stop.cancelled() => return false,
                event = server.next() => event,
            };
            if matches!(event, Event::Ended) {
                return true;
            }
            if let Err(error) = self.synchronise(server).await {
                warn!(%error, "the changed tools could not be listed");
            }
        }
    }

    async fn restart(&mut self, lasted: bool) -> Server {
        let mut failures = u32::from(!lasted);
        loop {
            sleep(self.pause(failures)).await;
            let attempt = async {
                let server = Server::start(&self.options.upstream).await?;
                self.synchronise(&server).await?;
                Ok::<_, Error>(server)
            };
            match attempt.await {
                Ok(server) => {
                    self.line.send_replace(Some(server.end()));
                    return server;
                }
                Err(error) => {
                    warn!(%error, failures, "mcp server could not be started again");
                    self.withdraw_all();
                    failures += 1;
                }
            }
        }
    }

    /// Returns between half and all of the pause that is due, so that many bridges do not start at once.
    fn pause(&self, failures: u32) -> Duration {
        let full =
            self.options.restart_base.saturating_mul(1 << failures.min(20)).min(self.options.restart_longest);
        let half = full / 2;
        let spread = u64::try_from(half.as_micros()).unwrap_or(u64::MAX).max(1);
        half + Duration::from_micros(self.options.entropy.below(spread))
    }

    /// Offers what the server has now and withdraws what it has no longer. A tool that is another under its old name is offered as that: the
    /// Host refuses it until its contract is made anew.
    async fn synchronise(&mut self, server: &Server) -> Result<(), Error> {
        let now = self.names.claim(self.number, self.options.selection.apply(&server.list().await?));
        let is_same = |name: &String, before: &Offered| now.get(name) == Some(before);
        let gone: Vec<_> = self
            .offered
            .iter()
            .filter(|(name, before)| !is_same(name, before))
            .map(|(name, _)| name.clone())
            .collect();
        let new = now.iter().filter(|(name, behind)| self.offered.get(*name) != Some(behind));
        let way = Line { shared: self.line.subscribe(), personal: self.personal.clone() };
        let new: Vec<_> = new.map(|(name, behind)| tool(name, behind, way.clone())).collect();
        if !gone.is_empty() {
            warn!(program = self.options.upstream.name(), tools = ?gone, "the mcp server has these tools no longer, or has changed them");
            self.handle.withdraw(&gone, "the MCP server no longer has them, or has changed them");
        }
        if !new.is_empty() {
            self.handle.offer(new);
        }
        self.offered = now;
        Ok(())
    }

    fn withdraw_all(&mut self) {
        let all: Vec<_> = std::mem::take(&mut self.offered).into_keys().collect();
        if !all.is_empty() {
            self.handle.withdraw(&all, "the MCP server does not start");
        }
    }
}
