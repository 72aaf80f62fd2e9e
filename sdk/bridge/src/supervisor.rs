//! Keeps one definition of a server running, and the offered tools in step with it.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_proto::{Backoff, stall};
use aesp_sdk::Tool;
use http::StatusCode;
use serde_json::Value;
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::{
    NamedServer, Upstream,
    fault::Fault,
    line::Line,
    names::Offers,
    oauth, rest,
    selection::Offered,
    server::{End, Event, Server},
    stderr::without_lines,
};

/// How long tools stay offered of which the server has said that some are others now.
const ANNOUNCED_LIMIT: Duration = Duration::from_secs(5);
/// Longer than it takes to kill a server.
const STOP_LIMIT: Duration = Duration::from_secs(20);
/// The longest that a call may take, and so how long a retired server may be busy.
const FINISH_LIMIT: Duration = Duration::from_secs(600);
/// The least time between two lists that failed calls ask for.
const CHECK_PAUSE: Duration = Duration::from_secs(1);
const UNLISTED: &str = "the MCP server does not say which tools it has";

pub(crate) struct Supervisor {
    pub(crate) server: NamedServer,
    pub(crate) line: watch::Sender<Option<End>>,
    /// How its tools reach the server.
    pub(crate) way: Line,
    pub(crate) offers: Offers,
    /// Cancelled when the definition is replaced or removed, or the bridge stops. Running calls may finish.
    pub(crate) retired: CancellationToken,
    /// Cancelled when the bridge stops.
    pub(crate) stop: CancellationToken,
}

impl Supervisor {
    /// Runs until the definition is retired and its server has stopped.
    pub(crate) async fn supervise(&self, mut running: Option<Server>) {
        if self.server.rest.is_some() {
            self.retired.run_until_cancelled(Box::pin(self.offer_rest())).await;
            return;
        }
        if self.server.oauth.is_on() {
            self.retired.run_until_cancelled(Box::pin(self.probe())).await;
            return;
        }
        // Starts in a row that failed or did not last.
        let mut failures = 0;
        let mut ended = None;
        loop {
            if running.is_none() {
                let starting = Box::pin(self.start(&mut failures, ended.take()));
                running = self.retired.run_until_cancelled(starting).await;
            }
            let Some(server) = running.take() else { return };
            let started = Instant::now();
            self.retired.run_until_cancelled(Box::pin(self.attend(&server))).await;
            self.line.send_replace(None);
            if self.retired.is_cancelled() {
                self.stop.run_until_cancelled(timeout(FINISH_LIMIT, server.done())).await;
            }
            if started.elapsed() >= self.server.options.restart_longest {
                failures = 0;
            }
            let how =
                timeout(STOP_LIMIT, server.stop()).await.unwrap_or_else(|_| "it does not stop".to_owned());
            if self.retired.is_cancelled() {
                return;
            }
            warn!(how, "mcp server ended, it is started again");
            let cause = format!("its process ended ({})", without_lines(&how));
            if !self.is_remote() {
                self.way.report.failing(cause.clone());
            }
            ended = Some(cause);
        }
    }

    /// Offers a REST API's operations. The API isn't asked, since no request is known to be harmless and free.
    async fn offer_rest(&self) {
        let mut failures = 0;
        let started = loop {
            match rest::start(&self.server).await {
                Ok(started) => break started,
                Err(error) => {
                    let error = error.explained();
                    warn!(error, failures, "rest api can't be served, it is tried again");
                    self.way.report.failing(error);
                    self.back_off(&mut failures).await;
                }
            }
        };
        if let Some(ready) = &self.way.rest {
            ready.send_replace(Some(Arc::new(started.client)));
        }
        info!(url = self.server.options.upstream.name(), tools = started.offers.len(), "rest api is bridged");
        self.offers.replace(if self.server.oauth.is_on() { self.as_one_tool() } else { started.offers });
        self.way.report.serving(started.list, started.missing.as_deref());
    }

    /// Returns the offer of a server that uses OAuth, whose calls name their contracts' fingerprints.
    fn as_one_tool(&self) -> BTreeMap<String, Offered> {
        BTreeMap::from([(Tool::name_for_server(&self.server.name), Offered::default())])
    }

    /// Watches whether a server that uses OAuth is reachable. Once it has been, it stays offered as a whole.
    async fn probe(&self) {
        let mut failures = 0;
        loop {
            if let Err(failed) = oauth::reach(&self.server, &self.way.report).await {
                let error = failed.error.explained();
                warn!(error, failures, "mcp server is not reachable, it is tried again");
                self.way.report.failing(error);
                self.back_off(&mut failures).await;
                continue;
            }
            failures = 0;
            self.offers.replace(self.as_one_tool());
            self.way.report.reachable();
            tokio::select! {
                () = sleep(self.server.options.look_every) => {}
                () = self.doubted() => {}
            }
        }
    }

    /// Waits until a call has failed in a caller's own session. What the server answers there may hold for all.
    async fn doubted(&self) {
        sleep(CHECK_PAUSE).await;
        self.way.report.doubted().await;
    }

