//! Forwards requests for sessions that another node owns. Forwarding runs after the guard and before the services.
//!
//! The gateway forwards a request once over the peer link, with the client's own token or, for a client certificate, a 60-second assertion
//! issued by the gateway. The owner node authenticates the client again and runs the request through the same guard and services. The
//! gateway rechecks permissions before it relays an answer, and reads the session's row before each part of a stream.

mod about;
mod answer;
mod encoding;
mod gateway;
mod metrics;
mod owner;
mod passage;
mod route;
mod wire;

use std::sync::Arc;

use aesp_call::{Access, Authenticator, Calls, Views};
use aesp_cluster::{Cluster, Ownership};
use aesp_identity::Tokens;
use aesp_proto::{Clock, Entropy, Incarnation};
use aesp_session::Sessions;

use crate::Others;

pub(crate) use self::about::is_call;
pub use gateway::Forward;
pub use metrics::Metrics;
pub use owner::{Conversations, Owner};

/// What the guard and forwarding use. Cheap to clone.
#[derive(Clone)]
pub struct Handles {
    /// Authenticates clients, and checks them again before an answer is passed on.
    pub authenticator: Authenticator,
    /// Records a withheld answer.
    pub access: Access,
    /// The permissions that an answer is compared with.
    pub views: Views,
    /// Vouches for a client's certificate.
    pub tokens: Arc<Tokens>,
    /// This node's sessions.
    pub sessions: Sessions,
    /// This node's calls.
    pub calls: Calls,
    /// Has the lease.
    pub cluster: Cluster,
    /// Which node owns which shard.
    pub ownership: Ownership,
    /// Links to the other nodes.
    pub others: Others,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// For ids.
    pub entropy: Entropy,
}

/// Marks an answer that is not that of the first attempt: whatever it says, an earlier one may have had its effect.
pub const REPEATED_HEADER: &str = "aesp-repeated";

/// Says of a request that another node passed it on. Nothing that comes from outside can say so.
#[derive(Clone)]
pub(crate) struct Forwarded {
    /// The node that the client is connected to.
    pub(crate) gateway: Incarnation,
    /// Its word about the client's certificate; without, the client sent a token.
    pub(crate) voucher: Option<String>,
}
