//! Join tokens, which both nodes (`join.rs`) and Runtimes (`enrolment.rs`) exchange for their first certificate.

use std::{cmp::Reverse, sync::Arc, time::Duration};

use aesp_audit::{Event, Refused};
use aesp_call::{Granted, Source};
use aesp_cluster::Cluster;
use aesp_identity::{Admits, Credential, Invitation, JoinState};
use aesp_node_ops::joining::JoinGate;
use aesp_proto::{
    Action, Error, TenantId, Timestamp, TokenId,
    v1::{EventType, Outcome},
};

use super::Base;

const DEFAULT_LIFETIME: Duration = Duration::from_secs(15 * 60);
const MAX_LIFETIME: Duration = Duration::from_secs(24 * 3_600);

/// A refused request for a certificate.
pub(super) struct Refusal {
    /// The constant that audit events and metric labels carry.
    pub(super) reason: &'static str,
    /// What the client receives.
    error: Error,
}

impl Refusal {
    pub(super) fn new(reason: &'static str, error: Error) -> Self {
        Self { reason, error }
    }

    /// Returns a function for `map_err` that gives an error this reason.
    pub(super) fn because(reason: &'static str) -> impl Fn(Error) -> Self {
        move |error| Self { reason, error }
    }

    /// Counts the refusal for the audit log and returns the client's error. An event for each refusal would let unauthenticated
    /// clients fill the log.
    pub(super) fn report(self, base: &Base, source: &Source, action: Action) -> Error {
        base.recorder.observe_refused(Refused {
            source_ip: source.ip,
            action: action.into(),
            reason: self.reason.into(),
            tenant: None,
        });
        self.error.correlated(&source.correlation_id)
    }
}

/// Returns how long a new token is valid. Zero asks for the default.
pub(super) fn lifetime(ttl_seconds: u32) -> Result<Duration, Error> {
    let lifetime = match ttl_seconds {
        0 => DEFAULT_LIFETIME,
        seconds => Duration::from_secs(seconds.into()),
    };
    if lifetime > MAX_LIFETIME {
        let error = Error::invalid("ttl_seconds is above 86400");
        return Err(error.remedy("a join token lives for a day at most"));
    }
    Ok(lifetime)
}

/// Returns the tokens of one kind, newest first, and records the read.
pub(super) async fn list<K: Admits>(
    base: &Base,
    granted: &Granted,
    resource: &str,
) -> Result<Vec<(TokenId, Invitation)>, Error> {
    let found = base.read(granted, resource.to_owned(), |tx| {
        Box::pin(async move { Ok(aesp_identity::list_join_tokens::<K>(tx).await?) })
    });
    let mut tokens: Vec<(TokenId, Invitation)> = found.await?;
    tokens.sort_by_key(|(_, invitation)| Reverse(invitation.created_at.0));
    Ok(tokens)
}

/// Revokes a token, and records that.
pub(super) async fn revoke<K: Admits>(base: &Base, granted: &Granted, token_id: &str) -> Result<(), Error> {
    let parsed = token_id.parse::<TokenId>();
    let parsed = parsed.map_err(|_| Error::invalid("token_id is not the id of a token"));
    let id = base.checked(granted, "join-token", parsed).await?;
    let revoked = base.commit(granted, format!("join-token:{id}"), move |tx| {
        Box::pin(async move { Ok(aesp_identity::revoke_join_token::<K>(tx, id).await?) })
    });
    revoked.await?;
    Ok(())
}

/// Returns the name of a token's state in the API.
pub(super) fn state_name(invitation: &Invitation, now: Timestamp) -> &'static str {
    match invitation.state {
        JoinState::Open if invitation.is_open(now) => "open",
        JoinState::Open => "expired",
        JoinState::Revoked => "revoked",
        JoinState::Used { .. } => "used",
    }
}

/// Refuses a request if its network has sent too many, or if this node holds no lease.
pub(super) async fn admit(gate: &JoinGate, cluster: &Cluster, source: &Source) -> Result<(), Refusal> {
    gate.admit(source.ip).map_err(Refusal::because("rate_limited"))?;
    cluster.lease().admit().await.map_err(Refusal::because("no_lease"))
}

/// Parses the token that a client presents.
pub(super) fn parse<K: Admits>(text: &str) -> Result<Credential<K>, Refusal> {
    let parsed = text.parse::<Credential<K>>();
    parsed.map_err(|error| Refusal::new("malformed_token", aesp_identity::Error::Malformed(error).into()))
}

/// Returns what a token is valid for, without using it up. If `node` is given, the token must be valid for that name.
pub(super) async fn find<K: Admits>(
    base: &Base,
    token: &Credential<K>,
    node: Option<String>,
    now: Timestamp,
) -> Result<Invitation, Refusal> {
    let token = token.clone();
    let found = base.store.run(move |tx| {
        let token = token.clone();
        let node = node.clone();
        Box::pin(async move { aesp_identity::find_join_token(tx, &token, node.as_deref(), now).await })
    });
    found.await.map_err(|error| {
        let reason = match &error {
            aesp_identity::Error::Join(refusal) => refusal.name(),
            _ => "store",
        };
        Refusal::new(reason, error.into())
    })
}

/// Creates the audit event for a certificate that was issued to `resource`.
pub(super) fn issued_event(base: &Base, source: &Source, action: Action, resource: String) -> Event {
    let kind = EventType::Authentication;
    let mut event = Event::new(&base.entropy, TenantId::PLATFORM, kind, action, Outcome::Success);
    event.details.resource = resource;
    source.fill_details(&mut event.details);
    event
}

/// Runs an operation of the join gate on a blocking thread, because it reads files.
pub(super) async fn with_gate<T: Send + 'static>(
    gate: &Arc<JoinGate>,
    operation: impl FnOnce(&JoinGate) -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    let gate = Arc::clone(gate);
    tokio::task::spawn_blocking(move || operation(&gate)).await.map_err(Error::internal)?
}