    /// Waits until the definition is retired, and ends its callers' instances.
    pub(crate) async fn end_instances(&self) {
        self.retired.cancelled().await;
        self.stop.run_until_cancelled(timeout(FINISH_LIMIT, self.way.instances.finish())).await;
        self.way.instances.stop().await;
    }

    /// Serves with a server that has just listed its tools.
    pub(crate) fn adopt(&self, server: &Server, list: &Value) {
        self.line.send_replace(Some(server.end()));
        let tools = self.synchronise(list);
        info!(program = self.server.options.upstream.name(), tools, "mcp server is bridged");
        if let Some(failed) = list.get("failed") {
            warn!(%failed, "some lists of the mcp server failed");
        }
    }

    /// Starts the server, as often as it takes. `ended` says how it ended, if it has run before.
    async fn start(&self, failures: &mut u32, mut ended: Option<String>) -> Server {
        if ended.is_some() {
            self.back_off(failures).await;
        }
        loop {
            match Server::introduced(&self.server.launch(), &self.way.report).await {
                Ok((server, list)) => {
                    self.adopt(&server, &list);
                    if let Some(ended) = ended
                        && !self.is_remote()
                    {
                        self.way.report.incident(format!("{ended} and was started again"));
                    }
                    return server;
                }
                Err(failed) => {
                    let error = failed.error.explained();
                    warn!(error, failures = *failures, "mcp server does not start, it is tried again");
                    let cause = without_lines(&error).to_owned();
                    if failed.status() == Some(StatusCode::UNAUTHORIZED) {
                        self.way.report.unauthorized(cause);
                    } else {
                        self.way.report.failing(cause);
                    }
                    if !self.is_remote() {
                        self.offers.withdraw_all("the MCP server does not start");
                    }
                    if let Some(wait) = failed.retry_after() {
                        sleep(wait).await;
                    }
                }
            }
            ended = None;
            self.back_off(failures).await;
        }
    }

    /// Waits between half and all of the pause that is due, so that many bridges do not start at once. Calls cut it short for a remote server.
    async fn back_off(&self, failures: &mut u32) {
        let options = &self.server.options;
        let mut pause = Backoff::new(options.restart_base, options.restart_longest).after(*failures);
        let wanted = async {
            sleep(options.restart_base).await;
            tokio::select! {
                () = self.way.wanted.notified() => {}
                () = self.way.report.doubted() => {}
            }
        };
        tokio::select! {
            () = sleep(pause.jittered(&options.entropy)) => {}
            () = wanted, if self.is_remote() => {}
        }
        *failures = failures.saturating_add(1);
    }

    /// Attends to a server until it has ended, or is of no use any more.
    async fn attend(&self, server: &Server) {
        loop {
            let announced = tokio::select! {
                event = server.next() => match event {
                    Event::Ended => return,
                    Event::Changed => true,
                },
                () = sleep(self.server.options.look_every) => false,
                () = self.doubted(), if self.is_remote() => false,
            };
            match self.look(server, announced).await {
                Some(Ok(list)) => {
                    self.synchronise(&list);
                }
                // One that refuses is there, and is asked again.
                Some(Err(error @ Fault::Refused { .. })) => {
                    warn!(%error, "mcp server does not list its tools");
                    self.unlisted(format!("it does not list its tools: {error}"));
                }
                Some(Err(error)) => {
                    warn!(%error, "mcp server does not list its tools");
                    if !self.is_remote() {
                        self.offers.withdraw_all(UNLISTED);
                    }
                    self.line.send_replace(None);
                    return server.done().await;
                }
                None => return warn!("mcp server hangs"),
            }
        }
    }

    /// Asks a server what it has; nothing if it hangs. One that does one thing at a time answers after the calls before, however long they take.
    async fn look(&self, server: &Server, announced: bool) -> Option<Result<Value, Fault>> {
        let period = self.server.options.look_every;
        let silence = async {
            if announced {
                stall::sleep(period.min(ANNOUNCED_LIMIT)).await;
            } else {
                stall::sleep(period / 2).await;
                server.done().await;
                stall::sleep(period / 2).await;
            }
            // Without new calls nothing excuses it any more.
            self.unlisted("it hangs: it does not answer tools/list".to_owned());
            stall::sleep(period / 2).await;
            server.done().await;
            stall::sleep(period / 2).await;
        };
        tokio::select! {
            listed = server.everything() => Some(listed),
            () = silence => None,
        }
    }

    /// A server elsewhere comes back without us. Its tools stay offered, so that the next call can have it tried at once.
    fn is_remote(&self) -> bool {
        matches!(self.server.options.upstream, Upstream::Http(_))
    }

    /// Offers and reports what the server has now. Returns how many tools that is.
    fn synchronise(&self, list: &Value) -> usize {
        let wanted = self.server.offers(list);
        let tools = wanted.len();
        self.offers.replace(wanted);
        let reported = self.server.reported_list(list).to_string().into_bytes();
        self.way.report.serving(reported, self.server.options.selection.missing(list));
        tools
    }

    fn unlisted(&self, cause: String) {
        self.offers.withdraw_all(UNLISTED);
        self.way.report.failing(cause);
    }
}
