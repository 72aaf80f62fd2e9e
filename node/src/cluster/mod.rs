//! The node as a member of its cluster: its links, what the cluster asks of it, and what other nodes send.

mod events;
mod follow;
mod hooks;
mod listen;
mod member;
mod quotas;
mod router;
mod runtimes;

use aesp_node_api::Others;
pub(crate) use events::ClusterEvents;
pub(crate) use hooks::Hooks;
use listen::listen;
pub(crate) use member::{Member, Membership, Outside};
pub(crate) use quotas::QuotaLinks;
pub(crate) use router::Router;
pub(crate) use runtimes::RuntimeLinks;
