//! Requests about sessions of other nodes: the gateway passes them on to the owner, once, and the owner authenticates the
//! client again and serves them as if they had come to it.

mod about;
mod answer;
mod encoding;
mod gateway;
mod metrics;
mod owner;
mod route;
mod wire;

use std::sync::Arc;

use aesp_call::{Access, Authenticator, Calls, Views};
use aesp_cluster::{Cluster, Ownership};
use aesp_identity::Tokens;
use aesp_proto::{Clock, Entropy, Incarnation};
use aesp_session::Sessions;

use crate::Others;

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
