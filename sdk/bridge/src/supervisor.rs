use std::{collections::BTreeMap, time::Duration};

use aesp_proto::Backoff;
use aesp_sdk::RuntimeHandle;
use serde_json::Value;
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use crate::{
    BridgeOptions, Upstream,
    bridge::Line,
    fault::Fault,
    names::Names,
    pass::tool,
    selection::Offered,
    server::{End, Event, Server},
};

/// How long tools stay offered of which the server has said that some are others now.
const ANNOUNCED_LIMIT: Duration = Duration::from_secs(5);
/// Longer than it takes to kill a server.
const STOP_LIMIT: Duration = Duration::from_secs(20);
const UNLISTED: &str = "the MCP server does not say which tools it has";

/// Looks after one server of a bridge.
pub(crate) struct Supervisor {
    /// Distinguishes it from the bridge's other servers.
    pub(crate) number: usize,
    pub(crate) options: BridgeOptions,
    pub(crate) handle: RuntimeHandle,
    pub(crate) line: watch::Sender<Option<End>>,
    /// How its tools reach the server.
    pub(crate) way: Line,
    pub(crate) names: Names,
    pub(crate) offered: BTreeMap<String, Offered>,
}

impl Supervisor {
    /// Keeps a server running until asked to stop, and the offered tools in step with it.
    pub(crate) async fn supervise(mut self, mut begun: Option<Server>, stop: CancellationToken) {
        // Starts in a row that failed or did not last.
        let mut failures = 0;
        loop {
            let server = match begun.take() {
                Some(server) => server,
                None => tokio::select! {
                    started = Box::pin(self.restart(&mut failures)) => started,
                    () = stop.cancelled() => return,
                },
            };
            let started = Instant::now();
            stop.run_until_cancelled(Box::pin(self.attend(&server))).await;
            self.line.send_replace(None);
            if started.elapsed() >= self.options.restart_longest {
                failures = 0;
            }
            if timeout(STOP_LIMIT, server.stop()).await.is_err() {
                warn!(program = self.options.upstream.name(), "mcp server does not stop");
            }
            if stop.is_cancelled() {
                return;
            }
            warn!(program = self.options.upstream.name(), "mcp server ended, it is started again");
        }
    }

    /// Attends to a server until it has ended, or is of no use any more.
    async fn attend(&mut self, server: &Server) {
        loop {
            let announced = match timeout(self.options.look_every, server.next()).await {
                Ok(Event::Ended) => return,
                Ok(Event::Changed) => true,
                Err(_) => false,
            };
            match self.look(server, announced).await {
                Some(Ok(list)) => self.synchronise(&list),
                Some(Err(error)) => {
                    warn!(program = self.options.upstream.name(), %error, "mcp server does not list its tools");
                    // One that refuses is there, and is asked again.
                    let refuses = matches!(error, Fault::Refused { .. });
                    if refuses || !self.is_remote() {
                        self.withdraw_all(UNLISTED);
                    }
                    if !refuses {
                        self.line.send_replace(None);
                        return server.done().await;
                    }
                }
                None => {
                    warn!(program = self.options.upstream.name(), "mcp server hangs");
                    return;
                }
            }
        }
    }

    /// Asks a server what it has; nothing if it hangs. One that does one thing at a time answers after the calls before, however long they take.
    async fn look(&mut self, server: &Server, announced: bool) -> Option<Result<Value, Fault>> {
        let period = self.options.look_every;
        let silence = async {
            if announced {
                sleep(period.min(ANNOUNCED_LIMIT)).await;
            } else {
                sleep(period / 2).await;
                server.done().await;
                sleep(period / 2).await;
            }
            // Without new calls nothing excuses it any more.
            self.withdraw_all(UNLISTED);
            sleep(period / 2).await;
            server.done().await;
            sleep(period / 2).await;
        };
        tokio::select! {
            listed = server.everything() => Some(listed),
            () = silence => None,
        }
    }

    /// A server elsewhere comes back without us. Its tools stay offered, so that the next call can have it tried at once.
    fn is_remote(&self) -> bool {
        matches!(self.options.upstream, Upstream::Http(_))
    }

    async fn restart(&mut self, failures: &mut u32) -> Server {
        loop {
            let wanted = async {
                sleep(self.options.restart_base).await;
                self.way.wanted.notified().await;
            };
            tokio::select! {
                () = sleep(self.pause(*failures)) => {}
                () = wanted, if self.is_remote() => {}
            }
            *failures = failures.saturating_add(1);
            let started = Server::introduced(&self.options.upstream).await;
            match started {
                Ok((server, list)) => {
                    self.synchronise(&list);
                    self.line.send_replace(Some(server.end()));
                    return server;
                }
                Err(error) => {
                    warn!(
                        error = error.explained(),
                        failures = *failures,
                        "mcp server could not be started again"
                    );
                    if !self.is_remote() {
                        self.withdraw_all("the MCP server does not start");
                    }
                }
            }
        }
    }

    /// Returns between half and all of the pause that is due, so that many bridges do not start at once.
    fn pause(&self, failures: u32) -> Duration {
        Backoff::new(self.options.restart_base, self.options.restart_longest)
            .after(failures)
            .jittered(&self.options.entropy)
    }

    /// Offers what the server has now and withdraws what it has no longer. A tool that is another under its old name is offered as that: the
    /// Host refuses it until its contract is created again.
    fn synchronise(&mut self, list: &Value) {
        let now = self.names.claim(self.number, self.options.selection.apply(list));
        let is_same =
            |name: &String, before: &Offered| now.get(name).is_some_and(|now| now.shape == before.shape);
        let gone: Vec<_> = self
            .offered
            .iter()
            .filter(|(name, before)| !is_same(name, before))
            .map(|(name, _)| name.clone())
            .collect();
        let new = now.iter().filter(|(name, behind)| self.offered.get(*name) != Some(behind));
        let new: Vec<_> = new.map(|(name, behind)| tool(name, behind, self.way.clone())).collect();
        if !gone.is_empty() {
            warn!(program = self.options.upstream.name(), tools = ?gone, "the mcp server has these tools no longer, or has changed them");
            self.handle.withdraw(&gone, "the MCP server no longer has them, or has changed them");
        }
        if !new.is_empty() {
            self.handle.offer(new);
        }
        self.offered = now;
    }

    fn withdraw_all(&mut self, reason: &str) {
        let all: Vec<_> = std::mem::take(&mut self.offered).into_keys().collect();
        if !all.is_empty() {
            self.handle.withdraw(&all, reason);
        }
    }
}
