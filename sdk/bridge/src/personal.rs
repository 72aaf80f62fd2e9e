//! Servers for single callers, each started or connected to with the caller's own credential.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError, Weak},
    time::Duration,
};

use aesp_sdk::{CallContext, ToolFailure};
use secrecy::{ExposeSecret, SecretString};
use sha2::{Digest, Sha256};
use tokio::{
    sync::OnceCell,
    time::{Instant, sleep_until},
};
use tokio_util::task::AbortOnDropHandle;
use tracing::warn;

use crate::{
    BridgeOptions, Error, Exchange, Upstream,
    server::{End, Server},
};

/// How many of them there are at most, and how long one is kept that nobody uses.
const MOST: usize = 64;
const UNUSED: Duration = Duration::from_secs(600);

/// The servers of those who bring a credential. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Personal(Arc<Known>);

/// Identifies credentials without storing them.
type Key = [u8; 32];

struct Known {
    upstream: Upstream,
    /// The header or variable that shows the credential.
    shown_in: String,
    exchange: Option<Exchange>,
    look_every: Duration,
    servers: Mutex<HashMap<Key, Held>>,
}

struct Held {
    /// Calls that run have it, too.
    server: Arc<OnceCell<Server>>,
    used: Instant,
    /// From when on the token that the server was given is too old for new calls.
    stale: Option<Instant>,
    _retiring: AbortOnDropHandle<()>,
}

impl Held {
    fn is_idle(&self) -> bool {
        Arc::strong_count(&self.server) == 1
    }

    /// Returns until when the server is kept; nothing if that is over.
    fn kept_until(&self, now: Instant) -> Option<Instant> {
        if self.server.get().is_some_and(|server| server.end().is_closed()) {
            return None;
        }
        let used = if self.is_idle() { self.used } else { now };
        let unused = used + UNUSED;
        Some(self.stale.map_or(unused, |stale| stale.min(unused))).filter(|until| now < *until)
    }
}

impl Personal {
    pub(crate) fn new(options: &BridgeOptions, shown_in: String) -> Self {
        let BridgeOptions { upstream, exchange, look_every, .. } = options.clone();
        Self(Arc::new(Known { upstream, shown_in, exchange, look_every, servers: Mutex::default() }))
    }

    /// Returns our end of the line to the caller's own server, if that has what was offered with this shape.
    pub(crate) async fn end(
        &self,
        context: &CallContext,
        credential: &SecretString,
        shape: &str,
    ) -> Result<End, ToolFailure> {
        let key: Key = Sha256::digest(credential.expose_secret()).into();
        let server = self.held(key)?;
        let program = self.0.upstream.name();
        let started = server.get_or_try_init(|| self.0.start(key, credential)).await.map_err(|error| {
            warn!(program, error = error.explained(), "mcp server does not start for a caller");
            let message = "the MCP server does not start with your credential; the tool did not run";
            ToolFailure::of_type(ToolFailure::UNAVAILABLE, message)
        })?;
        let end = started.end().keeping(Arc::clone(&server));
        if end.continues(context) {
            return Ok(end);
        }
        match Box::pin(started.has(shape, self.0.look_every)).await {
            Some(true) => Ok(end),
            Some(false) => {
                warn!(program, shape, "a caller's mcp server lacks a tool, or has changed it");
                let message = "with your credential the MCP server lacks this tool, or has changed it";
                Err(ToolFailure::of_type(ToolFailure::NOT_FOUND, message))
            }
            None => {
                warn!(program, "a caller's mcp server does not list its tools, it is replaced");
                // Calls that run keep it until they end.
                self.0.servers().retain(|_, held| !Arc::ptr_eq(&held.server, &server));
                let message = "the MCP server does not say which tools it has; the tool did not run";
                Err(ToolFailure::of_type(ToolFailure::UNAVAILABLE, message))
            }
        }
    }

    #[expect(clippy::disallowed_methods, reason = "the server owns its idle timer")]
    fn held(&self, key: Key) -> Result<Arc<OnceCell<Server>>, ToolFailure> {
        let mut servers = self.0.servers();
        let now = Instant::now();
        servers.retain(|_, held| held.kept_until(now).is_some());
        if servers.len() >= MOST && !servers.contains_key(&key) {
            // Anybody can make credentials up: those with which no server started go first, then the longest idle.
            let idle = servers.iter().filter(|(_, held)| held.is_idle());
            let Some((&least, _)) = idle.min_by_key(|(_, held)| (held.server.initialized(), held.used))
            else {
                let message = format!(
                    "the MCP server serves at most {MOST} callers with their own credentials at once"
                );
                return Err(ToolFailure::of_type(ToolFailure::UNAVAILABLE, message));
            };
            servers.remove(&least);
        }
        let held = servers.entry(key).or_insert_with(|| {
            let retiring = tokio::spawn(retire(Arc::downgrade(&self.0), key, now + UNUSED));
            Held {
                server: Arc::default(),
                used: now,
                stale: None,
                _retiring: AbortOnDropHandle::new(retiring),
            }
        });
        held.used = now;
        Ok(Arc::clone(&held.server))
    }
}

impl Known {
    /// Starts a server with the credential, or with what that is exchanged for.
    async fn start(&self, key: Key, credential: &SecretString) -> Result<Server, Error> {
        let shown = match &self.exchange {
            None => credential.clone(),
            Some(exchange) => {
                let (token, stale) = exchange.token_for(credential).await?;
                if let Some(held) = self.servers().get_mut(&key) {
                    held.stale = Some(stale);
                }
                token
            }
        };
        Server::start(&self.upstream.showing(&self.shown_in, &shown)).await
    }

    fn servers(&self) -> MutexGuard<'_, HashMap<Key, Held>> {
        self.servers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Ends a server that nobody has used for a while, and with it what knows the credential.
async fn retire(known: Weak<Known>, key: Key, mut until: Instant) {
    loop {
        sleep_until(until).await;
        let Some(known) = known.upgrade() else { return };
        let mut servers = known.servers();
        match servers.get(&key).and_then(|held| held.kept_until(Instant::now())) {
            Some(later) => until = later,
            None => {
                servers.remove(&key);
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::McpCommand;

    #[tokio::test]
    async fn the_longest_idle_makes_room_and_none_that_is_in_use() {
        let personal =
            Personal::new(&BridgeOptions::new(McpCommand::new(["false"]).unwrap()), "TOKEN".into());
        let mut running: Vec<_> =
            (0..=u8::MAX).take(MOST).map(|number| personal.held([number; 32]).unwrap()).collect();
        let newcomer = [u8::MAX; 32];
        assert!(personal.held(newcomer).is_err(), "all are in use");
        running.truncate(1);
        personal.held([1; 32]).unwrap();
        personal.held(newcomer).unwrap();
        let kept = [0, 1, 2, 3].map(|number| personal.0.servers().contains_key(&[number; 32]));
        assert_eq!((kept, personal.0.servers().len()), ([true, true, false, true], MOST));
    }
}
