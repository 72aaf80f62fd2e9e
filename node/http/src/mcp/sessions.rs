use std::{collections::HashMap, sync::Arc, time::Duration};

use aesp_mcp::{Capabilities, Revision};
use aesp_proto::{
    Error, ErrorCode, PrincipalId,
    v1::{
        CreateSessionRequest, DestroySessionRequest, RenewSessionRequest, Session,
        agent_service_client::AgentServiceClient,
    },
};
use quick_cache::sync::Cache;
use tokio::time::Instant;
use tracing::debug;

use crate::{inside::AsClient, login::HttpCaller};

/// Sessions that are known to live, at about 150 bytes each.
const REMEMBERED: usize = 100_000;
/// How long a standing session outlives its last use: so long a client may ask again under an idempotency key, at least three quarters of it.
const STANDING: Duration = Duration::from_secs(24 * 3_600);

/// An account, and for whom it acts. Each has a standing session of its own.
type Worker = (PrincipalId, Option<PrincipalId>);

/// The sessions that clients work in. They are renewed as they are used, at most four times in their time to live and node.
pub(super) struct Sessions {
    standing: Cache<Worker, DefaultSession>,
    renewed: Cache<(PrincipalId, String), Kept>,
}

/// A session that its client keeps.
#[derive(Clone)]
struct Kept {
    until: Instant,
    terms: Terms,
    /// The toolset at whose address it began.
    toolset: Option<Arc<str>>,
}

/// What `initialize` settled. It is in the session's metadata, so every node knows it.
#[derive(Clone, Copy)]
pub(super) struct Terms {
    pub(super) revision: Option<Revision>,
    /// What its client has declared.
    pub(super) capabilities: Capabilities,
}

/// Their names in the metadata.
const REVISION: &str = "mcp.revision";
const CAPABILITIES: &str = "mcp.capabilities";
const TOOLSET: &str = "mcp.toolset";

#[derive(Clone)]
struct DefaultSession {
    session: String,
    /// Until when nobody needs to look whether it lives.
    until: Instant,
}

/// Returns the client of the services; what they answer is the Host's own, however large.
pub(super) fn agent(client: &HttpCaller) -> AgentServiceClient<AsClient> {
    AgentServiceClient::new(client.services.clone()).max_decoding_message_size(usize::MAX)
}

fn until(session: &Session) -> Instant {
    Instant::now() + Duration::from_secs(session.ttl_seconds.into()) / 4
}

fn kept(session: &Session) -> Kept {
    let capabilities = session.metadata.get(CAPABILITIES).map(|text| Capabilities::from_text(text));
    let revision = session.metadata.get(REVISION).map(|name| Revision::negotiate(name));
    Kept {
        until: until(session),
        terms: Terms { revision, capabilities: capabilities.unwrap_or_default() },
        toolset: session.metadata.get(TOOLSET).map(|name| Arc::from(name.as_str())),
    }
}

impl Sessions {
    pub(super) fn new() -> Self {
        Self { standing: Cache::new(REMEMBERED), renewed: Cache::new(REMEMBERED) }
    }

    /// Creates a session for a client that keeps it.
    pub(super) async fn create(
        &self,
        client: &HttpCaller,
        revision: Revision,
        capabilities: Capabilities,
    ) -> Result<String, Error> {
        let mut metadata = HashMap::from([
            (REVISION.to_owned(), revision.as_str().to_owned()),
            (CAPABILITIES.to_owned(), capabilities.to_text()),
        ]);
        metadata.extend(client.caller.toolset().map(|name| (TOOLSET.to_owned(), name.to_owned())));
        let request = CreateSessionRequest { metadata, ..CreateSessionRequest::default() };
        let created = agent(client).create_session(request).await;
        let created = created.map_err(|status| Error::from_status(&status))?.into_inner();
        let key = (client.caller.principal_id(), created.session_id.clone());
        self.renewed.insert(key, kept(&created));
        Ok(created.session_id)
    }

    /// Returns the session that a request is in: the one that it names, if the caller has it, or the caller's standing one.
    pub(super) async fn of(&self, client: &HttpCaller, named: Option<&str>) -> Result<String, Error> {
        let Some(named) = named else { return self.standing(client).await };
        self.kept(client, named).await?;
        Ok(named.to_owned())
    }

    /// Returns the terms of a session that the caller has, and keeps it alive.
    pub(super) async fn terms(&self, client: &HttpCaller, named: &str) -> Result<Terms, Error> {
        Ok(self.kept(client, named).await?.terms)
    }

    async fn kept(&self, client: &HttpCaller, named: &str) -> Result<Kept, Error> {
        let key = (client.caller.principal_id(), named.to_owned());
        loop {
            let kept = self
                .renewed
                .get_or_insert_async(&key, async { Box::pin(renew(client, named)).await })
                .await?;
            if kept.toolset.as_deref() != client.caller.toolset() {
                return Err(Error::new(
                    ErrorCode::SessionInvalid,
                    "the session belongs to another address of this Host",
                )
                .remedy("send initialize to this address"));
            }
            if Instant::now() < kept.until {
                return Ok(kept);
            }
            self.renewed.remove_if(&key, |kept| kept.until <= Instant::now());
        }
    }

    async fn standing(&self, client: &HttpCaller) -> Result<String, Error> {
        let worker = worker(client);
        loop {
            let found =
                self.standing.get_or_insert_async(&worker, async { Box::pin(stand(client)).await }).await?;
            if Instant::now() < found.until {
                return Ok(found.session);
            }
            self.standing.remove_if(&worker, |held| held.until <= Instant::now());
        }
    }

    /// Forgets a session that has ended.
    pub(super) fn forget(&self, client: &HttpCaller, session: &str) {
        self.standing.remove_if(&worker(client), |held| held.session == session);
        self.renewed.remove(&(client.caller.principal_id(), session.to_owned()));
    }

    /// Has the session that a request was in looked for again.
    pub(super) fn doubt(&self, client: &HttpCaller, named: Option<&str>) {
        match named {
            Some(named) => self.forget(client, named),
            None => drop(self.standing.remove(&worker(client))),
        }
    }

    /// Destroys a default session that takes no more calls. Its clients can't open another, so their next request does.
    pub(super) async fn discard(&self, client: &HttpCaller, session: String) {
        self.forget(client, &session);
        let request = DestroySessionRequest { session_id: session, force: true };
        if let Err(status) = agent(client).destroy_session(request).await {
            debug!(%status, "an ended default session was not destroyed");
        }
    }

    /// Ends a client's session, with what runs in it.
    pub(super) async fn end(&self, client: &HttpCaller, session: &str) -> Result<(), Error> {
        self.kept(client, session).await?;
        self.forget(client, session);
        let request = DestroySessionRequest { session_id: session.to_owned(), force: true };
        let ended = agent(client).destroy_session(request).await;
        ended.map(drop).map_err(|status| Error::from_status(&status))
    }
}

/// Returns the default session that a request was refused in, if the action `end_session` is the cause.
pub(super) fn ended_default(named: Option<&str>, error: &Error) -> Option<String> {
    if named.is_some() || error.code() != ErrorCode::SecurityThreatDetected {
        return None;
    }
    error.told("ended_session").map(str::to_owned)
}

fn worker(client: &HttpCaller) -> Worker {
    (client.caller.principal_id(), client.caller.on_behalf_of())
}

async fn renew(client: &HttpCaller, session: &str) -> Result<Kept, Error> {
    let request = RenewSessionRequest { session_id: session.to_owned() };
    let renewed = agent(client).renew_session(request).await;
    Ok(kept(renewed.map_err(|status| Error::from_status(&status))?.get_ref()))
}

async fn stand(client: &HttpCaller) -> Result<DefaultSession, Error> {
    let ttl_seconds = u32::try_from(STANDING.as_secs()).unwrap_or(u32::MAX);
    let request = CreateSessionRequest { standing: true, ttl_seconds, ..CreateSessionRequest::default() };
    let found = agent(client).create_session(request).await;
    let session = found.map_err(|status| Error::from_status(&status))?.into_inner().session_id;
    let until = renew(client, &session).await?.until;
    Ok(DefaultSession { session, until })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_default_session_that_an_action_has_ended_is_discarded() {
        let refusal = || Error::new(ErrorCode::SecurityThreatDetected, "refused");
        let ended = refusal().detail("ended_session", "one");
        assert_eq!(ended_default(None, &ended).as_deref(), Some("one"));
        assert_eq!(ended_default(Some("one"), &ended), None);
        assert_eq!(ended_default(None, &refusal()), None);
    }
}
